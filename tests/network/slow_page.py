"""The web UI in Chromium: during and after a network partition, with services and leaders, and with many members."""

import contextlib
import functools
import http.server
import json
import os
import pathlib
import queue
import threading
import time
import unittest

import _network

import _agents  # noqa: I100  _network adds its directory to the path
import _browser

PAGE = pathlib.Path(os.environ["SELKIE_BUILD_DIR"]) / "agent/joined_page.html"
MARKUP = '<img src=x onerror="document.title=1">'
ZONES = "abc"
NAMES = ("web", "db", "cache")
EXTRA_SERVICES = {"web": "checkout", "db": "search", "cache": "queue"}  # only in the first two zones


class Partition(unittest.TestCase):
    def test_the_summary_explains_a_partition(self):
        network = self.enterContext(_network.Network())
        for number, zone in enumerate(3 * ZONES, 1):
            host = network.add_host(f"10.0.0.{number}/24")
            name = f"{NAMES[(number - 1) // 3]}-{zone}"
            flags = ("--join", "10.0.0.1") if number > 1 else ()
            flags += ("--tag", f"zone={zone}", "--service", f"{name[:-2]}:80", "--propagation-every", "2s")
            flags += ("--election", "scheduler quorum=2") if name.startswith("web") else ()
            flags += "--cluster", "shop", "--service", "metrics:9100"
            flags += ("--service", f"{EXTRA_SERVICES[name[:-2]]}:81") if zone != "c" else ()
            network.start_member(host, "--http", "127.0.0.1:9746", *flags, name=name)
        network.agree("all joined")
        parts = network.members[2::3], [member for i, member in enumerate(network.members) if i % 3 != 2]
        larger, smaller = (self.enterContext(_browser.Browser(part[0].namespace)) for part in reversed(parts))
        for browser in (larger, smaller):
            browser.open("http://127.0.0.1:9746/")
            browser.wait_for_text("Healthy: all 9 members are alive. The live members agree on the member list.")

        network.members[4].run("drain", "search")
        network.divide(*parts)
        larger.wait_for_text("All 3 members with zone=c failed together", "possible network partition")
        larger.wait_for_text("3 members failed", "is the leader of scheduler", selector="#incidents")
        larger.wait_for_text("web 2/3", "db 2/3", "cache 2/3", selector="#service-grid")
        _agents.until(lambda: "no leader" not in larger.text("#summary") and not larger.texts("#groups .suspect"))
        larger.check_widths("partition")
        larger.resize(1280, larger.value("Math.ceil(document.body.getBoundingClientRect().bottom)"))
        larger.screenshot("page")
        larger.open("http://127.0.0.1:9746/#view=network")
        larger.wait_for_text("reached a sample of 5 members", selector="#propagation")
        width = "parseInt(document.querySelector('#views .bar')?.style.width)"
        _agents.until(lambda: larger.value(width) == 66)
        larger.activate("#tab-overview")
        smaller.wait_for_text("Only 3 of 9 members are alive", "minority side")
        smaller.check_widths("smaller-part")

        network.filter()
        network.members[4].run("undrain", "search")
        for browser in (larger, smaller):
            browser.wait_for_text("Healthy: all 9 members are alive. The live members agree on the member list.")
            browser.wait_for_text("9\nalive", "0\nfailed", selector="#counts")
            self.assertEqual(browser.errors, [])
        larger.check_widths("healed")

        network.divide(network.members[0::3], network.members[2::3])
        larger.wait_for_text("All members are alive, but all 3 members with zone=c are unreachable from this agent")
        larger.activate("#summary a", "Test the paths")
        larger.activate("#test-reachability")
        larger.wait_for_text("These did not: the 3 members with zone=c", selector="#reached")
        larger.wait_for_text("3 of 9 members reach all others.", selector="#paths")
        larger.check_widths("paths")


