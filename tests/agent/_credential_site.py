"""The machines of docs/credentials.md on loopback, and an operator who pastes its commands."""

import signal
import unittest

import _failures
import _loopback
import _manual
from _agents import Agents, _selkie, request, until
from _credentials import write_secret
from _workstation import Workstation, split_commands

SETUP, *PASSES = _manual.section("docs/credentials.md", "Migrate from a shared key")
TRUST, ISSUE = (block.split("\n", 1)[1] for block in PASSES[:2])  # once a pass has begun, the check is about the next
(ROLL_BACK,) = _manual.section("docs/credentials.md", "Roll back")
(ADD,) = _manual.section("docs/credentials.md", "Add a machine")
CHANGE_RIGHTS = "".join(_manual.section("docs/credentials.md", "Change a machine's rights"))
REVOKE, REVOKE_GROUP = _manual.section("docs/credentials.md", "A machine was compromised")
NEW_AUTHORITY, REMOVE_AUTHORITY = _manual.section("docs/credentials.md", "Replace the authority")
RECOVER = _manual.block("docs/troubleshooting.md", "selkie kv merge")
HOSTS = "ops-1 ops-2 lb db-1 db-2 db-3 web-1 web-2 web-3".split()
CHECK = "ssh root@ops-1 selkie credentials --check"


class Site(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(Agents())
        self.folder, self.running, self.revoked = self.agents.folder, {}, set()
        self.addresses = {host: _loopback.member_address() for host in (*HOSTS, "worker-1", "worker-2")}
        self.workstation, key = Workstation(self.folder), _selkie.run("keygen")[1]
        for host in self.addresses:
            (self.folder / host).mkdir()
            path = write_secret(self.folder / host / "cluster.key", key)
            (self.folder / host / "agent.conf").write_text(f"name {host}\nkey {path}\n")
            (self.folder / host / "conf.d").mkdir()
            (self.folder / host / "conf.d/cluster.conf").write_text("cluster prod\n")
        self.output = ""
        _failures.explanations.append(explain := lambda: print(f"---- the last commands printed\n{self.output}"))
        self.addCleanup(_failures.explanations.remove, explain)
        self.boot(*HOSTS)
        self.follow(SETUP, "sleep() { :; }", "ssh root@ops-1 selkie kv set --wait flag on")

    # ---- Machines ----

    def boot(self, *hosts):
        for host in hosts:
            state = self.folder / host
            (state / "is-off").unlink(missing_ok=True)
            flags = ("--config", state / "agent.conf", "--config", state / "conf.d")
            flags += ("--snapshot", state / "snapshot", "--kv-file", state / "kv")
            seeds = f"{self.addresses['ops-1']},{self.addresses['db-1']}"
            self.running[host] = self.agents.start(*flags, "--join", seeds, name=host, bind=self.addresses[host])

    def shut_down(self, *hosts):
        for host in hosts:
            self.running[host].signal(signal.SIGTERM)
        for host in hosts:
            self.running.pop(host).exit_code()
            (self.folder / host / "is-off").touch()

    def certificates(self, host="ops-1"):
        members = request(self.running[host], "GET", "credentials")[1]["members"]
        return {one["name"]: one["certificate"] for one in members if one["status"] == "alive"}

    def until_agreed(self):
        def is_agreed():
            views = [self.certificates(host) for host in self.running if host not in self.revoked]
            return all(len(view) == len(views) and view == views[0] for view in views)

        until(is_agreed)

    def assert_rejoins(self, host):
        self.shut_down(host)
        self.boot(host)
        self.until_agreed()

    def files(self, host):
        paths = (*(self.folder / host).glob("conf.d/*"), *(self.folder / host).glob("credential*"))
        return {path.name: (path.read_text(), path.stat().st_mode) for path in paths}

    # ---- The operator ----

    def before_command(self):
        self.until_agreed()

    def follow(self, *blocks):
        for command in split_commands("\n".join(blocks)):
            self.before_command()
            self.workstation.run(command)

    def paste(self, block):
        """Runs all commands, whether they fail or not. Returns the status of the last, and all output."""
        results = [self.before_command() or self.workstation.attempt(command) for command in split_commands(block)]
        self.output = "".join(output for _, output in results)
        return results[-1][0], self.output

    def assert_fails(self, block, *causes):
        status, output = self.paste(block)
        self.assertNotEqual(status, 0, output)
        for cause in causes:
            self.assertIn(cause, output)

    def until_check_says(self, text):
        until(lambda: text in self.workstation.attempt(CHECK)[1])

    def finish_with(self, block):
        """The last pass is refused until the endorsed records have arrived, and is then repeated."""
        until(lambda: self.paste(block)[0] == 0)
        self.until_check_says("the migration is complete")

    def migrate(self):
        self.follow(*PASSES[:2])
        self.finish_with(PASSES[2])

    def add_workers(self):
        install, _ = ADD.rsplit("&&", 1)  # the last command needs systemd
        for host in ("worker-1", "worker-2"):
            self.follow(install.replace("worker-1", host))
            self.boot(host)
        self.until_agreed()

    def roll_back(self):
        """Without the `sleep`, an attempt can be too early and stop halfway. The members disagree until the next."""
        (command,) = split_commands(ROLL_BACK)
        self.before_command()
        until(lambda: self.workstation.attempt(command)[0] == 0)
        self.until_agreed()
        self.assertEqual(set(self.certificates().values()), {None})
        self.assertEqual([host for host in HOSTS if list(self.files(host)) != ["cluster.conf"]], [])

    def assert_out(self, host, name=None):
        self.revoked.add(host)
        self.until_agreed()
        self.assertNotIn(name or host, self.certificates("db-1"))

    def rebuild(self, host, rights):
        self.shut_down(host)
        for path in (self.folder / host).iterdir():
            if path.name not in ("agent.conf", "conf.d", "cluster.key"):
                path.unlink()
        self.follow(f"issue {host} {rights}")
        self.revoked.discard(host)
        self.boot(host)
        self.until_agreed()
