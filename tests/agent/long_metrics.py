"""What the agent tells Prometheus and load balancers."""

import contextlib
import http.client
import json
import re
import signal
import socket
import subprocess
import time
import unittest

import _agents
import _prometheus
from _agents import _selkie, until
from _credentials import Authority, write_secret
from _loopback import free_address


def get(agent, path, method="GET"):
    """Status, head and body."""
    connection = http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)
    with contextlib.closing(connection):
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()


def start_with_all_metrics(agents):
    """Some metrics need a seed or a credential."""
    return agents.start("--join", "127.0.0.1:1", "--credential", Authority(agents.folder).issue("one", "all"))


class Metrics(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_promtool_accepts_them(self):
        agent = self.agents.start("--join", "127.0.0.1:1", "--name", 'a"b\\c')
        code, text, err = agent.run("stats", "--prometheus")
        self.assertEqual((code, err), (0, ""))
        self.assertEqual(_prometheus.promtool("check", "metrics", text=text), "")

    def test_node_exporter_takes_them_from_a_file(self):
        program = _prometheus.find("prometheus-node-exporter")
        agent = self.agents.start("--name", "one")
        (self.agents.folder / "selkie.prom").write_text(agent.run("stats", "--prometheus")[1])
        address = free_address()
        exporter = subprocess.Popen(
            [
                program,
                "--collector.disable-defaults",
                "--collector.textfile",
                f"--collector.textfile.directory={self.agents.folder}",
                f"--web.listen-address={address}",
            ],
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(exporter.wait)
        self.addCleanup(exporter.kill)

        def scrape():
            connection = http.client.HTTPConnection(address, timeout=_agents.DEADLINE)
            try:
                connection.request("GET", "/metrics")
                return connection.getresponse().read().decode()
            except ConnectionRefusedError:
                return ""

        text = until(scrape, agent)
        self.assertIn("node_textfile_scrape_error 0\n", text)
        self.assertIn('selkie_member_status{address="%s",name="one",status="alive"} 1\n' % agent.address, text)

    def test_alerts_cover_members_seeds_and_the_agent(self):
        before = time.time()
        flags = ("--profile", "local", "--http", "127.0.0.1:0", "--join", "127.0.0.1:1", "--name", 'a"b\\c')
        agent = self.agents.start(*flags)
        other = self.agents.start("--profile", "local", "--name", "other", join=agent)
        address = other.address
        until(lambda: '{name="other"' in get(agent, "/metrics")[2], agent)
        other.signal(signal.SIGKILL)
        line = 'selkie_member_status{name="other",address="%s",status="failed"} 1\n' % address
        until(lambda: line in get(agent, "/metrics")[2], agent)
        text = get(agent, "/metrics")[2]
        self.assertIn('selkie_member_status{name="a\\"b\\\\c",address="%s",status="alive"} 1\n' % agent.address, text)
        self.assertRegex(text, r'\nselkie_seed_silent_seconds\{seed="127.0.0.1:1"\} [1-9]')
        self.assertIn('\nselkie_build_info{version="%s"} 1\n' % agent.json("info")["version"], text)
        started = int(re.search(r"\nselkie_start_time_seconds (\d+)\n", text)[1])
        self.assertTrue(before - 1 <= started <= time.time())

    def test_gauges_follow_a_migration_and_a_revocation(self):
        authority = Authority(self.agents.folder)
        key = write_secret(self.agents.folder / "key", _selkie.run("keygen")[1])
        file = self.agents.folder / "absent/revocations"
        flags = ("--credential", authority.issue("one", "all"), "--revocations-file", file, "--http", "127.0.0.1:0")
        agent = self.agents.start("--key", key, *flags)

        def has(**gauges):
            text = get(agent, "/metrics")[2]
            return all(f"\nselkie_{name} {value}\n" in text for name, value in gauges.items())

        self.agents.start("--credential", authority.issue("migrated", "all"), join=agent)
        old = self.agents.start("--key", key, "--name", "old", join=agent)
        until(lambda: len(agent.members()) == 3 and has(members_trusting_key=2), agent)
        self.assertNotIn("selkie_members_trusting_key", old.run("stats", "--prometheus")[1])
        old.run("leave")
        until(lambda: has(members_trusting_key=1, revocations=0, credential_revoked=0), agent)
        _selkie.run("revoke", "--import", "--force", "--socket", agent.socket, input=authority.revocation("one"))
        until(lambda: has(revocations=1, credential_revoked=1, revocations_file_failing=1), agent)
        file.parent.mkdir()
        until(lambda: has(revocations_file_failing=0), agent)
        self.assertEqual(_prometheus.promtool("check", "metrics", text=get(agent, "/metrics")[2]), "")

    def test_members_that_are_alive_or_have_left_can_be_omitted(self):
        config = self.agents.folder / "selkie.conf"
        config.write_text("metrics-omit-alive yes\n")
        agent = self.agents.start("--profile", "local", "--http", "127.0.0.1:0", "--config", config)
        failing = self.agents.start("--profile", "local", "--name", "failing", join=agent)
        leaving = self.agents.start("--profile", "local", "--name", "leaving", join=agent)
        until(lambda: all(name in agent.run("members")[1] for name in ("failing", "leaving")), agent)
        leaving.run("leave")
        failing.signal(signal.SIGKILL)

        def series():
            return re.findall(r"^selkie_member_status{.*} 1$", get(agent, "/metrics")[2], re.M)

        def statuses():
            return sorted(re.findall(r'status="(\w+)"', "".join(series())))

        until(lambda: statuses() == ["failed", "left"], agent)
        text = get(agent, "/metrics")[2]
        self.assertIn('\nselkie_members{status="alive"} 1\n', text)
        self.assertIn('\nselkie_machines{status="live"} 1\nselkie_machines{status="missing"} 1\n', text)
        self.assertEqual(_prometheus.promtool("check", "metrics", text=text), "")

        expected = [{"labels": '{alertname="SelkieMemberFailed", name="failing"}', "value": 1}]
        query = {"expr": 'count by (alertname, name) (ALERTS{alertstate="firing"})', "eval_time": "3m"}
        test = {
            "interval": "1m",
            "input_series": [{"series": line.removesuffix(" 1"), "values": "1x5"} for line in series()],
            "promql_expr_test": [{**query, "exp_samples": expected}],
        }
        path = self.agents.folder / "tests.json"
        path.write_text(json.dumps({"rule_files": [str(Rules.FOLDER / "selkie.rules.yml")], "tests": [test]}))
        self.assertEqual(_prometheus.promtool("test", "rules", path), "")

        config.write_text("metrics-omit-alive no\n")
        self.assertEqual(agent.json("reload"), {"waiting_for_restart": [], "warnings": []})
        self.assertEqual(statuses(), ["alive", "failed", "left"])

        config.write_text("metrics-omit-left yes\n")
        self.assertEqual(agent.json("reload"), {"waiting_for_restart": [], "warnings": []})
        self.assertEqual(statuses(), ["alive", "failed"])
        self.assertIn('\nselkie_members{status="left"} 1\n', get(agent, "/metrics")[2])

    def test_all_agents_know_the_propagation_latency(self):
        first = self.agents.start("--propagation-every", "1s")
        second = self.agents.start("--propagation-every", "0", join=first)
        for agent in (first, second):
            until(lambda agent=agent: agent.json("info")["propagation"]["latest"], agent)
            text = agent.run("stats", "--prometheus")[1]
            self.assertRegex(text, r'\nselkie_propagation_seconds_bucket{le="\+Inf"} [1-9]')
            self.assertIn("\nselkie_events_told_total 0\n", text)
        propagation = second.json("info")["propagation"]
        self.assertEqual([bucket["up_to_s"] for bucket in propagation["buckets"]][-3:], [2.5, 5, None])
        self.assertGreater(sum(bucket["count"] for bucket in propagation["buckets"]), 0)
        self.assertEqual(propagation["latest"]["count"], 1)


class ManualPage(unittest.TestCase):
    """selkie-stats(1) has each metric, with the text that Prometheus gets."""

    MESSAGE = re.compile(r"selkie_(\w+?)_((?:sent|received)(?:_bytes)?_total)")

    def setUp(self):
        page = (_selkie.SOURCE / "packaging/man/stats.mdoc").read_text()
        items = re.findall(r"^\.It Cm (selkie_.*)\n((?:[^.].*\n)*)", page, re.M)
        self.texts = {name: " ".join(text.split()) for names, text in items for name in names.split(" , ")}

    def in_page(self, name, text):
        """Messages have their metrics in common, and their names are listed once."""
        message = self.MESSAGE.fullmatch(name)
        if not message or " packets " not in text:
            return self.texts.get(name) == text
        listed = self.texts["selkie_MESSAGE_sent_total"].partition(": ")[2].split(", ")
        return message[1] in listed and f"selkie_MESSAGE_{message[2]}" in self.texts

    def test_it_has_each_metric(self):
        agent = start_with_all_metrics(self.enterContext(_agents.Agents()))
        metrics = re.findall(r"^# HELP (\w+) (.*)$", agent.run("stats", "--prometheus")[1], re.M)
        self.assertGreater(len(metrics), 100)
        missing = [f".It Cm {name}\n{text}" for name, text in metrics if not self.in_page(name, text)]
        self.assertFalse(missing, "packaging/man/stats.mdoc lacks, or says otherwise:\n" + "\n".join(missing))
        gone = self.texts.keys() - dict(metrics).keys()
        self.assertEqual([name for name in gone if "MESSAGE" not in name], [])


class Rules(unittest.TestCase):
    """The alarms that come with selkie."""

    FOLDER = _selkie.SOURCE / "packaging/prometheus"

    def test_alerts_fire_when_they_should(self):
        self.assertEqual(_prometheus.promtool("check", "rules", self.FOLDER / "selkie.rules.yml"), "")
        self.assertEqual(_prometheus.promtool("test", "rules", *self.FOLDER.glob("tests*.yml")), "")

    def test_alerts_and_panels_need_no_series_of_members_that_are_alive_or_have_left(self):
        """Otherwise metrics-omit-alive and metrics-omit-left would break them."""
        texts = [(self.FOLDER / "selkie.rules.yml").read_text(), (self.FOLDER / "../grafana/selkie.json").read_text()]
        for text in texts:
            uses = re.findall(r"selkie_member_status\b(.*)", re.sub(r"(?m)^ *#.*", "", text).replace("\\", ""))
            self.assertTrue(uses)
            for use in uses:
                self.assertRegex(use, r'^{[^}]*status=~?"(suspect|failed)(\|(suspect|failed))*"')

    def test_alerts_use_metrics_that_exist(self):
        rules = (self.FOLDER / "selkie.rules.yml").read_text()
        with _agents.Agents() as agents:
            text = start_with_all_metrics(agents).run("stats", "--prometheus")[1]
        for name in set(re.findall(r"\bselkie_[a-z_]+", rules)):
            self.assertIn(f"# TYPE {re.sub('_(bucket|count)$', '', name)} ", text)
        for bucket in re.findall(r"selkie_\w+_bucket{.*?}", rules):
            self.assertIn(f"\n{bucket} ", text)
        self.assertNotRegex(text, r"[{,](job|instance)=", "with honor_labels, this would replace the target's label")


class RemoteClients(unittest.TestCase):
    """`selkie agent --http`."""

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_others_can_read_metrics_and_health(self):
        agent = self.agents.start("--http", "127.0.0.1:0")
        status, head, text = get(agent, "/healthz")
        self.assertEqual((status, text), (200, "ok\n"))
        status, head, text = get(agent, "/metrics", "HEAD")
        self.assertEqual((status, text), (200, ""))
        self.assertGreater(int(head["Content-Length"]), 1000)
        self.assertEqual(get(agent, "/metrics/")[0], 404)
        for method in ("POST", "PUT", "DELETE", "PATCH"):
            status, head, _ = get(agent, "/metrics", method)
            self.assertEqual((status, head["Allow"]), (405, "GET, HEAD"))
        self.assertEqual(agent.run("leave"), (0, "", ""))
        self.assertEqual(agent.exit_code(), 0)

    def test_nobody_is_served_by_default(self):
        self.assertIsNone(self.agents.start().json("info")["http"])

    def test_an_agent_that_leaves_is_not_healthy(self):
        first = self.agents.start()
        second = self.agents.start("--http", "127.0.0.1:0", join=first)
        until(lambda: len(second.members()) == 2, second)
        first.signal(signal.SIGSTOP)  # so that leaving takes a while
        second.signal(signal.SIGTERM)
        until(lambda: "left" in second.members().values(), second)
        self.assertEqual(get(second, "/healthz")[::2], (503, "the agent is leaving the cluster\n"))

    def test_slow_clients_harm_nobody(self):
        agent = self.agents.start("--http", "127.0.0.1:0")
        host, port = agent.json("info")["http"].split(":")
        for _ in range(100):
            client = self.enterContext(socket.create_connection((host, int(port))))
            client.sendall(b"GET /met")
        self.assertEqual(agent.run("members")[0], 0)
        self.assertEqual(get(agent, "/healthz")[0], 200)

    def test_errors_name_the_address_and_the_cause(self):
        with socket.socket() as other:
            other.bind(("127.0.0.1", 0))
            other.listen()
            taken = "127.0.0.1:%d" % other.getsockname()[1]
            for address, complaint in (
                (taken, f"--http {taken}: Address already in use: does another program use this port?"),
                ("nonsense", '--http nonsense: "nonsense" is not an address: expected one such as 10.0.0.5'),
                ("127.0.0.1:99999", "99999 is not a port"),
                ("192.0.2.1", "--http 192.0.2.1: Cannot assign requested address"),
            ):
                path = self.agents.folder / "refused.sock"
                code, out, err = _selkie.run("agent", "--bind", "127.0.0.1:0", "--socket", path, "--http", address)
                self.assertIn(code, (1, 2))
                self.assertEqual((out, err.count("\n")), ("", 1), err)
                self.assertIn(complaint, err)
                self.assertFalse(path.exists())

    def test_addresses_are_written_as_for_bind(self):
        for address, expected in (
            ("127.0.0.1:0", r"127\.0\.0\.1:\d+"),
            (":0", r"(\[::\]|0\.0\.0\.0):\d+"),
            ("0.0.0.0:0", r"0\.0\.0\.0:\d+"),
        ):
            self.assertRegex(self.agents.start("--http", address).json("info")["http"], f"^{expected}$")


if __name__ == "__main__":
    unittest.main()
