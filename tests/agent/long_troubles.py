"""What goes wrong for operators: each case has a clear message, and the cluster goes on."""

import concurrent.futures
import contextlib
import hashlib
import pathlib
import resource
import signal
import socket
import unittest

import _agents
from _agents import _selkie, until
from _loopback import free_address

NO_ANSWER = "no answer from the seed {}: does a member run there, with the same key and cluster name? "
FIREWALLS = "Do the firewalls let UDP pass in both directions?"
WITHOUT_KEY = "Members of different users or machines need a key"


class Troubles(unittest.TestCase):
    """Two agents with a key, and others that cannot join them."""

    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.key = cls.new_key("cluster.key")
        cls.first = cls.agents.start("--key", cls.key, "--profile", "local")
        cls.second = cls.agents.start("--key", cls.key, "--profile", "local", join=cls.first)

    @classmethod
    def new_key(cls, name):
        path = cls.agents.folder / name
        path.write_text(_selkie.run("keygen")[1])
        path.chmod(0o600)
        return path

    def tearDown(self):
        """Nobody else is in the cluster, and nobody failed."""
        both = dict.fromkeys((self.first.address, self.second.address), "alive")
        for agent in (self.first, self.second):
            until(lambda: agent.members() == both, agent)

    def check_stranger(self, complaint, *flags):
        """The agent cannot join the first one, and both logs say why."""
        before = len(self.first.text())
        agent = self.agents.start(*flags, join=self.first)
        advice = FIREWALLS if "--key" in flags else WITHOUT_KEY
        until(lambda: NO_ANSWER.format(self.first.address) + advice in agent.text(), agent)
        until(lambda: f"{complaint}, from {agent.address}" in self.first.text()[before:], self.first)
        self.assertEqual(agent.members(), {agent.address: "alive"})
        agent.signal(signal.SIGKILL)

    def test_a_wrong_key(self):
        self.check_stranger("ignored a packet that none of the keys decrypts", "--key", self.new_key("other.key"))

    def test_no_key(self):
        self.check_stranger("ignored a packet that is not encrypted")

    def test_a_wrong_cluster_name(self):
        self.check_stranger("none of the keys decrypts", "--key", self.key, "--cluster", "other")

    def test_a_name_that_has_no_address(self):
        """It is too long for the system to ask a name server."""
        name = 64 * "x" + ".invalid"
        agent = self.agents.start("--key", self.key, "--join", name)
        until(lambda: f"cannot resolve a seed: {name}" in agent.text(), agent)
        code, out, err = agent.run("join", name)
        self.assertEqual((code, out), (1, ""))
        self.assertIn(f"cannot resolve {name}: is the name right?", err)
        agent.signal(signal.SIGKILL)


