"""For bench/growth: the limits of the cluster and of the store. The scripted members are those of bench/catalog."""

import contextlib
import ctypes
import json
import os
import socket
import struct
import time
from typing import Any

from _fixtures import BUILD, agents, credentials, crowd, dns
from _growth_meter import BUSY_HANDLER, READERS, Member, Run

BATCH = 256  # entries per request


def read_consul_api(path: str) -> Any:
    with crowd.connect_to_consul_api() as connection:
        connection.request("GET", f"/v1/{path}")
        response = connection.getresponse()
        response.read()
        return response


def members(run: Run, count: int) -> None:
    acting = run.add_main(*READERS, *BUSY_HANDLER).start()
    others, third = run.add_crowd(), range(1, count // 3)
    with run.measure("learn all", acting):
        others.update(range(count - 1))
    agents.until(lambda: read_consul_api("catalog/services").status == 200)
    for path in "members", "services", "metrics":
        with run.measure(f"GET {path}", acting):
            acting.get(path)
    with run.measure("read a service of all by DNS and Consul's API", acting):
        assert dns.ask(crowd.DNS, "node-exporter.service.selkie")[1] > 0
        assert crowd.count_passing("node-exporter") == count - 1
    with run.measure("all change", acting):
        others.update(range(count - 1))
    with run.measure("a third fail", acting):
        others.crash(third)
        agents.until(lambda: json.loads(acting.get("agent"))["members"]["failed"] >= len(third), acting.agent)
    with run.measure("they restart", acting):
        others.restart(third)
    acting.stop()
    with run.measure("start with their snapshot", acting):
        acting.start()


def with_section(member: int, number: int, section: bytes) -> bytes:
    return b"\1%s\0\0\x8b\0%c" % (crowd.name_of(member).encode(), number) + struct.pack("<H", len(section)) + section


def learn_instances(run: Run, count: int, instance_count: int, *flags: object) -> tuple[Member, Any]:
    def describe(member: int, version: int) -> bytes:
        entries = [b"\0%c" % (1 - version % 2) + struct.pack(">H", 1000 + port) for port in range(instance_count)]
        return with_section(member, 1, b"\0web" + b"".join(entries))

    acting = run.add_main("--kv", "off", "--log-level", "error", *flags).start()
    others = run.add_crowd(describe=describe, members_per_packet=1)
    with run.measure("learn all", acting):
        others.update(range(count - 1))
    return acting, others


def large_service(run: Run, count: int) -> None:
    """Each member has 100 instances of the same service."""
    acting, others = learn_instances(run, count, 100, "--dns", crowd.DNS)
    with run.measure("10 members change", acting):
        others.update(range(10))
    with run.measure("a DNS query", acting):
        assert dns.ask(crowd.DNS, "web.service.selkie")[1] > 0


def full_members(run: Run, count: int) -> None:
    """Each member has as many instances as fit into its data. This gives the memory bound of docs/security.md."""
    learn_instances(run, count, 240)


def full_members_with_dns(run: Run, count: int) -> None:
    learn_instances(run, count, 240, "--dns", crowd.DNS)


def full_members_with_handler(run: Run, count: int) -> None:
    learn_instances(run, count, 240, *BUSY_HANDLER)


def full_members_with_handlers(run: Run, count: int) -> None:
    """A second handler adds only its queue."""
    learn_instances(run, count, 240, *BUSY_HANDLER, "--on", "service=/bin/sleep 601")


def elections(run: Run, count: int) -> None:
    """Each of 1,024 members votes in 8. An election reads the data of all voters, so their number stays the same."""

    def describe(member: int, _: int) -> bytes:
        names = [(8 * member + index) % count for index in range(8)]
        return with_section(member, 2, b"".join(b"e%d\0\0\1\0" % name + struct.pack(">IQ", 2, 0) for name in names))

    acting = run.add_main().start()
    others = run.add_crowd(describe=describe, members_per_packet=5)
    with run.measure("learn all", acting):
        others.update(range(1024))
    with run.measure("GET elections and metrics", acting):
        assert b'"e%d"' % (count - 1) in acting.get("elections")
        acting.get("metrics")


def readers(run: Run, count: int) -> None:
    """Blocking reads of one service among 1,000 members."""
    acting = run.add_main(*READERS).start()
    others = run.add_crowd()
    others.update(range(1000))
    agents.until(lambda: read_consul_api("health/service/api-1").status == 200)
    index = read_consul_api("health/service/api-1").getheader("X-Consul-Index")
    request = f"GET /v1/health/service/api-1?index={index} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode()
    with contextlib.ExitStack() as stack:
        with run.measure("all begin to wait", acting):
            address = crowd.HOST, crowd.CONSUL_PORT
            waiting = [stack.enter_context(socket.create_connection(address)) for _ in range(count)]
            for connection in waiting:
                connection.sendall(request)
        with run.measure("100 changes of other services", acting):
            others.update([2 + 50 * (change % 20) for change in range(100)])
        with run.measure("all get an answer", acting):
            others.update([1])
            for connection in waiting:
                assert connection.makefile("rb").read().split()[1] == b"200"


def fill_store(run: Run, count: int, value: str) -> None:
    acting = run.add_main(*READERS, "--kv-file", run.folder / "acting.kv").start()
    other = run.add_other("--kv-file", run.folder / "other.kv")
    acting.command("wait", "--synced")
    per_request = min(BATCH, 32768 // len(value))
    with run.measure("import", acting):
        for numbers in crowd.split(range(count), per_request):
            acting.post("kv/import", entries=[{"key": f"k/{n * 7919 % 1000003:07}", "value": value} for n in numbers])
    with run.measure("list", acting):
        assert acting.get("kv").count(b'"k/') == count
    with run.measure("list by Consul's API", acting):
        assert read_consul_api("kv/?recurse").status == 200
    with run.measure("catch up", acting, other):
        other.start().command("wait", "--synced")
    other.stop()
    acting.stop()
    with run.measure("start with its file", acting):
        acting.start()
    acting.command("wait", "--synced")
    with run.measure("delete all", acting):
        acting.command("kv", "delete", "--prefix", "k/")


def small_entries(run: Run, count: int) -> None:
    """They fill the store, and their deletes fill the room for those."""
    fill_store(run, count, "1234567")


def large_entries(run: Run, count: int) -> None:
    fill_store(run, count, "v" * 16384)


def watches(run: Run, count: int) -> None:
    """The watchers read nothing, so the changed keys wait for them."""
    acting = run.add_main().start()
    acting.command("wait", "--synced")
    for _ in range(count):
        connection = run.stack.enter_context(contextlib.closing(agents.Connection(acting.agent)))
        connection.request("GET", "/v1/kv/watch")
        assert run.stack.enter_context(connection.getresponse()).status == 200
    with run.measure("write 10,000 keys", acting):
        for numbers in crowd.split(range(10000), BATCH):
            acting.post("kv/import", entries=[{"key": f"k/{number}", "value": "v"} for number in numbers])


def jobs(run: Run, count: int) -> None:
    acting = run.add_main().start()
    acting.command("wait", "--synced")
    result = {"started_ms": int(time.time() * 1000), "duration_ms": 1, "exit_status": 0}
    with run.measure("record one by one", acting):
        for number in range(count):
            acting.post("jobs/finish", name=f"job-{number}", id=f"{number:016x}", **result)
    with run.measure("GET jobs and metrics", acting):
        assert acting.get("jobs").count(b'"job-') == count
        acting.get("metrics")


def revocations(run: Run, count: int) -> None:
    authority = credentials.Authority(run.folder)
    acting = run.add_main("--credential", authority.issue("acting")).start()
    library, line = ctypes.CDLL(str(next(BUILD.rglob("libselkie-node.so")))), ctypes.create_string_buffer(1200)
    secret, now_us = bytes.fromhex(authority.path.read_text().split()[-1]), ctypes.c_uint64(int(time.time() * 1e6) | 1)
    with open(run.folder / "ledger", "wb") as ledger:
        for number in range(count):
            assert library.selkie_revocation_issue(line, secret, b"old-%d" % number, now_us) == 0
            ledger.write(line.value)
    with run.measure("import", acting):
        acting.command("revoke", "--import", "--force", run.folder / "ledger")
    with run.measure("list", acting):
        assert acting.get("revocations").count(b'"old-') == count
    with run.measure("reload", acting):
        acting.post("reload")


def seeds(run: Run, count: int) -> None:
    """None of them answers."""
    acting = run.add_main()
    acting.configure([f"join 127.2.0.{number + 1}:7000" for number in range(count)])
    with run.measure("start, and try them for 3 s", acting):
        acting.start()
        time.sleep(3)
    acting.configure([f"join 127.3.0.{number + 1}:7000" for number in range(count)])
    with run.measure("reload with other seeds", acting):
        acting.post("reload")


def events(run: Run, count: int) -> None:
    """At nearly the highest rate. They wait for a busy handler, and fill the history."""
    pair = run.add_main().start(), run.add_other("--on", "event=/bin/sleep 600").start()
    agents.until(lambda: all(len(member.agent.members()) == 2 for member in pair))
    with run.measure("send", *pair):
        for number in range(count):
            pair[0].post("event", name=f"event-{number}", payload="p" * 100)
            time.sleep(0.007)


def history(run: Run, count: int) -> None:
    acting = run.add_main().start()
    others = run.add_crowd(describe=lambda member, _: with_section(member, 1, b"\0"))
    with run.measure("fill it with joins", acting):
        others.update(range(count))
    with run.measure("selkie monitor --last", acting):
        assert acting.command("monitor", "--last", count).count("\n") >= count // 2


def stalled_log(run: Run, count: int) -> None:
    """Each member causes three lines of about 70 bytes, which nobody reads."""
    reader, writer = os.pipe()
    for end in reader, writer:
        run.stack.callback(os.close, end)
    acting = run.add_main().start(stderr=writer)
    others = run.add_crowd()
    with run.measure("learn all", acting):
        others.update(range(count))
