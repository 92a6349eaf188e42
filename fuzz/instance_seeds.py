"""The seed corpus of fuzz_instances.c, which fuzz/seeds.py writes."""

from __future__ import annotations

import json
from collections.abc import Iterator

GOOD = (
    "web:80 tag=a,b,A weight=2 strict check=tcp check-port=81, web:10.0.0.2:81,db:[fd00::2]:1",
    "web:82 tag=a,b,A weight=2 check-path=/a?b check-port=1 check-host=a check-status=200-299,404 check-every=1s"
    " check-timeout=1s check-failures=3 check-grace=1s",
    "web=every=1s tcp timeout=1s",
    "web:80=tcp:81",
    "web:10.0.0.2:81=tcp://db:1",
    "web=http:/a?b#c host=a status=404",
    "db=http://[::1]/",
    "db=a | b",
    "db=localhost:80/a",
    "db=true",
    "a_b:db.example:none id='a b' tag=\"x=y, z\" tag=c meta=k='v' check-ttl=5s, c:[fd00::2]:none, c:10.0.0.2:none",
    "c:1 id=c check-path=/ check-https check-verify-tls=no check-successes=2 check-warning-status=429",
    "c:2 id=c",
    "g:1 check=grpc/a.B check-https",
    "g=grpcs://:2/a.B verify-tls=no",
    "g=grpc://",
    "c:3 check=tcp remove-after=1m",
    "c:db:1=ttl:5s",
    "old:1",
    "---",
    "old:2",
    "old:2",
)
WRONG_OPTIONS = (
    *("id=", "id=a id=b", "tag=\x7f", "meta=a", "meta==", "meta=a=\x7f", "meta=a= meta=a=", "check-https"),
    *("check-ttl=x", "check-ttl=1ms", "check-ttl=1s check-ttl=1s", "remove-after=1s", "tag='"),
    *("x=1", "tag", "tag=-", "tag=" + ",".join(f"{'t' * 60}{i}" for i in range(5)), "weight=0", "weight=1 weight=1"),
    *("check=x", "check-path=a", "check-path=/#", "check-path=/ check-path=/", "check-path=/" + "a" * 512),
    *("check-path=/ check=tcp", "check-port=1", "check-port=1 check-port=1", "check-host=a", "check-host=/"),
    *("check-host=a check-host=a", "check-host=" + "a" * 262, "check-status=300-200", "check-every=1ms"),
    *("check=grpc/:", "check=grpc check=grpc/a", "check-verify-tls=maybe"),
    *("check-every=x", "check-every=1s check-every=1s", "check-failures=0", "check-failures=1 check-failures=1"),
)
WRONG_CHECKS = ("tcp x=1", "tcp every=1s x", "tcp host=a", "tcp:", "tcp:a b", "every=x tcp", "http://a@b", "ttl:1ms")
NEW_CHECKS = ("ttl:1s", "https://a successes=2 method=HEAD verify-tls=no warning-status=429", "http://a method=PUT")
HTTP = {"http": "https://a/", "every_s": 1, "timeout_s": 1, "failures": 1, "verify_tls": False, "method": "GET"}
HEADERS: tuple[object, ...] = (
    *({"Host": ["a"], "Accept": ["b"]}, {"a b": []}, {"Content-Length": []}, {"a": ["\n"]}, {"a": [1]}, 1),
)
NAMED: tuple[object, ...] = (
    *({**HTTP, "headers": headers} for headers in HEADERS),
    *({"ttl_s": 1, "initial_status": status} for status in ("passing", "warning", "critical", "x")),
    *({"tcp": target} for target in (":1", "1", 1, "224.0.0.1:1", "[::ffff:169.254.0.1]:1", "[fe80::1]:1")),
    *({"http": url} for url in ("a", 1, "http://a!", "http://a:x", "http://a/\u00e4")),
    *({"grpc": url} for url in ("a", 1, "grpc://a", "grpc://a:1/b c", "grpc://a:1/:", "grpcs://a:1/b")),
    *({"args": words} for words in (["a", "b"], ["a", 1], [])),
    *({"ttl_s": 1, field: 0} for field in ("ttl_s", "x", "notes")),
    {"ttl_s": 1, "status": "200"},
    {"ttl_s": 1, "id": "a", "notes": "b", "remove_after_s": 1},
)


def instances() -> Iterator[tuple[str, bytes]]:
    for name, lines in (
        ("good", GOOD),
        ("wrong-options", tuple(f"web:80 {words}" for words in WRONG_OPTIONS)),
        ("wrong-checks", (*(f"web={words}" for words in WRONG_CHECKS), "db=true")),
        ("new-checks", ("web:80", *(f"web={words}" for words in NEW_CHECKS))),
        ("named-checks", ("{}", *(json.dumps([check] * count) for check in NAMED for count in (1, 2)))),
        ("wrong-identities", ("-:1", "web:1.2:1", "web:0.0.0.0:1", "web:0", "web:1", "web:1 strict")),
        ("no-port", ("web:none check=tcp",)),
        ("selectors", ("web", "id=web:80", "web:db:1", "web:80", "web:81", "web:10.0.0.1:80", "starting", "passing")),
        ("too-many", tuple(f"s:{port} check-path=/{'a' * 500}" for port in range(1, 70))),
    ):
        yield name, "\n".join(lines).encode()


def records() -> Iterator[tuple[str, bytes]]:
    """For fuzz_records.c."""
    whole = b"\1\1\1\1\1\7P\0\0\0\3\0a/1\0Web\0h\0\xc3\xa4\0t\0k\0v\0lan\0x\0\7\0c\0n\0ttl\0\x09"
    yield "whole", whole
    yield "truncated", whole[:-3]
    yield "not-utf8", whole.replace(b"\xa4", b"x")
    yield "wrong-host", whole.replace(b"h", b" ")
    yield "later-version", b"\2" + whole[1:]
