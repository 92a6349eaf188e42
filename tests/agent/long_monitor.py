"""`selkie monitor`, which prints what happens."""

import contextlib
import json
import signal
import socket
import subprocess
import threading
import unittest

import _agents
from _agents import _selkie, request, until
from _bulk import cpu_ms


def send_event(agent, name, payload):
    """Send an event without a command for it. The agent refuses some while too many are on their way."""
    body = json.dumps({"name": name, "payload": payload}).encode()
    answer = b" 503 "
    while b" 503 " in answer:
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(agent.socket))
            client.sendall(b"POST /v1/event HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
            answer = client.recv(1000)
    if b" 200 OK" not in answer:
        raise AssertionError(answer)


class Monitor(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def monitor(self, agent, *arguments):
        """A monitor that listens already: it has seen an event."""
        command = [str(_selkie.SELKIE), "monitor", "--socket", str(agent.socket), *arguments, "event:begin"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        monitor = self.enterContext(subprocess.Popen(command, text=True, **pipes))
        self.addCleanup(monitor.kill)
        stop = []

        def begin():
            return stop or (agent.run("event", "begin"), False)[1]

        thread = threading.Thread(target=lambda: until(begin, agent))
        thread.start()
        monitor.stdout.readline()
        stop.append(True)
        thread.join()
        return monitor

    def next(self, monitor):
        """The next line that is not about the begin, the user of a request, or a busy machine."""
        others = (" event begin,", '"name":"begin"', " on the control socket: ", _selkie.PAUSE)
        return next(line for line in monitor.stdout if not any(other in line for other in others))

    def test_events_and_the_log_are_printed(self):
        agent = self.agents.start("--name", "one")
        monitor = self.monitor(agent, "event", "log")
        agent.run("event", "deploy", "v42\n\u202e$(x)")
        text = r"event deploy: v42\n\u{202e}$(x), from one " + agent.address + "\n"
        self.assertEqual(self.next(monitor).partition(" ")[2], text)
        agent.signal(signal.SIGHUP)
        self.assertEqual(self.next(monitor).partition(" ")[2], "log info: reloaded the settings\n")
        agent.run("leave")
        self.assertIn(" log info: left the cluster\n", self.next(monitor))
        self.assertEqual(monitor.wait(_agents.DEADLINE), 1)

    def test_filters_choose_events(self):
        agent = self.agents.start("--profile", "local")
        monitor = self.monitor(agent, "--json", "member-join:role=web", "event:two", "log:warning")
        agent.run("event", "one")
        agent.run("event", "two")
        event = json.loads(self.next(monitor))
        self.assertEqual((event["kind"], event["name"], event["payload"]), ("event", "two", ""))
        self.agents.start("--name", "db", "--tag", "role=db", join=agent)
        self.agents.start("--name", "web", "--tag", "role=web", join=agent)
        event = json.loads(self.next(monitor))
        self.assertEqual((event["kind"], event["member"]["name"]), ("member-join", "web"))

    def test_a_monitor_that_does_not_read_does_not_matter(self):
        agent = self.agents.start()
        monitor = self.monitor(agent, "--json", "event")
        monitor.send_signal(signal.SIGSTOP)
        for _ in range(1500):  # more than 1 MiB, and what the system buffers
            send_event(agent, "flood", 1000 * "x")
        self.assertEqual(agent.run("members")[0], 0)
        monitor.send_signal(signal.SIGCONT)
        monitor.stdout.read()
        self.assertEqual(monitor.wait(_agents.DEADLINE), 1)
        self.assertRegex(monitor.stderr.read(), "^selkie monitor: fell behind: events were lost.*--brief.*\n$")
        self.assertEqual(agent.run("leave")[0], 0)

    def start_with_instances(self, count, *flags):
        config = self.agents.folder / "agent.conf"
        config.write_text("".join(f"service web:{9000 + number}\n" for number in range(count)))
        return self.agents.start("--config", config, "--log-level", "warning", *flags)

    def test_every_event_of_a_large_drain_is_printed(self):
        count = 3000  # more than 1 MiB of brief events
        agent = self.start_with_instances(count)
        monitor = self.monitor(agent, "service-draining")
        monitor.send_signal(signal.SIGSTOP)  # it gets no CPU time until the agent has sent them all
        self.assertEqual(request(agent, "POST", "maintenance", {"enabled": True})[0], 200)
        monitor.send_signal(signal.SIGCONT)
        printed = {self.next(monitor).split()[2] for _ in range(count)}
        self.assertEqual(printed, {f"web:{9000 + number}," for number in range(count)})
        self.assertIsNone(monitor.poll())

    def test_brief_streams_that_do_not_read_are_cut_too(self):
        agent = self.start_with_instances(1000)
        monitors = [self.monitor(agent, "service") for _ in range(8)]
        for monitor in monitors:
            monitor.send_signal(signal.SIGSTOP)
        for number in range(12):  # 6 MB for each, so only together they exceed 32 MiB
            request(agent, "POST", "maintenance", {"enabled": number % 2 == 0})
        monitors[0].send_signal(signal.SIGCONT)
        self.assertEqual(
            monitors[0].communicate(timeout=_agents.DEADLINE)[1], "selkie monitor: fell behind: events were lost\n"
        )

    def test_events_that_nobody_wants_cost_nothing(self):
        agent = self.start_with_instances(1000)

        def measure_drain():
            before = cpu_ms(agent)
            for is_enabled in True, False:
                request(agent, "POST", "maintenance", {"enabled": is_enabled})
            return cpu_ms(agent) - before

        alone = measure_drain()
        self.monitor(agent, "--json", "event")
        self.assertLess(measure_drain(), 5 * alone + 100)  # building them would take fifty times as long

    def test_brief_omits_only_the_instances_of_the_member_in_service_events(self):
        agent = self.start_with_instances(2)
        live = [self.monitor(agent, "--json", *flags, "service", "event:end") for flags in ([], ["--brief"])]
        agent.run("drain", "web:9000")
        agent.run("event", "end")
        (drain, end), brief = ([json.loads(self.next(monitor)) for _ in range(2)] for monitor in live)
        self.assertEqual(json.loads(agent.run("monitor", "--json", "--last", "1", "service")[1]), drain)
        self.assertEqual((len(drain["member"].pop("services")), len(end["member"]["services"])), (2, 2))
        self.assertEqual(brief, [drain, end])
        self.assertEqual(json.loads(agent.run("monitor", "--json", "--brief", "--last", "1", "service")[1]), drain)

        for value, has_services in ("true", False), ("false", True):
            with contextlib.closing(_agents.Connection(agent)) as connection:
                connection.request("GET", f"/v1/events?last=1&event=service&brief={value}")
                line = next(line for line in connection.getresponse() if line.startswith(b"data: "))
            self.assertEqual("services" in json.loads(line[6:])["member"], has_services)
        refusal = 400, {"error": '"brief" is not true or false'}
        self.assertEqual(request(agent, "GET", "events?brief=1"), refusal)
        self.assertEqual(request(agent, "POST", "monitor", {"brief": "true"}), refusal)

    def test_what_happened_before_is_printed(self):
        agent = self.agents.start("--name", "one", "--tag", "role=web")
        for i in range(1, 4):
            agent.run("event", "deploy", f"v{i}")
        agent.run("tags", "set", "role=db")
        self.assertEqual(agent.run("monitor", "--last", "0"), (0, "", ""))
        code, out, err = agent.run("monitor", "--last", "2", "event:deploy")
        self.assertEqual((code, err), (0, ""))
        texts = [line.partition(" ")[2] for line in out.splitlines()]
        self.assertEqual(texts, [f"event deploy: v{i}, from one {agent.address}" for i in (2, 3)])
        code, out, _ = agent.run("monitor", "--json", "--last", "100", "event")
        events = [json.loads(line) for line in out.splitlines()]
        self.assertEqual([event["payload"] for event in events], ["v1", "v2", "v3"])
        self.assertEqual({event["member"]["tags"]["role"] for event in events}, {"web"})
        self.assertIn(" log info: one runs at ", agent.run("monitor", "--last", "100")[1])
        follower = self.monitor(agent, "--last", "1", "--follow", "event:deploy")
        agent.run("event", "deploy", "v4")
        while "v4" not in (line := self.next(follower)):
            self.assertIn(" event deploy: v3, ", line)

    def test_the_latest_thousand_events_are_kept_however_long_they_are(self):
        agent = self.agents.start()
        for i in range(1010):
            send_event(agent, f"{i}", 1000 * "x")

        def kept():
            lines = agent.run("monitor", "--json", "--last", "2000", "event")[1].splitlines()
            return [json.loads(line)["name"] for line in lines]

        until(lambda: kept() == [str(i) for i in range(10, 1010)], agent)

    def test_invalid_events_are_refused(self):
        agent = self.agents.start()
        for event, complaint in (
            ("member-joined", "did you mean member-join?"),
            ("log:loud", "log:error, log:warning or log:info is expected"),
        ):
            code, out, err = agent.run("monitor", event)
            self.assertEqual((code, out, err.count("\n")), (1, "", 1), err)
            self.assertIn(complaint, err)


if __name__ == "__main__":
    unittest.main()
