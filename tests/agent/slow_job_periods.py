"""Real agents call jobs for several periods, through a crash and a return or with delays. Each period has one run."""

import concurrent.futures
import signal
import time
import unittest

import _agents
from _agents import request, until
from _jobs import PATIENT, call, start_cluster, until_state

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


class LateOwner(unittest.TestCase):
    def test_an_owner_that_always_calls_after_the_stand_in_has_started_takes_the_job_back(self):
        machines = start_cluster(self.enterContext(_agents.Agents()), 2, *PATIENT)
        early, owner = sorted(machines, key=lambda agent: agent.json("owner", "--job", "backup")["owners"][0]["self"])
        began = time.monotonic()
        self.assertEqual(call([early], "backup"), [early])
        until_state(owner, "backup", "succeeded")
        time.sleep(1)
        self.assertEqual(call([owner], "backup"), [])
        lag = time.monotonic() - began
        time.sleep(10 * lag)  # the rest of a period in whose first tenth both have called
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first = pool.submit(call, [early], "backup")
            time.sleep(lag)
            self.assertEqual((call([owner], "backup"), first.result()), ([owner], []))


if __name__ == "__main__":
    unittest.main()
