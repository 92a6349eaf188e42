"""Prometheus finds its targets with consul_sd_configs."""

import time

import _lab

CONFIG = f"""
global: {{scrape_interval: 1s}}
scrape_configs:
  - job_name: found
    consul_sd_configs: [{{server: "{_lab.API}", tags: [metrics], refresh_interval: 1s}}]
    relabel_configs:
      - {{action: labelmap, regex: "__meta_consul_(service|service_id|service_metadata_team|tags|dc|node|health)"}}
"""
ADDRESS = "127.0.0.1:9090"


@_lab.needs("prometheus")
class Prometheus(_lab.Lab):
    def setUp(self):
        super().setUp()
        self.there.serve("exporter", 9100)
        described = {"Tags": ["metrics", "env=prod"], "Meta": {"team": "Data Eng"}}
        check = {"TTL": "10m", "Status": "passing"}
        self.there.register(ID="exp-1", Name="node_exporter", Port=9100, Check=check, **described)
        self.there.register(Name="other", Port=9101)
        config = self.write("prometheus.yml", CONFIG)
        self.here.start("prometheus", f"--config.file={config}", f"--web.listen-address={ADDRESS}")
        self.expect(["42"], lambda: self.values("answer"))

    def values(self, query):
        answer = self.here.get(f"/api/v1/query?query={query}", ADDRESS)
        return answer and [series["value"][1] for series in answer["data"]["result"]]

    def targets(self):
        return [target["labels"] for target in self.here.get("/api/v1/targets", ADDRESS)["data"]["activeTargets"]]

    def labels(self, health):
        return {
            "job": "found",
            "instance": "10.0.0.2:9100",
            "service": "node_exporter",
            "service_id": "exp-1",
            "service_metadata_team": "Data Eng",
            "tags": ",metrics,env=prod,",
            "dc": "dc1",
            "node": "m2",
            "health": health,
        }

    def test_targets_have_labels_and_go_away(self):
        self.assertEqual(self.targets(), [self.labels("passing")])
        self.there.put("agent/check/warn/service:exp-1")
        self.expect([self.labels("warning")], self.targets)
        self.there.put("agent/service/deregister/exp-1")
        self.expect([], self.targets)

    def test_the_target_of_a_crashed_machine_is_down_and_not_gone(self):
        self.network.divide([self.there.agent], [self.here.agent, self.third.agent])
        self.expect([self.labels("critical")], self.targets)
        self.expect(["0"], lambda: self.values('up{health="critical"}'))
        end = time.monotonic() + 12  # Prometheus applies changes every 5 seconds
        _lab.until(lambda: self.assertEqual(self.targets(), [self.labels("critical")]) or time.monotonic() > end)
        self.network.filter()
        self.expect([self.labels("passing")], self.targets)


if __name__ == "__main__":
    _lab.main()
