"""The benchmarks run, and the check of instruction counts can fail."""

import concurrent.futures
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from _selkie import BUILD, SOURCE

ENGINE = BUILD / "bench" / "bench_engine"
NEEDED = "PATH=$PATH:/usr/sbin:/sbin; ip link && nft list ruleset"
NAMESPACES = subprocess.run(["unshare", "--net", "--map-root-user", "sh", "-c", NEEDED], capture_output=True)


def run(*command):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=500)


class Tables(unittest.TestCase):
    def rows(self, *command, separator=None):
        done = run(*command)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return [line.strip("| ").split(separator) for line in done.stdout.splitlines()]

    def test_every_operation_is_measured_with_both_codecs_and_documented(self):
        rows = self.rows(ENGINE, "--n", "1000")
        self.assertEqual([row[1] for row in rows], 20 * ["packed"] + 20 * ["bincode1"])
        page = (SOURCE / "bench/README.md").read_text()
        for name, _, _, figure, *_ in rows:
            self.assertIn(f"`{name}`", page)
            self.assertGreater(float(figure), 0, name)

    def test_crashes_have_times_pauses_none_and_partitions_count_from_their_end(self):
        command = [SOURCE / "bench/detection", "--program", BUILD / "selkie-sim", "--members", "10"]
        _, _, crash, pause, partition = self.rows(*command, "dies, 0", "of 3", "50% heals after 15", separator=" | ")
        self.assertGreater(float(crash[2].removesuffix(" s")), 1)
        self.assertEqual(pause[2:], ["-", "-", "0"])
        self.assertLess(float(partition[2].removesuffix(" s")), 10)

    def test_credentials_stay_within_their_simulated_limits(self):
        self.assertEqual(self.rows(BUILD / "bench/bench_credentials", 50)[-1][:3], ["50", "members,", "credentials:"])

    def test_engines_agree_after_a_join_a_crash_and_a_partition(self):
        rows = self.rows(BUILD / "bench/bench_sim", "--faults", 200, 20, separator=" | ")
        seconds = {row[0]: float(row[1]) for row in rows[1:]}
        self.assertTrue(0 < seconds["join"] < seconds["crash"] < seconds["partition"], seconds)
        self.assertGreater(seconds["heal"], 0)

    def test_changes_in_a_busy_cluster_take_under_a_tenth_of_a_second(self):
        *_, figures, _, _ = self.rows(BUILD / "bench/bench_mass", "-t", 250, 100, separator=" | ")
        median, p99, maximum = (float(figure.removesuffix(" s")) for figure in figures[:3])
        self.assertTrue(0 < median <= p99 < 0.1, figures)
        self.assertLess(maximum, 1)

    def test_rotation_is_measured(self):
        rows = self.rows(BUILD / "bench/bench_rotation", "reader", 1, separator=" | ")
        self.assertEqual({row[0] for row in rows[1:]}, {"is cut off", "is paused", "loses 60 %"})

    def test_every_bulk_operation_is_measured_and_documented(self):
        rows = self.rows(SOURCE / "bench/bulk", "--entries", 100, "--runs", 2, separator=" | ")
        self.assertEqual(rows[-1][:2], ["merge", "receiving"])
        for operation, *_ in rows[1:]:
            self.assertIn(f"`{operation}`", (SOURCE / "bench/README.md").read_text())

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    @unittest.skipUnless(shutil.which("valgrind"), "there is no valgrind")
    def test_the_routes_are_measured_and_the_native_listing_is_not_the_slower_one(self):
        _, *rows = self.rows(SOURCE / "bench/routes", separator=" | ")
        figures = {name: float(figure.replace(",", "")) for name, figure in rows}
        self.assertLess(figures["instructions: listing"], figures["instructions: Consul's listing"])
        self.assertIn("ms, large site: selkie kv export", figures)

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_a_young_and_an_aged_site_are_measured(self):
        _, *rows = self.rows(SOURCE / "bench/aged-site", "--workers", 2, separator=" | ")
        self.assertEqual([row[0] for row in rows], ["0", "0", "2", "2"])
        self.assertTrue(all(float(row[2]) > 0 for row in rows), rows)

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_a_cluster_of_agents_is_measured(self):
        flags = "--systems selkie --members 3 --crashes 1 --rest 2 --partition 1".split()
        names, row = self.rows(SOURCE / "bench/compare", *flags, separator=" | ")
        figures = dict(zip(names[1:], map(float, row[1:]), strict=True))
        self.assertEqual(figures.pop("false failures"), 0)
        for name, figure in figures.items():
            self.assertTrue(0 < figure < float("inf"), name)
        self.assertLess(figures["killed, s"], figures["machine, s"])  # a crashed machine sends no ICMP errors
        self.assertTrue(3 < figures["safe pause, s"] <= figures["machine, s"])

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_the_library_is_measured_and_every_row_is_documented(self):
        flags = "--systems selkie --members 4 --seconds 15".split()
        _, _, *rows = self.rows(SOURCE / "bench/libraries", *flags, separator=" | ")
        figures = {row[0]: float(row[1].replace(",", "")) for row in rows if len(row) == 2}
        section = (SOURCE / "docs/comparison.md").read_text().partition("\n## memberlist")[2].partition("\n#")[0]
        self.assertEqual(list(figures), re.findall(r"^\| (\w.*?) \|", section, re.M)[1:])
        for name, figure in figures.items():
            self.assertLess(figure, float("inf"), name)
        # A leave is announced, a killed process causes ICMP errors, and a crashed machine is silent.
        self.assertLess(figures["all know of a leave, ms"] / 1000, figures["all know of a killed process, s"])
        self.assertLess(figures["all know of a killed process, s"], figures["all know of a crashed machine, s"])
        self.assertGreater(figures["all know of a crashed machine, s"], 5)
        self.assertEqual(figures["false failures of a member whose UDP is blocked"], 3)
        self.assertTrue(1 < figures["at rest, packets/s"] < 4, figures)  # about one Ping and one Ack
        # Each member changes 100 bytes per second, which three others must receive.
        self.assertGreater(figures["with four changes a second, bytes/s"], figures["at rest, bytes/s"] + 300)
        self.assertLess(figures["at rest, bytes/s"], figures["with a change every 3 s, bytes/s"])
        self.assertLess(figures["with a change every 3 s, bytes/s"], figures["with four changes a second, bytes/s"] / 2)
        # A restarted member receives the data of three others, and they receive its data: 75 bytes/s per member.
        self.assertGreater(figures["with a restart every 2 s, bytes/s"], figures["at rest, bytes/s"] + 75)

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_a_longer_timeout_of_the_library_delays_detection_and_tolerates_longer_pauses(self):
        flags = "--systems selkie --members 4 --seconds 1 --failed-after 9 --pauses 8.5,15".split()
        _, _, crash, short, long, *_ = self.rows(SOURCE / "bench/libraries", *flags, separator=" | ")
        self.assertGreater(float(crash[1]), 9)
        self.assertEqual(short, ["a member survives a pause of 8.5 s", "1 of 1"])
        self.assertEqual(long, ["a member survives a pause of 15 s", "0 of 1"])

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_failed_requests_are_counted(self):
        with tempfile.NamedTemporaryFile("r") as file:
            done = run(SOURCE / "bench/faults", "--systems", "selkie", "--seconds", 5, "--json", file.name, "crash")
            self.assertEqual(done.returncode, 0, done.stderr)
            (result,) = json.load(file)
        self.assertEqual(len(result["requests"]), 2 * 50)
        self.assertEqual([2 < mib < 50 for mib in result["agents_mib"]], 9 * [True])  # the tenth has crashed
        self.assertLessEqual({"ok", "bad-instance"}, {request["outcome"] for request in result["requests"]})
        self.assertRegex(done.stdout, r"\n\| `crash` (\| [\d.]+ / [\d.]+ ){2}\| \d / \d \|\n")

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_half_of_the_servers_are_overloaded_with_another_program(self):
        with tempfile.TemporaryDirectory() as folder:
            program = pathlib.Path(folder, "other")
            program.write_text(f'#!/bin/sh\ntouch "$0.ran"\nexec {BUILD.resolve() / "selkie"} "$@"\n')
            program.chmod(0o700)
            done = run(SOURCE / "bench/faults", "--systems", program, "--seconds", 20, "partition")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertTrue(program.with_suffix(".ran").exists())
        failed, limited = re.search(r"`partition` \| [\d.]+ / ([\d.]+) \| [\d.]+ / ([\d.]+) ", done.stdout).groups()
        self.assertGreater(float(limited), float(failed) + 2)

    @unittest.skipUnless(NAMESPACES.returncode == 0, f"no network namespaces with ip and nft: {NAMESPACES.stderr}")
    def test_no_operation_on_own_instances_grows_faster_than_their_number(self):
        parts = "settings", "registrations", "expiring-registrations", "checks", "ttl-checks"
        with concurrent.futures.ThreadPoolExecutor(len(parts)) as pool:  # they mostly wait
            runs = list(pool.map(lambda part: run(SOURCE / "bench/growth", "--check", part), parts))
        for done in runs:
            self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        self.assertRegex(runs[0].stdout, r"\| settings: 4096 \| reload with new ports \| other( \| [1-9][\d.]*){5} \|")

    def test_every_part_of_the_growth_is_documented(self):
        parts = re.search(r"by default all:(.*?)\n\n", run(SOURCE / "bench/growth", "--help").stdout, re.S)[1]
        page = (SOURCE / "bench/README.md").read_text()
        for part in re.sub(r"-\n +", "-", parts).split():
            self.assertIn(f"`{part}`", page)

    def test_every_fault_is_documented(self):
        rows = re.search(r"by default all:(.*?)\n\n", run(SOURCE / "bench/faults", "--help").stdout, re.S)[1]
        section = (SOURCE / "bench/README.md").read_text().partition("\n### Faults")[2].partition("\n#")[0]
        self.assertEqual(re.findall(r"^\| `(.+?)` \|", section, re.M), re.sub(r"-\n +", "-", rows).split())


@unittest.skipUnless(shutil.which("valgrind"), "no valgrind here")
class Instructions(unittest.TestCase):
    def check(self, instructions, op="ping_ack", built_by=None):
        result = {"op": op, "codec": "packed", "n": 1000, "instructions": instructions}
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"built_by": built_by or run(ENGINE, "--built-by").stdout.strip(), "results": [result]}, file)
            file.flush()
            flags = ["--check", "--figures", file.name, "--op", "ping_ack", "--codec", "packed"]
            done = run(SOURCE / "bench/instructions", *flags)
        self.assertEqual(done.stderr, "")
        return done.returncode

    def test_a_rise_fails_and_a_fall_does_not(self):
        self.assertEqual((self.check(1), self.check(1e6)), (1, 0))

    def test_an_operation_without_a_figure_fails(self):
        self.assertEqual(self.check(1e6, op="populate"), 1)

    def test_figures_of_another_compiler_are_not_compared(self):
        self.assertEqual(self.check(1, built_by="another"), 77)


if __name__ == "__main__":
    unittest.main()
