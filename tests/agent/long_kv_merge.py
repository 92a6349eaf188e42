"""`selkie kv merge`, and the errors that point to it. long_kv_aside.py has the situations that need it."""

import contextlib
import json
import os
import select
import signal
import unittest

import _agents
import _kv
import _loopback
from _agents import _selkie
from _kv import put, request, run, values


def responses_as_they_arrive(clients):
    waiting = {client.sock: client for client in clients}
    while waiting:
        client = waiting.pop(select.select(waiting, [], [], _agents.DEADLINE)[0][0])
        with contextlib.suppress(ConnectionError):  # an agent that stops closes those that it has not read yet
            response = client.getresponse()
            yield response.status, response.read()


class Merge(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder.resolve()

    def write_file(self, name, cluster, **entries):
        agent = self.agents.start("--cluster", cluster, "--kv-file", self.folder / name)
        for key, value in entries.items():
            put(agent, key, value)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        return self.folder / name

    def test_a_relative_path_is_the_commands_and_newer_writes_win(self):
        self.write_file("old kv", "other", merged="old", replaced="old", deleted="old")
        agent = self.agents.start()
        put(agent, "replaced", "new")
        _kv.post(agent, "delete", key="deleted")
        result = _selkie.run("kv", "merge", "--socket", agent.socket, "old kv", cwd=self.folder)
        self.assertEqual(result, (0, "merged the file: the store now has 2 entries\n", ""))
        self.assertEqual(values(agent), {"merged": "old", "replaced": "new"})
        self.assertEqual(agent.json("kv", "merge", self.folder / "old kv"), {"entries": 2})

    def test_what_is_not_the_file_of_a_store_is_refused(self):
        agent = self.agents.start()
        (self.folder / "export.json").write_text('{"entries":[{"key":"a","value":"hunter2"}]}')
        os.mkfifo(self.folder / "fifo")
        for name in ("missing", "export.json", "fifo", ""):
            code, out, err = run(agent, "merge", self.folder / name)
            self.assertEqual((code, out, err.count("\n")), (1, b"", 1), err)
            self.assertIn(str(self.folder / name), err)
            self.assertNotIn("hunter2", err)
        for word in ("-", "", "\udcff"):
            self.assertEqual(run(agent, "merge", word)[0], 2)
        for path in ("relative", 1):
            self.assertEqual(request(agent, "/v1/kv/merge", path=path)[0], 400)
        self.assertEqual(values(agent), {})
        self.assertIn("--kv off", run(self.agents.start("--kv", "off"), "merge", "kv")[2])

    def start_long_merges(self, count):
        """Returns an agent, and the connections of its clients."""
        writer = self.agents.start("--kv-file", self.folder / "kv")
        entries = json.dumps([{"key": str(number), "value": ""} for number in range(10_000)])
        self.assertEqual(run(writer, "import", "--stale", "-", data=entries.encode())[0], 0)
        writer.signal(signal.SIGTERM)
        self.assertEqual(writer.exit_code(), 0)
        agent = self.agents.start()
        clients = [self.enterContext(contextlib.closing(_agents.Connection(agent))) for _ in range(count)]
        agent.signal(signal.SIGSTOP)  # so that the requests arrive together
        for client in clients:
            client.request("POST", "/v1/kv/merge", json.dumps({"path": str(self.folder / "kv")}))
        agent.signal(signal.SIGCONT)
        return agent, clients

    def test_merges_go_on_without_their_clients(self):
        agent, clients = self.start_long_merges(4)
        self.assertEqual(clients[0].getresponse().status, 200)
        for client in clients:
            client.close()
        _agents.until(lambda: agent.text().count("into the key-value store") == len(clients), agent)

    def test_merges_are_limited_and_a_leave_ends_them(self):
        agent, clients = self.start_long_merges(100)
        responses = responses_as_they_arrive(clients)
        self.assertTrue(any(status == 503 and b"too many merges" in body for status, body in responses))
        agent.signal(signal.SIGTERM)
        self.assertTrue(any(status == 503 and b"merge the file again" in body for status, body in responses))
        self.assertEqual(agent.exit_code(), 0)

    def test_a_file_that_does_not_fit_is_reported(self):
        file = self.write_file("kv", "other", **{f"key{number}": "v" * 1000 for number in range(10)})
        status, answer = request(self.agents.start("--kv-size", "2048"), "/v1/kv/merge", path=str(file))
        self.assertEqual(status, 507, answer)

    def test_the_errors_of_an_unsynced_store_name_the_command_the_files_and_the_seeds(self):
        file = self.write_file("kv", "other", ban="ssh")
        (self.folder / "kv.aside").write_text("from an earlier time")
        (self.folder / "link").symlink_to(file)
        aside = self.agents.start("--kv-file", self.folder / "link", "--join", _loopback.free_address())
        other = self.agents.start(join=aside)
        backup = self.folder / "backup.json"
        backup.write_text("[]")
        actions = (("get", "ban"), ("list",), ("export",), ("delete", "--prefix", "ban"), ("import", backup))
        running = [self.enterContext(_kv.start(aside, *arguments)) for arguments in actions]
        errors = [each.communicate(timeout=_kv.COMMAND_DEADLINE)[1].decode() for each in running]  # after 20 s
        for error in (*errors, aside.run("wait", "--synced", "--timeout", "0")[2]):
            self.assertRegex(error, rf"seeds has answered.*\({file}.aside, {file}.aside2\).*`selkie kv merge FILE`")
        self.assertIn("own file", run(aside, "merge", self.folder / "link")[2])
        self.assertEqual(run(aside, "merge", f"{file}.aside2")[0], 0)
        _agents.until(lambda: run(other, "get", "ban")[:2] == (0, b"ssh"), other)


if __name__ == "__main__":
    unittest.main()
