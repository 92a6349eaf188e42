"""A site with two networks has aged with the previous release: hundreds of workers have left or crashed, and deletes
have filled their space in the store. Its three voters are upgraded and rolled back as upgrading.md says, while clients
write with confirmation. No member changes its address, no confirmed write is lost, and no two leaders overlap."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _address_case  # noqa: E402
import _earlier  # noqa: E402
import _topologies as build  # noqa: E402
from _address_case import HOLD_S, usually  # noqa: E402
from _kv_load import Load  # noqa: E402
from _machines import RESTART, documented_restart  # noqa: E402
from _network import _agents  # noqa: E402
from _topologies import PRIVATE  # noqa: E402
from _topology import MEMBERS  # noqa: E402
from slow_with_addresses import Site  # noqa: E402

SEED = "10.0.0.1:7946"
WORKERS, AT_A_TIME = 240, 20
FIRST_WORKER_PORT = 20000
KV_SIZE = "2MiB"  # for about 6,000 deletes of the longest keys
TOKENS, TOKEN_ROUNDS = 2000, 4
WRITES = 5  # confirmed by each running member, in each step


class AgedSite(Site):
    def setUp(self):
        super().setUp()
        build.public_and_private(self.net)
        self.net.nic("x", "eth0", "private", "10.0.0.9/24")  # for all workers
        # The default route is on the public network, and `a` has no seed that names the private one.
        self.net.join.update(a=None, b=SEED, c=SEED)
        self.load = Load(seed=1, threads=1)

    def flags(self, machine):
        return (*super().flags(machine), "--kv-size", KV_SIZE)

    def start(self, machines):
        super().start(machines)
        for machine in machines:
            self.agents[machine].namespace = machine  # the load counts writes by it

    def command(self, machine, name, *arguments, text=None):
        """Run a command of the machine's own version, and return what it printed."""
        words = [self.selkie(machine), name, "--socket", self.agents[machine].socket, *arguments]
        done = subprocess.run(words, input=text, capture_output=True, text=True, timeout=_agents.DEADLINE)
        self.assertEqual(done.returncode, 0, f"{machine}: {name} {arguments}: {done.stderr}")
        return done.stdout

    # ---- The past ----

    def start_worker(self, number):
        """Its own service has an instance record in the store."""
        name = f"worker-{number}"
        flags = ("--name", name, f"--{self.secret}", self.secret_file(name), "--kv-size", KV_SIZE, "--join", SEED)
        flags += ("--bind", f"10.0.0.9:{FIRST_WORKER_PORT + number}", "--service", f"preview-{number}:80 id=a")
        return self.network.agents.start(*flags, name=name, namespace="x", program=_earlier.previous() / "bin/selkie")

    def workers_with(self, machine, *statuses):
        rows = self.rows(machine)
        return {row["name"] for row in rows if row["name"].startswith("worker-") and row["status"] in statuses}

    def run_workers(self, numbers):
        """A tenth of them crash, and the others leave."""
        workers = [self.start_worker(number) for number in numbers]
        names = {f"worker-{number}" for number in numbers}
        for machine in MEMBERS:
            _agents.until(lambda: self.workers_with(machine, "alive", "suspect") >= names, self.agents[machine])
        for index, worker in enumerate(workers):
            worker.signal(signal.SIGKILL if index % 10 == 0 else signal.SIGTERM)
        for worker in workers:
            worker.exit_code()
            self.network.agents.all.remove(worker)  # a failure would print its log

    def age_members(self):
        for first in range(0, WORKERS, AT_A_TIME):
            self.run_workers(range(first, first + AT_A_TIME))
        for machine in MEMBERS:
            self.until(lambda: self.workers_with(machine, "alive", "suspect"))
            self.assertEqual(len(self.workers_with(machine, "left", "failed")), WORKERS)
            self.assertTrue(self.workers_with(machine, "failed"))

    def until_entries(self, count):
        for machine in MEMBERS:
            _agents.until(lambda: self.agents[machine].json("info")["kv"]["entries"] == count, self.agents[machine])

    def age_store(self):
        for number in range(TOKEN_ROUNDS):
            tokens = [{"key": f"token/{number}/{index:0240}", "value": "x"} for index in range(TOKENS)]
            self.command("a", "kv", "import", "-", text=json.dumps(tokens))
            self.until_entries(TOKENS)
            self.command("b", "kv", "delete", "--prefix", "token/")
            self.until_entries(0)
        for agent in self.agents.values():
            _agents.until(lambda: "forgets deletes early" in agent.text(), agent)

    # ---- The upgrade and the rollback ----

    def writing(self):
        """An agent has the same socket after a restart."""
        return self.load.running(list(self.agents.values()))

    def until_all_confirm_writes(self):
        for machine in self.agents:
            self.load.until_confirmed(WRITES, via=machine)

    def install(self, machine, is_upgrade):
        """The other members confirm writes while the agent is down, so that it has to catch up."""
        # Most members have crashed only minutes ago, so a restarted agent withholds its catalog, which nobody reads
        # here. `--ready` would ask for `selkie force-leave`, but the failed members are part of this test.
        restart, wait = documented_restart(can_be_ready=False, members=len(MEMBERS))
        self.assertEqual(restart, RESTART)
        self.stop(machine)
        self.until_all_confirm_writes()
        if is_upgrade:
            self.upgraded.add(machine)
        else:
            self.upgraded.remove(machine)
        self.start(machine)
        environment = {**os.environ, "SELKIE_SOCKET": self.agents[machine].socket}
        subprocess.run(wait.replace("selkie", str(self.selkie(machine))), shell=True, env=environment, check=True)

    def install_in_turn(self, is_upgrade):
        for machine in self.order:
            with self.writing():
                self.install(machine, is_upgrade)
                self.until_all_confirm_writes()
            self.assert_site_works(f"{machine} is {'upgraded' if is_upgrade else 'rolled back'}")

    # ---- What must hold ----

    def assert_writes_arrive(self):
        for machine in MEMBERS:
            self.until(lambda: self.load.violations(self.command(machine, "kv", "export", "load/")))
            tokens = json.loads(self.command(machine, "kv", "export", "token/"))["entries"]
            self.assertEqual(len(tokens), 0, f"deleted entries have returned on {machine}")

    def until_one_leader(self):
        def leaders():
            answers = [_agents.request(self.agents[machine], "GET", "leader?election=e")[1] for machine in MEMBERS]
            return {(answer.get("leader") or {}).get("name") for answer in answers}

        _agents.until(lambda: leaders() in [{machine} for machine in MEMBERS])

    def assert_site_works(self, step):
        self.assert_unchanged(step)
        self.assert_services_reachable(self.addresses)
        self.until_one_leader()
        self.assert_no_leaders_overlap()

    @usually("key/first")
    def test_a_rolling_upgrade_and_its_rollback(self):
        self.form(PRIVATE, {})
        self.age_members()
        self.age_store()
        with self.writing():
            self.until_all_confirm_writes()
        self.assert_site_works("the site has aged")
        self.install_in_turn(is_upgrade=True)
        time.sleep(HOLD_S)  # a member that is going to move does so in this time
        self.assert_site_works("all are upgraded")
        self.install_in_turn(is_upgrade=False)
        self.assert_no_leaders_overlap(at_least=3)  # a handover in each direction


if __name__ == "__main__":
    _earlier.previous()  # may have to be built
    _address_case.main()
