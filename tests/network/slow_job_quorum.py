"""`selkie run --one --quorum` while its owner is cut off, and under packet loss.

The agents have addresses on loopback: a bridge with 100 hosts would overflow the kernel's neighbour table.
"""

import concurrent.futures
import pathlib
import sys
import unittest

import _network
from _network import _agents, _selkie

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "upgrade"))
import _earlier  # noqa: E402
from _registration import request  # noqa: E402

OWNER = "127.0.1.1"
CUTS = {
    "both ways": (f"ip saddr {OWNER} drop", f"ip daddr {OWNER} drop"),
    "nobody hears the owner": (f"ip saddr {OWNER} drop",),
    "the owner hears nobody": (f"ip daddr {OWNER} drop",),
}


def drop(*rules):
    rules = "\n".join(("type filter hook input priority 0", *rules))
    _network.run("nft", "-f", "-", text=f"flush ruleset\ntable ip selkie {{\nchain input {{\n{rules}\n}}\n}}\n")


class Quorum(unittest.TestCase):
    def start(self, count, others=_selkie.SELKIE):
        """The first member owns self.job."""
        _network.run("ip", "link", "set", "lo", "up")
        drop()
        agents = self.enterContext(_agents.Agents())
        self.owner = agents.start(bind=f"{OWNER}:7946")
        self.others = [
            agents.start("--join", OWNER, bind=f"127.0.1.{number}:7946", program=others)
            for number in range(2, count + 1)
        ]
        self.quorum = count // 2 + 1
        self.wait_for_all()
        self.job = next(job for job in map(str, range(10000)) if self.look_up(self.owner, job)["owners"][0]["self"])

    def look_up(self, agent, job):
        return request(agent, "GET", f"owners?job=true&key={job}")[1]

    def wait_for_all(self):
        members = (self.owner, *self.others)
        _agents.until(lambda: all(self.look_up(agent, "x")["alive"] == len(members) for agent in members))

    def run_job(self, agent):
        return agent.run("run", "--one", self.job, "--quorum", str(self.quorum), "echo", "ran")

    def find_successor(self):
        """Any other caller would wait for evidence of the run, so 99 calls in turn would take minutes."""
        return next((agent for agent in self.others if self.look_up(agent, self.job)["owners"][0]["self"]), None)

    def check_cuts(self, count):
        self.start(count)
        for name, rules in CUTS.items():
            with self.subTest(name):
                # After a cut, the owner first leaves the job to the machine of the last run.
                _agents.until(lambda: self.run_job(self.owner) == (0, "ran\n", ""))
                drop(*rules)
                self.assertEqual(self.run_job(self.owner)[:2], (1, ""))
                successor = _agents.until(self.find_successor)
                _agents.until(lambda: self.run_job(successor)[1])
                self.assertEqual(self.run_job(self.owner)[:2], (1, ""))
            drop()
            self.wait_for_all()

    def check_loss(self, count, **options):
        self.start(count, **options)
        drop("numgen random mod 100 < 20 drop")
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            results = list(pool.map(self.run_job, [self.owner] * 1000))
        self.assertEqual([result for result in results if result[:2] != (0, "ran\n")], [])

    def test_an_owner_that_is_cut_off_from_4_members_runs_nothing(self):
        self.check_cuts(5)

    def test_an_owner_that_is_cut_off_from_14_members_runs_nothing(self):
        self.check_cuts(15)

    def test_an_owner_that_is_cut_off_from_99_members_runs_nothing(self):
        self.check_cuts(100)

    def test_all_runs_start_despite_loss(self):
        self.check_loss(15)

    def test_all_runs_start_despite_loss_beside_the_previous_release(self):
        self.check_loss(5, others=_earlier.previous() / "bin/selkie")


if __name__ == "__main__":
    _network.main()
