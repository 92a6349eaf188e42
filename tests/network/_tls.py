"""Certificates, and TLS servers on loopback that respond with given bytes."""

import contextlib
import ctypes
import socket
import ssl
import threading
import time

import _network
from _grpc import fields, frame

DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, CONTINUATION = 0, 1, 3, 4, 6, 7, 9
END_STREAM, END_HEADERS = 1, 4
P256 = "ec -pkeyopt ec_paramgen_curve:P-256"
AUTHORITY, LOOPBACK = "basicConstraints=CA:true", "subjectAltName=IP:127.0.0.1"


def certify(path, extensions=LOOPBACK, by=None, common_name=None, key=P256, days=2):
    """Writes a certificate, and its key beside it. With 0 days, the certificate has expired on return."""
    key_file, request, settings = (path.with_suffix(suffix) for suffix in (".key", ".csr", ".ext"))
    settings.write_text(extensions)
    words = f"openssl req -new -nodes -newkey {key} -subj /CN={common_name or path.name}".split()
    _network.run(*words, "-keyout", key_file, "-out", request)
    signer = ("-CA", by, "-CAkey", by.with_suffix(".key")) if by else ("-key", key_file)
    words = f"openssl x509 -req -days {days}".split()
    _network.run(*words, *signer, "-in", request, "-extfile", settings, "-out", path)
    if days == 0:
        time.sleep(1.1)  # OpenSSL 3.5 refuses a negative number of days
    return path


def context_for(certificate, protocols=(), ciphers="DEFAULT", curve=None, **attributes):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_ciphers(f"{ciphers}:@SECLEVEL=0")  # it is the client that has to refuse weak servers
    context.load_cert_chain(certificate, certificate.with_suffix(".key"))
    context.set_alpn_protocols(protocols)
    context.sni_callback = lambda stream, name, _: setattr(stream, "requested_name", name)
    if curve:
        context.set_ecdh_curve(curve)
    for name, value in attributes.items():
        setattr(context, name, value)
    return context


def head(status, flags=END_HEADERS | END_STREAM, **headers):
    """A frame of HTTP/2."""
    return frame(HEADERS, flags, 1, fields(status=str(status), **headers))


def reset(error):
    return frame(RESET, 0, 1, error.to_bytes(4, "big"))


def decode_fields(block):
    """Python has no HPACK."""
    library, inflater = ctypes.CDLL("libnghttp2.so.14"), ctypes.c_void_p()
    field, flags, decoded = (ctypes.c_char_p * 5)(), ctypes.c_int(), []
    library.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    while block:
        size = ctypes.c_size_t(len(block))
        used = library.nghttp2_hd_inflate_hd2(inflater, field, ctypes.byref(flags), block, size, 1)
        decoded.append((field[0].decode(), field[1].decode()))
        block = block[used:]
    library.nghttp2_hd_inflate_del(inflater)
    return decoded


def read_request(stream):
    """Returns the head of HTTP/1.1, the encoded fields of HTTP/2, or the first bytes of anything else."""
    with stream.makefile("rb") as reader:
        if not reader.peek().startswith(b"PRI"):
            return reader.read1()
        reader.read(24)  # the preface
        stream.sendall(frame(SETTINGS, 0, 0))
        while header := reader.read(9):
            payload = reader.read(int.from_bytes(header[:3], "big"))
            if header[3] == HEADERS:
                return payload
    return b""


class Server:
    """Each connection gets the next of `responses`, and later ones the last. A response is bytes, or a function of the
    socket. Unless that function closes the connection, it stays open."""

    def __init__(self, context, *responses, host="127.0.0.1", port=0):
        self.context, self.responses, self.requests, self.names = context, list(responses), [], []
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self.listener = socket.create_server((host, port), family=family, backlog=1024)
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept_clients, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept_clients(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve_client, args=self.listener.accept(), daemon=True).start()

    def serve_client(self, client, _):
        with contextlib.suppress(OSError), client:
            with self.context.wrap_socket(client, server_side=True) if self.context else client as stream:
                self.requests.append(read_request(stream))
                self.names.append(getattr(stream, "requested_name", None))
                response = self.responses.pop(0) if len(self.responses) > 1 else self.responses[0]
                if callable(response):
                    response(stream)
                else:
                    stream.sendall(response)
                while stream.recv(4096):
                    pass


def endless(start, repeated):
    def respond(stream):
        stream.sendall(start)
        while True:
            stream.sendall(repeated * (1 + 4096 // len(repeated)))

    return respond


def closing(response):
    """It does not announce the end in TLS."""

    def respond(stream):
        stream.sendall(response)
        stream.shutdown(socket.SHUT_WR)

    return respond
