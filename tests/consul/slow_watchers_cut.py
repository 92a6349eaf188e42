"""The agent of real watchers is cut off from the other agents, while all servers remain reachable."""

import time

import _lab
import _watched_site

AGENT_PORTS = "{7946, 8300, 8301}"
UNAVAILABLE_S = 28  # after immediate errors, Go's watcher would just have begun to sleep for 45 s
STALE_MAX_S = 35  # Consul can take longer than that sleep, so the comparison alone would miss it


class Cut(_watched_site.WatchedSite):
    def test_watchers_keep_their_servers_and_catch_up(self):
        with self.fault("a cut", stale_max_s=STALE_MAX_S):
            ends = [f"ip {end} {self.here.ip} meta l4proto {{tcp, udp}}" for end in ("saddr", "daddr")]
            self.network.filter(*(f"{end} th {port} {AGENT_PORTS} drop" for end in ends for port in ("sport", "dport")))
            self.add_server(self.machines[1])
            self.expect(503, lambda: self.here.fetch(_lab.API, "/v1/catalog/nodes?wait=1ms").status)
            self.log("selkie's catalog is unavailable")
            time.sleep(UNAVAILABLE_S)
            self.network.filter()


if __name__ == "__main__":
    _lab.main()
