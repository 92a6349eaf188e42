"""Uses the local agent through Debian's python3-consul2, and fails if it sees anything unexpected."""

import threading
import time

import consul

agent = consul.Consul()


def expect(wanted, get):
    end = time.monotonic() + 60
    while (got := get()) != wanted:
        assert time.monotonic() < end, (wanted, got)
        time.sleep(0.05)


def renew():
    agent.agent.check.ttl_pass("service:worker/1", "fine")
    return passing(), agent.agent.checks()["service:worker/1"]["Output"]


def passing():
    return [entry["Service"]["ID"] for entry in agent.health.service("worker", passing=True)[1]]


agent.agent.service.register("worker", service_id="worker/1", tags=["a=b"], check=consul.Check.ttl("2s"))  # no port
expect(["critical"], lambda: [check["Status"] for check in agent.health.checks("worker")[1]])
expect((["worker/1"], "fine"), renew)
expect([], passing)
expect([["a=b"]], lambda: [entry["ServiceTags"] for entry in agent.catalog.service("worker")[1]])
agent.agent.service.deregister("worker/1")
expect({}, lambda: agent.catalog.services()[1])

index, _ = agent.kv.get("py/k")
threading.Timer(0.5, lambda: consul.Consul().kv.put("py/k", b"\x00\xff")).start()
index, entry = agent.kv.get("py/k", index=index, wait="60s")
assert entry["Value"] == b"\x00\xff"
start = time.monotonic()
assert agent.kv.get("py/k", index=index, wait="1s")[0] == index and time.monotonic() - start > 0.9
agent.kv.delete("py/", recurse=True)
assert agent.kv.get("py/", recurse=True)[1] is None
assert agent.status.leader() and agent.status.peers()
