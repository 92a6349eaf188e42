"""No output stops the agent: it answers DNS while each one is blocked, and the output continues afterwards."""

import contextlib
import functools
import json
import os
import pathlib
import re
import socket
import subprocess
import time
import unittest

import _dns
import _stalled_disk
from _agents import DEADLINE, Connection, _selkie, request, until
from _certified import CertifiedCase
from _credentials import write_secret
from _stalled import Stream, socket_pair

LARGE = "x" * 16000


def setUpModule():
    global STALLED_DISK
    STALLED_DISK = _stalled_disk.build()


class Case(CertifiedCase):
    def launch(self, *flags, **options):
        self.agent = self.agents.start("--name", "one", "--dns", "127.0.0.1:0", *flags, name="one", **options)
        self.dns = self.agent.json("info")["dns"][0]

    def launch_on_disk(self, file, *flags):
        self.file = self.folder.resolve() / file
        self.launch(*flags, environment=_stalled_disk.environment(STALLED_DISK, self.file))

    def stall_disk(self, trigger, expected):
        gate = pathlib.Path(f"{self.file}.gate")
        gate.touch()
        trigger()
        until(pathlib.Path(f"{self.file}.reached").exists, self.agent)
        yield
        gate.unlink()
        until(lambda: self.file.exists() and expected.encode() in self.file.read_bytes(), self.agent)

    def send(self, method, path, body=None):
        """Sends a request, and does not read the response."""
        connection = self.enterContext(contextlib.closing(Connection(self.agent)))
        connection.request(method, f"/v1/{path}", body and json.dumps(body))
        return connection

    def fill_store(self):
        for number in range(40):
            self.assertEqual(request(self.agent, "POST", "kv/set", {"key": f"k{number}", "value": LARGE})[0], 200)

    def ask_itself(self, name, payload=""):
        return self.send("POST", "query", {"name": name, "payload": payload, "timeout_s": DEADLINE})


# Each of these generators yields while its output is blocked.


def standard_stream(case, name, make):
    stream = Stream(case, make)
    case.launch(**{name: stream.writer})
    yield
    case.assertTrue(os.get_blocking(stream.writer), "other processes share these flags")
    stream.read_until("one runs at")


def log_file(case):
    case.launch_on_disk("one.log")
    yield from case.stall_disk(lambda: case.send("POST", "reload"), "reloaded the settings")


def notify_socket(case):
    path = str(case.folder / "notify")
    systemd = case.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    systemd.bind(path)
    with contextlib.suppress(BlockingIOError):
        while True:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
                other.sendto(b"other", socket.MSG_DONTWAIT, path)
    case.launch(environment={"NOTIFY_SOCKET": path, "WATCHDOG_USEC": "3600000000"})
    yield
    systemd.settimeout(DEADLINE)
    while systemd.recv(100) != b"READY=1":
        pass


def monitor(case):
    case.launch()
    with case.send("POST", "monitor", {"events": ["event"]}).getresponse() as response:
        case.assertEqual(response.status, 200)
        for _ in range(100):  # each byte takes several in JSON
            case.assertEqual(request(case.agent, "POST", "event", {"name": "e", "payload": "\1" * 900})[0], 200)
        yield


def store_reader(case, path):
    case.launch()
    case.fill_store()
    with case.send("GET", path).getresponse() as response:
        case.assertEqual(response.status, 200)
        yield


def dns_over_tcp(case):
    case.launch()
    with _dns.tcp(case.dns) as client:
        client.settimeout(0.5)
        with contextlib.suppress(TimeoutError, ConnectionError):
            while True:
                client.sendall(1000 * _dns.framed(_dns.question("one.node.selkie")))
        yield


def handler_input(case):
    config, started = case.folder / "agent.conf", case.folder / "started"
    config.write_text("log-level info\n")
    case.launch("--config", config)
    case.fill_store()
    config.write_text(f"on kv:k=sh -c 'touch {started}; while test -e {started}; do sleep 0.2; done'\n")
    case.send("POST", "reload")
    until(started.exists, case.agent)
    yield


def file_about_members(case, file, expected):
    case.launch_on_disk(file, "--snapshot", case.folder / "snapshot", "--consul-api", "127.0.0.1:0")
    flags = "--name", "newcomer", "--service", "web:80"
    yield from case.stall_disk(lambda: case.agents.start(*flags, join=case.agent), expected)


def registrations(case):
    case.launch_on_disk("snapshot.registrations", "--snapshot", case.folder / "snapshot")
    yield from case.stall_disk(lambda: case.send("POST", "register", {"service": "billing:80"}), "billing")


def store_file(case):
    case.launch_on_disk("store", "--kv-file", case.folder / "store")
    yield from case.stall_disk(case.fill_store, LARGE)


def key_file(case):
    case.launch_on_disk("cluster.key", "--key", case.key_file())
    keys, queries = [_selkie.run("keygen")[1].strip() for _ in range(2)], []

    def install():
        queries.extend(case.ask_itself("selkie:keys", json.dumps({"do": "install", "key": key})) for key in keys)

    for _ in case.stall_disk(install, keys[0]):
        yield
        case.assertEqual(len(case.agent.json("keys")[0]["keys"]), 1, "a key counts only once it is on disk")
    for query in queries:
        case.assertNotIn(b"error", query.getresponse().read())
    case.assertEqual(len(case.agent.json("keys")[0]["keys"]), 3)
    case.assertLess(set(keys), set(case.file.read_text().split()))


