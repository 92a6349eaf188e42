"""What slow_differences.py sends to both Consul and selkie."""

REGISTER = "PUT agent/service/register"
HTTP = {"HTTP": "http://127.0.0.1:9/health", "Interval": "10s"}
TTL = {"TTL": "1h", "Status": "passing"}

VALUES = {
    "Name": ["my_web", "My.Web", "app#127.0.0.1#3000", "org.Demo:1.0", "a/b", "a b", "-a", "1", "x" * 64, ""],
    "ID": ["host:name:80", "a b", "a/b", "\u00fc", "x" * 200, "x" * 300, "web-[::1]-80", "a,b=c"],
    "Tags": [[""], ["a", "a"], ["a b"], ["x" * 5000], ["x" * 20000], ["a\nb"], [1], "a", ["a", None]],
    "Meta": [
        *({"a": value} for value in ("", 1, "x" * 513, None)),
        *({"a.b": "c"}, {"": "a"}, {"consul-a": "b"}, {"gRPC_port": "1"}),
    ],
    "Address": ["0.0.0.0", "::", "::1", "[::1]", "localhost", "my_host", "host.", "127.0.0.1:80", "/run/a.sock"],
    "Port": [0, "80", -1, 65535, 65536, None],
    "Weights": [{"Passing": 0, "Warning": 0}, {"Passing": 10}, {"Passing": 65535, "Warning": 1}],
    "TaggedAddresses": [{"grpc": {"Address": "grpc://127.0.0.1:9000", "Port": 9000}}],
    "Connect": [{"Native": False}, {"Native": True}],
    "Unknown": ["a"],
    "Check": [
        *({**HTTP, "Interval": interval} for interval in ("", "1.5s", "1m30s", "10", 10**10)),
        *({**HTTP, "Method": method} for method in ("HEAD", "get", "POST")),
        {**HTTP, "Timeout": "30s"},
        {**HTTP, "Body": "{}"},
        {**HTTP, "Header": {"A": ["b", "c"], "Host": ["d"]}},
        {**HTTP, "TCP": "127.0.0.1:9"},
        {"TCP": "[::1]:9", "Interval": "10s"},
        {"GRPC": "127.0.0.1:9", "Interval": "10s"},
        {"AliasService": "web-0"},
        {"Interval": "10s"},
        *({"TTL": duration} for duration in ("500ms", "720h")),
        *({**TTL, "Status": status} for status in ("warning", "unknown")),
        {**TTL, "Notes": "a\nb", "CheckID": "a b", "DeregisterCriticalServiceAfter": "5s"},
    ],
}
DEFINITIONS = [{field: value} for field, values in VALUES.items() for value in values]

WRITES = [
    ("PUT /agent//service/register", {"Name": "slashes"}),
    ("POST agent/service/register", {"Name": "posted"}),
    ("PUT agent/check/register", {"Name": "disk", "TTL": "1h"}),
    ("PUT agent/check/update/service:db", {"Status": "passing", "Output": "a\nb\tc"}),
    ("PUT agent/check/pass/service%3Adb?note=%ff", None),
    *((f"PUT agent/{route}/absent", None) for route in ("check/pass", "check/deregister", "service/deregister")),
    *((f"PUT agent/service/maintenance/db?enable={value}", None) for value in ("1", "True", "false", "")),
    ("PUT agent/service/maintenance/absent?enable=true", None),
    ("PUT agent/maintenance?enable=true&reason=" + "x" * 150, None),
    *((f"PUT kv/{key}", "1") for key in ("a/", "a%20b", "%C3%BC", "a%2Fb", "a+b", "a,b", "selkie/a", "x" * 300, "")),
    *((f"PUT kv/a?{query}", "1") for query in ("flags=0", "flags=42", "cas=0")),
    ("PUT kv/large", "x" * 20000),
    ("DELETE kv/absent", None),
    ("PUT session/create", {}),
]


def redefinitions(definition, **changes):
    for field, value in changes.items():
        definition = {**definition, field: value}
        yield f"new {field}", REGISTER, definition
    yield "the same definition", REGISTER, definition
    yield "the same definition without its check", REGISTER, {**definition, "Check": None}


WEB = {"Name": "web", "ID": "web-1", "Port": 80, "Tags": ["a"], "Check": TTL}
CHANGES = [
    ("a first key", "PUT kv/app/color", "red"),
    ("a first instance", REGISTER, WEB),
    ("an instance without a check", REGISTER, {"Name": "web", "ID": "web-2", "Port": 81}),
    ("another service", REGISTER, {"Name": "db", "Check": TTL}),
    *redefinitions(WEB, Port=82, Address="127.0.0.9", Meta={"v": "2"}, Weights={"Passing": 5}, Tags=["b"]),
    ("a warning", "PUT agent/check/warn/service:web-1?note=slow", None),
    ("a failure", "PUT agent/check/fail/service:web-1", None),
    ("a recovery", "PUT agent/check/pass/service:web-1", None),
    ("a renewal", "PUT agent/check/pass/service:web-1", None),
    ("an added check", "PUT agent/check/register", {"Name": "extra", "ServiceID": "web-1", "Notes": "note", **TTL}),
    ("a removed check", "PUT agent/check/deregister/extra", None),
    ("a drain", "PUT agent/service/maintenance/web-1?enable=true&reason=upgrade", None),
    ("the end of a drain", "PUT agent/service/maintenance/web-1?enable=false", None),
    ("maintenance", "PUT agent/maintenance?enable=true&reason=kernel", None),
    ("the end of maintenance", "PUT agent/maintenance?enable=false", None),
    ("a removed instance", "PUT agent/service/deregister/web-2", None),
    ("a new value", "PUT kv/app/color", "blue"),
    ("the same value", "PUT kv/app/color", "blue"),
    ("another key", "PUT kv/app/sizes/small", ""),
    ("a key elsewhere", "PUT kv/other", "1"),
    ("a deleted key", "DELETE kv/app/color", None),
]

WATCHES = """
    catalog/services catalog/service/web catalog/nodes health/service/web health/service/web?passing health/checks/web
    health/state/any kv/app/color kv/app/?recurse
""".split()
READS = WATCHES + """
    catalog/node/m1 catalog/service/web?tag=a health/node/m1 health/state/critical health/state/warning
    agent/services agent/checks agent/service/web-1 agent/health/service/id/web-1 agent/health/service/name/web
    agent/health/service/id/web-1?format=text agent/health/service/name/web?format=text
    agent/services?filter=Service%20==%20%22web%22 agent/services?filter=Service==%22WEB%22
    kv/app/color?raw kv/?keys kv/app/?keys&separator=/
""".split()
UNUSUAL_READS = """
    agent/self agent/members agent/members?wan=1 agent/metrics agent/service/ agent/health/service/name/WEB
    status/leader status/peers catalog/datacenters /catalog//nodes catalog/nodes/ catalog/nodes?node-meta=rack:b
    catalog/node/absent catalog/node/M1 catalog/node-services/m1 catalog/nodes?filter= catalog/nodes?filter=Node==m1
    health/service/ health/service//web health/service/WEB?tag=B health/service/web?passing=false
    health/service/web?passing=x health/node/absent health/state/unknown health/state/misspelled
    kv/ kv/absent?keys kv/app?recurse=false kv/other?index=x kv/other?index=0&wait=1s kv/other?wait=10
    kv/other?stale&consistent kv/other?dc=dc1 kv/other?dc=dc2 coordinate/nodes event/list session/list query
""".split()
