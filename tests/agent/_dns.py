"""DNS questions by hand, so that tests can also send damaged ones."""

import contextlib
import socket
import struct

A, PTR, SRV, ANY = 1, 12, 33, 255
CODES = ("NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED")


def question(name, kind=A, number=1, udp_size=1232):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    edns = struct.pack(">xHHIH", 41, udp_size, 0, 0)
    return struct.pack(">6H", number, 0x100, 1, 0, 0, 1) + labels + struct.pack(">x2H", kind, 1) + edns


def read(answer):
    """The number of the question, the code, and how many records answer it."""
    number, flags, _, records, _, _ = struct.unpack(">6H", answer[:12])
    return number, CODES[flags & 15], records


def read_name(message, offset):
    """The name at this offset, which may be compressed, and the offset after it."""
    labels = []
    while 0 < message[offset] < 64:
        end = offset + 1 + message[offset]
        labels.append(message[offset + 1 : end].decode())
        offset = end
    if message[offset] == 0:
        return ".".join(labels), offset + 1
    rest, _ = read_name(message, struct.unpack_from(">H", message, offset)[0] & 0x3FFF)
    return ".".join([*labels, rest]), offset + 2


def values(answer):
    """The records that answer the question: the address of an A, the name of a PTR, the port and target of an SRV."""
    found = []
    offset = read_name(answer, 12)[1] + 4
    for _ in range(read(answer)[2]):
        offset = read_name(answer, offset)[1]
        kind, size = struct.unpack_from(">H6xH", answer, offset)
        offset += 10
        if kind == A:
            found.append(socket.inet_ntoa(answer[offset : offset + size]))
        elif kind == SRV:
            found.append((struct.unpack_from(">4xH", answer, offset)[0], read_name(answer, offset + 6)[0]))
        else:
            found.append(read_name(answer, offset)[0])
        offset += size
    return found


def place(address):
    """The family and the address for a socket: "127.0.0.1:8600", "[::1]:8600"."""
    host, _, port = address.rpartition(":")
    host = host.strip("[]")
    return (socket.AF_INET6 if ":" in host else socket.AF_INET), (host, int(port))


def udp(address):
    """A socket that only takes datagrams from the address that it asks."""
    family, to = place(address)
    client = socket.socket(family, socket.SOCK_DGRAM)
    client.connect(to)
    return client


def ask(address, name, kind=A):
    """The code, and how many records answer it. As any client, it asks again if nothing comes: datagrams get lost."""
    with udp(address) as client:
        client.settimeout(1)
        for _ in range(60):
            client.send(question(name, kind, 7))
            with contextlib.suppress(TimeoutError):
                return read(client.recv(8192))[1:]
    raise AssertionError(f"no answer from {address}")


def tcp(address):
    return socket.create_connection(place(address)[1], 60)


def framed(message):
    return struct.pack(">H", len(message)) + message


def receive_bytes(client, size):
    """Fewer if the connection ends."""
    received = b""
    while len(received) < size and (more := client.recv(size - len(received))):
        received += more
    return received


def receive(client):
    """The next answer over TCP; b"": the connection has ended."""
    try:
        size = receive_bytes(client, 2)
        return receive_bytes(client, struct.unpack(">H", size)[0]) if size else b""
    except ConnectionError:  # it ended before the agent had read everything
        return b""
