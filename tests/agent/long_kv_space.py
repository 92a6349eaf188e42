"""Registrations and jobs have their own space in the store."""

import json
import unittest

import _kv
import _registration
from _agents import request, until
from _certified import CertifiedCase
from _jobs import until_state
from _registration import instances, stop
from _space import fill_reserved_space, fill_store

SMALL = "--kv-size", "8000"


def until_records(agent, *ids):
    until(lambda: set(instances(agent)) == set(ids), agent)


def register(agent, name):
    return request(agent, "POST", "register", {"service": "web:none", "id": name})


class WithKey(_registration.Case):
    def test_a_full_store_takes_registrations_and_jobs_also_after_a_restart(self):
        flags = *SMALL, "--kv-file", self.agents.folder / "kv"
        agent = self.start(*flags)
        peer = self.agents.start(*SMALL, join=agent)
        fill_store(agent)
        self.assertEqual(_kv.request(agent, "/v1/kv/set", key="ban/more", value="")[0], 507)
        self.assertEqual(register(agent, "a")[0], 200)
        until_records(peer, "a")
        stop(peer)
        self.assertEqual(agent.run("run", "--one", "backup", "true")[0], 0)
        until_state(agent, "backup", "succeeded")
        stop(agent)
        agent = self.start(*flags, "--service", "db:1 id=d meta=large=" + "x" * 900)
        until_records(self.agents.start(*SMALL, join=agent), "a", "d")

    def test_a_full_reserved_space_refuses_registrations_but_no_other_write(self):
        agent = self.start(*SMALL)
        fill_reserved_space(agent)
        status, answer = register(agent, "a")
        self.assertEqual(status, 507)
        self.assertIn("the reserved space of the store is full", answer["error"])
        until(lambda: "the reserved space of the store is full" in agent.text(), agent)
        _kv.put(agent, "large", "x" * 7800)

    def test_an_import_fills_both_spaces_and_skips_the_records_that_do_not_fit(self):
        agent = self.start(*SMALL)
        keys = [f"selkie/jobs/{number:016x}/seen" for number in range(2)] + ["large"]
        backup = json.dumps([{"key": key, "value": "x" * 7000} for key in keys])
        code, out, err = _kv.run(agent, "import", "--stale", "-", data=backup.encode())
        self.assertEqual(code, 0, err)
        self.assertIn(f"{keys[1]}: the reserved space of the store is full", out.decode())
        self.assertEqual(list(_kv.values(agent, "large")) + list(_kv.values(agent, "selkie/")), ["large", keys[0]])

    def test_a_starting_agent_publishes_its_records_beyond_the_limit(self):
        large = "x" * 5000
        agent = self.start(*SMALL)
        self.register(agent, "web:none", id="a", meta={"large": large})
        stop(agent)
        config = self.agents.folder / "config"
        config.write_text("".join(f"service db:{port} meta=large={large[:800]}\n" for port in range(1, 6)))
        agent = self.start(*SMALL, "--config", config)
        until_records(self.agents.start(*SMALL, join=agent), "a", *(f"db:{port}" for port in range(1, 6)))
        self.assertRegex(agent.run("info")[1], "reserved keys: .*; full")


class WithCredentials(CertifiedCase):
    def test_a_member_that_has_filled_its_share_can_register(self):
        ops = self.start("ops", "all", *SMALL)
        web = self.start("web", "store:ban/*,service:web", *SMALL, join=ops)
        fill_store(web)
        self.assertIn("full for this member", _kv.request(web, "/v1/kv/set", key="ban/more", value="")[1]["error"])
        self.assertEqual(register(web, "a")[0], 200)
        until_records(ops, "a")


if __name__ == "__main__":
    unittest.main()
