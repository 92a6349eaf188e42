"""The web UI's views of services, in Chromium, compared with DNS."""

import signal
import unittest

import _agents
import _dns
import _page
from _agents import until
from _page import MARKUP

FAILS = "--check", "tcp", "--check-failures", "1", "--check-grace", "0"
FALSIFY_LOSSES = """const realFetch = fetch;
    const fields = {weight: {tag: 'img', attributes: {}, children: []}, dns_since: 'no time'};
    fetch = async (url, options) => {
        const response = await realFetch(url, options);
        if (!url.includes('v1/services')) return response;
        const answer = await response.json();
        return Response.json({...answer, lost: answer.lost.map((loss) => ({...loss, ...fields}))});
    }"""


class Services(_page.Case):
    def ask_ports(self, name):
        with _dns.tcp(self.first.json("info")["dns"][0]) as client:
            client.sendall(_dns.framed(_dns.question(name, _dns.SRV)))
            return sorted(port for port, _ in _dns.values(_dns.receive(client)))

    def assert_agrees_with_dns(self, service, ports, total):
        """The list, the service's view and its rows all have what DNS returns."""
        until(lambda: self.ask_ports(f"{service}.service.example") == ports, self.first)
        self.view(f"service={service}", f"{len(ports)} of {total} in DNS as {service}.service.example")

        def list_shown():
            return sorted(int(text.rpartition(":")[2]) for text in self.browser.texts("#returned .endpoint"))

        until(lambda: list_shown() == ports and len(self.browser.texts("#instances .endpoint")) == total)
        self.view(f"search=service%3D{service}", f"{len(ports)} of {total}", selector="#services")

    def test_the_page_has_the_instances_that_dns_returns(self):
        first = self.start("web-1", "--dns", "127.0.0.1:0", "--dns-domain", "example", "--dns-fail-open", "api")
        second = self.start("web-2")
        for agent, port in (first, 1), (second, 2):
            agent.run("register", f"api:{port}", *FAILS)
        self.assert_agrees_with_dns("api", [1, 2], 2)
        self.view("service=api", "DNS still hands out some", "DNS falls back to it", "connection refused")

        second.run("register", "api:3")
        self.assert_agrees_with_dns("api", [3], 3)
        second.run("drain", "api:3")
        first.run("register", "api:4", "--strict", "--check-ttl", "1h")
        self.assert_agrees_with_dns("api", [], 4)
        self.view("service=api", "draining", "selkie undrain api:3", "starting", "strict", selector="#omitted")
        self.assertEqual(sum("since" in note for note in self.browser.texts("#omitted small")), 4)
        self.wait_for_mark("#subject-banner", "failed")

        first.run("register", "node.exporter:9100")
        self.view("service=node.exporter", "0 of 1 in DNS", "DNS cannot express the name")

    def test_the_instances_that_dns_keeps_in_a_gossip_cut_count_as_in_dns(self):
        first = self.start("reader", "--dns", "127.0.0.1:0", "--dns-domain", "example", is_patient=False)
        self.start("witness", is_patient=False)
        servers = [self.start(f"web-{port}", "--service", f"web:{port}", is_patient=False) for port in (1, 2)]
        self.assert_agrees_with_dns("web", [1, 2], 2)
        for server in servers:
            server.signal(signal.SIGSTOP)
        until(lambda: list(first.members().values()).count("failed") == 2, first)
        self.view("service=web", "2 lost", "DNS keeps it")
        self.assert_agrees_with_dns("web", [1, 2], 2)

    def test_a_service_has_weights_metadata_checks_and_a_history(self):
        browser = self.browser
        first = self.start("web-1", "--service", "web:80", is_patient=False)
        second = self.start("web-2", is_patient=False)
        details = "--id", "canary", "--weight", "7", "--meta", f"note={MARKUP}", "--service-tag", "v2"
        second.run("register", "web:1", *details, *FAILS)
        self.view("view=services", "web", "degraded", "1 of 2", "1 failing, 1 passing", selector="#services")
        self.wait_for_badge("services", "1")
        browser.activate("#services a", "web")
        expected = "web-2", "connection refused", "ID canary", "7", f"note={MARKUP}", "v2", "tcp check", "critical"
        browser.wait_for_text(*expected, selector="#omitted")
        browser.wait_for_text("web:1 on web-2 is failing", selector="#history")
        browser.wait_for_text("has no DNS server", selector="#facts")
        browser.check_widths("service")
        second.signal(signal.SIGKILL)
        browser.wait_for_text("lost: its member failed", "ID canary", selector="#omitted")
        browser.wait_for_text("web-2 failed", selector="#history")
        _, *command = browser.text("#subject-banner .command").split()
        self.assertEqual(first.run(*command)[0], 0)
        browser.reload()
        browser.wait_for_text("1 of 1 in DNS", selector="#subject-state")

    def test_json_that_looks_like_an_element_stays_text(self):
        agent = self.start("web-1")
        with _page.registered_command(agent, "web:80") as command:
            agent.until_prints("web +passing", "services")
            command.kill()
        self.view("service=web", "its command failed", "since", selector="#omitted")
        self.browser.value(FALSIFY_LOSSES)
        until(lambda: "since" not in self.browser.text("#omitted") or self.browser.errors)
        self.assertIn("[object Object]", self.browser.text("#omitted"))

    def test_a_pair_of_databases_has_a_warning_only_while_a_role_is_missing(self):
        folder = self.agents.folder
        for name, role in ("host1", "primary"), ("host2", "replica"):
            (folder / f"{name}.{role}").touch()
            flags = [f"--service=db:5432 id=db-{tag} tag={tag} strict" for tag in ("primary", "replica")]
            check = f"sh -c 'test -e {folder}/{name}.$SELKIE_SERVICE_TAGS'"
            self.start(name, *flags, "--check", f"db=every=1s timeout=100s failures=1 {check}")
        self.view("service=db", "2 of 4 in DNS", "2 in another role, 2 passing", "its server is in another role")
        self.wait_for_mark("#subject-banner", "alive")
        self.assertNotIn("failing", self.view("view=members", "db-primary", selector="#table"))
        (folder / "host1.primary").unlink()
        self.view("view=services", "the tag primary", "degraded")

    def test_each_instance_has_its_own_reason(self):
        browser = self.browser
        self.start("first")
        flags = ["--service", "db:1 id=db-a check=tcp check-port=2", "--service", "db:1 id=db-b check=tcp check-port=3"]
        agent = self.start("db-1", *flags, "--service", "slow_start:4 check=tcp check-grace=1h")
        agent.run("register", "queue:5", "--check-ttl", "1h")
        agent.run("report", "queue", "warning")
        expected = ("failing", 2), ("failing", 3), ("starting", 4)
        reasons = [f"{state}: tcp:{agent.address.partition(':')[0]}:{port}: connection" for state, port in expected]
        self.view("member=db-1", *reasons, "with a warning: TTL check: reported a warning", "stays in use")
        for port, row in zip("23", sorted(browser.texts("#omitted tbody tr"))):
            self.assertRegex(row, rf":{port}: connection refused.*ID db-{'ab'[int(port) - 2]}")
        agent.run("report", "queue", "failing")
        browser.wait_for_text("queue", selector="#omitted")
        self.assertNotIn("warning", browser.text("#instances"))

    def test_an_impaired_member_is_out_of_rotation(self):
        first = self.start("web-1", "--never-impaired", "--service", "web:80", "--dns", "127.0.0.1:0")
        second = self.start("web-2", "--service", "web:81")
        self.view("service=web", "2 of 2 in DNS")
        _agents.pause_twice(second)
        self.view("service=web", "1 of 2 in DNS", "out of rotation: its member is impaired")
        self.assertEqual(self.ask_ports("web.service.selkie"), [80])
        self.view("member=web-2", "It is impaired", "web-2 became impaired")
        first.run("drain", "web")
        until(lambda: "out of rotation" not in self.browser.text("#instances"), first)

    def test_a_service_and_an_election_that_have_left_with_their_agent_have_a_view(self):
        first = self.start("web-1")
        second = self.start("db-1", "--service", "db:5432", "--election", "cron quorum=1")
        first.until_prints("db +passing", "services")
        second.run("leave")
        self.view("service=db", "its last agent has left", "Start that agent again", "db-1 left")
        self.view("search=state%3Ddown", "db", "down", selector="#services")
        self.view("", "1\ndown", selector="#service-counts")
        self.assertNotIn("does not know", self.view("election=cron", "its last agent has left: cron (db-1)"))

    def test_two_ids_at_one_address_are_one_instance_once_they_are_lost(self):
        first = self.start("reader", "--dns", "127.0.0.1:0", "--dns-domain", "example", is_patient=False)
        twins = "--service", "twin:1 id=a", "--service", "twin:1 id=b"
        servers = self.start("web-1", *twins, is_patient=False), self.start("web-2", is_patient=False)
        self.view("service=twin", "2 of 2 in DNS")
        for server in servers:
            server.signal(signal.SIGSTOP)
        until(lambda: list(first.members().values()).count("failed") == 2, first)
        self.view("service=twin", "1 lost", "DNS keeps it")
        self.assert_agrees_with_dns("twin", [1], 1)

    def test_a_drained_service_needs_no_repair(self):
        agent = self.start("web-1", "--service", "web:80")
        agent.run("drain", "web")
        for fragment in "", "view=services", "service=web":
            self.assertNotIn("Repair", self.view(fragment, "End a drain"))
        agent.run("register", "web:1", *FAILS)
        self.view("service=web", "Repair an instance", "End a drain")


if __name__ == "__main__":
    unittest.main()
