"""How a newcomer finds the web UI: the agent says where it is, and a browser that is refused learns why."""

import base64
import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import unittest.mock

import _agents
import _browser
from _agents import _selkie, until
from _credentials import write_secret

BROWSER = {"User-Agent": "Mozilla/5.0"}
HINT = "For a web UI, add --http 127.0.0.1:9746."
TOKEN = "0123456789abcdef"


def port_of(agent):
    return agent.json("info")["http"].rpartition(":")[2]


def get(agent, path, **headers):
    """Returns the status, headers and body of a GET request."""
    connection = http.client.HTTPConnection(f"127.0.0.1:{port_of(agent)}", timeout=_agents.DEADLINE)
    with contextlib.closing(connection):
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())


class Announcement(Case):
    def test_the_log_and_the_banner_have_the_url(self):
        agent = self.agents.start("--http", "127.0.0.1:0")
        url = f"http://127.0.0.1:{port_of(agent)}"
        until(lambda: f"The web UI is at {url}/\n" in agent.text(), agent)
        until(lambda: re.search(rf"info +serving the web UI, .* at {url}\n", agent.text()), agent)
        self.assertNotIn(HINT, agent.text())

    def test_the_url_of_a_wildcard_address_has_the_host_name(self):
        token = write_secret(self.agents.folder / "token", TOKEN)
        agent = self.agents.start("--http", "0.0.0.0:0", "--http-view-token", token)
        until(lambda: f"The web UI is at http://{socket.gethostname()}:{port_of(agent)}/\n" in agent.text(), agent)

    def test_an_agent_without_the_ui_says_how_to_get_it(self):
        for flags in (), ("--http", "0.0.0.0:0"):  # without a token, that address has only the metrics
            agent = self.agents.start(*flags)
            until(lambda: HINT in agent.text(), agent)
            self.assertEqual(agent.text().count("web UI"), 1)


class Refusal(Case):
    def test_a_browser_learns_why_its_host_name_is_refused_and_what_to_set(self):
        # The browser knows this one name, and still sends no DNS queries.
        flags = [flag.replace("-rules=", "-rules=MAP selkie.test 127.0.0.1, ") for flag in _browser.FLAGS]
        with unittest.mock.patch.object(_browser, "FLAGS", flags):
            browser = self.enterContext(_browser.Browser())
        agent = self.agents.start("--http", "127.0.0.1:0")
        host = f"selkie.test:{port_of(agent)}"
        browser.open(f"http://{host}/")
        browser.wait_for_text(host, "DNS rebinding", selector="main")
        browser.check_widths("refusal")

        # The page's advice works as it is written.
        keygen, flag = browser.texts("code")
        self.enterContext(contextlib.chdir(self.agents.folder))
        environment = {**os.environ, "PATH": f"{_selkie.BUILD}:{os.environ['PATH']}"}
        subprocess.run(keygen, shell=True, check=True, env=environment)
        agent = self.agents.start("--http", "127.0.0.1:0", *flag.split())
        token = (self.agents.folder / "view.token").read_text().strip()
        login = base64.b64encode(f"anybody:{token}".encode()).decode()
        self.assertEqual(get(agent, "/", Host=host, Authorization=f"Basic {login}", **BROWSER)[0], 200)

    def test_a_browser_learns_why_an_address_needs_a_token(self):
        status, head, text = get(self.agents.start("--http", "0.0.0.0:0"), "/", **BROWSER)
        self.assertEqual((status, head["Content-Type"]), (403, "text/html; charset=utf-8"))
        self.assertRegex(text, r"(?s)not a loopback address.*http-view-token")

    def test_the_host_name_stays_text(self):
        agent = self.agents.start("--http", "127.0.0.1:0")
        status, head, text = get(agent, "/", Host="<b title=\"a\" id='b'>&lt;%s", **BROWSER)
        self.assertEqual(status, 403)
        self.assertIn("&#60;b title=&#34;a&#34; id=&#39;b&#39;&#62;&#38;lt;%s", text)
        self.assertEqual(head["Content-Security-Policy"], "frame-ancestors 'none'")
        self.assertEqual(head["X-Content-Type-Options"], "nosniff")
        self.assertIn("default-src 'none'", text)

    def test_the_page_reveals_nothing_about_the_agent(self):
        """After DNS rebinding, the other site can read the page."""
        agents = [self.agents.start("--http", "127.0.0.1:0", "--name", name, "--cluster", name) for name in "ab"]
        first, second = (get(agent, "/", Host="pages.example", **BROWSER)[::2] for agent in agents)
        self.assertEqual(first, second)

    def test_the_api_and_other_clients_are_still_refused_in_json(self):
        agent = self.agents.start("--http", "127.0.0.1:0")
        for path, fields in ("/", {}), ("/v1/members", BROWSER), ("/nosuch", BROWSER):
            status, _, text = get(agent, path, Host="pages.example", **fields)
            self.assertEqual((status, list(json.loads(text))), (403, ["error"]))


if __name__ == "__main__":
    unittest.main()
