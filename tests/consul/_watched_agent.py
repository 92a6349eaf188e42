"""An agent of Consul or selkie, with clients that keep track of what it reports.

The clients are coroutines with plain sockets, because hundreds of them must leave CPU time for the agents."""

import asyncio
import json
import re
import socket
import struct
import subprocess
import time

from _lab import _agents

import _dns  # isort: skip (_lab extends the path)

HTTP_PORT, DNS_PORT = 8500, 8600
SERVER = 2  # the number of the agent that is Consul's server, and selkie's seed
CONSUL_EXIT_S = 10  # within a round of the lives
NO_ANSWER = "no answer"
FAILURES = (OSError, ValueError, IndexError)  # no answer, or a part of one


class Agent:
    """It listens on a loopback address of the machine. Agents with the same number share their definitions."""

    def __init__(self, machine, number):
        self.machine, self.number = machine, number
        self.ip, self.seed = f"{self.network}.{number}", f"{self.network}.{SERVER}"
        self.state = f"/run/state-{self.ip}"  # the test's own tmpfs: Consul's reads wait while it writes to a disk
        self.directory = machine.test.folder / f"consul.d-{number}"
        self.directory.mkdir(exist_ok=True)
        self.polled = time.monotonic()
        self.views = {}  # (view, service): {ID: value}, or None without an answer

    async def start(self):
        self.process = await asyncio.to_thread(self.spawn)
        async with asyncio.timeout(_agents.DEADLINE):
            while len(await self.get("catalog/nodes") or []) != 2:
                await asyncio.sleep(0.2)

    async def restart(self, signal):
        self.process.send_signal(signal)
        await asyncio.to_thread(self.wait_for_exit)
        await self.start()

    def wait_for_exit(self):
        self.process.wait(_agents.DEADLINE)

    async def exchange(self, port, request):
        loop, response = asyncio.get_running_loop(), b""
        with socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as stream:
            stream.connect_ex((self.ip, port))
            await loop.sock_sendall(stream, request)
            while part := await loop.sock_recv(stream, 1 << 16):
                response += part
                if port == DNS_PORT and len(response) == 2 + int.from_bytes(response[:2], "big"):
                    return response[2:]
        return response

    async def request(self, method, path, body=None):
        """Returns the status, the JSON and the index."""
        text = json.dumps(body) if body else ""
        request = f"{method} /v1/{path} HTTP/1.0\r\nHost: {self.ip}\r\nContent-Length: {len(text)}\r\n\r\n{text}"
        try:
            head, _, text = (await self.exchange(HTTP_PORT, request.encode())).partition(b"\r\n\r\n")
            status, index = int(head.split()[1]), re.search(rb"X-Consul-Index: (\d+)", head)
            return status, json.loads(text) if status == 200 and text else None, int(index[1]) if index else 0
        except FAILURES:
            return 0, None, 0

    async def get(self, path):
        return (await self.request("GET", path))[1]

    async def put(self, path, body=None):
        return (await self.request("PUT", f"agent/{path}", body))[0]

    def view(self, view, service, instance):
        """Returns None if the instance is not listed."""
        listed = self.views.get((view, service))
        return NO_ANSWER if listed is None else listed.get(instance)

    async def watch_checks(self):
        while True:
            self.polled = time.monotonic()
            services, checks = await self.get("agent/services"), await self.get("agent/checks")
            statuses = {instance: {} for instance in services or {}}
            for check_id, check in (checks or {}).items():
                statuses.get(check["ServiceID"], {})[check_id] = check["Status"]
            self.views["checks", None] = None if None in (services, checks) else statuses
            await asyncio.sleep(1)

    async def watch_health(self, service):
        """Its reads block, so that a missed wake-up is a difference too."""
        index, fields = 0, ("Port", "Tags", "Meta", "Weights")
        while True:
            _, entries, index = await self.request("GET", f"health/service/{service}?passing&index={index}&wait=40s")
            instances = [entry["Service"] for entry in entries or []]
            listed = {instance["ID"]: [instance[field] or None for field in fields] for instance in instances}
            self.views["health", service] = None if entries is None else listed
            await asyncio.sleep(1)

    async def watch_dns(self, service, describe):
        """`describe` turns the weight and the port of an SRV record into an ID and a value."""
        query = _dns.question(f"{service}.service.consul", _dns.SRV)
        while True:
            try:
                answer = await self.exchange(DNS_PORT, _dns.framed(query))
                _, _, records = answer.partition(b"\0\x21\0\1")  # the type and the class end the question
                fields = re.findall(b"\0\x21\0\1.{8}(.{4})", records, re.S)
                listed = dict(describe(*struct.unpack(">2H", each)) for each in fields)
                self.views["dns", service] = listed if _dns.read(answer)[1] in ("NOERROR", "NXDOMAIN") else None
            except (*FAILURES, struct.error):
                self.views["dns", service] = None
            await asyncio.sleep(2)


class Consul(Agent):
    network = "127.0.1"

    def spawn(self):
        flags = f"-node m{self.number} -bind {self.ip} -client {self.ip} -hcl disable_update_check=true"
        flags += " -hcl performance{raft_multiplier=2} -hcl limits{http_max_conns_per_client=2000}"
        flags += " -server -bootstrap" if self.number == SERVER else f" -retry-join {self.seed} -retry-interval 1s"
        files = "-data-dir", self.state, "-config-dir", self.directory
        return self.machine.start("consul", "agent", *flags.split(), *files)

    def wait_for_exit(self):
        """Rarely, Consul 1.7.3 logs a SIGTERM and goes on running."""
        try:
            self.process.wait(CONSUL_EXIT_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Selkie(Agent):
    network = "127.0.2"

    def spawn(self):
        flags = f"--bind {self.ip} --join {self.seed} --dns {self.ip}:{DNS_PORT} --dns-domain consul"
        flags += f" --consul-api {self.ip} --consul-anonymous catalog,register"
        flags = *flags.split(), "--snapshot", self.state, "--consul-files", self.directory
        return self.machine.test.network.start_member(self.machine.host, *flags, name=f"m{self.number}").process
