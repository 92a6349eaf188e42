"""Two candidates get bursts of reloads with random settings, beside commands and slow handlers. After each burst, the
leader's service must come to run on the leader, and nowhere else.

SELKIE_STORM_SEED selects other settings and pauses. The timing of the processes still varies."""

import os
import pathlib
import random
import re
import signal
import subprocess
import time
import unittest

import _agents
from _agents import _selkie, request, until

# Arguments: the folder, and how many seconds a start and a stop take. The service runs while its file exists.
SERVICE = """#!/bin/sh
case $SELKIE_IS_LEADER in
yes) sleep "$2"; touch "$1/$SELKIE_SELF_NAME.service" ;;
no) sleep "$3"; rm -f "$1/$SELKIE_SELF_NAME.service" ;;
esac
"""
SLOW = "#!/bin/sh\ncat >/dev/null\nsleep 0.1\necho done\n"

# Values by the name of a setting, or else by the placeholder in its help. Settings that have neither are not drawn:
# they name files and addresses. A restart would apply some of the others, and a reload must leave those alone.
VALUES = {
    "": [""],
    "TIME": ["1m", "10m"],
    "N": ["1", "3"],
    "tag": ["a=b", "a=c", "weight=0"],
    "service": ["web:80", "web:80,api:81", "db:1 id=x"],
    "check": ["web=every=1s {slow}"],
    "election": ["e quorum=1 supervised", "f quorum=1 service=web"],
    "join": ["exec:/bin/true"],
    "dns-domain": ["consul"],
    "kv": ["on", "off"],
    "log-format": ["text", "json"],
    "on": ["*={slow}", "service={slow}", "leader:*={slow}", "kv:k={slow}", "query={slow}", "event=/missing"],
}
COMMANDS = (
    "status",
    "event e",
    "query q --timeout 200ms",
    "kv set k v",
    "tags set x=y",
    "register r:1 --drain-delay 0 -- true",
    "run --one j --no-overlap true",
    "leader db --transfer",
)


def settings():
    """The name and the values of each setting that can be drawn."""
    rows = re.findall(r"^\| `([a-z-]+) ?([^`]*)` \|", (_selkie.SOURCE / "docs/settings.md").read_text(), re.M)
    return [(name, values) for name, placeholder in rows if (values := VALUES.get(name, VALUES.get(placeholder)))]


class Storm(unittest.TestCase):
    def run_storm(self, seed, bursts):
        seed = int(os.environ.get("SELKIE_STORM_SEED", seed))
        print(f"SELKIE_STORM_SEED={seed}", flush=True)
        self.random, self.settings, self.commands = random.Random(seed), settings(), []
        with _agents.Agents() as agents:
            self.folder, self.handlers = agents.folder, {}
            for name, text in ("service", SERVICE), ("slow", SLOW):
                (self.folder / name).write_text(text)
                (self.folder / name).chmod(0o755)
            first = self.start(agents, "m1", None)
            self.members = first, self.start(agents, "m2", first)
            leader = self.wait_for_rest()
            for _ in range(bursts):
                self.reload_often(leader)
                leader = self.wait_for_rest()
            self.stop_during_reload(leader)

    def start(self, agents, name, join):
        config = self.folder / f"{name}.conf"
        self.handlers[name] = [self.draw_leader_handler()]
        config.write_text(f"election db quorum=2\n{self.handlers[name][0]}\n")
        return agents.start("--name", name, "--profile", "local", "--config", config, name=name, join=join)

    def draw_leader_handler(self):
        events = self.random.choice(["leader:db", "leader:db", "leader:db,event"])
        seconds = self.random.choice(["0 0.3", "0.1 0.2", "0.2 0"])
        return f"on {events}={self.folder}/service {self.folder} {seconds}"

    def change_leader_handlers(self, handlers):
        """One or two lines control the service, and they can be identical."""
        kept, new = self.random.choice(handlers), self.draw_leader_handler()
        if len(handlers) == 2:
            return self.random.choice([handlers, [kept], [kept], [kept, new]])
        return self.random.choice([handlers, [new], [kept, kept], [kept, new], [new, kept]])

    def configure(self, member, *lines):
        for name, values in self.settings:
            count = {"on": 3, "serf-handlers": self.random.random() < 0.5}.get(name, self.random.random() < 0.2)
            lines += tuple(f"{name} {value}" for value in self.random.sample(values, count))
        text = "".join(f"{line.format(slow=self.folder / 'slow')}\n" for line in lines)
        (self.folder / f"{member.log.stem}.conf").write_text(text)

    def reload(self, member, *lines):
        """Returns whether the agent has accepted the settings."""
        self.configure(member, *lines)
        return request(member, "POST", "reload", {})[0] == 200

    def run_command(self, member):
        command, *words = self.random.choice(COMMANDS).split()
        silent = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
        self.commands.append(subprocess.Popen([_selkie.SELKIE, command, "--socket", member.socket, *words], **silent))
        self.addCleanup(self.commands[-1].kill)

    def reload_often(self, leader):
        """The election and its handlers may be missing for a moment, but not at the end."""
        member = leader if self.random.random() < 0.8 else self.random.choice(self.members)
        handlers = self.handlers[member.log.stem]
        for _ in range(self.random.randint(1, 5)):
            election = "election db quorum=2" if self.random.random() < 0.95 else ""
            handlers = self.change_leader_handlers(handlers)
            self.reload(member, election, *(handlers if self.random.random() < 0.9 else []))
            if self.random.random() < 0.5:
                self.run_command(member)
            time.sleep(self.random.random() * 0.1)  # the next reload meets the handlers at a random point
        until(lambda: self.reload(member, "election db quorum=2", *handlers), member)
        self.handlers[member.log.stem] = handlers

    def is_service_handler_running(self):
        """A forked process has no command line for a moment."""
        for member in self.members:
            pid = member.process.pid
            for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
                try:
                    if b"/slow" not in pathlib.Path(f"/proc/{child}/cmdline").read_bytes():
                        return True
                except OSError:
                    return True
        return False

    def leader_at_rest(self):
        """The leader, if it alone has the service and nothing is about to change that."""
        leaders = [member for member in self.members if self.leads(member)]
        if len(leaders) != 1 or self.is_service_handler_running():
            return None
        running = [path.stem for path in self.folder.glob("*.service")]
        return leaders[0] if running == [leaders[0].log.stem] else None

    @staticmethod
    def leads(member):
        elections = request(member, "GET", "elections")[1]["elections"]
        return any(each["name"] == "db" and each["state"] == "leader" for each in elections)

    def wait_for_commands(self):
        while self.commands:
            self.assertGreaterEqual(self.commands.pop().wait(_agents.DEADLINE), 0)

    def wait_for_rest(self):
        """The second look finds a run that was still queued at the first."""
        self.wait_for_commands()
        return until(lambda: (leader := self.leader_at_rest()) and leader is self.leader_at_rest() and leader)

    def stop_during_reload(self, leader):
        self.reload(leader, "election db quorum=2", self.draw_leader_handler())
        self.run_command(leader)
        for member in self.members:
            member.signal(signal.SIGTERM)
        self.assertEqual([member.exit_code() for member in self.members], [0, 0])
        self.assertEqual(list(self.folder.glob("*.service")), [])
        self.wait_for_commands()
