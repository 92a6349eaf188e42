"""An agent at the real limits of descriptors, tasks and memory."""

import contextlib
import json
import os
import resource
import signal
import socket
import subprocess
import time
import unittest

import _agents
from _agents import _selkie, until


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder

    def script(self, name, text):
        path = self.folder / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return path

    def start_limited(self, limit, *flags, **options):
        """`limit`: an option of prlimit."""
        launcher = self.script("launcher", f'exec prlimit {limit} {_selkie.SELKIE} "$@"')
        return self.agents.start(*flags, program=launcher, **options)

    def read(self, name):
        path = self.folder / name
        return path.read_text() if path.exists() else ""

    def role_handler(self):
        return self.script("handler", f"echo $SELKIE_IS_LEADER >{self.folder}/role")

    @contextlib.contextmanager
    def lowered(self, agent, kind, soft):
        usual = resource.prlimit(agent.process.pid, kind)
        resource.prlimit(agent.process.pid, kind, (soft, usual[1]))
        yield
        resource.prlimit(agent.process.pid, kind, usual)


class Descriptors(Case):
    def test_a_leader_stops_its_service_when_clients_have_taken_all_descriptors(self):
        flags = ("--profile", "local", "--election", "db quorum=2", "--on", f"leader:db={self.role_handler()}")
        leader = self.start_limited("--nofile=60", *flags)
        witness = self.agents.start("--profile", "local", "--election", "db quorum=2 witness", join=leader)
        until(lambda: self.read("role") == "yes\n", leader)
        for _ in range(60):
            client = self.enterContext(socket.socket(socket.AF_UNIX))
            client.connect(str(leader.socket))
            client.sendall(b"POST /v1/monitor HTTP/1.1\r\nHost: agent\r\nContent-Length: 2\r\n\r\n{}")
        until(lambda: "too many open files" in leader.text(), leader)
        witness.signal(signal.SIGKILL)
        until(lambda: self.read("role") == "no\n", leader)

    def test_hanging_checks_leave_descriptors_for_other_work(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=200))
        check = f"check-path=/ check-port={silent.getsockname()[1]} check-timeout=10m"
        services = [f"--service=web:127.0.0.1:{1000 + number} {check}" for number in range(100)]
        flags = ("--check-every", "1s", "--on", "query=echo here")
        agent = self.start_limited("--nofile=80", "--name", "one", *flags, *services)
        until(lambda: "which keeps its state for now: too many open files" in agent.text(), agent)
        self.assertEqual(agent.run("query", "any"), (0, "one: here\n", ""))

    def test_more_checks_than_the_budget_take_turns_after_a_pause(self):
        """After a pause, all checks are due at once, and named checks keep their rhythm."""
        count = 60
        server = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000))
        server.settimeout(_agents.DEADLINE)
        check = {"tcp": f"127.0.0.1:{server.getsockname()[1]}", "interval": "1s"}
        services = [{"name": "web", "id": f"w{port}", "port": port, "check": check} for port in range(1, count + 1)]
        (directory := self.folder / "consul.d").mkdir(mode=0o700)
        (directory / "web.json").touch(mode=0o600)
        (directory / "web.json").write_text(json.dumps({"services": services}))
        agent = self.start_limited("--nofile=80", "--consul-files", directory)
        agent.signal(signal.SIGSTOP)
        time.sleep(1.1)
        agent.signal(signal.SIGCONT)
        until(lambda: "cannot check" in agent.text(), agent)

        def has_quiet_rounds():
            errors = agent.text().count("cannot check")
            for _ in range(3 * count):
                server.accept()[0].close()
            return agent.text().count("cannot check") == errors

        until(has_quiet_rounds, agent)

    def test_the_agent_raises_its_own_limit_and_not_that_of_its_handlers(self):
        agent = self.start_limited("--nofile=100:200", "--name", "one", "--on", "query=sh -c 'ulimit -Sn'")
        self.assertEqual(resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE), (200, 200))
        self.assertEqual(agent.run("query", "any"), (0, "one: 100\n", ""))

    def test_an_event_waits_for_the_end_of_a_shortage(self):
        note = self.script("note", f"echo $SELKIE_EVENT $SELKIE_MEMBER_NAME >>{self.folder}/events")
        agent = self.agents.start("--on", f"member-left,event={note}")
        other = self.agents.start("--name", "other", join=agent)
        until(lambda: "other" in agent.text(), agent)
        with self.lowered(agent, resource.RLIMIT_NOFILE, 10):
            other.run("event", "last")
            until(lambda: f"cannot run the handler {note}: too many open files" in agent.text(), agent)
            other.run("leave")
            until(lambda: " left\n" in agent.text(), agent)
        until(lambda: self.read("events") == "event other\nmember-left other\n", agent)
        self.assertEqual(agent.text().count("cannot run"), 1)

    def test_a_leader_that_cannot_start_its_service_steps_down_in_each_term(self):
        """In the second term, the start is queued behind a run that waits for descriptors."""
        flags = ("--profile", "local", "--election", "db quorum=2", "--on", f"leader:db={self.role_handler()}")
        leader = self.agents.start(*flags)
        address = leader.address
        until(lambda: self.read("role") == "no\n", leader)
        with self.lowered(leader, resource.RLIMIT_NOFILE, 10):
            self.agents.start("--profile", "local", "--election", "db quorum=2 witness", "--join", address)
            until(lambda: leader.text().count("stepping down and backing off") == 2, leader)
        self.assertNotIn("may still run", leader.text())  # the term has not waited for a stop

    def test_an_agent_stops_while_a_handler_waits(self):
        agent = self.agents.start("--on", "event=true")
        few = len(os.listdir(f"/proc/{agent.process.pid}/fd")) + 3
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (few, few))
        agent.run("event", "any")
        until(lambda: "too many open files: retrying" in agent.text(), agent)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)


