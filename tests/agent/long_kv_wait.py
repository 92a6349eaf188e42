"""`--wait` of `selkie kv`: the number of disks, and what it says when it fails."""

import signal
import sys
import threading
import time
import unittest

import _agents
import _kv
import _loopback
from _agents import _selkie
from _kv import put, request, run, values

sys.path.insert(0, str(_selkie.SOURCE / "tests/network"))
import _clock  # noqa: E402

FILE = b'[{"key": "app/a", "value": "1"}]'
WRITES = (
    ("set", "app/b", "1"),
    ("delete", "app/b"),
    ("import", "-"),
    ("import", "--replace", "app/", "-"),
    ("delete", "--prefix", "app/"),
)


class Disks(unittest.TestCase):
    """Three members, of which two have a file."""

    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.writer = cls.agents.start("--failed-after", "1m")
        cls.files = [cls.agents.folder / name for name in ("one.kv", "two.kv")]
        others = [cls.agents.start("--failed-after", "1m", "--kv-file", file, join=cls.writer) for file in cls.files]
        _kv.until_synced(cls.writer, *others)

    def test_each_write_succeeds_with_enough_disks(self):
        for arguments in WRITES:
            result = run(self.writer, *arguments, "--wait", "--disks", "2", "--timeout", "1m", data=FILE)
            self.assertEqual(result[::2], (0, ""))
        put(self.writer, "key", "on both disks", wait=True, disks=2)
        self.assertEqual([b"on both disks" in file.read_bytes() for file in self.files], [True, True])

    def test_a_cluster_without_files_confirms_a_write_on_zero_disks(self):
        """The recipe that replaces machines passes the number of those with a file."""
        alone = self.agents.start()
        _kv.until_synced(alone)
        self.assertEqual(run(alone, "set", "key", "1", "--wait", "--disks", "0")[::2], (0, ""))
        self.assertEqual(run(alone, "set", "key", "2", "--wait", "--disks", "1")[0], 1)

    def test_each_write_fails_with_too_few_disks_and_is_not_undone(self):
        for arguments in WRITES:
            code, _, err = run(self.writer, *arguments, "--wait", "--disks", "3", data=FILE)
            self.assertEqual(code, 1, arguments)
            self.assertRegex(err, "the write was made, but is not confirmed: .*--disks .*--kv-file")
        status, answer = request(self.writer, "/v1/kv/set", key="kept", value="1", wait=True, disks=3)
        self.assertEqual((status, answer["missing"]), (500, []))
        self.assertEqual(values(self.writer, "kept"), {"kept": "1"})

    def test_a_number_of_disks_that_cannot_be_checked_is_refused(self):
        for flags, message in (
            (("--disks", "1"), "--disks needs --wait"),
            (("--wait", "--disks", "-1"), "--disks"),
            (("--wait", "--disks", "17"), "16"),
            (("--wait", "--disks", "1", "--ephemeral"), "ephemeral entry"),
        ):
            code, _, err = run(self.writer, "set", "refused", "1", *flags)
            self.assertEqual((code, message in err), (2, True), err)
        for fields in ({"wait": False}, {"ephemeral": True}, *({"disks": disks} for disks in (0, -1, 17, 1.5, "1"))):
            body = {"key": "refused", "value": "", "wait": True, "disks": 1, **fields}
            self.assertEqual(request(self.writer, "/v1/kv/set", **body)[0], 400, fields)
        self.assertEqual(values(self.writer, "refused"), {})

    def test_a_timeout_without_a_wait_or_out_of_range_is_refused(self):
        for flags, message in ((("--timeout", "9s"), "needs --wait"), (("--wait", "--timeout", "11m"), "to 600s")):
            code, _, err = run(self.writer, "set", "refused", "1", *flags)
            self.assertEqual((code, message in err), (2, True), err)
        for fields in ({"wait": False}, *({"timeout_s": seconds} for seconds in (0, -1, 601, 1e300, "1"))):
            body = {"key": "refused", "value": "", "wait": True, "timeout_s": 1, **fields}
            self.assertEqual(request(self.writer, "/v1/kv/set", **body)[0], 400, fields)
        self.assertEqual(values(self.writer, "refused"), {})


