"""A former primary in Consul's format stays out of DNS, although it has a tag that its successor lacks."""

import contextlib
import http.client
import json
import uuid

import _network

import _manual
import _postgres_site
from _agents import _selkie

API = "127.0.0.1:8500"
ROLE = "select case when pg_is_in_recovery() then 'replica' else 'primary' end"
# Only the agent's own mount namespace has the other ID.
WITH_BOOT_ID = """#!/bin/sh
exec unshare --mount sh -c 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"' "{}" "{}" "$@"
"""


class ZonedDatabase(_postgres_site.Database):
    """Has the manual's two IDs, each with the tag of its zone."""

    def start_agent(self):
        definitions = json.loads(_manual.file("docs/failover.md", "/etc/consul.d/postgres.json"))
        for service in definitions["services"]:
            service["tags"].append(f"zone-of-{self.name}")
        directory = self.folder / "consul.d"
        directory.mkdir(exist_ok=True)
        (directory / "postgres.json").write_text(json.dumps(definitions))
        super().start_agent("--consul-files", directory)


class ZoneTags(_postgres_site.Site):
    database_class = ZonedDatabase

    def test_with_an_id_for_each_role(self):
        self.start_site("", defaults="", storeless="kv off\n")
        self.check_faults()
        self.check_cut_without_failover()


def put(path, body=""):
    """Returns whether the agent has accepted it."""
    try:
        with contextlib.closing(http.client.HTTPConnection(API, timeout=10)) as connection:
            connection.request("PUT", f"/v1/agent/{path}", body)
            return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False


class ManagedDatabase(_postgres_site.Database):
    """A tool beside the server registers one ID with the tag of the current role, and sends its heartbeats."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.boot_id, self.program = self.folder / "boot_id", self.folder / "selkie"
        self.boot_id.write_text(f"{uuid.uuid4()}\n")
        self.program.write_text(WITH_BOOT_ID.format(self.boot_id, _selkie.SELKIE))
        self.program.chmod(0o755)

    def start_agent(self):
        super().start_agent("--consul-api", API, "--consul-anonymous", "register", program=self.program)

    def crash(self):
        super().crash()
        self.boot_id.write_text(f"{uuid.uuid4()}\n")

    def keep_reporting(self, is_over):
        registered = None
        while not is_over.wait(1):
            role = self.server.ask(ROLE)
            service = {"Name": "db", "Port": 5432, "Tags": [role, f"zone-of-{self.name}"], "Check": {"TTL": "15s"}}
            if role and role != registered and put("service/register", json.dumps(service)):
                registered = role
            put(f"check/{'pass' if role and role == registered else 'fail'}/service:db")


class ChangingTag(_postgres_site.Site):
    database_class = ManagedDatabase

    def list_loops(self):
        return super().list_loops() + [(database, database.keep_reporting) for database in self.databases]

    def test_with_one_id_and_a_ttl(self):
        self.start_site("", defaults="", storeless="kv off\n")
        self.check_faults()
        self.check_cut_without_failover()


if __name__ == "__main__":
    _network.main()
