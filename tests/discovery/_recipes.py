"""What shows whether the recipes of the docs work: haproxy's servers, and requests."""

import csv
import json
import pathlib
import socket
import subprocess
import sys

import _manual

# timed/slow_balance.py runs these, through bench/balance.
NGINX_UPSTREAM = _manual.file("docs/discovery.md", "/etc/nginx/conf.d/selkie-upstream.conf")
HAPROXY_OVER_TCP = _manual.block("docs/from-consul.md", "nameserver ")

HAPROXY_BASE = """global
    stats socket {socket}
    maxconn 200
defaults
    mode http
    timeout connect 5s
    timeout client 50s
    timeout server 50s
"""


def haproxy_servers(admin_socket):
    with socket.socket(socket.AF_UNIX) as admin:
        admin.connect(str(admin_socket))
        admin.sendall(b"show stat -1 4 -1\n")  # all servers
        return list(csv.DictReader(line for line in admin.makefile() if line.strip()))


def haproxy_uses(admin_socket):
    """The addresses to which it sends requests, and where it waits for responses."""
    servers = haproxy_servers(admin_socket)
    return {server["addr"] for server in servers if server["status"].startswith("UP") or server["scur"] != "0"}


class Load:
    """Requests from a network namespace to a web server, until the `with` block ends."""

    def __init__(self, namespace_path, server, per_second, *flags):
        program = pathlib.Path(__file__).with_name("_load.py")
        self.command = ["nsenter", f"--net={namespace_path}", sys.executable, program, server, str(per_second)]
        self.command += flags

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.process.stdout.readline()  # on a busy machine, its start takes seconds
        return self

    def __exit__(self, *_):
        """Count the responses by their text or error."""
        self.answers = json.loads(self.process.communicate("")[0])
