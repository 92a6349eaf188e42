"""The agent of real watchers restarts."""

import signal

import _lab
import _watched_site


class Restart(_watched_site.WatchedSite):
    def test_watchers_keep_their_servers_and_catch_up(self):
        """Go's watcher tries again 5, 25 and 70 s after its first error, so the last outage is a bad case for it."""
        for how, seconds in (signal.SIGTERM, 0), (signal.SIGKILL, 0), (signal.SIGKILL, 30):
            with self.fault(f"a restart {seconds} s after {how.name}"), self.agent_down(how, seconds):
                self.add_server(self.machines[1])


if __name__ == "__main__":
    _lab.main()