class Machines(unittest.TestCase):
    """What is wrong with the machine of an agent."""

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_a_clock_that_was_set_back(self):
        """The snapshot is from the future."""
        path = self.agents.folder / "snapshot"
        first = self.agents.start()
        address = free_address()
        second = self.agents.start("--snapshot", path, join=first, bind=address)
        seed = bytes((127, 0, 0, 1)) + int(first.address.split(":")[1]).to_bytes(2, "big")
        until(lambda: len(first.members()) == 2 and path.exists() and seed in path.read_bytes(), first, second)
        second.signal(signal.SIGKILL)
        second.exit_code()
        content = bytearray(path.read_bytes()[:-16])  # without its checksum
        generation = slice(8 + 5 + 1 + 4 + 2, 8 + 5 + 1 + 4 + 2 + 6)  # behind head, section, flags, address and port
        ten_years = 10 * 365 * 86400 * 1000
        content[generation] = (int.from_bytes(content[generation], "big") + ten_years).to_bytes(6, "big")
        path.write_bytes(content + hashlib.blake2b(content, digest_size=16).digest())
        again = self.agents.start("--snapshot", path, bind=address)
        self.assertRegex(again.text(), r"clock is behind the last run of this node: it went backwards by 3153\d{5} s")
        until(lambda: first.members() == again.members() == dict.fromkeys(first.members(), "alive"), first, again)

    def test_too_few_descriptors_to_start(self):
        def limit():
            resource.setrlimit(resource.RLIMIT_NOFILE, (8, 8))

        path = self.agents.folder / "socket"
        result = _selkie.run("agent", "--bind", "127.0.0.1:0", "--socket", path, preexec_fn=limit)
        self.assertEqual(result, (1, "", "selkie agent: cannot start: too many open files\n"))

    def test_no_free_descriptors(self):
        """Handlers wait until there are some. All else goes on, and one command at a time gets its answer."""
        ran = self.agents.folder / "ran"
        agent = self.agents.start("--profile", "local", "--on", f"event=touch {ran}")
        process = agent.process.pid
        _, most = resource.prlimit(process, resource.RLIMIT_NOFILE)

        def is_refused():
            """The command before may still have had a descriptor, which others could take now."""
            used = {int(file.name) for file in pathlib.Path(f"/proc/{process}/fd").iterdir()}
            free = min(set(range(len(used) + 1)) - used)
            resource.prlimit(process, resource.RLIMIT_NOFILE, (free, most))
            self.assertEqual(agent.run("event", "test"), (0, "", ""))
            return "cannot run the handler touch: too many open files" in agent.text()

        until(is_refused, agent)
        ran.unlink(missing_ok=True)
        other = self.agents.start("--profile", "local", join=agent)
        until(lambda: len(agent.members()) == 2, agent)
        with contextlib.ExitStack() as silent, concurrent.futures.ThreadPoolExecutor() as pool:

            def is_busy():
                """Commands that say nothing take the last descriptors."""
                silent.enter_context(socket.socket(socket.AF_UNIX)).connect(str(agent.socket))
                return "cannot accept a connection on the control socket for now: too many open files" in agent.text()

            until(is_busy, agent)
            answer = pool.submit(agent.run, "members")
            silent.close()
            self.assertEqual(answer.result()[0], 0)

        resource.prlimit(process, resource.RLIMIT_NOFILE, (most, most))
        self.assertEqual(agent.run("event", "test"), (0, "", ""))
        until(ran.exists, agent)
        until(lambda: agent.members() == dict.fromkeys((agent.address, other.address), "alive"), agent)


class Seeds(unittest.TestCase):
    def test_a_late_seed_is_found(self):
        with _agents.Agents() as agents, socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as place:
            address = free_address()
            host, port = address.split(":")
            place.bind((host, int(port)))
            early = agents.start("--join", address)
            until(lambda: NO_ANSWER.format(address) + WITHOUT_KEY in early.text(), early)
            place.close()
            late = agents.start(bind=address)
            both = dict.fromkeys((early.address, late.address), "alive")
            until(lambda: early.members() == late.members() == both, early, late)


class Twenty(unittest.TestCase):
    """Twenty agents survive joins, crashes, leaves and restarts."""

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.alive = {}

    def snapshot(self, number):
        return self.agents.folder / f"{number}.snapshot"

    def start(self, number, *flags):
        flags = ("--name", f"agent-{number}", "--profile", "local", "--snapshot", self.snapshot(number), *flags)
        self.alive[number] = self.agents.start(*flags)

    def until_all_know(self, status, *others):
        """All agree on who is alive, and the others have this status."""
        alive = {agent.address for agent in self.alive.values()}

        def agreed(agent):
            members = agent.members()
            return {address for address in members if members[address] == "alive"} == alive and all(
                members[address] == status for address in others
            )

        for agent in self.alive.values():
            until(lambda: agreed(agent), agent)

    def test_all_agree_after_each_change(self):
        self.start(0)
        for number in range(1, 20):
            self.start(number, "--join", self.alive[0].address)
        self.until_all_know("alive")
        until(lambda: all(self.snapshot(number).stat().st_size > 100 for number in self.alive))  # with members
        crashed = [self.alive.pop(number) for number in (3, 7, 11)]
        addresses = [agent.address for agent in crashed]
        for agent in crashed:
            agent.signal(signal.SIGKILL)
        self.until_all_know("failed", *addresses)
        left = [self.alive.pop(number) for number in (0, 4)]  # the seed is one of them
        addresses = [agent.address for agent in left]
        for agent in left:
            self.assertEqual(agent.run("leave"), (0, "", ""))
        self.until_all_know("left", *addresses)
        for number in (3, 7, 11, 0, 4):
            self.start(number)  # without a seed: the snapshot is enough
        self.until_all_know("alive")


if __name__ == "__main__":
    unittest.main()
