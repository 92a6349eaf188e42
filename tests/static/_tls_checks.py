"""TLS servers in the test's own network, and what an agent with FLAGS makes of them."""

import itertools
import os
import subprocess
import types

import _network
import _consul_api
import _grpc
import _tls
from _agents import until

API = types.SimpleNamespace(consul_port=8500)
FLAGS = ("--consul-api", f"127.0.0.1:{API.consul_port}", *_consul_api.EVERYTHING)
NUMBERS = itertools.count()


class Servers:
    """`https` and `grpc` start a server with a certificate from `authority`, and return the definition of its check."""

    def __init__(self, test, folder):
        _network.run("ip", "link", "set", "lo", "up")
        self.test, self.folder = test, folder
        self.authority = _tls.certify(folder / "ca", _tls.AUTHORITY)

    def certify(self, key):
        certificate = _tls.certify(self.folder / f"server-{next(NUMBERS)}", by=self.authority, key=key)
        return certificate.with_suffix(".key"), certificate

    def https(self, key=_tls.P256, options=""):
        key_file, certificate = self.certify(key)
        command = f"openssl s_server -www -accept 127.0.0.1:0 -key {key_file} -cert {certificate} {options}"
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        environment = {**os.environ, "OPENSSL_CONF": os.devnull}  # the same algorithms on each machine
        server = self.test.enterContext(subprocess.Popen(command.split(), env=environment, **streams))
        self.test.addCleanup(server.kill)
        address = next(line.split()[1] for line in server.stdout if line.startswith("ACCEPT"))
        return {"HTTP": f"https://{address}/"}

    def grpc(self):
        key_pair = tuple(path.read_bytes() for path in self.certify(_tls.P256))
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
