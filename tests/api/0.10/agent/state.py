"""The boot ID in stored registrations, which is new in version 0.10. The variable SELKIE names the program.

An agent of this version wrote state/booted.snapshot.registrations, under a kernel with the boot ID WRITTEN_IN. It had
registered server:80 with a TTL check of 5 minutes, and job:81 with one of 25 hours. Both had reported as passing."""

import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
FILE = pathlib.Path(__file__).resolve().parents[1] / "state/booted.snapshot.registrations"
BOOT_ID = pathlib.Path("/proc/sys/kernel/random/boot_id")
WRITTEN_IN = "01234567-89ab-4cde-8f01-23456789abcd"
SECONDS = 120  # far more than anything here takes


class Registrations(unittest.TestCase):
    def states_with(self, contents):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / FILE.name).touch(0o600)
        (folder / FILE.name).write_text(contents)
        socket = "--socket", folder / "sock"
        agent = subprocess.Popen([SELKIE, "agent", *socket, "--bind", "127.0.0.1:0", "--snapshot", folder / FILE.stem])
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)
        end = time.monotonic() + SECONDS
        while agent.poll() is None and time.monotonic() < end:
            listed = subprocess.run([SELKIE, "services", "--json", *socket], capture_output=True).stdout
            if listed:
                return {each["name"]: each["state"] for each in json.loads(listed)["services"]}
            time.sleep(0.1)
        self.fail("the agent does not answer")

    def test_in_another_boot_only_the_long_ttl_keeps_its_status(self):
        self.assertEqual(self.states_with(FILE.read_text()), {"server": "failing", "job": "passing"})

    def test_in_the_same_boot_both_keep_their_status(self):
        contents = FILE.read_text().replace(WRITTEN_IN, BOOT_ID.read_text().strip())
        self.assertEqual(self.states_with(contents), {"server": "passing", "job": "passing"})


if __name__ == "__main__":
    if BOOT_ID.exists():
        unittest.main()
    else:
        print("skipped: this system has no boot ID")
