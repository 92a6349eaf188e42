"""What DNS clients get from an agent that has just started."""

import signal
import subprocess
import time
import unittest

import _agents
import _dns
import _dns_case
from _agents import _selkie, until
from _dns_case import WEB
from _loopback import free_address, member_address

PROGRAM = _selkie.BUILD / "examples" / "node"


class Joining(_dns_case.Case):
    def test_an_agent_with_silent_seeds_serves_after_15_seconds_and_denies_nothing(self):
        start = time.monotonic()
        agent, address = self.start("--name", "one", "--join", free_address(), *WEB)
        self.assertEqual(_dns.ask(address, "one.node.selkie"), ("NOERROR", 1))
        while (answer := _dns.ask(address, "web.service.selkie")) == ("SERVFAIL", 0):
            self.assertLess(time.monotonic() - start, 15 + _agents.DEADLINE)
            time.sleep(0.25)
        self.assertGreaterEqual(time.monotonic() - start, 14.9)
        self.assertEqual((answer, _dns.ask(address, "two.node.selkie")), (("NOERROR", 1), ("SERVFAIL", 0)))
        self.assertGreater(self.metric(agent, 'questions_total{result="not-ready"}'), 0)

    def test_the_first_answer_for_a_service_is_complete(self):
        seed = self.agents.start("--profile", "local", "--service", "web:81")
        for port in (82, 83):
            self.agents.start("--profile", "local", "--service", f"web:{port}", join=seed)
        until(lambda: len(seed.json("services")["services"]) == 3, seed)
        with _dns.udp(address := free_address()) as client:
            client.settimeout(0.002)
            flags = "--profile", "local", "--dns", address, "--join", seed.address, "--service", "web:84"
            self.agents.all.append(agent := _agents.Agent(self.agents.folder, "late", *flags))
            answer = None
            while answer is None or answer[0] == "SERVFAIL":
                self.assertIsNone(agent.process.poll())
                try:
                    client.send(_dns.question("web.service.selkie", _dns.SRV))
                    answer = _dns.read(client.recv(8192))[1:]
                except OSError:
                    time.sleep(0.002)
        self.assertEqual(answer, ("NOERROR", 4))

    def test_a_query_waits_for_a_quick_join(self):
        seed = self.agents.start("--profile", "local", *WEB)
        seed_address = seed.address

        def first_answer():
            seed.signal(signal.SIGSTOP)
            agent, address = self.start("--name", "one", "--join", seed_address)
            with _dns.udp(address) as client:
                client.settimeout(_agents.DEADLINE)
                client.send(_dns.question("web.service.selkie"))
                _dns.ask(address, "one.node.selkie")  # so it has read the first query
                seed.signal(signal.SIGCONT)
                answer = _dns.read(client.recv(8192))[1:]
            agent.run("leave")
            return answer

        until(lambda: first_answer() == ("NOERROR", 1))  # on a busy machine, a join may take too long

    @unittest.skipUnless(PROGRAM.exists(), "the examples are not built")
    def test_a_local_program_delays_no_query_while_the_seeds_are_silent(self):
        def is_held():
            time.sleep(0.1)
            with _dns.udp(address) as client:
                client.send(_dns.question("web.service.selkie"))
                client.send(_dns.question("one.node.selkie"))
                first = _dns.read(client.recv(8192))[1]
            self.assertIn(first, ("SERVFAIL", "NOERROR"), "the agent has stopped waiting for its seed")
            return first == "NOERROR"

        agent, address = self.start("--name", "one", "--join", free_address())
        command = [PROGRAM, member_address(), agent.address]
        program = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        self.addCleanup(program.kill)
        until(lambda: len(agent.members()) == 2, agent)
        until(lambda: not is_held(), agent)

    def test_an_agent_can_stop_while_it_holds_queries(self):
        agent, address = self.start("--name", "one", "--join", free_address())
        with _dns.udp(address) as client:
            for _ in range(300):  # more than it holds
                client.send(_dns.question("web.service.selkie"))
                self.assertEqual(_dns.ask(address, "one.node.selkie"), ("NOERROR", 1))
            agent.signal(signal.SIGTERM)
            self.assertEqual(agent.exit_code(), 0)

    def test_an_agent_that_is_its_own_seed_does_not_wait(self):
        own, start = free_address(), time.monotonic()
        agent, address = self.start("--join", own, *WEB, bind=own)
        while (answer := _dns.ask(address, "web.service.selkie")) == ("SERVFAIL", 0):
            self.assertLess(time.monotonic() - start, 14)
        self.assertEqual(answer, ("NOERROR", 1))


if __name__ == "__main__":
    unittest.main()
