"""An agent of the previous release still resolves the instances in member data when they also have records."""

import unittest

import _earlier
from _machines import _agents, _network, request

import _dns  # isort: skip (_machines extends the path)


def states(agent):
    return {service["id"]: service["state"] for service in request(agent, "GET", "services")[1]["services"]}


class Records(unittest.TestCase):
    def test_the_previous_release_ignores_the_marks(self):
        _network.run("ip", "link", "set", "lo", "up")
        agents = self.enterContext(_agents.Agents())
        old = agents.start("--dns", "127.0.0.1:8600", program=_earlier.previous() / "bin/selkie")
        flags = "--service", "web:80 id=a tag=canary tag=a=b", "--service", "web:81", "--service", "worker:none"
        new = agents.start(*flags, "--service", "zone:53 meta=a=b", join=old)
        _agents.until(lambda: states(old) == {"web:80": "passing", "web:81": "passing", "zone:53": "passing"}, old)
        _agents.until(lambda: _dns.ask("127.0.0.1:8600", "canary.web.service.selkie") == ("NOERROR", 1), old)
        self.assertEqual(new.run("drain", "--all", "--reason", "reboot")[0], 0)
        _agents.until(lambda: list(states(old).values()) == ["draining"] * 3, old)


if __name__ == "__main__":
    _network.main()
