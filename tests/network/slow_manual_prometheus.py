"""The manual's settings for Prometheus, with real agents. Pending alerts count, so no test waits until they fire."""

import json
import re
import unittest

import _manual
import _network
import slow_manual
from _network import _selkie

import _prometheus  # noqa: I100  _network adds its directory to the path

SETTINGS = "cluster prod\n" + _manual.file("docs/maintenance.md", "/etc/selkie/conf.d/http.conf")
TARGET_LABELS = "{name: machine, service: infra}"  # many sites have such labels, and so do selkie's metrics


def query(expression):
    return f"{_prometheus.find('promtool')} query -o json instant http://127.0.0.1:9090 '{expression}'"


def until_true(host, expression):
    host.until(query(expression), json.loads)


def until_alerts(host, selector, label, expected):
    """Waits until exactly these values of the label are in the selected alerts."""

    def matches(output):
        return {sample["metric"].get(label) for sample in json.loads(output)} == expected

    host.until(query(f"ALERTS{{{selector}}}"), matches)


def start_prometheus(host, recipe, listed_hosts):
    targets = ", ".join(f"{each.name}:9746" for each in listed_hosts)
    recipe = re.sub(r"targets: \[.*\]", f"{{targets: [{targets}], labels: {TARGET_LABELS}}}", recipe)
    recipe = recipe.replace("/usr/share/selkie", f"{_selkie.SOURCE}/packaging/prometheus")
    (host.home / "prometheus.yml").write_text("global: {scrape_interval: 1s, evaluation_interval: 1s}\n" + recipe)
    flags = "--config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=127.0.0.1:9090"
    host.start(f"exec {_prometheus.find('prometheus')} {flags} --log.level=error")


class Recipes(unittest.TestCase):
    setUp, hosts, cluster = slow_manual.Manual.setUp, slow_manual.Manual.hosts, slow_manual.Manual.cluster

    def test_alerts_name_the_crashed_machine_and_its_service_also_after_restarts(self):
        hosts = first, second, database = self.cluster("host1", "host2", "host3", settings=SETTINGS)
        database.configure("service db:5432")
        (first.home / "vital.yml").write_text(_manual.block("docs/monitoring.md", "groups:"))
        recipe = _manual.block("docs/monitoring.md", "rule_files:")
        start_prometheus(first, recipe.replace("rule_files: [", "rule_files: [vital.yml, "), hosts)
        until_true(first, 'sum(selkie_service_passing_instances{service="db"}) == 3')

        database.agent.kill()
        until_alerts(first, 'alertname="SelkieMemberFailed"', "name", {"host3"})
        until_alerts(first, 'service="db"', "alertname", {"SelkieServiceDown"})
        history = slow_manual.inline_command("docs/troubleshooting.md", "selkie monitor --last 100 service:")
        first.until(history.replace("NAME", "db"), "service-removed.*host3")

        # Agents forget the loss when they restart, so the site's own rule has to take over.
        for host in first, second:
            host.agent.terminate()
            host.agent.wait()
            host.start_agent(f"join host1, host2\n{SETTINGS}")
        until_true(first, "sum(min_over_time(up[3s])) == 2")
        until_alerts(first, 'service="db"', "alertname", {"ServiceAbsent"})

    def test_only_permanent_machines_fire_alerts_when_they_crash_or_shut_down(self):
        hosts = first, _, crashing, stopping = self.cluster("host1", "host2", "host3", "host4", settings=SETTINGS)
        workers = slow_manual.Host(self, "worker-1", "10.0.0.11"), slow_manual.Host(self, "worker-2", "10.0.0.12")
        for worker in workers:
            worker.start_agent(_manual.file("docs/maintenance.md", "/etc/selkie/conf.d/cluster.conf") + SETTINGS)
        start_prometheus(first, _manual.file("docs/maintenance.md", "/etc/prometheus/prometheus.yml"), hosts)
        until_true(first, "sum(up) == 6 and sum(up offset 3s) == 6")  # no machine is scraped twice

        for host in stopping, workers[0]:
            host.agent.terminate()
            host.agent.wait()
        for host in crashing, workers[1]:
            host.agent.kill()
        # All agents have reported both failures for long enough that the rules have seen them.
        until_true(first, 'min(min_over_time(selkie_members{status="failed"}[4s]) and on (instance) up == 1) == 2')
        until_alerts(first, 'alertname="SelkieAgentDown"', "instance", {"host3:9746", "host4:9746"})
        until_alerts(first, 'alertname="SelkieMemberFailed"', "name", {"host3"})
        until_alerts(first, "", "alertname", {"SelkieAgentDown", "SelkieMemberFailed"})


if __name__ == "__main__":
    _network.main()
