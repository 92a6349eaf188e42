"""The seed corpora of the agent's fuzzers, which fuzz/seeds.py writes."""

from __future__ import annotations

import base64
import json
import struct
from collections.abc import Callable, Iterator

from kv_agent_seeds import kv_export, kv_requests

Seeds = Iterator[tuple[str, bytes]]  # names, and what is in the files

# ---- settings: files of an agent, after a byte that says which one it is ----

RESTART = "\n---\n"  # the parts of an input are read separately
GOOD_SETTINGS = (
    "join db-1,[2001:db8::1]:80,10.0.0.5",
    "join exec:./list 'a b' --token=secret",
    "join exec:./list -psecret",
    "http :9746",
    "dns 127.0.0.1:8600,::1",
    "dns-domain .Consul.",
    "dns-ttl 5s",
    "consul-api 127.0.0.1,:8501",
    "consul-datacenter east",
    "consul-anonymous catalog,register,kv:app/",
    "client-socket /run/a.sock group=web allow=service:web,service:db-*,store-read /run/b.sock allow=service:*",
    "service web:80,db:5432",
    "service cache:6379",
    "tag role=db",
    "tag role=web",
    "check web=http://[::1]:8080/health?a=1#top",
    "check web=http://localhost",
    "check db=tcp:5432",
    "check db=tcp://db-1:5432",
    "check cache=sh -c 'echo secret | login; echo failed'",
    "on service-failing:web,leader:db=/tmp",
    "on event:deploy,member-join:role=web=/bin/true 'a'b'",
    "on *=redis://:secret@db-1",
)
WRONG_SETTINGS = (
    *(f"join {text}" for text in ("a,exec:b", "exec: ", "-a", "\u00e4", "a:0", "0.0.0.0", "a://b", "x" * 260)),
    *(f"bind {text}" for text in ("nowhere", ":99999", "1" * 100)),
    *(f"service {text}" for text in ("web", "-:1", "web:0", "web:1,web:2")),
    *(f"check {text}" for text in ("web", "web= ", "web=80", "web=https://a", "web=a" + " b" * 64)),
    *(f"check web=tcp:{text}" for text in ("a", "a@b:1", "a:1?b", "a!:1", "0x7f.1:1", "10.0.0.5:1", "x" * 260 + ":1")),
    *(f"check web=http://{text}" for text in ("a/b c", "a@b", "a:0")),
    *(f"on {text}" for text in ("leader:a=b=c", "member-joined=a")),
    *(f"client-socket {text}" for text in ("a", "/\u00e4", "/a", "/a b", "/a b=c", "/a group=", "/a group=a group=b")),
    *(f"client-socket /a allow={text}" for text in ("all", "service:", "service:a*b", "x" * 401, "store-read /a")),
    "client-socket" + " /a allow=store-read" * 2,
    "client-socket" + "".join(f" /{number} allow=store-read" for number in range(9)),
    *(f"http {text}" for text in (",", "x", ",".join(f":{port}" for port in range(1, 20)))),
    "tag a=" + "x" * 1000,
    "consul-datacenter East",
    *(f"consul-anonymous {text}" for text in ("kv", ",", "catalog,none", "kv:" + "x" * 300, "catalog," * 600)),
)


