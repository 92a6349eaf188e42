"""The base of the tests of the web UI: real agents, and one Chromium for all tests of a class."""

import contextlib
import http.client
import json
import subprocess
import unittest

import _agents
import _browser
import _jobs

MARKUP = '<img src=x onerror="document.title=1">'
TOKEN = "0123456789abcdef"
SERVES = "--http", "127.0.0.1:0"
SET_HIDDEN = """Object.defineProperty(document, 'hidden', {value: %s, configurable: true});
    document.dispatchEvent(new Event('visibilitychange'))"""


def get(agent, path, **headers):
    """Return the status, headers and body of a GET request."""
    connection = http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)
    with contextlib.closing(connection):
        connection.request("GET", path, headers=headers)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()


def json_of(agent, path):
    return json.loads(get(agent, path)[2])


def registered_command(agent, instance, *flags):
    """Return the process of `selkie register`, whose command runs until the `with` block ends."""
    command = [_agents._selkie.SELKIE, "register", "--socket", agent.socket, instance, *flags, "--", "cat"]
    return subprocess.Popen(command, stdin=subprocess.PIPE)


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(_browser.Browser())

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.browser.resize(1280, 720)
        self.browser.errors.clear()
        self.addCleanup(self.browser.open, "about:blank")

    def tearDown(self):
        """Requests fail in many tests, but no script may, and no markup of a member may become an element."""
        self.assertEqual(self.browser.value("document.images.length"), 0)
        self.assertEqual([error for error in self.browser.errors if "Failed to load" not in str(error)], [])

    def start(self, name, *flags, is_patient=True, **options):
        """The first agent serves the web UI, and the others join it."""
        flags = ("--name", name, *flags, *(_jobs.PATIENT if is_patient else ("--profile", "local")))
        if self.agents.all:
            return self.agents.start(*flags, join=self.first, **options)
        self.first = self.agents.start(*flags, *SERVES, **options)
        self.url = f"http://{self.first.json('info')['http']}/"
        return self.first

    def view(self, fragment, *parts, selector="#view"):
        """Open a view, wait until it has these texts, and return its text."""
        self.browser.open(f"{self.url}#{fragment}")
        self.browser.wait_for_text(*parts, selector=selector)
        return self.browser.text(selector)

    def wait_for_mark(self, selector, mark):
        """The mark is the class that gives an element its colour and its symbol."""
        _agents.until(lambda: self.browser.texts(f"{selector}.{mark}"))

    def wait_for_badge(self, tab, text):
        _agents.until(lambda: self.browser.text(f"#tab-{tab} .badge").split()[:1] == ([text] if text else []))
