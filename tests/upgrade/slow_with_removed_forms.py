"""Three agents of version 0.14.1 have the unnamed election, an instance in their tags and `consul-config-dir`. They
take the steps of upgrading.md, are upgraded one by one, and are then rolled back. No confirmed write, drain or
registration is lost, no term falls, and no leaders overlap."""

import itertools
import json

from _machines import NEW, OLD, Case, _agents, _network

RAISED_TERM = 8 * 10**15  # far above the wall clock, which would otherwise keep the terms rising
HANDLER = """#!/bin/sh
echo "$SELKIE_SELF_NAME $SELKIE_IS_LEADER $SELKIE_LEADER_TERM" >>"$0.log"
"""
SETTINGS = """lead
quorum 2
on leader={handler}
tag service=web
tag port=8080
consul-config-dir {definitions}
"""


class Upgrade(Case):
    def setUp(self):
        super().setUp()
        folder = self.network.agents.folder
        handler, self.runs, definitions = folder / "handler", folder / "handler.log", folder / "consul.d"
        handler.write_text(HANDLER)
        handler.chmod(0o755)
        self.runs.touch()
        definitions.mkdir()
        (definitions / "mail.json").write_text('{"service": {"name": "mail", "port": 25}}')
        for _ in range(3):
            machine = self.add_machine()
            machine.flags += ("--config", machine.state / "agent.conf")
            (machine.state / "agent.conf").write_text(SETTINGS.format(handler=handler, definitions=definitions))
        self.values, self.instances = {}, {}

    # ---- The steps ----

    @staticmethod
    def edit(machine, old, new):
        path = machine.state / "agent.conf"
        path.write_text(path.read_text().replace(old, new))
        machine.run("selkie reload")

    def leader(self, election):
        """The machine that leads, and its term, once all agree."""

        def agreed():
            answers = {machine.shell(f"selkie leader {election}").stdout for machine in self.machines}
            return len(answers) == 1 and answers.pop().split()

        name, _, term = _agents.until(agreed)
        return next(machine for machine in self.machines if machine.name == name), int(term)

    def start_with_older_forms(self):
        for machine in self.machines:
            machine.start()
            self.instances |= {(machine.name, "web:8080"): "passing", (machine.name, "mail"): "passing"}
        self.until_synced()
        self.leader("")
        self.machines[0].run(f"selkie leader --raise-term {RAISED_TERM}", "selkie drain web")
        self.instances["m1", "web:8080"] = "draining"
        self.change_and_check("")

    def take_the_steps(self):
        leader, term = self.leader("")
        for machine in sorted(self.machines, key=lambda machine: machine is leader):
            self.edit(machine, "lead\nquorum 2\n", "election db quorum=2\n")
        self.leader("db")
        leader.run(f"selkie leader db --raise-term {term}")
        for machine in self.machines:
            self.edit(machine, "on leader=", "on leader:db=")
        self.check("db")
        for machine in self.machines:
            self.edit(machine, "tag service=web\ntag port=8080\n", "service web:8080\n")
            self.edit(machine, "consul-config-dir", "consul-files")
        self.change_and_check("db")

    def change_and_check(self, election):
        """Each machine confirms a write, and gets two registrations, which the file stores in different forms."""
        for machine in self.machines:
            number = len(self.values) + 1
            machine.run(f"selkie kv set k/{number} {number}", f"selkie register api:{number}")
            machine.run(f"selkie register job:{number} --id job-{number}", f"selkie drain job:{number}")
            self.values[f"k/{number}"] = str(number)
            self.instances |= {(machine.name, f"api:{number}"): "passing", (machine.name, f"job-{number}"): "draining"}
        self.check(election)

    # ---- What must hold ----

    def starts(self):
        """The terms in which the handlers have started the service. No other machine may run it at that time."""
        running, terms = None, []
        for name, is_leader, *term in map(str.split, self.runs.read_text().splitlines()):
            if is_leader == "yes":
                self.assertIn(running, (None, name), self.runs.read_text())
                running = name
                terms.append(int(term[0]))
            elif name == running:
                running = None
        return terms

    def check(self, election):
        for machine in self.machines:
            self.until_values(machine, "k/", self.values)

            def instances(machine=machine):
                listed = json.loads(machine.run("selkie services --json --stale"))["services"]
                return {(one["member"], one["id"]): one["state"] for one in listed}

            _agents.until(lambda: instances() == self.instances, machine.agent)
        _, term = self.leader(election)
        _agents.until(lambda: self.starts()[-1:] == [term])
        self.assertTrue(all(earlier < later for earlier, later in itertools.pairwise(self.starts())), self.starts())

    def upgrade_and_roll_back(self):
        self.start_with_older_forms()
        self.take_the_steps()
        for version in NEW, OLD:
            for machine in self.machines:
                machine.change_to(version)
                self.change_and_check("db")
        self.assertGreaterEqual(sum(term > RAISED_TERM for term in self.starts()), 4)  # each pass stops a leader

    # ---- The cases ----

    def test_with_a_key(self):
        self.upgrade_and_roll_back()

    def test_with_credentials(self):
        self.issue_credentials()
        self.upgrade_and_roll_back()


if __name__ == "__main__":
    _network.main()
