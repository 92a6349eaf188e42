"""Only gossip is cut in a site: no request fails, and the unscaled rules fire an alert within two minutes.

A cut ends with its alert. discovery/slow_haproxy checks that no request fails in the whole two minutes."""

import time

import _network
import _site
from _agents import until

OUTAGE_S = 120


class GossipCut(_site.Case):
    SPEEDUP = 1
    AGENT_COUNT = 8

    def start_machines(self):
        """Further agents share a machine, and Prometheus does not scrape them."""
        super().start_machines()
        host = self.network.add_host("10.0.0.50/24")
        for number in range(self.AGENT_COUNT - len(self.site)):
            self.network.start_member(host, "--bind", f":{8000 + number}", "--join", self.app.agent.address)
        self.network.agree("all have joined")

    def cut_gossip(self, what, machines):
        ports = "{" + ", ".join(f'"{machine.host}"' for machine in machines) + "}"
        directions = f"iifname {ports} oifname != {ports}", f"iifname != {ports} oifname {ports}"
        with self.no_failed_request(what):
            began = time.monotonic()
            self.network.filter(*(f"{direction} meta l4proto udp drop" for direction in directions))
            for machine in machines:
                self.prometheus.until_firing(f"warning SelkieMemberFailed: {machine.name} ")
            self.assertLess(time.monotonic() - began, OUTAGE_S)
            self.network.filter()
            self.network.agree("the cut has healed")
            self.until_all_serve()
        until(lambda: "SelkieMemberFailed" not in str(self.prometheus.alerts()))

    def test_a_cut_fails_no_request_and_fires_an_alert(self):
        self.cut_gossip("haproxy's machine is cut off", [self.balancer])
        self.cut_gossip("the web machines are cut off", self.webs)


if __name__ == "__main__":
    _network.main()
