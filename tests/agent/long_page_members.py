"""The web UI's views of members, in Chromium. A member's view is about that member alone."""

import signal
import unittest

import _loopback
import _page
from _agents import _selkie, until
from _credentials import Authority, write_secret


class Members(_page.Case):
    def test_a_link_stays_with_its_member_when_the_address_is_reused(self):
        browser, address = self.browser, _loopback.member_address()
        first = self.start("first", is_patient=False)
        old = self.start("old-x7kq", "--service", "ledger:80 id=main", bind=address, is_patient=False)
        self.view("view=members", "ledger:80 (main)", first.json("info")["version"], selector="#table")
        link = browser.value("[...document.querySelectorAll('#table a')].find((a) => a.text === 'old-x7kq').hash")
        old.signal(signal.SIGKILL)
        self.view(f"member={address}", "Failed since", "suspected by first", "selkie force-leave old-x7kq", "ID main")
        self.assertEqual(browser.value("location.hash"), link)  # a URL with an address works, and is pinned
        self.assertEqual(len(browser.texts("#history li")), len(first.json("why", "old-x7kq")["events"]))
        browser.check_widths("failed-member")

        self.start("new-m2zd", bind=address, is_patient=False)
        self.assertNotIn("new-m2zd", self.view(link[1:], "old-x7kq", "no longer lists", "lost", "ID main", "failed"))
        self.assertNotRegex(self.view(f"member={address}", "new-m2zd joined", "Details"), "ledger|failed")
        self.assertEqual(browser.search("service=ledger"), ["old-x7kq"])
        self.assertEqual(browser.text("#found"), "1 former member, 1 service")
        self.start("old-x7kq", is_patient=False)
        self.view(link[1:], "Alive", f"failed at {address}")

    def test_a_view_has_only_its_own_problems(self):
        self.start("first", "--service", "web:80")
        for name in "node 1", "node 10":
            agent = self.start(name, "--service", "web:1", "--check", "web=failures=1 grace=0 tcp:1")
        agent.run("drain", "--all")
        self.view("", "node 10 is in maintenance", "web is failing")
        self.view("member=node%2010", "It is in maintenance", "selkie undrain --all", selector="#subject-banner")
        self.assertNotIn("node 10", self.view("member=node%201", "1 instance failing", selector="#subject-banner"))
        self.view("member=first", "Alive", "In DNS")
        self.wait_for_mark("#subject-banner", "alive")
        self.assertEqual(self.browser.texts("#problems li"), [])

        twin = self.start("first")
        self.view(f"member={self.first.address}", f"also in use at {twin.address}", "this agent")
        self.browser.activate("#problems a", twin.address)
        self.browser.wait_for_text(twin.address, "an agent", selector="#facts")

    def test_a_view_has_the_votes_jobs_and_drains_of_its_member(self):
        first = self.start("first")
        second = self.start("db-1", "--election", "cron quorum=1", "--service", "db:5432", "--tag", "role=db")
        until(lambda: first.leader_of("cron"), first)
        second.run("run", "--one", "backup", "--tag", "role=db", "--", "true")
        second.run("drain", "db")
        self.view("member=db-1", "an agent", "cron: leader", "backup: succeeded", selector="#facts")
        self.view("member=db-1", "1 instance drained", "selkie undrain db:5432", "db:5432 on db-1 is draining")
        self.assertNotRegex(self.view("member=first", "this agent", "in no election", "none has"), "backup|draining")
        for fragment in "member=127.0.0.99:7946", "member=nobody", "service=%3Cimg%3E", "election=a", "job=a":
            self.view(fragment, f"does not know the {fragment.partition('=')[0]}")

    def test_the_table_shows_revoked_members_and_who_trusts_the_key(self):
        browser, agents = self.browser, self.agents
        authority = Authority(agents.folder)
        key = write_secret(agents.folder / "key", _selkie.run("keygen")[1])
        credentials = {name: authority.issue(name, "all") for name in ("ops-1", "db-1", "web-1")}
        agent = self.start("ops-1", "--credential", credentials["ops-1"])
        self.start("db-1", "--credential", credentials["db-1"], "--key", key)
        web = self.start("web-1", "--credential", credentials["web-1"])
        self.view("", "all 3 members are alive", "db-1 still trusts the shared key")

        def revoke(name):
            _selkie.run("revoke", "--import", "--force", "--socket", agent.socket, input=authority.revocation(name))

        web.signal(signal.SIGKILL)
        revoke("web-1")
        agents.start("--credential", credentials["web-1"], "--revocations-file", agents.folder / "none", join=agent)
        browser.wait_for_text("web-1 is revoked.", "This agent has refused")
        for word, name in (("revoked", "web-1"), ("trusts the key", "db-1")):
            self.assertEqual(browser.search(word), [name])
            browser.wait_for_text(word, selector="#table")
        revoke("ops-1")
        self.view("", "The credential of this agent is revoked")


if __name__ == "__main__":
    unittest.main()
