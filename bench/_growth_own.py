"""For bench/growth: the limits of one agent's instances and checks. Both agents have DNS and a busy handler."""

import contextlib
import socket
import threading
import time
from collections.abc import Iterator

from _fixtures import agents, crowd
from _growth_meter import BUSY_HANDLER, READERS, Member, Run

DATABASE = crowd.HOST, 9000
REVIEW_S = 1  # an agent reviews thousands of losses up to this long after the last one, which is part of their cost
CHECK_EVERY_S, TTL_S = 4, 20


def endpoint(number: int, port: int = 80) -> str:
    return f"web:10.2.{number // 250}.{number % 250 + 1}:{port}"


def add_pair(run: Run) -> tuple[Member, Member]:
    return run.add_main(*READERS, *BUSY_HANDLER), run.add_other("--dns", "127.0.0.1:0", *BUSY_HANDLER)


@contextlib.contextmanager
def change(run: Run, operation: str, members: tuple[Member, ...], state: str, count: int) -> Iterator[None]:
    """Measures until all members have so many instances in that state."""
    with run.measure(operation, *members):
        yield
        for member in members:
            member.until_instances(state, count)


def start_pair(run: Run, pair: tuple[Member, Member], state: str, count: int) -> None:
    with run.measure("start", *pair):
        for member in pair:
            member.start()
        pair[1].until_instances(state, count)


def registrations(run: Run, count: int) -> None:
    pair = acting, other = add_pair(run)
    acting.start()
    other.start()
    with change(run, "register one by one", pair, "passing", count):
        for number in range(count):
            acting.post("register", service=endpoint(number), more=number < count - 1)  # the file is written once
    with run.measure("renew 100", acting):
        for number in range(100):
            acting.post("register", service=endpoint(number))
    with run.measure("selkie services", *pair):
        for member in pair:
            assert member.command("services").count("passing") >= count
    for operation, state in ("drain", "draining"), ("undrain", "passing"):
        with change(run, operation, pair, state, count):
            acting.post(operation, service="web")
    for operation, state in ("begin maintenance", "draining"), ("end maintenance", "passing"):
        with change(run, operation, pair, state, count):
            acting.post("maintenance", enabled=state == "draining")
    with run.measure("reload", acting):
        acting.post("reload")
    with change(run, "deregister the service", pair, "removed", count):
        acting.post("deregister", service="web")


def stored_registrations(run: Run, count: int) -> None:
    """Each request rewrites the file, so this grows faster than their number."""
    acting = run.add_main(*READERS).start()
    with run.measure("register one by one", acting):
        for number in range(count):
            acting.post("register", service=endpoint(number))


def settings(run: Run, count: int) -> None:
    pair = acting, _ = add_pair(run)
    acting.configure([f"service {endpoint(number)}" for number in range(count)])
    start_pair(run, pair, "passing", count)
    with run.measure("reload without a change", *pair):
        acting.post("reload")
    acting.configure([f"service {endpoint(number, 81)}" for number in range(count)])
    with run.measure("reload with new ports", *pair):
        acting.post("reload")
        for member in pair:
            member.until_instances("removed", count)
            member.until_instances("passing", count)
    acting.configure([])
    with change(run, "reload that removes all", pair, "removed", 2 * count):
        acting.post("reload")


def expiring_registrations(run: Run, count: int) -> None:
    pair = acting, other = add_pair(run)
    acting.store_registrations([{"service": endpoint(number)} for number in range(count)], ttl_s=TTL_S)
    with run.measure("start", *pair):
        acting.start()
        other.start()  # on a busy machine, the TTLs can end before it has all instances
        agents.until(lambda: other.count_instances("passing") == count or acting.count_instances("removed") > 0)
    with run.measure("all TTLs expire", *pair):
        acting.until_instances("removed", count)
        other.until_instances("passing", 0)
        time.sleep(REVIEW_S)
    with run.measure("forget the lost instances", *pair):
        acting.post("deregister", service="web")


@contextlib.contextmanager
def database() -> Iterator[None]:
    def accept_all() -> None:
        with contextlib.suppress(OSError):
            while True:
                server.accept()[0].close()

    with socket.create_server(DATABASE, backlog=4096) as server:
        thread = threading.Thread(target=accept_all)
        thread.start()
        try:
            yield
        finally:
            server.shutdown(socket.SHUT_RDWR)
            thread.join()


def checks(run: Run, count: int) -> None:
    """The checks run all the time, so each operation is measured for at least two of their intervals."""
    pair = acting, _ = add_pair(run)
    check = {"tcp": "%s:%d" % DATABASE, "every_s": CHECK_EVERY_S, "timeout_s": 30, "failures": 1}
    acting.store_registrations([{"service": endpoint(number), "checks": [check]} for number in range(count)])
    with database():
        start_pair(run, pair, "passing", count)
    with change(run, "all fail", pair, "failing", count):
        time.sleep(2 * CHECK_EVERY_S)
    with database():
        with change(run, "all recover", pair, "passing", count):
            time.sleep(2 * CHECK_EVERY_S)
        with change(run, "drain and undrain", pair, "passing", count):
            acting.post("drain", service="web")
            for member in pair:
                member.until_instances("draining", count)
            acting.post("undrain", service="web")
            time.sleep(2 * CHECK_EVERY_S)


def ttl_checks(run: Run, count: int) -> None:
    pair = acting, _ = add_pair(run)
    check = {"ttl_s": TTL_S, "initial_status": "critical"}
    acting.store_registrations([{"service": endpoint(number), "checks": [check]} for number in range(count)])
    start_pair(run, pair, "failing", count)
    with change(run, "one report for all", pair, "passing", count):
        acting.post("report", service="web", status="passing")
    with run.measure("100 reports for one", acting):
        for number in range(100):
            acting.post("report", service=endpoint(number), status="passing")
    with change(run, "all TTLs expire", pair, "failing", count):
        pass


def large_records(run: Run, count: int) -> None:
    """Each record has 255 tags, and 150 of them take nearly all bytes of a member."""
    pair = acting, _ = add_pair(run)
    tags = [f"tag.{number:03}.{'t' * 10}" for number in range(255)]
    acting.store_registrations([{"service": endpoint(number), "tags": tags} for number in range(count)])
    start_pair(run, pair, "passing", count)
    with change(run, "drain", pair, "draining", count):
        acting.post("drain", service="web")
    with run.measure("selkie services", acting):
        acting.command("services")
