"""No fault of one member costs another member a value, and no handler elsewhere sees a delete.

Five agents have files. The first is the faulty one: it gets a wrong clock, a small limit, a damaged, old, cloned or
foreign file, a full disk, or no network. It usually returns in the way that gives it the most weight: it is the oldest
member, and is already synced when it meets the others."""

import contextlib
import json
import shutil
import signal
import unittest

import _network
from _clock import HOUR, YEAR, Clock
from _network import _agents, _selkie

import _kv

MEMBERS = 5
FAULTY, HEALTHY = 0, range(1, MEMBERS)
SEEDS = ",".join(f"10.0.0.{number + 1}" for number in range(MEMBERS))
TTL = HOUR
TEST_DURATION = 600  # seconds, at most


def make_entries(prefix, value, count=50):
    return {f"{prefix}{number}": value for number in range(count)}


class Case(unittest.TestCase):
    """`expected` has the value of each key. Keys that begin with ban/ have a TTL."""

    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.folder = self.network.agents.folder
        self.hosts = [self.network.add_host(f"10.0.0.{number + 1}/24") for number in range(MEMBERS)]
        self.files = [self.folder / f"{number}.kv" for number in range(MEMBERS)]
        self.handlers = {number: _kv.Handler(self.folder, f"{number}.runs") for number in HEALTHY}
        self.agents, self.expected, self.deleted = {}, {}, set()
        self.runs_before = {}
        for number in range(MEMBERS):
            self.start(number)
        self.network.agree("all joined")
        self.write(1, make_entries("flags/", "old " * 40) | make_entries("ban/", "ssh"))
        self.until_handlers_have("flags/0")
        self.runs_before = {number: len(handler.runs()) for number, handler in self.handlers.items()}
        self.initial_keys = set(self.expected)

    # ---- Agents ----

    def start(self, number, *flags, **options):
        """The faulty agent has no snapshot, which would tell it that its clock is behind."""
        flags += ("--join", SEEDS, "--kv-file", self.files[number])
        if number in HEALTHY:
            flags += ("--snapshot", self.folder / f"{number}.snapshot", "--on", f"kv={self.handlers[number].program}")
        self.agents[number] = self.network.start_member(self.hosts[number], *flags, name=f"m{number}", **options)
        return self.agents[number]

    def stop(self, *agents):
        for agent in agents:
            agent.signal(signal.SIGTERM)
        for agent in agents:
            self.assertEqual(agent.exit_code(), 0)
            self.network.members.remove(agent)

    def restart_healthy(self):
        """Makes the faulty agent the oldest, unless its clock is ahead."""
        for number in HEALTHY:
            self.stop(self.agents[number])
            _kv.until_synced(self.start(number))

    def isolate(self):
        self.network.divide([self.agents[FAULTY]], [self.agents[number] for number in HEALTHY])

    def boot_without_network(self, *flags, **options):
        """The agent first meets a program on its own machine, for which an agent without a file stands."""
        self.isolate()
        agent = self.start(FAULTY, *flags, **options)
        flags = ("--bind", "10.0.0.1:7947", "--join", "10.0.0.1:7946")
        program = self.network.start_member(self.hosts[FAULTY], *flags, **options)
        if _kv.status(agent)["waits_for_seeds"]:  # an operator's mistake must not harm the others either
            agent.run("kv", "init")
        _kv.until_synced(agent, program)
        return agent, program

    def reconnect(self):
        self.network.filter()
        self.agents[FAULTY].run("join", "10.0.0.2")
        self.network.agree("the faulty agent is back")

    def return_as_oldest(self, *flags, **options):
        self.boot_without_network(*flags, **options)
        self.restart_healthy()
        self.reconnect()

    # ---- Entries ----

    def write(self, number, values, wait=True):
        entries = [{"key": key, "value": value} for key, value in values.items()]
        for entry in entries:
            if entry["key"].startswith("ban/"):
                entry["ttl_s"] = TTL
        flags = ("--wait",) if wait else ("--stale",)
        code, _, err = _kv.run(self.agents[number], "import", *flags, "-", data=json.dumps(entries).encode())
        self.assertEqual(code, 0, err)
        self.expected.update(values)

    def delete(self, number, key):
        _kv.post(self.agents[number], "delete", key=key, wait=True)
        del self.expected[key]
        self.deleted.add(key)

    def until_handlers_have(self, key):
        def has_key(handler):
            return any(change["key"] == key for run in handler.runs() for change in run["changes"])

        _agents.until(lambda: all(map(has_key, self.handlers.values())))

    def until_equal(self, agents):
        _kv.until_synced(*agents)
        _agents.until(lambda: len({json.dumps(_kv.values(agent)) for agent in agents}) == 1, *agents)

    def check_handler(self, number):
        for run in self.handlers[number].runs()[self.runs_before[number] :]:
            deleted = {change["key"] for change in run["changes"] if change["kind"] == "delete"}
            self.assertEqual(deleted - self.deleted, set(), f"the handler of m{number} saw deletes")
            if run["SELKIE_KV_FULL"] == "yes":
                missing = self.initial_keys - self.deleted - {change["key"] for change in run["changes"]}
                self.assertEqual(missing, set(), f"a full run of m{number} lacked keys")

    def check(self, is_faulty_converging=True):
        """A last write passes through all stores and handlers, behind whatever the faulty agent has caused."""
        healthy = [self.agents[number] for number in HEALTHY]
        agents = self.network.members if is_faulty_converging else healthy
        self.until_equal(agents)
        last = f"last/{len(self.expected)}"
        self.write(1, {last: ""}, wait=False)
        self.until_handlers_have(last)
        self.until_equal(agents)
        for number, agent in zip(HEALTHY, healthy):
            values = _kv.values(agent)
            self.assertEqual(values.keys(), self.expected.keys(), f"the keys of m{number}")
            self.assertEqual(values, self.expected, f"the values of m{number}")
            for entry in _kv.entries(agent, "ban/"):
                self.assertTrue(TTL - TEST_DURATION < entry["ttl_s"] <= TTL, f"m{number} has {entry}")
            self.check_handler(number)


