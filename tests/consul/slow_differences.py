"""Sends the same requests to Consul and to selkie, and compares the answers and when an index moves.

accepted_differences.txt lists the differences. One that is missing there fails the test, and so does one that no longer
occurs. Both programs listen on the loopback interface of a network namespace.
"""

import json
import pathlib
import re
import time

import _lab
import _requests
from _lab import _namespaces
import _grpc  # after _lab, which finds tests/agent

CONSUL, SELKIE = BOTH = "127.0.0.1:8510", _lab.API
ACCEPTED = pathlib.Path(__file__).with_name("accepted_differences.txt")
HEADERS = ("X-Consul-Index", "X-Consul-KnownLeader", "X-Consul-LastContact")
OBJECTS = {  # by a field that only this kind of object has
    "CheckID": "check",
    "NodeMeta": "catalog entry",
    "EnableTagOverride": "service",
    "Addr": "member",
    "Key": "key",
    "TaggedAddresses": "node",
}


def accepted(section):
    text = re.search(rf"^\[{section}\]\n(.*?)(?=^\[|\Z)", ACCEPTED.read_text(), re.M | re.S)[1]
    return {line for line in text.splitlines() if line and not line.startswith("#")}


def sort_key(item):
    if not isinstance(item, dict):
        return str(item)
    service = item.get("Service")
    return service["ID"] if isinstance(service, dict) else str([item.get(key) for key in ("CheckID", "ServiceID")])


def compare(where, theirs, ours):
    """Yields the differences of two JSON values. Those in an object have the same text on all routes."""
    if type(theirs) is not type(ours):
        yield f"{where}: {type(theirs).__name__} in Consul, {type(ours).__name__} in selkie"
    elif isinstance(theirs, dict):
        where = next((kind for field, kind in OBJECTS.items() if field in theirs), where)
        where = "serfHealth" if theirs.get("CheckID") == "serfHealth" else where
        for owner, fields in (("Consul", theirs.keys() - ours.keys()), ("selkie", ours.keys() - theirs.keys())):
            yield from (f"{where}.{field}: only in {owner}" for field in fields)
        for field in (theirs.keys() & ours.keys()) - {"DebugConfig"}:  # which Consul does not keep stable
            yield from compare(f"{where}.{field}", theirs[field], ours[field])
    elif isinstance(theirs, list) and len(theirs) != len(ours):
        yield f"{where}: {len(theirs)} items in Consul, {len(ours)} in selkie"
    elif isinstance(theirs, list):
        for pair in zip(sorted(theirs, key=sort_key), sorted(ours, key=sort_key)):
            yield from compare(where, *pair)
    elif theirs != ours:
        yield f"{where}: {'empty in Consul' if theirs == '' else 'empty in selkie' if ours == '' else 'another value'}"


def body_of(response):
    """The wording of errors is not compared."""
    if response.headers.get_content_type() == "application/json" and response.text:
        body = json.loads(response.text)
        return "" if response.status == 404 and isinstance(body, str) else body
    return response.text if response.status in (200, 429, 503) else ""


@_lab.needs("consul")
class Both(_lab.Lab):
    def setUp(self):
        self.network = self.enterContext(_lab._network.Network())
        self.folder, self.found = self.network.agents.folder, set()
        self.here = _lab.Machine(self, 1)
        self.directory = self.folder / "consul.d"
        self.directory.mkdir()
        self.write_directory()
        directory = "--consul-files", self.directory
        self.network.start_member(self.here.host, *_lab.LISTENER, *directory, "--tag", "rack=a", name="m1")
        flags = "agent -dev -node=m1 -node-meta=rack:a -bind=10.0.0.1 -http-port=8510 -hcl=disable_update_check=true"
        self.here.start("consul", *flags.split(), "-enable-local-script-checks", "-config-dir", self.directory)
        for address in BOTH:
            self.expect(True, lambda: bool(self.here.get("health/node/m1?node-meta=rack:a", address)))
            self.expect(1, lambda: len(self.here.get("catalog/nodes?node-meta=rack:a", address) or []))
            self.expect([], lambda: self.here.get("kv/?keys", address))

    def write_directory(self):
        pass

    def send(self, request, body=None):
        """Returns both responses. Consul redirects to a cleaned path, which its clients follow."""
        method, path = request.split(" ", 1)
        body = json.dumps(body) if isinstance(body, dict) else body
        for address in BOTH:
            response = self.here.fetch(address, f"/v1/{path}", method, body)
            if response.status == 301:
                response = self.here.fetch(address, response.headers["Location"], method, body)
            yield response

    def compare(self, request, body=None, label=None):
        theirs, ours = self.send(request, body)
        label = re.sub(r"x{20,}", lambda run: f"x*{len(run[0])}", label or request)
        if theirs.status != ours.status:
            self.found.add(f"{label}: status {theirs.status} in Consul, {ours.status} in selkie")
            return
        self.found.update(compare(label, body_of(theirs), body_of(ours)))
        if theirs.status in (200, 404):
            headers = ({name: True for name in HEADERS if name in one.headers} for one in (theirs, ours))
            self.found.update(compare(f"{label}, headers", *headers))

    def change(self, request, body):
        """Consul's agent updates the catalog before it responds."""
        self.assertEqual([response.status for response in self.send(request, body)], [200, 200], request)
        time.sleep(0.01)  # the time of a write to selkie's store is in milliseconds

    def assert_accepted(self, section):
        new, gone = self.found - accepted(section), accepted(section) - self.found
        lines = [*(f"not accepted: {line}" for line in new), *(f"no longer occurs: {line}" for line in gone)]
        if lines:
            self.fail("\n".join([f"[{section}] of {ACCEPTED.name}:", *sorted(lines)]))


