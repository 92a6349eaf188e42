"""The web UI: its HTTP route, and its behaviour in Chromium with real agents while a member crashes."""

import contextlib
import http.client
import json
import signal
import subprocess
import time
import unittest

import _agents
import _browser
import _jobs
import _loopback
from _agents import _selkie, until
from _credentials import Authority, write_secret

MARKUP = '<img src=x onerror="document.title=1">'
TOKEN = "0123456789abcdef"
RECORD_OVERVIEWS = """window.overviews = [];
    const read = (id) => document.getElementById(id).textContent;
    new MutationObserver(() => overviews.push([read('summary'), read('counts')]))
        .observe(document.querySelector('.overview'), {subtree: true, childList: true})"""

RECORD_LIVE_SERVICES = """window.liveServices = [];
    new MutationObserver(() => document.getElementById('connection').textContent === 'live' &&
        liveServices.push(document.getElementById('services').textContent))
        .observe(document.body, {subtree: true, childList: true})"""
SET_HIDDEN = """Object.defineProperty(document, 'hidden', {value: %s, configurable: true});
    document.dispatchEvent(new Event('visibilitychange'))"""


def get(agent, path, **headers):
    """Return the status, headers and body of a GET request."""
    connection = http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)
    with contextlib.closing(connection):
        connection.request("GET", path, headers=headers)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()