class Unsynced(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_an_agent_that_is_joining_says_so(self):
        agent = self.agents.start("--join", _loopback.free_address())
        code, _, err = run(agent, "set", "--stale", "--wait", "a", "1")
        self.assertEqual(code, 1)
        self.assertRegex(err, "is not confirmed: (the agent has not joined|.*waits for its seeds)")

    def test_a_member_that_is_catching_up_is_named_and_a_longer_timeout_waits_for_it(self):
        writer = self.agents.start("--failed-after", "5m", "--name", "writer")
        relay = self.agents.start("--failed-after", "5m", "--kv", "off", join=writer)
        _kv.until_synced(writer)

        def lists(agent, name):
            return name in [member["name"] for member in agent.json("members")["members"]]

        # The new member never runs at the same time as its only source, so it cannot catch up.
        _agents.until(lambda: lists(relay, "writer"), relay)
        writer.signal(signal.SIGSTOP)
        new = self.agents.start("--failed-after", "5m", "--name", "new", join=relay)
        _agents.until(lambda: lists(relay, "new"), relay)
        new.signal(signal.SIGSTOP)
        writer.signal(signal.SIGCONT)
        _agents.until(lambda: lists(writer, "new"), writer)
        code, _, err = run(writer, "set", "--wait", "--timeout", "200ms", "a", "1")
        self.assertEqual(code, 1)
        self.assertRegex(err, "within 0.2 s from new: new is still catching up, .* --timeout")

        threading.Timer(6, new.signal, [signal.SIGCONT]).start()  # after the default timeout
        self.assertEqual(run(writer, "set", "--wait", "--timeout", "1m", "a", "2")[::2], (0, ""))
        self.assertEqual(values(new), {"a": "2"})

        def blames_catching_up():
            new.signal(signal.SIGSTOP)
            err = run(writer, "set", "--wait", "--timeout", "100ms", "a", "3")[2]
            new.signal(signal.SIGCONT)
            time.sleep(0.2)  # for its gossip
            return not err.endswith("from new\n")

        _agents.until(lambda: not blames_catching_up(), writer)

    def test_an_agent_that_cannot_catch_up_says_so(self):
        source = self.agents.start("--failed-after", "1m")
        for number in range(10):
            put(source, f"large/{number}", "v" * 1000)
        _kv.until_synced(source, self.agents.start("--failed-after", "1m", join=source))
        small = self.agents.start("--failed-after", "1m", "--kv-size", "2048", join=source)
        _agents.until(lambda: _kv.status(small)["stalled"], small)
        self.assertIn("exceed twice its limit", small.run("wait", "--synced", "--timeout", "0")[2])
        code, _, err = run(small, "delete", "--wait", "a")
        self.assertEqual(code, 1)
        self.assertIn("is not confirmed: the agent is still catching up", err)

    @unittest.skipUnless(_selkie.QUICK or _selkie.PORTABLE, "libfaketime does not work with sanitizers")
    def test_a_write_that_lost_to_a_value_from_the_future_fails_and_wins_when_it_is_repeated(self):
        clock = _clock.Clock(self.agents.folder / "clock")
        clock.set_error(_clock.HOUR)
        ahead = self.agents.start("--failed-after", "1m", environment=clock.environment)
        put(ahead, "flag", "future")
        late = self.agents.start("--failed-after", "1m", "--join", _loopback.free_address())
        put(late, "flag", "now", stale=True)
        if _kv.status(late)["synced"]:
            self.skipTest("the machine is so slow that the agent was alone for 15 s")
        self.assertEqual(late.run("join", ahead.address)[0], 0)
        _agents.until(lambda: values(late) == {"flag": "future"}, late)
        code, _, err = run(late, "set", "--wait", "other", "1")
        self.assertEqual(code, 1)
        self.assertRegex(err, "has lost to a value with a time in the future.* Check the clocks, and repeat")
        self.assertEqual(run(late, "set", "--wait", "flag", "now")[::2], (0, ""))
        self.assertEqual(values(ahead, "flag"), {"flag": "now"})


if __name__ == "__main__":
    unittest.main()
