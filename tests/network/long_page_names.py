"""The web UI in Chromium, on a site like one in a cloud: names and addresses that differ in one character, a program
without a name, long reasons, and more members than the reachability matrix has rows."""

import subprocess
import unittest

import _network

import _agents  # noqa: I100  _network adds its directory to the path
import _browser
from _agents import _selkie, until
from _credentials import write_secret

POOL = "gke-prod-europe-west1-default-pool-3f9a1c2e"
FIRST, SECOND = f"{POOL}-x7kq", f"{POOL}-m2zd"
SHORT_IP, LONG_IP = (f"ip-10-120-33-{number}.eu-west-1.compute.internal" for number in (17, 171))
MARKUP = '<img src=x onerror="document.title=1">'
PROGRAM = "10.120.33.172:7001"
HEALTH_PATH = "/internal/health/ready/with-the-database-and-the-message-queue/for-the-settlement-of-card-payments"
URL = "http://127.0.0.1:9746/"
FOCUSED = "document.activeElement.textContent"
LINES_OF_THE_LONGEST_ADDRESS = """{
    const text = document.querySelector('#table td[data-label=Address] span');
    text.textContent = '200.200.200.200:65000';
    text.getClientRects().length;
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
        command = [_selkie.SELKIE, "register", "--socket", cls.short_ip.socket, "ledger-export:7000"]
        command += "--id", "nightly", "--", "cat"
        with subprocess.Popen(command, stdin=subprocess.PIPE) as register:
            cls.first.until_prints("ledger-export +passing", "services")
            register.kill()
        cls.marked.run("drain", "--all", "--reason", MARKUP)

    def setUp(self):
        self.browser.open("about:blank")
        self.browser.resize(1280, 900)
        self.browser.open(URL)
        self.browser.wait_for_text("13\nalive", selector="#counts")
        self.browser.wait_for_text("ledger-export: 0 of 1", "connection refused", selector="#services")

    def tearDown(self):
        self.assertEqual((self.browser.value("document.images.length"), self.browser.errors), (0, []))

    def go_back(self):
        self.browser.value("history.back()")

    def test_all_names_and_reasons_are_shown_in_full(self):
        browser = self.browser
        payload = f"{100 * 'step '}done"
        for name in "build", "test", "stage", "deploy":  # enough for "Show older"
            self.long_ip.run("event", name, payload if name == "deploy" else "v42")
        browser.wait_for_text(FIRST, SECOND, SHORT_IP, LONG_IP, PROGRAM, "10.120.33.173:7946", selector="#table")
        browser.wait_for_text("payments-api-internal: 3 of 4", HEALTH_PATH, SECOND, selector="#services")
        browser.wait_for_text(f"event from {LONG_IP}", selector="#events")
        browser.check_widths("cloud")
        browser.activate("#events button", "show all")
        browser.wait_for_text(payload, selector="#events")
        browser.activate("#older")
        self.assertEqual(browser.value("document.activeElement.parentElement.id"), "events")
        browser.wait_for_text(f"ledger-export on {SHORT_IP} is lost", selector="#events")
        browser.activate("#events button", "others")
        self.assertGreater(len(browser.texts("#events li span:focus a")), 1)
        self.assertEqual(browser.texts("#table tbody .tag").count("team=card payments"), 1)
        self.assertEqual(browser.value(LINES_OF_THE_LONGEST_ADDRESS), 1)

    def test_a_finding_has_the_whole_name_of_a_member_that_has_left(self):
        name = f"{POOL}-gone"
        agent = start(self.agents, name, 50, "--service", "payments-api-for-the-reconciliation-of-refunds:80")
        self.browser.wait_for_text("reconciliation-of-refunds: 1 of 1", selector="#services")
        agent.run("leave")
        self.browser.activate("#summary a", name)
        self.browser.wait_for_text(name, "Left since", "its last agent has left", selector="#subject-banner")
        self.browser.wait_for_text("reconciliation-of-refunds", "member left", selector="#instances")
        self.assertEqual(self.browser.texts("#instances a"), [])  # the service has no view any more

    def test_a_member_has_a_view_that_survives_a_reload_and_back(self):
        browser = self.browser
        self.assertEqual(browser.search("m2zd"), [SECOND])
        browser.activate("#table a", SECOND)
        for _ in range(2):
            browser.wait_for_text(SECOND, "Alive", "1 failing", selector="#subject-banner")
            version = self.second.json("info")["version"]
            browser.wait_for_text("10.120.33.173:7946", version, "team=card payments", selector="#facts")
            identity = "ID payments-api-internal:8081", "address 10.120.33.173:8081", "canary", "v2"
            browser.wait_for_text(f"{HEALTH_PATH}: connection refused", *identity, selector="#instances")
            browser.wait_for_text("Joined", selector="#history")
            browser.check_widths("member")
            browser.reload()
        self.assertEqual(browser.value("document.getElementById('back').hash"), "#search=m2zd")

        browser.activate("#instances a", "payments-api-internal")
        browser.wait_for_text("payments-api-internal", "3 of 4 instances in use; 1 failing", selector="#subject-banner")
        browser.wait_for_text(f"{HEALTH_PATH}: connection refused", "10.120.33.17:8080", selector="#instances")
        self.assertEqual(browser.texts("#instances a"), [SECOND, FIRST, SHORT_IP, LONG_IP])
        browser.check_widths("service")
        self.go_back()
        browser.wait_for_text(SECOND, selector="#subject")
        self.go_back()
        for _ in range(2):
            browser.wait_for_text("1 of", selector="#found")
            self.assertEqual(browser.texts("#table tbody th a"), [SECOND])
            browser.reload()

    def test_each_mention_of_a_member_opens_it(self):
        browser = self.browser
        self.long_ip.run("event", "mention")
        mentions = {
            "#about": (FIRST, "leads settlement"),
            "#summary": (SECOND, "connection refused"),
            "#services .problems": (SHORT_IP, "lost: its command failed"),
            "#services .dots": (LONG_IP, "10.120.33.171:8080"),
            "#elections": (FIRST, "this agent"),
            "#events": (LONG_IP, "zone=europe-west1-b"),
            "#groups .dots": (PROGRAM, "Alive"),
            "#findings": (MARKUP, f"in maintenance: {MARKUP}"),
            "#table": (MARKUP, f"note={MARKUP}"),
            "#headline": ("ledger-export", SHORT_IP),
        }
        for place, (name, fact) in mentions.items():
            browser.activate(f"{place} a", name)
            browser.wait_for_text(name, selector="#subject")
            browser.wait_for_text(fact, selector="#detail")
            self.assertEqual(browser.value("document.images.length"), 0)
            self.go_back()
            browser.wait_for_text("All members", selector="main")
            self.assertIn(name, "".join(browser.texts("a:focus")))

    def test_a_lost_instance_keeps_its_id(self):
        self.browser.open(f"{URL}#member={SHORT_IP}")
        identities = "ID payments-api-internal:8080", "ID nightly", "address 10.120.33.17:7000"
        self.browser.wait_for_text(*identities, selector="#instances")

    def test_an_address_of_nothing_says_so(self):
        for fragment in "member=10.120.33.99:7946", "service=%3Cimg%20src=x%3E", "member=nobody":
            self.browser.open(f"{URL}#{fragment}")
            self.browser.wait_for_text(f"does not know the {fragment.partition('=')[0]}", selector="#detail")
        self.browser.errors = [error for error in self.browser.errors if "status of 404" not in str(error)]

    def test_the_search_takes_several_terms(self):
        browser = self.browser
        searches = {
            "zone=europe-west1-b service=payments-api-internal": [SECOND, LONG_IP],
            "compute zone=europe-west1-a": [SHORT_IP],
            "canary": [SECOND],
            "tag=canary state=alive failing": [SECOND],
            "maintenance": [MARKUP],
            "team=card payments": [SECOND],
            "service=ledger-export": [SHORT_IP],
            "lost": [SHORT_IP],
            "nightly": [SHORT_IP],
            "canary lost": [],
        }
        for text, names in searches.items():
            self.assertEqual(browser.search(text), names, text)
        browser.activate("#groups button", "no zone")
        self.assertEqual(browser.texts("#table tbody th a")[:2], [PROGRAM, MARKUP])

    def test_the_focus_follows_a_row_and_the_menu_outlives_its_tag(self):
        browser = self.browser
        self.long_ip.run("tags", "set", "rack=1")
        browser.wait_for_text("rack", selector="#group-by")
        browser.focus("#group-by")
        browser.value("document.activeElement.value = 'rack'; document.activeElement.onchange()")
        browser.wait_for_text("no rack", selector="#groups")
        browser.activate("#table thead button", "Tags")
        browser.focus("#table a", LONG_IP)
        row = "document.activeElement.closest('tr')?.rowIndex"
        before = browser.value(row)
        self.long_ip.run("tags", "set", "zone=a")
        until(lambda: browser.value(row) != before)
        self.assertEqual(browser.value(FOCUSED), LONG_IP)
        self.long_ip.run("tags", "delete", "rack")
        browser.wait_for_text("no zone", selector="#groups")
        self.assertEqual(browser.value("document.getElementById('group-by').value"), "zone")
        self.long_ip.run("tags", "set", "zone=europe-west1-b")
        until(lambda: "zone=a" not in browser.text("#table"))

    def test_the_reachability_test_names_the_broken_pairs(self):
        browser = self.browser
        self.addCleanup(_network.drop)
        _network.drop("ip saddr 10.120.33.17 ip daddr 10.120.33.171")
        browser.activate("#test-reachability")
        browser.wait_for_text(f"{SHORT_IP} cannot reach {LONG_IP}.", selector="#broken")
        browser.wait_for_text("zone=europe-west1-a", "%", selector="#matrix")
        browser.check_widths("cloud-paths")
        browser.activate("#broken a", LONG_IP)
        browser.wait_for_text(LONG_IP, selector="#subject")


if __name__ == "__main__":
    _network.main()
