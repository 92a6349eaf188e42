"""A reload of an agent whose settings, key, credential or token come from a pipe."""

import os
import subprocess
import unittest

import _agents
from _agents import DEADLINE, _selkie, until
from _credentials import Authority, write_secret

KEY, NEW_KEY, TOKEN = "1" * 64, "2" * 64, "3" * 64


class Pipes(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        self.config = write_secret(self.folder / "agent.conf", "tag zone=a\n")

    def write_once(self, name, text, delay_s=0):
        """The writer waits for the next reader of a named pipe. `delay_s` is its time to fetch a secret after that."""
        path = self.folder / name
        if not path.exists():
            os.mkfifo(path, 0o600)
        script = 'echo ready; exec >"$0"; sleep "$1"; printf "%s\\n" "$2"'
        command = ["sh", "-c", script, path, str(delay_s), text]
        writer = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE))
        self.addCleanup(writer.kill)
        writer.stdout.readline()
        return path

    def open_anonymous_pipe(self, text):
        """Like <(command) of a shell."""
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        with open(writer, "w") as pipe:
            pipe.write(text)
        return reader

    def reload(self, agent):
        code, _, err = _selkie.run("reload", "--socket", agent.socket, timeout=DEADLINE)
        return code, err

    def check_reloads(self, agent):
        for zone in "b", "c":
            self.config.write_text(f"tag zone={zone}\n")
            self.assertEqual(self.reload(agent), (0, ""))
            self.assertEqual(agent.json("info")["tags"], {"zone": zone, "from": "pipe"})
        self.assertNotIn("removed", agent.text())

    def test_named_pipes_that_were_written_once_keep_their_contents(self):
        texts = {"key": KEY, "credential": Authority(self.folder).text("db-1"), "http-token": TOKEN}
        flags = [f"--{name}={self.write_once(name, text)}" for name, text in texts.items()]
        flags += ["--config", self.write_once("config", "tag from=pipe"), "--config", self.config]
        agent = self.agents.start(*flags, "--http", "127.0.0.1:0")
        self.check_reloads(agent)
        self.assertIn("/key has no new contents", agent.text())

    def test_anonymous_pipes_and_standard_input_keep_their_contents(self):
        key, settings = self.open_anonymous_pipe(KEY), self.open_anonymous_pipe("tag from=pipe\n")
        flags = "--key", f"/dev/fd/{key}", "--config", "-", "--config", self.config
        self.check_reloads(self.agents.start(*flags, pass_fds=[key], stdin=settings))

    def test_a_pipe_with_a_writer_delivers_new_contents_and_then_keeps_them(self):
        agent = self.agents.start("--key", self.write_once("key", KEY))
        self.write_once("key", NEW_KEY, delay_s=0.3)
        until(lambda: self.reload(agent)[0] == 0 and "removed the key" in agent.text(), agent)
        self.assertEqual(self.reload(agent), (0, ""))
        self.assertEqual(agent.text().count("removed the key"), 1)

    def test_a_reload_fails_if_a_writer_does_not_finish_or_a_new_pipe_has_none(self):
        agent = self.agents.start("--key", self.write_once("key", KEY), "--config", self.config)
        with open(self.folder / "key", "r+b", buffering=0) as pipe:
            pipe.write(NEW_KEY.encode())
            self.assertIn("key: its writer has not finished within 2 s", self.reload(agent)[1])
        self.assertEqual(self.reload(agent), (0, ""))
        self.config.unlink()
        os.mkfifo(self.config)
        self.assertIn("agent.conf: it is not a regular file, and nothing writes to it", self.reload(agent)[1])
        self.assertNotIn("removed", agent.text())


if __name__ == "__main__":
    unittest.main()
