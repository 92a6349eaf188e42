"""The stored settings, registrations and drains give the instances that their writers had."""

import copy
import pathlib
import re
import socket

import _network
from _samples import CLIENT_DIRECTORY, DIRECTORY, Case, pick, reads, setUpModule  # noqa: F401

BOOT_ID = "/proc/sys/kernel/random/boot_id"
REFUSED = ": connection refused"
DEFAULTS = {
    "origin": "settings",
    "health": "passing",
    "warning": False,
    "drained": False,
    "drain_reason": "",
    "maintenance": None,
    "tags": [],
    "meta": {},
    "weight": 1,
    "strict": False,
    "checks": [],
    "refused": None,
}


def summarize(instance):
    """What differs from the defaults. Nothing listens for the checks, so `refused` shows the target of a check."""
    fields = {name: instance.get(name) or default for name, default in DEFAULTS.items()}
    fields["checks"] = [pick(check, "id name type status") for check in fields["checks"]]
    if (instance["reason"] or "").endswith(REFUSED):
        fields["refused"] = instance["reason"].removesuffix(REFUSED)
    if instance.get("endpoint", instance["id"]) != instance["id"]:
        fields["endpoint"] = instance["endpoint"]
    return {name: value for name, value in fields.items() if name not in DEFAULTS or value != DEFAULTS[name]}


def registered(**fields):
    return {"origin": "registration", **fields}


def failing(target):
    return {"health": "failing", "refused": target}


def ttl_check(id, status):
    return [(id, id, "ttl", status)]


def replace_in(name, old, new):
    path = pathlib.Path(name)
    path.write_text(path.read_text().replace(old, new))


