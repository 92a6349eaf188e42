"""The Grafana dashboard: every panel's query returns data from a real Prometheus with the settings of the manual.

A second stands for a minute, in Prometheus' default intervals and in the windows of the queries alike."""

import contextlib
import http.client
import json
import re
import signal
import subprocess
import unittest
import urllib.parse

import _agents
import _jobs
import _manual
import _prometheus
from _agents import _selkie, until
from _credentials import Authority, write_secret
from _loopback import free_address

MINUTE_MS = 1000
STEP_S = 15  # Grafana's step for the dashboard's hour, and the scrape interval that it assumes by default
DASHBOARD = json.loads((_selkie.SOURCE / "packaging/grafana/selkie.json").read_text())
PANELS = {panel["title"]: panel for panel in DASHBOARD["panels"] if panel["type"] != "row"}

GREY, BLUE, RED = "#6b7680", "#4d8ea8", "#b3261e"


def seconds(duration):
    return int(duration[:-1]) * {"s": 1, "m": 60, "h": 3600}[duration[-1]]


def expand(target, job):
    """The query that Grafana sends. The `interval` of a target replaces the scrape interval that Grafana assumes."""
    scrape_s = seconds(target.get("interval", f"{STEP_S}s"))
    rate_interval_s = max(max(STEP_S, scrape_s) + scrape_s, 4 * scrape_s)
    return target["expr"].replace("$job", job).replace("$__rate_interval", f"{rate_interval_s}s")


def draw_tile(title, value):
    """The text and the colour that Grafana gives a value of a stat panel. None stands for no data."""
    defaults = PANELS[title]["fieldConfig"]["defaults"]
    steps = defaults.get("thresholds", {"steps": [{"color": "green", "value": None}]})["steps"]
    colour = [step["color"] for step in steps if (step["value"] or 0) <= (value or 0)][-1]
    shown = {"text": defaults.get("noValue") if value is None else str(value), "color": colour}
    for mapping in defaults.get("mappings", []):
        options = mapping["options"]
        if mapping["type"] == "value":
            shown |= options.get(str(value), {})
        elif mapping["type"] == "special" and value is None:
            shown |= options["result"]
        elif mapping["type"] == "range" and value is not None and options["from"] <= value <= options["to"]:
            shown |= options["result"]
    shows_value = PANELS[title].get("options", {}).get("textMode") != "name"
    return shown["text"] if shows_value else "", shown["color"]