class Services(unittest.TestCase):
    def test_the_ui_shows_services_and_leaders(self):
        _network.run("ip", "link", "set", "lo", "up")
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        check = agents.folder / "check"
        check.write_text(f"#!/bin/sh\n! cat {agents.folder}/complaint\n")
        check.chmod(0o755)

        def start(name, *flags, **options):
            return agents.start("--name", name, "--tag", f"role={name[:-2]}", "--check-every", "1s", *flags, **options)

        web, db = ("--service", "web:8080"), ("--service", "db:5432", "--election", "db quorum=2 service=db")
        first = start("web-1", "--http", "127.0.0.1:0", "--election", "cron quorum=1", "--tag", "a=rare", *web)
        start("web-2", *web, "--check", f"web={check}", "--service", "cache:6379", join=first)
        third = start("web-3", "--service", "web:8081 tag=canary", join=first)
        databases = [start(f"db-{number}", *db, join=first) for number in (1, 2)]
        browser.open(f"http://{first.json('info')['http']}/")
        browser.wait_for_text("Healthy: all 5 members are alive")
        browser.wait_for_text("cache 1/1", "db 2/2", "web 3/3", selector="#service-grid")
        browser.wait_for_text("web-1 is the leader of cron", "is the leader of db", selector="#incidents")
        browser.wait_for_text("role=db", "role=web", selector="#groups")
        browser.check_widths("services")

        (agents.folder / "complaint").write_text("password=SECRET")
        third.run("drain", "--all", "--reason", f"kernel update {MARKUP}")
        for agent in databases:
            agent.run("drain", "db")
        browser.wait_for_text("db has no instance in use: 2 draining.", "The election db has no leader")
        browser.wait_for_text("web is failing its health checks on web-2")
        _agents.until(lambda: browser.texts("#service-grid .chip") == ["db 0/2", "web 1/3", "cache 1/1"])
        self.assertEqual(browser.value("document.title"), "db down, no leader · selkie")
        browser.check_widths("services-broken")
        browser.activate("#service-grid a", "web")
        browser.wait_for_text("failing: ", "code 1", f"in maintenance: kernel update {MARKUP}", selector="#omitted")
        self.assertNotIn("SECRET", browser.text("#view"))

        browser.resize(390, 844)
        browser.activate("#tab-members")
        browser.wait_for_text("web-3", selector="#table")
        labels = "[...document.querySelectorAll('#table td')].map((cell) => getComputedStyle(cell, '::before').content)"
        self.assertEqual(browser.value(labels)[:3], ['"State"', '"Since"', '"RTT"'])
        self.check_hidden_tab(browser, first)
        self.assertEqual((browser.value("document.images.length"), browser.errors), (0, []))

    def check_hidden_tab(self, browser, agent):
        """A hidden tab has no stream, and catches up when it is shown. A headless browser hides no tab by itself."""
        set_hidden = """Object.defineProperty(document, 'hidden', {value: %s, configurable: true});
            document.dispatchEvent(new Event('visibilitychange'))"""
        browser.activate("#tab-events")
        browser.value(set_hidden % "true")
        agent.run("event", "meanwhile")
        agent.run("drain", "web")
        _agents.until(lambda: "2 services down" in browser.value("document.title"))
        self.assertNotIn("meanwhile", browser.text("#events"))
        browser.value(set_hidden % "false")
        browser.wait_for_text("meanwhile", selector="#events")