class Page(unittest.TestCase):
    def test_the_content_security_policy_allows_the_style_and_script(self):
        subprocess.run([_selkie.SOURCE / "scripts/page-policy", "--check"], check=True)

    def test_the_ui_has_the_same_access_control_as_the_api(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start("--http", "127.0.0.1:0")
        status, head, text = get(agent, "/")
        self.assertEqual((status, head["Content-Type"]), (200, "text/html; charset=utf-8"))
        self.assertEqual(head["Content-Security-Policy"], "frame-ancestors 'none'")
        self.assertIn("</html>", text)
        self.assertNotRegex(text, r"@[a-z]+\.(js|css)@|https?://")  # self-contained
        self.assertEqual(get(agent, "/", Host="pages.example")[0], 403)

    def test_a_browser_without_the_token_gets_the_page_and_no_data(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start("--http", "127.0.0.1:0", "--http-token", write_secret(agents.folder / "token", TOKEN))
        browser = {"User-Agent": "Mozilla/5.0"}
        status, head, text = get(agent, "/", **browser)
        self.assertEqual((status, head["WWW-Authenticate"].split()[0]), (401, "Basic"))
        self.assertEqual(head["Content-Security-Policy"], "frame-ancestors 'none'")
        self.assertEqual(get(agent, "/", Authorization=f"Bearer {TOKEN}")[::2], (200, text))
        for path, fields in ("/", {}), ("/v1/members", browser), ("/v1/members", {"X-Requested-With": "selkie"}):
            status, _, text = get(agent, path, **fields)
            self.assertEqual((status, list(json.loads(text))), (401, ["error"]))

    def test_members_report_their_views(self):
        agents = self.enterContext(_agents.Agents())
        first = agents.start("--http", "127.0.0.1:0")
        second = agents.start(join=first)
        agents.start(join=second)
        until(lambda: len(first.members()) == 3, first)

        def reports_the_current_views():
            current = {agent.address: agent.json("info")["view"] for agent in agents.all}
            if len(set(current.values())) > 1:
                return False
            answers = json.loads(get(first, "/v1/views")[2])["members"]
            reported = {member["address"]: member["view"] for member in answers if member["answered"]}
            return len(answers) == 3 and reported == current

        # The answers are cached, and views that already agree change once more when a store becomes synced.
        until(reports_the_current_views, *agents.all)

    def test_members_report_their_versions(self):
        agents = self.enterContext(_agents.Agents())
        first = agents.start("--name", "first", *_jobs.PATIENT)
        full = agents.start("--name", "full", "--kv", "off", "--tag", "a=" + 987 * "x", *_jobs.PATIENT, join=first)
        version = first.json("info")["version"]

        def versions():
            return {member["name"]: member["version"] for member in first.json("members", "--versions")["members"]}

        until(lambda: versions() == {"first": version, "full": version}, first)
        self.assertNotIn("VERSION", first.run("members")[1])
        full.signal(signal.SIGSTOP)
        table = first.until_prints(r"(?m)^full .* (alive|suspect) .* -$", "members", "--versions")
        self.assertRegex(table, rf"(?m)^first .* {version}$")
        self.assertEqual(versions(), {"first": version, "full": None})

    def test_members_report_why_their_instances_fail(self):
        agents = self.enterContext(_agents.Agents())
        first = agents.start("--http", "127.0.0.1:0", "--name", "first")
        second = agents.start("--name", "second", "--service", "web:1", "--check", "web=tcp:1", join=first)
        until(lambda: "refused" in first.run("services")[1], first, second)
        answers = json.loads(get(first, "/v1/reasons")[2])["members"]
        reasons = {member["name"]: member["reasons"] for member in answers}
        self.assertEqual(reasons["first"], {})
        self.assertIn("connection refused", reasons["second"]["web"])

    def test_a_warning_cannot_pass_for_the_failure_of_another_instance(self):
        agent = self.enterContext(_agents.Agents()).start("--http", "127.0.0.1:0")
        states = {"api": ["warning"], "db": ["warning", "failing"], "queue": ["failing", "warning"], "web": ["passing"]}
        for service, of_instances in states.items():
            for number, state in enumerate(of_instances):
                agent.run("register", f"{service}:80", "--id", f"{service}-{number}", "--check-ttl", "1h")
                agent.run("report", f"{service}-{number}", state)
        until(lambda: all(one["health"] != "starting" for one in agent.json("services")["services"]), agent)
        (answer,) = json.loads(get(agent, "/v1/reasons")[2])["members"]
        expected = {"api": "warning", "id=db-0": "warning", "id=db-1": "failure"}
        expected |= {"id=queue-0": "failure", "id=queue-1": "warning"}
        self.assertEqual({label: reason.split()[-1] for label, reason in answer["reasons"].items()}, expected)


class InBrowser(unittest.TestCase):
    def test_the_ui_shows_a_crash(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        token = agents.folder / "token"
        token.write_text(TOKEN)

        def start(name, *flags, **options):
            flags += ("--kv-size", "2KiB")
            return agents.start("--profile", "local", "--propagation-every", "1s", "--name", name, *flags, **options)

        serves = "--http", "127.0.0.1:0", "--http-token", token, "--dns-fail-open", "api"
        first = start("web-1", *serves, "--tag", "zone=a", "--service", "web:80")
        second = start("db-1", "--tag", "zone=b", join=first)
        marked = start(MARKUP, "--tag", f"zone={MARKUP}", "--service", "web:80", join=first)
        start("cache-1", "--tag", "zone=a", join=first)
        start("cache-2", "--tag", "zone=a", join=first)
        until(lambda: len(first.members()) == 5, first)
        browser.open(f"http://:{TOKEN}@{first.json('info')['http']}/")
        browser.wait_for_text("Healthy: all 5 members are alive. The live members agree on the member list.")
        browser.wait_for_text(MARKUP, f"zone={MARKUP}", first.json("info")["version"], selector="#table")
        browser.wait_for_text("web: 2 of 2", selector="#services")
        first.run("kv", "set", "password", "hunter2 " * 230)
        browser.wait_for_text("synced", "1.9 KiB of 2 KiB", selector="#store")
        browser.wait_for_text("The store is 94 % full")
        until(lambda: browser.value("document.getElementById('store-state').innerText") == "synced", first)
        self.assertNotRegex(browser.value("document.body.innerText"), "hunter2|password")
        first.run("kv", "delete", "password")
        until(lambda: " B of 2 KiB" in browser.text("#store"), first)
        first.run("drain", "web")
        browser.wait_for_text("web: 1 of 2", "web-1 draining", selector="#services")
        first.run("event", "deploy", MARKUP)
        browser.wait_for_text(f"deploy: {MARKUP}", selector="#events")
        browser.value("document.getElementById('test-reachability').click()")
        browser.wait_for_text("all 4 responded", selector="#reached")
        browser.wait_for_text("5 of 5 members can reach all others", selector="#paths")
        browser.wait_for_text("db-1", "yes", selector="#matrix")
        browser.wait_for_text("4 members acked a test event within", "p50 up to", selector="#propagation")
        self.assertTrue(browser.value("[...document.querySelectorAll('#latency i')].some((bar) => bar.offsetHeight)"))
        browser.check_widths("calm")

        marked.run("drain", "--all", "--reason", MARKUP)
        browser.wait_for_text(f"{MARKUP} is in maintenance: {MARKUP}")
        marked.run("undrain", "--all")
        first.run("register", "api:1", "--check", "tcp", "--check-failures", "1")
        browser.wait_for_text("api has no passing instance: 1 failing. DNS still hands out its instances.")
        first.run("register", "api:2", "--strict")
        browser.wait_for_text("api:1 on web-1 is failing", selector="#events")
        first.run("drain", "api:2")
        browser.wait_for_text("api has no instance in use: 1 failing, 1 draining.")
        first.run("deregister", "api")

        second.signal(signal.SIGKILL)
        browser.wait_for_text("db-1 failed")
        browser.wait_for_text("db-1 failed", selector="#events")
        browser.wait_for_text("4\nalive", "1\nfailed", selector="#counts")
        self.assertIn("1 failed", browser.value("document.title"))
        browser.check_widths("crash")

        browser.type("#search", "zone=b")
        browser.wait_for_text("1 of 5 members", selector="#found")
        self.assertEqual(browser.value("document.querySelectorAll('#table tbody tr').length"), 1)

        self.assertEqual(browser.value("document.images.length"), 0)
        self.assertEqual(browser.errors, [])
        first.signal(signal.SIGKILL)
        browser.wait_for_text("The agent has not responded for")

    def test_a_pair_of_databases_has_a_warning_only_while_a_role_is_missing(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())

        def start(name, role, **options):
            (agents.folder / f"{name}.{role}").touch()
            flags = ["--name", name, "--http", "127.0.0.1:0", *_jobs.PATIENT]
            for tag in "primary", "replica":
                flags += "--service", f"db:5432 id=db-{tag} tag={tag} strict"
            check = f"sh -c 'test -e {agents.folder}/{name}.$SELKIE_SERVICE_TAGS'"
            return agents.start(*flags, "--check", f"db=every=1s timeout=100s failures=1 {check}", **options)

        first = start("host1", "primary")
        start("host2", "replica", join=first)
        browser.open(f"http://{first.json('info')['http']}/")
        browser.wait_for_text("Healthy: all 2 members are alive")
        browser.wait_for_text("host1 db-primary (primary)", "host2 db-replica (replica)", selector="#services .dots")
        browser.wait_for_text("db-replica on host1", "db-primary on host2", selector="#services .quiet")
        marks = "document.querySelectorAll('#services :is(.failed, .warning, .is-warning)').length"
        browser.check_widths("pair")
        self.assertEqual(browser.value(marks), 0)
        self.assertNotIn("failing", browser.text("#table"))
        self.assertRegex(browser.text("#store-size"), "^0 B of")  # the instance records are not the user's

        (agents.folder / "host1.primary").unlink()
        browser.wait_for_text("the tag primary")
        browser.wait_for_text("host2 db-primary (primary) failing", selector="#services .is-warning")
        self.assertEqual(browser.errors, [])

    def test_instances_on_one_port_and_starting_instances_have_their_own_reasons(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        flags = ["--http", "127.0.0.1:0", "--service", "db:1 id=db-a check=tcp check-port=2"]
        flags += ["--service", "db:1 id=db-b check=tcp check-port=3"]
        flags += ["--service", "slow_start:4 check=tcp check-grace=1h"]
        agent = agents.start(*flags)
        browser.open(f"http://{agent.json('info')['http']}/")
        expected = ("db-a failing", 2), ("db-b failing", 3), ("starting", 4)
        texts = [f"{state}: tcp:127.0.0.1:{port}: connection refused" for state, port in expected]
        browser.wait_for_text(*texts, selector="#services")
        self.assertEqual(browser.errors, [])

    def test_the_summary_names_lost_services_and_jobs(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        agent = agents.start("--name", "web-1", "--http", "127.0.0.1:0", "--service", "web:80", "--tag", "zone=a")
        agent.run("register", "api:7000", "--", "false")
        agent.run("run", "--one", "backup", "--", "false")
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
        browser.resize(360, 780)  # a phone shows the advice too
        browser.open(f"http://{agent.json('info')['http']}/")
        browser.wait_for_text(
            "api has no instance in use: 1 lost.", "The job backup has failed.", "The job reports is overdue."
        )
        for line in agent.run("status")[1].splitlines():
            without_path = line.partition(": ")[2].partition(" See /")[0]
            self.assertIn(without_path.replace("`", ""), " ".join(browser.text("#summary").split()))
        browser.wait_for_text("api: 0 of 1", "its command failed", selector="#services")
        browser.wait_for_text("api on web-1 is lost", "its command failed", selector="#events")
        browser.wait_for_text("backup", "failed", "started on web-1", "exit status 1", selector="#jobs")
        browser.wait_for_text("reports", "succeeded, overdue", "2 h ago · expected every 60 min", selector="#jobs")
        agent.run("run", "--one", "archive", "--", "true")
        titles = "[...document.querySelectorAll('#jobs .state')].map((job) => `${job.innerText}: ${job.classList[2]}`)"
        expected = ["backup: failed", "reports: warning", "archive: alive"]
        until(lambda: browser.value(titles) == expected, agent)
        browser.check_widths("lost")

        agent.run("register", "node.exporter:9100")
        browser.wait_for_text("node.exporter: 1 of 1", "not in DNS", selector="#services")
        agent.run("deregister", "node.exporter")
        browser.wait_for_text("node.exporter on web-1 is removed", selector="#events")
        agent.run("deregister", "api")
        agent.run("drain", "--all")
        browser.wait_for_text("web has no instance in use: 1 draining.")
        browser.wait_for_text("in maintenance", "zone=a", selector="#table")
        self.assertNotIn("weight=0", browser.value("document.body.innerText"))
        self.assertNotIn("weight=0", agent.run("members")[1])
        self.assertEqual(browser.errors, [])

    def test_of_many_jobs_those_with_problems_are_fetched_first(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        agent = agents.start("--http", "127.0.0.1:0")
        for number in range(21):
            _jobs.import_record(agent, f"job-{number:02}", interval_s=3600, started_ago_s=60)
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
        _jobs.import_record(agent, "upload", interval_s=3600, started_ago_s=60, state="failed")
        browser.open(f"http://{agent.json('info')['http']}/")
        browser.wait_for_text("upload", "reports", "job-17", "Show 3 more", selector="#jobs-section")
        self.assertNotIn("job-18", browser.text("#jobs"))
        browser.value("document.getElementById('more-jobs').click()")
        browser.wait_for_text("job-20", selector="#jobs")
        self.assertNotIn("more", browser.text("#jobs-section"))
        self.assertEqual([get(agent, f"/v1/jobs?{query}")[0] for query in ("brief=1", "short=true")], [400, 400])

    def test_long_job_names_are_not_cut(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        agent = agents.start("--http", "127.0.0.1:0")
        for name in ("backup", "nightly-backup-of-the-customer-database-in-eu-west-1"):
            _jobs.import_record(agent, name, interval_s=3600, started_ago_s=60)
        browser.open(f"http://{agent.json('info')['http']}/")
        browser.wait_for_text("eu-west-1", selector="#jobs")
        browser.check_widths("long-job")

    def test_commands_are_formatted_in_advice_but_not_in_names(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        name = "`reboot`<b>"
        agent = agents.start("--name", name, "--http", "127.0.0.1:0", "--service", "web:80")
        agent.run("drain", "--all")
        browser.open(f"http://{agent.json('info')['http']}/")
        browser.wait_for_text(name, "selkie undrain --all", selector="#summary")
        texts = "[...document.querySelectorAll('#summary %s')].map((element) => element.textContent)"
        commands = browser.value(texts % "code")
        self.assertIn("selkie undrain --all", commands)
        self.assertIn(commands[0], browser.text("#advice"))  # the headline's advice, too
        self.assertNotIn("reboot", "".join(commands))
        self.assertIn("/docs/", agent.run("status")[1])
        self.assertNotIn("/docs/", browser.text("#summary"))  # a browser cannot open the agent's files
        self.assertNotIn("`", "".join(browser.value(texts % ".advice")))
        self.assertEqual((browser.value(texts % "b"), browser.errors), ([], []))

    def test_the_ui_shows_an_impaired_member(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        flags = "--service", "web:80", *_jobs.PATIENT
        first = agents.start("--name", "web-1", "--http", "127.0.0.1:0", "--never-impaired", *flags)
        second = agents.start("--name", "web-2", *flags, join=first)
        browser.open(f"http://{first.json('info')['http']}/")
        browser.wait_for_text("web: 2 of 2", selector="#services")
        _agents.pause_twice(second)
        browser.wait_for_text("web-2 is impaired")
        browser.wait_for_text("web-2 became impaired", selector="#events")
        browser.wait_for_text("impaired", selector="#table")
        browser.wait_for_text("web: 1 of 2", "out of rotation", selector="#services")
        browser.check_widths("impaired")
        first.run("drain", "web")
        until(lambda: "out of rotation" not in browser.text("#services"), first)
        self.assertEqual(browser.errors, [])

    def test_a_member_with_a_local_problem_is_marked(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        settings = write_secret(agents.folder / "agent.conf", "tag zone=a\n")
        first = agents.start("--name", "web-1", "--http", "127.0.0.1:0", "--kv", "off", *_jobs.PATIENT)
        second = agents.start("--name", "web-2", "--config", settings, *_jobs.PATIENT, join=first)
        settings.write_text("servce web:80\n")
        second.run("reload")
        browser.open(f"http://{first.json('info')['http']}/")
        first.until_prints("reload-failed", "status")
        browser.wait_for_text("problem: reload-failed", selector="#table")
        self.assertEqual(browser.text("#groups .dots .warning"), "web-2")
        triangles = "[...document.querySelectorAll('.suspect')].filter((mark) => !mark.closest('#counts')).length"
        self.assertEqual(browser.value(triangles), 0)  # no member is suspect
        browser.check_widths("local-problem")
        browser.activate("#summary a", "web-2")
        browser.wait_for_text("web-2", "reload-failed", "selkie status", selector="#subject-banner")
        browser.activate("#back")
        browser.wait_for_text("web-2", selector="#table")
        browser.type("#search", "problem")
        browser.wait_for_text("1 of 2 members", selector="#found")
        self.assertEqual(browser.errors, [])  # an agent without a store is not asked for jobs

    def test_the_ui_shows_the_problems_of_the_store(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        flags = ("--kv-file", agents.folder / "kv", "--http", "127.0.0.1:0")
        staging = agents.start("--cluster", "staging", *flags)
        staging.run("kv", "set", "a", "1")
        staging.signal(signal.SIGTERM)
        staging.exit_code()
        agent = agents.start("--name", "web-1", *flags)
        browser.open(f"http://{agent.json('info')['http']}/")
        browser.wait_for_text("had another cluster name or key, and is kept aside")
        browser.wait_for_text("not synced", selector="#store")
        browser.check_widths("store-aside")
        self.assertEqual(browser.errors, [])

    def test_the_ui_shows_revoked_members_refused_peers_and_who_trusts_the_key(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        authority = Authority(agents.folder)
        key = write_secret(agents.folder / "key", _selkie.run("keygen")[1])
        credentials = {name: authority.issue(name, "all") for name in ("ops-1", "db-1", "web-1")}
        agent = agents.start("--credential", credentials["ops-1"], "--http", "127.0.0.1:0")
        agents.start("--credential", credentials["db-1"], "--key", key, join=agent)
        web = agents.start("--credential", credentials["web-1"], join=agent)
        browser.open(f"http://{agent.json('info')['http']}/")
        browser.wait_for_text("all 3 members are alive", "db-1 still trusts the shared key")

        def revoke(name):
            _selkie.run("revoke", "--import", "--force", "--socket", agent.socket, input=authority.revocation(name))

        web.signal(signal.SIGKILL)
        revoke("web-1")
        stolen = ("--credential", credentials["web-1"], "--revocations-file", agents.folder / "none")
        agents.start(*stolen, join=agent)
        browser.wait_for_text("web-1 is revoked.", "This agent has refused")
        browser.check_widths("credentials")
        for word, name in (("revoked", "web-1"), ("trusts the key", "db-1")):
            browser.search(word)
            browser.wait_for_text("1 of 3 members", selector="#found")
            browser.wait_for_text(name, word, selector="#table")
        self.assertEqual(browser.errors, [])
        revoke("ops-1")
        browser.wait_for_text("The credential of this agent is revoked")
        self.assertEqual([error for error in browser.errors if "status of 403" not in str(error)], [])  # its queries


class Truthful(unittest.TestCase):
    """The page says nothing that is not so, also while things change under it."""

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.browser = self.enterContext(_browser.Browser())

    def open(self, agent):
        self.browser.open(f"http://{agent.json('info')['http']}/")

    def test_a_replaced_token_hides_the_cluster_until_the_next_login(self):
        browser, token = self.browser, write_secret(self.agents.folder / "token", TOKEN)
        agent = self.agents.start("--name", "vault-1", "--http", "127.0.0.1:0", "--http-view-token", token)
        url = f"http://{agent.json('info')['http']}/"
        browser.enable_login_dialog()
        browser.password = "a-wrong-token-0123"
        self.open(agent)
        browser.wait_for_text("refused", "any user name", "http-view-token", selector="#login")
        browser.check_widths("login")
        browser.password = TOKEN
        browser.activate("#log-in")
        browser.wait_for_text("vault-1", selector="#table")
        browser.activate("#table a", "vault-1")

        for number, is_paused in enumerate((False, True)):
            browser.wait_for_text("vault-1", selector="#subject")
            browser.wait_for_text("live", selector="#connection")
            if is_paused:
                browser.activate("#pause")
            browser.dialogs.clear()
            token.write_text(f"{TOKEN}-{number}")
            agent.run("reload")
            browser.wait_for_text("has refused the token", selector="#login")
            self.assertNotIn("vault-1", browser.value("document.documentElement.outerHTML"))
            self.assertEqual(browser.dialogs, [])  # a dialog would keep the page waiting, with all its data
            browser.password = token.read_text()
            browser.activate("#log-in")
            browser.wait_for_text("vault-1", selector="#subject")
            self.assertEqual([dialog.partition("#")[0] for dialog in browser.dialogs], [url])
        self.assertEqual([error for error in browser.errors if "exceptionDetails" in error], [])

    def test_the_headline_and_the_counts_change_together(self):
        browser = self.browser
        first = self.agents.start("--name", "web-1", "--http", "127.0.0.1:0", "--profile", "local")
        second = self.agents.start("--name", "web-2", "--profile", "local", join=first)
        self.open(first)
        browser.wait_for_text("Healthy: all 2 members")
        browser.value(RECORD_OVERVIEWS)
        browser.hold("v1/members")  # the findings of this refresh are then older than its member list
        browser.wait_until_holding()
        second.signal(signal.SIGKILL)
        until(lambda: "failed" in first.members().values(), first)
        browser.release()
        browser.wait_for_text("web-2 failed")
        overviews = browser.value("overviews")
        self.assertTrue(overviews)
        for headline, counts in overviews:
            self.assertEqual("web-2 failed" in headline, "1failed" in counts, (headline, counts))

        browser.activate("#summary a", "web-2")
        browser.wait_for_text("Failed since", "suspected by web-1", selector="#subject-state")
        browser.wait_for_text("Joined", "Became suspect", "Failed", "suspected by web-1", selector="#history")
        printed = first.json("why", "web-2")["events"]
        self.assertEqual(len(browser.texts("#history li")), len(printed))
        browser.check_widths("failed-member")

    def test_a_reachability_test_counts_each_member_once_and_leaves_nothing_if_it_fails(self):
        browser = self.browser
        names = [f"gke-prod-europe-west1-default-pool-3f9a1c2e-{end}" for end in ("m2zd", "x7kq", "z5hb")]
        first = self.agents.start("--name", names[0], "--http", "127.0.0.1:0")
        _, third = (self.agents.start("--name", name, join=first) for name in names[1:])
        self.open(first)
        browser.wait_for_text("Healthy: all 3 members")
        browser.hold("from=all", is_answered=True)
        third.signal(signal.SIGSTOP)  # a closed port would make it fail before the test has asked it
        browser.activate("#test-reachability")
        browser.wait_until_holding()
        browser.wait_for_text("1\nfailed", selector="#counts")
        browser.release()
        browser.wait_for_text("2 of 3 members can reach all live members; 1 failed", selector="#paths")
        self.assertNotIn("did not report", browser.text("#paths"))
        self.assertEqual(browser.texts("#matrix a"), names[:2])
        browser.check_widths("matrix")
        self.assertEqual(browser.value("document.activeElement.id"), "test-reachability")

        first.signal(signal.SIGKILL)
        first.exit_code()
        browser.press("Enter")
        browser.wait_for_text("The test failed", selector="#reached")
        self.assertNotRegex(browser.text("[aria-labelledby=reach-title]"), "Probing|gke-|can reach")

    def test_a_pause_holds_through_sorting_searching_and_opening_a_member(self):
        browser = self.browser
        first = self.agents.start("--name", "web-1", "--http", "127.0.0.1:0", "--service", "web:80", *_jobs.PATIENT)
        self.open(first)
        browser.wait_for_text("web: 1 of 1", selector="#services")
        browser.activate("#pause")
        self.assertEqual(browser.value("document.title"), "paused · selkie")
        before = browser.text("header") + browser.text("#home")
        self.agents.start("--name", "web-2", *_jobs.PATIENT, join=first)
        first.run("drain", "web")
        first.run("event", "deploy")
        time.sleep(2)  # longer than the page needs to show a change, and enough for its clocks to move
        browser.activate("#table thead button", "Member")
        self.assertEqual(browser.search("web"), ["web-1"])
        browser.activate("#table a", "web-1")
        browser.wait_for_text("healthy", selector="#instances")
        browser.activate("#back")
        browser.wait_for_text("1 of 1 members", selector="#found")
        after = browser.text("header") + browser.text("#home")
        self.assertEqual(after.replace("1 of 1 members", "").split(), before.split())
        browser.value(RECORD_LIVE_SERVICES)
        browser.hold("v1/members")
        browser.activate("#pause")
        browser.wait_until_holding()
        browser.search("web-")  # which draws
        browser.release()
        browser.wait_for_text("web-2 joined", "deploy", selector="#events")
        browser.wait_for_text("web-1 draining", selector="#services")
        self.assertEqual({"draining" in text for text in browser.value("liveServices")}, {True})
        self.assertEqual(browser.errors, [])

    def test_other_members_do_not_join_when_the_agent_restarts(self):
        browser = self.browser
        seed = self.agents.start("--name", "db-1", *_jobs.PATIENT)
        flags = "--name", "web-1", "--http", _loopback.member_address(), *_jobs.PATIENT
        address = _loopback.member_address()
        agent = self.agents.start(*flags, bind=address, join=seed)
        self.open(agent)
        browser.wait_for_text("Healthy: all 2 members")
        self.agents.start("--name", "db-2", *_jobs.PATIENT, join=seed)
        browser.wait_for_text("db-2 joined", selector="#events")
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        self.agents.start(*flags, bind=address, join=seed)
        browser.wait_for_text("members found by this agent", selector="#events")
        self.assertEqual(browser.text("#events").count("joined"), 1)
        browser.activate("#table a", "db-2")
        browser.wait_for_text("Found by this agent", selector="#history")


class Views(unittest.TestCase):
    """The view of a member is about that member, and has all that the agent knows about it."""

    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(_browser.Browser())

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.first = self.agents.start("--name", "first", "--http", "127.0.0.1:0", *_jobs.PATIENT)
        self.url = f"http://{self.first.json('info')['http']}/"
        self.browser.errors.clear()
        self.browser.open(self.url)
        self.browser.wait_for_text("live", selector="#connection")

    def tearDown(self):
        self.assertEqual([error for error in self.browser.errors if "exceptionDetails" in error], [])

    def start(self, name, *flags, **options):
        return self.agents.start("--name", name, *flags, *_jobs.PATIENT, join=self.first, **options)

    def view(self, member, *parts):
        self.browser.open(f"{self.url}#member={member}")
        self.browser.wait_for_text(*parts, selector="#detail")
        return self.browser.text("#detail")

    def is_green(self):
        return self.browser.value("document.getElementById('subject-banner').classList.contains('alive')")

    def test_losses_and_history_belong_to_the_name_and_not_to_the_address(self):
        browser, address = self.browser, _loopback.member_address()
        old = self.start("old-x7kq", "--service", "ledger:80 id=main", bind=address)
        browser.wait_for_text("ledger:80 (main)", selector="#table")
        old.signal(signal.SIGKILL)
        self.view(address, "old-x7kq failed", "member failed", "ID main")
        self.view(self.first.address, "Alive")
        self.assertTrue(self.is_green())  # the finding names it only as the accuser

        self.start("new-m2zd", bind=address)
        self.assertNotRegex(self.view(address, "new-m2zd", "Joined"), "ledger|Failed")
        browser.activate("#back")
        browser.wait_for_text("ledger: 0 of 1", selector="#services")
        self.assertEqual(browser.search("ledger"), ["old-x7kq"])
        self.assertEqual(browser.text("#found"), "1 former member")
        self.assertEqual(len(browser.search(":")), 3)
        self.assertEqual(browser.text("#found"), "2 of 2 members, and 1 former member")
        browser.activate("#services a", "old-x7kq")
        browser.wait_for_text("old-x7kq", "no longer lists", "lost", "ID main", "Failed", selector="#detail")

        returned = self.start("old-x7kq")
        self.view(returned.address, "Alive", f"Failed at {address}")

    def test_a_view_is_green_only_without_findings_and_with_a_connection(self):
        self.start("node 1")
        self.start("node 10").run("drain", "--all")
        self.browser.wait_for_text("node 10 is in maintenance")
        self.assertEqual(self.browser.texts("#summary a"), ["node 10"])
        twin = self.start("first")
        self.view(self.first.address, f"also in use at {twin.address}")
        self.assertFalse(self.is_green())
        self.view("node%201", "Alive")
        until(self.is_green)
        self.first.signal(signal.SIGKILL)
        self.browser.wait_for_text("has not responded", "Last known: Alive", selector="#subject-state")
        self.assertFalse(self.is_green())

    def test_a_history_without_its_start_does_not_say_when_the_member_was_found(self):
        joined = {"time": "2026-01-01T00:00:00.000Z", "kind": "member-join"}
        member = {"name": "first", "address": self.first.address, "generation": 1}  # older than the agent
        answer = json.dumps({"members": [], "events": 10 * [{**joined, "member": member}]})
        self.first.run("event", "deploy")
        self.browser.wait_for_text("deploy", selector="#events")
        self.browser.value(f"""const realFetch = fetch, answer = {answer};
            fetch = async (url, options) => url.includes('v1/why') ? Response.json(answer) : realFetch(url, options)""")
        self.assertNotIn("Found", self.view(self.first.address, "the latest events", "Joined"))

    def test_instances_show_their_port_and_their_warning(self):
        browser, agent = self.browser, self.start("db-1")
        agent.run("register", "db:5432", "--id", "pg-main", "--check-ttl", "1h")
        agent.run("report", "db", "warning")
        browser.wait_for_text("db:5432 (pg-main) warning", selector="#table")
        for term in "warning", "db:5432", "pg-main":
            self.assertEqual(browser.search(term), ["db-1"], term)
        self.view("db-1", "a check warns: TTL check: reported a warning", "stays in use")
        agent.run("report", "db", "failing")
        browser.wait_for_text("failing", selector="#instances")
        self.assertNotIn("warning", browser.text("#instances"))
        agent.run("register", "api:1", "--check-failures", "1", "--check-grace", "0", "--check-path", 30 * "/segment")
        browser.wait_for_text("...: connection refused", selector="#instances")  # the URL is truncated

    def test_the_rest_of_a_list_is_current(self):
        browser, folder = self.browser, self.agents.folder
        check = f"db=every=1s timeout=100s failures=1 sh -c 'test -e {folder}/$SELKIE_SERVICE_TAGS'"
        roles = [f"--service=db:5432 id=db-{role} tag={role} strict" for role in "abcde"]

        def passing():
            instances = self.first.json("services")["services"]
            return [one["id"] for one in instances if one["member"] == "host1" and one["state"] == "passing"]

        (folder / "e").touch()
        self.start("host1", *roles, "--check", check)
        self.start("host2", *roles)
        browser.wait_for_text("host1 db-e", selector="#services .dots")
        browser.wait_for_text("and 2 others", selector="#services .quiet")
        browser.activate("#pause")  # so that the page skips the states in between
        (folder / "e").rename(folder / "d")
        until(lambda: passing() == ["db-d"], self.first)
        browser.activate("#pause")
        browser.wait_for_text("host1 db-d", selector="#services .dots")
        browser.activate("#services button", "others")
        browser.wait_for_text("db-b on host1, db-c on host1 and db-e on host1", selector="#services .quiet")

    def test_a_member_that_nobody_reaches_does_not_count_against_the_others(self):
        browser = self.browser
        self.start("db-1")
        frozen = self.start("db-2")
        browser.wait_for_text("Healthy: all 3 members")
        frozen.signal(signal.SIGSTOP)
        browser.activate("#test-reachability")
        browser.wait_for_text("2 of 3 members can reach all others, except 1 that did not respond.", selector="#paths")

    def test_the_stream_resumes_after_its_last_event(self):
        browser = self.browser
        self.first.run("event", "before")
        browser.wait_for_text("before", selector="#events")
        browser.value(SET_HIDDEN % "true")
        for number in range(210):  # more than a new stream repeats
            _agents.request(self.first, "POST", "event", {"name": f"step-{number}."})
        browser.value(SET_HIDDEN % "false")
        browser.wait_for_text("step-209.", selector="#events")
        browser.value("for (let i = 0; i < 8; i++) document.getElementById('older').click()")
        self.assertEqual(browser.text("#events").count("step-"), 210)


if __name__ == "__main__":
    unittest.main()
