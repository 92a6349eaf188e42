"""The page of the agent: in Chromium, with real agents, while a member crashes."""

import contextlib
import http.client
import json
import signal
import subprocess
import unittest

import _agents
import _browser
from _agents import _selkie, until

ODD = '<img src=x onerror="document.title=1">'
TOKEN = "0123456789abcdef"


def ask(agent, path, **fields):
    """Status, head and body."""
    connection = http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)
    with contextlib.closing(connection):
        connection.request("GET", path, headers=fields)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()


class Page(unittest.TestCase):
    def test_its_policy_allows_its_style_and_script(self):
        subprocess.run([_selkie.SOURCE / "scripts/page-policy", "--check"], check=True)

    def test_who_may_read_the_api_may_read_it(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start("--http", "127.0.0.1:0")
        status, head, text = ask(agent, "/")
        self.assertEqual((status, head["Content-Type"]), (200, "text/html; charset=utf-8"))
        self.assertEqual(head["Content-Security-Policy"], "frame-ancestors 'none'")
        self.assertIn("</html>", text)
        self.assertNotRegex(text, r"@[a-z]+\.(js|css)@|https?://")  # it is whole, and needs nothing else
        self.assertEqual(ask(agent, "/", Host="pages.example")[0], 403)

    def test_members_tell_whether_they_agree(self):
        agents = self.enterContext(_agents.Agents())
        first = agents.start("--http", "127.0.0.1:0")
        second = agents.start(join=first)
        agents.start(join=second)
        until(lambda: len(first.members()) == 3, first)
        until(lambda: len({agent.json("info")["view"] for agent in agents.all}) == 1, *agents.all)  # answers are kept

        def views():
            return {member["address"]: member["view"] for member in json.loads(ask(first, "/v1/views")[2])["members"]}

        until(lambda: len(views()) == 3 and len(set(views().values()) - {None}) == 1, *agents.all)
        self.assertEqual(views()[first.address], first.json("info")["view"])
        answers = json.loads(ask(first, "/v1/views")[2])["members"]
        self.assertEqual([member["answered"] for member in answers], 3 * [True])


class InBrowser(unittest.TestCase):
    def test_it_follows_a_crash(self):
        agents = self.enterContext(_agents.Agents())
        browser = self.enterContext(_browser.Browser())
        token = agents.folder / "token"
        token.write_text(TOKEN)

        def start(name, *flags, **options):
            return agents.start("--profile", "local", "--propagation-every", "1s", "--name", name, *flags, **options)

        first = start("web-1", "--http", "127.0.0.1:0", "--http-token", token, "--tag", "zone=a", "--service", "web:80")
        second = start("db-1", "--tag", "zone=b", join=first)
        start(ODD, "--tag", f"zone={ODD}", "--service", "web:80", join=first)
        start("cache-1", "--tag", "zone=a", join=first)
        start("cache-2", "--tag", "zone=a", join=first)
        until(lambda: len(first.members()) == 5, first)
        browser.open(f"http://:{TOKEN}@{first.json('info')['http']}/")
        browser.until_says("All is well: all 5 members are alive and agree who is there.")
        browser.until_says(ODD, f"zone={ODD}", selector="#table")
        first.run("event", "deploy", ODD)
        browser.until_says(f"deploy: {ODD}", selector="#events")
        browser.value("document.getElementById('ask').click()")
        browser.until_says("all 4 answered", selector="#reached")
        browser.until_says("5 of 5 members reach all others", selector="#paths")
        browser.until_says("db-1", "yes", selector="#matrix")
        browser.until_says("4 members confirmed a test event within", "took up to", selector="#propagation")
        self.assertTrue(browser.value("[...document.querySelectorAll('#delays i')].some((bar) => bar.offsetHeight)"))
        browser.check_widths("calm")

        second.signal(signal.SIGKILL)
        browser.until_says("db-1 failed")
        browser.until_says("db-1 failed", selector="#events")
        browser.until_says("4\nalive", "1\nfailed", selector="#counts")
        self.assertIn("1 failed", browser.value("document.title"))
        browser.check_widths("crash")

        browser.type("#find", "zone=b")
        browser.until_says("1 of 5 members", selector="#found")
        self.assertEqual(browser.value("document.querySelectorAll('#table tbody tr').length"), 1)

        self.assertEqual(browser.value("document.images.length"), 0)
        self.assertEqual(browser.complaints, [])
        first.signal(signal.SIGKILL)
        browser.until_says("The agent has not answered for")


if __name__ == "__main__":
    unittest.main()
