"""Events between real agents."""

import concurrent.futures
import re
import signal
import unittest

import _agents
import _loopback
from _agents import until

STRANGE = "a \"b\" 'c' $(touch x) `d` \\ \x1b[31m %s\n\u202e"


class Events(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.first = cls.agents.start("--name", "first")
        cls.second = cls.agents.start("--name", "second", join=cls.first)
        until(lambda: len(cls.second.members()) == 2 == len(cls.first.members()), cls.first, cls.second)

    def refused(self, complaint, *arguments, code=1):
        result, out, err = self.first.run("event", *arguments)
        self.assertEqual((result, out, err.count("\n")), (code, "", 1), err)
        self.assertIn(complaint, err)

    def test_all_members_get_an_event(self):
        self.assertEqual(self.first.run("event", "deploy", "v42"), (0, "", ""))
        for agent in (self.first, self.second):
            until(lambda agent=agent: f"event deploy from {self.first.address}\n" in agent.text(), agent)
            self.assertEqual(agent.text().count("event deploy "), 1)

    def test_a_new_member_gets_old_events_only_if_it_asks(self):
        self.assertEqual(self.first.run("event", "early"), (0, "", ""))
        until(lambda: "event early " in self.second.text(), self.second)
        new = self.agents.start(join=self.first)
        replaying = self.agents.start("--replay", join=self.first)
        until(lambda: "event early " in replaying.text(), replaying)
        self.assertEqual(self.second.run("event", "late"), (0, "", ""))
        until(lambda: "event late " in new.text(), new)
        self.assertNotIn("event early ", new.text())

    def test_replayed_events_name_their_senders_and_keep_their_order(self):
        for number, sender in enumerate((self.second, self.first, self.second)):
            sender.run("event", "named", str(number))
            until(lambda: all(a.text().count("event named ") > number for a in (self.first, self.second)), sender)
        replaying = self.agents.start("--replay", join=self.first)
        out = replaying.until_prints("named: 2", "monitor", "--last", "9", "event:named")
        senders = re.findall(r"named: (\d, from \S+)", out)
        self.assertEqual(senders, ["0, from second", "1, from first", "2, from second"])

    def test_any_text_is_text(self):
        self.assertEqual(self.first.run("event", "odd", STRANGE), (0, "", ""))
        self.assertEqual(self.first.run("event", "$(touch x) \"'\\%s"), (0, "", ""))
        until(lambda: "event $(touch x) \"'\\%s from " in self.second.text(), self.second)

    def test_invalid_events_are_refused(self):
        self.refused("NAME [PAYLOAD] is expected", code=2)
        self.refused('unexpected "c"', "a", "b", "c", code=2)
        self.refused('"name" is expected', "")
        self.refused("without control characters", "a\nb")
        self.refused("more than 1,024 bytes", "name", 1021 * "x")
        self.refused("more than 1,024 bytes", "name", 100_000 * "x")  # above the limit of a request, too
        self.assertEqual(self.first.run("event", "name", 1020 * "x"), (0, "", ""))


class BeforeTheFirstJoin(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.seed = _loopback.member_address()
        self.agent = self.agents.start("--join", self.seed)

    def test_an_agent_whose_seed_has_never_answered_refuses_events(self):
        status, response = _agents.request(self.agent, "POST", "event", {"name": "deploy"})
        self.assertEqual(status, 503)
        self.assertIn("has not reached another machine", response["error"])

    def test_the_command_waits_for_the_join(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(self.agent.run, "event", "deploy")
            seed = self.agents.start("--join", self.agent.address, "--replay", bind=self.seed)
            self.assertEqual(command.result(), (0, "", ""))
        until(lambda: "event deploy " in seed.text(), seed)

    def test_a_machine_of_the_snapshot_is_awaited_until_it_is_forced_to_leave(self):
        flags, address = ("--snapshot", self.agents.folder / "snapshot"), _loopback.member_address()
        first = self.agents.start(*flags, bind=address)
        other = self.agents.start("--name", "other", join=first)
        until(lambda: "other" in first.run("members")[1], first)
        first.signal(signal.SIGTERM)
        first.exit_code()
        other.signal(signal.SIGKILL)
        other.exit_code()
        first = self.agents.start(*flags, bind=address)
        self.assertEqual(_agents.request(first, "POST", "event", {"name": "deploy"})[0], 503)
        self.assertEqual(first.run("force-leave", "other")[0], 0)
        self.assertEqual(first.run("event", "deploy"), (0, "", ""))

    def test_an_agent_that_has_lost_its_cluster_sends_events(self):
        seed = self.agents.start("--join", self.agent.address, bind=self.seed)
        until(lambda: not self.agent.json("info")["awaits_first_machine"], self.agent)
        seed.signal(signal.SIGTERM)
        seed.exit_code()
        self.assertEqual(_agents.request(self.agent, "POST", "event", {"name": "deploy"}), (200, {}))


if __name__ == "__main__":
    unittest.main()