class Instances(Case):
    def expect(self, instances):
        self.until_equal(lambda: {id: summarize(one) for id, one in self.instances().items()}, instances)

    def expect_agent(self, **fields):
        agent = self.api("agent")
        self.assertEqual({name: agent[name] for name in fields}, fields)

    def expect_elections(self, **quorums):
        self.assertEqual({one["name"]: one["quorum"] for one in self.api("elections")["elections"]}, quorums)

    def start_with_settings(self, flags=""):
        self.start(f"--config agent.conf {flags}")
        self.clock.run(5)  # for three results of each check

    def write_handler(self):
        (DIRECTORY / "handler").write_text("#!/bin/sh\n")
        (DIRECTORY / "handler").chmod(0o700)

    def undrain_as_client(self, id):
        """The client socket may do that only if the stored instance still belongs to it."""
        agent, self.agent = self.agent, copy.copy(self.agent)
        self.agent.socket = CLIENT_DIRECTORY / "agent.sock"
        self.api("undrain", {"service": id})
        self.agent = agent
        self.assertFalse(self.instances()[id]["drained"])

    def expect_token(self, name, address, route):
        headers = {"Authorization": f"Bearer {pathlib.Path(name).read_text().strip()}"}
        self.assertIn(self.get(address, route).status, (401, 403))
        self.assertEqual(self.get(address, route, headers).status, 200)

    def receive_check(self, port):
        """Returns the first bytes that a check sends to this port."""
        with socket.create_server(("127.0.0.1", port)) as server:
            while True:
                self.until_readable(server)
                with server.accept()[0] as client:
                    self.until_readable(client)
                    if received := client.recv(4096):  # a TCP check sends nothing
                        return received

    @reads("0.1", "agent.conf cluster.key")
    def test_version_0_1(self):
        self.write_handler()
        self.start_with_settings()
        events = "member-join,member-failed", "event:deploy", "query:ask"
        self.expect_agent(name="web-1", tags={"role": "web", "zone": "a"}, cluster="production", encrypted=True)
        self.expect_agent(handlers=[f"{event}={DIRECTORY}/handler" for event in events])
        self.expect({})

    @reads("0.2", "agent.conf cluster.key http.token")
    def test_version_0_2(self):
        self.write_handler()
        self.start_with_settings()
        self.expect_agent(name="one", tags={"irc": "#ops", "role": "db"}, failed_after_s=60, encrypted=True)
        self.expect_elections(db=2)
        web = failing("http://127.0.0.1:8080/health")
        self.expect({"web:8080": web, "db:5432": {}, "broken:1": {"health": "failing"}})
        self.expect_token("http.token", self.api("agent")["http"], "/v1/members")

    @reads("0.2", "alone.snapshot ipv4.snapshot ipv6.snapshot")
    def test_the_drains_of_version_0_2(self):
        """Each writer had the services web, db and mail, and drained web and db."""
        for name in "alone", "ipv4", "ipv6":
            self.start(f"--bind 127.0.0.1:0 --snapshot {name}.snapshot --service web:80,db:5432,mail:25")
            self.expect({"web:80": {"drained": True}, "db:5432": {"drained": True}, "mail:25": {}})

    @reads("0.3", "agent.conf agent.snapshot agent.snapshot.registrations")
    def test_version_0_3(self):
        """Its writer had registered three instances, drained web:8081, and begun maintenance."""
        self.start_with_settings("--snapshot agent.snapshot")
        instances = {
            "web:8080": {"tags": ["canary", "v2"], "weight": 5, "strict": True},
            "web:8081": {"drained": True},
            "web:127.0.0.2:8080": {},
            "db:1": {"health": "starting", "refused": "tcp:127.0.0.1:2"},
            "api:1": failing("http://127.0.0.1:1/health"),
            "mail:25": {},
            "queue:1": registered(health="starting", refused="http://127.0.0.1:2/health"),
            "plain:2": registered(**failing("tcp:127.0.0.1:2")),
            "cache:127.0.0.3:6379": registered(tags=["primary"], weight=7, strict=True),
        }
        self.expect({id: {**fields, "maintenance": "kernel update"} for id, fields in instances.items()})
        self.expect_elections(db=1, scheduler=1)
        self.assertIn(b"\r\nHost: example.com\r\n", self.receive_check(2))
        self.clock.jump(3600)  # the TTL of queue:1
        self.until_equal(lambda: instances.keys() - self.instances().keys(), {"queue:1"})

    FILES_OF_0_4 = "agent.conf agent.snapshot db-1.credential consul.token view.token"
    SETTINGS_OF_0_4 = {
        "shop-1": {"endpoint": "shop:8080", "tags": ["canary", "rule=Host(`shop`)"], "meta": {"team": "Online Shop"}},
        "billing:billing.example.com:443": {},
        "api:1": {"checks": [("service:api:1", "service:api:1", "http", "critical")], **failing("http://127.0.0.1:1/")},
    }
    REGISTRATIONS_OF_0_4 = {
        "plain:2": registered(),
        "web:8080": registered(drained=True),
        "backup-1": registered(
            endpoint="backup:none",
            tags=["a b"],
            meta={"kind": "full"},
            warning=True,
            checks=ttl_check("service:backup-1", "warning"),
        ),
        "cart-1": registered(
            endpoint="cart:3", drained=True, drain_reason="deploy", checks=[("alive", "Alive", "ttl", "passing")]
        ),
    }

    @reads("0.4", f"{FILES_OF_0_4} agent.snapshot.registrations agent.snapshot.registrations-0.4")
    def test_version_0_4(self):
        """Its writer had registered web:8080 through the client socket, reported the TTL checks, and drained two
        instances. Version 0.4 kept a copy of its registrations."""
        self.start_with_settings()
        self.expect({**self.SETTINGS_OF_0_4, **self.REGISTRATIONS_OF_0_4})
        self.expect_elections(db=1)
        self.undrain_as_client("web:8080")
        self.expect_token("view.token", self.api("agent")["http"], "/v1/members")
        self.api("kv/set", {"key": "private", "value": "1"})
        consul = self.until(lambda: re.search(r"Consul.*//(127.0.0.1:\d+)", self.agent.text()))[1]
        self.expect_token("consul.token", consul, "/v1/kv/private")

    @reads("0.4", f"{FILES_OF_0_4} agent.snapshot.registrations-0.4>agent.snapshot.registrations")
    def test_the_copy_of_version_0_4_can_replace_the_registrations(self):
        self.start_with_settings()
        self.expect({**self.SETTINGS_OF_0_4, **self.REGISTRATIONS_OF_0_4})

    @reads("0.4", f"{FILES_OF_0_4} rolled-back.registrations>agent.snapshot.registrations")
    def test_version_0_4_after_a_rollback(self):
        """Version 0.3 has dropped what it did not know, and registered added:4. The snapshot has the drain."""
        self.start_with_settings()
        registrations = {"plain:2": registered(), "web:8080": registered(drained=True), "added:4": registered()}
        self.expect({**self.SETTINGS_OF_0_4, **registrations})

    @reads("0.4", f"{FILES_OF_0_4} rolled-back.registrations>agent.snapshot.registrations")
    @reads("0.4", "agent.snapshot.registrations-0.4")
    def test_after_a_rollback_the_copy_of_version_0_4_has_what_was_dropped(self):
        self.start_with_settings()
        self.expect({**self.SETTINGS_OF_0_4, **self.REGISTRATIONS_OF_0_4, "added:4": registered()})

    @reads("0.5", "agent.conf agent.snapshot agent.snapshot.registrations")
    def test_version_0_5(self):
        """Its writer had the service legacy from `selkie tags`, and web:8080 from the client socket. It drained all
        instances but cart-1, wrote the snapshot, and then undrained plain:2."""
        self.start_with_settings("--service legacy:7")
        self.expect(
            {
                "shop:8080": {"drained": True},
                "legacy:7": {"drained": True},
                "plain:2": registered(),
                "web:8080": registered(drained=True),
                "cart-1": registered(endpoint="cart:3", strict=True),
            }
        )
        self.undrain_as_client("web:8080")  # which rewrites the file
        self.until(lambda: "client web:8080" not in pathlib.Path("agent.snapshot.registrations").read_text())
        self.assertIn('"strict_implied":true', pathlib.Path("agent.snapshot.registrations").read_text())

    @reads("0.4", "agent.snapshot.registrations-0.4")
    @reads("0.5", "agent.conf basic.registrations>agent.snapshot.registrations")
    def test_version_0_5_outranks_the_copy_of_version_0_4(self):
        self.start_with_settings()
        self.expect({"shop:8080": {}, "plain:2": registered()})

    @reads("0.6", "agent.conf agent.snapshot.registrations consul.d/web.json")
    def test_version_0_6(self):
        """Its writer had registered pay:3 with flags, and mail-1 in Consul's format."""
        self.start_with_settings()
        web = [("service:web-1", "Service 'web' check", "program", "passing")]
        cart = [("cart-disk", "disk", "program", "warning")]
        mail = [("service:mail-1", "Service 'mail' check", "grpc", "critical")]
        self.expect(
            {
                "orders:1": failing("grpc://127.0.0.1:1/shop.Orders"),
                "stock:2": failing("grpcs://localhost:2/shop.Stock"),
                "web-1": {"endpoint": "web:8080", "strict": True, "checks": web},
                "cart-1": {"endpoint": "cart:8081", "strict": True, "warning": True, "checks": cart},
                "pay:3": registered(**failing("grpcs://127.0.0.1:3/shop.Pay")),
                "mail-1": registered(
                    endpoint="mail:4", strict=True, checks=mail, **failing("grpcs://localhost:4/shop.Mail")
                ),
            }
        )

    @reads("0.7", "agent.conf")
    def test_version_0_7(self):
        self.add_address("10.0.2.1:7946")
        self.start_with_settings()
        self.expect_agent(address="10.0.2.1:7946", dns=["127.0.0.1:53"])
        self.assertEqual(pick(self.api("leader?election=db"), "state quorum"), ("witness", 2))

    INSTANCES_OF_0_8 = {
        "web:80": {"drained": True},
        "web:81": {},
        "mail:25": {"checks": ttl_check("service:mail:25", "passing")},
        "pay:3": {"tags": ["setting"]},
        "API:8": registered(endpoint="api:8", drained=True),
    }

    @reads("0.8", "agent.conf agent.snapshot.registrations")
    def test_version_0_8_has_an_inactive_registration(self):
        """Its writer had registered pay:3, which the last line of the settings then displaced."""
        self.start_with_settings()
        self.expect(self.INSTANCES_OF_0_8)
        replace_in("agent.conf", "service pay:3 tag=setting\n", "")
        self.selkie("reload")
        self.expect({**self.INSTANCES_OF_0_8, "pay:3": registered(tags=["registered"])})

    @reads("0.8", "agent.conf agent.snapshot.registrations")
    def test_a_drain_of_version_0_8_passes_to_a_new_setting_but_not_to_an_undrained_one(self):
        replace_in("agent.conf", "service web:80\n", "service web:82\n")
        self.start_with_settings()
        self.expect({id.replace("web:80", "web:82"): fields for id, fields in self.INSTANCES_OF_0_8.items()})

    @reads("0.10", "agent.conf consul.d/web.hcl consul.d/db.json")
    def test_version_0_10(self):
        self.start_with_settings()
        replica = [("service:replica", "Service 'replica' check", "program", "critical")]  # for only_passing
        self.expect(
            {
                "web": {"endpoint": "web:80", "strict": True, "meta": {"rule": '"${a}" ü'}},
                "replica": {"endpoint": "replica:81", "strict": True, "health": "failing", "checks": replica},
                "db": {"endpoint": "db:82", "strict": True},
            }
        )

    @reads("0.10", "tls.snapshot.registrations")
    def test_version_0_10_has_a_server_name(self):
        self.start("--bind 127.0.0.1:0 --snapshot tls.snapshot")
        checks = [("service:shop", "Service 'shop' check", "http", "critical")]
        shop = registered(endpoint="shop:80", strict=True, checks=checks, **failing("https://127.0.0.1:8443/"))
        self.expect({"shop": shop})
        self.assertIn(b"shop.test", self.receive_check(8443))  # the first record of TLS has it in plaintext

    def start_in_boot(self, boot_id):
        """The writer had a TTL check of 5 minutes for server:80, and one of 25 hours for job:81. Both were passing."""
        pathlib.Path("boot_id").write_text(f"{boot_id}\n")
        _network.run("mount", "--bind", "boot_id", BOOT_ID)  # only in this mount namespace
        self.addCleanup(_network.run, "umount", BOOT_ID)
        self.start("--bind 127.0.0.1:0 --snapshot booted.snapshot")

    @reads("0.10", "booted.snapshot.registrations")
    def test_in_the_boot_of_version_0_10_each_ttl_keeps_its_status(self):
        self.start_in_boot("01234567-89ab-4cde-8f01-23456789abcd")
        self.expect({id: registered(checks=ttl_check(f"service:{id}", "passing")) for id in ("server:80", "job:81")})

    @reads("0.10", "booted.snapshot.registrations")
    def test_in_another_boot_only_the_long_ttl_keeps_its_status(self):
        self.start_in_boot("76543210-89ab-4cde-8f01-23456789abcd")
        server = registered(health="failing", checks=ttl_check("service:server:80", "critical"))
        self.expect({"server:80": server, "job:81": registered(checks=ttl_check("service:job:81", "passing"))})

    @reads("0.12", "agent.conf")
    def test_version_0_12(self):
        started = self.clock.uptime
        self.start("--config agent.conf")
        self.expect_elections(short=1, long=2)
        self.until(lambda: self.api("leader?election=short")["leader"])
        self.assertGreater(self.clock.uptime - started, 4)  # the first election waits for the lease

    @reads("0.14.1", "agent.conf cluster.key agent.snapshot agent.snapshot.registrations")
    def test_version_0_14_1(self):
        """Its writer drained the instance of its tags, and ran `selkie register api:8081 tag=canary weight=3
        check-path=/health`."""
        self.start_with_settings()
        api = registered(tags=["canary"], weight=3, **failing("http://127.0.0.1:8081/health"))
        self.expect({"web:8080": {"drained": True}, "api:8081": api})
        self.expect_agent(name="db-1", tags={"zone": "a"}, handlers=["leader:db=true"])
        self.expect_elections(db=1)

    def expect_drain_of_tagged_instance(self):
        """The writer ran `selkie tags set service=mail port=25`, and `selkie drain mail`."""
        self.start("--bind 127.0.0.1:0 --snapshot tagged.snapshot --service mail:25,web:80")
        self.expect({"mail:25": {"drained": True}, "web:80": {}})

    @reads("0.14.1", "tagged.snapshot tagged.snapshot.registrations")
    def test_the_drain_of_a_tagged_instance_passes_to_a_setting(self):
        self.expect_drain_of_tagged_instance()

    @reads("0.14.1", "tagged.snapshot.registrations")
    def test_the_registrations_alone_have_the_drain_of_a_tagged_instance(self):
        self.expect_drain_of_tagged_instance()

    @reads("0.15", "agent.conf agent.snapshot.registrations")
    def test_version_0_15(self):
        """Its writer ran `selkie register` for web:82 with an ID and metadata, and for api:83, which it drained."""
        self.start_with_settings("--snapshot agent.snapshot")
        self.expect(
            {
                "shop:8080": {"meta": {"lang": "C#", "team": "Online Shop", "owner": "O'Brien"}},
                "mail:25": {"meta": {"peers": "a:25,b:25"}},
                "db:5432": {"tags": ["primary"]},
                "web-new": registered(endpoint="web:82", meta={"zone": "a"}),
                "api:83": registered(tags=["canary"], drained=True),
            }
        )
        self.expect_agent(name="db-1", tags={"irc": "#ops"})
        self.until(lambda: self.api("leader?election=vacuum")["leader"])


if __name__ == "__main__":
    _network.main()
