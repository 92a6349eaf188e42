"""A longer lease with real agents and clocks: outages, crashes, restarted voters, and rolling restarts."""

import contextlib
import signal
import subprocess
import sys
import time
import unittest

import _manual
import _network
from _agents import Agents, _selkie, request, until

sys.path.append(str(_selkie.SOURCE / "tests/python"))
import _install  # noqa: E402
from _registration import stop  # noqa: E402
from _supervised import STUBBORN, Election  # noqa: E402

(SETTING,) = _manual.section("docs/leader.md", "A longer lease")
MACHINES = "m1", "m2", "m3"
TRIES = 10
OUTAGE_S = 10
TIMED = "trap 'date +%s.%N >>times; note stop; exit 0' TERM; date +%s.%N >>times"
SLOW_SERVICE = "service web:80\ncheck web=timeout=20s sleep 5\n"  # slower than the first vote
PROGRAM = """
import asyncio, selkie, sys

async def main():
    cluster = selkie.Cluster(sys.argv[1] + ":7946", bind=sys.argv[1] + ":7000")

    @cluster.while_leading("task", quorum=2, lease=15)
    async def work(term):
        print("start", flush=True)
        try:
            await asyncio.Future()
        finally:
            print("stop", flush=True)

    async with cluster:
        await asyncio.Future()

asyncio.run(main())
"""


def election_line(lease_s):
    return SETTING.replace("lease=15s", f"lease={lease_s}s")


class Site:
    """Three voters without snapshots, at loopback addresses of their own. m1 is the first leader."""

    def __init__(self, test, number, settings, setup=TIMED):
        self.test, self.group = test, test.enterContext(Agents())
        self.folder = self.group.folder
        self.ips = {name: f"127.0.{number}.{name[1]}" for name in MACHINES}
        self.agents = {}
        for name, text in zip(MACHINES, settings):
            (self.folder / f"{name}.conf").write_text(text)
            self.start(name)
        self.election = Election(test, self.folder, "scheduler")
        self.first_machine = [self.agents["m1"].process, self.election.supervise(self.agents["m1"], setup)]

    def start(self, name):
        flags = ("--name", name, "--config", self.folder / f"{name}.conf", "--join", ",".join(self.ips.values()))
        self.agents[name] = self.group.start(*flags, name=name, bind=self.ips[name])

    def kill_and_start(self, name):
        self.agents[name].process.kill()
        self.agents[name].exit_code()
        self.start(name)

    def start_program(self, python):
        with open(self.folder / "task", "w") as output:
            process = subprocess.Popen([python, "-c", PROGRAM, self.ips["m1"]], stdout=output)
        self.test.addCleanup(self.test.enterContext(process).kill)
        self.first_machine.append(process)

    def task_actions(self):
        return (self.folder / "task").read_text().split()

    def state(self, name):
        return request(self.agents[name], "GET", "leader?election=scheduler")[1]

    def starts(self):
        return [name for action, name, _ in self.election.runs() if action == "start"]

    def times(self):
        """When the commands started and stopped."""
        return [float(line) for line in (self.folder / "times").read_text().split()]


def until_led(*sites):
    """Waits for m1's command, and then makes the other voters candidates."""
    for site in sites:
        until(site.starts)
        for name in MACHINES[1:]:
            site.election.supervise(site.agents[name], TIMED)
    until(lambda: all(site.state("m1")["can_lead"] == len(MACHINES) for site in sites))
    time.sleep(2)  # only a renewal makes the lease longer


def cut_off_leaders(*sites):
    _network.drop(*(f"ip {end} {site.ips['m1']}" for site in sites for end in ("saddr", "daddr")))


def signal_leaders(sites, number):
    for site in sites:
        for process in site.first_machine:
            process.send_signal(number)


class Case(unittest.TestCase):
    def setUp(self):
        _network.run("ip", "link", "set", "lo", "up")
        _network.drop()

    def assert_fails_over(self, site):
        until(lambda: len(site.starts()) > 1)
        self.assertNotIn("overlap", [action for action, _, _ in site.election.runs()])