def settings() -> Seeds:
    config = """# all there is
join 10.0.0.1,seed.example
join = [2001:db8::1]:7946
key: /var/lib/selkie/cluster.key
unencrypted accept
cluster "a # b"
profile wan
name web-1
tag role=web
tag "zone=north east" # which one
bind :7946
advertise 10.0.0.7
snapshot /tmp/snapshot
replay
on member-join,event:deploy=./program one two
on member-join:role=web=./program
handler-timeout 10s
log-level warning
log-format json
trusted-network no
"""
    elections = ["DB quorum=2 priority=9 service=db supervised", "a quorum=1\nelection A quorum=1"]
    elections += ["-", "a x", "a quorum", "a quorum=0", "\nelection ".join(f"{name} quorum=1" for name in "abcdefghi")]
    elections += ["a supervised", "a quorum=2 witness", "a priority=1 priority=2"]
    elections += ["a quorum=1 service=db\nservice db:1,db:2", "a quorum=1\non leader:a,leader:*=/tmp"]
    elections += ["a quorum=1\non leader=/tmp", "a quorum=1\non leader:-=/tmp"]
    elections += ["a witness", *(f"a quorum=2 witness {word}" for word in ("supervised", "service=db", "priority=1"))]
    yield "config-elections", b"c" + RESTART.join(f"election {text}" for text in elections).encode()
    choices = ["interface:wg0", "interface:", "interface:wg0:7946", "10.0.0.0/8", "fd00::/8", "10.0.0.0/33", "x/8"]
    choices += ["10.0.0.0:1/8", "10.0.0.0/", "127.0.0.0/8", "224.0.0.0/4", "fe80::/10", "wg0", "a b"]
    yield "config-advertise", b"c" + RESTART.join(f"advertise {text}" for text in choices).encode()
    yield "config-dns-off", b"cdns 127.0.0.1:8600\ndns off"
    yield "config", b"c" + config.encode()
    yield "config-windows", b"c\xef\xbb\xbf" + config.replace("\n", "\r\n").encode()
    yield "config-utf-16", b"c" + config.encode("utf-16")
    wrong = ("tga role=web", "name", "name 'open", 'name "a" b', "log-level loud", "handler-timeout 9y", "config x")
    for number, line in enumerate((*wrong, "\x1b[2J", "tag role", "on join=", "on member-join", "--name \u2014 -x")):
        yield f"config-wrong-{number}", b"c" + line.encode()
    key = bytes(range(32)).hex()
    yield "keys", b"k" + f"# the new one\n{key}\n  {key[::-1].upper()}  \n".encode()
    yield "keys-too-many", b"k" + "".join(f"{number:064}\n" for number in range(9)).encode()
    yield "keys-short", b"k" + key[:-1].encode()
    yield "keys-long", b"k" + key.encode() + b"0"
    yield "keys-none", b"k#\n"
    yield "keys-binary", b"k" + bytes(range(32))
    yield "config-everything", b"c" + "\n".join(GOOD_SETTINGS).encode()
    stores = ("on kv:a/=/tmp\nkv-size 1MiB", "on kv:*=a", "on kv,event=a", "kv off\nkv-file a\non kv=a")
    yield "config-kv", b"c" + RESTART.join(stores).encode()
    filters = ("event:", "event:deploy*", "service-failing:a:b:c:d", "member-join:role=web,member-left")
    yield "flags-filters", b"f" + RESTART.join(f"--on\n{text}=/bin/true" for text in filters).encode()
    yield "config-errors", b"c" + RESTART.join(WRONG_SETTINGS).encode()
    flags = ("--" + line.replace(" ", "\n", 1) for line in GOOD_SETTINGS)
    yield "flags", b"f" + "\n".join(flags).encode()
    errors = ["--join\nexec:a\nword", "word", "--quorum\n2", "--check\nweb=true", "--check\nweb=https://a b"]
    errors += ["--on\nevent=a" + " b" * 64, "--serf-handlers\n--on\nuser=/bin/a b\n--on\nuser=a | b", "--tag\na=\xff"]
    errors += ["--tag\na=\t1\t2", "--tag\na=\x01", "--on\nevent='a b", "--dns\nx"]
    errors += ["--dns-domain\na..b", "--dns-domain\n" + "a" * 101, "--dns-ttl\nx", "--dns-ttl\n1ms"]
    yield "flags-errors", b"f" + RESTART.join(errors).encode("latin-1")
    variables = "SELKIE_TAG=a=1,b=2,\nSELKIE_JOIN=a,b\nSELKIE_SERVICE=web:1, db:2\nSELKIE_ON=event=true\nPATH=/bin::/x"
    yield "environment", b"e" + RESTART.join((variables, "SELKIE_TAG=x", "SELKIE_KEY=")).encode()
    elections = [f"--election\na quorum=1 service=db\n--service\n{one}" for one in ("db:1", "db:1,db:2", "web:1")]
    yield "flags-elections", b"f" + RESTART.join(elections).encode()
    overrides = ("--name\na\n--name\nb\n--tag\na=1\n--tag\na=2", "--election\na quorum=1\n--election\na quorum=2")
    yield "flags-overrides", b"f" + RESTART.join(overrides).encode()
    tokens = ("0123456789abcdef\n", "short", "two words that are long", "00" * 32, "01" * 32)
    yield "tokens", b"t" + RESTART.join(tokens).encode()
    yield "too-many-services", b"cservice " + ",".join(f"s{number}:1" for number in range(101)).encode()
    yield "too-many-tags", b"c" + "".join(f"tag {number}={'x' * 900}\n" for number in range(3)).encode()


# ---- requests: of the agent's API, by one client after the other ----

