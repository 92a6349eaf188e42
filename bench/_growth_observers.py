"""For bench/growth: large operations, once with each kind of observer at every agent."""

import contextlib
import functools
import http.client
import json
import pathlib
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

from _fixtures import agents, crowd, dns
from _growth_meter import Member, Run
from _growth_own import change, endpoint

Observer = Callable[[Member], contextlib.AbstractContextManager[object]]

UI_EVENTS = "*", "service", "leader:*", "member-impairment", "log:warning"
UI_PATHS = "members", "agent", "elections?services=false", "services?state=lost&stale=true", "status?details=true"
ATTACH_S = 1  # until an observer has connected, and has its first answer
REST_S = 10
SERVICES_PER_MEMBER = 20


@contextlib.contextmanager
def in_thread(action: Callable[[], object], every_s: float) -> Iterator[None]:
    has_ended = threading.Event()

    def repeat() -> None:
        action()
        while not has_ended.wait(every_s):
            action()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def output_of(member: Member) -> pathlib.Path:
    return member.run.folder / f"{member.name}.out"


@contextlib.contextmanager
def command(words: str, member: Member) -> Iterator[subprocess.Popen[bytes]]:
    line = [member.run.program, *words.split(), "--socket", member.agent.socket]
    with open(output_of(member), "wb") as out, subprocess.Popen(line, stdout=out, stderr=out) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def monitor(member: Member) -> Iterator[None]:
    """It has to print as many service events as the agent logs."""

    def count_logged() -> int:
        return int(member.agent.log.read_bytes().count(b" service "))

    before = count_logged()
    with command("monitor", member) as process:
        yield
        expected = count_logged() - before
        agents.until(lambda: process.poll() or output_of(member).read_bytes().count(b" service-") == expected)
        assert process.poll() is None, output_of(member).read_bytes()[-100:]


@contextlib.contextmanager
def web_ui(member: Member) -> Iterator[None]:
    """The requests of agent/api/page."""
    query = "&".join(f"event={kind}" for kind in UI_EVENTS)
    with socket.socket(socket.AF_UNIX) as stream:
        stream.connect(str(member.agent.socket))
        stream.sendall(f"GET /v1/events?brief=true&{query} HTTP/1.0\r\n\r\n".encode())
        with in_thread(lambda: stream.recv(1 << 20), 0), in_thread(lambda: list(map(member.get, UI_PATHS)), 5):
            try:
                yield
            finally:
                stream.shutdown(socket.SHUT_RDWR)


def prometheus(member: Member) -> contextlib.AbstractContextManager[None]:
    def scrape() -> None:
        member.get("metrics")
        with contextlib.closing(agents.Connection(member.agent)) as connection:
            connection.request("GET", "/v1/targets")  # which is unavailable while instance records arrive
            connection.getresponse().read()

    return in_thread(scrape, 1)


def dns_client(member: Member) -> contextlib.AbstractContextManager[None]:
    address = json.loads(member.get("agent"))["dns"][0]
    return in_thread(lambda: dns.ask(address, "web.service.selkie"), 0.01)


def blocking_reader(member: Member) -> contextlib.AbstractContextManager[None]:
    address, index = consul_address(member.name), "1"

    def read() -> None:
        nonlocal index
        with contextlib.closing(http.client.HTTPConnection(address)) as connection:
            connection.request("GET", f"/v1/health/service/web?passing&wait=1s&index={index}")
            response = connection.getresponse()
            response.read()
            index = response.getheader("X-Consul-Index", index)

    return in_thread(read, 0.1)


OBSERVERS: dict[str, Observer] = {
    "nobody": lambda _: contextlib.nullcontext(),
    "the web UI": web_ui,
    "selkie monitor": monitor,
    "selkie monitor --json": functools.partial(command, "monitor --json"),  # it falls behind
    "a monitor of other events": functools.partial(command, "monitor --json event"),
    "selkie wait": functools.partial(command, "wait --service web --instances 100000 --timeout 10m"),
    "selkie status": lambda member: in_thread(lambda: member.get("status"), 1),
    "Prometheus": prometheus,
    "a DNS client": dns_client,
    "a blocking read": blocking_reader,
}


def consul_address(name: str) -> str:
    return f"{crowd.HOST}:{crowd.CONSUL_PORT + ['acting', 'other'].index(name)}"


def listeners(name: str) -> tuple[str, ...]:
    return "--dns", "127.0.0.1:0", "--consul-api", consul_address(name)


@contextlib.contextmanager
def observe(observer: Observer, *members: Member) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for member in members:
            stack.enter_context(observer(member))
        time.sleep(ATTACH_S)
        yield


def observed_instances(run: Run, count: int) -> None:
    pair = acting, other = run.add_main(*listeners("acting")), run.add_other(*listeners("other"))
    acting.configure([f"service {endpoint(number)}" for number in range(count)])
    acting.start()
    other.start().until_instances("passing", count)
    for name, observer in OBSERVERS.items():
        for operation, state in ("drain --all", "draining"), ("undrain --all", "passing"):
            with observe(observer, *pair), change(run, f"{operation}, with {name}", pair, state, count):
                acting.post("maintenance", enabled=state == "draining")


def describe_member(member: int, _: int) -> bytes:
    names = sorted([b"web", *(b"api-%03d" % ((member + 7 * index) % 200) for index in range(SERVICES_PER_MEMBER - 1))])
    entries = b"".join(b"%s\0\0\x1f\x90" % name for name in names)
    return b"\1%s\0role=cache\0\0\x8b%s\0" % (crowd.name_of(member).encode(), entries)


def observed_members(run: Run, count: int) -> None:
    """Half of the members fail together, and restart."""
    acting = run.add_main(*listeners("acting")).start()
    others, half = run.add_crowd(describe=describe_member, members_per_packet=3), range(1, count // 2 + 1)
    others.update(range(count))
    for name in "nobody", "selkie wait":
        with observe(OBSERVERS[name], acting), run.measure(f"rest for {REST_S} s, with {name}", acting):
            time.sleep(REST_S)
    for name, observer in OBSERVERS.items():
        failures = acting.agent.log.read_bytes().count(b" failed\n") + len(half)
        with observe(observer, acting), run.measure(f"half fail, with {name}", acting):
            others.crash(half)
            agents.until(lambda: acting.agent.log.read_bytes().count(b" failed\n") >= failures, acting.agent)
        with observe(observer, acting), run.measure(f"they restart, with {name}", acting):
            others.restart(half)
