"""The settings and commands of the docs, and what shows whether they work: haproxy's servers, and requests."""

import csv
import json
import pathlib
import re
import socket
import subprocess
import sys
import textwrap

import _selkie

PAGES = [_selkie.SOURCE / "docs" / name for name in ("discovery.md", "dns.md", "health-checks.md")]
BLOCK = r"((?:    .*\n|\n)+)"

HAPROXY_BASE = """global
    stats socket {socket}
    maxconn 200
defaults
    mode http
    timeout connect 5s
    timeout client 50s
    timeout server 50s
"""


def find_block(pattern):
    for page in PAGES:
        if match := re.search(pattern, page.read_text()):
            return textwrap.dedent(match.group(1)).rstrip() + "\n"
    raise AssertionError(f"the docs have nothing like {pattern}")


def example(path):
    """What the docs put into a file."""
    return find_block(rf"`{re.escape(path)}`[^\n]*:\n\n{BLOCK}")


def commands(first):
    """The lines of the first block that begins with this command."""
    return find_block(rf"\n\n(?=    {re.escape(first)}(?: +#|\n)){BLOCK}").splitlines()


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
        return self

    def __exit__(self, *_):
        """Count the responses by their text or error."""
        self.answers = json.loads(self.process.communicate("")[0])
