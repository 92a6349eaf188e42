"""`selkie register -- COMMAND`: an instance that lasts as long as its command."""

import os
import select
import signal
import subprocess
import time
import unittest

import _agents
from _agents import _selkie, until
from _registration import instances, request, stop

# Prints its process id, and then the signals that it receives. It ends with its input, so no test leaves it behind.
SERVER = """trap 'echo HUP' HUP; trap 'echo TERM' TERM; exec 3<&0; cat <&3 >/dev/null & echo $$
while kill -0 $! 2>/dev/null; do wait $!; done"""
PASSING = {"api:7000": "passing"}


def read_line(wrapper):
    """The next line of its output; "" when every process that shares the output has ended."""
    if not select.select([wrapper.stdout], [], [], _agents.DEADLINE)[0]:
        raise AssertionError("the command neither prints nor ends")
    return wrapper.stdout.readline().decode().strip()


class Command(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.command = [_selkie.SELKIE, "register", "--socket", self.agents.folder / "agent.sock", "api:7000"]

    def start(self):
        return self.agents.start("--snapshot", self.agents.folder / "snapshot", name="agent")

    def wrap(self, *flags):
        """The wrapper, and the process id of its command."""
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "bufsize": 0}
        command = [*self.command, *flags, "--", "sh", "-c", SERVER]
        wrapper = self.enterContext(subprocess.Popen(command, start_new_session=True, **pipes))
        self.addCleanup(wrapper.kill)
        return wrapper, int(read_line(wrapper))

    def run_command(self, *command, **options):
        return _selkie.run(*self.command[1:], "--", *command, **options)

    def test_killing_the_command_or_the_wrapper_ends_the_registration_and_all_processes(self):
        agent = self.start()
        for victim, status in (("command", 128 + signal.SIGKILL), ("wrapper", -signal.SIGKILL)):
            with self.subTest(victim):
                wrapper, command = self.wrap()
                self.assertEqual(instances(agent), PASSING)
                os.kill(command if victim == "command" else wrapper.pid, signal.SIGKILL)
                until(lambda: not instances(agent), agent)
                self.assertEqual(wrapper.wait(_agents.DEADLINE), status)
                self.assertEqual(wrapper.stderr.read(), b"")  # ends only when the command's own child has ended
        self.assertFalse((self.agents.folder / "snapshot.registrations").exists())

    def test_sigterm_drains_before_it_is_passed_on(self):
        agent = self.start()
        other = self.agents.start(join=agent)
        wrapper, _ = self.wrap("--drain-delay", "500ms")
        until(lambda: instances(other) == PASSING, other)
        wrapper.send_signal(signal.SIGHUP)
        self.assertEqual((read_line(wrapper), instances(agent)), ("HUP", PASSING))
        begin = time.monotonic()
        os.killpg(wrapper.pid, signal.SIGTERM)  # as `timeout` and some supervisors do
        self.assertEqual(read_line(wrapper), "TERM")
        self.assertGreaterEqual(time.monotonic() - begin, 0.5)
        self.assertEqual(instances(other), {"api:7000": "draining"})
        wrapper.stdin.close()
        self.assertEqual(read_line(wrapper), "")
        until(lambda: not instances(agent), agent)
        self.wrap()
        self.assertEqual(instances(agent), PASSING)

    def test_a_second_signal_skips_the_delay(self):
        agent = self.start()
        wrapper, _ = self.wrap("--drain-delay", "1h")
        wrapper.terminate()
        until(lambda: instances(agent) == {"api:7000": "draining"}, agent)
        wrapper.terminate()
        self.assertEqual(read_line(wrapper), "TERM")

    def test_a_stopped_agent_does_not_keep_the_signal_from_the_command(self):
        agent = self.start()
        wrapper, _ = self.wrap("--drain-delay", "0")
        agent.signal(signal.SIGSTOP)
        wrapper.terminate()
        self.assertEqual(read_line(wrapper), "TERM")

    def test_it_registers_whenever_the_agent_is_back(self):
        wrapper, _ = self.wrap()
        self.assertIn(b"api:7000 is not registered, retrying: no agent", wrapper.stderr.readline())
        for end in (signal.SIGKILL, signal.SIGTERM):
            agent = self.start()
            until(lambda: instances(agent) == PASSING, agent)
            agent.signal(end)
            agent.exit_code()
        wrapper.terminate()
        self.assertEqual(read_line(wrapper), "TERM")

    def test_a_drained_command_stays_drained_when_the_agent_restarts_but_its_successor_does_not(self):
        agent = self.start()
        wrapper, _ = self.wrap()
        request(agent, "POST", "drain", {"service": "api"})
        stop(agent)
        agent = self.start()
        self.assertEqual(until(lambda: instances(agent), agent), {"api:7000": "draining"})
        stop(agent)
        wrapper.kill()
        agent = self.start()
        self.wrap()
        self.assertEqual(instances(agent), PASSING)

    def test_only_deregistering_takes_the_instance_from_its_command(self):
        agent = self.start()
        wrapper, _ = self.wrap()
        code, out, err = self.run_command("echo", "started")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("registered already, for a running command", err)
        self.assertEqual(request(agent, "POST", "register", {"service": "api:7000"})[0], 409)
        self.assertEqual(request(agent, "POST", "deregister", {"service": "api"})[0], 200)
        self.assertIn(b"was deregistered", wrapper.stderr.readline())
        self.assertEqual(request(agent, "POST", "register", {"service": "api:7000"})[0], 200)
        wrapper.terminate()
        self.assertEqual(read_line(wrapper), "TERM")
        wrapper.stdin.close()
        wrapper.wait(_agents.DEADLINE)
        self.assertEqual(instances(agent), PASSING)


if __name__ == "__main__":
    unittest.main()
