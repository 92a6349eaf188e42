"""Gives 240 instances the same random lives at Consul and at selkie, and compares what their clients see.

Each product has two agents. The first is reloaded, put into maintenance and restarted. The second keeps running, and
also has the instances with DeregisterCriticalServiceAfter. SELKIE_SEED fixes the histories, but not the phases of
Consul's checks. The test takes three minutes, and needs spare CPU time."""

import asyncio
import collections
import os
import random
import resource
import signal
import time
import unittest

import _lab
from _service_lives import ROUND, ROUNDS, SLACK, Crashing, InFile, Registered, Site, describe_srv
from _watched_agent import Consul, Selkie

LIVES = 240
MAINTENANCE = 12  # seconds


def make_life(site, number):
    if number % 3 == 0:
        return Crashing(site, number, site.steady)
    if number % 12 == 1:
        return InFile(site, number, site.operated)
    return Registered(site, number, site.steady if number % 6 == 5 else site.operated)


@_lab.needs("consul")
class Services(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_lab._network.Network())
        self.folder = self.network.agents.folder
        self.machine = _lab.Machine(self, 1)
        self.tally, self.stalled = collections.Counter(), 0
        _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))

    async def put(self, pair, path):
        self.assertEqual(await asyncio.gather(*(agent.put(path) for agent in pair)), [200, 200], path)

    async def operate(self, site, lives):
        for number, operation in sorted(site.operations.items()):
            await site.sleep_until(number * ROUND + SLACK / 2)
            for life in lives:
                if operation != "maintenance":
                    life.before_loading()
                life.note(f"agent: {operation}")
            if operation == "reload":
                await self.put(site.operated, "reload")
            elif operation == "restart":
                ending = random.Random(site.seed).choice([signal.SIGKILL, signal.SIGTERM])
                await asyncio.gather(*(agent.restart(ending) for agent in site.operated))
                for life in lives:
                    life.after_restart()
            else:
                await self.put(site.operated, "maintenance?enable=true")
                await asyncio.sleep(MAINTENANCE)
                await self.put(site.operated, "maintenance?enable=false")
                for life in lives:
                    life.end_maintenance()

    async def compare(self, site, agents, lives):
        while (before := site.now()) < ROUNDS * ROUND:
            await asyncio.sleep(0.5)
            late = [agent.ip for agent in agents if time.monotonic() - agent.polled > SLACK - 1]
            if late or site.now() - before > 1.5:
                print(f"stalled at {before:.0f} s:", *late or ["the test"], flush=True)
                self.stalled += site.now() - before
                for life in lives:
                    life.excuse(ROUND if life.may_hang else SLACK)  # a short timeout may have expired
            for life in lives:
                life.compare(self.tally)

    async def find_differences(self, seed):
        pairs = [(Consul(self.machine, number), Selkie(self.machine, number)) for number in (1, 2)]
        agents = [*pairs[0], *pairs[1]]
        await asyncio.gather(*(agent.start() for agent in agents))
        site = Site(seed, pairs)
        lives = [make_life(site, number) for number in range(LIVES)]
        jobs = [self.operate(site, [life for life in lives if life.pair is site.operated])]
        for life in lives:
            jobs += life.live(), life.send_heartbeats()
        for agent in agents:
            jobs.append(agent.watch_checks())
            for service in {life.name for life in lives}:
                jobs += agent.watch_health(service), agent.watch_dns(service, describe_srv)
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(job) for job in jobs]
            await self.compare(site, agents, lives)
            for task in tasks:
                task.cancel()
        for life in lives:
            life.server.close()
        return [life.difference for life in lives if life.difference]

    def test_the_same_lives_look_the_same(self):
        seed = int(os.environ.get("SELKIE_SEED", random.randrange(10**6)))
        print(f"SELKIE_SEED={seed}", flush=True)
        differences = _lab._namespaces.call(self.machine.host, asyncio.run, self.find_differences(seed))
        print(*differences, dict(sorted(self.tally.items())), sep="\n\n")
        print(f"{len(differences)} of {LIVES} lives differ; stalled for {self.stalled:.0f} s", flush=True)
        self.assertLess(self.stalled, 2 * ROUND, "the machine is too busy for a comparison")
        self.assertEqual(len(differences), 0)
        for view in "checks", "health", "dns":
            self.assertGreater(self.tally[view, "listed"], self.tally[view, "excused"])


if __name__ == "__main__":
    _lab.main()
