"""Three machines with the Consul-compatible API, for Consul's real clients.

Each machine is a network namespace without a default route, so no client reaches anything but the other machines.
"""

import http.client
import http.server
import json
import os
import pathlib
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _namespaces  # noqa: E402
import _network  # noqa: E402
from _network import _agents, _selkie  # noqa: E402

API = "127.0.0.1:8500"
CONDA = _selkie.SOURCE / "build/conda/bin"  # not in the path: Debian's Prometheus lacks Consul discovery
LISTENER = ("--consul-api", API, "--consul-anonymous", "catalog,register,kv:,kv-write:")
NOMAD_AGENT = """
disable_update_check = true
log_level = "INFO"
client {
  cpu_total_compute = 2000
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,vault"
    "driver.allowlist" = "raw_exec"
  }
}
"""
main = _network.main
until = _agents.until


def needs(*programs):
    missing = ", ".join(name for name in programs if not (CONDA / name).exists())
    return unittest.skipIf(missing, f"no {missing} from conda-forge: run scripts/setup slow, with micromamba")


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = "answer 42\n" if self.path == "/metrics" else self.server.name
        self.send_response(200 if self.path != "/health" or self.server.is_healthy else 503)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


class Backend(http.server.ThreadingHTTPServer):
    """Answers with its name, and fails at /health on request."""

    name, is_healthy = "", True

    def handle_error(self, *_):  # a client that is killed
        pass


class Machine:
    def __init__(self, test, number):
        self.test, self.name, self.ip = test, f"m{number}", f"10.0.0.{number}"
        self.host = test.network.add_host(f"{self.ip}/24")

    def start_agent(self, *flags):
        join = ("--join", "10.0.0.1", "--join", "10.0.0.2")
        self.agent = self.test.network.start_member(self.host, *LISTENER, *join, *flags, name=self.name)

    def fetch(self, address, path="/", method="GET", body=None, headers=None):
        """The response with its `text`, or None if the request fails."""

        def request():
            connection = http.client.HTTPConnection(address, timeout=30)
            try:
                connection.request(method, path, body, headers or {})
                response = connection.getresponse()
                response.text = response.read().decode()
                return response
            except (OSError, http.client.HTTPException):
                return None
            finally:
                connection.close()

        return _namespaces.call(self.host, request)

    def get(self, path, address=API):
        """The JSON of a route, or None while it is unavailable."""
        response = self.fetch(address, path if path.startswith("/") else f"/v1/{path}")
        return json.loads(response.text) if response and response.status == 200 else None

    def put(self, path, body="", method="PUT"):
        response = self.fetch(API, f"/v1/{path}", method, body if isinstance(body, str) else json.dumps(body))
        self.test.assertEqual(response.status, 200, response.text)

    def register(self, **fields):
        self.put("agent/service/register", fields)

    def passing(self, service):
        """The IDs of the passing instances, or None."""
        entries = self.get(f"health/service/{service}?passing")
        return entries and sorted(entry["Service"]["ID"] for entry in entries)

    def serve(self, name, port):
        backend = _namespaces.call(self.host, Backend, (self.ip, port), Page)
        backend.name = name
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        self.test.addCleanup(backend.server_close)
        self.test.addCleanup(backend.shutdown)
        return backend

    def spawn(self, program, *arguments, **options):
        """`ip netns exec` also hides the cgroups of the real machine, which Nomad would change."""
        environment = {
            "PATH": f"{CONDA}:{os.environ['PATH']}",
            "HOME": str(self.test.folder),
            "CHECKPOINT_DISABLE": "1",  # no update checks
            "DBUS_SESSION_BUS_ADDRESS": "/dev/null",
        }
        command = ["ip", "netns", "exec", self.host, program, *map(str, arguments)]
        return subprocess.Popen(command, env=environment, cwd=self.test.folder, **options)

    def run(self, program, *arguments, input=b"", status=0):
        """Returns the output of a command, as Latin-1."""
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with self.spawn(program, *arguments, **pipes) as process:
            output = process.communicate(input, _agents.DEADLINE)[0].decode("latin-1")
        self.test.assertEqual(process.returncode, status, output)
        return output

    def start(self, program, *arguments):
        """Runs a program until the test ends."""
        with open(self.test.folder / f"{program}.out", "ab") as log:
            process = self.spawn(program, *arguments, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)
        return process


class Lab(unittest.TestCase):
    """Clients run on `here`, and instances on `there`."""

    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.folder = self.network.agents.folder
        self.here, self.there, self.third = self.machines = [Machine(self, number) for number in (1, 2, 3)]
        for machine in self.machines:
            machine.start_agent(*self.flags_of(machine))
        for machine in self.machines:
            self.expect(3, lambda: len(machine.get("catalog/nodes") or []))
            self.expect([], lambda: machine.get("kv/?keys"))

    def flags_of(self, machine):
        return ()

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def expect(self, wanted, get):
        """Waits until a function returns this."""
        last = [None]

        def matches():
            last[0] = get()
            return last[0] == wanted

        try:
            until(matches)
        except AssertionError:
            for log in self.folder.glob("*.out"):
                print(f"---- {log.name}", *log.read_text(errors="replace").splitlines()[-40:], sep="\n  ")
            self.assertEqual(last[0], wanted)
            raise
