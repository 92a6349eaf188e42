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
from _credentials import Authority
from _loopback import free_address

SETTINGS = """\
global: {scrape_interval: 1s, scrape_timeout: 1s}
scrape_configs:
  - {job_name: selkie, static_configs: [{targets: [%s]}]}
"""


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

    def test_every_panel_has_data(self):
        program = _prometheus.find("prometheus")
        dashboard = json.loads((_selkie.SOURCE / "packaging/grafana/selkie.json").read_text())
        agents = self.enterContext(_agents.Agents())
        flags = ("--profile", "local", "--http", "127.0.0.1:0", "--lead", "--service", "web:80")
        flags += ("--metrics-omit-alive",)  # the default has the same series, and more
        flags += ("--election", "db")
        authority = Authority(agents.folder)
        agent = agents.start(*flags, "--credential", authority.issue("one", "all"), name="one")
        other = agents.start("--profile", "local", "--credential", authority.issue("two", "all"), join=agent)
        until(lambda: len(agent.members()) == 2, agent)
        agent.run("drain", "web")
        other.signal(signal.SIGKILL)

        self.address = free_address()
        settings = agents.folder / "prometheus.yml"
        settings.write_text(SETTINGS % json.dumps(agent.json("info")["http"]))
        command = [program, f"--config.file={settings}", f"--storage.tsdb.path={agents.folder}"]
        command.append(f"--web.listen-address={self.address}")
        with open(agents.folder / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(command, stdout=log, stderr=log)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.kill)
        for panel in dashboard["panels"]:
            for target in panel["targets"]:
                query = target["expr"].replace("$job", "selkie").replace("$__rate_interval", "1m")
                with self.subTest(panel["title"]):
                    found = until(lambda query=query: self.run_query(query), agent)
                    labels = set(re.findall(r"{{(\w+)}}", target["legendFormat"]))
                    self.assertLessEqual(labels, found[0]["metric"].keys())


if __name__ == "__main__":
    unittest.main()
