"""The Grafana dashboard: every panel's query returns data from a real Prometheus."""

import contextlib
import http.client
import json
import re
import signal
import subprocess
import unittest
import urllib.parse

import _agents
import _prometheus
from _agents import _selkie, until
from _credentials import Authority, write_secret
from _loopback import free_address

SETTINGS = """\
global: {scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs:
  - {job_name: selkie, static_configs: [{targets: [%s]}]}
  - {job_name: other, static_configs: [{targets: [%s]}]}
"""
DASHBOARD = json.loads((_selkie.SOURCE / "packaging/grafana/selkie.json").read_text())
PANELS = {panel["title"]: panel for panel in DASHBOARD["panels"] if panel["type"] != "row"}


class Dashboard(unittest.TestCase):
    def run_query(self, query):
        """Return the query's results, or an empty list while Prometheus is starting."""
        connection = http.client.HTTPConnection(self.address, timeout=_agents.DEADLINE)
        with contextlib.closing(connection):
            try:
                connection.request("GET", f"/api/v1/query?{urllib.parse.urlencode({'query': query})}")
            except ConnectionRefusedError:
                return []
            answer = connection.getresponse()
            text = answer.read().decode()
        self.assertIn(answer.status, (200, 503), text)
        return json.loads(text)["data"]["result"] if answer.status == 200 else []

    def start_cluster(self, agents):
        """Gives each panel something to show, and returns the agent to scrape."""
        authority = Authority(agents.folder)
        settings = write_secret(agents.folder / "one.conf", "log-level info\n")
        flags = ("--profile", "local", "--http", "127.0.0.1:0", "--service", "web:80", "--service", "api:81")
        flags += ("--metrics-omit-alive",)  # the default has the same series, and more
        flags += ("--lead", "--election", "db", "--election", "cron quorum=2", "--on", "event=false")
        agent = agents.start(*flags, "--config", settings, "--credential", authority.issue("one", "all"), name="one")
        agent.run("run", "--one", "backup", "true")
        agent.run("run", "--one", "mail", "false")
        other = agents.start("--profile", "local", "--credential", authority.issue("two", "all"), join=agent)
        until(lambda: len(agent.members()) == 2, agent)
        agent.run("drain", "web")
        other.signal(signal.SIGKILL)
        settings.write_text("nonsense\n")
        self.assertEqual(agent.run("reload")[0], 1)
        return agent

    def start_prometheus(self, folder, targets):
        """With the alert rules of the project, which fire without a delay."""
        rules = (_selkie.SOURCE / "packaging/prometheus/selkie.rules.yml").read_text()
        (folder / "rules.yml").write_text(re.sub(r"(?m)^ +for: .*\n", "", rules))
        self.address = free_address()
        settings = folder / "prometheus.yml"
        settings.write_text(SETTINGS % tuple(json.dumps(agent.json("info")["http"]) for agent in targets))
        command = [_prometheus.find("prometheus"), f"--config.file={settings}", f"--storage.tsdb.path={folder}"]
        command.append(f"--web.listen-address={self.address}")
        with open(folder / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(command, stdout=log, stderr=log)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.kill)

    def results(self, target, job):
        return self.run_query(target["expr"].replace("$job", job).replace("$__rate_interval", "1m"))

    def shown(self, title, job="selkie"):
        """The value of each legend of a panel."""
        values = {}
        for target in PANELS[title]["targets"]:
            for result in self.results(target, job):
                legend = re.sub(r"{{(\w+)}}", lambda label: result["metric"][label[1]], target["legendFormat"])
                values[legend] = float(result["value"][1])
        return values

    def column(self, title, label, job="selkie"):
        return {result["metric"][label] for result in self.results(PANELS[title]["targets"][0], job)}

    def test_every_panel_has_data(self):
        _prometheus.find("prometheus")
        agents = self.enterContext(_agents.Agents())
        agent = self.start_cluster(agents)
        leaderless = agents.start("--http", "127.0.0.1:0", "--lead", "--quorum", "2")
        self.start_prometheus(agents.folder, [agent, leaderless])
        for title, panel in PANELS.items():
            for target in panel["targets"]:
                job = "other" if target["legendFormat"] == "no leader" else "selkie"
                with self.subTest(title):
                    found = until(lambda target=target, job=job: self.results(target, job), agent)
                    labels = set(re.findall(r"{{(\w+)}}", target["legendFormat"]))
                    self.assertLessEqual(labels, found[0]["metric"].keys())

        instance = agent.json("info")["http"]
        self.assertEqual(self.shown("Passing instances"), {"api": 1, "web": 0})
        self.assertEqual(self.shown("Jobs"), {"backup": 0, "mail": 1})
        until(lambda: self.shown("Leaders") == {instance: 1, f"db: {instance}": 1, "cron: no leader": 0}, agent)
        until(lambda: self.shown("Store")["agents behind"] == 0, agent)
        self.assertEqual(self.shown("Handlers"), {"failed": 0, "dropped": 0})
        agent.run("event", "deploy")
        until(lambda: self.shown("Handlers")["failed"] > 0, agent)
        until(lambda: {"SelkieServiceDown", "SelkieJobFailed"} <= self.column("Firing alerts", "alertname"), agent)
        self.assertIn("reload-failed", self.column("Members with a problem", "kind"))

        self.assertEqual(self.shown("Leaders", "other"), {"no leader": 0})
        self.assertNotIn("SelkieServiceDown", self.column("Firing alerts", "alertname", "other"))

    def test_panels_do_not_overlap_and_have_ids_of_their_own(self):
        panels = DASHBOARD["panels"]
        cells = [
            (x, y)
            for box in (panel["gridPos"] for panel in panels)
            for x in range(box["x"], box["x"] + box["w"])
            for y in range(box["y"], box["y"] + box["h"])
        ]
        self.assertEqual(len(cells), len(set(cells)))
        self.assertEqual(len({panel["id"] for panel in panels}), len(panels))


if __name__ == "__main__":
    unittest.main()