QUERIES = {
    "members": ("status=gone", "x", "&".join(["tag=a"] * 65), "name=a+b%20c&&"),
    "services": ("state=gone", "x", "self=true"),
    "targets": ("x", "&".join(["tag=a"] * 17), ""),
    "status": ("", "x", "details=true", "details=maybe"),
    "why": ("member=node", "member=10.0.0.1", "member=nobody", "x", ""),
    "owners": ("key=a&among=role&count=2", "key=a&job=true", "key=a&quorum=2", "job=maybe", "count=0", "x", ""),
    "reachability": ("from=me", "x"),
    "events": ("last=5&event=log&event=log:error&event=leader", "last=-1", "event=log:loud", "event=x", "x", ""),
}
BODIES = {
    "join": ('{"seeds": [1]}', '{"seeds": ["exec:a"]}', '{"seeds": ["%s"]}' % ("a" * 8200), '{"seed": 1}', "{}"),
    "undrain": ("", "[]", "{"),
    "force-leave": ('{"address": "10.0.0.1:7946"}', "{}", '\ufeff{"address": "x"}'),
    "event": ("{}", '{"name": "a", "payload": 1}', '{"name": "\\n"}', '{"name": "a", "payload": "%s"}' % ("x" * 1100)),
    "query": (
        "{}",
        '{"name": "\\n"}',
        *('{"name": "a", %s}' % field for field in ('"payload": 1', '"timeout_s": 0', '"names": 1', '"tags": [1]')),
        '{"name": "a", "names": ["%s"]}' % ("x" * 1100),
    ),
    "monitor": (
        *('{"events": %s}' % events for events in ("[]", "1", "[1]", '["x"]')),
        *('{"last": -1}', '{"follow": 1}', '{"last": 1}'),
    ),
    "raise-term": (
        "",
        *('{"election": "db", "term": %d}' % term for term in (0, 5)),
        *('{"election": %s}' % name for name in ("1", '"-"', '"db"')),
    ),
    "drop-missing": ("{}", '{"election": "db"}'),
    "transfer": ("{}", *('{"election": "db", "address": %s}' % to for to in ("null", "1", '"10.0.0.2:7946"'))),
    "supervise": ("{}", '{"supervisor": 1, "exiting": 1}', '{"supervisor": 1, "term": 2, "exiting": true}'),
    "drain": ("{}", '{"service": "none"}', "", *('{"service": "a", "confirm": %s}' % text for text in ("1", "true"))),
    "report": ("", "{}", *('{"service": "id=a", "status": "%s"}' % status for status in ("passing", "x"))),
    "register": (
        '{"service": "web:10.0.0.9:80", "tags": ["a", "b"], "weight": 2, "strict": true, "ttl_s": 60}',
        *['{"service": "db:1", "attached": true, "resumed": true, "strict": false}'] * 2,
        '{"service": "a_b:db:none", "id": "a", "tags": ["a,b"], "meta": {"a": "b"}, "checks": [{"ttl_s": 5}],'
        ' "warning_weight": 1, "tag_override": true, "tagged_addresses": {"lan": {"address": "a", "port": 1}}}',
        *("", "{}", '{"service": "web"}', '{"services": 1}'),
        *(
            '{"service": "web:80", %s}' % field
            for field in ('"tags": 1', '"tags": [1]', '"weight": "1"', '"strict": 1', '"check": "/bin/true"')
            + ('"check_every_s": 1', '"check_grace_s": -1', '"ttl_s": 0', '"attached": 1')
            + ('"attached": true, "ttl_s": 5', '"meta": 1', '"meta": {"a": 1}', '"tagged_addresses": {"a": 1}')
            + ('"warning_weight": -1', '"tag_override": 1')
        ),
    ),
    "deregister": ("", "{}", '{"service": "-"}', '{"service": "web"}'),
    "maintenance": (
        *("", "{}", '{"enabled": true}', '{"enabled": true, "reason": "a"}', '{"enabled": false}'),
        *('{"enabled": true, "reason": %s}' % reason for reason in ("1", '"\\n"', '"%s"' % ("x" * 101))),
    ),
    "jobs/announce": ("{}", '{"name": "a", "interval_s": -1}', '{"name": "a"}', '{"name": "a", "interval_s": 60}'),
    "jobs/call?key=a": tuple('{"name": "a", "id": "%016x", "no_overlap": true}' % run for run in (4, 5)),
    "jobs/call?key=a&among=service=web&job=true&quorum=2": ('{"name": "a", "id": "%016x"}' % 6,),
    "jobs/start": (
        '{"name": "a", "id": "x"}',
        *('{"name": "a", "id": "%016x", "no_overlap": %s}' % run for run in ((1, "false"), (1, "true"), (2, "true"))),
        '{"name": "b", "id": "%016x", "resumed": true}' % 3,
    ),
    "jobs/finish": tuple('{"name": "a", "id": "%016x", "signal": %d}' % (run, run) for run in (0, 9, 9, 999)),
    "jobs/forget": ("{}", '{"name": "a"}'),
    "tags": ("", '{"a": "\\n"}'),
    "reload": ('{"force": 1}', '{"x": 1}', "{}"),
}


