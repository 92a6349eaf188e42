"""The README's quick start and program, typed as they are written on three hosts. The test adds no step.

What the text asks for in words is done here: selkie is installed, host1 resolves, the key is copied, and a cable is
pulled. The installation has a prefix of its own; tests/bare runs `sudo make install` itself.

SELKIE_UNPLUGGED_S sets the length of the outage. SELKIE_HEALTHY_WITHIN_S limits the time from its end until the status
is healthy, which needs an idle machine."""

import os
import re
import time
import unittest.mock

import _manual
import _network
import slow_manual
from _manual import block
from _network import _agents, _selkie

UNPLUGGED_S = int(os.environ.get("SELKIE_UNPLUGGED_S", 20))  # a person reads the output, and walks to the machine
HEALTHY_WITHIN_S = int(os.environ.get("SELKIE_HEALTHY_WITHIN_S", _agents.DEADLINE))
WATCHED_S = 40  # a local problem reaches the other machines within this time


class Readme(unittest.TestCase):
    setUp = slow_manual.Manual.setUp
    hosts = slow_manual.Manual.hosts

    def install(self):
        prefix = self.network.agents.folder / "installed"
        _network.run("cmake", "--install", _selkie.BUILD, "--prefix", prefix)
        (package,) = prefix.glob("**/selkie-uv.pc")
        paths = {"PKG_CONFIG_PATH": str(package.parent), "LD_LIBRARY_PATH": str(package.parents[1])}
        self.enterContext(unittest.mock.patch.dict(os.environ, paths))

    def start_cluster(self):
        first, second, third = self.hosts("host1", "host2", "host3")
        for host in second, third:
            host.start(block("README.md", "python3 -m http.server"))
        keygen, on_first, on_others = block("README.md", "test -s cluster.key").commands
        first.run(keygen)
        key = (first.home / "cluster.key").read_text()
        first.run(keygen)
        self.assertEqual((first.home / "cluster.key").read_text(), key, "a second paste has replaced the key")
        first.start(on_first)
        for host in second, third:
            host.start(on_others)
        return first, second, third

    def test_the_quick_start_ends_healthy(self):
        first, _, third = self.start_cluster()
        plugged, unplugged = _manual.blocks("README.md", "$ dig")
        first.transcript(plugged)
        url = slow_manual.inline_command("README.md", "http://127.0.0.1")
        first.until("cat log", re.escape(f"The web UI is at {url}\n"))
        first.run(f"curl -fsS {url}", "</html>")
        # DNS falls back to failing instances, so its answer alone does not show that the web servers run.
        first.until("selkie services", lambda output: output.count(" passing ") == 2)
        # The text shows an RTT for host3. A person is never faster than the first probe, but this test can be.
        first.until("selkie members", r"(?m)^host3 .*\d m?s +[\d.]+ ms ")  # SINCE can be in ms too

        _network.run("ip", "link", "set", third.namespace, "down")
        return_time = time.monotonic() + UNPLUGGED_S
        first.transcript(unplugged)
        time.sleep(max(0, return_time - time.monotonic()))
        _network.run("ip", "link", "set", third.namespace, "up")
        self.check_recovery(first)
        first.transcript(block("README.md", "$ selkie status"))
        first.transcript(plugged)

    def test_the_program_lists_the_agents_and_leaves(self):
        self.install()
        first, second, _ = self.start_cluster()
        first.until("selkie status", r"\AHealthy: all 3 members are alive")
        source = re.search(r"(?s)```c\n(.*?)```", (_selkie.SOURCE / "README.md").read_text())[1]
        (second.home / "list_members.c").write_text(source)
        build, start, *shown = block("README.md", "$ cc list_members.c").splitlines()
        second.run(build.removeprefix("$ "), r"\A\Z")
        for _ in range(2):
            second.run(start.removeprefix("$ "))
            self.assertEqual(second.output.splitlines(), shown)
            first.until("selkie members", r"10\.0\.0\.6:7000 +left")
            first.until("selkie status", r"\AHealthy: all 3 members are alive")

    def check_recovery(self, host):
        def is_healthy():
            host.attempt("selkie status")
            self.assertNotIn("host3 (", host.output, "host3 reports a problem that ended with its outage")
            return host.output.startswith("Healthy")

        start = time.monotonic()
        _agents.until(is_healthy)
        duration = time.monotonic() - start
        print(f"unplugged for {UNPLUGGED_S} s: healthy after {duration:.1f} s")
        self.assertLessEqual(duration, HEALTHY_WITHIN_S)
        for _ in range(WATCHED_S):
            time.sleep(1)
            host.run("selkie status")  # any warning makes it fail


if __name__ == "__main__":
    _network.main()