class Differences(Both):
    def test_the_same_requests_are_accepted(self):
        for number, fields in enumerate(_requests.DEFINITIONS):
            definition = {"Name": "web", "ID": f"web-{number}", "Port": 9000 + number, **fields}
            self.compare(_requests.REGISTER, definition, f"register {json.dumps(fields)}")
        self.change(_requests.REGISTER, {"Name": "db", "Check": {"TTL": "1h"}})
        for request, body in _requests.WRITES:
            self.compare(request, body)
        self.assert_accepted("writes")

    def test_the_answers_agree_after_each_change(self):
        for _, request, body in _requests.CHANGES:
            self.change(request, body)
            for path in _requests.READS:
                self.compare(f"GET {path}")
        for path in _requests.UNUSUAL_READS:
            self.compare(f"GET {path}")
        self.assert_accepted("answers")

    def test_the_same_changes_move_an_index(self):
        def indexes(path):
            return [response.headers["X-Consul-Index"] for response in self.send(f"GET {path}")]

        for name, request, body in _requests.CHANGES:
            before = {path: indexes(path) for path in _requests.WATCHES}
            self.change(request, body)
            moved = {path: [old != new for old, new in zip(before[path], indexes(path))] for path in before}
            for owner, pattern in (("Consul", [True, False]), ("selkie", [False, True])):
                if paths := [path for path in moved if moved[path] == pattern]:
                    self.found.add(f"{name}: only {owner} wakes {' '.join(paths)}")
        self.assert_accepted("indexes")


@_grpc.needed
class Directory(Both):
    def write_services(self, name, *services, **others):
        (self.directory / name).write_text(json.dumps({"services": services, **others}))

    def write_directory(self):
        self.here.serve("web", 8080)
        server = _namespaces.call(self.here.host, _grpc.Server, self)
        every = {"interval": "1s"}
        http, tcp = {"http": "http://10.0.0.1:8080/health", **every}, {"tcp": "10.0.0.1:8080", **every}
        scripts = [{"args": ["/bin/sh", "-c", f"exit {status}"], **every} for status in (0, 1, 2)]
        calls = [{"grpc": server.address + name, **every} for name in ("", "/sick", "/unknown")]
        self.write_services("web.json", {"name": "web", "port": 8080, "tags": ["a", "b=c"], "checks": [http, tcp]})
        self.write_services("mail.json", {"name": "mail", "id": "mail-1", "port": 25, "checks": scripts})
        self.write_services("orders.json", {"name": "orders", "port": server.port, "checks": calls})
        self.write_services("cron.json", {"name": "cron", "check": {"ttl": "1h"}}, log_level="info")
        closed = {"id": "closed", "name": "a", "service_id": "web", "tcp": "127.0.0.1:9", **every}
        self.write_services("check.json", check=closed)

    def compare_directory(self, statuses, services):
        def statuses_at(address):
            return {check["CheckID"]: check["Status"] for check in self.here.get("health/node/m1", address) or []}

        for address in BOTH:
            self.expect({"serfHealth": "passing", **statuses}, lambda: statuses_at(address))
        for path in "agent/services", "agent/checks", *(f"health/service/{name}" for name in services):
            self.compare(f"GET {path}")

    def test_the_same_directory_gives_the_same_services(self):
        self.change("PUT agent/check/warn/service:cron", None)
        statuses = {"service:cron": "warning", "closed": "critical"}
        statuses |= {"service:web:1": "passing", "service:web:2": "passing", "service:orders:1": "passing"}
        statuses |= {"service:orders:2": "critical", "service:orders:3": "critical"}
        scripts = {"service:mail-1:1": "passing", "service:mail-1:2": "warning", "service:mail-1:3": "critical"}
        self.compare_directory(statuses | scripts, ["web", "mail", "orders", "cron"])

        self.write_services("web.json", {"name": "web", "port": 8081, "tags": ["d"]})
        self.write_services("db.json", {"name": "db", "port": 5432, "check": {"args": ["true"], "interval": "1s"}})
        (self.directory / "mail.json").unlink()
        for address in BOTH:
            self.here.run("consul", "reload", "-http-addr", address)
        del statuses["service:web:1"], statuses["service:web:2"]
        self.compare_directory(statuses | {"service:db": "passing"}, ["web", "mail", "orders", "cron", "db"])
        self.found -= accepted("answers")
        self.assert_accepted("directory")


if __name__ == "__main__":
    _lab.main()
