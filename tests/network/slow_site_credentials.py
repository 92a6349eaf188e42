"""All recipes of docs/credentials.md, in one site under load: the migration and its rollback, changed rights, a new
authority, and a compromised machine."""

import concurrent.futures
import contextlib
import itertools
import threading
import time

import _manual
import _namespaces
import _network
import _site
import _site_operator
from _agents import _selkie, request, until

import _dns  # noqa: I100  _network adds their directory to the path
import _workstation

UNCHECKED_MEMBER = _selkie.BUILD / "tests/network/unchecked_member"
UNCHECKED_PORT = 7947
FLAG = "flags/checkout"
REVOKED_WITHIN_S, RETURNED_WITHIN_S = 3, 5

# What an unmodified agent with service:web,store-read refuses, and a part of the message.
REFUSED_COMMANDS = {
    f"selkie kv set {FLAG} off": f"store:{FLAG}",
    f"selkie kv delete {FLAG}": f"store:{FLAG}",
    "selkie leader db --transfer db-2": "operate",
    "cp agent.conf old; trap 'mv old agent.conf' 0; echo election db quorum=2 >>agent.conf; selkie reload": "vote:db",
    "selkie register db:6379": "service:db",
    "selkie event deploy": "event:deploy",
    "selkie validate --config agent.conf --config conf.d --name db-1": "the credential is for web-1",
    "selkie keygen >new.key; selkie keys install new.key": "no shared key to rotate",
}

# The actions of unchecked_member.c, and what the agents log when they refuse them.
REFUSED_ACTIONS = {
    "set": f"web-1 lacks the right store:{FLAG}",
    "hand-over": "web-1 lacks the right vote:db",
    "register": "web-1 lacks the right service:db",
    "delete": f"web-1 lacks the right store:{FLAG}",
    "raise-term": "web-1 lacks the right vote:db",
    "event": "web-1 lacks the right event:deploy",
    "vote": "web-1 lacks the right vote:db",
    "name": f":{UNCHECKED_PORT} is signed under another name",
    "key": "web-1 lacks the right event:selkie:keys",
}


def certificates(machine):
    """The certificate of each live member, as this machine sees it."""
    members = request(machine.agent, "GET", "credentials")[1]["members"]
    return {one["name"]: one["certificate"] for one in members if one["status"] == "alive"}


def has_revoked(machine, name):
    return any(one["name"] == name for one in request(machine.agent, "GET", "revocations")[1]["revocations"])


def may_read_store(machine):
    rights = (machine.agent.json("info")["credential"] or {}).get("rights", "all")
    return any(right in rights for right in ("all", "store", "job:"))


def election(machine):
    status = request(machine.agent, "GET", "leader?election=db")[1]
    leader = status["leader"] or {}
    return leader.get("name"), leader.get("term"), status["voters"]


def resolve(machine, service):
    """The response code, and the number of instances."""
    return _namespaces.call(machine.host, _dns.ask, machine.dns, f"{service}.service.selkie")


