"""Version 0.10 marks an instance whose server has another role. The variable SELKIE names the program."""

import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes


class Roles(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, name, role, *flags):
        (self.folder / f"{name}.{role}").touch()
        command = [SELKIE, "agent", "--name", name, "--socket", self.folder / name, "--bind", "127.0.0.1:0", *flags]
        for tag in "primary", "replica":
            command += "--service", f"db:5432 id=db-{tag} tag={tag} strict"
        check = f"sh -c 'test -e {self.folder}/{name}.$SELKIE_SERVICE_TAGS'"
        command += "--cluster", self.folder.name, "--check", f"db=every=1s timeout=100s failures=1 {check}"
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def ask(self, *words):
        command = [SELKIE, *words, "--json", "--socket", self.folder / "a"]
        return json.loads(subprocess.run(command, capture_output=True, timeout=SECONDS).stdout or "{}")

    def until(self, condition):
        end = time.monotonic() + SECONDS
        while not (result := condition()):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.2)
        return result

    def marked(self):
        """The instances that have the field, in the list of services and in that of members."""
        members = self.ask("members")["members"]
        of_members = [{**one, "member": member["name"]} for member in members for one in member["services"]]
        return [
            {(one["member"], one["id"], one["state"], one["in_other_role"]) for one in each if "in_other_role" in one}
            for each in (self.ask("services", "--stale")["services"], of_members)
        ]

    def test_a_failing_role_is_marked_while_another_server_has_it(self):
        self.start("a", "primary")
        self.start("b", "replica", "--join", self.until(lambda: self.ask("info"))["address"])
        expected = {("a", "db-replica", "failing", True), ("b", "db-primary", "failing", True)}
        self.until(lambda: self.marked() == [expected, expected])
        (self.folder / "a.primary").unlink()
        self.until(lambda: self.marked() == [set(), set()])


if __name__ == "__main__":
    unittest.main()