class Tiles(unittest.TestCase):
    def setUp(self):
        self.series = []

    def scrape(self, instance, **values):
        """The keywords are metrics without their prefix. A value is a number, or numbers by their labels."""
        for metric, value in values.items():
            for labels, number in (value if isinstance(value, dict) else {"": value}).items():
                name = f'selkie_{metric}{{job="selkie", instance="{instance}", {labels}}}'
                self.series.append({"series": name, "values": str(number)})

    def assert_results(self, title, index, expected):
        samples = [{"labels": f"{{{labels}}}", "value": value} for labels, value in expected.items()]
        check = {"expr": expand(PANELS[title]["targets"][index], "selkie"), "eval_time": "0m", "exp_samples": samples}
        test = {"interval": "1m", "input_series": self.series, "promql_expr_test": [check]}
        path = self.enterContext(_agents.Agents()).folder / "tests.json"
        path.write_text(json.dumps({"tests": [test]}))
        self.assertEqual(_prometheus.promtool("test", "rules", path), "")

    def test_a_feature_that_is_not_used_is_neither_red_nor_blank(self):
        for title, text in ("Passing instances", "no services"), ("Leaders", "no elections"), ("Jobs", "no jobs"):
            self.assertEqual(draw_tile(title, None), (text, GREY))

    def test_one_agent_that_is_cut_off_does_not_make_all_members_failed(self):
        self.scrape("a", members={'status="alive"': 2, 'status="failed"': 1})
        self.scrape("a", member_status={'name="c", status="failed"': 1})
        self.scrape("c", members={'status="alive"': 1, 'status="failed"': 2})
        self.scrape("c", member_status={'name="a", status="failed"': 1, 'name="b", status="failed"': 1})
        for title in "Members", "Members over time":
            self.assert_results(title, 0, {'status="alive"': 2, 'status="failed"': 1})
        self.assert_results("Failed, suspect and impaired members", 0, {'name="c", status="failed"': 1})

    def test_a_partition_of_equal_halves_is_red(self):
        for instance, members_hash in ("a", 11), ("b", 11), ("c", 22), ("d", 22):
            self.scrape(instance, members={'status="alive"': 2}, members_hash=members_hash)
        self.assert_results("Membership divergence", 0, {"": 1})
        self.assertEqual([draw_tile("Membership divergence", value)[1] for value in (0, 1)], [BLUE, RED])

    def test_two_leaders_are_red_and_a_leader_need_not_be_scraped(self):
        for instance in "a", "b":
            self.scrape(instance, election_leader={'election="db"': 1, 'election="cron"': 0})
            self.scrape(instance, election_term={'election="db"': 7, 'election="cron"': 7})
        leaders = [f'job="selkie", instance="{instance}"' for instance in ("a", "b")]
        self.assert_results("Leaders", 0, {f'{labels}, election="db"': 2 for labels in leaders})
        self.assert_results("Leaders", 1, {'election="cron"': 1})
        tiles = [draw_tile("Leaders", value) for value in range(3)]
        self.assertEqual(tiles, [("no leader", RED), ("ok", BLUE), ("several leaders", RED)])

    def test_the_store_is_full_if_its_reserved_space_is(self):
        self.scrape("a", kv_size_bytes=10, kv_reserved_size_bytes=100, kv_limit_bytes=100)
        self.assert_results("Store", 0, {"": 1})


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
        flags += ("--election", "db quorum=1", "--election", "cron quorum=2", "--on", "event=false")
        agent = agents.start(*flags, "--config", settings, "--credential", authority.issue("one", "all"), name="one")
        agent.run("run", "--one", "backup", "true")
        agent.run("run", "--one", "mail", "false")
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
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
        (folder / "selkie.rules.yml").write_text(re.sub(r"(?m)^ +for: .*\n", "", rules))
        self.address = free_address()
        settings = folder / "prometheus.yml"
        first, other = (json.dumps(agent.json("info")["http"]) for agent in targets)
        recipe = _manual.block("docs/monitoring.md", "rule_files:")
        self.assertNotIn("interval", recipe)  # so the defaults apply, which are a minute
        recipe = recipe.replace("/usr/share/selkie", str(folder)).replace("host1:9746, host2:9746", first)
        recipe += f"  - {{job_name: other, static_configs: [{{targets: [{other}]}}]}}\n"
        recipe += f"global: {{scrape_interval: {MINUTE_MS}ms, evaluation_interval: {MINUTE_MS}ms}}\n"
        settings.write_text(recipe)
        command = [_prometheus.find("prometheus"), f"--config.file={settings}", f"--storage.tsdb.path={folder}"]
        command.append(f"--web.listen-address={self.address}")
        with open(folder / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(command, stdout=log, stderr=log)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.kill)

    def results(self, target, job):
        def scale(window):
            # Prometheus 2 includes both ends of a window, which only a query at the moment of a scrape gains from.
            return f"[{seconds(window[1]) * MINUTE_MS // 60 - 1}ms]"

        return self.run_query(re.sub(r"\[(\w+)\]", scale, expand(target, job)))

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
        other = agents.start("--http", "127.0.0.1:0", "--election", "other quorum=2")
        self.start_prometheus(agents.folder, [agent, other])
        for title, panel in PANELS.items():
            for target in panel["targets"]:
                with self.subTest(title):
                    found = until(lambda target=target: self.results(target, "selkie"), agent)
                    labels = set(re.findall(r"{{(\w+)}}", target["legendFormat"]))
                    self.assertLessEqual(labels, found[0]["metric"].keys())

        instance = agent.json("info")["http"]
        self.assertEqual(self.shown("Passing instances"), {"api": 1, "web": 0})
        until(lambda: self.shown("Jobs") == {"backup": 0, "mail": 1, "reports": 2}, agent)
        self.assertEqual([draw_tile("Jobs", value) for value in (1, 2)], [("failed", RED), ("overdue", RED)])
        until(lambda: self.shown("Leaders") == {f"db: {instance}": 1, "cron": 0}, agent)
        until(lambda: self.shown("Store")["agents behind"] == 0, agent)
        # An agent reports only its first problem, so this has to come before the handler fails.
        self.assertIn("reload-failed", self.column("Members with a problem", "kind"))
        until(lambda: "SelkieMemberProblem" in self.column("Firing alerts", "alertname"), agent)
        until(lambda: self.shown("Handlers") == {"failed": 0, "dropped": 0}, agent)

        def shows_failed_handler():
            agent.run("event", "deploy")  # again and again, because a busy machine can miss the scrapes of a window
            return self.shown("Handlers").get("failed", 0) > 0

        until(shows_failed_handler, agent)
        until(lambda: {"SelkieServiceDown", "SelkieJobFailed"} <= self.column("Firing alerts", "alertname"), agent)

        self.assertEqual(self.shown("Leaders", "other"), {"other": 0})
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
