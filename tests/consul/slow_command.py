"""The command `consul`, and Debian's Python library."""

import base64
import json
import pathlib
import shutil
import subprocess
import time
import unittest

import _lab

HAS_LIBRARY = subprocess.run("/usr/bin/python3 -c 'import consul'", shell=True, capture_output=True).returncode == 0
BALANCER = """
global
    maxconn 100
    log stdout format raw local0
defaults
    mode http
    log global
    log-format "request %HU"
    timeout connect 1s
    timeout client 10m
    timeout server 10m
    retries 3
    option redispatch 1
listen consul
    bind 127.0.0.1:8501
    balance roundrobin
    server m1 10.0.0.1:8500
    server m2 10.0.0.2:8500
    server m3 10.0.0.3:8500
"""


@_lab.needs("consul")
class Case(_lab.Lab):
    def consul(self, words, *arguments, at=None, **options):
        return (at or self.here).run("consul", *words.split(), *arguments, **options)

    def rows(self, words, at=None):
        return [line.split() for line in self.consul(words, at=at).splitlines()]

    def watch(self, flags):
        """Returns a function that returns what the handler got last, or "nothing"."""
        path = self.folder / f"watch-{len(list(self.folder.glob('watch-*')))}"
        path.write_text('"nothing"\n')
        self.here.start("consul", "watch", *flags.split(), f"cat >> {path}")
        return lambda: json.loads(path.read_text().split("\n")[-2])


def value_of(entry):
    return base64.b64decode(entry["Value"]).decode() if isinstance(entry, dict) else entry


class Command(Case):
    def test_members_services_and_maintenance(self):
        self.assertEqual([row[:3] for row in self.rows("members")][1], ["m1", "10.0.0.1:7946", "alive"])
        self.assertEqual(self.rows("catalog datacenters"), [["dc1"]])
        self.assertEqual([row[0] for row in self.rows("catalog nodes")], ["Node", "m1", "m2", "m3"])
        cache = {"service": {"name": "cache", "port": 6379, "check": {"ttl": "10m", "status": "passing"}}}
        self.consul("services register -name=api -id=api-1 -port=7000 -tag=v1 -meta=owner=ops")
        self.consul("services register", self.write("cache.json", json.dumps(cache)))
        self.expect({"api": ["v1"], "cache": []}, lambda: self.there.get("catalog/services"))
        self.assertEqual(self.rows("catalog services -tags", self.there), [["api", "v1"], ["cache"]])
        self.assertEqual(self.rows("catalog services -node=m1", self.there), [["api"], ["cache"]])
        self.assertEqual([row[0] for row in self.rows("catalog nodes -service=api", self.there)], ["Node", "m1"])

        passing = self.watch("-type=service -service=api -passingonly=true")
        self.expect(1, lambda: len(passing()))
        self.consul("maint -enable -service=api-1 -reason=deploy")
        self.expect([], passing)
        self.assertIn("deploy", self.consul("maint"))
        self.consul("maint -disable -service=api-1")
        self.expect(1, lambda: len(passing()))
        self.consul("maint -enable -reason=reboot")
        self.expect([], lambda: self.there.passing("cache"))
        self.consul("maint -disable")
        self.expect(["cache"], lambda: self.there.passing("cache"))

        self.consul("services deregister -id=api-1")
        self.consul("services deregister cache.json")
        self.expect({}, lambda: self.there.get("catalog/services"))

    def test_the_store_is_written_watched_exported_and_imported(self):
        keys, binary = ["app/a", "app/bin", "app/dir/b c", "app/empty"], bytes(range(256)) * 35
        prefix, key = self.watch("-type=keyprefix -prefix=app/"), self.watch("-type=key -key=app/a")
        for arguments in ("app/a", "1"), ("app/bin", "-"), ("app/dir/b c", "2"), ("app/empty",):
            self.consul("kv put", *arguments, input=binary, at=self.there)
        self.expect(keys, lambda: isinstance(prefix(), list) and [entry["Key"] for entry in prefix()])
        self.expect("1", lambda: value_of(key()))
        self.assertEqual(self.consul("kv get app/bin"), binary.decode("latin-1") + "\n")
        self.assertEqual(self.consul("kv get -keys app/").split(), ["app/a", "app/bin", "app/dir/", "app/empty"])
        exported = self.consul("kv export app/")
        self.consul("kv delete -recurse app/")
        self.expect(False, lambda: bool(prefix()))
        self.consul("kv get app/a", status=1)
        self.consul("kv import -", input=exported.encode())
        self.expect(keys, lambda: self.there.get("kv/app/?keys"))
        self.assertEqual(self.consul("kv export app/", at=self.there), exported)


@unittest.skipUnless(shutil.which("haproxy"), "no haproxy here")
class Balanced(Case):
    def flags_of(self, machine):
        return "--consul-api", f"{machine.ip}:8500"

    def requests(self):
        return (self.folder / "haproxy.out").read_text().count("request ")

    def change_values(self, key, values):
        for number, value in enumerate(values):
            self.machines[number % 3].put("kv/app/a", value)
            self.expect(value, lambda: value_of(key()))

    def test_a_watch_behind_a_load_balancer_sees_every_value_without_a_busy_loop(self):
        self.here.start("haproxy", "-db", "-f", self.write("haproxy.cfg", BALANCER))
        _lab.until(lambda: self.here.get("status/leader", "127.0.0.1:8501"))
        key = self.watch("-http-addr=127.0.0.1:8501 -type=key -key=app/a")
        self.change_values(key, "abcabca")
        self.network.kill(self.third.agent)
        self.third.start_agent(*self.flags_of(self.third))
        self.expect(["app/a"], lambda: self.third.get("kv/?keys"))
        self.change_values(key, "defdefd")
        time.sleep(3)  # a busy loop would make hundreds of requests
        self.assertLess(self.requests(), 100)


@unittest.skipUnless(HAS_LIBRARY, "no python3-consul2 here")
class Library(_lab.Lab):
    def test_a_program_registers_renews_discovers_and_blocks(self):
        self.here.run("/usr/bin/python3", pathlib.Path(__file__).resolve().with_name("_worker.py"))


if __name__ == "__main__":
    _lab.main()
