"""`selkie why`: who got no answer from a member."""

import signal
import unittest

import _agents
from _agents import until


class Why(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, name, **options):
        return self.agents.start("--profile", "local", "--name", name, **options)

    def test_accusers_are_named_until_the_member_is_back(self):
        """A process that stands still refuses no packets, so others have to confirm that it failed. In small clusters
        they do not."""
        first = self.start("one")
        others = [self.start(name, join=first) for name in ("two", "three", "four", "five", "six", "seven")]

        def has_all_names(agent):  # a name arrives after its member has joined
            return len([member for member in agent.json("members")["members"] if member["name"]]) == 7

        until(lambda: all(map(has_all_names, self.agents.all)), *self.agents.all)
        addresses = {agent.address for agent in self.agents.all}
        stopped, stopped_address = others[0], others[0].address
        stopped.signal(signal.SIGSTOP)

        def find():
            answer = first.json("why", stopped_address)
            return answer["members"][0]["confirmed_by"] and answer["members"][0]["status"] == "failed" and answer

        answer = until(find, first)
        member = answer["members"][0]
        accusers = {member["suspected_by"], *member["confirmed_by"]}
        self.assertEqual(len(accusers), 1 + len(member["confirmed_by"]))
        self.assertLessEqual(accusers, addresses - {stopped_address})
        event = answer["events"][-1]
        self.assertEqual((event["kind"], event["member"]["address"]), ("member-failed", stopped_address))
        self.assertTrue(event["member"]["suspected_by"])
        text = first.run("why", stopped_address)[1]
        self.assertRegex(text, rf"^two {stopped_address} failed since .*, suspected by .*, confirmed by ")

        stopped.signal(signal.SIGCONT)

        def is_cleared():
            member = first.json("why", "two")["members"][0]
            return (member["status"], member["suspected_by"], member["confirmed_by"]) == ("alive", None, [])

        until(is_cleared, first)

    def test_unknown_members_are_an_error(self):
        code, out, err = self.start("one").run("why", "two")
        self.assertEqual((code, out), (1, ""))
        self.assertIn('there is no member "two"', err)


if __name__ == "__main__":
    unittest.main()
