"""A name server for the hosts of a test, in the network of its switch."""

import pathlib
import socketserver
import struct
import tempfile
import threading

from _network import run

ADDRESS = "10.0.0.254"
UDP_MOST = 512
A, SRV = 1, 33


def encode(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.rstrip(".").split(".") if label) + b"\0"


def decode(message, place):
    labels = []
    while message[place] != 0:
        labels.append(message[place + 1 : place + 1 + message[place]].decode())
        place += 1 + message[place]
    return ".".join(labels).lower(), place + 1


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True  # the test before had one, too


class Names:
    """Answers with `addresses`, which has those of each host, separated by spaces, and `services`, a list of ports and
    hosts for each service."""

    def __init__(self):
        self.addresses = {}
        self.services = {}
        self.questions = []

    def records(self, name, kind):
        if kind == A and name in self.addresses:
            return [bytes(int(part) for part in address.split(".")) for address in self.addresses[name].split()]
        if kind == SRV:
            return [struct.pack(">HHH", 1, 1, port) + encode(host) for port, host in self.services.get(name, ())]
        return []

    def answer(self, question, most):
        name, end = decode(question, 12)
        kind = struct.unpack_from(">H", question, end)[0]
        self.questions.append((name, kind))
        records = self.records(name, kind)
        body = b"".join(b"\xc0\x0c" + struct.pack(">HHIH", kind, 1, 0, len(data)) + data for data in records)
        missing = name not in self.addresses and name not in self.services
        cut = 12 + end + 4 + len(body) > most
        flags = 0x8180 | (0x0200 if cut else 0) | (3 if missing else 0)
        head = question[:2] + struct.pack(">HHHHH", flags, 1, 0 if cut else len(records), 0, 0)
        return head + question[12 : end + 4] + (b"" if cut else body)

    def __enter__(self):
        names = self

        class Datagram(socketserver.BaseRequestHandler):
            def handle(self):
                self.request[1].sendto(names.answer(self.request[0], UDP_MOST), self.client_address)

        class Stream(socketserver.StreamRequestHandler):
            def handle(self):
                question = self.rfile.read(struct.unpack(">H", self.rfile.read(2))[0])
                answer = names.answer(question, 65535)
                self.wfile.write(struct.pack(">H", len(answer)) + answer)

        self.servers = [
            socketserver.UDPServer((ADDRESS, 53), Datagram),
            Server((ADDRESS, 53), Stream),
        ]
        for server in self.servers:
            threading.Thread(target=server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *error):
        for server in self.servers:
            server.shutdown()
            server.server_close()


def start(network):
    """A name server that all hosts of the network ask from now on. Only the namespace of the test sees the change."""
    run("ip", "address", "add", f"{ADDRESS}/24", "dev", network.prefix)
    settings = pathlib.Path(tempfile.mkstemp(dir="/run")[1])
    settings.write_text(f"nameserver {ADDRESS}\nsearch other.test example # a comment\noptions timeout:1\n")
    run("mount", "--bind", settings, "/etc/resolv.conf")
    return Names()
