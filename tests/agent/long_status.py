"""`selkie status` and its findings. network/slow_status.py has the faults of networks and disks."""

import http.client
import http.server
import json
import re
import signal
import socketserver
import threading
import time
import unittest

import _agents
import _clock
import _consul_api
import _jobs
import _loopback
import _manual
import _prometheus
from _agents import _selkie, until
from _credentials import Authority, write_secret
from _space import fill_reserved_space
from _status import FINDING_OF, MEMBER_PROBLEMS, WITHOUT_ALERT, WITHOUT_FINDING
from _status import findings, problems, until_finding, until_healthy, until_notice

RULES = _selkie.SOURCE / "packaging/prometheus/selkie.rules.yml"
KINDS = (_selkie.SOURCE / "agent/status/findings.c").read_text()
KIND_NAMES = dict(re.findall(r'\[FINDING_(\w+)\] =\s+\{\s*"([a-z-]+)"', KINDS))
LOCAL_KINDS = {code: KIND_NAMES[kind] for code, kind in re.findall(r"\[(\d+)\] = FINDING_(\w+)", KINDS)}


class Alerts(unittest.TestCase):
    def assert_firing(self, alert, series, minutes, names):
        """After the series have had their values for this time, the alert fires once for each of the names."""
        query = f'count by (name) (ALERTS{{alertname="{alert}", alertstate="firing"}})'
        expected = [{"labels": f'{{name="{name}"}}', "value": 1} for name in names]
        test = {
            "interval": "1m",
            "input_series": [{"series": name, "values": f"{value}x{minutes}"} for name, value in series],
            "promql_expr_test": [{"expr": query, "eval_time": f"{minutes}m", "exp_samples": expected}],
        }
        path = self.enterContext(_agents.Agents()).folder / "tests.json"
        path.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [test]}))
        self.assertEqual(_prometheus.promtool("test", "rules", path), "")

    def test_each_alert_has_a_finding_or_a_reason_why_not(self):
        alerts = re.findall(r"- alert: (\w+)", RULES.read_text())
        self.assertEqual(sorted(alerts), sorted([*FINDING_OF, *WITHOUT_FINDING]))

    def test_each_finding_has_an_alert_or_a_reason_why_not(self):
        header = (_selkie.SOURCE / "agent/status/findings.h").read_text()
        kinds = [KIND_NAMES[kind] for kind in re.findall(r"(?m)^    FINDING_(\w+),", header)]
        self.assertCountEqual(kinds, [*FINDING_OF.values(), *MEMBER_PROBLEMS, *WITHOUT_ALERT])
        self.assertEqual(set(LOCAL_KINDS.values()) & set(WITHOUT_ALERT), set())

    def test_a_lasting_local_problem_fires_the_common_alert_unless_it_has_its_own(self):
        kinds = [*LOCAL_KINDS.values(), "unknown"]
        labels = [f'name="{kind}", kind="{kind}", instance="{agent}"' for kind in kinds for agent in ("a", "b")]
        series = [(f"selkie_member_problem{{{one}}}", 1) for one in labels]
        self.assert_firing("SelkieMemberProblem", series, 11, [])  # as long as a restart may take
        self.assert_firing("SelkieMemberProblem", series, 15, [*MEMBER_PROBLEMS, "unknown"])

    def test_a_finding_reads_the_counter_of_its_alert(self):
        """Some of these counters rise only after hours, or with a modified member."""
        source = (_selkie.SOURCE / "agent/status/counters.c").read_text()
        counters = dict(re.findall(r"values\[FINDING_(\w+)\] = (?:node|engine)\.(\w+)(?: - .*)?;", source))
        rules = dict(re.findall(r"- alert: (\w+)\n(.*?)labels:", RULES.read_text(), re.S))
        kinds = {alert: kind.upper().replace("-", "_") for alert, kind in FINDING_OF.items()}
        compared = [(alert, counters[kind]) for alert, kind in kinds.items() if kind in counters]
        self.assertGreaterEqual(len(compared), 9)
        for alert, counter in compared:
            self.assertIn(f"increase(selkie_{counter}_total", rules[alert])

    def test_the_codes_of_local_problems_are_those_of_the_protocol(self):
        section = (_selkie.SOURCE / "docs/protocol/node.md").read_text().partition("### Local problems")[2]
        self.assertGreaterEqual(len(LOCAL_KINDS), 28)
        self.assertEqual(LOCAL_KINDS, dict(re.findall(r"\| (\d+) \| `([a-z-]+)` ", section.partition("\n## ")[0])))

    def test_the_advice_names_sections_that_exist(self):
        text = re.sub(r'"\s+"', "", re.sub(r'\bSEE\s+"', '"docs/troubleshooting.md#', KINDS))
        links = re.findall(r"(docs/[a-z-]+\.md)#([a-z-]+)", text)
        self.assertGreater(len(links), 25)
        for page, anchor in links:
            headings = re.findall(r"(?m)^#+ (.*)", (_selkie.SOURCE / page).read_text())
            self.assertIn(anchor, [re.sub(r"[^\w -]", "", one.lower()).replace(" ", "-") for one in headings])

    def test_one_of_20_machines_is_cut_off_and_only_that_one_is_blamed(self):
        series = []
        for agent in range(20):
            failed = range(1, 20) if agent == 0 else [0]
            labels = f'job="selkie", instance="host{agent}"'
            series += [(f'selkie_machines{{{labels}, status="live"}}', 20 - len(failed))]
            series += [(f'selkie_machines{{{labels}, status="missing"}}', len(failed))]
            series += [(f'selkie_member_status{{{labels}, name="host{one}", status="failed"}}', 1) for one in failed]
        self.assert_firing("SelkieMemberFailed", series, 3, ["host0"])

    def test_a_failure_fires_also_if_only_agents_of_version_0_14_report_it(self):
        """They have no selkie_machines, and an upgraded agent may have joined after the failure."""
        series = [('selkie_member_status{job="selkie", instance="old", name="host0", status="failed"}', 1)]
        series += [('selkie_machines{job="selkie", instance="new", status="live"}', 2)]
        series += [('selkie_machines{job="selkie", instance="new", status="missing"}', 0)]
        self.assert_firing("SelkieMemberFailed", series, 3, ["host0"])


