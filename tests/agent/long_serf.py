"""A small cluster of Serf moves to selkie: its handler sees the same. Needs Serf (Debian: serf)."""

import re
import shutil
import subprocess
import unittest

import _agents
from _agents import until
from _loopback import free_address

HANDLER = """#!/bin/sh
out="$(mktemp "$0.XXXXXX")"
{ env | grep ^SERF_ | sort; echo; cat; } >"$out"
mv "$out" "$out.done"
[ "$SERF_EVENT" != query ] || echo "answer of $SERF_SELF_NAME"
"""


@unittest.skipUnless(shutil.which("serf"), "Serf is not installed")
class Serf(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def handler(self, name):
        path = self.agents.folder / name
        path.write_text(HANDLER)
        path.chmod(0o755)
        return path

    def seen(self, handler):
        """What a handler was told. Times differ, and Serf gives tags in a random order."""
        texts = [file.read_text() for file in handler.parent.glob(f"{handler.name}.*.done")]
        texts = [re.sub("LTIME=.*", "LTIME=", text) for text in texts]
        return sorted(re.sub(r"\ta-b=c,role=(\w+)", r"\trole=\1,a-b=c", text) for text in texts)

    def serf(self, command, *arguments):
        command = ["serf", command, f"-rpc-addr={self.rpc}", *arguments]
        return subprocess.run(command, capture_output=True, text=True, timeout=60)

    def run_serf(self, handler):
        first, second, self.rpc = free_address(), free_address(), free_address()
        flags = ("-profile=local", f"-event-handler=member-join,member-leave,user:deploy,query:who={handler}")
        for name, role, address, rpc in (("one", "lb", first, self.rpc), ("two", "web", second, free_address())):
            command = ["serf", "agent", f"-node={name}", f"-bind={address}", f"-rpc-addr={rpc}"]
            command += [f"-tag=role={role}", "-tag=a-b=c"] + (list(flags) if name == "one" else [])
            log = self.enterContext(open(self.agents.folder / f"{name}.log", "wb"))
            agent = self.enterContext(subprocess.Popen(command, stdout=log, stderr=log))
            self.addCleanup(agent.kill)
            members = ["serf", "members", f"-rpc-addr={rpc}"]
            until(lambda members=members: subprocess.run(members, capture_output=True).returncode == 0)
        until(lambda: len(self.seen(handler)) == 1)  # it hears of members that join within a second together
        self.serf("join", second)
        until(lambda: len(self.seen(handler)) == 2)
        self.serf("event", "deploy", "v42")
        until(lambda: len(self.seen(handler)) == 3)
        self.assertIn("answer of one", self.serf("query", "-timeout=1s", "who", "x").stdout)
        until(lambda: len(self.seen(handler)) == 4)

    def run_selkie(self, handler):
        flags = ("--serf-handlers", "--on", f"member-join,member-leave,user:deploy,query:who={handler}")
        tags = ("--tag", "a-b=c", "--tag")
        one = self.agents.start("--name", "one", *tags, "role=lb", *flags, bind=free_address())
        until(lambda: len(self.seen(handler)) == 1, one)
        two = self.agents.start("--name", "two", *tags, "role=web", join=one, bind=free_address())
        until(lambda: len(self.seen(handler)) == 2, one)
        two.run("event", "deploy", "v42")
        until(lambda: len(self.seen(handler)) == 3, one)
        until(lambda: all(member["name"] for member in two.json("members")["members"]), two)
        self.assertIn("one: answer of one\n", two.run("query", "who", "x")[1])
        until(lambda: len(self.seen(handler)) == 4, one)

    def test_a_handler_sees_the_same(self):
        before, after = self.handler("before"), self.handler("after")
        self.run_serf(before)
        self.run_selkie(after)

        self.assertEqual(self.seen(before), self.seen(after))


if __name__ == "__main__":
    unittest.main()
