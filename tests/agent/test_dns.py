"""`selkie agent --dns`: what clients get over UDP and TCP, and what they cannot do to the agent."""

import random
import signal
import socket
import struct
import time
import unittest

import _dns
import _dns_case
import _loopback
import _manual
from _agents import _selkie, until
from _dns_case import WEB, response


class Dns(_dns_case.Case):
    def test_members_come_and_go(self):
        agent, address = self.start("--name", "one")
        self.assertEqual(agent.run("register", "web:8080")[0], 0)
        self.assertIn(f"serving DNS for the domain selkie at {address}\n", agent.text())
        self.assertEqual(_dns.ask(address, "web.service.selkie"), ("NOERROR", 1))
        other = self.agents.start("--profile", "local", "--name", "two", join=agent)
        self.assertEqual(other.run("register", "web:8080")[0], 0)
        until(lambda: _dns.ask(address, "_web._tcp.service.selkie", _dns.SRV) == ("NOERROR", 2), agent, other)
        self.assertEqual(_dns.ask(address, "two.node.selkie"), ("NOERROR", 1))
        other.run("deregister", "web")
        until(lambda: _dns.ask(address, "_web._tcp.service.selkie", _dns.SRV) == ("NOERROR", 1), agent, other)
        other.signal(signal.SIGKILL)
        until(lambda: _dns.ask(address, "two.node.selkie") == ("NXDOMAIN", 0), agent)
        agent.run("register", "db:5432")
        agent.run("deregister", "web")
        self.assertEqual(_dns.ask(address, "db.service.selkie"), ("NOERROR", 1))
        self.assertEqual(_dns.ask(address, "web.service.selkie"), ("NXDOMAIN", 0))

    def test_a_service_that_drains_is_left_out(self):
        agent, address = self.start("--service", "web:8080", "--service", "metrics:9100")
        self.assertEqual(_dns.ask(address, "_web._tcp.service.selkie", _dns.SRV), ("NOERROR", 1))
        self.assertEqual(agent.run("drain", "web")[0], 0)
        self.assertEqual(_dns.ask(address, "_web._tcp.service.selkie", _dns.SRV), ("NXDOMAIN", 0))
        self.assertEqual(_dns.ask(address, "_metrics._tcp.service.selkie", _dns.SRV), ("NOERROR", 1))
        self.assertEqual(agent.run("undrain", "web")[0], 0)
        self.assertEqual(_dns.ask(address, "_web._tcp.service.selkie", _dns.SRV), ("NOERROR", 1))

    def test_a_failing_instance_is_named_once_its_service_fails_open(self):
        settings = self.agents.folder / "agent.conf"
        settings.write_text("service web:8080\ncheck web=false\ncheck-every 100ms\n")
        agent, address = self.start("--config", settings)
        until(lambda: _dns.ask(address, "web.service.selkie") == ("NXDOMAIN", 0), agent)
        recipe = _manual.block("docs/dns.md", "dns-fail-open web")
        settings.write_text(f"{settings.read_text()}{recipe}\ndns-fail-open db, cache\n")
        self.assertEqual(agent.run("reload")[0], 0)
        until(lambda: _dns.ask(address, "web.service.selkie") and "DNS returns failing" in agent.text(), agent)
        for _ in range(2):
            self.assertEqual(_dns.ask(address, "_web._tcp.service.selkie", _dns.SRV), ("NOERROR", 1))
        message = "all instances of the service web are failing their health checks, so DNS returns failing instances\n"
        self.assertEqual(agent.text().count(message), 1)
        settings.write_text(f"{settings.read_text()}dns-fail-open off\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(_dns.ask(address, "web.service.selkie"), ("NXDOMAIN", 0))

    def test_the_variable_of_the_upgrade_step_lets_services_fail_open(self):
        name, value = _manual.block("docs/upgrading.md", "[Service]\nEnvironment=SELKIE_DNS").split("=")[1:]
        flags = "--service", "etcd:2379", "--check", "etcd=false", "--check-every", "100ms"
        agent, address = self.start(*flags, environment={name: value.strip()})
        until(lambda: _dns.ask(address, "etcd.service.selkie") and "DNS returns failing" in agent.text(), agent)

    def test_off_removes_the_addresses_of_earlier_files_also_in_a_reload(self):
        packaged, own = self.agents.folder / "agent.conf", self.agents.folder / "own.conf"
        taken = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        taken.bind(("127.0.0.1", 0))
        packaged.write_text(f"dns 127.0.0.1:{taken.getsockname()[1]}\n")
        own.write_text("dns off\n")
        agent = self.agents.start("--config", packaged, "--config", own)
        self.assertEqual(agent.json("info")["dns"], [])
        for lines, count in ("dns off\ndns 127.0.0.1:0\n", 1), ("dns off\n", 0):
            own.write_text(lines)
            self.assertEqual(agent.run("reload")[0], 0)
            self.assertEqual(len(agent.json("info")["dns"]), count)
        self.assertEqual(self.agents.start("--config", packaged, "--dns", "off").json("info")["dns"], [])

    def test_the_domain_and_the_ttl_change_with_a_reload(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("dns-domain Consul.\ndns-ttl 5s\n")
        agent, address = self.start("--config", config, *WEB)
        self.assertIn(struct.pack(">IH4B", 5, 4, 127, 0, 0, 1), response(address, "web.service.consul"))
        self.assertEqual(_dns.ask(address, "web.service.selkie"), ("REFUSED", 0))
        for line, message in (
            ("dns-domain a..b", '"a..b" is not a domain'),
            ("dns-domain .", '"." is not a domain'),
            (f"dns-domain {'a.' * 50}a", "at most 100 characters"),
            ("dns-ttl 1500ms", "expected whole seconds"),
            ("dns-ttl 25h", "from 0 to 24h"),
        ):
            config.write_text(line + "\n")
            self.assertIn(message, agent.run("reload")[2])
        self.assertEqual(_dns.ask(address, "web.service.consul"), ("NOERROR", 1))
        config.write_text("# the defaults\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertIn(struct.pack(">IH4B", 0, 4, 127, 0, 0, 1), response(address, "web.service.selkie"))
        self.assertIn("have no effect without --dns", self.agents.start("--dns-ttl", "1s").text())

    def test_instances_of_failed_members_are_kept_until_the_setting_or_force_leave_ends_it(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("# the defaults\n")
        agent, address = self.start("--config", config)
        flags = "--profile", "local", "--service", "web:80"
        webs = [self.agents.start(*flags, "--name", f"web-{n}", join=agent) for n in range(3)]

        def ask():
            return _dns.ask(address, "web.service.selkie", _dns.SRV)

        until(lambda: ask() == ("NOERROR", 3))
        for web in webs:
            web.process.kill()
        until(lambda: list(agent.members().values()).count("failed") == 3)
        self.assertEqual(ask(), ("NOERROR", 3))
        self.assertIn("DNS keeps the instances of the failed members", agent.text())
        self.assertEqual(agent.run("force-leave", "web-0")[0], 0)
        until(lambda: ask() == ("NOERROR", 2))
        config.write_text("dns-keep-failed 0\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(ask(), ("NXDOMAIN", 0))

    def test_pipelined_responses_do_not_wait_for_an_ack(self):
        _, address = self.start(*WEB)
        with _dns.tcp(address) as client:

            def seconds_for_two():
                start = time.monotonic()
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
                client.sendall(2 * _dns.framed(_dns.question("web.service.selkie")))
                self.assertTrue(_dns.receive(client) and _dns.receive(client))
                return time.monotonic() - start

            seconds = [seconds_for_two() for _ in range(40)]
        self.assertLess(min(seconds[20:]), 0.03)  # an ack is delayed by 40 ms, except on a new connection

    def test_answers_come_from_the_address_that_was_asked(self):
        port = self.start(*WEB, at=":0")[1].rpartition(":")[2]
        self.assertEqual(_dns.ask(f"127.0.0.1:{port}", "web.service.selkie"), ("NOERROR", 1))
        self.assertEqual(_dns.ask(f"127.0.0.5:{port}", "web.service.selkie"), ("NOERROR", 1))
        with self.subTest("IPv6"):
            if not _loopback.has_ipv6():
                self.skipTest("no IPv6 here")
            self.assertEqual(_dns.ask(f"[::1]:{port}", "web.service.selkie"), ("NOERROR", 1))

    def test_tcp_queries_can_be_fragmented(self):
        _, address = self.start(*WEB)
        questions = b"".join(
            _dns.framed(_dns.question("web.service.selkie", number=number)) for number in range(200)
        )
        for size in (1, 7, 1000, len(questions)):
            with _dns.tcp(address) as client:
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for at in range(0, len(questions), size):
                    client.sendall(questions[at : at + size])
                for number in range(200):
                    self.assertEqual(_dns.read(_dns.receive(client)), (number, "NOERROR", 1))

    def test_many_connections_keep_nobody_out(self):
        agent, address = self.start(*WEB)
        idle = [self.enterContext(_dns.tcp(address)) for _ in range(300)]
        with _dns.tcp(address) as client:
            client.sendall(_dns.framed(_dns.question("web.service.selkie")))
            self.assertEqual(_dns.read(_dns.receive(client)), (1, "NOERROR", 1))
        self.assertEqual(_dns.receive(idle[0]), b"")  # it was silent for longest
        self.assertGreaterEqual(self.metric(agent, "clients_dropped_total"), 200)
        self.assertEqual(agent.run("leave"), (0, "", ""))
        self.assertEqual(agent.exit_code(), 0)

    def pause_with_busy_connections(self, agent, address):
        """Fill all 100 slots, pause the agent, and pipeline queries on each connection. After SIGCONT, every connection
        has a write whose callback is pending during the next 20 passes of the loop."""
        query = _dns.framed(_dns.question("web.service.selkie"))
        clients = [self.enterContext(_dns.tcp(address)) for _ in range(100)]
        for client in clients:
            client.sendall(query)
            self.assertEqual(_dns.read(_dns.receive(client)), (1, "NOERROR", 1))
        agent.signal(signal.SIGSTOP)
        for client in clients:
            client.sendall(20 * query)

    def test_busy_connections_can_be_dropped(self):
        agent, address = self.start(*WEB)
        self.pause_with_busy_connections(agent, address)
        newcomers = [self.enterContext(_dns.tcp(address)) for _ in range(10)]
        agent.signal(signal.SIGCONT)
        newcomers[-1].sendall(_dns.framed(_dns.question("web.service.selkie")))
        self.assertEqual(_dns.read(_dns.receive(newcomers[-1])), (1, "NOERROR", 1))
        self.assertEqual(agent.run("leave"), (0, "", ""))
        self.assertEqual(agent.exit_code(), 0)

    def test_the_agent_can_stop_while_connections_are_busy(self):
        agent, address = self.start(*WEB)
        self.pause_with_busy_connections(agent, address)
        agent.signal(signal.SIGTERM)
        agent.signal(signal.SIGCONT)
        self.assertEqual(agent.exit_code(), 0)

    def test_malformed_queries_do_not_stop_the_server(self):
        seed = random.randrange(1 << 32)
        print("seed", seed)
        chance = random.Random(seed)
        agent, address = self.start(*WEB)
        good = _dns.question("web.service.selkie", 1)
        with _dns.udp(address) as client:
            for _ in range(2000):
                damaged = bytearray(good)
                for _ in range(chance.randrange(1, 5)):
                    damaged[chance.randrange(len(damaged))] = chance.randrange(256)
                client.send(damaged[: chance.randrange(len(damaged) + 1)])
        until(lambda: _dns.ask(address, "web.service.selkie") == ("NOERROR", 1), agent)
        for size in (0, 1, 1300, 65535):
            with _dns.tcp(address) as client:
                client.sendall(struct.pack(">H", size) + b"x" * min(size, 2000))
                self.assertEqual(_dns.receive(client), b"")
        self.assertEqual(_dns.ask(address, "web.service.selkie"), ("NOERROR", 1))
        self.assertGreater(self.metric(agent, 'questions_total{result="invalid"}'), 0)

    def test_nobody_is_answered_by_default(self):
        self.assertEqual(self.agents.start().json("info")["dns"], [])

    def test_addresses_change_while_it_runs(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("dns 127.0.0.1:0, 127.0.0.2:0\n")
        agent = self.agents.start("--config", config, *WEB)
        first, second = agent.json("info")["dns"]
        self.assertEqual(_dns.ask(first, "web.service.selkie"), ("NOERROR", 1))
        self.assertEqual(_dns.ask(second, "web.service.selkie"), ("NOERROR", 1))
        config.write_text("dns 127.0.0.3:0\ndns 192.0.2.1:0\n")
        self.assertIn("--dns 192.0.2.1:0: Cannot assign requested address", agent.run("reload")[2])
        config.write_text(f"dns 0.0.0.0:{first.split(':')[1]}\n")
        expected = f"this agent already uses the port at {first}: restart it without that address"
        self.assertIn(expected, agent.run("reload")[2])
        self.assertEqual(agent.json("info")["dns"], [first, second])
        config.write_text("dns 127.0.0.2:0\ndns 127.0.0.3:0\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(agent.json("info")["dns"][0], second)
        for address in agent.json("info")["dns"]:
            self.assertEqual(_dns.ask(address, "web.service.selkie"), ("NOERROR", 1))
        with self.assertRaises(ConnectionRefusedError):
            _dns.ask(first, "web.service.selkie")
        self.assertRegex(agent.run("info")[1], f"DNS at +{second}\n")
        config.write_text("# nothing\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(agent.json("info")["dns"], [])
        self.assertEqual(agent.run("leave"), (0, "", ""))
        self.assertEqual(agent.exit_code(), 0)

    def test_errors_name_the_address_and_the_cause(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp, socket.socket() as tcp:
            udp.bind(("127.0.0.1", 0))
            tcp.bind(("127.0.0.1", 0))
            tcp.listen()
            for address, message in (
                ("127.0.0.1:%d" % udp.getsockname()[1], "Address already in use: does another program use this port?"),
                ("127.0.0.1:%d" % tcp.getsockname()[1], "Address already in use: does another program use this port?"),
                ("localhost", '"localhost" is not an address: expected one such as 10.0.0.5, 10.0.0.5:8600'),
                ("192.0.2.1", "Cannot assign requested address: this machine has no such address"),
            ):
                path = self.agents.folder / "refused.sock"
                code, out, err = _selkie.run("agent", "--bind", "127.0.0.1:0", "--socket", path, "--dns", address)
                self.assertIn(code, (1, 2))
                self.assertEqual((out, err.count("\n")), ("", 1), err)
                self.assertIn(f"--dns {address}: {message}", err)


if __name__ == "__main__":
    unittest.main()
