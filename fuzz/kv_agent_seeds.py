"""Seeds for the agent's side of the key-value store: requests to /v1/kv, and the files of `selkie kv import`."""

from __future__ import annotations

import json
from collections.abc import Iterator

Seeds = Iterator[tuple[str, bytes]]  # names, and what is in the files

GOOD_ENTRIES: list[dict[str, object]] = [
    {"key": "flags/\u00e4", "value": "on"},
    {"key": "binary", "value_base64": "AP8\r\nB/w==\n", "ttl_s": 1e-9},
    {"key": "selkie/jobs/a", "value": "", "ttl_s": 60},
    {"key": "room", "value": "here", "ephemeral": True},
]
WRONG_ENTRIES: list[object] = [
    *({"key": key, "value": ""} for key in (1, "", "k" * 256, "a\x9b", "a\0")),
    *({"key": "a", "value_base64": text} for text in (1, "A", "A!", "AA=A", "AA\0")),
    *({"key": "a", "value": "", name: 0} for name in ("ttl_s", "ephemeral", "flags", "x")),
    {"key": "a"},
    [],
]


def kv_export() -> Seeds:
    yield "export", json.dumps({"entries": GOOD_ENTRIES}, indent=1).encode()
    yield "lines", "\n".join(map(json.dumps, [*GOOD_ENTRIES, {"key": "nul", "value": "\0"}])).encode()
    yield "wrong-entries", "\0".join(json.dumps([entry]) for entry in WRONG_ENTRIES).encode()
    yield "wrong-files", "\0".join((" ", "{}", '[]\n[{"key" 1', '["', json.dumps(2 * GOOD_ENTRIES))).encode()
    consul = ([{"key": "a", "value": text}] for text in ("b24=", "b25l", "AAAA", "true", "on", "a b"))
    yield "consul", "\0".join(map(json.dumps, consul)).encode()
    with_flags = ({"key": "a", "flags": flags, "value": text} for flags, text in ((0, "b24="), (0, None), (2**63, "")))
    yield "consul-flags", "\0".join(map(json.dumps, with_flags)).encode()
    yield "large", json.dumps({"key": "a", "value_base64": "A" * 21848}).encode()


def kv_requests() -> Seeds:
    """Part of the corpus `requests`."""

    def get(path: str) -> bytes:
        return f"GET /v1/kv{path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()

    def post(action: str, body: object) -> bytes:
        text = json.dumps(body)
        return f"POST /v1/kv/{action} HTTP/1.1\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()

    reads = [get("?stale=true"), get("/get?key=binary&stale=true"), get("/get?key=room&stale=true")]
    writes = [post("set", entry) for entry in GOOD_ENTRIES]
    imports = [post("import", {"entries": GOOD_ENTRIES, "stale": True, name: True}) for name in ("dry_run", "wait")]
    deletes = [post("delete", {"key": "room", "ephemeral": value, "wait": True}) for value in (True, 1)]
    wrong = ("/get", "?stale=1", "?x", "?prefix=%ff", "/watch?prefix=%0a")
    record = json.dumps(dict.fromkeys(("name", "id", "state", "member", "member_address", "cause", "since"), "web"))
    lost = (f"web/10.0.0.2:7946/web\n{record}", "web/x/y\n{}", "web/x/z\n[", "web\n{}", f"{'w' * 99}/x\n")
    disposable = {**json.loads(record), "member_address": "10.0.0.3:7946", "forget_after_s": 1}
    more = (f"web/10.0.0.3:7946/web\n{json.dumps(disposable)}", "web/x/w\nforget_after_s")
    entries = [*(f"7selkie/lost/{text}".encode() for text in lost), b"7other\n"]
    listings = [get("?stale=true").replace(b"/kv", b"/services"), get("").replace(b"v1/kv", b"metrics")]
    groups = {
        "lost": [*entries, *listings],
        "lost-disposable": [*(f"7selkie/lost/{text}".encode() for text in more), *listings],
        "write": [get("/watch?stale=true"), *writes, *reads],
        "import": [*imports, *(post("import", {"entries": bad, "stale": True}) for bad in (1, [1])), *deletes],
        "keys": [
            *(post("delete", {"keys": keys}) for keys in (["a", "b"], ["selkie/a"], [1], 1)),
            post("delete", {"keys": [], "key": "a"}),
        ],
        "missed": [writes[0], writes[3], *(post("delete", {"key": key, "wait": True}) for key in ("f*", "room", "x"))],
        "disks": [
            post("set", {"key": "a", "value": "", "disks": disks, "wait": wait})
            for disks, wait in ((None, False), (0, True), (1, False), (1, True))
        ],
        "merge": [post("merge", body) for body in ({}, {"path": "relative"}, {"x": 1})],
        "endorse": [
            post("endorse", body)
            for body in (
                {},
                {"after": 1},
                {"signer": 1},
                {"before": 1},
                {"x": 1},
                {"after": "a", "signer": "a", "before": 1, "dry_run": True},
                {"signer": "a"},
            )
        ],
        "full": [post("set", {"key": "a", "value": "v" * 1000}), post("set", {"key": "a", "wait": 1})],
        "unsynced": [get("/watch"), get(""), get("/get?key=a"), b"6", writes[0]],
        "wrong": [*map(get, wrong), b"2" + get(""), b"HEAD" + get("?stale=true")[3:]],
        "refused": [post("set", []), post("set", {"x": 1}), post("", {"events": ["kv"]}).replace(b"kv/", b"monitor")],
    }
    for name, parts in groups.items():
        yield f"kv-{name}", b"---\n".join(parts)