def requests() -> Seeds:
    def request(method: str, path: str, body: str = "") -> bytes:
        head = f"{method} /v1/{path} HTTP/1.1\r\nHost: agent\r\n"
        return (head + (f"Content-Length: {len(body.encode())}\r\n" if body else "") + "\r\n" + body).encode()

    for path in ("agent", "members?status=alive", "stats", "metrics", "reachability", "credentials", "nothing"):
        yield "get-" + path.partition("?")[0], request("GET", path)
    elections = ("elections", "leader?election=db", "leader?x=1", "leader?election=")
    yield "get-elections", b"---\n".join(request("GET", path) for path in elections)
    bodies = {
        "join": '{"seeds": ["10.0.0.9", "seed.example:7946"]}',
        "revoke": '{"text": "revocation db-1 1 00 00"}',
        "force-leave": '{"address": "10.0.0.9:7946"}',
        "event": '{"name": "deploy", "payload": "v42\\u0000\\u00e4"}',
        "query": '{"name": "load", "payload": "?", "names": ["node"], "tags": ["role=web"], "timeout_s": 1.5}',
        "monitor": '{"events": ["member-join", "event:deploy", "log:warning"]}',
    }
    then = request("GET", "agent") + b"---\n" + request("POST", "event", '{"name": "deploy", "payload": "v43"}')
    for path, body in bodies.items():
        yield path, request("POST", path, body) + b"---\n" + then
        yield path + "-wrong", request("POST", path, '{"seeds": 1, "name": [], "address": "x", "events": [1]}')
    changes = ('{"role": "web", "zone": "a"}', '{"role": null}', '{"role=": "a"}', '{"zone": 1}')
    yield "tags", b"---\n".join(request("PATCH", "tags", change) for change in changes)
    yield "reserved-tag", request("PATCH", "tags", '{"service": "web"}')
    questions = ('{"name": "load"}', '{"name": "a", "tags": ["b"]}')
    yield "query-self", b"---\n".join(request("POST", "query", question) for question in questions)
    yield "leave", request("POST", "leave") + b"---\n" + request("GET", "agent")
    yield "method", request("DELETE", "members")
    chunks = b'4\r\n{"na\r\n9\r\nme": "x"}\r\n0\r\n\r\n'
    yield "chunked", b"POST /v1/event HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks
    yield "unfinished", request("POST", "event", '{"name": "deploy"}')[:-4]
    yield "not-http", b"hello\n"
    for name, paths in QUERIES.items():
        for first in range(0, len(paths), 8):
            parts = (request("GET", f"{name}?{path}") for path in paths[first : first + 8])
            yield f"{name}-parameters-{first // 8}", b"---\n".join(parts)
    for name, texts in BODIES.items():
        for first in range(0, len(texts), 8):
            parts = (request("PATCH" if name == "tags" else "POST", name, text) for text in texts[first : first + 8])
            yield f"{name.replace('/', '-')}-bodies-{first // 8}", b"---\n".join(parts)
    for number, run in enumerate(('"state": "running", "address": "10.0.0.1:7946"', '"state": "lost"', '"state": 1')):
        value = '{"id": "%016x", %s}' % (1, run)
        entries = [{"key": "selkie/jobs/af63dc4c8601ec8c/last", "value": value}]  # of the job "a"
        stored = request("POST", "kv/import", json.dumps({"entries": entries, "stale": True}))
        listed = (request("POST", "jobs/announce", '{"name": "a"}'), request("GET", "jobs"), request("GET", "metrics"))
        yield f"stored-job-{number}", b"---\n".join((stored, *listed))
    imports = "[", '{"stale": 1}', '{"entries": [{"key": "selkie/x", "value": ""}], "stale": true}', '{"entries": []}'
    yield "import-before-sync", b"---\n".join(request("POST", "kv/import", body) for body in imports)
    offering = request("PATCH", "tags", '{"role": "web"}') + b"---\n"
    offering += request("POST", "register", '{"service": "web:80"}')
    yield "filters", offering + b"".join(
        b"---\n" + request("GET", path)
        for path in (
            "members?tag=role=w*&name=n*&status=failed",
            "members?tag=zone",
            "members?tag=role&name=n*",
            "services?name=W*&member=n*&state=passing",
            "services?state=failing",
            "services",
        )
    )
    instance = request("POST", "register", '{"service": "web:80", "tags": ["a", "b"], "meta": {"a-b": "c"}}')
    targets = (request("GET", f"targets?{query}") for query in ("", "name=W*&tag=B&tag=a", "name=db", "tag=c"))
    until_synced = request("GET", "kv/watch")
    yield "targets", b"---\n".join((until_synced, request("PATCH", "tags", '{"role": "web"}'), instance, *targets))
    answers = ("silent: <10.0.0.1:7946 10.0.0.9:1", "silent: x", "0123456789abcdef", "silent: full-size: 10.0.0.1:7946")
    for number, answer in enumerate(answers):
        asked = request("GET", "reachability?from=all") + b"---\n" + request("GET", "views")
        yield f"answer-{number}", b"4" + answer.encode() + b"---\n" + asked
    yield "reasons", b"4web:80: refused\n\xff: x\nnone---\n" + b"---\n".join(2 * [request("GET", "reasons")])
    yield "versions", b"40.4.0---\n" + request("GET", "versions")
    own, other, failed = (bytes([10, 0, 0, number, 0x1F, 0x0A, 0, 0, 0, 0, 0, 1]) for number in (1, 2, 3))
    announce = b"5\6\0" + other + b"\0\0" + own
    gossip = b"5\x08\0" + other + b"\0\0" + own + b"\0\1\2" + failed + b"\0\0"
    force_leave = request("POST", "force-leave", '{"address": "10.0.0.3:7946"}')
    yield "other-members", b"---\n".join((announce, gossip, request("GET", "members"), force_leave, force_leave))
    late = (("raise-term", '{"election": "db", "term": 5}'), ("event", '{"name": "a"}'), ("query", '{"name": "a"}'))
    while_leaving = [request("POST", path, body) for path, body in late] + [request("GET", "views")]
    yield "while-leaving", b"---\n".join((announce, b"6", *while_leaving))
    yield "leaving-with-instance", b"---\n".join((announce, instance))
    yield "failed-members", b"410.0.0.1:7946 a\n10.0.0.2:7946 \n10.0.0.3:7946 b\nx y\nz"
    yield from losses(request, announce)
    yield from requests_over_tcp()
    yield from requests_of_clients(request)
    yield from kv_requests()
    yield "continue", b"POST /v1/event HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n"
    refused = (b"EAT /v1 HTTP/1.1\r\n\r\n", b"POST / HTTP/1.1\r\nContent-Length: 99999\r\n\r\n")
    odd = (request("GET", "agent") + request("POST", "event", "{}"), b"GET http://a/v1/%61gent%00%zz HTTP/1.1\r\n\r\n")
    yield "odd", b"---\n".join((*refused, *odd, request("GET", "agent?x"), request("POST", "leave", "[1]")))
    yield "long-target", request("GET", "x" * 8200)