class WrongClock(Case):
    def setUp(self):
        super().setUp()
        self.clock = Clock(self.folder / "clock")
        self.stop(self.agents[FAULTY])

    def check_boot(self, error):
        """The agent also writes with its wrong clock, and a later write with a right clock replaces that."""
        self.clock.set_error(error)
        self.return_as_oldest(environment=self.clock.environment)
        self.check()
        self.write(FAULTY, make_entries("ban/faulty/", "http") | {"flags/0": "faulty", "flags/1": "faulty"})
        self.write(2, {"flags/0": "healthy"})
        self.restart_healthy()
        self.check()

    def test_hours_ahead(self):
        self.check_boot(2 * HOUR)

    def test_hours_behind(self):
        self.check_boot(-2 * HOUR)

    def test_years_ahead(self):
        self.check_boot(10 * YEAR)

    def test_years_behind(self):
        self.check_boot(-10 * YEAR)

    def check_correction(self, error):
        """The clock is corrected while the agent runs. The agent then has the only copy of new entries, and reboots."""
        self.clock.set_error(error)
        machine = self.boot_without_network(environment=self.clock.environment)
        self.clock.set_error(0)
        self.write(FAULTY, make_entries("ban/faulty/", "http"), wait=False)
        self.stop(*machine)
        self.return_as_oldest()
        self.check()

    def test_hours_behind_and_then_corrected(self):
        self.check_correction(-2 * HOUR)

    def test_years_ahead_and_then_corrected(self):
        self.check_correction(10 * YEAR)

    def test_a_clock_that_jumps_while_the_agent_runs(self):
        self.start(FAULTY, environment=self.clock.environment)
        self.network.agree("the faulty agent is back")
        for error in (10 * YEAR, -10 * YEAR):
            self.clock.set_error(error)
            self.write(FAULTY, make_entries(f"ban/{error}/", "http"))
            self.check()
        self.stop(self.agents[FAULTY])
        self.return_as_oldest()
        self.check()

    def test_years_ahead_and_the_first_to_start_after_all_were_off(self):
        self.stop(*self.network.members)
        self.clock.set_error(10 * YEAR)
        self.boot_without_network(environment=self.clock.environment)
        self.network.filter()
        for number in HEALTHY:
            self.start(number)
        self.network.agree("all are back")
        self.check()


