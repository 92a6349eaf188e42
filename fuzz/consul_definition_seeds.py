"""The seed corpora of fuzz_consul_definitions.c and fuzz_hcl.c, which fuzz/seeds.py writes."""

import json
from collections.abc import Iterator
from typing import Any

TTL: dict[str, Any] = {"ttl": "10s"}
HTTPS: dict[str, Any] = {"HTTP": "https://db/x", "Method": "HEAD", "Header": {"A": ["b"]}, "TLSSkipVerify": True}
GOOD_FIELDS: list[Any] = [
    {"id": "a/1", "port": "80", "address": "::1", "tags": ["a=b"], "meta": {"k": "v"}, "enable_tag_override": True},
    {"Weights": {"Passing": 2}, "TaggedAddresses": {"lan": {"Address": "10.0.0.1", "Port": 1}}, "token": "t"},
    {"Check": HTTPS, "Checks": [None, {}, {"TCP": ":1", "Interval": 10**8, "Timeout": "0s"}], "Proxy": {"A": {}}},
    {"Checks": [{"GRPC": ":1/a.B", "GRPCUseTLS": True, "TLSSkipVerify": True}, {"grpc": "a:1"}]},
    {"check": {**HTTPS, "tls_server_name": "db.test"}},
    {"meta": [{"k": "v"}], "tagged_addresses": [{"lan": [{"port": 1}]}], "connect": [{}]},
    {"check": {**TTL, "notes": "n", "status": "passing", "deregister_critical_service_after": "1s"}},
]
WRONG_FIELDS: list[Any] = [
    *({field: 1.5} for field in ("id", "port", "tags", "meta", "enable_tag_override", "check", "kind", "prot")),
    *({"check": check} for check in ({"args": ["x"]}, {"ttl": 5}, {"ttl": "x"}, {"notes": "n"}, [1])),
    *({"check": {"ttl": ttl}} for ttl in ("0s", "1ms")),
    {"check": {**TTL, "status": "x"}},
    {"checks": 2 * [{"id": "a", **TTL}]},
    {"checks": 1025 * [TTL]},
    {"connect": {"sidecar_service": {}}},
    {"Name": "b"},
    {"name": "a:b"},
    {"address": "a:1"},
    {"namespace": "n"},
    {"weights": {"passing": "x"}},
    {"tagged_addresses": {"lan": 1}},
]
OTHERS: list[Any] = [
    {"services": [{"name": "a"}], "checks": [{"name": "c", "service_id": "a", **TTL}], "datacenter": "dc1"},
    {"service": {"name": "a"}, "check": {"name": "c", "service_id": "b", **TTL}},
    {"service": {"name": "a"}, "check": {"name": "c", **TTL}},
    {"ID": "c", "ServiceID": "a", **HTTPS},
    {"ServiceID": "a", **TTL},
    {"Status": "passing", "Output": "fine"},
    2 * [{"name": "a"}],
    {"ID": "c", "ServiceID": "a", **HTTPS, "Method": "get", "DisableRedirects": True},
]


def definitions() -> Iterator[tuple[str, bytes]]:
    for number, fields in enumerate(GOOD_FIELDS + WRONG_FIELDS):
        yield f"service-{number}", json.dumps({"name": "a", **fields}).encode()
    for number, other in enumerate(OTHERS):
        yield f"other-{number}", json.dumps(other).encode()
    yield "not-unicode", b'{"Output": "\\u0000 \xe9 \\ud83d \\ude00 \\ud83d\\ude00 \\\\ \\u00fc \\uwxyz"}\\'
    yield "not-json", b' \0# web\nservice {\n}\0service:\n  name: a\0{"a" 1}\0[1, ]\0{"'


def hcl() -> Iterator[tuple[str, bytes]]:
    yield "blocks", b'# a\nservice { // b\n"name" = "a", /* c */ check {} check = [{ ttl = "1s" },,] a "b" c {} }'
    yield "words", b"a = [true, false, -1, 0x1f, 017, 1.5] b = 1 b = 2"
    yield "escapes", rb'a = "\n\"\u00e9\U0001f9ad\x41\101 ${ {"\"} }"'
    yield "heredocs", b"a = <<E\n x\n E\nb = <<-E\n  x\n E\nc = <<-E\nx\n E\n"
    values = b'" "${ "\\q" "\\000" "\xff" ""a <<\n <<E\n /* { {=} {a} [1"a"] null'.split(b" ")
    for number, value in enumerate([*values, 40 * b"[", b"{" + 40 * b"a "]):
        yield f"wrong-{number}", b"\na = " + value