def losses(request: Callable[..., bytes], announce: bytes) -> Seeds:
    record = dict.fromkeys(("name", "id", "state", "member", "member_address", "cause", "since"), "web")
    keys = [f"selkie/lost/web/{address}/web:1" for address in ("10.0.0.2:7946", "10.0.0.3:7946", "x")]
    saved = {key: {"age_ms": age_ms, "generation": 1, "record": record} for key, age_ms in zip(keys, (1, 2**40, 1))}
    intact = {"version": 1, "cluster": "", "saved_ms": 2**50, "losses": saved, "known": {keys[1]: True}}
    faults: list[dict[str, object]] = [{}, {"version": 2}, {"cluster": "other"}, {"known": {"x": 1}}, {"known": 1}]
    faults += [{"losses": {keys[0]: {"record": {}}}}, {"saved_ms": 1}]
    register, listing = request("POST", "register", '{"service": "web:2"}'), request("GET", "services?stale=true")
    for number, text in enumerate([*(json.dumps(intact | fault) for fault in faults), "{", "[]," * 100000]):
        yield f"lost-file-{number}", b"---\n".join((b"0" + text.encode(), announce, listing, register))
    entry, claim = (f"7{keys[0]}\n{json.dumps(value)}".encode() for value in (record, {"replaced_by": "other"}))
    yield "lost-claim", b"---\n".join((*3 * [request("GET", "kv/watch")], entry, claim, entry, register, claim))


