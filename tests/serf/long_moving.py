"""A cluster of Serf moves to selkie as docs/from-serf.md says, and its balancers keep all back ends all the time.
Handlers that the guide has corrected write the same files as under Serf."""

import itertools
import json
import shutil
import unittest

import _file_handlers
import _machines
import _manual
import _network  # from the folder that _machines knows
from _machines import _agents

NAMES = ("host1", "host2", "web-3")
HANDLER = """#!/bin/sh
# A back end is a line of the file; what happens to it is logged.
exec 9>>/run/lock && flock 9
members=$(cat)
echo "$members" | sh /run/file-handlers
echo "$members" | while read -r name address role tags; do
    echo "$SERF_EVENT $name" >>/run/balancer.log
    touch /run/backends
    grep -vx "$name" /run/backends >/run/new || true
    case $SERF_EVENT in member-join | member-update) echo "$name" >>/run/new ;; esac
    mv /run/new /run/backends
done
"""
SERF = {
    "retry_join": ["host1"],
    "retry_interval": "1s",
    "tags": {"role": "web"},
    "event_handlers": ["member-join,member-update,member-leave,member-failed=/etc/serf/balance.sh"],
}
STEPS = _manual.section("docs/from-serf.md", "Migration steps")


@unittest.skipUnless(shutil.which("serf"), "there is no serf")
@unittest.skipUnless(shutil.which("jq"), "there is no jq")
class Moving(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        systemctl = self.network.agents.folder / "systemctl"
        systemctl.write_text(_machines.SYSTEMCTL)
        systemctl.chmod(0o755)
        hosts = "\n".join(f"10.0.0.{number} {name}" for number, name in enumerate(NAMES, 1))
        self.machines = []
        for number, name in enumerate(NAMES, 1):
            host = self.network.add_host(f"10.0.0.{number}/24")
            machine = _machines.Machine(name, host, hosts, systemctl)
            self.addCleanup(machine.stop)
            machine.write("/etc/serf/serf.json", json.dumps(SERF))
            machine.write("/etc/serf/balance.sh", HANDLER)
            _file_handlers.clear(self.directory(machine))
            machine.write("/run/file-handlers", _file_handlers.script(self.directory(machine)))
            machine.run("chmod 755 /etc/serf/balance.sh; systemctl start serf")
            self.machines.append(machine)
        self.until_all_have(NAMES)

    def directory(self, machine):
        return self.network.agents.folder / f"{machine.name}.files"

    def correct_handlers(self):
        for machine in self.machines:
            script = _file_handlers.script(self.directory(machine), _file_handlers.SELKIE_MEMBERS, deletes_first=True)
            machine.run("flock /run/lock tee /run/file-handlers", script)

    def until_files_have(self, names, web_servers):
        addresses = {name: f"10.0.0.{number}" for number, name in enumerate(NAMES, 1)}
        servers = [f"server {name} {addresses[name]}:80" for name in names]
        hosts = [f"{addresses[name]} {name}" for name in web_servers]
        expected = {"appended": servers, "split": hosts, "rebuilt": servers}
        for machine in self.machines:
            _agents.until(lambda machine=machine: _file_handlers.read(self.directory(machine)) == expected)

    def until_all_have(self, names):
        for machine in self.machines:
            _agents.until(lambda machine=machine: self.backends(machine) == sorted(names))

    def backends(self, machine):
        return sorted(machine.run("cat /run/backends 2>/dev/null || true").split())

    def removed(self):
        """Whom a balancer took out until now."""
        logs = (machine.read("/run/balancer.log") for machine in self.machines)
        return [line for line in itertools.chain(*(log.splitlines() for log in logs)) if "member-join" not in line]

    def everywhere(self, *scripts):
        for machine in self.machines:
            for script in scripts:
                machine.run(script)

    def start_selkie(self, settings, start):
        key = self.machines[0].run("selkie keygen")
        for machine in self.machines:
            machine.write("/var/lib/selkie/cluster.key", key)
            machine.write("/etc/selkie/conf.d/cluster.conf", f"{settings}tag role=web\n")
        self.everywhere("chmod 600 /var/lib/selkie/cluster.key", start)
        for machine in self.machines:
            _agents.until(lambda machine=machine: self.members(machine) == sorted(NAMES))

    def members(self, machine):
        members = json.loads(machine.run("selkie members --json || echo '{\"members\": []}'"))["members"]
        return sorted(member["name"] for member in members if member["status"] == "alive")

    def test_no_balancer_loses_a_back_end(self):
        settings, start, handlers, hand_over, stop = STEPS
        self.until_files_have(NAMES, web_servers=NAMES)
        self.start_selkie(settings, start)
        self.correct_handlers()
        for machine in self.machines:
            machine.write("/run/settings", handlers)
            machine.run("cat /run/settings >>/etc/selkie/conf.d/cluster.conf")
        self.everywhere("rm /run/backends", hand_over)
        self.until_all_have(NAMES)
        self.everywhere(stop)
        self.assertEqual(self.removed(), [])
        self.until_files_have(NAMES, web_servers=NAMES)

        self.machines[0].run("selkie tags set role=db")
        self.machines.pop().run("pkill -KILL -x selkie")
        self.until_all_have(NAMES[:-1])
        self.until_files_have(NAMES[:-1], web_servers=["host2"])

    def test_serf_that_stops_with_its_handlers_takes_live_machines_out(self):
        """Otherwise the order would not matter, and the test above would find nothing."""
        settings, start, handlers, _, stop = STEPS
        self.start_selkie(settings + handlers.replace("/etc/selkie", "/etc/serf"), start)
        self.machines[-1].run(stop)
        _agents.until(lambda: f"member-leave {NAMES[-1]}" in self.removed())


if __name__ == "__main__":
    _network.main()