class Credentials(_site.Case):
    def start_machines(self):
        self.servers = self.enterContext(_site.WebServers())
        self.machines = [_site_operator.RedisMachine(self, number, f"db-{number}") for number in (1, 2, 3)]
        self.webs = [_site_operator.WebMachine(self, 3 + number, f"web-{number}") for number in (1, 2, 3)]
        self.balancer = _site_operator.Machine(self, 7, "lb", "")
        self.app = _site_operator.Machine(self, 8, "ops-1", "dns 127.0.0.1:53")
        self.site = [*self.machines, *self.webs, self.balancer, self.app, _site_operator.Machine(self, 11, "ops-2", "")]
        self.workers = [_site_operator.Machine(self, 8 + number, f"worker-{number}", "") for number in (1, 2)]
        self.revoked = []
        for machine in (*self.site, *self.workers):
            machine.dns = "127.0.0.1:53" if machine is self.app else "127.0.0.1:8600"
        for machine in self.site:
            machine.boot()
        self.workstation = _workstation.Workstation(self.network.agents.folder)

    def members(self):
        return [machine for machine in (*self.site, *self.workers) if machine.is_on and machine not in self.revoked]

    def until_agreed(self):
        def is_agreed():
            first, *others = map(certificates, self.members())
            return len(first) == len(self.members()) and all(other == first for other in others)

        until(is_agreed)

    def follow(self, *blocks):
        """Run commands as a person does, who is slower than gossip. Returns what they printed."""
        output = ""
        for command in itertools.chain(*map(_workstation.split_commands, blocks)):
            self.until_agreed()
            output += self.workstation.run(command)
        return output

    # ---- Load ----

    @contextlib.contextmanager
    def no_lost_entry(self, what):
        """Keep writing to the store. In the end, each member that may read the store has all entries."""
        stopped, keys = threading.Event(), set()

        def write():
            while not stopped.wait(0.1):
                self.app.write(key := f"{what}/{len(keys)}", "1")
                keys.add(key)

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            writer = thread.submit(write)
            try:
                yield
            finally:
                stopped.set()
            writer.result()
        for machine in filter(may_read_store, self.members()):
            until(lambda machine=machine: set(machine.entries(f"{what}/")) == keys, machine.agent)
            self.assertEqual(machine.status()["orphans"], 0, machine.name)
        print(f"{what}: 0 of {len(keys)} entries of the store lost", flush=True)

    @contextlib.contextmanager
    def undisturbed(self, what):
        """No failed request, no lost write, and no change of the leader or its term."""
        began, before = time.monotonic(), election(self.app)
        with self.no_failed_request(what), self.no_lost_entry(what):
            yield
            self.write_for(3)  # a voter that has lost its peers would lose the lease in this time
        self.check_writes(what, began)
        self.assert_kept()
        self.assertEqual({election(machine) for machine in self.members()}, {before})

    def assert_quiet(self, reports):
        self.assertEqual(reports.failures(), [])
        self.prometheus.until_evaluated()
        self.assertEqual(self.prometheus.fired("critical"), set())
        print(f"warnings: {self.prometheus.fired('warning') or 'none'}", flush=True)

    # ---- Planned changes ----

    def assert_complete(self):
        self.assertIn("the migration is complete", self.follow("ssh root@ops-1 selkie credentials --check"))
        self.assertEqual(certificates(self.app)["web-1"]["rights"], "service:web,store-read")

    def migrate(self):
        _, *passes = _manual.section("docs/credentials.md", "Migrate from a shared key")
        for block in passes:
            self.follow(block)
            self.write_for(1)
        self.assert_complete()

    def change_rights(self):
        db = self.machines[2]
        old = (db.state / "credential").read_text()
        self.follow(*_manual.section("docs/credentials.md", "Change a machine's rights"))
        self.assertIn("job:backup", db.shell("selkie run --one backup true").stderr)
        (db.state / "old").write_text(old)
        self.assertIn("is revoked", db.shell("selkie credential install <old").stderr)

    def replace_authority(self):
        before = certificates(self.app)["lb"]["authority"]
        first, last = _manual.section("docs/credentials.md", "Replace the authority")
        self.follow(first, _manual.section("docs/credentials.md", "Migrate from a shared key")[2], last)
        self.assert_complete()
        self.assertNotEqual(certificates(self.app)["lb"]["authority"], before)

    def roll_back(self):
        self.follow(*_manual.section("docs/credentials.md", "Roll back"))
        self.until_agreed()
        self.assertEqual(set(certificates(self.app).values()), {None})

    def add_workers(self):
        (recipe,) = _manual.section("docs/credentials.md", "Add a machine")
        install, start = recipe.replace("cluster prod", "cluster selkie").rsplit("&&", 1)
        self.assertEqual(start.strip(), "ssh root@worker-1 systemctl enable --now selkie")
        for worker in self.workers:
            self.follow(install.replace("worker-1", worker.name))
            worker.boot()
        self.until_agreed()

    # ---- A compromised machine ----

    def exceed_rights(self, web):
        for command, text in REFUSED_COMMANDS.items():
            done = web.shell(command)
            print(f"exit status {done.returncode}: {done.stderr.strip()}", flush=True)
            self.assertNotEqual(done.returncode, 0, command)
            self.assertIn(text, done.stderr)

    def assert_no_effect(self, address, before):
        for machine in self.members():
            self.assertEqual(election(machine), before, machine.name)
            self.assertEqual(resolve(machine, "db"), ("NOERROR", 3), machine.name)
            members = machine.agent.json("members")["members"]
            self.assertLessEqual({one["name"] for one in members if one["address"] == address}, {"web-1"})
            self.assertNotRegex(machine.agent.text(), "event deploy|installed the key")
            if may_read_store(machine):
                self.assertEqual(machine.values("flags/"), {FLAG: "on"}, machine.name)

    def exceed_rights_without_checks(self, web):
        address, before = f"{web.address}:{UNCHECKED_PORT}", election(self.app)
        command = UNCHECKED_MEMBER, web.state / "credential", address, self.app.agent.address
        for action, text in REFUSED_ACTIONS.items():
            reports = _network.Reports(machine.agent for machine in self.members())
            process = self.spawn(web, *command, action)

            def is_refused(reports=reports, process=process, text=text):
                self.assertIsNone(process.poll())
                return any(text in entry["message"] for agent in reports.sizes for entry in reports.entries(agent))

            until(is_refused)
            print(f"without its own checks, {action}: {text}", flush=True)
            self.write_for(1)  # the other members get it too
            self.assert_no_effect(address, before)
            process.terminate()
            self.assertEqual(process.wait(), 0)
            self.until_agreed()

    def until_out_of_dns(self, what, machines, since, within):
        """An instance is also missing from DNS on a member that considers it failed, so that alone proves nothing."""
        for machine in machines:
            until(lambda one=machine: has_revoked(one, "web-1") and resolve(one, "web") == ("NOERROR", 2))
        seconds = time.monotonic() - since
        print(f"{what}: out of DNS after {seconds:.2f} s, at most {within} s", flush=True)
        self.assertLessEqual(seconds, within)

    def revoke(self, web):
        off, cut = self.workers
        off.crash()
        # ARP still works, or packets that wait for it would hasten the return.
        self.network.filter(*(f'{side} "{cut.host}" meta l4proto udp drop' for side in ("iifname", "oifname")))
        until(lambda: list(self.app.agent.members().values()).count("failed") == len(self.workers))
        self.revoked.append(web)
        others = [machine for machine in self.site if machine is not web]
        self.assertEqual({resolve(machine, "web") for machine in others}, {("NOERROR", 3)})

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            began = time.monotonic()
            output = thread.submit(self.workstation.run, _manual.block("docs/credentials.md", "selkie revoke web-1"))
            self.until_out_of_dns("connected members", others, began, REVOKED_WITHIN_S)
        for worker in self.workers:
            self.assertIn(f"not confirmed by {worker.name}.worker", output.result())
        until(lambda: len(_site._recipes.haproxy_uses(self.admin_socket)) == 2)

        self.assertFalse(has_revoked(cut, "web-1"))
        began = time.monotonic()
        self.network.filter()
        self.until_out_of_dns("the member that was cut off", [cut], began, RETURNED_WITHIN_S)
        began = time.monotonic()
        off.boot()
        self.until_out_of_dns("the member that was off", [off], began, RETURNED_WITHIN_S)

    def rebuild(self, web):
        """haproxy no longer uses the machine, so its web server may stop."""
        web.crash()
        for name in ("credential", "snapshot", "snapshot.revocations", "kv"):
            (web.state / name).unlink()
        self.follow(f"issue {web.name} service:web,store-read")
        web.boot()
        self.revoked.remove(web)
        self.until_all_serve()

    def revoke_group_member(self):
        _, recipe = _manual.section("docs/credentials.md", "A machine was compromised")
        self.follow(recipe)
        self.revoked.append(self.workers[0])
        self.until_agreed()
        self.assertEqual([name for name in certificates(self.app) if "worker" in name], ["worker-2.worker"])

    def test_an_operator_follows_the_manual_without_an_outage(self):
        """The second migration follows a rollback, and finds records that both authorities have signed."""
        self.app.write(FLAG, "on")
        self.follow(_manual.block("docs/credentials.md", "selkie authority new cluster.authority"))
        reports = _network.Reports(machine.agent for machine in self.site)
        with self.cron():
            for step in (self.migrate, self.change_rights, self.replace_authority, self.roll_back):
                with self.undisturbed(step.__name__):
                    step()
            with self.undisturbed("migrate_again"):
                self.migrate()
                self.add_workers()
            self.assert_quiet(reports)

            web = self.webs[0]
            with self.undisturbed("exceed_rights"):
                self.exceed_rights(web)
                self.exceed_rights_without_checks(web)
            self.prometheus.until_firing("critical SelkieActionsRefused")
            with self.undisturbed("revoke"):
                self.revoke(web)
                self.prometheus.until_firing("critical SelkieAgentRevoked")
            self.rebuild(web)
            with self.undisturbed("revoke_group_member"):
                self.revoke_group_member()


if __name__ == "__main__":
    _network.main()