def requests_of_clients(request: Callable[..., bytes]) -> Seeds:
    for route in "register", "drain", "deregister":
        services = ("api-a:1", "web:1", "web:2", "db:1", "web", "web:10.0.0.9:1", "-")
        changes = [request("POST", route, f'{{"service": "{service}"}}') for service in services]
        first = request("POST", "register", '{"service": "web:1"}')
        yield f"client-{route}", b"---\n".join(b"8" + part for part in (first, *changes))
    view = request("POST", "query", '{"name": "selkie:view", "payload": "10.0.0.1:7946", "timeout_s": 1}')
    refused = (request("POST", "query", "{}"), request("POST", "leave"), request("GET", "kv"), request("GET", "none"))
    reads = ("kv?key=a", "members", "nothing")
    yield "client-reads", b"---\n".join(b"8" + request("GET", path) for path in reads)
    lost = b'7selkie/lost/web/10.0.0.1:7946/web:1\n{"cause": "ttl-expired"}'
    returns = (b"8" + request("POST", route, '{"service": "web:1"}') for route in ("register", "deregister"))
    yield "client-lost", b"---\n".join((lost, *returns))
    weights = (request("PATCH", "tags", '{"weight": "%s"}' % weight) for weight in ("2", "999", "x"))
    yield "weights", b"---\n".join(weights)
    yield "client-health", b"8GET /healthz HTTP/1.1\r\nHost: agent\r\n\r\n"
    yield "client-routes", b"---\n".join(b"8" + part for part in (view, view, request("GET", "services"), *refused))


def requests_over_tcp() -> Seeds:
    def get(listener: str, path: str, *fields: str, method: str = "GET") -> bytes:
        return "\r\n".join((f"{listener}{method} {path} HTTP/1.1", *fields, "", "")).encode()

    token, host = "0123456789abcdef", "Host: localhost"
    given = (f"Bearer {token}", "Bearer wrong", "Basic " + base64.b64encode(f"me:{token}".encode()).decode(), "x" * 600)
    yield "tcp-token", b"---\n".join(get("1", "/v1/agent", host, f"Authorization: {text}") for text in given)
    hosts = ("[::1]:80", "10.0.0.1", "example.com", "x" * 100)
    yield "tcp-hosts", b"---\n".join((*(get("2", "/v1/leader", f"Host: {name}") for name in hosts), get("2", "/")))
    paths = ("/metrics", "/healthz", "/v1/members")
    others = (get("2", "/v1/leave", host, method="POST"), get("2", "/none", host), get("2", "/", host))
    yield "tcp-routes", b"---\n".join((*(get("3", path, host) for path in paths), *others))
    sites = ("Sec-Fetch-Site: cross-site \t", "Origin: null", "Origin: http://localhost", "User-Agent: Mozilla/5")
    password = f"Authorization: {given[2]}"
    yield "tcp-sites", b"---\n".join(get("1", "/v1/reasons", host, password, field) for field in sites)
    resumed = (get("2", "/v1/events", host, f"Last-Event-ID: {text}") for text in ("1-0", "-", "x"))
    event = b'POST /v1/event HTTP/1.1\r\nContent-Length: 13\r\n\r\n{"name": "a"}'
    yield "tcp-events", b"---\n".join((event, *resumed))
    consul = (
        "agent/self",
        *(f"health/service/web?{query}" for query in ("index=x", "index=1&wait=1m0.5s&tag=a&passing", "wait=0")),
        *(f"catalog/nodes?{query}" for query in ("wait=-1s", "wait=1x", "wait=9999999h", "node-meta=a:b", "a=%00")),
        *(f"kv/{rest}" for rest in ("a", "app/?keys", f"a?token={token}&cas=0", "app/a?dc=b", "app/a?ns=default")),
        *("session/create", "absent", "health/node/", "agent/maintenance", "agent/checks", "health/state/any"),
        *("/catalog//node/a_1", "agent/service/a", "agent/health/service/name/web?format=text", "agent/members?wan"),
        *(f"agent/services?filter={text}" for text in ("Service+==+%22web%22", "Service==%22a%22b", "ID", "&filter=a")),
    )
    for first in range(0, len(consul), 7):
        reads = (get("9", f"/v1/{path}", host) for path in consul[first : first + 7])
        yield f"consul-{first // 7}", b"---\n".join(reads)
    clients = (f"X-Consul-Token: {token}", f"Authorization: {given[0]}", "Origin: null", "Host: example.com")
    yield "consul-access", b"---\n".join(get("9", "/v1/agent/members", field) for field in clients)
    yield "consul-name", get("9", "/v1/agent/members", "Host: consul.service.:8500")  # the fuzzer's domain is empty


