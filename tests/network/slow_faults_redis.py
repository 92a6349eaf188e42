"""The recipe of contrib/redis has one primary after each fault, and loses only what that page says. The
primary is always the victim."""

import itertools
import time

import _faults
import _network
import _redis

CUT_OFF_WRITES = 6  # seconds for which a primary without replicas may still accept writes


class Site:
    """What the faults need, on the machines of the recipe. It notes when a loss of writes is allowed."""

    def __init__(self, case):
        self.case, self.network, self.machines = case, case.network, case.machines
        self.moments = []

    def start(self, machine, seeds=None):
        machine.boot(seeds)
        if all(other.redis.poll() is None for other in self.machines):
            self.case.until_healthy()

    def stop(self, machine):
        self.moments.append(time.monotonic())
        machine.stop_agent()
        machine.redis.terminate()
        machine.redis.wait()
        self.moments.append(time.monotonic())

    def crash(self, machine):
        self.moments.append(time.monotonic())
        machine.crash()

    def signal(self, machine, number):
        self.moments.append(time.monotonic())
        machine.agent.signal(number)
        machine.redis.send_signal(number)

    def isolate(self, machine):
        """The client still reaches the victim, which is the worst case."""
        self.moments += [time.monotonic() + seconds for seconds in range(CUT_OFF_WRITES)]
        self.network.divide([machine.agent], [other.agent for other in self.case.replicas_of(machine)])


class Faults(_redis.Case):
    def handovers(self):
        """The last write of each primary. A fault can cause a later handover, as when the leader loses its quorum."""
        pairs = itertools.pairwise(self.writes())
        return [at for (at, _, server), (_, _, next_server) in pairs if server != next_server]

    def test_one_primary_has_the_writes_after_each_fault(self):
        site = Site(self)
        for fault in _faults.FAULTS:
            if fault.inject in (_faults.scale_down, _faults.rollout_in_batches):
                continue  # they need four machines: two of the recipe's three are its quorum
            primary = self.until_healthy()
            print(f"{fault} of {primary.name}", flush=True)
            fault.inject(site, primary, self.replicas_of(primary)[0])
            primary = self.until_healthy()
            self.assertEqual([machine for machine in self.machines if machine.is_primary()], [primary])
            self.assert_kept(*site.moments, *self.handovers())


if __name__ == "__main__":
    _network.main()
