"""Machines whose containers are network namespaces on a routed bridge, and web servers in these containers."""

import asyncio
import contextlib
import pathlib
import socket
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _namespaces  # noqa: E402
import _network  # noqa: E402

RESPONSE_S = 0.05  # so that some requests are in progress whenever a server stops


def ip(namespace, *commands):
    _network.run("ip", "-n", namespace, "-batch", "-", text="\n".join(commands) + "\n")


class Machine:
    """It has the address 10.0.0.`number`. Its bridge has `subnet`.1, and its containers `subnet`.2 and so on."""

    def __init__(self, network, number, subnet, container_count):
        self.address, self.subnet = f"10.0.0.{number}", subnet
        self.namespace = network.add_host(f"{self.address}/24")
        self.containers = {}  # namespaces by address
        _namespaces.call(self.namespace, pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text, "1")
        ip(self.namespace, "link add docker0 up type bridge", f"address add {subnet}.1/24 dev docker0")
        for index in range(2, 2 + container_count):
            name = self.containers[f"{subnet}.{index}"] = f"{self.namespace}-{index}"
            _network.run("ip", "netns", "add", name)
            network.hosts.append(name)
            ip(self.namespace, f"link add veth{index} up master docker0 type veth peer name eth0 netns {name}")
            up = "link set lo up", "link set eth0 up"
            ip(name, *up, f"address add {subnet}.{index}/24 dev eth0", f"route add default via {subnet}.1")

    def route_to(self, machines):
        ip(self.namespace, *(f"route add {m.subnet}.0/24 via {m.address}" for m in machines if m is not self))


class WebServers:
    """One thread serves all instances, which costs far less than a process for each. A response has the address of the
    instance."""

    def __enter__(self):
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        self.running = {}  # the listener and the connections of each address and port
        return self

    def __exit__(self, *_):
        for address in list(self.running):
            self.stop(*address)
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    def start(self, namespace, host, port, warm_up_s=0):
        """It answers 500 while it warms up."""
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        listener = _namespaces.call(namespace, lambda: socket.create_server((host, port), family=family))
        ready_at, connections, body = time.monotonic() + warm_up_s, set(), f"{host}:{port}"

        async def serve(reader, writer):
            connections.add(asyncio.current_task())
            with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
                await reader.readuntil(b"\r\n\r\n")
                status = "200 OK" if time.monotonic() >= ready_at else "500 Warming Up"
                await asyncio.sleep(RESPONSE_S)
                head = f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n"
                writer.write((head + body).encode())
            writer.close()
            connections.remove(asyncio.current_task())

        self.running[host, port] = self.wait_for(asyncio.start_server(serve, sock=listener)), connections

    def stop(self, host, port):
        """Requests in progress fail."""
        server, connections = self.running.pop((host, port))

        async def close():
            server.close()
            for connection in connections:
                connection.cancel()
            await asyncio.gather(*connections)

        self.wait_for(close())

    def wait_for(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result()
