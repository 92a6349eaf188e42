"""Commands that select or query members whose names or addresses are long."""

import unittest

import _agents
import _loopback


class QuerySize(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        agents = cls.enterClassContext(_agents.Agents())
        cls.names = [f"{number:0200}" for number in range(16)]
        failing = ("--service", "web:1 check=tcp")  # nothing listens there
        cls.first = agents.start("--max-datagram-size", "500", "--name", cls.names[0])
        for number, name in enumerate(cls.names[1:]):
            agents.start("--max-datagram-size", "500", "--name", name, *(failing if number < 3 else ()), join=cls.first)
        _agents.until(lambda: cls.first.run("wait", "--members", "16")[0] == 0, cls.first)

    def test_a_member_tells_its_round_trip_times_to_all_others(self):
        times = self.first.json("rtt", "--from", self.names[-1])
        self.assertEqual(sorted(time["name"] for time in times), self.names[:-1])

    def test_services_has_the_reasons_of_other_members(self):
        self.first.until_prints(r"(?s)(connection refused.*){3}", "services")


class IPv6(unittest.TestCase):
    @unittest.skipUnless(_loopback.has_ipv6(), "no IPv6 here")
    def test_an_address_selects_its_member_in_each_spelling(self):
        agent = self.enterContext(_agents.Agents()).start(bind="[::1]:0")
        port = agent.address.rpartition(":")[2]
        for address in "::1", "[::1]", "0:0:0:0:0:0:0:1", f"[0::0001]:{port}":
            self.assertIn(f"{agent.address} is alive", agent.run("force-leave", address)[2])
            self.assertIn(f"{agent.address} alive since", agent.run("why", address)[1])
        for address in "::2", "[::1]:1", f":{port}":
            for command in "force-leave", "why":
                self.assertIn("there is no member", agent.run(command, address)[2])


if __name__ == "__main__":
    unittest.main()
