"""Random definitions of services, and random ways to write them in HCL. Consul accepts all of them."""

import json
import re

PIECES = ["a", "B7", " ", "=", ",", "#", "//", "/*", "*/", "{", "}", "]", '"', "'", "\\", "\\n", "ü", "€", "🦭", "<<E"]
PIECES += ["$x", "%{x}", "${1}", '${f("a\\n", {b})}']
INTERPOLATION_OR_CHARACTER = re.compile(r"\$\{1\}|\$\{f.*?\)\}|.", re.S)
ESCAPES = dict(zip('\a\b\f\n\r\t\v\\"', 'abfnrtv\\"'))
GAPS = 4 * [" ", "\n"] + ["\t", "\n\n  ", ' # a = "\n', " // }\n", " /* {\n# * */ ", "/**/"]


class Definitions:
    """`url` must never respond, so that all checks keep their first status."""

    def __init__(self, random, url):
        self.random, self.url = random, url

    def some(self, **fields):
        return dict(self.random.sample(list(fields.items()), self.random.randint(0, len(fields))))

    def text(self, more=""):
        return "".join(self.random.choices([*PIECES, *more], k=self.random.randint(1, 6)))

    def check(self):
        http = {"http": self.url, "interval": "1h", "timeout": "1h", **self.some(header={"X-A": ["b", "c"]})}
        lines = "".join(f"{self.text()}\n" for _ in range(self.random.randint(1, 3)))
        notes = self.random.choice([lines, self.text(ESCAPES)])
        status = self.random.choice(["passing", "warning", "critical"])
        kind = http if self.random.random() < 0.1 else {"ttl": "1h"}
        return {**kind, **self.some(name=self.text(), notes=notes, status=status)}

    def service(self, name):
        number = self.random.randint
        checks = self.random.choice([{"check": self.check()}, {"checks": [self.check() for _ in range(number(1, 3))]}])
        fields = self.some(
            port=number(1, 65535),
            address="web.test",
            tags=[f"{index}{self.text()}" for index in range(number(0, 3))],
            meta={f"key-{index}": self.text() for index in range(number(0, 3))},
            weights={"passing": number(1, 100), "warning": number(1, 100)},
            tagged_addresses={"lan": {"address": "127.0.0.2", "port": number(1, 65535)}},
            enable_tag_override=self.random.random() < 0.5,
            **checks,
        )
        return {"name": name, **fields}

    def file(self, name):
        services = [self.service(f"{name}-{index}") for index in range(self.random.randint(1, 3))]
        checks = [{**self.check(), "id": f"{name}-{end}", "name": end, "service_id": f"{name}-0"} for end in "ab"]
        main = self.random.choice([{"service": services[0]}, {"services": services}])
        return {**self.some(checks=checks, dns_config={"allow_stale": True}, log_level="err"), **main}


class Writer:
    def __init__(self, random):
        self.random, self.choice = random, random.choice

    def gap(self):
        return self.choice(GAPS)

    def character(self, match):
        text = match[0]
        if len(text) > 1:  # ${...} has no escapes
            return text
        if self.random.random() < 0.8:
            return f"\\{ESCAPES[text]}" if text in ESCAPES else text
        forms = ["".join(form % byte for byte in text.encode()) for form in ("\\x%02x", "\\%03o")]
        return self.choice([*forms, ("\\u%04X" if ord(text) <= 0xFFFF else "\\U%08x") % ord(text)])

    def string(self, text):
        if text.endswith("\n") and text.replace("\n", "").isprintable() and self.random.random() < 0.8:
            dash, indent = self.choice([("", ""), ("-", "  "), ("-", "\t")])
            return f"<<{dash}END\n" + "".join(f"{indent}{line}\n" for line in f"{text}END".split("\n"))
        return f'"{INTERPOLATION_OR_CHARACTER.sub(self.character, text)}"'

    def name(self, name):
        return self.choice([name, name, f'"{name}"'])

    def value(self, value):
        if isinstance(value, dict):
            return "{" + self.items(value) + "}"
        if isinstance(value, list):
            items = ",".join(self.gap() + self.value(item) for item in value)
            return f"[{items}{self.choice(['', ',']) if value else ''}{self.gap()}]"
        if isinstance(value, str):
            return self.string(value)
        return json.dumps(value) if isinstance(value, bool) else self.choice(["%d", "%d", "0x%x", "0%o"]) % value

    def item(self, name, value):
        is_unusual = self.random.random() < 0.5
        if is_unusual and isinstance(value, list) and value:  # repeated blocks, or repeated lists
            return "".join(self.item(name, one) if isinstance(one, dict) else self.pair(name, [one]) for one in value)
        if is_unusual and name == "tagged_addresses":
            return f"{self.name(name)} {self.name('lan')} {self.value(value['lan'])}{self.gap()}"
        if is_unusual and isinstance(value, dict):
            return self.pair(name, value, sign="")
        if is_unusual and name == "port":  # the last counts
            return self.pair(name, 1) + self.pair(name, value)
        return self.pair(name, value)

    def pair(self, name, value, sign="="):
        before, after = self.choice(["", self.gap()]), self.choice(["", self.gap()])
        return f"{self.name(name)}{before}{sign}{after}{self.value(value)}{self.choice(['', ','])}{self.gap()}"

    def items(self, fields):
        return self.gap() + "".join(self.item(*field) for field in fields.items())

    def file(self, fields):
        return self.items(fields).replace("\n", self.choice(["\n", "\n", "\r\n"]))


def random_files(random, url, names):
    """Yields each name with a definition, and with its text in HCL."""
    for name in names:
        definition = Definitions(random, url).file(name)
        yield name, definition, Writer(random).file(definition)