def revocation_file(case, starts_with_credential):
    key, credential = f"key {case.key_file()}\n", f"credential {case.authority.issue('one')}\n"
    config = write_secret(case.folder / "agent.conf", key + (credential if starts_with_credential else ""))
    case.launch_on_disk("one.credential.revocations", "--config", config)
    config.write_text(key + credential)
    case.succeed(case.agent.run("reload"))
    lines = [case.authority.revocation(name) for name in ("first", "second")]

    def confirms():
        return b" stored" in case.ask_itself("selkie:credentials").getresponse().read()

    for _ in case.stall_disk(lambda: case.send("POST", "revoke", {"text": lines[0]}), lines[1]):
        yield
        asked = time.monotonic()
        status, answer = request(case.agent, "POST", "revoke", {"text": lines[1]})
        case.assertEqual((status, list(answer)), (200, ["warning"]))
        case.assertGreater(time.monotonic() - asked, 1, "the answer waits for the disk")
        case.assertFalse(confirms() or case.agent.json("info")["credential"]["revocations_stored"])
    until(confirms, case.agent)
    case.assertEqual(sorted(case.file.read_text().splitlines(keepends=True)), sorted(lines))


OUTPUTS = {
    "log_pipe": (standard_stream, "stderr", os.pipe),
    "log_socket": (standard_stream, "stderr", socket_pair),
    "log_terminal": (standard_stream, "stderr", os.openpty),
    "log_file": (log_file,),
    "standard_output": (standard_stream, "stdout", os.pipe),
    "notify_socket": (notify_socket,),
    "monitor": (monitor,),
    "watch": (store_reader, "kv/watch"),
    "http_client": (store_reader, "kv"),
    "dns_client": (dns_over_tcp,),
    "handler_input": (handler_input,),
    "snapshot": (file_about_members, "snapshot", "newcomer"),
    "saved_catalog": (file_about_members, "snapshot.catalog", "members"),
    "registrations_file": (registrations,),
    "store_file": (store_file,),
    "key_file": (key_file,),
    "revocation_file": (revocation_file, True),
    "revocation_file_from_a_reload": (revocation_file, False),
}


class Outputs(Case):
    def check(self, block, *arguments):
        with contextlib.contextmanager(block)(self, *arguments):
            for _ in range(10):  # for several turns of the loop
                self.assertEqual(_dns.ask(self.dns, "one.node.selkie"), ("NOERROR", 1))
                time.sleep(0.02)


for output, row in OUTPUTS.items():
    setattr(Outputs, f"test_dns_works_with_a_blocked_{output}", functools.partialmethod(Outputs.check, *row))


class Log(Case):
    LINES = 3000

    def overflow(self, *flags):
        """Each failed reload logs one long line."""
        self.stream, config = Stream(self), self.folder / "agent.conf"
        config.write_text("log-level error\n")
        self.launch("--config", config, *flags, stderr=self.stream.writer)
        config.write_text(f"log-level {'x' * 900}\n")
        for _ in range(self.LINES - 1):
            request(self.agent, "POST", "reload")
        config.write_text("log-level final\n")
        request(self.agent, "POST", "reload")

    def test_every_line_is_written_or_counted(self):
        self.overflow("--log-format", "json")
        lines = self.stream.read_until("final")
        (notice,) = (entry["message"] for entry in map(json.loads, lines) if entry["level"] == "warning")
        self.assertEqual(int(re.match(r"dropped (\d+) log lines", notice)[1]) + len(lines) - 1, self.LINES)
        self.assertAlmostEqual(len("\n".join(lines)), 1 << 20, delta=4096)

    def test_a_slow_reader_gets_the_last_line_before_an_exit(self):
        self.overflow()
        self.agent.process.terminate()
        while self.agent.process.poll() is None and b"final" not in self.stream.received:
            self.stream.received += os.read(self.stream.reader, 4096)
            time.sleep(0.05)
        self.assertRegex("\n".join(self.stream.read_until("final")), r"Z warning dropped \d+ log lines")

    def test_a_stalled_reader_does_not_prevent_an_exit(self):
        self.launch(stdout=Stream(self).writer, stderr=Stream(self).writer)
        self.agent.process.terminate()
        failing = subprocess.run([_selkie.SELKIE, "agent", "--nosuch"], stderr=Stream(self).writer, timeout=DEADLINE)
        self.assertEqual((self.agent.exit_code(), failing.returncode), (0, 2))

    def test_a_fatal_error_waits_for_the_reader_of_a_non_blocking_pipe(self):
        stream = Stream(self)
        os.set_blocking(stream.writer, False)
        with subprocess.Popen([_selkie.SELKIE, "agent", "--nosuch"], stderr=stream.writer):
            time.sleep(0.5)
            stream.read_until("nosuch")


if __name__ == "__main__":
    unittest.main()
