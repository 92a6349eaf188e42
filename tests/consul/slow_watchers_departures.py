"""Machines reboot in overlapping batches: two others leave while the agent of real watchers is down."""

import signal

import _lab
import _watched_site


class Departures(_watched_site.WatchedSite):
    def test_watchers_keep_the_remaining_servers_and_catch_up(self):
        leaving = self.machines[3:]
        withdrawn = {self.server_of[machine] for machine in leaving}
        with self.fault("a restart after two departures", withdrawn), self.agent_down(signal.SIGTERM, seconds=10):
            self.servers = self.servers - withdrawn
            self.on_both(self.stop_agents, leaving)
            self.add_server(self.machines[1])

    def stop_agents(self, api, machines):
        for machine in machines:
            machine.processes[api].terminate()
        for machine in machines:
            machine.processes[api].wait(_lab._agents.DEADLINE)


if __name__ == "__main__":
    _lab.main()
