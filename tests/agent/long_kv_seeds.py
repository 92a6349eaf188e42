"""The store of an agent that cannot reach its cluster. This mostly waits, for the timeout of a read."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import signal
import subprocess
import unittest

import _agents
import _kv
import _loopback
import _manual
from _kv import run


class SilentSeeds(unittest.TestCase):
    def test_an_agent_whose_seeds_are_silent_does_not_pretend_to_have_the_store(self):
        seed = _loopback.free_address()
        agents = self.enterContext(_agents.Agents())
        ran = agents.folder / "ran"
        agent = agents.start("--join", seed, "--on", f"kv=touch {ran}")
        with _kv.start(agent, "get", "a") as read:
            code, out, err = run(agent, "export")
            self.assertEqual(read.wait(), 5)
        self.assertEqual((code, out), (1, b""))
        self.assertRegex(err, "waits for its seeds.*selkie kv init.*--stale")
        self.assertIn("selkie kv init", agent.run("status")[1])
        for arguments in (("delete", "a"), ("set", "a", "0"), ("import", "-")):
            code, _, err = run(agent, *arguments, data=b'[{"key": "a", "value": "0"}]')
            self.assertEqual((code, "selkie kv init" in err, _kv.values(agent)), (1, True, {}), err)
        self.assertEqual(run(agent, "set", "--ephemeral", "e", "")[0], 0)
        self.assertEqual(run(agent, "set", "--stale", "--wait", "--timeout", "1s", "a", "1")[0], 1)
        self.assertTrue(_kv.status(agent)["waits_for_seeds"])  # its own write proves nothing
        self.assertFalse(ran.exists())
        self.assertEqual(agent.run(*_manual.block("docs/kv.md", "selkie kv init").split()[1:])[0], 0)
        self.assertEqual(run(agent, "get", "a")[:2], (0, b"1"))
        self.assertIn("its entries may be outdated", agent.text())
        self.assertIn("not compared with another member's store", agent.run("info")[1])
        code, _, err = run(agent, "set", "--wait", "a", "2")
        self.assertEqual(code, 0)
        self.assertIn("warning: no other member has the write", err)

        warning = "none of the agent's seeds has answered"
        for arguments, expected in ((("get", "a"), 0), (("get", "b"), 1), (("list",), 0), (("set", "a", "3"), 0)):
            code, _, err = run(agent, *arguments)
            self.assertEqual((code, warning in err), (expected, True), err)
        with _kv.start(agent, "watch") as watch:
            watch.stdout.readline()
            watch.kill()
            self.assertIn(warning, watch.stderr.read().decode())
        agents.start(bind=seed)
        _agents.until(lambda: not _kv.status(agent)["seeds_silent"], agent)
        _agents.until(lambda: not agent.json("info")["searching"], agent)  # a seed answers before it is a member
        self.assertEqual(run(agent, "get", "a"), (0, b"3", ""))

    def test_early_writes_of_both_apis_wait_for_the_seeds_and_later_ones_are_refused(self):
        def put_through_consul(address):
            connection = http.client.HTTPConnection(address, timeout=_agents.DEADLINE)
            self.addCleanup(connection.close)
            connection.request("PUT", "/v1/kv/consul", "1")
            return connection.getresponse().status

        agents = self.enterContext(_agents.Agents())
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        for starts_seed, expected in (True, 200), (False, 503):
            seed, api = _loopback.free_address(), _loopback.free_address()
            agent = agents.start("--join", seed, "--consul-api", api, "--consul-anonymous", "kv:,kv-write:")
            through_consul = pool.submit(put_through_consul, api)
            native = pool.submit(_kv.request, agent, "/v1/kv/set", key="native", value="1")
            if starts_seed:
                agents.start(bind=seed)
            self.assertEqual((through_consul.result(), native.result()[0]), (expected, expected))
            self.assertEqual(len(_kv.values(agent)), 2 if starts_seed else 0)

    def test_an_early_write_does_not_replace_a_later_one(self):
        agents, seed = self.enterContext(_agents.Agents()), _loopback.free_address()
        agent = agents.start("--join", seed)
        clients = [self.enterContext(contextlib.closing(_agents.Connection(agent))) for _ in range(2)]
        for client, fields in zip(clients, ({"value": "early"}, {"value": "later", "stale": True})):
            client.request("POST", "/v1/kv/set", json.dumps({"key": "a", **fields}))
            _kv.status(agent)  # so the agent has read that request
        agents.start(bind=seed)
        self.assertEqual([client.getresponse().status for client in clients][1], 200)
        self.assertEqual(_kv.values(agent), {"a": "later"})

    def test_services_drains_and_jobs_work_among_agents_that_wait_for_their_seeds(self):
        agents = self.enterContext(_agents.Agents())
        one = agents.start("--join", _loopback.free_address(), "--service", "web:8080")
        two = agents.start(join=one)
        two.until_prints("web", "services")
        self.assertEqual(two.run("run", "--one", "backup", "--", "true")[0], 0)
        self.assertEqual(one.run("drain", "web")[0], 0)
        self.assertTrue(_kv.status(one)["waits_for_seeds"] and _kv.status(two)["waits_for_seeds"])

    def test_the_manuals_script_writes_its_default_only_for_a_key_without_a_value(self):
        agent = self.enterContext(_agents.Agents()).start()
        script = _manual.block("docs/kv.md", "selkie kv get db/host ||")
        path = f"{os.path.dirname(_agents._selkie.SELKIE)}:{os.environ['PATH']}"
        for value in "db-1", "db-2":
            subprocess.run(script, shell=True, check=True, env={"PATH": path, "SELKIE_SOCKET": str(agent.socket)})
            self.assertEqual(_kv.values(agent), {"db/host": value})
            _kv.put(agent, "db/host", "db-2")

    def test_a_lone_agent_on_loopback_is_synced_at_once(self):
        agent = self.enterContext(_agents.Agents()).start()
        self.assertEqual(agent.run("wait", "--synced", "--timeout", "5s")[0], 0)
        self.assertEqual(run(agent, "set", "--wait", "a", "1"), (0, b"", ""))  # it looks for nobody

    def test_an_agent_that_is_cut_off_from_the_members_of_its_snapshot_does_not_empty_its_handler(self):
        agents = self.enterContext(_agents.Agents())
        snapshot = ("--snapshot", agents.folder / "snapshot")
        other = agents.start()
        agent = agents.start(*snapshot, join=other)
        _kv.until_synced(other, agent)
        _kv.put(other, "ban/1", "ssh", wait=True)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)

        other.signal(signal.SIGSTOP)
        handler = _kv.Handler(agents.folder, "runs")
        agent = agents.start(*snapshot, "--on", f"kv={handler.program}")
        self.assertEqual(run(agent, "export")[:2], (1, b""))  # after 20 s
        self.assertEqual(handler.runs(), [])
        self.assertFalse(_kv.status(agent)["has_met_member"])
        other.signal(signal.SIGCONT)
        self.assertEqual(handler.changes(0), ("yes", [("ban/1", "ssh")]))
        self.assertTrue(_kv.status(agent)["has_met_member"])


if __name__ == "__main__":
    unittest.main()
