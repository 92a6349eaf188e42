"""A headless Chromium, driven over two pipes with the Chrome DevTools Protocol.

SELKIE_BROWSER overrides the browser's executable. SELKIE_PICTURES is a directory for a screenshot of each step."""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from _agents import until

PICTURES = os.environ.get("SELKIE_PICTURES")
FLAGS = (
    "--headless",
    "--hide-scrollbars",
    "--remote-debugging-pipe",
    "--disable-gpu",
    "--disable-quic",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",  # no DNS queries
)
ERROR_EVENTS = ("Runtime.exceptionThrown", "Runtime.consoleAPICalled", "Log.entryAdded")
KEY_CODES = {
    "Enter": {"windowsVirtualKeyCode": 13, "text": "\r"},
    "Tab": {"windowsVirtualKeyCode": 9},
    "ArrowUp": {"windowsVirtualKeyCode": 38},
}
# The elements that hide a part of their text. The matrix scrolls instead, and a phone repeats the titles of columns.
CUT_OFF = """[...document.querySelectorAll('body *:not(.visually-hidden, input, select, #matrix-frame, thead)')]
    .filter((e) => getComputedStyle(e).overflowX !== 'visible' && e.scrollWidth > e.clientWidth)
    .map((e) => e.textContent)"""
# It drops the request's timeout, which a busy machine could reach.
HOLD = """{
    const [path, isAnswered] = %s, realFetch = fetch, released = new Promise((resolve) => window.release = resolve);
    const hold = () => (window.isHolding = true, released.then(() => window.fetch = realFetch));
    window.isHolding = false;
    window.fetch = async (url, options) => {
        if (!url.includes(path)) return realFetch(url, options);
        if (!isAnswered) await hold();
        const response = await realFetch(url, {headers: options.headers});
        await hold();
        return response;
    };
}"""


