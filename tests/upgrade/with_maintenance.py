"""An agent of the previous release agrees that a machine in maintenance has neither services nor jobs."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import _agents  # noqa: E402
import _earlier  # noqa: E402
from _registration import request  # noqa: E402


def view(agent):
    """The states of the services, and the machines that own jobs."""
    states = {service["name"]: service["state"] for service in request(agent, "GET", "services")[1]["services"]}
    answers = (request(agent, "GET", f"owners?key=job{number}")[1] for number in range(40))
    return states, {owner["name"] for answer in answers for owner in answer["owners"]}


class Maintenance(unittest.TestCase):
    def test_the_previous_release_sees_it_when_the_commands_return(self):
        agents = self.enterContext(_agents.Agents())
        old = agents.start("--name", "old", program=_earlier.previous() / "bin/selkie")
        new = agents.start("--name", "new", "--service", "web:80", join=old)
        self.assertEqual(new.run("register", "api:7000")[0], 0)
        in_service = ({"web": "passing", "api": "passing"}, {"old", "new"})
        _agents.until(lambda: view(old) == in_service, old)
        self.assertEqual(new.run("drain", "--all", "--reason", "reboot")[0], 0)
        self.assertEqual(view(old), ({"web": "draining", "api": "draining"}, {"old"}))
        self.assertEqual(new.run("undrain", "--all")[0], 0)
        self.assertEqual(view(old), in_service)


if __name__ == "__main__":
    unittest.main()
