"""The resolver takes 127.0.0.010 and the other HOSTS for 127.0.0.8. No new check or seed has such a host."""

import json
import socket
import unittest

import _consul_api
from _agents import _selkie, until
from _registration import Case, instances, request, stop

HOSTS = "127.0.0.010", "127.8", "0x7f.8", "2130706440"


def checks_at(authority):
    return (
        {"tcp": authority},
        {"http": f"http://{authority}/health"},
        {"http": f"https://{authority}"},
        {"grpc": f"grpc://{authority}/shop"},
    )


class Refusals(Case):
    def setUp(self):
        super().setUp()
        self.port = self.enterContext(socket.create_server(("127.0.0.8", 0))).getsockname()[1]

    def validate(self, host):
        """Yields the result for each setting that has a host."""
        config, folder = self.agents.folder / "agent.conf", self.agents.folder / "consul.d"
        folder.mkdir(exist_ok=True)
        service = {"name": "web", "port": 80, "check": {"tcp": f"{host}:80", "interval": "1s"}}
        (folder / "web.json").write_text(json.dumps({"service": service}))
        targets = f"tcp:{host}:80", f"tcp:[{host}]:80", f"http://{host}/", f"https://{host}", f"grpc://{host}:80"
        checks = (f"service web:80\ncheck web={target}" for target in targets)
        for lines in *checks, f"join {host}", f"join {host}:80", f"consul-files {folder}":
            config.write_text(f"bind 127.0.0.1:0\n{lines}\n")
            code, out, err = _selkie.run("validate", "--config", config)
            yield code, out + err

    def test_settings(self):
        for code, text in self.validate("127.0.0.10"):
            self.assertEqual(code, 0, text)
        for host in HOSTS:
            for code, text in self.validate(host):
                self.assertNotEqual(code, 0, host)
                self.assertIn(host, text)

    def test_registrations(self):
        agent = self.start("--consul-api", "127.0.0.1:0", "--consul-anonymous", "catalog,register")
        for host in HOSTS:
            authority = f"{host}:{self.port}"
            for body in ({"service": "web:80", "checks": [check]} for check in checks_at(authority)):
                status, answer = request(agent, "POST", "register", body)
                self.assertEqual(status, 400, body)
                self.assertIn(host, answer["error"])
            service = {"Name": "web", "Port": 80, "Check": {"TCP": authority, "Interval": "1s"}}
            answer = _consul_api.ask(agent, "agent/service/register", "PUT", service)
            self.assertEqual(answer.status, 400, answer.text)
            self.assertIn(host, answer.text)
        self.assertIn("127.0.0.010", agent.run("register", "web:127.0.0.010:80")[2])
        self.assertEqual(instances(agent), {})

    def test_hosts_that_a_program_prints(self):
        seed = self.agents.start()
        ip, port = seed.address.split(":")
        agent = self.agents.start("--join", f"exec:echo 0177{ip.removeprefix('127')}:{port}")
        until(lambda: "cannot resolve a seed" in agent.text() or len(agent.members()) == 2, agent)
        self.assertEqual(len(agent.members()), 1)


class Stored(Case):
    def store(self, *definitions):
        entries = [{"definition": json.dumps(definition)} for definition in definitions]
        contents = {"version": 1, "registrations": [{"instance": "db:1"}], "definitions": entries}
        self.file.write_text(json.dumps(contents))

    def test_the_registrations_of_version_0_14_stay(self):
        port = self.enterContext(socket.create_server(("127.0.0.8", 0))).getsockname()[1]
        self.store(
            {"service": "web:80", "checks": [{"tcp": f"127.0.0.010:{port}"}]},
            {"service": "shop:80", "checks": checks_at(f"0x7f.8:{port}")},
            {"service": "mail:0x7f.1:25", "id": "mail"},
        )
        agent = self.start()
        until(lambda: instances(agent).get("web:80") == "passing", agent)
        self.register(agent, "db:2")  # rewrites the file
        stop(agent)
        self.assertEqual(set(instances(self.start())), {"db:1", "db:2", "web:80", "shop:80", "mail"})
        self.assertEqual(list(self.agents.folder.glob("*.damaged*")), [])


if __name__ == "__main__":
    unittest.main()
