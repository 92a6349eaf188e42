"""The web UI in Chromium, on a site like one in a cloud: names and addresses that differ in one character, a program
without a name, long reasons, and more members than the reachability matrix has rows."""

import subprocess
import unittest

import _network

import _agents  # noqa: I100  _network adds its directory to the path
import _browser
import _page
from _agents import _selkie, until
from _credentials import write_secret

POOL = "gke-prod-europe-west1-default-pool-3f9a1c2e"
FIRST, SECOND = f"{POOL}-x7kq", f"{POOL}-m2zd"
SHORT_IP, LONG_IP = (f"ip-10-120-33-{number}.eu-west-1.compute.internal" for number in (17, 171))
MARKUP = '<img src=x onerror="document.title=1">'
PROGRAM = "10.120.33.172:7001"
HEALTH_PATH = "/internal/health/ready/with-the-database-and-the-message-queue/for-the-settlement-of-card-payments"
URL = "http://127.0.0.1:9746/"
LINES_OF_THE_LONGEST_ADDRESS = """{
    const text = document.querySelector('#table td[data-label=Address] div'), range = new Range();
    text.textContent = '200.200.200.200:65000';
    range.selectNodeContents(text);
    range.getClientRects().length;
}"""


def start(agents, name, host, *flags):
    flags += ("--join", "10.120.33.172") if agents.all else ()
    flags += "--cluster", "demo", "--key", agents.folder / "key", "--failed-after", "1m"
    return agents.start("--name", name, *flags, bind=f"10.120.33.{host}:7946")


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _network.run("ip", "link", "set", "lo", "up")
        _network.run("ip", "address", "add", "10.120.33.1/24", "dev", "lo")
        agents = cls.agents = cls.enterClassContext(_agents.Agents())
        key = write_secret(agents.folder / "key", _selkie.run("keygen")[1])
        cls.browser = cls.enterClassContext(_browser.Browser())
        zone_a, zone_b = ("--tag", "zone=europe-west1-a"), ("--tag", "zone=europe-west1-b")
        internal, external = (("--service", f"payments-api-{side}") for side in ("internal:8080", "external:8443"))
        election = "--election", "settlement quorum=1"
        cls.first = start(agents, FIRST, 172, "--http", "127.0.0.1:9746", *zone_a, *internal, *external, *election)
        failing = "--service", "payments-api-internal:8081 tag=canary tag=v2"
        failing += "--check", f"payments-api-internal=every=1s failures=1 http://10.120.33.173:8081{HEALTH_PATH}"
        cls.second = start(agents, SECOND, 173, *zone_b, "--tag", "team=card payments", *failing, *external)
        cls.short_ip = start(agents, SHORT_IP, 17, *zone_a, *internal)
        cls.long_ip = start(agents, LONG_IP, 171, *zone_b, *internal, "--tag", "maintenance-window=sun")
        cls.marked = start(agents, MARKUP, 30, "--tag", f"note={MARKUP}", "--kv", "off", *external)
        for number in range(7):
            start(agents, f"{POOL}-w{number}rk", 40 + number, *(zone_a, zone_b)[number % 2], "--kv", "off")
        command = [_selkie.BUILD / "examples" / "member", key, PROGRAM, "10.120.33.172:7946"]
        program = cls.enterClassContext(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        cls.addClassCleanup(program.kill)
        until(lambda: len(cls.first.members()) == 13, cls.first)
        with _page.registered_command(cls.short_ip, "ledger-export:7000", "--id", "nightly") as register:
            cls.first.until_prints("ledger-export +passing", "services")
            register.kill()
        cls.marked.run("drain", "--all", "--reason", MARKUP)

    def setUp(self):
        self.browser.open("about:blank")
        self.browser.resize(1280, 900)
        self.browser.open(URL)
        self.browser.wait_for_text("13\nalive", selector="#counts")
        self.browser.wait_for_text("ledger-export 0/1", selector="#service-grid")

    def tearDown(self):
        self.assertEqual((self.browser.value("document.images.length"), self.browser.errors), (0, []))

    def view(self, fragment, *parts):
        self.browser.open(f"{URL}#{fragment}")
        self.browser.wait_for_text(*parts, selector="#view")

    def go_back(self):
        self.browser.value("history.back()")

    def test_all_names_and_reasons_are_shown_in_full(self):
        browser = self.browser
        browser.check_widths("cloud")
        payload = f"{100 * 'step '}done"
        self.long_ip.run("event", "deploy", payload)
        self.view("view=events", f"event from {LONG_IP}", f"ledger-export:7000 on {SHORT_IP} is lost")
        browser.activate("#events button", "show all")
        browser.wait_for_text(payload, selector="#events")
        browser.activate("#events button", "others")
        self.assertGreater(len(browser.texts("#events li span:focus a")), 3)
        browser.check_widths("cloud-events")
        self.view("view=members", FIRST, SECOND, SHORT_IP, LONG_IP, PROGRAM, "10.120.33.173:7946")
        browser.check_widths("cloud-members")
        self.assertEqual(browser.texts("#table tbody .tag").count("team=card payments"), 1)
        self.assertEqual(browser.value(LINES_OF_THE_LONGEST_ADDRESS), 1)

    def test_a_finding_has_the_whole_name_of_a_member_that_has_left(self):
        name = f"{POOL}-gone"
        agent = start(self.agents, name, 50, "--service", "payments-api-for-the-reconciliation-of-refunds:80")
        self.browser.wait_for_text("reconciliation-of-refunds 1/1", selector="#service-grid")
        agent.run("leave")
        self.browser.activate("#summary a", name)
        self.browser.wait_for_text(name, "Left since", "its last agent has left", selector="#subject-banner")
        self.browser.wait_for_text("reconciliation-of-refunds", "member has left", selector="#instances")
        self.assertEqual(self.browser.texts("#instances a"), ["payments-api-for-the-reconciliation-of-refunds"])
        start(self.agents, name, 50).run("leave")  # which ends the finding

    def test_a_member_has_a_view_that_survives_a_reload_and_back(self):
        browser = self.browser
        self.assertEqual(browser.search("m2zd"), [SECOND])
        browser.activate("#table a", SECOND)
        for _ in range(2):
            browser.wait_for_text(SECOND, "Alive", "1 instance failing", selector="#subject-banner")
            version = self.second.json("info")["version"]
            browser.wait_for_text("10.120.33.173:7946", version, "team=card payments", selector="#facts")
            identity = "ID payments-api-internal:8081", "10.120.33.173:8081", "canary", "v2"
            browser.wait_for_text(f"{HEALTH_PATH}: connection refused", *identity, selector="#instances")
            browser.wait_for_text("joined", selector="#history")
            browser.check_widths("member")
            browser.reload()

        browser.activate("#instances a", "payments-api-internal")
        browser.wait_for_text("payments-api-internal", "3 of 4 in DNS", "1 failing", selector="#subject-banner")
        browser.wait_for_text(f"{HEALTH_PATH}: connection refused", "10.120.33.17:8080", selector="#instances")
        self.assertEqual(browser.texts("#instances a"), [SECOND, FIRST, SHORT_IP, LONG_IP])
        browser.check_widths("cloud-service")
        self.go_back()
        browser.wait_for_text(SECOND, selector="#subject")
        self.go_back()
        for _ in range(2):
            browser.wait_for_text("1 of", selector="#found")
            self.assertEqual(browser.texts("#table tbody th a"), [SECOND])
            browser.reload()

    def test_each_mention_of_a_member_opens_it_and_gets_the_focus_back(self):
        browser = self.browser
        self.long_ip.run("event", "mention")
        mentions = (
            ("", "#summary", SECOND, "connection refused"),
            ("", "#findings", MARKUP, f"in maintenance: {MARKUP}"),
            ("", "#headline", "ledger-export", SHORT_IP),
            ("service=ledger-export", "#omitted", SHORT_IP, "lost: its command failed"),
            ("view=elections", "#elections", FIRST, "settlement: leader"),
            ("view=events", "#events", LONG_IP, "zone=europe-west1-b"),
            ("view=members", "#table", PROGRAM, "a program with the library"),
            ("view=members", "#table", MARKUP, f"note={MARKUP}"),
        )
        for fragment, place, name, fact in mentions:
            self.view(fragment)
            browser.activate(f"{place} a", name)
            browser.wait_for_text(name, selector="#subject")
            browser.wait_for_text(fact, selector="#view")
            self.assertEqual(browser.value("document.images.length"), 0)
            self.go_back()
            until(lambda: name in "".join(browser.texts("a:focus")))

    def test_a_lost_instance_keeps_its_id(self):
        self.view(f"member={SHORT_IP}", "ID payments-api-internal:8080", "ID nightly", "10.120.33.17:7000")

    def test_a_link_to_a_program_without_a_name_does_not_open_a_later_one(self):
        self.view(f"member={PROGRAM}", "a program")
        self.assertIn("generation=", self.browser.value("location.hash"))
        self.view(f"member={PROGRAM}&generation=1", "does not know the member")

    def test_the_search_takes_several_terms(self):
        browser = self.browser
        searches = {
            "zone=europe-west1-b service=payments-api-internal": [SECOND, LONG_IP],
            "compute zone=europe-west1-a": [SHORT_IP],
            "10.120.33.17": [SHORT_IP],
            "canary": [SECOND],
            "tag=canary state=alive failing": [SECOND],
            "service=payments-api-external failing": [],
            "maintenance": [MARKUP],
            "team=card payments": [SECOND],
            "service=ledger-export": [SHORT_IP],
            "lost": [SHORT_IP],
            "nightly": [SHORT_IP],
            "canary lost": [],
        }
        for text, names in searches.items():
            self.assertEqual(browser.search(text), names, text)
        browser.activate("#tab-overview")
        browser.activate("#groups a", "no zone")
        until(lambda: {PROGRAM, MARKUP} <= set(browser.texts("#table tbody th a")))

    def test_the_menu_outlives_its_tag(self):
        self.long_ip.run("tags", "set", "rack=1")
        self.view("group=rack", "no rack")
        self.long_ip.run("tags", "delete", "rack")
        self.browser.wait_for_text("no zone", selector="#groups")
        self.assertEqual(self.browser.value("document.getElementById('group-by').value"), "zone")

    def run_test(self, *rules):
        self.addCleanup(_network.drop)
        _network.drop(*rules)
        self.view("view=network", "Run test")
        self.browser.activate("#test-reachability")

    def test_the_reachability_test_names_the_broken_pairs(self):
        browser = self.browser
        small_mtu = "ip saddr 10.120.33.173 ip daddr 10.120.33.171 ip length > 1230"
        self.run_test("ip saddr 10.120.33.17 ip daddr 10.120.33.171", small_mtu)
        lines = f"{SHORT_IP} does not reach {LONG_IP}.", f"{SECOND} loses full-size packets to {LONG_IP}."
        browser.wait_for_text(*lines, selector="#broken")
        browser.wait_for_text("zone=europe-west1-a", "%", selector="#matrix")
        printed = self.first.run("reachability", "--all")[1]
        self.assertIn(browser.text("#paths").rstrip("."), printed)
        self.assertIn(browser.texts("#mtu")[0], printed.replace("`", "").replace("\n", " "))
        browser.check_widths("cloud-paths")
        browser.activate("#broken a", LONG_IP)
        browser.wait_for_text(LONG_IP, selector="#subject")

    def test_the_reachability_test_names_the_direction_of_a_cut_towards_this_agent(self):
        self.run_test("ip saddr 10.120.33.17 ip daddr 10.120.33.172 udp dport 7946")
        self.browser.wait_for_text(f"{FIRST} receives nothing from {SHORT_IP}.", selector="#broken")
        self.assertNotIn("does not reach", self.browser.text("#broken"))


if __name__ == "__main__":
    _network.main()
