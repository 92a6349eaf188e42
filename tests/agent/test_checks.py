"""Checks of services: what they find, what all members learn of it, and programs that misbehave."""

import http.server
import pathlib
import signal
import socket
import threading
import unittest

import _agents
from _agents import _selkie, until

OFTEN = ("--check-every", "100ms")
NEVER_AGAIN = "check-every 365d"  # the second run of a program comes at any point of the interval
NEEDS_FILE = '#!/bin/sh\n[ -e "$0.good" ] || { echo "no file"; echo "another line"; exit 3; }\n'


def states(agent):
    """The services of all members: {"web": "passing"}."""
    members = agent.json("members")["members"]
    return {service["name"]: service["state"] for member in members for service in member["services"]}


def reasons(agent):
    """Why the services of this agent fail. On a slow machine, that can be "no answer" at first."""
    return {service["name"]: service["reason"] for service in agent.json("services")["services"] if service["self"]}


def is_running(program):
    """Whether a process has this path among its arguments. A zombie has none."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if str(program).encode() in (process / "cmdline").read_bytes().split(b"\0"):
                return True
        except OSError:
            pass  # it has just ended
    return False


class Health(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        self.send_response(type(self).status)
        self.end_headers()
        self.wfile.write(f"the path is {self.path}\n".encode())

    def log_message(self, *_):
        pass


class Checks(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def program(self, name, text):
        path = self.agents.folder / name
        path.write_text(text)
        path.chmod(0o755)
        return path

    def settings(self, *lines):
        path = self.agents.folder / "agent.conf"
        path.write_text("\n".join(lines) + "\n")
        return path

    def wait_for_log(self, agent, *texts):
        until(lambda: all(text in agent.text() for text in texts), agent)

    def test_all_members_know_whether_a_service_works(self):
        check = self.program("check", NEEDS_FILE)
        good = pathlib.Path(f"{check}.good")
        first = self.agents.start("--service", "web:80", "--service", "db:1", "--check", f"WEB={check} x", *OFTEN)
        second = self.agents.start(join=first)
        until(lambda: states(second) == {"web": "failing", "db": "passing"}, first, second)
        until(lambda: reasons(first) == {"web": f"{check}: exit code 3: no file", "db": None}, first)
        self.wait_for_log(first, f"the service web is failing: {check}: ")
        good.touch()
        until(lambda: states(second)["web"] == "passing", first, second)
        good.unlink()
        until(lambda: states(second)["web"] == "failing", first, second)

    def test_a_service_fails_until_its_first_check_passed(self):
        check = self.program("check", '#!/bin/sh\nuntil [ -e "$0.good" ]; do sleep 0.05; done\n')
        agent = self.agents.start("--service", "web:80", "--check", f"web={check}")
        self.assertEqual(states(agent), {"web": "failing"})
        self.assertEqual(reasons(agent), {"web": "not checked yet"})
        pathlib.Path(f"{check}.good").touch()
        until(lambda: states(agent) == {"web": "passing"}, agent)

    def test_only_the_first_run_after_the_start_of_the_agent_needs_no_further_success(self):
        def count_runs(name):
            return len(runs.read_text().split()) if (runs := self.agents.folder / f"check.{name}").exists() else 0

        # It fails only in the first run for `late`. No check gets as far as its successes.
        text = '#!/bin/sh\n[ -e "$0.$1" ] || [ $1 != late ]\nresult=$?\necho run >>"$0.$1"\nexit $result\n'
        check, options = self.program("check", text), "check-successes=100 check-grace=1h check-every=1s"
        lines = [f"service {name}:80 {options}\ncheck {name}={check} {name}" for name in ("web", "late", "added")]
        agent = self.agents.start("--config", self.settings(*lines[:2]))
        until(lambda: states(agent)["web"] == "passing", agent)
        self.settings(*lines)
        self.assertEqual(agent.run("reload")[0], 0)
        until(lambda: count_runs("late") >= 3 and count_runs("added") >= 2, agent)
        self.assertEqual(states(agent), {"web": "passing", "late": "failing", "added": "failing"})

    def test_registrations_pass_at_their_first_run_after_a_restart(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        port, flags = listener.getsockname()[1], ("--snapshot", self.agents.folder / "snapshot")
        check = {"check": "tcp", "check_successes": 100}
        agent = self.agents.start(*flags)
        self.assertEqual(_agents.request(agent, "POST", "register", {"service": f"stored:{port}", **check})[0], 200)
        agent.process.terminate()
        self.assertEqual(agent.exit_code(), 0)
        agent = self.agents.start(*flags)
        for name, is_resumed in ("new", False), ("resumed", True):  # `selkie register -- COMMAND` resumes
            body = {"service": f"{name}:{port}", "resumed": is_resumed, **check}
            self.assertEqual(_agents.request(agent, "POST", "register", body)[0], 200)
        until(lambda: states(agent) == {"stored": "passing", "resumed": "passing", "new": "failing"}, agent)

    def test_ports_and_pages_are_checked_without_a_program(self):
        listener = socket.create_server(("127.0.0.1", 0))
        port = listener.getsockname()[1]
        page = type("Page", (Health,), {})
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), page)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        url = f"http://127.0.0.1:{server.server_port}/health"
        flags = ("--service", "db:1,web:2", "--check", f"db=tcp:127.0.0.1:{port}", "--check", f"web={url}?x")
        agent = self.agents.start(*flags, "--check-every", "1s")
        until(lambda: states(agent) == {"db": "passing", "web": "passing"}, agent)
        page.status = 503
        listener.close()
        until(lambda: reasons(agent)["db"] == f"tcp:127.0.0.1:{port}: connection refused", agent)
        until(lambda: reasons(agent)["web"] == f"{url}: HTTP 503: the path is /health?x", agent)
        self.assertEqual(states(agent), {"db": "failing", "web": "failing"})

    def test_each_instance_has_its_own_reason_on_another_machine(self):
        def list_reasons(agent):
            return {service["id"]: service["reason"] for service in agent.json("services", "--stale")["services"]}

        closed = [self.enterContext(socket.socket()) for _ in range(8)]
        for each in closed:
            each.bind(("127.0.0.1", 0))
        # The instance at a host name comes first, so that its reason could pass for that of its sibling.
        instances = ["web:localhost:1", "web:1", "node_exporter:1", "api.v2:1", "mailer:none", "db:1", "db:1", "slow:1"]
        ids = [*instances[:5], "db", "db: b", "slow:1"]  # the second ID contains the separator of the answer's lines
        first = self.agents.start()
        second, expected = self.agents.start(join=first), {}
        for instance, name, each in zip(instances, ids, closed):
            target = f"127.0.0.1:{each.getsockname()[1]}"
            check = {"tcp": target, "failures": 100 if name == "slow:1" else 1}  # that instance keeps starting
            body = {"service": instance, "checks": [check]} | ({"id": name} if name != instance else {})
            status, answer = _agents.request(first, "POST", "register", body)
            self.assertEqual(status, 200, answer)
            expected[name] = f"tcp:{target}: connection refused"
        until(lambda: list_reasons(first) == expected, first)
        until(lambda: list_reasons(second) == expected, first, second)

    def test_a_program_knows_what_it_checks(self):
        check = self.program("check", '#!/bin/sh\nenv >"$0.new" && mv "$0.new" "$0.env"\n')
        variables = pathlib.Path(f"{check}.env")
        agent = self.agents.start("--service", "web:8080", "--check", f"web={check}")
        until(variables.exists, agent)
        lines = variables.read_text().splitlines()
        self.assertIn("SELKIE_SERVICE_NAME=web", lines)
        self.assertIn("SELKIE_SERVICE_ADDRESS=127.0.0.1:8080", lines)
        self.assertIn(f"SELKIE_SOCKET={agent.socket}", lines)

    def test_new_settings_keep_what_is_known_of_other_services(self):
        once = self.program("once", '#!/bin/sh\necho >>"$0.runs"\n')
        hang = self.program("hang", '#!/bin/sh\n"$0.child"\n')
        self.program("hang.child", "#!/bin/sh\nwhile [ -e $0 ]; do sleep 0.1; done\n")
        bad = self.program("bad", "#!/bin/sh\nexit 1\n")
        web, db = ["service web:1", f"check web={once}"], ["service db:2", f'check db="{hang}"']
        config = self.settings(NEVER_AGAIN, *web, *db)
        agent = self.agents.start("--config", config)
        until(lambda: states(agent) == {"web": "passing", "db": "failing"} and is_running(f"{hang}.child"), agent)

        runs = pathlib.Path(f"{once}.runs").read_text()

        self.settings(NEVER_AGAIN, *web, "service db:2", "service api:3", f"check api={bad}")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(states(agent), {"web": "passing", "db": "passing", "api": "failing"})
        until(lambda: not is_running(f"{hang}.child"), agent)
        self.wait_for_log(agent, "the service api is failing")

        self.settings(NEVER_AGAIN, *web, f"check other={bad}")
        self.assertEqual(agent.run("reload")[0], 1)
        self.settings(NEVER_AGAIN, *web)
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(states(agent), {"web": "passing"})
        self.assertEqual(pathlib.Path(f"{once}.runs").read_text(), runs)

    def test_programs_that_misbehave_leave_no_process(self):
        child = self.program("child", "#!/bin/sh\ntrap '' TERM HUP PIPE\nwhile [ -e $0 ]; do sleep 0.1; done\n")
        programs = {
            "forks": f"{child} &\nexit 1\n",
            "hangs": f"trap '' TERM HUP PIPE\n{child}\nwhile [ -e $0 ]; do sleep 0.1; done\n",
            "floods": "exec yes $0\n",
        }
        flags = []
        for name, text in programs.items():
            flags += ["--service", f"{name}:1", "--check", f"{name}={self.program(name, '#!/bin/sh' + chr(10) + text)}"]
        agent = self.agents.start(*flags, *OFTEN)
        failing = (f"{name} is failing: " for name in ("forks", "hangs", "floods"))
        self.wait_for_log(agent, *failing, "timed out after 1 s")
        self.assertEqual(set(states(agent).values()), {"failing"})
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        until(lambda: not any(is_running(self.agents.folder / name) for name in ("child", *programs)), agent)

    def test_a_missing_interpreter_is_named(self):
        script = self.program("windows", "#!/bin/sh\r\nexit 0\r\n")
        agent = self.agents.start("--service", "web:1", "--check", f"web={script}", *OFTEN)
        self.wait_for_log(agent, f"{script}: the interpreter in its first line is missing, or that line has a Windows")

    def test_a_quote_without_its_end_is_named(self):
        for flags in (("--check", "web='curl -fsS localhost"), ("--on", 'event=say "hello')):
            code, _, err = _selkie.run("validate", "--service", "web:1", *flags)
            self.assertEqual((code, "the closing quote is missing" in err), (2, True), err)

    def test_a_check_needs_a_service(self):
        for flags, complaint in (
            (("--check", "web=true"), "--check web: this member has no such service: add --service web:PORT"),
            (("--service", "web:80", "--check", "web=8080"), "did you mean tcp:8080?"),
            (("--service", "web:80", "--check", "tcp:8080"), "SERVICE=CHECK is expected, as in web=./check-web"),
            (("--check-every", "10ms"), "100ms to"),
        ):
            code, out, err = _selkie.run("agent", *flags)
            self.assertEqual((code, out, err.count("\n")), (2, "", 1), err)
            self.assertIn(complaint, err)


if __name__ == "__main__":
    unittest.main()