class Outages(Case):
    def assert_work_continues(self, sites):
        time.sleep(8)  # until the lease from before the outage has ended
        for site in sites:
            self.assertEqual((site.election.actions(), site.task_actions()), (["start m1"], ["start"]))
            self.assertTrue(site.election.is_running())
            ((_, _, term),) = site.election.runs()
            until(lambda: all((site.state(name)["leader"] or {}).get("term") == term for name in MACHINES))

    def test_the_work_outlasts_a_cut_and_a_pause_and_moves_after_a_crash(self):
        python = _install.install(_install.find_python(), _install.copy_tree(), _install.PREBUILT)
        witness = SETTING + "election task quorum=2 witness lease=15s\n"
        sites = [Site(self, number, (SETTING, witness, witness)) for number in range(1, TRIES + 1)]
        for site in sites:
            site.start_program(python)
        until(lambda: all(site.task_actions() for site in sites))
        until_led(*sites)

        cut_off_leaders(*sites)
        time.sleep(OUTAGE_S)
        _network.drop()
        self.assert_work_continues(sites)

        signal_leaders(sites, signal.SIGSTOP)
        time.sleep(OUTAGE_S)
        signal_leaders(sites, signal.SIGCONT)
        self.assert_work_continues(sites)

        cut_off_leaders(*sites)  # a crashed machine does not report its closed port
        crashed_at = time.time()
        signal_leaders(sites, signal.SIGKILL)
        for site in sites:
            self.assert_fails_over(site)
        delays = sorted(round(site.times()[-1] - crashed_at, 2) for site in sites)
        print("seconds from a crash to the next command:", *delays, flush=True)
        self.assertLessEqual(max(delays), 18)

    def test_commands_never_overlap(self):
        """The first command ignores SIGTERM, so it runs for as long as its lease allows."""
        shorter_voters = Site(self, 1, (SETTING, election_line(3), election_line(3)), STUBBORN)
        restarted_voters = Site(self, 2, [SETTING] * 3, STUBBORN)
        restarted_leader = Site(self, 3, [SETTING] * 3, STUBBORN)
        leaving_leader = Site(self, 4, [SETTING] * 3, STUBBORN)
        sites = shorter_voters, restarted_voters, restarted_leader, leaving_leader
        until_led(*sites)
        cut_off_leaders(shorter_voters, restarted_voters)
        restarted_voters.kill_and_start("m2")
        restarted_voters.kill_and_start("m3")
        restarted_leader.kill_and_start("m1")
        leaving_leader.agents["m1"].process.terminate()  # it gives up waiting for the command after 30 s
        for site in sites:
            self.assert_fails_over(site)


class RollingRestart(Case):
    def restart(self, site, name):
        """Meanwhile, the other agents must always know a server."""
        (recipe,) = _manual.section("docs/maintenance.md", "Restart only the agent")
        check, _, restart, wait = recipe.split(" && ")  # tests/systemd has a unit to validate
        self.assertEqual(site.agents[name].run(*check.split()[1:])[0], 0)
        self.assertEqual(restart, "systemctl restart selkie")
        stop(site.agents[name])
        site.start(name)
        command = [_selkie.SELKIE, *wait.split()[1:], "--socket", site.agents[name].socket]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as waiting:
            while waiting.returncode is None:
                for other in set(MACHINES) - {name}:
                    self.assertTrue(request(site.agents[other], "GET", "services?state=passing")[1]["services"])
                with contextlib.suppress(subprocess.TimeoutExpired):
                    waiting.wait(0.05)
        self.assertEqual(waiting.returncode, 0)

    def restart_twice(self, lease_s):
        line = election_line(lease_s)
        site = Site(self, 1, (line, line + SLOW_SERVICE, line + SLOW_SERVICE))
        until_led(site)
        for agent in site.agents.values():
            self.assertEqual(agent.run("wait", "--ready")[0], 0)
        self.restart(site, "m3")
        self.restart(site, "m2")
        self.assertEqual(site.election.actions(), ["start m1"])
        handovers = 4  # the leader last, and then the worst order: always the leader
        for _ in range(handovers):
            self.restart(site, site.starts()[-1])
        self.assertEqual([action for action, _, _ in site.election.runs()], ["start", "stop"] * handovers + ["start"])
        times = site.times()
        pauses = [round(started - stopped, 2) for stopped, started in zip(times[1::2], times[2::2])]
        print(f"seconds without a command, with a lease of {lease_s} s:", *pauses, flush=True)
        self.assertLess(max(pauses), 2)

    def test_with_the_default_lease(self):
        self.restart_twice(lease_s=3)

    def test_with_a_long_lease(self):
        self.restart_twice(lease_s=30)


if __name__ == "__main__":
    _network.main()