# ---- dns: a query, after a byte for the kind of client ----


def dns() -> Seeds:
    def query(name: str, kind: int) -> bytes:
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        return struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + labels + struct.pack(">x2H", kind, 1)

    remote, local, tcp = b"\0", b"\1", b"\2"
    yield "crowd-a-local", local + query("crowd.service.selkie", 1)
    yield "crowd-a-remote", remote + query("crowd.service.selkie", 1)
    yield "crowd-srv-local", local + query("_crowd._tcp.service.selkie", 33)
    yield "crowd-srv-tcp", tcp + query("_crowd._tcp.service.selkie", 33)
    yield "name-server", local + query("ns.selkie", 1)
    for name in ("v2.web.service", "_web._v2.service", "_v2.service", "80.0a000001.addr", "eu.1.node", "web.leader"):
        yield name, local + query(f"{name}.selkie", 255)
    for name in ("web.service", "other.node", "other.leader"):
        yield f"joining-{name}", b"\x08" + query(f"{name}.selkie", 1)
    for name, kind in (("v1.2.by_name", 1), ("2.by_name", 1), ("by_name", 33)):
        yield f"host-{name}", local + query(f"{name}.service.selkie", kind)
    for name in ("alias.service.dc1", "shared.service", "twice.service", "dc1", "lost.service.dc1.dc", "dc"):
        yield name, local + query(f"{name}.selkie", 1)
    yield "unknown-target", b"\x10" + query("lost.service.selkie", 1)
    yield "revoked", b"\x38" + query("web.service.selkie", 1)
    yield "reverse-v6", local + query("0." * 32 + "ip6.arpa", 12)


# ---- dns_tcp: a stream of queries, after a byte for the size of its pieces ----


def dns_tcp() -> Seeds:
    def framed(*sizes: int) -> bytes:
        return b"".join(size.to_bytes(2, "big") + b"q" * size for size in sizes)

    yield "byte-by-byte", b"\0" + framed(12, 1, 30)
    yield "pipelined", b"\xff" + framed(*[20] * 20) + b"\0"
    yield "empty-message", b"\xff" + framed(5, 0, 5)
    yield "longest-and-longer", b"\xff" + framed(1232, 1233)


# ---- http_check: what a service responds ----


def http_check() -> Seeds:
    yield "healthy", b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
    yield "interim", b"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n"
    yield "repeats-the-url", b"HTTP/1.0 404 No\r\n\r\nCannot GET /health?key=hunter2\nmore"
    yield "chunked", b"HTTP/1.1 503 No\r\nTransfer-Encoding: chunked\r\n\r\n6\r\n<html>\r\n0\r\n\r\n"
    yield "too-large", b"HTTP/1.1 500 No\r\nContent-Length: 99999999\r\n\r\n"
    yield "not-http", b"SSH-2.0-OpenSSH_9.2\r\n"
    yield "truncated", b"HTTP/1.1 200"
    yield "bare-line-feeds", b"\nHTTP/1.1 200 OK\n\nok"
    yield "no-version", b"HTTP\r\n"
    yield "no-status", b"HTTP/1.1 OK\r\n"
    yield "long-status", b"HTTP/1.1 2000 OK\r\n"
    yield "body-without-empty-line", b"HTTP/1.1 200 OK\r\nok\r\n"
    for number, location in enumerate((b"e/../ \xff/.?f#g ", b"http://a:80", b"//b/", b"https://a/")):
        yield f"redirect-{number}", b"HTTP/1.1 302 Found\r\nLocation: %s\r\n\r\n" % location


# ---- http2: a byte of options, and the frames of a service ----