class Browser:
    """A single tab, optionally in a network namespace. The browser exits at the end of the `with` block."""

    def __init__(self, namespace=None):
        default = shutil.which("chromium-headless-shell") or "chromium"  # the shell starts much faster
        program = shutil.which(os.environ.get("SELKIE_BROWSER", default))
        if program is None:
            raise unittest.SkipTest("chromium is not installed, and SELKIE_BROWSER names no other program")
        if os.geteuid() != 0 and subprocess.run(["unshare", "--map-root-user", "true"], capture_output=True).returncode:
            raise unittest.SkipTest("Chromium's sandbox needs user namespaces")
        self.directory = tempfile.mkdtemp(prefix="selkie-browser-")
        for_browser, self.commands = os.pipe()
        self.answers, from_browser = os.pipe()
        flags = [*FLAGS, f"--user-data-dir={self.directory}"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # required to run as root
        # Chromium reads from descriptor 3 and writes to 4. Some shells reject descriptors above 9 after `<&`.
        redirect = f'exec "$0" "$@" 3</dev/fd/{for_browser} 4>/dev/fd/{from_browser}'
        entered = ["nsenter", f"--net=/run/netns/{namespace}"] if namespace else []
        self.process = subprocess.Popen(
            [*entered, "sh", "-c", redirect, program, *flags],
            pass_fds=(for_browser, from_browser),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            env={**os.environ, "HOME": self.directory},
        )
        os.close(for_browser)
        os.close(from_browser)
        self.number = 0
        self.unread = b""
        self.session = {}
        self.errors = []
        self.password = None  # for the next login dialog; without one, the user cancels
        self.dialogs = []  # the URLs for which the browser has opened that dialog

    def __enter__(self):
        target = self.call("Target.createTarget", url="about:blank")
        attached = self.call("Target.attachToTarget", targetId=target["targetId"], flatten=True)
        self.session = {"sessionId": attached["sessionId"]}
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        return self

    def __exit__(self, *_):
        os.close(self.commands)  # makes the browser exit
        os.close(self.answers)
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)  # child processes may still be writing to it

    def read(self):
        while b"\0" not in self.unread:
            part = os.read(self.answers, 1 << 20)
            if not part:
                raise AssertionError("the browser exited")
            self.unread += part
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def send(self, method, **parameters):
        self.number += 1
        message = {"id": self.number, "method": method, "params": parameters, **self.session}
        os.write(self.commands, json.dumps(message).encode() + b"\0")
        return self.number

    def call(self, method, **parameters):
        number = self.send(method, **parameters)
        while (answer := self.read()).get("id") != number:
            if answer.get("method") == "Fetch.requestPaused":
                self.send("Fetch.continueRequest", requestId=answer["params"]["requestId"])
            if answer.get("method") == "Fetch.authRequired":
                self.answer_dialog(answer["params"])
            # The kernel removes the interfaces of an earlier test in the background, and Chromium then aborts requests.
            if answer.get("method") in ERROR_EVENTS and "net::ERR_NETWORK_CHANGED" not in str(answer):
                self.errors.append(answer["params"])
        if "error" in answer:
            raise AssertionError(f"{method}: {answer['error']}")
        return answer["result"]

    def enable_login_dialog(self):
        """A headless browser has no dialog of its own. Requests then proceed only during calls."""
        self.call("Fetch.enable", handleAuthRequests=True)

    def answer_dialog(self, request):
        self.dialogs.append(request["request"]["url"])
        response = {"response": "CancelAuth"}
        if self.password is not None:
            response = {"response": "ProvideCredentials", "username": "anybody", "password": self.password}
        self.password = None
        self.send("Fetch.continueWithAuth", requestId=request["requestId"], authChallengeResponse=response)

    def open(self, url):
        self.call("Page.navigate", url=url)

    def resize(self, width, height):
        self.call(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600
        )

    def value(self, script):
        """Evaluate a JavaScript expression and return its value."""
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True)
        if "exceptionDetails" in answer:
            raise AssertionError(answer["exceptionDetails"])
        return answer["result"].get("value")

    def type(self, selector, text):
        self.value(f"document.querySelector({json.dumps(selector)}).focus()")
        self.call("Input.insertText", text=text)

    def search(self, text):
        """Replace the search of the web UI, and return the names of the members that it finds."""
        self.value("document.getElementById('search').select()")
        self.type("#search", text)
        until(lambda: self.text("#found"))
        return self.texts("#table tbody th a")

    def focus(self, selector, text=""):
        """Focus the first visible element that contains the text, as soon as there is one."""
        script = f"""{{
            const element = [...document.querySelectorAll({json.dumps(selector)})]
                .find((e) => e.checkVisibility() && e.textContent.includes({json.dumps(text)}));
            element?.focus();
            Boolean(element);
        }}"""
        until(lambda: self.value(script))

    def press(self, key):
        for kind in "keyDown", "keyUp":
            self.call("Input.dispatchKeyEvent", type=kind, key=key, **KEY_CODES[key])

    def activate(self, selector, text=""):
        """Follow a link or press a button, with the keyboard."""
        self.focus(selector, text)
        self.press("Enter")

    def reload(self):
        self.value("window.isOld = true")
        self.call("Page.reload")
        until(lambda: self.value("!window.isOld && document.readyState === 'complete'"))

    def hold(self, path, is_answered=False):
        """Delay the page's requests that contain this path, or their responses, until `release`."""
        self.value(HOLD % json.dumps([path, is_answered]))

    def wait_until_holding(self):
        until(lambda: self.value("isHolding"))

    def release(self):
        self.value("release()")

    def texts(self, selector):
        return self.value(f"[...document.querySelectorAll({json.dumps(selector)})].map((e) => e.textContent)")

    def text(self, selector):
        return self.value(f"(document.querySelector({json.dumps(selector)}) || {{}}).innerText || ''")

    def wait_for_text(self, *parts, selector="#summary"):
        """Wait until the element contains all the given strings."""

        def contains_all():
            text = self.text(selector)
            return all(part in text for part in parts)

        try:
            until(contains_all)
        except AssertionError:
            raise AssertionError(f"{selector} lacks {parts}: {self.text(selector)}") from None

    def check_widths(self, step):
        """Check that the page neither overflows horizontally nor cuts a text, on a phone or a desktop."""
        for width, height in ((360, 780), (1920, 1080), (1280, 900)):
            self.resize(width, height)
            if self.value("document.documentElement.scrollWidth") > width:
                raise AssertionError(f"{step}: the page is wider than {width} pixels")
            if cut := self.value(CUT_OFF):
                raise AssertionError(f"{step}: at {width} pixels, these texts are cut: {cut}")
            for scheme in ("dark", "light") if PICTURES else ():
                self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
                self.screenshot(f"{step}-{width}-{scheme}", captureBeyondViewport=True)

    def screenshot(self, name, **options):
        """Save a screenshot if SELKIE_PICTURES is set."""
        if PICTURES:
            picture = self.call("Page.captureScreenshot", **options)["data"]
            (pathlib.Path(PICTURES) / f"{name}.png").write_bytes(base64.b64decode(picture))