class Output(unittest.TestCase):
    def test_at_most_20_lines_are_printed_and_escape_sequences_stay_text(self):
        finding = {"severity": "warning", "text": "a\x1b[2J\nb", "advice": "\x9b"}
        body = json.dumps({"healthy": False, "findings": 30 * [finding]})

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

        path = self.enterContext(_agents.Agents()).folder / "mock.sock"
        server = self.enterContext(socketserver.UnixStreamServer(str(path), Handler))
        threading.Thread(target=server.handle_request, daemon=True).start()
        code, out, _ = _selkie.run("status", "--socket", path)
        expected = 19 * [r"warning: a\x1b[2J\nb \u{9b}"] + ["and 11 more: `selkie status --json` lists all"]
        self.assertEqual((code, out.splitlines()), (1, expected))


class Status(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, name, *flags, **options):
        timing = () if "--profile" in flags else _jobs.PATIENT
        return self.agents.start("--name", name, *timing, *flags, **options)

    def stop(self, agent):
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)

    def test_the_exit_status_says_whether_there_is_a_problem(self):
        self.assertEqual(_selkie.run("status", "--socket", self.agents.folder / "none")[0], 4)
        agent = self.start("web-1", "--service", "web:80")
        code, out, err = agent.run("status")
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, r"^(notice: This agent has just started, .*|Healthy: .*)\n$")
        agent.run("drain", "web")
        code, out, err = agent.run("status")
        self.assertEqual((code, err), (1, ""))
        self.assertRegex(out, r"^critical: web has no instance in use: 1 draining\. `selkie services` .*\n$")
        code, out, _ = agent.run("status", "--json")
        self.assertEqual(code, 1)
        self.assertEqual(json.loads(out), {"healthy": False, "findings": list(findings(agent).values())})

    def test_a_frozen_agent_is_a_finding_within_seconds(self):
        agent = self.start("web-1")
        agent.signal(signal.SIGSTOP)
        began = time.monotonic()
        code, out, err = agent.run("status", "--json")
        self.assertLess(time.monotonic() - began, 10)  # other commands wait for 15 s
        agent.signal(signal.SIGCONT)
        question = "is it stopped, or out of file descriptors? See its log"
        self.assertEqual((code, err), (1, f"selkie status: the agent does not respond: {question}\n"))
        response = json.loads(out)
        self.assertEqual((response["healthy"], [one["kind"] for one in response["findings"]]), (False, ["no-answer"]))
        self.assertEqual(response["findings"][0].keys(), next(iter(findings(agent).values())).keys())

    def test_maintenance_drains_and_a_suspect_member_are_no_problem(self):
        first = self.start("web-1", "--service", "web:80")
        others = [self.start(f"web-{number}", "--service", "web:80", join=first) for number in (2, 3, 4)]
        until_finding(first, "healthy", "all 4 members", among=findings)
        first.until_prints("web-4", "services")
        others[0].run("drain", "web")
        others[1].run("drain", "--all", "--reason", "new disk")
        others[2].signal(signal.SIGSTOP)
        until_notice(first, "draining", "web is draining on web-2.")
        until_notice(first, "maintenance", "web-3 is in maintenance: new disk.")
        until_notice(first, "member-suspect", "web-4")
        code, out, _ = first.run("status")
        self.assertEqual(code, 0, out)
        self.assertRegex(out, r"^Healthy: none of the 4 members has failed.\n(notice: .*\n)+$")

    def test_the_example_of_the_manual(self):
        first = self.start("web-1", "--service", "web:80")
        second, third = (self.start(name, "--service", "web:80", join=first) for name in ("web-2", "web-3"))
        healthy = _manual.block("docs/monitoring.md", "$ selkie status")
        until(lambda: first.run("status")[1] == healthy.partition("\n")[2], first)
        second.run("register", "web:1", "--check", "tcp", "--check-failures", "1")
        third.run("drain", "--all", "--reason", "new disk")
        degraded = _manual.block("docs/troubleshooting.md", "$ selkie status")
        until(lambda: first.run("status")[1] == degraded.partition("\n")[2], first)

    def test_a_failed_member_comes_before_its_effects_and_force_leave_ends_them(self):
        first = self.start("web-1", "--profile", "local")
        second = self.start("db-1", "--profile", "local", "--service", "db:5432", join=first)
        first.until_prints("db-1", "services")
        second.signal(signal.SIGKILL)
        until_finding(first, "SelkieServiceDown", "db has no instance in use: 1 lost.")
        self.assertEqual(list(problems(first)), ["member-failed", "service-down"])
        until_finding(first, "SelkieMemberFailed", "db-1 failed", "reported by web-1")
        first.run("force-leave", "db-1")
        until_healthy(first)

    def test_the_latest_loss_is_named_before_those_of_departed_workers(self):
        first = self.start("web-1", "--profile", "local")
        previews = ",".join(f"feature-{number}:80" for number in range(4))
        worker = self.start("worker-1", "--profile", "local", "--service", previews, join=first)
        database = self.start("db-1", "--profile", "local", "--service", "orders:5432", join=first)
        until(lambda: {"feature-3", "orders"} <= set(first.run("services")[1].split()), first)
        worker.signal(signal.SIGKILL)
        until_finding(first, "SelkieServiceDown", "feature-")
        database.signal(signal.SIGKILL)
        until_finding(first, "SelkieServiceDown", "orders, feature-")

    def test_the_loss_of_half_the_members_may_be_a_partition(self):
        first = self.start("web-1", "--profile", "local")
        others = [self.start(f"web-{number}", "--profile", "local", join=first) for number in (2, 3, 4)]
        for number in 2, 3, 4:  # until its data arrives, a member at the same IP address counts as a program
            first.until_prints(f"web-{number}", "members")
        for agent in others[1:]:
            agent.signal(signal.SIGKILL)
        until_finding(first, "partition", "failed together", "possible network partition")

    def test_a_tag_that_selects_the_members_of_a_finding_is_named(self):
        first = self.start("web-1", "--tag", "zone=a", "--tag", "role=web")
        others = [self.start(f"web-{n}", "--tag", "role=web", "--tag", "zone=b", join=first) for n in (2, 3)]
        for agent in others:
            agent.run("drain", "--all")
        until_notice(first, "maintenance", "All 2 members with zone=b are in maintenance.")
        self.start("web-4", "--tag", "zone=b", join=first)
        until_notice(first, "maintenance", "web-2", "web-3")

    def test_an_agent_that_has_not_joined_answers(self):
        seed = self.start("seed")
        address = seed.address
        seed.signal(signal.SIGSTOP)
        agent = self.start("new", "--join", address)
        code, out, _ = agent.run("status")
        self.assertEqual(code, 1)
        if agent.json("info")["uptime_s"] < 3:
            self.assertRegex(out, r"^warning: This agent has just started, .*\n$")
        until_finding(agent, "not-joined", f"no answer from {address}")
        seed.signal(signal.SIGCONT)
        until_healthy(agent)

    def test_an_agent_without_lan_is_not_told_to_remove_it(self):
        snapshot = ("--snapshot", self.agents.folder / "snapshot")
        agent = self.start("lone", *snapshot)
        other = self.start("other", join=agent, bind=_loopback.free_address())  # as on another machine
        until(lambda: len(agent.members()) == 2, agent)
        self.stop(agent)
        self.stop(other)
        agent = self.start("lone", *snapshot, "--cluster", "renamed")  # so it asks its former member, but expects none
        self.assertNotIn("join lan", until_finding(agent, "not-joined", "members of its snapshot"))

    def test_a_seed_names_an_agent_with_another_key_or_none(self):
        keys = [write_secret(self.agents.folder / name, _selkie.run("keygen")[1]) for name in "ab"]
        seed = self.start("seed", "--key", keys[0])
        other, plain = self.start("other", "--key", keys[1], join=seed), self.start("plain", join=seed)
        until_finding(seed, "SelkieForeignPackets", other.address, among=findings)
        until_finding(seed, "plaintext-packets", plain.address, among=findings)

    def test_a_seed_names_an_agent_with_another_cluster_name(self):
        seed = self.start("seed")
        other = self.start("other", "--cluster", "staging", join=seed)
        until_notice(seed, "other-cluster", other.address)

    def test_names_stay_text_and_checks_and_keys_are_not_quoted(self):
        name = "<b>\u202e"  # the node refuses control characters
        first = self.start("web-1", "--service", "web:80", "--on", "kv:secret-key=false secret-argument")
        check = "web=every=1s sh -c 'echo secret-argument; tput -T xterm clear; false'"
        self.start(name, "--service", "web:80", "--check", check, join=first)
        until_finding(first, "SelkieServiceFails", r"web is failing its health checks on <b>\u{202e}.")
        first.run("kv", "set", "secret-key", "1")
        until_finding(first, "SelkieHandlersFail", "the handler false failed with exit code 1")
        self.start(name, join=first)
        until_finding(first, "SelkieDuplicateNames", "<b>")
        for agent in self.agents.all:
            self.assertNotRegex(agent.run("status")[1] + agent.run("status", "--json")[1], "[\x1b\u202e]|secret")

    def test_a_handler_is_not_named_over_tcp(self):
        agent = self.start("web-1", "--http", "127.0.0.1:0", "--on", "event=false")
        agent.run("event", "deploy")
        until_finding(agent, "SelkieHandlersFail", "the handler false")
        connection = http.client.HTTPConnection(agent.json("info")["http"])
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/status")
        (text,) = [one["text"] for one in json.load(connection.getresponse())["findings"] if "Handlers" in one["text"]]
        self.assertNotIn("false", text)

    def test_elections(self):
        voter = "--service", "db:5432", "--election", "db quorum=2 service=db"
        first = self.start("db-1", *voter)
        until_finding(first, "SelkieNoLeader", "election db has no leader: 1 live candidate among 1 voter, quorum 2.")
        second = self.start("db-2", *voter, join=first)
        until_healthy(first)
        second.run("drain", "db")
        until_finding(first, "SelkieNoFailover", "The election db cannot fail over: 1 live candidate among 2 voters")
        until_finding(first, "SelkieNoFailover", "Leader: db-1. Ineligible: db-2.")
        until_finding(second, "SelkieNoFailover", "this member: draining")
        third = self.start("db-3", "--election", "db quorum=1 supervised", join=first)
        until_finding(third, "unsupervised", "election db")

    def test_a_pause_of_the_agent_is_not_blamed_on_a_supervisor(self):
        agent = self.start("db-1", "--election", "db quorum=1 supervised")
        until_finding(agent, "unsupervised")
        agent.signal(signal.SIGSTOP)
        time.sleep(2.5)  # no supervisor could have reported
        agent.signal(signal.SIGCONT)
        until(lambda: "unsupervised" not in findings(agent), agent)
        until_finding(agent, "unsupervised")

    def test_voters_that_have_left_are_named(self):
        observer = self.start("web-1")
        voters = [self.start(f"db-{number}", "--election", "db quorum=2", join=observer) for number in (1, 2)]
        observer.until_prints(r"(?s)(db-\d.*){2}", "members")
        self.stop(voters[0])
        until_finding(observer, "SelkieNoLeader", "1 voter, quorum 2.", "db-1 has left")
        self.stop(voters[1])
        until_finding(observer, "no-voters", "db (db-1)", "db (db-2)")
        self.start("db-3", "--election", "db quorum=1", join=observer)
        until_finding(observer, "healthy", "all 2 members are alive; db-2 and db-1 left", among=findings)

    def test_a_member_that_never_voted_is_not_blamed_for_a_missing_leader(self):
        voter = self.start("db-1", "--election", "db quorum=2")
        others = self.start("web-1", join=voter), self.start("cron-1", "--election", "cron quorum=1", join=voter)
        voter.until_prints("(?s)cron-1.*web-1", "members")
        for other in others:
            self.stop(other)
        until(lambda: len(voter.json("members", "--status", "left")["members"]) == 2, voter)
        self.assertNotIn("left", until_finding(voter, "SelkieNoLeader", "1 voter, quorum 2."))

    def test_an_election_cannot_fail_over_once_its_witness_has_left_or_failed(self):
        def start(name, *words, **options):
            return self.start(name, "--profile", "local", "--election", " ".join(("db quorum=2", *words)), **options)

        first = start("db-1")
        start("db-2", join=first)
        for name, end in ("leaves", signal.SIGTERM), ("crashes", signal.SIGKILL):
            until_notice(first, "SelkieNoFailover", "The election db cannot fail over: there is no spare voter.")
            witness = start(name, "witness", join=first)
            until(lambda: not {"no-failover", "no-leader"} & set(findings(first)), first)
            witness.signal(end)
        until_notice(first, "SelkieNoFailover", "no spare voter")

    def test_a_service_that_leaves_with_its_agent_is_a_problem_unless_it_was_drained(self):
        observer = self.start("web-1", "--service", "web:80")
        services = "--service", "web:80,db:5432,db:5433,cache:6379"
        stopped = self.start("db-1", *services, join=observer)
        retired = self.start("old-1", "--service", "old:80", join=observer)
        observer.until_prints("(?s)db-1.*old-1", "services")
        self.assertEqual(stopped.run("drain", "cache")[0], 0)
        self.assertEqual(retired.run("drain", "--all")[0], 0)
        self.stop(retired)
        self.stop(stopped)
        until_finding(observer, "no-instances", "has left: db (db-1). This becomes a notice within 15 min.")
        self.start("db-1", "--service", "web:80", join=observer)  # at another address, and without the service
        until_healthy(observer)

    def test_ignored_packets_are_a_problem_while_an_agent_is_expected_back(self):
        seed = self.start("seed")
        agent = self.start("web-1", join=seed)
        seed.until_prints("web-1", "members")
        self.stop(agent)
        until_healthy(seed)
        self.start("web-1", "--cluster", "mistyped", join=seed)
        until_finding(seed, "other-cluster")

    def test_a_rejected_reload_is_a_problem_on_all_machines_until_a_reload_succeeds(self):
        settings = self.agents.folder / "agent.conf"
        settings.write_text("tag zone=a\n")
        observer = self.start("web-1")
        agent = self.start("web-2", "--config", settings, join=observer)
        settings.write_text("servce web:80\n")
        agent.signal(signal.SIGHUP)
        until_finding(observer, "member-problem", "web-2 (reload-failed) reports")
        self.assertEqual(list(problems(agent)), ["reload-failed"])
        series = f'selkie_member_problem{{name="web-2",address="{agent.address}",kind="reload-failed"}} 1'
        self.assertIn(series, observer.run("stats", "--prometheus")[1].splitlines())
        members = observer.json("members")["members"]
        reported = {member["name"]: member.get("problem") for member in members}
        self.assertEqual(reported, {"web-1": None, "web-2": "reload-failed"})
        settings.write_text("tag zone=b\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(problems(agent), {})

    def test_a_lone_agent_has_its_problem_in_its_metrics(self):
        settings = self.agents.folder / "agent.conf"
        settings.write_text("tag zone=a\n")
        agent = self.start("web-1", "--config", settings)
        settings.write_text("servce web:80\n")
        agent.signal(signal.SIGHUP)
        until(lambda: agent.json("members")["members"][0].get("problem") == "reload-failed", agent)
        self.assertRegex(agent.run("stats", "--prometheus")[1], r'(?m)^selkie_member_problem{.*"reload-failed"} 1$')

    def test_consuls_directory_has_findings_for_skipped_and_for_rejected_files(self):
        folder = self.agents.folder / "consul.d"
        folder.mkdir()
        (folder / "web.hcl").write_text('service { name = "web" }\nwatches = [{ type = "nodes" }]\n')
        api = "--consul-api", "127.0.0.1:0", *_consul_api.EVERYTHING
        agent = self.start("web-1", "--consul-files", folder, *api)
        until_notice(agent, "definitions-skipped", "web.hcl")
        (folder / "web.hcl").rename(folder / "web.json")
        _consul_api.ask(agent, "agent/reload", "PUT")
        self.assertEqual(list(problems(agent)), ["reload-failed"])
        (folder / "web.json").write_text('{"service": {"name": "web"}}')
        _consul_api.ask(agent, "agent/reload", "PUT")
        self.assertEqual({"reload-failed", "definitions-skipped"} & set(findings(agent)), set())

    def test_the_right_of_a_failed_machine_is_not_missing(self):
        authority = Authority(self.agents.folder)
        credential = authority.issue("ops-1", "store-read,operate")
        observer = self.start("ops-1", "--profile", "local", "--credential", credential)
        flags = "--profile", "local", "--credential", authority.issue("db-1", "job:backup")
        runner = self.start("db-1", *flags, join=observer)
        until(lambda: runner.run("run", "--one", "backup", "--", "true")[0] == 0, runner)
        observer.until_prints("backup", "jobs")
        runner.signal(signal.SIGKILL)
        until_finding(observer, "member-failed", "db-1")
        self.assertNotIn("job-not-allowed", findings(observer))
        self.assertEqual(observer.run("force-leave", "db-1")[0], 0)
        until_finding(observer, "job-not-allowed", "job:backup")

    @unittest.skipUnless(_selkie.QUICK or _selkie.PORTABLE, "libfaketime does not work with sanitizers")
    def test_a_clock_that_jumps_ahead_comes_before_the_jobs_that_seem_overdue(self):
        clock = _clock.Clock(self.agents.folder / "clock")
        agent = self.start("web-1", environment=clock.environment)
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=60)
        clock.set_error(3 * _clock.HOUR)
        until_finding(agent, "clock-skew", "jumped 3 h ahead")
        self.assertEqual(list(problems(agent)), ["clock-skew", "job-overdue"])

    @unittest.skipUnless(_selkie.QUICK or _selkie.PORTABLE, "libfaketime does not work with sanitizers")
    def test_a_clock_that_was_corrected_does_not_excuse_an_overdue_job(self):
        clock = _clock.Clock(self.agents.folder / "clock")
        clock.set_error(-_clock.YEAR)
        agent = self.start("web-1", environment=clock.environment)
        clock.set_error(0)
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
        until_finding(agent, "job-overdue")
        self.assertEqual(list(problems(agent)), ["job-overdue"])

    def test_a_check_that_flaps_is_a_problem_while_it_passes_but_deployments_are_not(self):
        agent = self.start("web-1", "--service", "web:80 check-ttl=1h")

        def fail_and_recover():
            for status in "failing", "passing":
                self.assertEqual(agent.run("report", "web", status)[0], 0)

        for _ in range(3):
            agent.run("drain", "web")
            fail_and_recover()
            self.assertEqual(agent.run("undrain", "web")[0], 0)
        for _ in range(2):
            fail_and_recover()
        self.assertEqual(problems(agent), {})
        fail_and_recover()
        until_finding(agent, "checks-flap", "the service web")

    def test_jobs(self):
        agent = self.start("web-1")
        agent.run("run", "--one", "backup", "--", "false")
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
        until_finding(agent, "SelkieJobFailed", "The job backup has failed.")
        until_finding(agent, "SelkieJobMissed", "The job reports is overdue.")

    def test_the_latest_failed_job_is_named_first(self):
        agent = self.start("web-1")
        for number in range(4):
            _jobs.import_record(agent, f"build-{number}", interval_s=0, started_ago_s=3600, state="failed")
        agent.run("run", "--one", "nightly", "--", "false")
        until_finding(agent, "SelkieJobFailed", "The jobs nightly, build-")

    def test_the_store(self):
        small = self.start("small", "--kv-size", "2KiB")
        small.run("kv", "set", "a", 1840 * "x")
        until_finding(small, "SelkieStoreNearlyFull", "% full")
        small.run("kv", "set", "b", 1000 * "x")
        until_notice(small, "store-writes-refused", "1 write")
        large = self.start("large", join=small)
        until_finding(small, "SelkieStoreLimitsDiffer")
        for key in "cde":
            large.run("kv", "set", key, 2000 * "x")
        until_finding(small, "SelkieStoreStalled")

    def test_files(self):
        flags = "--kv-file", self.agents.folder / "kv"
        staging = self.start("web-1", "--cluster", "staging", *flags)
        staging.run("kv", "set", "a", "1")
        self.stop(staging)
        folder = self.agents.folder / "state"
        folder.mkdir()
        agent = self.start("web-1", *flags, "--snapshot", folder / "snapshot")
        until_finding(agent, "SelkieStoreFileAside")
        folder.rename(folder.with_name("moved"))
        agent.run("drain", "--all")
        until_finding(agent, "SelkieSnapshotFails", "no such file")

    def test_a_damaged_store_file_is_a_problem_until_its_copy_is_removed(self):
        file = self.agents.folder / "kv"
        agent = self.start("web-1", "--kv-file", file)
        agent.run("kv", "set", "--wait", "a", "1")
        self.stop(agent)
        file.write_bytes(bytes(16) + file.read_bytes()[16:])
        agent = self.start("web-1", "--kv-file", file)
        until_finding(agent, "store-file-damaged", "This ends in ")
        until_notice(agent, "errors-logged", "1 error")
        self.stop(agent)
        agent = self.start("web-1", "--kv-file", file)
        until_finding(self.start("web-2", join=agent), "member-problem", "store-file-damaged")
        until_finding(agent, "store-file-damaged")
        file.with_suffix(".damaged").unlink()
        until_healthy(agent)

    def test_the_reserved_space_is_nearly_full(self):
        agent = self.start("web-1", "--kv-size", "64KiB")
        fill_reserved_space(agent)
        until_finding(agent, "SelkieStoreNearlyFull", "The space for reserved keys is nearly full")

    def test_credentials(self):
        authority = Authority(self.agents.folder)
        key = write_secret(self.agents.folder / "key", _selkie.run("keygen")[1])
        credentials = {name: authority.issue(name) for name in ("ops-1", "old-1")}
        ops = self.start("ops-1", "--credential", credentials["ops-1"])
        web = self.start("web-1", "--credential", authority.issue("web-1", "store-read"), "--key", key, join=ops)
        until_notice(ops, "SelkieKeyStillTrusted", "web-1 still trusts the shared key")
        self.assertEqual(web.run("run", "--one", "backup", "--", "true")[0], 1)
        until_notice(web, "job-refused", "lacks the right job:backup. Unless that recurs, this ends in ")

        old = self.start("old-1", "--credential", credentials["old-1"], join=ops)
        old.run("kv", "set", "--wait", "a", "1")
        ops.run("run", "--one", "backup", "--", "true")
        until(lambda: "backup" in web.run("jobs")[1] and ops.run("kv", "get", "a")[0] == 0, web)
        _agents.request(ops, "POST", "revoke", {"text": authority.revocation("old-1")})  # the command would endorse
        until_finding(old, "SelkieAgentRevoked")
        until_finding(ops, "SelkieStoreOrphans")
        self.start("old-1", "--credential", credentials["old-1"], "--revocations-file", key.with_name("none"), join=ops)
        until_finding(ops, "SelkiePeersRefused", "old-1 is revoked")
        ops.run("drain", "--all")  # or it would be expected back
        ops.run("leave")
        until_finding(web, "job-not-allowed", "job:backup")
        until_finding(web, "job-refused", "job:backup, and so do all others")


if __name__ == "__main__":
    unittest.main()
