"""Events that overlap, or that begin before a member starts: none cancels or hides another."""

import unittest

import _selkie

CLUSTER = "--members 6 --duration 50s"

# Each is so severe that its verdict does not depend on chance.
FAULTS = [
    "--crash m3@10s",
    "--leave m3@10s",
    "--pause m3@10s",
    "--block m3@10s",
    "--slow m3@10s,by=60s",
    "--isolate m3@10s",
    "--mute m3@10s",
    "--split m3-4@10s",
    "--lossy m3@10s,by=100%",
    "--bandwidth m3@10s,by=1,queue=0",
]

# These begin before the fault, or after it. The brief ones are on just when it begins.
NEGLIGIBLE = [
    "--clock m3@11s,by=1ppm",
    "--lossy m3@9s,by=1ppm --lossy m0@9s,by=1ppm",
    "--pause m3@9999999us,for=2us",
    "--block m3@11s,for=1us,gap=1s",
    "--split m0-4@11s,for=1us",
]


def verdict(flags):
    """What became of m3 after the first event of the flags."""
    run = _selkie.result(f"{CLUSTER} {flags}")
    subjects = [subject for subject in run["happened"] if (subject["event"], subject["member"]) == (0, 3)]
    (track,) = [track for track in run["timeline"]["members"] if track["member"] == 3]
    _, _, _, down, _ = track["changes"][-1]
    return {
        "declared down": any(subject["first_down_s"] is not None for subject in subjects),
        "down at the end": down > 0,
        "running": run["running"],
    }


def packets_received(flags):
    """Per second, by each of two members."""
    run = _selkie.result(f"--members 2 --preset simple --duration 20s {flags}")
    return run["distributions"]["received_packets_per_s"]["mean"]


class Overlaps(unittest.TestCase):
    def test_a_negligible_extra_fault_changes_no_verdict(self):
        for fault in FAULTS:
            alone = verdict(fault)
            self.assertTrue(alone["declared down"], fault)
            for extra in NEGLIGIBLE:
                with self.subTest(f"{fault} {extra}"):
                    self.assertEqual(verdict(f"{fault} {extra}"), alone)

    def test_a_later_event_sets_another_speed(self):
        for flags in (
            "--slow m3@10s,by=2s --slow m3@11s,by=0",
            "--bandwidth m3@10s,by=1,queue=0 --bandwidth m3@11s,by=1MB",
        ):
            with self.subTest(flags):
                self.assertFalse(verdict(flags)["declared down"])

    def test_the_end_of_a_brief_crash_starts_no_member_that_is_down_for_good(self):
        for fault in ("--crash m3@10s", "--leave m3@10s"):
            for crash in ("--crash m3@9s,for=2s", "--crash m3@11s,for=1us"):
                with self.subTest(f"{fault} {crash}"):
                    self.assertEqual(verdict(f"{fault} {crash}")["running"], 5)

    def test_a_fault_that_outlasts_a_crash_is_measured_again(self):
        self.assertTrue(verdict("--slow m3@10s,by=60s --crash m3@10001ms,for=1us")["declared down"])

    def test_a_fault_that_has_just_ended_keeps_its_effects(self):
        fault = f"{CLUSTER} --preset lan-plain --set suspect_to_down_after=10s --mute m3@10s,for=3s --mute m3@13s"
        alone = _selkie.result(fault)["happened"][0]
        both = _selkie.result(f"{fault} --clock m3@13001ms,by=0")["happened"][0]
        self.assertIsNotNone(alone["all_down_s"])
        self.assertEqual(both, alone)

    def test_a_fault_that_is_long_over_gets_no_blame(self):
        self.assertFalse(verdict("--pause m3@5s,for=1ms --isolate m3@20s")["declared down"])

    def test_a_pause_that_a_restart_has_ended_does_not_prolong_the_next(self):
        self.assertFalse(verdict("--pause m3@5s --restart m3@6s --pause m3@10s,for=1ms")["down at the end"])

    def test_no_packet_leaks_between_blocks(self):
        for blocks in ("--block m0@0s,for=5s --block m1@0s", "--block m0@0s,for=5s --block m0@4s"):
            with self.subTest(blocks):
                self.assertEqual(packets_received(blocks), 0)

    def test_a_block_suspends_no_loss(self):
        self.assertEqual(packets_received("--lossy m0@0s,by=100% --block m0@0s,for=10s"), 0)

    def test_a_brief_block_makes_no_packet_faster(self):
        self.assertEqual(packets_received("--latency 30s --block m0@0s,for=1s,gap=1us"), 0)


class BeforeTheStart(unittest.TestCase):
    STARTS = ["--join m3@20s", "--join together@20s", "--join sequential@4s"]

    def test_a_fault_happens_when_the_member_starts(self):
        for start in self.STARTS:
            for fault in ("--crash m3@10s", "--leave m3@10s", "--pause m3@10s", "--slow m3@10s,by=60s"):
                with self.subTest(f"{fault} {start}"):
                    self.assertEqual(verdict(f"{fault} {start}"), verdict(fault))

    def test_a_fault_that_has_ended_does_nothing(self):
        for start in self.STARTS:
            for fault in ("--crash m3@1s,for=1s", "--pause m3@1s,for=1s", "--restart m3@1s"):
                with self.subTest(f"{fault} {start}"):
                    run = _selkie.result(f"{CLUSTER} {start} {fault}")
                    self.assertEqual(run["arrivals"], _selkie.result(f"{CLUSTER} {start}")["arrivals"])


if __name__ == "__main__":
    unittest.main()
