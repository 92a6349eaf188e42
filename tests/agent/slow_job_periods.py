"""Four real agents call twelve jobs in twelve periods, through a crash and a return. Each period has one run."""

import concurrent.futures
import signal
import unittest

import _agents
from _agents import request, until
from _jobs import call

JOBS = [f"job-{number}" for number in range(12)]


class Periods(unittest.TestCase):
    def start(self, number, bind=None):
        seed = self.machines.get(0)
        self.machines[number] = self.agents.start("--name", f"m{number}", bind=bind, join=seed)

    def is_settled(self, agent):
        members = agent.json("members")["members"]
        live = sorted(one["name"] for one in members if one["status"] in ("alive", "suspect"))
        return live == [f"m{number}" for number in sorted(self.machines)] and request(agent, "GET", "jobs")[1]["synced"]

    def run_periods(self, count, without_line):
        until(lambda: all(map(self.is_settled, self.machines.values())), *self.machines.values())
        callers = [agent for number, agent in self.machines.items() if number not in without_line]
        for _ in range(count):
            with concurrent.futures.ThreadPoolExecutor(len(JOBS)) as pool:
                runs = list(pool.map(lambda job: len(call(callers, job)), JOBS))
            self.assertEqual(runs, [1] * len(JOBS))

    def check(self, without_line):
        self.agents, self.machines = self.enterContext(_agents.Agents()), {}
        for number in range(4):
            self.start(number)
        self.run_periods(4, without_line)
        crashing = self.machines.pop(1)
        address = crashing.address
        crashing.signal(signal.SIGKILL)
        self.run_periods(4, without_line)
        self.start(1, bind=address)
        self.run_periods(4, without_line)

    def test_all_machines_have_the_line(self):
        self.check(without_line=())

    def test_one_machine_lacks_the_line(self):
        self.check(without_line=(3,))


if __name__ == "__main__":
    unittest.main()