class Mock(http.server.ThreadingHTTPServer):
    """The API of an agent that knows many members."""

    daemon_threads = True

    def __init__(self, members):
        super().__init__(("127.0.0.1", 0), Handler)
        self.members = [self.describe(number) for number in range(members)]
        self.other_view = None  # the zone whose members report a different view
        self.events = queue.Queue()
        self.started = time.monotonic()

    def describe(self, number):
        return {
            "name": f"web-{number}",
            "address": f"10.0.{number // 250}.{number % 250 + 1}:7946",
            "status": "alive",
            "tags": {"zone": ZONES[number % 3], "role": "web"},
            "services": [{"name": "web", "id": "web:80", "port": 80, "state": "passing"}],
            "self": number == 0,
            "rtt_s": 0.001 if number else None,
            "suspected_by": None,
            "confirmed_by": [],
            "since": now(),
            "generation": 1,
        }

    def describe_agent(self):
        counts = {0.005: 0, 0.01: 300, 0.025: 400, 0.05: 289, 2.5: 10, None: 1}
        propagation = {
            "every_s": 60,
            "buckets": [{"up_to_s": limit, "count": count} for limit, count in counts.items()],
            "latest": {"count": 5, "slowest_s": 0.042, "age_s": 20},
        }
        states = [member["status"] for member in self.members]
        members = {state: states.count(state) for state in ("alive", "suspect", "failed", "left")}
        about = {"cluster": "mock", "impairment": 0, "members": members, "propagation": propagation}
        about |= {"uptime_s": time.monotonic() - self.started, "dns": [], "dns_domain": "selkie"}
        return {**self.members[0], **about}

    def describe_finding(self):
        failed = sum(member["status"] == "failed" for member in self.members)
        if failed:
            return {"kind": "member-failed", "severity": "warning", "text": f"{failed} of the members failed."}
        return {"kind": "healthy", "severity": "ok", "text": f"Healthy: all {len(self.members)} members are alive."}

    def describe_status(self):
        lost = sum(member["status"] == "failed" for member in self.members)
        counts = dict.fromkeys(("starting", "failing", "in_other_role", "draining"), 0)
        counts |= {"lost": lost, "passing": len(self.members) - lost, "dns_returned": len(self.members) - lost}
        web = {"name": "web", "severity": "warning" if lost else "ok", **counts}
        return {"findings": [self.describe_finding()], "services": [web], "elections": []}

    def describe_view(self, member):
        return {"address": member["address"], "view": "2" if member["tags"]["zone"] == self.other_view else "1"}

    def describe_paths(self, member):
        """No member of the first zone reaches one of the last."""
        missed = self.members[2::3] if member["tags"]["zone"] == ZONES[0] else []
        misses = [other["address"] for other in missed]
        return {"name": member["name"], "address": member["address"], "answered": True, "misses": misses}

    def list_lost(self):
        failed = [member for member in self.members if member["status"] == "failed"]
        lost = {"name": "web", "id": "web:80", "state": "lost", "cause": "member-failed"}
        return [{**lost, "member": member["name"], "member_address": member["address"]} for member in failed[:200]]

    def fail(self, numbers):
        for number in numbers:
            member = self.members[number]
            member.update(status="failed", since=now(), suspected_by=self.members[0]["address"])
            self.events.put((number, {"time": now(), "kind": "member-failed", "member": member}))


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        path = self.path.partition("?")[0]
        if path == "/v1/events":
            self.send_events()
        elif self.path == "/v1/reachability?from=all":
            time.sleep(len(self.server.members) / 100)  # like an agent waiting for an unresponsive member
            paths = [self.server.describe_paths(member) for member in self.server.members]
            self.answer("application/json", json.dumps({"members": paths}).encode())
        elif path == "/":
            self.answer("text/html", PAGE.read_bytes())
        else:
            members = self.server.members
            if self.path.startswith("/v1/members?status=failed"):
                members = [member for member in members if member["status"] == "failed"]
            answers = {
                "/v1/members": {"members": members},
                "/v1/agent": self.server.describe_agent(),
                "/v1/services": {"lost": self.server.list_lost(), "services": []},
                "/v1/status": self.server.describe_status(),
                "/v1/elections": {"elections": []},
                "/v1/reachability": {"members": [{**member, "reachable": True} for member in members[1:]]},
                "/v1/versions": {"members": [{"version": "0.9.0", **member} for member in members]},
                "/v1/views": {"members": [self.server.describe_view(member) for member in members]},
            }
            self.answer("application/json", json.dumps(answers[path]).encode())

    def answer(self, kind, content):
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def send_events(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        with contextlib.suppress(ConnectionError):  # the browser exited
            while True:
                self.wfile.write(self.next_event())

    def next_event(self):
        try:
            number, event = self.server.events.get(timeout=10)
        except queue.Empty:
            return b"event: heartbeat\ndata: {}\n\n"
        return f"id: 1-{number}\ndata: {json.dumps(event)}\n\n".encode()


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime())


