"""Each procedure of docs/credentials.md while one machine is off, or refuses to reload. The procedure succeeds, or it
fails and names the cause. In both cases every machine can rejoin."""

import contextlib
import unittest

import _dns
from _agents import until
from _credential_site import CHANGE_RIGHTS, CHECK, HOSTS, ISSUE, NEW_AUTHORITY, PASSES, REMOVE_AUTHORITY, REVOKE
from _credential_site import REVOKE_GROUP, ROLL_BACK, TRUST, Site
from _status import findings
from _workstation import split_commands


def without(absent):
    return f"hosts='{' '.join(host for host in HOSTS if host != absent)}'"


class OneMachineIsOff(Site):
    def catch_up(self, host, trust, last_pass):
        self.boot(host)
        self.until_check_says(f"{self.addresses[host]} was shut out")
        self.workstation.run(f"hosts={host}\n{trust}\nissue {host} store-read")
        self.finish_with(last_pass)
        self.workstation.run(without(None))

    def test_all_procedures(self):
        self.shut_down("db-2")
        self.assert_fails(PASSES[0], "stopped at db-2")
        self.follow(without("db-2"), TRUST)
        self.assertIn("cannot connect to db-2", self.paste(PASSES[1])[1])
        self.finish_with(PASSES[2])
        self.catch_up("db-2", TRUST, PASSES[2])

        self.shut_down("db-3")
        self.assert_fails(CHANGE_RIGHTS, "db-3 has left with an older credential")
        self.assert_fails(ROLL_BACK, "stopped at db-3")
        self.boot("db-3")
        self.finish_with(PASSES[2])

        self.add_workers()
        self.shut_down("web-1", "worker-2")
        self.follow(REVOKE)
        self.boot("web-1")
        until(lambda: "is revoked" in self.running["web-1"].text())
        self.assert_out("web-1")
        self.rebuild("web-1", "store-read")
        self.assertIn("worker-2.worker (left) has an older credential", self.paste(REVOKE_GROUP)[1])
        self.assert_out("worker-1", "worker-1.worker")
        self.boot("worker-2")
        self.workstation.run(split_commands(REVOKE_GROUP)[2])
        self.until_agreed()

        self.shut_down("worker-1", "worker-2", "web-2")
        self.follow(without("web-2"), NEW_AUTHORITY)
        self.assertIn("cannot connect to web-2", self.paste(PASSES[1])[1])
        self.finish_with(REMOVE_AUTHORITY)
        self.catch_up("web-2", split_commands(NEW_AUTHORITY)[-1], REMOVE_AUTHORITY)


class AServiceHasAHostName(Site):
    def configure(self, host, settings):
        with open(self.folder / host / "agent.conf", "a") as file:
            file.write(settings)
        self.workstation.run(f"ssh root@{host} selkie reload")

    def assert_site_works(self):
        balancer = self.running["lb"]
        address = balancer.json("info")["dns"][0]
        until(lambda: _dns.ask(address, "web.service.selkie", _dns.SRV) == ("NOERROR", 1), balancer)
        until(lambda: _dns.ask(address, "db.leader.selkie") == ("NOERROR", 1), balancer)
        for agent in self.running.values():
            until(lambda agent=agent: agent.run("kv", "get", "flag")[1] == "on", agent)

    def test_the_load_balancer_resolves_it_after_the_migration_and_a_restart_of_all_machines(self):
        self.configure("lb", "dns 127.0.0.1:0\n")
        self.configure("web-1", "service web:web.example.com:443\n")
        for host in ("db-1", "db-2", "db-3"):
            self.configure(host, "election db quorum=2\n")
        self.assert_site_works()
        self.migrate()
        self.assert_site_works()
        self.shut_down(*HOSTS)
        self.boot(*HOSTS)
        self.until_agreed()
        self.assert_site_works()


class OneReloadIsRefused(Site):
    @contextlib.contextmanager
    def refusing(self, host):
        """The files of the machine are the same afterwards."""
        settings = self.folder / host / "conf.d/cluster.conf"
        before, text = self.files(host), settings.read_text()
        settings.write_text(f"typo 1\n{text}")
        yield
        self.assertEqual(settings.read_text(), f"typo 1\n{text}")
        settings.write_text(text)
        self.assertEqual(self.files(host), before)

    def test_all_procedures(self):
        with self.refusing("db-2"):
            self.assert_fails(PASSES[0], "typo", "stopped at db-2")
        self.follow(TRUST)
        with self.refusing("db-2"):
            self.assertIn("nothing was installed", self.paste(PASSES[1])[1])
        self.assert_fails(PASSES[2], "db-2 has no credential")
        self.follow(ISSUE)
        with self.refusing("db-2"):
            until(lambda: "stopped at db-2" in self.paste(PASSES[2])[1])
        self.assert_rejoins("db-2")
        self.finish_with(PASSES[2])

        with self.refusing("db-3"):
            self.assert_fails(CHANGE_RIGHTS, "typo", "older credentials are still in use")
            self.assert_fails(ROLL_BACK, "typo", "stopped at db-3")
        self.assert_rejoins("db-3")
        self.finish_with(PASSES[2])

        with self.refusing("db-2"):
            self.assertIn("nothing was installed", self.paste(NEW_AUTHORITY)[1])
        self.assert_fails(CHECK, "db-2 does not trust the new authority")
        self.follow(split_commands(NEW_AUTHORITY)[-1], PASSES[1])
        with self.refusing("db-2"):
            until(lambda: "stopped at db-2" in self.paste(REMOVE_AUTHORITY)[1])
        self.finish_with(REMOVE_AUTHORITY)

        self.add_workers()
        before = [self.files(host)["credential"] for host in HOSTS]
        self.assert_fails(ROLL_BACK, "does not have the key", "stopped at ops-1")
        self.assertNotIn("reload-failed", findings(self.running["ops-1"]))  # the recipe has restored the file
        self.assertEqual([self.files(host)["credential"] for host in HOSTS], before)
        self.assert_rejoins("ops-1")

        with self.refusing("worker-2"):
            output = self.paste(REVOKE_GROUP)[1]
        self.assertIn("nothing was installed", output)
        self.assertIn("worker-2.worker (alive) has an older credential", output)
        self.workstation.run(split_commands(REVOKE_GROUP)[2])
        self.assert_out("worker-1", "worker-1.worker")


if __name__ == "__main__":
    unittest.main()
