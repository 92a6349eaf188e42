"""A server deregisters and registers again immediately, so that real watchers see the former catalog return."""

import time

import _lab
import _watched_site


class Registration(_watched_site.WatchedSite):
    def register_again(self, api, machine, pause_s):
        machine.change(api, f"agent/service/deregister/{self.server_of[machine]}")
        time.sleep(pause_s)
        self.register(api, machine, self.server_of[machine])

    def test_watchers_keep_the_other_servers_and_get_that_one_back(self):
        """No new server registers, because that would wake a watcher that has missed the return."""
        machine = self.machines[1]
        for pause_s in 0, 0.02, 0.1, 0.5:
            with self.fault(f"registering again after {pause_s} s", withdrawn=[self.server_of[machine]]):
                self.on_both(self.register_again, machine, pause_s)


if __name__ == "__main__":
    _lab.main()
