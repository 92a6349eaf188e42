"""A machine of python/web-servers.md: an agent that is set up as in Getting started, and gunicorn with two workers."""

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess

import _manual
import _namespaces
import _network
from _agents import DEADLINE, _selkie

SEEDS = "10.0.0.1,10.0.0.2,10.0.0.3"
EXAMPLE = _selkie.SOURCE / "examples/python/wsgi.py"


class Machine:
    """`folder` stands for /etc/selkie and /var/lib/selkie, as the ssh of _workstation expects."""

    def __init__(self, test, number, python):
        self.network, self.python, self.log = test.network, python, test.log
        self.name, self.address = f"host{number}", f"10.0.0.{number}"
        self.host = self.network.add_host(f"{self.address}/24")
        self.folder = self.network.agents.folder / self.name
        self.agent = self.server = None
        for name in ("conf.d", "keys", "app/keys"):
            (self.folder / name).mkdir(parents=True)
        self.agent_key, self.worker_key = self.folder / "cluster.key", self.folder / "keys/cluster.key"
        shutil.copy(self.network.key, self.agent_key)
        shutil.copy(self.network.key, self.worker_key)
        # The workers see their key through a mount, because permissions do not make a file read-only for root.
        _network.run("mount", "--bind", self.folder / "keys", self.folder / "app/keys")
        test.addCleanup(_network.run, "umount", "--lazy", self.folder / "app/keys")
        test.addCleanup(self.kill_server)
        self.write_settings()
        self.deploy(EXAMPLE.read_text())

    def write_settings(self):
        (self.folder / "agent.conf").write_text(f"name {self.name}\nkey {self.agent_key}\n")
        files = {
            "cluster.conf": f"cluster prod\njoin {SEEDS}\n",
            "web.conf": "service web:8080\n",
            "consul.conf": _manual.file("docs/consul-api.md", "/etc/selkie/conf.d/consul.conf"),
            "queries.conf": _manual.block("python/web-servers.md", "on query:uptime"),
            "tags.conf": "tag kind=agent\n",
        }
        for name, text in files.items():
            (self.folder / "conf.d" / name).write_text(text)

    def deploy(self, code):
        """The page says to pass the name of the agents' cluster."""
        (self.folder / "app/wsgi.py").write_text(code.replace('bind=":0"', 'bind=":0", cluster="prod"'))

    def make_worker_key_read_only(self):
        _network.run("mount", "-o", "remount,bind,ro", self.folder / "app/keys")

    def start_agent(self):
        flags = ("--config", self.folder / "agent.conf", "--config", self.folder / "conf.d")
        flags += ("--snapshot", self.folder / "snapshot", "--kv-file", self.folder / "kv")
        self.agent = self.network.agents.start(*flags, name=self.name, namespace=self.host)

    def start_server(self):
        command = _manual.block("python/web-servers.md", "gunicorn -w 2").commands[0]
        variables = {**os.environ, "SEEDS": SEEDS, "KEY_FILE": "keys/cluster.key"}
        with open(self.log, "ab") as log:
            self.server = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.host}", self.python, "-B", "-m", *command.split()],
                cwd=self.folder / "app", env=variables, stdout=log, stderr=log, start_new_session=True,
            )

    def kill_server(self):
        if self.server is not None:
            os.killpg(self.server.pid, signal.SIGKILL)
            self.server.wait()
            self.server = None

    def kill_agent(self):
        self.agent.signal(signal.SIGKILL)
        self.agent.exit_code()

    def crash(self):
        """As in a power cut, no ICMP error tells the other machines."""
        _network.run("ip", "link", "set", self.host, "down")
        self.kill_agent()
        self.kill_server()

    def boot(self):
        _network.run("ip", "link", "set", self.host, "up")
        self.start_server()
        self.start_agent()

    def read_servers(self):
        """Returns the status of the Consul API, and how many servers a load balancer gets from it."""

        def read():
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 8500, timeout=DEADLINE)) as connection:
                connection.request("GET", "/v1/health/service/web?passing")
                response = connection.getresponse()
                return response.status, len(json.load(response)) if response.status == 200 else None

        return _namespaces.call(self.host, read)

    def members(self, *statuses):
        return [member for member in self.agent.json("members")["members"] if member["status"] in statuses]

    def workers(self):
        """The addresses of the workers of all machines that this agent considers live."""
        return {member["address"] for member in self.members("alive", "suspect") if "role" in member["tags"]}

    def own_workers(self):
        return {address for address in self.workers() if address.startswith(f"{self.address}:")}