class Stored(Case):
    """An agent with all the files that threads write."""

    def start_with_files(self, launcher):
        self.key = self.folder / "key"
        self.key.write_text(_selkie.run("keygen")[1])
        self.key.chmod(0o666)
        files = ("--key", self.key, "--snapshot", self.folder / "snapshot", "--kv-file", self.folder / "kv")
        return self.agents.start(*files, "--service", "web:80", "--check", "web=every=200ms true", program=launcher)

    def write_files(self, agent):
        self.assertEqual(agent.run("register", "api:81")[0], 0)
        self.assertIn("api:81", self.read("snapshot.registrations"))
        self.assertEqual(agent.run("kv", "set", "key", "stored-value", "--wait")[0], 0)
        (self.folder / "new").write_text(new := _selkie.run("keygen")[1])
        self.assertEqual(agent.run("keys", "install", self.folder / "new")[0], 0)
        self.assertIn(new.split()[-1], self.key.read_text())

    def stop(self, agent):
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        self.assertIn(b"stored-value", (self.folder / "kv").read_bytes())

    def test_files_are_written_without_threads(self):
        """The limit of tasks does not apply to root."""
        self.folder.chmod(0o777)
        user = "setpriv --reuid 65533 --regid 65533 --clear-groups" if os.geteuid() == 0 else ""
        if subprocess.run([*user.split(), "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            self.skipTest("no right to run setpriv like this")
        program = _selkie.copy_for_others(self.folder)
        no_leak_check = 'export ASAN_OPTIONS="$ASAN_OPTIONS:detect_leaks=0"'  # which needs a thread
        agent = self.start_with_files(
            self.script("launcher", f'{no_leak_check}\nexec {user} prlimit --nproc=1 {program} "$@"')
        )
        until(lambda: "cannot check the service web" in agent.text(), agent)
        self.assertEqual(len(os.listdir(f"/proc/{agent.process.pid}/task")), 1)
        self.write_files(agent)
        self.stop(agent)

    def test_files_are_written_without_memory_for_a_stack(self):
        if "san" in _selkie.BUILD.name:
            self.skipTest("sanitizers need unlimited address space")
        launcher = self.script("launcher", f'exec prlimit --as={200 << 20} --stack={256 << 20} {_selkie.SELKIE} "$@"')
        agent = self.start_with_files(launcher)
        self.assertEqual(len(os.listdir(f"/proc/{agent.process.pid}/task")), 1)
        self.write_files(agent)
        self.stop(agent)


@unittest.skipIf("san" in _selkie.BUILD.name, "sanitizers need unlimited address space")
class Memory(Case):
    LIMIT = f"--as={1 << 30}"

    def test_a_reload_with_far_too_many_services_is_refused(self):
        (config := self.folder / "agent.conf").touch(mode=0o600)
        config.write_text("service web:80\n")
        agent = self.start_limited(self.LIMIT, "--config", config)
        config.write_text("".join(f"service s{number}:80\n" for number in range(200_000)))
        self.assertRegex(agent.run("reload")[2], r"agent.conf:\d+: .*too many instances: at most 4096")
        self.assertEqual([service["name"] for service in agent.json("services")["services"]], ["web"])

    def test_an_endless_import_ends_at_a_size_that_cannot_fit_into_the_store(self):
        agent = self.agents.start("--kv-size", str(1 << 20))
        command = ["prlimit", self.LIMIT, _selkie.SELKIE, "kv", "import", "-", "--socket", agent.socket]
        entry = json.dumps({"key": "a", "value": 16384 * "x", "ephemeral": True})  # which takes no space
        with subprocess.Popen(["yes", entry], stdout=subprocess.PIPE) as lines:
            done = subprocess.run(command, stdin=lines.stdout, capture_output=True, text=True, check=False)
        self.assertIn("standard input: a file of over 72 MiB does not fit into the store (--kv-size)", done.stderr)
        self.assertEqual(done.returncode, 2)

    def test_an_import_that_cannot_fit_is_refused_before_the_rest_of_its_file_is_read(self):
        agent = self.agents.start("--kv-size", str(1 << 20))
        endless = ["seq", "-f", json.dumps({"key": "k/%.0f", "value": 100 * "x"}), "inf"]
        for flags in (), ("--missing",), ("--replace", "k/"):
            command = ["prlimit", f"--data={64 << 20}", _selkie.SELKIE, "kv", "import", *flags, "-"]
            command += ["--socket", agent.socket]
            with subprocess.Popen(endless, stdout=subprocess.PIPE) as lines:
                done = subprocess.run(command, stdin=lines.stdout, capture_output=True, text=True, check=False)
            self.assertRegex(done.stderr, "nothing was imported: .* limit of 1,048,576 bytes")
            self.assertEqual(done.returncode, 1)


if __name__ == "__main__":
    unittest.main()
