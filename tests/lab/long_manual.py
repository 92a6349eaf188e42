"""The commands and the output that lab/docs/sim.md quotes first, the networks of lab/docs/tuning.md, and what
docs/interop.md says about partitions."""

import re
import unittest

import _manual
import _selkie

NUMBER = re.compile(r"\d+(?:\.\d+)?")


class Manual(unittest.TestCase):
    def test_each_network_is_quoted_as_it_is(self):
        for name, quoted in zip(("good", "bad"), _manual.section("lab/docs/tuning.md", "Two networks"), strict=True):
            network = (_selkie.SOURCE / f"lab/docs/tuning/{name}.sim").read_text()
            self.assertEqual(quoted, re.sub(r"(?m)^#.*\n", "", network))

    def test_the_quoted_report_is_printed(self):
        command, *lines = filter(None, _manual.block("lab/docs/sim.md", "selkie sim --members 500 ").splitlines())
        flags = re.sub(r"^selkie sim |--svg \S+", "", command)
        self.assertGreater(len(lines), 4)
        printed = _selkie.sim(f"--quiet {flags}")[1].splitlines()
        for line in lines:  # the engine may become a little quicker or slower
            (same,) = [other for other in printed if NUMBER.sub("", other).split() == NUMBER.sub("", line).split()]
            for before, now in zip(NUMBER.findall(line), NUMBER.findall(same), strict=True):
                self.assertAlmostEqual(float(before), float(now), delta=float(now) / 5, msg=same)

    def test_members_with_the_simple_preset_need_two_settings_to_rejoin_after_a_partition(self):
        split = "--members 10 --preset simple --split 4@10s,for=60s --duration 5m"
        notify = "--set notify_down_members=yes"
        announce = " ".join(f"--set periodic_announce_to_down_members.{value}" for value in ("every=10s", "members=2"))
        for settings in ("", notify, announce):
            self.assertFalse(_selkie.result(f"{split} {settings}")["agreed"], settings)
        self.assertTrue(_selkie.result(f"{split} {notify} {announce}")["agreed"])


if __name__ == "__main__":
    unittest.main()
