"""A real Prometheus on a host of its own, with the settings of docs/monitoring.md and the shipped alert rules."""

import contextlib
import http.client
import json
import re
import signal
import subprocess
import time
import urllib.parse

import _manual
import _namespaces
from _network import _agents, _selkie

import _prometheus  # noqa: I100  _network adds its directory to the path

RULES = _selkie.SOURCE / "packaging/prometheus/selkie.rules.yml"
INTERVAL_S = 12  # of scrapes and evaluations, before the speedup
PORT = 9090


def scale_rules(speedup):
    """The rules with shorter durations: `for`, ranges and offsets."""

    def scale(match):
        return f"{match[1]}{int(match[2]) * {'m': 60, 'h': 3600}[match[3]] // speedup}s"

    return re.sub(r"(for: |\[|offset )(\d+)([mh])\b", scale, RULES.read_text())


class Prometheus:
    def __init__(self, test, host, folder, targets, speedup):
        self.host, self.folder, self.interval_s = host, folder, INTERVAL_S // speedup
        folder.mkdir()
        (folder / RULES.name).write_text(scale_rules(speedup))
        self.write_settings(targets)
        command = ["nsenter", f"--net=/run/netns/{host}", _prometheus.find("prometheus"), "--log.level=error"]
        command += ["--config.file=prometheus.yml", "--storage.tsdb.path=data"]
        self.process = subprocess.Popen([*command, f"--web.listen-address=127.0.0.1:{PORT}"], cwd=folder)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        self.until_scrapes(targets)

    def write_settings(self, targets):
        recipe = _manual.block("docs/monitoring.md", "rule_files:")
        recipe = recipe.replace("/usr/share/selkie", str(self.folder))
        recipe = recipe.replace("host1:9746, host2:9746", ", ".join(targets))
        intervals = f"global: {{scrape_interval: {self.interval_s}s, evaluation_interval: {self.interval_s}s}}\n"
        (self.folder / "prometheus.yml").write_text(intervals + recipe)

    def set_targets(self, targets):
        self.write_settings(targets)
        self.process.send_signal(signal.SIGHUP)
        self.until_scrapes(targets)

    def get(self, path):
        def fetch():
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORT, timeout=_agents.DEADLINE)) as server:
                server.request("GET", f"/api/v1/{path}")
                response = server.getresponse()
                if response.status != 200:
                    raise ConnectionError(f"Prometheus: {path}: {response.status} {response.read()}")
                return json.load(response)["data"]

        return _namespaces.call(self.host, fetch)

    def query(self, expression):
        """The labels of each series."""
        return [series["metric"] for series in self.get(f"query?query={urllib.parse.quote(expression)}")["result"]]

    def until_scrapes(self, targets):
        def scrapes_all():
            with contextlib.suppress(ConnectionError):  # it is still starting
                health = {one["labels"]["instance"]: one["health"] for one in self.get("targets")["activeTargets"]}
                return health == dict.fromkeys(targets, "up")

        _agents.until(scrapes_all)

    def until_evaluated(self):
        """Wait until all rules have been evaluated again, without an error."""

        def evaluations():
            (group,) = self.get("rules")["groups"]
            if errors := [rule["lastError"] for rule in group["rules"] if rule.get("lastError")]:
                raise AssertionError(errors)
            return group["lastEvaluation"]

        before = evaluations()
        _agents.until(lambda: evaluations() != before)

    def alerts(self):
        """A line for each pending or firing alert: "firing critical SelkieNoLeader: the cluster has no leader"."""
        form = "{state} {labels[severity]} {labels[alertname]}: {annotations[summary]}"
        return sorted(form.format(**alert) for alert in self.get("alerts")["alerts"])

    def until_alerts(self, what, condition):
        start = time.monotonic()
        try:
            _agents.until(lambda: condition(self.alerts()))
        except AssertionError:
            raise AssertionError(f"expected {what}, but the alerts are {self.alerts()}") from None
        print(f"after {time.monotonic() - start:.0f} s: {what}", flush=True)

    def until_firing(self, text):
        self.until_alerts(text, lambda alerts: any(alert.startswith(f"firing {text}") for alert in alerts))

    def until_quiet(self):
        """No alert is even pending."""
        self.until_evaluated()
        self.until_alerts("no alert", lambda alerts: not alerts)

    def fired(self, severity):
        """The names of the alerts that have fired at any time."""
        series = self.query(f'count_over_time(ALERTS{{alertstate="firing", severity="{severity}"}}[1h])')
        return {labels["alertname"] for labels in series}
