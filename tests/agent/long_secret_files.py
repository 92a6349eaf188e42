"""Who can read the files to which the agent, the commands and the libraries write secrets."""

import os
import subprocess
import unittest

from _agents import DEADLINE, _selkie, request, until
from _certified import CertifiedCase, write_secret

KEYED_NODE = _selkie.BUILD / "examples" / "keyed_node"
WARNING = "all users of this machine can read "
REFUSE_CHMOD = """#include <errno.h>
int fchmod(int file, unsigned mode) { errno = EPERM; return -1; }
"""


def mode_of(path):
    return path.stat().st_mode & 0o777


class Case(CertifiedCase):
    def public_file(self, name, text=""):
        path = self.folder / name
        path.write_text(text)
        path.chmod(0o644)
        return path

    def print_secrets(self, mode, environment):
        """Yields the mode of the file and standard error, for each command that prints a secret."""
        agent = self.agents.start()
        until(lambda: agent.run("kv", "set", "password", "secret")[0] == 0, agent)
        for command in (
            ("keygen",),
            ("credential", "new", "db-1", "--allow", "all", "--authority", self.authority.path),
            ("kv", "export", "--socket", agent.socket),
        ):
            path = self.public_file("output", "an earlier line\n")
            path.chmod(mode)
            with open(path, "a") as output:
                streams = {"capture_output": False, "stdout": output, "stderr": subprocess.PIPE}
                code, _, errors = _selkie.run(*command, env=os.environ | environment, **streams)
            self.assertEqual(code, 0, errors)
            yield mode_of(path), errors

    def install_key(self, agent):
        path = write_secret(self.folder / "new.key", _selkie.run("keygen")[1])
        self.succeed(agent.run("keys", "install", path))
        return path.read_text()

    def start_node(self, key, agent, environment):
        """Starts a program on the libuv host, and returns the file with its standard error."""
        log = self.folder / "node.log"
        with open(log, "wb") as errors:
            command = [KEYED_NODE, key, "127.0.0.1:0", agent.address]
            node = subprocess.Popen(command, stderr=errors, env=os.environ | environment)
        self.addCleanup(node.wait, DEADLINE)
        self.addCleanup(node.kill)
        until(lambda: "alive" in agent.run("members", "--name", "keyed")[1], agent)
        return log

    def store_registration(self, environment):
        path = self.public_file("snapshot.registrations", '{"version": 1, "registrations": []}')
        agent = self.agents.start("--snapshot", self.folder / "snapshot", environment=environment)
        for service in ("web:80", "db:5432"):
            self.assertEqual(request(agent, "POST", "register", {"service": service})[0], 200)
            self.assertIn(service, path.read_text())
        return agent, path


class Writing(Case):
    def test_a_command_removes_the_access_of_others_from_its_output(self):
        for before, after in (0o666, 0o660), (0o640, 0o640), (0o600, 0o600):
            for mode, errors in self.print_secrets(before, {}):
                self.assertEqual(mode, after)
                self.assertNotIn(WARNING, errors)

    def test_an_agent_changes_the_mode_of_its_key_file_only_for_a_new_key(self):
        key = self.public_file("cluster.key", _selkie.run("keygen")[1])
        agent = self.agents.start("--key", key)
        until(lambda: f"{WARNING}{key}" in agent.text(), agent)
        self.assertEqual(mode_of(key), 0o644)
        self.assertIn(self.install_key(agent), key.read_text())
        self.assertEqual(mode_of(key), 0o640)

    @unittest.skipUnless(KEYED_NODE.exists(), "the examples are not built")
    def test_a_program_changes_the_mode_of_its_key_file_only_for_a_new_key(self):
        agent = self.agents.start("--key", self.key_file())
        key = self.public_file("node.key", (self.folder / "cluster.key").read_text())
        log = self.start_node(key, agent, {})
        until(lambda: f"{WARNING}{key}" in log.read_text(), agent)
        self.assertEqual(mode_of(key), 0o644)
        self.assertIn(self.install_key(agent), key.read_text())
        self.assertEqual(mode_of(key), 0o640)

    def test_registrations_lose_the_access_of_others(self):
        agent, path = self.store_registration({})
        self.assertEqual(mode_of(path), 0o640)
        self.assertNotIn(WARNING, agent.text())

    def test_installing_a_credential_warns_of_a_public_source(self):
        source = self.public_file("source", self.authority.text("db-1"))
        result = _selkie.run("credential", "install", "--file", self.folder / "credential", source)
        self.refuse(result, f"{WARNING}{source}", 0)
        self.assertEqual(mode_of(source), 0o644)

    def test_reading_a_token_or_a_new_key_only_warns(self):
        settings = ("http-token", "http-view-token", "consul-token")
        tokens = [self.public_file(setting, _selkie.run("keygen")[1]) for setting in settings]
        flags = [word for path in tokens for word in (f"--{path.name}", path)]
        listeners = ("--http", "127.0.0.1:0", "--consul-api", "127.0.0.1:0")
        agent = self.agents.start("--key", self.key_file(), *listeners, *flags)
        until(lambda: all(f"{WARNING}{path}" in agent.text() for path in tokens), agent)
        key = self.public_file("new.key", _selkie.run("keygen")[1])
        self.refuse(agent.run("keys", "install", key), f"{WARNING}{key}", 0)
        self.assertEqual({mode_of(path) for path in (key, *tokens)}, {0o644})


class RefusedChmod(Case):
    """As on a Windows share, or for a file of another user. The secret is written, with a warning."""

    def setUp(self):
        super().setUp()
        library = self.folder / "refuse_chmod.so"
        command = [os.environ.get("SELKIE_CC", "cc"), "-shared", "-fPIC", "-o", library, "-x", "c", "-"]
        subprocess.run(command, input=REFUSE_CHMOD, text=True, check=True)
        sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        self.environment = {"LD_PRELOAD": str(library), "ASAN_OPTIONS": sanitizer}

    def test_a_command_warns_of_its_output(self):
        for _, errors in self.print_secrets(0o644, self.environment):
            self.assertIn(WARNING, errors)

    def test_installing_a_credential_warns(self):
        path, text = self.public_file("credential"), self.authority.text("db-1")
        result = _selkie.run("credential", "install", "--file", path, input=text, env=os.environ | self.environment)
        self.refuse(result, f"{WARNING}{path}", 0)
        self.assertEqual(path.read_text(), text)

    @unittest.skipUnless(KEYED_NODE.exists(), "the examples are not built")
    def test_a_key_rotation_warns(self):
        agent_key = self.key_file()
        node_key = write_secret(self.folder / "node.key", agent_key.read_text())
        agent = self.agents.start("--key", agent_key, environment=self.environment)
        log = self.start_node(node_key, agent, self.environment)
        for path in agent_key, node_key:
            path.chmod(0o644)  # after the start, which would warn too
        new_key = self.install_key(agent)
        for path in agent_key, node_key:
            self.assertIn(new_key, path.read_text())
        until(lambda: f"{WARNING}{agent_key}" in agent.text() and f"{WARNING}{node_key}" in log.read_text(), agent)

    def test_registrations_warn_once(self):
        agent, path = self.store_registration(self.environment)
        agent.process.terminate()
        self.assertEqual(agent.exit_code(), 0)
        self.assertEqual(agent.text().count(f"{WARNING}{path}"), 1)

    def test_the_file_of_the_store_warns(self):
        path = self.public_file("kv")
        agent = self.agents.start("--kv-file", path, environment=self.environment)
        until(lambda: f"{WARNING}{path.resolve()}" in agent.text(), agent)


if __name__ == "__main__":
    unittest.main()
