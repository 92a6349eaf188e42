"""TLS servers in the test's own network, and what an agent with FLAGS makes of them."""

import itertools
import subprocess
import types

from _command import call

import _network
import _consul_api
import _grpc
from _agents import until

API = types.SimpleNamespace(consul_port=8500)
FLAGS = ("--consul-api", f"127.0.0.1:{API.consul_port}", *_consul_api.EVERYTHING)
P256 = "ec -pkeyopt ec_paramgen_curve:P-256"
NUMBERS = itertools.count()


class Servers:
    """`https` and `grpc` start a server with a certificate from `authority`, and return the definition of its check."""

    def __init__(self, test, folder):
        self.test, self.folder, self.authority = test, folder, folder / "ca.crt"
        _network.run("ip", "link", "set", "lo", "up")
        self.certify("ca", P256)

    def certify(self, name, key):
        command = f"openssl req -x509 -newkey {key} -nodes -subj /CN={name} -keyout {name}.key -out {name}.crt"
        if name != "ca":
            command += " -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1"
        call(*command.split(), cwd=self.folder)
        return self.folder / f"{name}.key", self.folder / f"{name}.crt"

    def https(self, key=P256, options=""):
        key_file, certificate = self.certify(f"server-{next(NUMBERS)}", key)
        command = f"openssl s_server -www -accept 127.0.0.1:0 -key {key_file} -cert {certificate} {options}"
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        server = self.test.enterContext(subprocess.Popen(command.split(), **streams))
        self.test.addCleanup(server.kill)
        address = next(line.split()[1] for line in server.stdout if line.startswith("ACCEPT"))
        return {"HTTP": f"https://{address}/"}

    def grpc(self):
        key_pair = tuple(path.read_bytes() for path in self.certify("grpc", P256))
        return {"GRPC": _grpc.Server(self.test, key_pair=key_pair).address, "GRPCUseTLS": True}


def result(check):
    """The status and the output of a new check after its first run."""
    name = f"service-{next(NUMBERS)}"
    service = {"Name": name, "Check": {**check, "Interval": "1h", "Timeout": "60s", "Status": "warning"}}
    answer = _consul_api.ask(API, "agent/service/register", "PUT", service)
    assert answer.status == 200, answer.text

    def finished():
        state = _consul_api.ask(API, "agent/checks").json[f"service:{name}"]
        return state["Status"] != "warning" and f"{state['Status']}: {state['Output']}"

    return until(finished)
