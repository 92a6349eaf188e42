"""A server of the real gRPC library. The name of a service says how its health check ends."""

import concurrent.futures
import socketserver
import threading
import time
import unittest

try:
    import grpc
except ImportError:
    grpc = None

SECRET = "hunter2"
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"
needed = unittest.skipUnless(grpc, "needs python3-grpcio")


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def literal(text):
    """A string of HPACK, with its length as in RFC 7541, section 5.1."""
    length, rest = [min(len(text), 127)], len(text) - 127
    while rest >= 128:
        length.append(rest % 128 + 128)
        rest //= 128
    return bytes(length + [rest] if rest >= 0 else length) + text.encode()


def fields(**values):
    names = {":status" if name == "status" else name.replace("_", "-"): value for name, value in values.items()}
    return b"".join(b"\0" + literal(name) + literal(value) for name, value in names.items())


class WithContentLength(socketserver.StreamRequestHandler):
    """Answers SERVING in HTTP/2 with a Content-Length, which the real library never sends."""

    DATA, HEADERS, SETTINGS = 0, 1, 4
    END_STREAM = ACK = 1
    END_HEADERS = 4

    def handle(self):
        self.rfile.read(24)  # the client's preface
        self.wfile.write(frame(self.SETTINGS, 0, 0))
        while len(head := self.rfile.read(9)) == 9:
            self.rfile.read(int.from_bytes(head[:3], "big"))
            kind, flags, stream = head[3], head[4], int.from_bytes(head[5:], "big")
            if kind == self.SETTINGS and not flags & self.ACK:
                self.wfile.write(frame(self.SETTINGS, self.ACK, 0))
            if kind == self.DATA and flags & self.END_STREAM:
                self.answer(stream)

    def answer(self, stream):
        headers = fields(status="200", content_type="application/grpc", content_length="7")
        self.wfile.write(frame(self.HEADERS, self.END_HEADERS, stream, headers))
        self.wfile.write(frame(self.DATA, 0, stream, b"\0\0\0\0\2" + SERVING))
        time.sleep(1)  # the trailers must come in another packet, also on a busy machine
        self.wfile.write(frame(self.HEADERS, self.END_HEADERS | self.END_STREAM, stream, fields(grpc_status="0")))


class Server:
    def __init__(self, test, has_health=True, key_pair=None, address="127.0.0.1:0"):
        self.answer, self.names, self.is_over = SERVING, set(), threading.Event()
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(16))
        methods = {"Check": grpc.unary_unary_rpc_method_handler(self.check)}
        name = "grpc.health.v1.Health" if has_health else "shop.Orders"
        self.server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(name, methods)])
        if key_pair:
            self.port = self.server.add_secure_port(address, grpc.ssl_server_credentials([key_pair]))
        else:
            self.port = self.server.add_insecure_port(address)
        self.address = f"127.0.0.1:{self.port}"
        self.server.start()
        test.addCleanup(self.server.stop, 0)
        test.addCleanup(self.is_over.set)

    def check(self, request, context):
        name = request[2:].decode()
        self.names.add(name)
        if request and request[:2] != bytes([10, len(name)]):
            context.abort(grpc.StatusCode.INVALID_ARGUMENT, "")
        if name == "unknown":
            context.abort(grpc.StatusCode.NOT_FOUND, SECRET)
        if name == "hung":
            while context.is_active() and not self.is_over.wait(0.05):
                pass
        if name == "broken":  # after a message that says SERVING
            context.set_code(grpc.StatusCode.INTERNAL)
            context.set_details(SECRET)
        answers = {"sick": NOT_SERVING, "empty": b"", "text": SECRET.encode(), "later": b"\x12\x02ab" + SERVING}
        return answers.get(name, self.answer)
