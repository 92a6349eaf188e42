"""The libraries for Windows, under Wine: their unit tests, and a member in a cluster with Linux agents."""

import os
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _names  # noqa: E402
import _network  # noqa: E402
from _network import _agents, _selkie  # noqa: E402

BUILD = _selkie.SOURCE / "build/platforms/windows"
PROGRAMS = BUILD / "tests/platforms"
LIBRARIES = [BUILD / "src", _selkie.SOURCE / "build/toolchains/windows/bin", "/usr/x86_64-w64-mingw32/lib"]
WINE = {
    **os.environ,
    "WINEDEBUG": "-all",
    "WINEPREFIX": str(BUILD / "wine"),
    "WINEPATH": ";".join(map(str, LIBRARIES)),
    "LC_ALL": "C.UTF-8",  # the encoding of file names
}


class Peer:
    """peer.c on a host, with a directory that outlasts it."""

    def __init__(self, test, name, address, *command):
        self.test, self.name, self.command = test, name, command
        self.host = test.network.add_host(address)
        self.files = test.network.agents.folder / name / "äж"
        self.files.mkdir(parents=True)
        self.log = self.files.parent / "log"
        (self.files / "key").write_text(test.network.key.read_text())
        (self.files / "key").chmod(0o600)

    def start(self, seeds):
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.host}", *self.command, self.name, seeds],
                cwd=self.files.parent, env=WINE, umask=0, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.test.addCleanup(self.process.wait)
        self.test.addCleanup(self.process.kill)
        self.until(lambda: self.status() == "alive")

    def until(self, condition):
        try:
            return _agents.until(condition)
        except AssertionError:
            print(f"---- {self.name}\n{self.text()}")
            raise

    def text(self):
        return self.log.read_text(errors="replace")

    def status(self):
        members = self.test.agent.json("members")["members"]
        return next((member["status"] for member in members if member["name"] == self.name), None)

    def tell(self, command):
        self.test.succeed("event", self.name, command)

    def leave(self):
        self.tell("leave")
        self.test.assertEqual(self.process.wait(_agents.DEADLINE), 0)
        self.until(lambda: self.status() == "left")


class Case(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        # Wine's server opens the sockets, so each test needs a new one, on its host.
        self.addCleanup(subprocess.run, ["wineserver", "--wait"], env=WINE)
        self.addCleanup(subprocess.run, ["wineserver", "--kill"], env=WINE)


class Programs(Case):
    def output(self, *command):
        host = self.network.hosts[0] if self.network.hosts else self.network.add_host()
        done = subprocess.run(["nsenter", f"--net=/run/netns/{host}", *command], cwd=self.network.agents.folder,
                              env=WINE, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_a_simulation_gives_the_hash_of_linux(self):
        runs = [self.output("wine", BUILD / "tests/long_run.exe", *choice) for choice in ([], ["plain"])]
        self.assertEqual("".join(runs), (_selkie.SOURCE / "tests/determinism/expected.txt").read_text())

    def test_the_self_test(self):
        self.assertIn("work on this system", self.output("wine", PROGRAMS / "selftest_program.exe"))

    def test_the_code_of_a_lookup_stays_loaded(self):
        self.output("wine", PROGRAMS / "unload.exe")

    def test_the_dlls_export_only_names_with_the_prefix(self):
        for name in ("selkie", "selkie-node", "selkie-uv", "selkie-thread"):
            dump = self.output("x86_64-w64-mingw32-objdump", "-p", BUILD / f"src/lib{name}.dll")
            exported = set(re.findall(r"^\t\[ *\d+\] (\w+)$", dump, re.M))
            self.assertTrue(exported)
            self.assertEqual({name for name in exported if not name.startswith("selkie_")}, set())


class Cluster(Case):
    def setUp(self):
        super().setUp()
        host = self.network.add_host("10.0.0.1/24")
        # Without a supervisor the agent only votes. As a candidate it could win first, and priority unseats no leader.
        self.agent = self.network.start_member(host, "--join", "lan", "--election", "e quorum=2 supervised")

    def windows(self, program):
        return Peer(self, "windows", "10.0.0.2/24", "wine", PROGRAMS / program)

    def succeed(self, *command):
        code, out, err = self.agent.run(*command)
        self.assertEqual(code, 0, err)
        return out

    def test_the_dlls_join_by_lan_and_exchange_large_requests(self):
        windows = self.windows("peer_shared.exe")
        windows.start("lan")
        linux = Peer(self, "linux", "10.0.0.3/24", _selkie.BUILD / "tests/platforms/peer")
        linux.start("10.0.0.1")
        for asker, asked in ((windows, linux), (linux, windows)):
            asker.until(lambda: re.search(f"{asked.name} .*joined", asker.text()))
            asker.tell(f"ask {asked.name}")
            asker.until(lambda: asker.text().count("echoed") == 10)
        windows.leave()

    def test_a_member_joins_by_name_leads_and_keeps_its_files(self):
        names = self.enterContext(_names.start(self.network))
        names.addresses["seed.test"] = "10.0.0.1"
        windows = self.windows("peer.exe")
        windows.start("seed.test")
        self.agent.until_prints("windows", "leader", "e")

        for number in range(200):  # enough for the file to be compacted
            value = "\r\n\x1a\n" * 4000 + str(number)
            self.assertEqual(_agents.request(self.agent, "POST", "kv/set", {"key": "binary", "value": value})[0], 200)
        self.succeed("kv", "set", "--wait", "last", "1")

        new_key = self.network.agents.folder / "new.key"
        new_key.write_text(_selkie.run("keygen")[1])
        old, = self.agent.json("keys")[0]["keys"]
        self.succeed("keys", "install", new_key)
        new, = set(self.agent.json("keys")[0]["keys"]) - {old}
        self.succeed("keys", "use", new)
        self.succeed("keys", "remove", old)
        self.assertEqual(re.findall(r"^\w+$", (windows.files / "key").read_text(), re.M), new_key.read_text().split())

        windows.leave()
        windows.start("10.0.0.99")  # its snapshot has the agent
        windows.until(lambda: "stored: 16003 bytes" in windows.text())
        for path in windows.files.iterdir():  # Wine gives the user's rights to the file's group too
            self.assertEqual(path.stat().st_mode & 0o007, 0, f"{path} has the mode {path.stat().st_mode:o}")
        windows.leave()


if __name__ == "__main__":
    if "SELKIE_TEST_NETWORK" not in os.environ:  # the build downloads sources
        subprocess.run([_selkie.SOURCE / "scripts/platforms", "windows", "-j", "2"], check=True)
    _network.main()
