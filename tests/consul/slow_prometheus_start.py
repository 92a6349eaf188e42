"""Prometheus opens a connection for each service at once when it starts."""

import os
import re

import _lab

CONFIG = f"""
scrape_configs:
  - job_name: found
    consul_sd_configs: [{{server: "{_lab.API}"}}]
"""
ADDRESS = "127.0.0.1:9090"
SERVICES = 200


@_lab.needs("prometheus")
class Start(_lab.Lab):
    def metric(self, pattern):
        response = self.here.fetch(ADDRESS, "/metrics")
        found = response and re.search(rf"^prometheus_sd_consul_rpc_{pattern} (\d+)$", response.text, re.M)
        return int(found[1]) if found else -1

    def test_no_read_is_lost_on_a_busy_machine(self):
        for number in range(SERVICES):
            self.there.register(Name=f"s{number}", Port=10000 + number)
        self.expect(True, lambda: len(self.here.get("catalog/services") or []) >= SERVICES)
        config = self.write("prometheus.yml", CONFIG)
        for _ in range(2 * os.cpu_count()):
            self.here.start("sh", "-c", "while :; do :; done")
        lost = []
        for _ in range(3):
            flags = (f"--config.file={config}", f"--web.listen-address={ADDRESS}")
            prometheus = self.here.start("nice", "prometheus", *flags)
            self.expect(True, lambda: self.metric('duration_seconds_count{call="service",.*}') >= SERVICES)
            lost.append(self.metric("failures_total"))
            prometheus.kill()
            prometheus.wait()
        self.assertEqual(lost, 3 * [0], re.findall("err=.*", (self.folder / "nice.out").read_text())[:3])


if __name__ == "__main__":
    _lab.main()
