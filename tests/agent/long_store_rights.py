"""A store that may not be read is unavailable to all its users, and what ends during a revocation stays ended."""

import concurrent.futures
import signal
import socket
import subprocess
import time
import unittest

import _jobs
import _kv
from _agents import DEADLINE, _selkie, request, until
from _certified import CertifiedCase, live_names
from _registration import instances, stop

WEB = "service:shop,store-read"


class Case(CertifiedCase):
    def register(self, agent, *ids):
        for id in ids:
            self.assertEqual(request(agent, "POST", "register", {"service": "shop:none", "id": id})[0], 200)

    def deregister(self, agent, id):
        self.assertEqual(request(agent, "POST", "deregister", {"service": f"id={id}"})[0], 200)

    def reissue(self, agent, name, rights):
        self.authority.issue(name, rights)
        return request(agent, "POST", "reload", {})

    def until_lists(self, agent, *ids):
        until(lambda: set(instances(agent)) == set(ids), agent)


class Readers(Case):
    def test_a_restart_without_the_store_serves_no_saved_records(self):
        web = self.start("web", WEB, "--service", "shop:80")
        flags = "--snapshot", self.folder / "snapshot"
        reader = self.start("reader", "store-read", *flags, join=web)
        self.register(web, "old", "new")
        self.until_lists(reader, "old", "new", "shop:80")
        saved = self.folder / "snapshot.catalog"
        until(lambda: saved.exists() and saved.read_text().count("selkie/services/shop") == 2, reader)
        stop(reader)
        reader = self.start("reader", None, *flags, "--kv", "off", join=web)
        self.succeed(reader.run("services"))  # it waits until the catalog is ready
        self.deregister(web, "old")
        self.assertEqual(request(web, "POST", "register", {"service": "shop:81"})[0], 200)
        self.until_lists(reader, "shop:80", "shop:81")

    def test_records_go_with_the_right_and_return_with_it(self):
        web = self.start("web", WEB, "--service", "shop:80")
        reader = self.start("reader", "store-read", join=web)
        self.register(web, "old", "new")
        self.until_lists(reader, "old", "new", "shop:80")
        self.assertEqual(self.reissue(reader, "reader", "none")[0], 200)
        self.until_lists(reader, "shop:80")
        self.deregister(web, "old")
        self.assertEqual(self.reissue(reader, "reader", "store-read")[0], 200)
        self.until_lists(reader, "new", "shop:80")

    def test_a_watch_and_a_confirmed_write_fail_when_the_right_goes(self):
        frozen = self.start("frozen", "all", *_jobs.PATIENT)
        writer = self.start("writer", "all", *_jobs.PATIENT, join=frozen)
        self.succeed(writer.run("wait", "--members", "2", "--synced"))
        command = [_selkie.SELKIE, "kv", "watch", "--socket", writer.socket]
        watch = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(watch.kill)
        self.assertEqual(watch.stdout.readline(), "synced\n")
        frozen.signal(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            write = pool.submit(request, writer, "POST", "kv/set", {"key": "a", "value": "1", "wait": True})
            self.assertIn("set a 1", watch.stdout.readline())
            self.assertEqual(self.reissue(writer, "writer", "none")[0], 200)
            status, answer = write.result()
        self.assertEqual(status, 403, answer)
        self.assertRegex(answer["error"], "not confirmed: .* store-read")
        self.assertIn("has lost the right store-read", watch.communicate(timeout=DEADLINE)[1])

    def test_a_listing_is_cut_when_the_right_goes(self):
        agent = self.start("reader", "all")
        for number in range(100):  # more than the kernel buffers
            _kv.put(agent, f"key{number}", 16000 * "v")
        client = self.enterContext(socket.socket(socket.AF_UNIX))
        client.settimeout(DEADLINE)
        client.connect(str(agent.socket))
        client.sendall(b"GET /v1/kv?stale=true HTTP/1.1\r\nHost: selkie\r\n\r\n")
        listing = self.enterContext(client.makefile("rb"))
        self.assertIn(b" 200 ", listing.readline())
        self.assertEqual(self.reissue(agent, "reader", "none")[0], 200)
        self.assertNotEqual(listing.read()[-3:], b"]}\n")
        self.assertEqual(request(agent, "GET", "kv")[0], 403)


class Writers(Case):
    def test_a_reload_keeps_the_right_while_an_instance_has_a_record(self):
        config = self.folder / "agent.conf"
        config.write_text("service shop:none id=setting\n")
        web = self.start("web", WEB, "--config", config)
        config.write_text("# no instance\n")
        self.assertRegex(self.reissue(web, "web", "service:shop")[1]["error"], "store-read, .* record of setting")
        self.assertEqual(self.reissue(web, "web", WEB)[0], 200)
        self.register(web, "registered")
        self.assertRegex(self.reissue(web, "web", "service:shop")[1]["error"], "store-read, .* record of registered")
        self.deregister(web, "registered")
        self.assertEqual(self.reissue(web, "web", "service:shop")[0], 200)

    def test_what_ends_during_a_revocation_stays_ended(self):
        rights = WEB + ",job:backup,tag:role=web"
        ops = self.start("ops", "store:*")
        web = self.start("web", rights, "--tag", "role=web", join=ops)
        self.succeed(web.run("wait", "--members", "2", "--synced"))
        self.register(web, "old", "new")
        run = _jobs.Run(self, web, "backup", "--tag", "role=web").started()
        self.until_lists(ops, "old", "new")
        until(lambda: _jobs.jobs(ops).get("backup", {}).get("state") == "running", ops)
        self.succeed(self.authority.revoke(ops, "web"))
        until(lambda: "is revoked" in web.text(), web)
        self.deregister(web, "old")
        self.assertEqual(run.end()[0], 0)
        self.assertEqual(self.reissue(web, "web", rights)[0], 200)
        until(lambda: _jobs.jobs(ops)["backup"]["state"] == "succeeded", ops)
        self.until_lists(ops, "new")

    def assert_late_result_yields(self, flags, is_ready):
        """The first run ends during a revocation. The next one fails on ops, which web cannot reach at its reload."""
        rights = "job:backup,tag:role=web"
        ops = self.start("ops", "all", "--tag", "ops=1", *flags)
        web = self.start("web", rights, "--tag", "role=web", *flags, join=ops)
        self.succeed(web.run("wait", "--members", "2", "--synced"))
        run = _jobs.Run(self, web, "backup", "--tag", "role=web").started()
        _jobs.until_state(ops, "backup", "running")
        self.succeed(self.authority.revoke(ops, "web"))
        until(lambda: "is revoked" in web.text(), web)
        self.assertEqual(run.end()[0], 0)
        self.assertEqual(_jobs.Run(self, ops, "backup", "--tag", "ops").started().end(3)[0], 3)
        with _jobs.stopped(ops):
            until(lambda: is_ready(web), web)
            self.assertEqual(self.reissue(web, "web", rights)[0], 200)
            time.sleep(5)  # longer than the agent gives its store to catch up
        _jobs.until_state(web, "backup", "failed")
        time.sleep(5)  # the agent has considered its result by now
        self.assertEqual([_jobs.jobs(agent)["backup"]["state"] for agent in (ops, web)], ["failed", "failed"])

    def test_a_late_result_waits_while_the_other_members_count_as_failed(self):
        self.assert_late_result_yields(["--profile", "local"], lambda web: "ops" not in live_names(web))

    def test_a_late_result_waits_while_a_live_member_is_silent(self):
        def has_no_failed_member(web):  # ops refuses its probes, and so can be suspect already
            return all(member["status"] != "failed" for member in web.json("members")["members"])

        self.assert_late_result_yields(_jobs.PATIENT, has_no_failed_member)

    def test_a_revoked_agent_starts_and_publishes_its_records_with_the_next_credential(self):
        flags = "--service", "shop:none id=one", "--snapshot", self.folder / "snapshot"
        ops = self.start("ops", "store:*")
        web = self.start("web", WEB, *flags, join=ops)
        self.until_lists(ops, "one")
        self.succeed(self.authority.revoke(ops, "web"))
        until(lambda: "is revoked" in web.text(), web)
        stop(web)
        web = self.start("web", None, *flags, join=ops)
        self.assertEqual(self.reissue(web, "web", WEB)[0], 200)
        address = web.address
        listed = "GET", "services?stale=true"
        until(lambda: address in [each["member_address"] for each in request(ops, *listed)[1]["services"]], ops)


if __name__ == "__main__":
    unittest.main()
