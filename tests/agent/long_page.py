"""The web UI's route, and the routes that mainly serve it. The files long_page_*.py test its views in Chromium."""

import json
import re
import signal
import subprocess
import unittest

import _agents
import _jobs
from _agents import _selkie, until
from _credentials import write_secret
from _page import TOKEN, get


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

    def test_the_status_has_details_only_on_request(self):
        agent = self.enterContext(_agents.Agents()).start("--http", "127.0.0.1:0", "--service", "web:80")
        self.assertEqual(list(json.loads(get(agent, "/v1/status")[2])), ["healthy", "findings"])
        (service,) = json.loads(get(agent, "/v1/status?details=true")[2])["services"]
        self.assertEqual((service["name"], service["severity"], service["passing"]), ("web", "ok", 1))
        self.assertEqual([get(agent, f"/v1/status?{query}")[0] for query in ("details=1", "detail=true")], [400, 400])
        self.assertEqual([get(agent, f"/v1/jobs?{query}")[0] for query in ("brief=1", "short=true")], [400, 400])

    def test_no_advice_sends_the_reader_to_a_command_for_facts_that_the_page_has(self):
        table = (_selkie.SOURCE / "agent/status/findings.c").read_text().partition("kinds[FINDING_KINDS]")[2]
        lists_facts = r"`selkie (services|members|jobs`|leader --all|monitor|reachability|rtt|owner|credentials)"
        rows = re.findall(r'\{"([a-z-]+)",(.*?)\},', table, re.DOTALL)
        kinds = [kind for kind, advice in rows if re.search(lists_facts, advice)]
        replaced = (_selkie.SOURCE / "agent/api/page/advice.js").read_text()
        self.assertGreater(len(kinds), 10)
        self.assertEqual([kind for kind in kinds if f"'{kind}':" not in replaced], [])


if __name__ == "__main__":
    unittest.main()
