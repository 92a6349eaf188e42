"""Three agents are upgraded from version 0.2, which has no key-value store, while the upgraded agents use theirs. Then
one is rolled back and upgraded again. The agents of version 0.2 notice nothing, and nobody waits for them."""

import json
import pathlib
import re
import subprocess
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _earlier  # noqa: E402
import _network  # noqa: E402
from _kv_load import Load  # noqa: E402
from _network import _agents, _selkie  # noqa: E402

SEEDS = "10.0.0.1,10.0.0.2,10.0.0.3"
DIGEST_ROUND = 6  # seconds in which each member with the store sends its digest to another
INVALID = re.compile(r"^selkie_(?:ignored_\w+|error_\w+|data_refused|queries_ignored)_total [1-9].*", re.M)


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.previous = _earlier.previous() / "bin/selkie"
        self.old, self.new, self.load = [], [], Load(seed=1, threads=2)

    def start(self, host, group):
        state = self.network.agents.folder / host
        flags = ("--join", SEEDS, "--failed-after", "1m", "--tag", f"host={host}", "--snapshot", f"{state}.snapshot")
        if group is self.old:
            group.append(self.network.start_member(host, *flags, program=self.previous))
        else:
            group.append(self.network.start_member(host, *flags, "--kv-file", f"{state}.kv"))

    def replace(self, member, source, target):
        member.process.terminate()
        self.assertEqual(member.exit_code(), 0)
        source.remove(member)
        self.network.members.remove(member)
        self.start(member.namespace, target)
        self.network.agree(f"{len(self.new)} of 3 agents have the store")

    def invalid_packets(self):
        return [INVALID.findall(member.run("stats", "--prometheus")[1]) for member in self.old]

    def use_the_store(self):
        reports, invalid, first = _network.Reports(self.old), self.invalid_packets(), len(self.load.writes)
        _agents.until(lambda: all(member.json("jobs")["synced"] for member in self.new))
        with self.load.running(self.new):
            time.sleep(DIGEST_ROUND)
            self.load.until_confirmed(20)
        self.assertGreater(len(self.load.writes), first)
        self.assertEqual(self.load.confirmed(), sum(map(len, self.load.writes.values())))
        exports = {member.run("kv", "export")[1] for member in self.new}
        self.assertEqual([self.load.violations(export) for export in exports], [[]])
        self.assertEqual(self.invalid_packets(), invalid)
        for member in self.old:
            self.assertEqual([entry for entry in reports.entries(member) if entry["level"] != "info"], [])

    def run_job(self, program, member, name, *flags):
        words = ("run", "--socket", member.socket, "--one", name, "--tag", f"host={member.namespace}", *flags)
        done = subprocess.run([program, *words, "sh", "-c", "exit 7"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 7, done.stderr)
        return done.stderr

    def check_jobs_of_both_versions(self):
        old, new = self.old[0], self.new[0]
        self.assertEqual(self.run_job(self.previous, new, "old command"), "")
        self.assertEqual(self.run_job(_selkie.SELKIE, old, "old agent"), "")
        self.assertIn("the agent is older", self.run_job(_selkie.SELKIE, old, "old agent", "--no-overlap"))
        self.assertEqual(self.run_job(_selkie.SELKIE, new, "both new", "--no-overlap"), "")
        self.assertEqual([job["name"] for job in new.json("jobs")["jobs"]], ["both new"])
        new.run("run", "--one", "both new", "--tag", f"host={old.namespace}", "true")
        self.assertEqual(new.json("jobs")["jobs"][0]["state"], "unrecorded")
        for command in (("jobs",), ("kv", "list")):
            self.assertIn("the agent is older", old.run(*command)[2])

    def test_a_rolling_upgrade_and_a_rollback(self):
        for number in (1, 2, 3):
            self.start(self.network.add_host(f"10.0.0.{number}/24"), self.old)
        self.network.agree("version 0.2")
        while self.old:
            self.replace(self.old[0], self.old, self.new)
            self.use_the_store()
            if len(self.old) == 1:
                self.check_jobs_of_both_versions()
        self.replace(self.new[0], self.new, self.old)
        self.use_the_store()  # its file gets outdated
        self.replace(self.old[0], self.old, self.new)
        self.use_the_store()
        self.assertIn("both new", json.dumps(self.new[-1].json("jobs")))


if __name__ == "__main__":
    _network.main()
