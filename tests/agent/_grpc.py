"""A server of the real gRPC library. The name of a service says how its health check ends."""

import concurrent.futures
import shutil
import threading
import unittest

try:
    import grpc
except ImportError:
    grpc = None

SECRET = "hunter2"
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"
needed = unittest.skipUnless(grpc and shutil.which("curl"), "needs python3-grpcio and curl")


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
