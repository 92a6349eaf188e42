"""Three voters with credentials, a longer lease and supervised commands follow all steps of upgrading.md: they are
upgraded and rolled back, while their tags change. No confirmed write, drain, registration or change of a tag is lost,
a service is never empty, and no two commands of leaders overlap."""

import collections
import subprocess
import sys
import time

import _earlier
from _clients import repeating
from _machines import NEW, OLD, Case, _agents, _network, documented_command, request

from _kv_load import Load  # isort: skip (_machines extends the path)
from _registration import instances  # isort: skip
from _supervised import Election  # isort: skip

LEASE_S = 15
WRITES = 3  # confirmed by each machine, in each step
SERVER = """
import socket
listener = socket.create_server(("", 80))
while True:
    listener.accept()[0].close()
"""


class LongerLease(Case):
    def setUp(self):
        super().setUp()
        self.election = Election(self, self.network.agents.folder, "e")
        self.load = Load(seed=1, threads=1)
        self.units = {}  # the supervisors of each machine
        self.registered = {}  # the state of each instance, by its ID
        self.revisions = collections.Counter()  # the latest value of the changing tags, by the name of the machine
        for _ in range(3):
            machine = self.add_machine()
            machine.flags += ("--config", machine.state / "agent.conf")
            self.configure(machine, "")
        self.issue_credentials()

    # ---- What the operator does ----

    def configure(self, machine, lease):
        (machine.state / "agent.conf").write_text(f"election e quorum=2 supervised {lease}\n")

    def reload_all(self, lease):
        for machine in self.machines:
            self.configure(machine, lease)
            machine.run("selkie reload")

    def restart_units(self, machine):
        """Two of the machines run a web server."""
        for unit in self.units.get(machine, ()):
            unit.terminate()
            unit.wait(_agents.DEADLINE)
        self.units[machine] = [self.election.supervise(machine.agent, program=machine.program)]
        if machine in self.machines[:2]:
            command = [machine.program, "register", "--socket", machine.agent.socket, "web:80", "--check", "tcp"]
            program = ["nsenter", f"--net=/run/netns/{machine.host}", sys.executable, "-c", SERVER]
            server = self.enterContext(subprocess.Popen([*command, "--", *program]))
            self.addCleanup(server.kill)
            self.units[machine].append(server)

    def register_and_drain(self, machine):
        port = len(self.registered) + 1
        machine.run(f"selkie register api:{port}", f"selkie register mail:{port}", f"selkie drain mail:{port}")
        self.registered |= {f"api:{port}": "passing", f"mail:{port}": "draining"}

    def change_tags(self, machines):
        for machine in machines:
            self.revisions[machine.name] += 1
            revision = self.revisions[machine.name]
            machine.run(f"selkie tags set code={revision} schema={revision}")

    def install(self, machine, version):
        print(f"{machine.name} gets {version}", flush=True)
        self.register_and_drain(machine)
        others = [other for other in self.machines if other is not machine]
        with (
            repeating(lambda: self.assert_has_web_server(others[0]), 0.05),
            repeating(lambda: self.change_tags(others), 0.5),
        ):
            machine.change_to(version)
            self.restart_units(machine)
            machine.run(documented_command("selkie wait --service"))
        self.change_tags([machine])
        self.until_all_know_the_tags()
        for writer in self.machines:
            self.load.until_confirmed(WRITES, via=writer.host)

    def install_in_turn(self, machines, version):
        with self.load.running([one.agent for one in self.machines]):  # a restart keeps the socket
            for machine in machines:
                self.install(machine, version)
        self.assert_nothing_is_lost()

    # ---- The leader ----

    def starts(self):
        return [(name, term) for action, name, term in self.election.runs() if action == "start"]

    def leader_last(self):
        leader, _ = self.starts()[-1]
        return sorted(self.machines, key=lambda machine: machine.name == leader)

    def cut_off_leader(self):
        *others, leader = self.leader_last()
        self.network.divide([leader.agent], [other.agent for other in others])

    def heal(self):
        self.network.filter()
        self.until_synced()
        for machine in self.machines:
            machine.run(documented_command("selkie wait --service"))

    def cut_off_leader_briefly(self):
        """For longer than the default lease."""
        self.cut_off_leader()
        time.sleep(LEASE_S - 5)
        self.heal()

    # ---- What must hold ----

    def tags_seen_by(self, machine):
        return {member["name"]: member["tags"] for member in machine.agent.json("members")["members"]}

    def until_all_know_the_tags(self):
        expected = {name: {"host": name, "code": str(n), "schema": str(n)} for name, n in self.revisions.items()}
        for machine in self.machines:
            _agents.until(lambda: self.tags_seen_by(machine) == expected, machine.agent)

    def assert_has_web_server(self, machine):
        self.assertTrue(request(machine.agent, "GET", "services?stale=true&name=web&state=passing")[1]["services"])

    def assert_nothing_is_lost(self):
        for machine in self.machines:
            _agents.until(lambda: self.registered.items() <= instances(machine.agent).items(), machine.agent)
            _agents.until(lambda: not self.load.violations(machine.run("selkie kv export load/")), machine.agent)

    def test_an_upgrade_and_a_rollback(self):
        for machine in self.machines:
            machine.start()
            self.restart_units(machine)
        self.heal()
        _agents.until(self.starts)
        self.reload_all(f"lease={LEASE_S}s")  # a new election would have no leader for that long

        *followers, leader = self.leader_last()
        self.install_in_turn(followers, NEW)
        self.cut_off_leader_briefly()
        self.install_in_turn([leader], NEW)
        self.assertEqual(len(self.starts()), 2, "only the leader's own restart moves the command")

        before = self.election.runs()
        *followers, leader = self.leader_last()
        self.install_in_turn(followers, OLD)
        self.cut_off_leader_briefly()
        self.assertEqual(self.election.runs(), before)

        # The voters of the previous release elect without the leader, but only after its lease.
        self.cut_off_leader()
        _agents.until(lambda: len(self.starts()) == 3)
        self.heal()
        self.install_in_turn([leader], OLD)

        self.assertEqual([action for action, _, _ in self.election.runs()], ["start", "stop"] * 2 + ["start"])
        terms = [term for _, term in self.starts()]
        self.assertEqual(terms, sorted(set(terms)))
        print(f"{self.load.confirmed()} confirmed writes, {len(self.registered)} instances", flush=True)
        print(f"{self.revisions.total()} changes of tags", flush=True)


if __name__ == "__main__":
    _earlier.previous()  # may have to be built
    _network.main()
