"""Programs beside agents. catalog/long_workers has the cuts and reboots of such a site."""

import contextlib
import itertools
import pathlib
import signal
import subprocess
import sys
import time
import unittest

import selkie
from _cases import SECONDS, main

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "agent"))

import _agents  # noqa: E402
import _consul_api  # noqa: E402
import _loopback  # noqa: E402
import _selkie  # noqa: E402
from _agents import until  # noqa: E402
from _credentials import write_secret  # noqa: E402
from _status import problems, until_healthy  # noqa: E402

CONSUL_API = ("--consul-api", "127.0.0.1:0", *_consul_api.EVERYTHING)
WORKER = """
import asyncio, sys, selkie
style, seed, key, bind, forget_after = sys.argv[1:]
options = dict(key_file=key, bind=bind, name=style, forget_after=int(forget_after), join_timeout=60)

async def work():
    async with selkie.Cluster(seed, **options):
        await asyncio.Event().wait()

if style == "asyncio":
    asyncio.run(work())
with selkie.BlockingCluster(seed, **options):
    sys.stdin.read()
"""


def address_of_other_machine():
    """A member at an agent's own IP address counts as its program until the member's data has arrived."""
    return _loopback.member_address().replace("127.0.0.1", "127.0.0.2")


def statuses(agent):
    return {member["name"]: member["status"] for member in agent.json("members")["members"] if not member["self"]}


@unittest.skipUnless(_selkie.SELKIE.exists(), "this build has no agent")
class Agents(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()  # Python 3.9 lacks enterContext
        self.addCleanup(self.stack.close)
        self.agents = self.stack.enter_context(_agents.Agents())
        self.key = write_secret(self.agents.folder / "key", _selkie.run("keygen")[1])
        self.numbers = itertools.count()

    def copy_key(self):
        """A rotation rewrites the file of each member."""
        return write_secret(self.agents.folder / f"key{next(self.numbers)}", self.key.read_text())

    def start_agent(self, *flags, **options):
        return self.agents.start("--profile", "local", "--key", self.copy_key(), *flags, **options)

    def start_worker(self, agent, style, forget_after=1):
        arguments = style, agent.address, self.key, _loopback.member_address(), str(forget_after)
        process = subprocess.Popen([sys.executable, "-c", WORKER, *arguments], stdin=subprocess.PIPE)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        until(lambda: statuses(agent).get(style) == "alive", agent)
        return process

    def start_program(self, seeds=None, **options):
        options |= {"key_file": self.copy_key(), "bind": _loopback.member_address(), "join_timeout": SECONDS}
        return self.stack.enter_context(selkie.BlockingCluster(seeds, **options))

    def test_killed_and_stopped_workers_are_no_problem_and_block_no_key_rotation(self):
        agent = self.start_agent()
        self.start_program(agent.address, name="stays")  # the time runs only while a member answers
        self.start_worker(agent, "asyncio").kill()
        self.start_worker(agent, "blocking").terminate()
        until(lambda: statuses(agent)["asyncio"] == statuses(agent)["blocking"] == "left", agent)
        until(lambda: agent.json("keys")[0].get("forgotten_count") == 2, agent)
        until_healthy(agent)
        new = write_secret(self.agents.folder / "new", _selkie.run("keygen")[1])
        fingerprint = agent.json("keys", "install", new)[0]["keys"][1]
        until(lambda: agent.run("keys", "use", fingerprint)[0] == 0, agent)  # each member forgets at its own time

    def store_password(self, agent):
        self.assertEqual(agent.run("kv", "set", "password", "secret")[0], 0)
        self.assertEqual(agent.run("wait", "--synced")[0], 0)

    def assert_read_waits_for(self, other, agent):
        """The entries of the paused agent arrive just after the join. At status 404, a script writes its default."""
        self.assertEqual(agent.run("wait", "--synced")[0], 0)
        read = _consul_api.send(agent, "kv/password")
        time.sleep(1)
        other.signal(signal.SIGCONT)
        self.assertIn(_consul_api.receive(read).status, (200, 503))
        until(lambda: _consul_api.ask(agent, "kv/password").status == 200, agent)

    def test_the_store_of_a_local_worker_does_not_stand_for_that_of_the_cluster(self):
        seed = self.start_agent(bind=address_of_other_machine())
        self.store_password(seed)
        worker = self.start_program(forget_after=10, kv=True, kv_standalone=True)
        seeds = f"{seed.address},{worker.members[0].address}"
        seed.signal(signal.SIGSTOP)
        self.assert_read_waits_for(seed, self.start_agent(*CONSUL_API, "--join", seeds))

    def test_the_only_seed_waits_for_the_store_of_a_member_of_its_snapshot(self):
        address = _loopback.member_address()
        flags = (*CONSUL_API, "--name", "seed", "--join", address, "--snapshot", self.agents.folder / "snapshot")
        seed = self.start_agent(*flags, bind=address)
        other = self.start_agent("--name", "other", join=seed, bind=address_of_other_machine())
        self.assertEqual(seed.run("wait", "--members", "2")[0], 0)
        self.store_password(other)
        seed.signal(signal.SIGTERM)
        seed.exit_code()
        other.signal(signal.SIGSTOP)
        seed = self.start_agent(*flags, bind=address)
        self.start_program(address, forget_after=10, kv=True)
        self.assertEqual(seed.run("kv", "init")[0], 0)  # otherwise the store itself would wait
        self.assert_read_waits_for(other, seed)

    def test_a_single_machine_serves_its_store_although_its_worker_has_left_early(self):
        address = _loopback.member_address()
        agent = self.start_agent(*CONSUL_API, "--join", address, bind=address)
        options = {"key_file": self.copy_key(), "bind": _loopback.member_address(), "join_timeout": SECONDS}
        with selkie.BlockingCluster(address, forget_after=10, kv=True, **options):
            self.store_password(agent)
        until(lambda: _consul_api.ask(agent, "kv/password").status == 200, agent)

    def test_beside_many_workers_two_failed_agents_are_a_partition_and_one_is_not(self):
        agent = self.start_agent()
        others = [self.start_agent("--name", name, join=agent) for name in ("host2", "host3")]
        for _ in range(4):  # so two agents are less than a third of the members
            self.start_program(agent.address, forget_after=10)
        self.assertEqual(agent.run("wait", "--ready", "--members", "7")[0], 0)
        for other in others:
            other.signal(signal.SIGKILL)
        agent.until_prints("All 2 other members .* are unreachable", "status")

        self.assertEqual(agent.run("force-leave", "host3")[0], 0)
        self.start_worker(agent, "blocking", forget_after=600).kill()
        until(lambda: statuses(agent)["blocking"] == "failed", agent)
        self.assertNotIn("partition", problems(agent))

    def test_a_program_sees_only_the_instances_in_member_data(self):
        agent = self.start_agent()
        fillers = [f"{number:x<63}:80" for number in range(10, 30)]
        for service in "web:80", "named:db.example.com:80", "portless:none", "a_b:80", "a.b:80", *fillers:
            self.assertEqual(_agents.request(agent, "POST", "register", {"service": service})[0], 200)
        program = self.start_program(agent.address, kv=True)  # the store has all instances, but that does not help
        seen = {instance.service for instance in program.members[1].instances}
        self.assertEqual({name for name in seen if len(name) < 63}, {"web"})
        self.assertIn(len(seen), range(2, len(fillers)))


if __name__ == "__main__":
    main()