class WrongFile(Case):
    def test_damage_in_the_only_copy_of_newer_values(self):
        old, new = dict(self.expected), make_entries("flags/", "new " * 40)
        self.isolate()
        self.write(FAULTY, new, wait=False)
        self.stop(self.agents[FAULTY])
        self.start(FAULTY)
        _kv.put(self.agents[FAULTY], "flags/0", new["flags/0"])  # compacts the file, so that the old values are gone
        self.stop(self.agents[FAULTY])
        content = bytearray(self.files[FAULTY].read_bytes())
        content[content.rindex(b"new new", 0, len(content) * 3 // 4)] ^= 1
        self.files[FAULTY].write_bytes(content)
        self.start(FAULTY)
        self.assertIn("damaged", self.agents[FAULTY].text())
        self.expected = old | _kv.values(self.agents[FAULTY])
        self.assertNotEqual(self.expected, old | new)
        self.restart_healthy()
        self.reconnect()
        self.check()

    def test_an_old_file(self):
        self.stop(self.agents[FAULTY])
        backup = self.files[FAULTY].read_bytes()
        self.start(FAULTY)
        self.network.agree("the faulty agent is back")
        self.write(FAULTY, make_entries("flags/", "new", 20) | make_entries("ban/new/", "http"))
        self.delete(FAULTY, "flags/49")
        self.stop(self.agents[FAULTY])
        self.files[FAULTY].write_bytes(backup)
        self.boot_without_network()
        self.write(FAULTY, {"after/restore": "1"}, wait=False)
        self.restart_healthy()
        self.reconnect()
        self.check()

    def test_a_clone_of_the_file_of_a_running_agent(self):
        self.stop(self.agents[FAULTY])
        shutil.copy(self.files[1], self.files[FAULTY])
        self.write(1, make_entries("original/", "1"))
        self.boot_without_network()
        self.write(FAULTY, make_entries("clone/", "1"), wait=False)
        self.write(1, make_entries("flags/", "new", 20), wait=False)
        self.reconnect()
        self.check()

    def test_a_file_of_another_cluster_with_newer_values_and_deletes(self):
        self.stop(self.agents[FAULTY])
        self.files[FAULTY].unlink()
        key = self.folder / "staging.key"
        key.write_text(_selkie.run("keygen")[1])
        key.chmod(0o600)
        staging = self.network.agents.start("--key", key, "--kv-file", self.files[FAULTY], namespace=self.hosts[FAULTY])
        for name in ("flags/0", "flags/1", "ban/0", "staging"):
            _kv.put(staging, name, "staging")
        _kv.post(staging, "delete", key="flags/1")
        staging.signal(signal.SIGTERM)
        self.assertEqual(staging.exit_code(), 0)
        self.isolate()
        self.start(FAULTY)
        self.restart_healthy()
        self.reconnect()
        self.check()


class Shortage(Case):
    def test_a_small_limit(self):
        self.stop(self.agents[FAULTY])
        self.return_as_oldest("--kv-size", "32KiB")
        self.write(2, make_entries("big/", "x" * 10000, 20), wait=False)
        self.write(2, make_entries("flags/", "new " * 50), wait=False)
        _agents.until(lambda: _kv.status(self.agents[FAULTY])["stalled"])
        self.assertIn("too full", self.agents[FAULTY].run("wait", "--synced", "--timeout", "0")[2])
        self.assertIn("too full", _kv.run(self.agents[FAULTY], "get", "missing")[2])
        self.check(is_faulty_converging=False)
        self.stop(self.agents[2])  # the writer
        _kv.until_synced(self.start(2))
        self.check(is_faulty_converging=False)

    def test_a_full_disk(self):
        self.stop(self.agents[FAULTY])
        disk = self.folder / "disk"
        disk.mkdir()
        _network.run("mount", "-t", "tmpfs", "-o", "size=256k", "none", disk)
        self.addCleanup(_network.run, "umount", "--lazy", disk)
        self.files[FAULTY] = shutil.copy(self.files[FAULTY], disk)
        with contextlib.suppress(OSError), open(disk / "large", "wb", buffering=0) as file:
            while True:
                file.write(bytes(4096))
        _kv.until_synced(self.start(FAULTY))  # without a link to another store, a write needs the file
        self.network.agree("the faulty agent is back")
        self.write(FAULTY, make_entries("flags/", "new " * 50) | make_entries("ban/new/", "http"), wait=False)
        _agents.until(lambda: _kv.status(self.agents[FAULTY])["file"]["failing"])
        self.check()
        self.network.kill(self.agents[FAULTY])
        self.return_as_oldest()
        self.check()

    def test_no_network_and_no_file_at_the_start(self):
        self.stop(self.agents[FAULTY])
        self.files[FAULTY].unlink()
        self.isolate()
        self.start(FAULTY)
        self.assertEqual(self.agents[FAULTY].run("kv", "init")[0], 0)  # so that it becomes synced, with nearly nothing
        self.write(FAULTY, {"alone": "1"}, wait=False)
        self.restart_healthy()
        _kv.until_synced(self.agents[FAULTY])
        self.reconnect()
        self.check()


if __name__ == "__main__":
    _network.main()
