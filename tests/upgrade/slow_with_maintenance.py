"""An agent of the previous release agrees that a machine in maintenance has neither services nor jobs.

Maintenance also outlasts the documented rollback to that release, and the next upgrade.
"""

import unittest

import _earlier
import _machines
from _machines import NEW, OLD, _agents, _network, request


def view(agent):
    """The states of the services, and the machines that own jobs."""
    states = {service["name"]: service["state"] for service in request(agent, "GET", "services")[1]["services"]}
    answers = (request(agent, "GET", f"owners?key=job{number}")[1] for number in range(40))
    return states, {owner["name"] for answer in answers for owner in answer["owners"]}


class Maintenance(unittest.TestCase):
    def test_the_previous_release_sees_it_when_the_commands_return(self):
        _network.run("ip", "link", "set", "lo", "up")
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


class Rollback(_machines.Case):
    def assert_in_maintenance(self, machine, observer):
        self.until_synced()
        self.assertEqual(view(machine.agent)[0], {"web": "draining", "mail": "draining", "api": "draining"})
        _agents.until(lambda: view(observer.agent) == (view(machine.agent)[0], {observer.name}), observer.agent)
        reasons = {member["name"]: member.get("maintenance") for member in observer.agent.json("members")["members"]}
        self.assertIn("new disk", str(reasons[machine.name]))

    def test_maintenance_outlasts_a_rollback_and_the_next_upgrade(self):
        observer, machine = self.add_machine(), self.add_machine("--service", "web:80", "--service", "mail:25")
        for one in self.machines:
            one.version = NEW
            one.start()
        observer.run("selkie kv init")  # two of the four seeds never start
        self.until_synced()
        machine.run("selkie register api:7000", "selkie drain mail", "selkie drain --all --reason 'new disk'")

        for one in self.machines:
            one.change_to(OLD)
        self.assert_in_maintenance(machine, observer)

        machine.change_to(NEW)
        self.assert_in_maintenance(machine, observer)
        machine.run("selkie undrain --all")
        self.assertEqual(view(observer.agent)[0], {"web": "passing", "mail": "draining", "api": "passing"})


if __name__ == "__main__":
    _network.main()