def http2() -> Seeds:
    def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
        return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload

    data, headers, reset, settings, push, ping, goaway, continuation = 0, 1, 3, 4, 5, 6, 7, 9
    end_stream, end_headers, status_200 = 1, 4, b"\x88"
    head = frame(headers, end_headers, 1, status_200 + b"\0\14content-type\20application/grpc")
    trailers = frame(headers, end_headers | end_stream, 1, b"\0\13grpc-status\0010")
    responses = {
        "serving": head + frame(data, 0, 1, b"\0\0\0\0\2\x08\1") + trailers,
        "continued": frame(headers, end_stream, 1, status_200) + frame(continuation, end_headers, 1, b"\0\1a\3b\nc"),
        "repeated-header": frame(headers, end_headers, 1, status_200 + b"\x40\1a\x7e" + 126 * b"b" + 600 * b"\xbe"),
        "pings": 1001 * frame(ping, 0, 0, bytes(8)),
        "unknown-frames": 9 * frame(99, 0, 0, bytes(16000)),
        "push": frame(push, end_headers, 1, b"\0\0\0\2\x82"),
        "goaway": frame(goaway, 0, 0, bytes(8)),
        "cancelled": frame(reset, 0, 1, b"\0\0\0\x08"),
        "needs-http1": frame(reset, 0, 1, b"\0\0\0\x0d"),
        "not-http2": b"HTTP/1.1 400 Bad Request\r\n\r\n",
    }
    unknown_fields = b"\x11" + 8 * b"a" + b"\x1a\1a\x25aaaa\x28\x80\1\x08\1"
    for number, message in enumerate((unknown_fields, b"\x08\2", b"\x08\3", b"", b"\x80", b"\x0b", b"\x0a\5")):
        responses[f"message-{number}"] = head + frame(data, 0, 1, b"\0\0\0\0%c%s" % (len(message), message)) + trailers
    for status in (b"5", b"12", b"13", b"16", b"hunter2"):
        trailer = b"\0\13grpc-status%c%s" % (len(status), status)
        responses[f"status-{status.decode()}"] = head + frame(headers, end_headers | end_stream, 1, trailer)
    responses["compressed"] = head + frame(data, 0, 1, b"\1\0\0\0\0")
    responses["redirect"] = frame(headers, end_headers, 1, b"\x08\003302\0\10location\6 /a \nb")
    for name, frames in responses.items():
        yield f"grpc-{name}", b"\xff" + frame(settings, 0, 0) + frames
        yield f"https-{name}", b"\x02" + frame(settings, 0, 0) + frames


# ---- program_output: what a check or handler prints ----


def program_output() -> Seeds:
    yield "lines", b"\n\nunknown option --token=hunter2\r\n" + b"\x1b[2J\xff\n" * 7 + b"\n"
    yield "long-line", b"x" * 1020 + b"hunter2"
    yield "zero", b"a\0b"


# ---- answers: of two members, after a byte that chooses the command ----


def answers() -> Seeds:
    refusals = b"refused 10.0.0.5:1 down\nrefused [::1]:2 other\nrefused \x1b\n"
    yield "credentials", b"\4key no\ncertificate 1\nserial 2\nauthority 1\n" + refusals + b"\n---\n" + refusals
    yield "holder-missed", b"\4revocation held\nholder missed [::1]:2 failed 0123456789abcdef 7\n"
    yield "holder-known", b"\4holder known 10.0.0.5:1 alive 0123456789abcdef 7\n"
    yield "query", b"\0one line\x1b[2J" + RESTART.encode() + b"two\nlines\xff\n"
    yield "services", b"\1db: x\nweb: connection refused\n"
    yield "services-other", b"\1db: x"
    yield "rtt", b"\x021500 unknown"
    yield "rtt-wrong", b"\2soon"
    away = [{"name": "", "address": "10.0.0.3:1", "for_s": 5, "keys": [0, 1, 7]}, {"address": "10.0.0.2:1"}]
    first = {"keys": ["0000aaaa", "0000bbbb"], "away": away, "away_count": 2, "forgotten_count": 3}
    second = {"keys": ["0000bbbb"], "away": [{"name": "c", "address": "10.0.0.3:1", "keys": [0]}]}
    yield "keys", b"\3" + RESTART.join(map(json.dumps, (first, second))).encode()
    yield "keys-error", b'\3{"error": "it cannot store keys"}'


# ---- authority: the file of an authority, a ledger, or a path ----


def authority() -> Seeds:
    key = "0f" * 32
    yield "authority", f"# comment\n\nauthority-secret {key * 2}\n".encode()
    yield "short", f"authority-secret {key}".encode()
    yield "empty", b"# comment\n"
    yield "credential", f"authority {key} {key}\n".encode()
    yield "ledger", f"certificate db-1 7 all {key * 4}\nrevocation *.web 8 {key} {key * 2}\nrevocation db-1 x".encode()


CORPORA = [
    (seeds.__name__, seeds)
    for seeds in (settings, requests, dns, dns_tcp, http_check, http2, program_output, answers, kv_export, authority)
]
