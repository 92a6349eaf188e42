"""The web UI's list of events, in Chromium."""

import json
import signal
import time
import unittest

import _agents
import _jobs
import _loopback
import _page
from _agents import until
from _page import MARKUP, SET_HIDDEN

ADD_FAILURES = r"""const realFetch = fetch, member = {name: 'web-2', address: '127.0.0.9:7946', status: 'alive'};
    const frames = Array.from({length: 9000}, (_, i) => `id: 1-${i}\ndata: ${JSON.stringify(
        {time: new Date(), kind: 'service-failing', member, service: {name: 'flood', id: `flood:${i}`}})}\n\n`);
    fetch = async (url, options) =>
        url.includes('v1/events') ? new Response(frames.join('')) : realFetch(url, options)"""


class Events(_page.Case):
    def test_failures_and_crashes_survive_a_flood_of_service_events_and_a_reload(self):
        browser = self.browser
        first = self.start("web-1", is_patient=False)
        second, third = (self.start(name, is_patient=False) for name in ("web-2", "web-3"))
        self.view("view=events", "web-3")
        third.signal(signal.SIGKILL)
        browser.wait_for_text("web-3 failed", selector="#events")
        browser.open("about:blank")
        first.run("register", "broken:1", "--check", "tcp", "--check-failures", "1", "--check-grace", "0")
        first.until_prints("broken +failing", "services")
        for agent, name in (first, "local"), (second, "remote"):
            with _page.registered_command(agent, f"{name}:80") as command:
                first.until_prints(f"{name} +passing", "services")
                command.kill()
            first.until_prints(f"{name} +lost", "services")
            agent.run("register", f"{name}:80")  # which ends the loss
        until(lambda: not first.json("services", "--state", "lost")["lost"], first)
        for port in range(1, 1101):  # more than the history keeps of one kind
            self.assertEqual(_agents.request(first, "POST", "register", {"service": f"flood:{port}"})[0], 200)
        until(lambda: first.run("monitor", "--last", "1000", "service-passing")[1].count("flood") == 1000, first)
        second.run("deregister", "remote")
        crashes = [f"{name} is lost\nits command failed" for name in ("local:80 on web-1", "remote:80 on web-2")]
        self.view("view=events", "web-3 failed", *crashes, "remote:80 on web-2 is removed", selector="#events")
        browser.wait_for_text("broken:1 on web-1 is failing", selector="#events")
        printed = first.run("monitor", "--json", "--last", "9", "service-removed", "member-failed")[1].splitlines()
        causes = [json.loads(line).get("cause") for line in printed]
        self.assertEqual(causes, [None, "command-failed", "command-failed", None])

    def test_service_events_displace_no_other_event_in_an_open_page(self):
        browser, first = self.browser, self.start("web-1")
        first.run("event", "before")
        self.view("view=events", "before", selector="#events")
        browser.value(SET_HIDDEN % "true")
        browser.value(f"{ADD_FAILURES}; {SET_HIDDEN % 'false'}")  # which opens a new stream
        browser.wait_for_text("instances of flood are failing", "before", "This agent started", selector="#events")

    def test_the_agents_own_stop_and_start_are_marked(self):
        browser, election = self.browser, ("--election", "cron quorum=1")
        seed = self.agents.start("--name", "db-1", *election, *_jobs.PATIENT)
        until(lambda: seed.leader_of("cron"), seed)
        flags = "--name", "web-1", "--http", _loopback.member_address(), *_jobs.PATIENT
        address = _loopback.member_address()
        self.agents.start("--name", "db-2", *election, *_jobs.PATIENT, join=seed)
        agent = self.agents.start(*flags, *election, bind=address, join=seed)
        self.url = f"http://{agent.json('info')['http']}/"
        self.view("view=events", "db-1 is the leader of cron", "This agent started")
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        browser.wait_for_text("This agent began to stop", selector="#events")
        self.assertEqual(seed.leader_of("cron")["name"], "db-1")
        self.assertIn("there is no leader", agent.text())  # which its handlers have to hear
        self.agents.start(*flags, *election, bind=address, join=seed)
        until(lambda: browser.text("#events").count("This agent started") == 2)
        until(lambda: browser.text("#events").count("db-1 is the leader") == 2)
        self.assertNotRegex(browser.text("#events"), "No leader|joined")
        self.assertIn("found by this agent", browser.text("#events"))

    def test_a_slow_refresh_is_no_start_of_the_agent(self):
        browser, agent = self.browser, self.start("first")
        self.view("view=events", "This agent started")
        browser.hold("v1/members")
        agent.run("tags", "set", "rack=1")
        browser.wait_until_holding()
        time.sleep(min(agent.json("info")["uptime_s"], 5))  # the refresh takes as long as the agent had run before it
        browser.release()
        browser.hold("v1/agent")
        browser.wait_until_holding()  # the next refresh has begun
        browser.release()
        agent.run("event", "after")
        browser.wait_for_text("after", selector="#events")
        self.assertEqual(browser.text("#events").count("This agent started"), 1)

    def test_the_stream_resumes_after_its_last_event(self):
        browser, first = self.browser, self.start("first")
        first.run("event", "before", MARKUP)
        self.view("view=events", f"before: {MARKUP}")
        browser.value(SET_HIDDEN % "true")
        for number in range(60):
            _agents.request(first, "POST", "event", {"name": f"step-{number}."})
        browser.value(SET_HIDDEN % "false")
        browser.wait_for_text("step-59.", selector="#events")
        browser.activate("#more-events")
        self.assertEqual(browser.value("document.activeElement.parentElement.id"), "events")
        self.assertEqual([browser.text("#events").count(text) for text in ("step-", "before")], [60, 1])

    def test_a_restart_of_the_agent_begins_no_failure_and_no_drain(self):
        browser = self.browser
        fails = "--service", "web:1", "--check", "web=failures=1 grace=0 tcp:1"
        seed = self.agents.start("--name", "db-1", "--service", "db:1", *_jobs.PATIENT)
        flags = "--name", "web-1", "--http", _loopback.member_address(), *fails, *_jobs.PATIENT
        address = _loopback.member_address()
        agent = self.agents.start(*flags, bind=address, join=seed)
        self.url = f"http://{agent.json('info')['http']}/"
        seed.run("drain", "db")
        lines = "web:1 on web-1 is failing", "db:1 on db-1 is draining"
        self.view("view=events", *lines)
        for number, stop in enumerate((signal.SIGKILL, signal.SIGTERM)):
            agent.signal(stop)
            agent.exit_code()
            agent = self.agents.start(*flags, bind=address, join=seed)
            agent.until_prints("(?s)db +draining.*web +failing", "services")
            agent.run("event", f"restart-{number}")
            text = self.view("view=events", f"restart-{number}")
            self.assertEqual([text.count(line) for line in lines], [1, 1], text)
        self.view("service=db", "since at least", selector="#omitted")
        self.view("member=db-1", "Alive since at least")
        self.view("view=members", "≥", selector="#table")
        self.assertEqual(browser.text("#tab-events .badge").split()[0], "1")


if __name__ == "__main__":
    unittest.main()
