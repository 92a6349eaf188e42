"""Version 0.10: the setting consul-files, HCL, and tls_server_name. The variable SELKIE names the program."""

import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes
HCL = r"""# repeated blocks
services {
  name = "web"  // a comment
  port = 80
  meta = { "rule" = "\"${a}\" \u00fc", }
}
/* another */
services { name = "replica", port = 81
  check {
    status   = "passing"
    interval = "1s"
    args = ["/bin/sh", "-c", <<-END
      exit 1
      END
    ]
  }
}
dns_config { only_passing = true }
"""
# As the agent has stored it, except for PORT.
STORED = r"""{
 "version": 1,
 "registrations": [
 ],
 "definitions": [
  {"definition":"{\"service\":\"shop:80\",\"tags\":[],\"strict\":true,\"attached\":false,\"resumed\":false,\"report_loss\":false,\"id\":\"shop\",\"check_https\":false,\"checks\":[{\"id\":\"service:shop\",\"name\":\"Service 'shop' check\",\"initial_status\":\"critical\",\"http\":\"https://127.0.0.1:PORT/\",\"status\":\"200-399\",\"warning_status\":\"429\",\"tls_server_name\":\"shop.test\",\"every_s\":10.0,\"timeout_s\":120.0,\"failures\":1,\"successes\":1}]}","strict_implied":true}
 ],
 "owns_drains": true,
 "marks_undrained": true,
 "client_drains": [null],
 "states": {}
}"""


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not condition():
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.1)


class ConsulFiles(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {**os.environ, "SELKIE_SOCKET": str(self.folder / "s")}
        (self.folder / "d").mkdir()
        (self.folder / "d/web.hcl").write_text(HCL)
        (self.folder / "d/db.json").write_text('{"service": {"name": "db", "port": 82}}')

    def selkie(self, words, text=None, check=True):
        options = {"cwd": self.folder, "env": self.environment, "capture_output": True, "text": True}
        return subprocess.run([SELKIE, *words.split()], input=text, check=check, timeout=SECONDS, **options)

    def start(self, flags="", **variables):
        words = [SELKIE, *f"agent --name a --bind 127.0.0.1:0 {flags}".split()]
        with open(self.folder / "log", "wb") as log:
            agent = subprocess.Popen(words, cwd=self.folder, env=self.environment | variables, stdout=log, stderr=log)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)
        until(lambda: agent.poll() is not None or self.selkie("info", check=False).returncode == 0, "an answer")
        self.assertIsNone(agent.poll(), (self.folder / "log").read_text())

    def services(self):
        listing = json.loads(self.selkie("services --json", check=False).stdout)
        return {instance["name"]: instance for instance in listing["services"]}

    def until_services(self, *names):
        until(lambda: set(self.services()) == set(names), names)

    def listen(self):
        self.server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.server.settimeout(SECONDS)
        return str(self.server.getsockname()[1])

    def assert_sends_server_name(self):
        """The first record of TLS has the name in plaintext."""
        with self.server.accept()[0] as client, client.makefile("rb") as reader:
            self.assertIn(b"shop.test", reader.read(int.from_bytes(reader.read(5)[3:], "big")))

    def test_the_flag_reads_hcl_json_and_only_passing(self):
        self.selkie("validate --bind 127.0.0.1:0 --consul-files d")
        self.start("--consul-files d")
        self.until_services("web", "replica", "db")
        until(lambda: self.services()["web"]["meta"] == {"rule": '"${a}" ü'}, "the metadata")
        until(lambda: self.services()["replica"]["state"] == "failing", "a warning that counts as a failure")

    def test_the_variable(self):
        self.start(SELKIE_CONSUL_FILES="d")
        self.until_services("web", "replica", "db")

    def test_the_setting_replaces_its_older_form_in_a_reload(self):
        (self.folder / "agent.conf").write_text("consul-config-dir d\n")
        self.start("--config agent.conf")
        self.until_services("db")
        (self.folder / "agent.conf").write_text("consul-files d\n")
        self.selkie("reload")
        self.until_services("web", "replica", "db")

    def test_register_reads_hcl_with_a_server_name(self):
        check = f'http = "https://127.0.0.1:{self.listen()}/" timeout = "2m" tls_server_name = "shop.test"'
        self.start()
        self.selkie("register -", 'service { name = "shop" port = 80 check { %s } }' % check)
        self.assert_sends_server_name()

    def test_a_stored_server_name_is_restored(self):
        (self.folder / "snapshot.registrations").write_text(STORED.replace("PORT", self.listen()))
        self.start("--snapshot snapshot")
        self.assert_sends_server_name()


if __name__ == "__main__":
    unittest.main()