class Large(unittest.TestCase):
    def open(self, members):
        _network.run("ip", "link", "set", "lo", "up")
        mock = self.enterContext(Mock(members))
        threading.Thread(target=functools.partial(mock.serve_forever, 0.1), daemon=True).start()
        self.addCleanup(mock.shutdown)
        browser = self.enterContext(_browser.Browser())
        browser.open(f"http://127.0.0.1:{mock.server_port}/")
        browser.wait_for_text(f"Healthy: all {members} members are alive. The live members agree on the member list.")
        return mock, browser

    def assert_fits_one_screen(self, browser):
        browser.resize(1280, 720)
        self.assertEqual(browser.value("document.documentElement.scrollHeight"), 720)

    def test_a_third_of_1000_members_fails(self):
        mock, browser = self.open(1000)
        self.assertEqual(browser.value("document.querySelectorAll('#groups .dots i').length"), 1000)
        self.assert_fits_one_screen(browser)
        browser.open(f"http://127.0.0.1:{mock.server_port}/#view=network")
        browser.activate("#test-reachability")
        browser.wait_for_text("666 of 1000 members reach all others.", selector="#paths")
        browser.wait_for_text("zone=a", "all", "none", selector="#matrix")
        browser.wait_for_text("334 members with zone=a do not reach the 333 members with zone=c", selector="#broken")
        browser.wait_for_text("within 42 ms", "p50 up to 25 ms", "p99 up to 2.5 s", selector="#propagation")
        browser.wait_for_text("more than 2.5 s: 1", selector="#latency")
        browser.check_widths("thousand")
        browser.activate("#tab-overview")
        mock.fail([2])
        browser.wait_for_text("1 of the members failed")
        browser.wait_for_text("web-2 failed", "suspected by web-0", selector="#incidents")
        mock.fail(range(5, 1000, 3))
        browser.wait_for_text("333 of the members failed")
        browser.wait_for_text("members failed", selector="#incidents")  # one or two lines: they came within seconds
        browser.wait_for_text("web 667/1000", selector="#service-grid")
        self.assert_fits_one_screen(browser)
        browser.check_widths("thousand-outage")
        browser.type("#search", "web-99")
        browser.wait_for_text("1 of 1,000 members", selector="#found")
        self.assertEqual(browser.errors, [])

    def test_versions_are_sorted_by_their_numbers(self):
        mock, browser = self.open(3)
        mock.members[0]["version"], mock.members[1]["version"] = "0.10.0", "0.9.1"
        browser.activate("#tab-members")
        browser.wait_for_text("0.9.0", "0.9.1", "0.10.0", selector="#table")
        browser.activate("#table thead button", "Version")
        self.assertRegex(browser.text("#table"), r"(?s)0\.9\.0.*0\.9\.1.*0\.10\.0")

    def test_a_third_of_100_members_disagrees(self):
        mock, browser = self.open(100)
        mock.other_view = "b"
        browser.wait_for_text("All 33 members with zone=b see a different member list from this agent")
        browser.activate("#summary a", "Test the paths")
        browser.wait_for_text("All 33 members with zone=b see a different member list", selector="#convergence")
        browser.check_widths("disagreement")
        browser.activate("#tab-overview")
        mock.other_view = None
        browser.wait_for_text("Healthy: all 100 members are alive. The live members agree on the member list.")
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    _network.main()
