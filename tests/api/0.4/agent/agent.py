"""What the agent of version 0.4 has gained, and the files that are new in it. The variable SELKIE names the program.

The programs of this version wrote the files in state/. Their keys protect nothing.

cluster.authority has issued three credentials, and revoked that of web-1. With agent.conf, db-1 raised the term of the
election db above TERM, and saw web-1 lead the election web. It registered plain:2, backup-1 and cart-1, and web:8080
through the client socket, reported the TTL checks, and drained cart-1 and web:8080. web-1 wrote two entries and a delete
to signed.kv, of which db-1 endorsed web/reviewed. rolled-back.registrations is the file of registrations after version
0.3 has added an entry to it.

keyed.kv is the store of an agent with cluster.key. It saw a delete, an ephemeral entry, an entry with a TTL of 1 s, and
a job without an interval. export.json is its export."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
STATE = pathlib.Path(__file__).resolve().parents[1] / "state"
SECONDS = 120  # far more than anything here takes
TERM = 8000000000000000
METRICS = """consul_consistent_reads_total consul_denied_total consul_refused_total consul_requests_total
consul_unavailable_total consul_waiting_reads credential_revoked kv_deletes_forgotten_total kv_file_aside kv_incomplete
kv_orphans kv_other_limit_links kv_outdated_members kv_replays_refused_total kv_unendorsed_records members_hash
members_trusting_key peers_refused_total refused_not_allowed_total refused_unauthentic_total revocations
revocations_file_failing revocations_ignored_total revoked_names_returned_total service_lost_instances
service_passing_instances sessions_opened_total""".split()


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.1)
    return result


def pick(fields, names):
    return tuple(fields[name] for name in names.split())


def snapshot_sections(path):
    sections, rest = {}, path.read_bytes()[8:-16]
    while rest:
        end = 5 + int.from_bytes(rest[1:5], "little")
        sections[rest[0]], rest = rest[5:end], rest[end:]
    return sections


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.socket = self.folder / "sock"
        for path in STATE.iterdir():
            (self.folder / path.name).touch(0o600)
            (self.folder / path.name).write_bytes(path.read_bytes().replace(b"/run/selkie-web", bytes(self.folder)))

    def start(self, *flags):
        with open(self.folder / "log", "ab") as log:
            command = [SELKIE, "agent", "--socket", self.socket, *flags]
            self.agent = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)
        self.addCleanup(self.agent.wait)
        self.addCleanup(self.agent.kill)
        self.info = until(lambda: self.agent.poll() is not None or self.answers(), "an answer")
        self.assertIsNone(self.agent.poll(), (self.folder / "log").read_text())

    def answers(self):
        with contextlib.suppress(OSError):
            return self.api("agent")

    def request(self, to, method, path, body=None, headers={}):
        """Sends a request to a Unix socket or a TCP address. Returns the response, and its body."""
        with contextlib.closing(http.client.HTTPConnection(to if isinstance(to, str) else "agent")) as connection:
            if not isinstance(to, str):
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.connect(str(to))
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
            response = connection.getresponse()
            return response, response.read()

    def api(self, route, body=None, status=200, to=None):
        response, text = self.request(to or self.socket, "GET" if body is None else "POST", f"/v1/{route}", body)
        self.assertEqual(response.status, status, text)
        return json.loads(text)

    def selkie(self, words, *more, code=0, stdin=""):
        environment = {**os.environ, "SELKIE_SOCKET": str(self.socket), "SELKIE_AUTHORITY": "cluster.authority"}
        options = dict(cwd=self.folder, env=environment, input=stdin, capture_output=True, text=True, timeout=SECONDS)
        done = subprocess.run([SELKIE, *words.split(), *more], **options)
        self.assertEqual(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout

    def instances(self):
        return {instance["id"]: instance for instance in self.api("services?self=true")["services"]}

    def entries(self, prefix=""):
        listed = self.api(f"kv?stale=true&prefix={prefix}")["entries"]
        return {entry["key"]: entry for entry in listed if prefix or not entry["key"].startswith("selkie/")}


class WithCredential(Case):
    def test_an_agent_with_the_files_of_this_version(self):
        """One agent serves all checks, because it takes seconds to consider its store synced."""
        self.start("--config", "agent.conf")
        self.check_registrations()
        self.check_signed_records()
        self.check_credentials()
        self.check_client_socket()
        self.check_snapshot()
        self.check_new_instances()
        self.check_consul()
        self.check_monitoring()
        self.check_revoke()

    def check_registrations(self):
        instances = self.instances()
        configured = {"shop-1", "billing:billing.example.com:443", "api:1"}
        self.assertEqual({id for id, one in instances.items() if one["origin"] == "settings"}, configured)
        self.assertEqual(instances.keys() - configured, {"plain:2", "backup-1", "cart-1", "web:8080"})
        shop, backup, cart = pick(instances, "shop-1 backup-1 cart-1")
        self.assertEqual(pick(shop, "tags meta"), (["canary", "rule=Host(`shop`)"], {"team": "Online Shop"}))
        self.assertEqual(pick(shop, "endpoint in_dns"), ("shop:8080", True))
        self.assertEqual(pick(backup, "port tags meta warning"), (None, ["a b"], {"kind": "full"}, True))
        self.assertEqual(pick(cart, "drained drain_reason"), (True, "deploy"))
        self.assertEqual(pick(cart["checks"][0], "id name type status"), ("alive", "Alive", "ttl", "passing"))
        self.assertTrue(instances["web:8080"]["drained"])

    def check_signed_records(self):
        entries = self.entries()
        found = {key: (one["value"], one["author"], one.get("endorser"), one.get("orphan")) for key, one in entries.items()}
        expected = {
            "flags/checkout": ("on", "db-1", None, None),
            "web/orphan": ("by-web", "web-1", None, True),
            "web/reviewed": ("by-web", "web-1", "db-1", None),
        }
        self.assertEqual(found, expected)
        (record,) = self.api("kv/endorse", {"dry_run": True, "after": "web/deleted"})["records"]
        self.assertEqual(pick(record, "key signer deleted orphan allowed"), ("web/orphan", "web-1", False, True, True))
        self.assertIn("web/orphan", self.selkie("kv list --orphans --stale"))

    def check_credentials(self):
        credential = self.info["credential"]
        self.assertEqual(pick(credential, "name rights revoked trusts_key"), ("db-1", "all", False, False))
        self.assertEqual(pick(credential, "trusted revocations_stored"), ([credential["authority"]], True))
        (revocation,) = self.api("revocations")["revocations"]
        self.assertEqual(pick(revocation, "name authority"), ("web-1", credential["authority"]))
        own = self.api("credentials")["members"][0]
        self.assertEqual(pick(own["certificate"], "name serial"), pick(credential, "name serial"))
        self.assertEqual(json.loads(self.selkie("credentials --json"))["trusted"], credential["trusted"])
        self.assertEqual(pick(self.api("members")["members"][0], "certified_name revoked"), ("db-1", False))
        self.assertIn(self.selkie("authority public"), (self.folder / "worker.credential").read_text())

    def check_client_socket(self):
        client = self.folder / "agent.sock"
        self.api("undrain", {"service": "web:8080"}, to=client)  # so the stored instance still belongs to this socket
        self.api("kv/get?key=flags/checkout&stale=true", to=client)
        self.api("register", {"service": "db:1"}, 403, to=client)
        self.api("kv/set", {"key": "a", "value": "1"}, 403, to=client)

    def check_snapshot(self):
        self.assertEqual(self.api("stats")["node"]["snapshots_damaged"], 0)
        leader = until(lambda: self.api("leader?election=db")["leader"], "a leader")
        self.assertGreater(leader["term"], TERM + 2)
        old, new = (snapshot_sections(folder / "agent.snapshot") for folder in (STATE, self.folder))
        self.assertNotEqual(new[7], old[7])
        self.assertIn(old[9][8:], new[9])  # the election web is still the share of web-1

    def check_new_instances(self):
        self.selkie("wait --synced --timeout 100s")
        flags = "--id job-1 --meta a=b --check-ttl 1h --remove-after 2h"
        self.selkie(f"register job:none {flags}")
        self.selkie("report id=job-1 warning --output slow")
        self.assertEqual(pick(self.instances()["job-1"], "meta warning"), ({"a": "b"}, True))
        self.api("report", {"service": "job", "status": "failing"})
        self.assertEqual(self.instances()["job-1"]["health"], "failing")
        self.selkie("register -", stdin='{"service": {"id": "mail-1", "name": "mail", "port": 25, "tags": ["a=b"]}}')
        (target,) = self.api("targets?name=mail")
        self.assertEqual(target["targets"], ["127.0.0.1:25"])
        self.assertEqual(pick(target["labels"], "__meta_selkie_id __meta_selkie_tags"), ("mail-1", ",a=b,"))

        self.api("register", {"service": "brief:9", "ttl_s": 1})
        (lost,) = until(lambda: self.api("services?name=brief")["lost"], "a lost instance")
        self.assertEqual(pick(lost, "id state member"), ("brief:9", "lost", "db-1"))
        record = self.entries("selkie/lost/")[f"selkie/lost/brief/{self.info['address']}/brief:9"]
        fields = "name id address member member_address cause since"
        self.assertEqual(pick(json.loads(record["value"]), fields), pick(lost, fields))
        self.assertEqual(self.api("deregister", {"service": "brief"})["forgotten"], 1)

    def consul(self, method, path, body=None, status=200, has_token=True):
        address = re.search(r"Consul.*//(127.0.0.1:\d+)", (self.folder / "log").read_text())[1]
        headers = {"X-Consul-Token": (self.folder / "consul.token").read_text().strip()} if has_token else {}
        response, text = self.request(address, method, f"/v1/{path}", body, headers)
        self.assertEqual(response.status, status, f"{path}: {text}")
        self.index = response.headers["X-Consul-Index"]
        return json.loads(text) if status == 200 and text else None

    def check_consul(self):
        definition = {"ID": "pay-1", "Name": "pay", "Port": 7, "Tags": ["v2"], "Meta": {"a": "b"}, "Check": {"TTL": "1h"}}
        self.consul("PUT", "agent/service/register", definition, 403, has_token=False)
        self.consul("PUT", "agent/service/register", definition)
        self.assertEqual(self.consul("GET", "health/service/pay?passing", has_token=False), [])
        index = self.index
        self.consul("PUT", "agent/check/pass/service:pay-1")
        (entry,) = self.consul("GET", f"health/service/pay?passing&tag=v2&index={index}")
        self.assertGreater(int(self.index), int(index))
        self.assertEqual(pick(entry["Node"], "Node Address Datacenter"), ("db-1", "127.0.0.1", "west"))
        self.assertEqual(pick(entry["Service"], "ID Service Port Tags Meta"), ("pay-1", "pay", 7, ["v2"], {"a": "b"}))
        self.assertEqual({check["CheckID"] for check in entry["Checks"]}, {"serfHealth", "service:pay-1"})
        self.assertEqual(self.consul("GET", "catalog/services")["pay"], ["v2"])
        self.assertEqual(self.consul("GET", "catalog/service/pay")[0]["ServiceID"], "pay-1")
        self.assertIn("pay-1", self.consul("GET", "catalog/node/db-1")["Services"])
        self.assertEqual(self.consul("GET", "catalog/datacenters"), ["west"])
        routes = """catalog/nodes health/checks/pay health/node/db-1 health/state/any agent/services agent/checks
            agent/self agent/members status/leader status/peers"""
        for route in routes.split():
            self.assertTrue(self.consul("GET", route), route)
        self.consul("PUT", "agent/check/register", {"ID": "more", "Name": "more", "ServiceID": "pay-1", "TTL": "1h"})
        self.consul("PUT", "agent/check/update/more", {"Status": "warning"})
        routes = """check/warn/more check/fail/more check/deregister/more service/maintenance/pay-1?enable=true
            maintenance?enable=false service/deregister/pay-1"""
        for route in routes.split():
            self.consul("PUT", f"agent/{route}")
        self.assertIs(self.consul("PUT", "kv/flags/search", b"off"), True)
        self.assertEqual(base64.b64decode(self.consul("GET", "kv/flags/search", has_token=False)[0]["Value"]), b"off")
        self.consul("GET", "kv/web/orphan", status=403, has_token=False)
        self.assertIs(self.consul("DELETE", "kv/flags/?recurse"), True)
        self.consul("GET", "kv/flags/?keys", status=404)
        self.consul("PUT", "session/create", status=501)

    def check_monitoring(self):
        (address,) = self.info["http_addresses"]
        headers = {"Authorization": "Bearer " + (self.folder / "view.token").read_text().strip()}
        statuses = [self.request(address, "GET", f"/v1/{route}", None, headers)[0].status for route in ("members", "kv")]
        self.assertEqual((statuses[0], statuses[1] in (401, 403)), (200, True))
        metrics = self.request(self.socket, "GET", "/v1/metrics")[1].decode()
        self.assertEqual([name for name in METRICS if f"# TYPE selkie_{name} " not in metrics], [])
        self.assertEqual(self.api("versions")["members"][0]["version"], self.info["version"])
        self.assertIn(self.info["version"], self.selkie("members --versions"))
        self.assertEqual(pick(self.api("agent")["kv"], "file_aside file_aside_members outdated_members"), (False, 0, []))

    def check_revoke(self):
        self.selkie("kv endorse --wait --disks 1")
        self.assertEqual(self.entries()["web/orphan"]["endorser"], "db-1")
        credential = self.selkie("credential new --group worker --allow none")
        self.selkie("credential install --file installed", stdin=credential)
        revocation = self.selkie("revoke --group worker --keep installed --print")
        self.selkie("revoke --import --force", stdin=revocation)  # the ledger may be ahead of this clock
        self.assertEqual({one["name"] for one in self.api("revocations")["revocations"]}, {"web-1", "*.worker"})
        self.api("revoke", {"text": (STATE / "cluster.authority.log").read_text()})
        self.selkie("authority new next.authority")
        self.selkie("reload --force")

    def test_the_copy_of_the_registrations_undoes_a_rollback(self):
        (self.folder / "rolled-back.registrations").replace(self.folder / "agent.snapshot.registrations")
        self.start("--config", "agent.conf")
        self.assertLessEqual({"added:4", "plain:2", "backup-1", "cart-1"}, self.instances().keys())


class WithKey(Case):
    def check_contents(self):
        entries = self.entries()
        self.assertEqual(entries.pop("binary")["value_base64"], "AP8=")
        self.assertEqual({key: one["value"] for key, one in entries.items()}, {"flags/checkout": "on", "replaced": "new"})
        (job,) = self.api("jobs")["jobs"]
        self.assertEqual(pick(job, "name state overdue"), ("backup", "succeeded", False))

    def test_the_file_opens_whole(self):
        self.start("--bind", "127.0.0.1:0", "--key", "cluster.key", "--kv-file", "keyed.kv")
        self.check_contents()
        self.selkie("kv delete --prefix flags/ --stale --dry-run")
        self.assertIn("flags/checkout", self.entries())
        self.selkie("kv delete --prefix flags/ --stale")
        self.selkie("kv import --replace r --stale --force -", stdin='{"entries": []}')
        self.assertEqual(self.entries().keys(), {"binary"})

    def test_the_file_of_another_key_is_kept_aside_until_it_is_merged(self):
        self.start("--bind", "127.0.0.1:0", "--key", "view.token", "--kv-file", "keyed.kv")
        self.assertEqual((self.entries(), self.info["kv"]["file_aside"]), ({}, True))
        self.selkie("kv merge keyed.kv.aside")
        self.check_contents()

    def test_the_exports_of_selkie_and_consul_can_be_imported(self):
        self.start("--bind", "127.0.0.1:0")
        self.selkie("kv import --stale export.json")
        self.check_contents()
        self.selkie("kv import --stale -", stdin='[{"key": "consul", "flags": 0, "value": "b24="}]')
        self.assertEqual(self.entries()["consul"]["value"], "on")


if __name__ == "__main__":
    unittest.main()
