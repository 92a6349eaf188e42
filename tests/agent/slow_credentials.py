"""Whole procedures with credentials, on real agents: rolling a group, revoking, and migrating."""

import concurrent.futures
import contextlib
import re
import signal
import threading
import time
import unittest

from _agents import request, until
from _certified import Authority, CertifiedCase, install, live_names, revoked_names, until_joined, write_secret
from _jobs import PATIENT, Run, until_state


def store_of(agent):
    return {entry["key"]: entry["value"] for entry in agent.json("kv", "list")["entries"]}


def identities_at(agent):
    return {(member["name"], member["generation"]) for member in agent.json("members")["members"]}


def ticks_of(agent):
    return re.findall(r'"payload": ?"(\d+)"', agent.log.with_suffix(".ticks").read_text())


def leadership(agent):
    election = request(agent, "GET", "leader?election=db")[1]
    return election["leader"] and (election["leader"]["name"], election["leader"]["term"])


class Procedures(CertifiedCase):
    def trust_only(self, agent, authority):
        """Pass 3."""
        path = agent.log.with_suffix(".credential")
        lines = [line for line in path.read_text().splitlines(keepends=True) if not line.startswith("authority")]
        path.write_text("".join(lines) + authority.public())
        self.succeed(agent.run("reload"))

    def test_restricted_members_work_and_rolling_their_group_fails_nobody(self):
        ops = self.start("ops-1", "store:*,operate", *PATIENT)  # with `all`, it could own the job
        rights = "service:web,job:backup"
        old = self.authority.text("*.web", rights)
        group = [self.start_in_group(label, old, "--service", "web:80", *PATIENT, join=ops) for label in "abc"]
        until_joined(ops, *group)
        self.succeed(group[0].run("register", "web:8081"))
        self.succeed(group[0].run("drain", "web:8081"))
        ops.until_prints("web:8081 draining", "members")
        runs = [Run(self, member, "backup") for member in group]
        self.assertEqual([run.has_started() for run in runs].count(True), 1)
        self.assertEqual([run.end()[0] for run in runs], [0, 0, 0])
        identities = identities_at(ops)
        new = self.authority.issue("*.web", rights)
        for agent in group:
            self.succeed(install(agent, new.read_text()))
        out = self.succeed(self.authority.revoke(ops, "--group", "web", "--keep", new))
        self.assertIn("4 members have confirmed", out)
        self.succeed(group[1].run("register", "web:8082"))
        ops.until_prints("web:8082", "members")
        for agent in (ops, *group):
            self.assertEqual(identities_at(agent), identities)
            self.assertEqual(len(live_names(agent)), 4)
            self.assertNotRegex(agent.text(), r"\.web .*(failed|left)")
        late = self.start_in_group("late", old, join=ops)
        until(lambda: late.json("info")["credential"]["revoked"], late)
        self.assertNotIn("late.web", live_names(ops))

    def test_a_revocation_reaches_all_and_survives_restarts_and_a_new_authority(self):
        def start(name, join=None):
            return self.start(name, "all", "--snapshot", self.folder / f"{name}.snapshot", *PATIENT, join=join)

        ops = start("ops-1")
        members = [ops, *(start(f"db-{number}", ops) for number in range(23))]
        until_joined(*members)
        stolen = self.authority.issue("stolen-1")
        began = time.monotonic()
        self.assertIn("24 members have confirmed", self.succeed(self.authority.revoke(ops, "stolen-1")))
        print(f"24 agents have stored a revocation after {time.monotonic() - began:.3f} s")
        for agent in members:
            agent.signal(signal.SIGKILL)
            agent.exit_code()
            agent.log.with_suffix(".snapshot").unlink(missing_ok=True)
        db, new = start("db-7"), Authority(self.folder, "new")
        for number, text in enumerate((None, new.public(), new.text("db-7"))):
            if text is not None:
                self.succeed(install(db, text))
            self.assertEqual(revoked_names(db), ["stolen-1"])
            refused = db.json("info")["credential"]["peers_refused"]
            copy = write_secret(self.folder / f"copy-{number}.credential", stolen.read_text() + new.public())
            revoked = self.start(copy.stem, join=db)
            until(lambda: db.json("info")["credential"]["peers_refused"] > refused, db)
            self.assertEqual(live_names(db), ["db-7"])
            revoked.signal(signal.SIGKILL)

    @contextlib.contextmanager
    def traffic(self, agents):
        """Sends events and writes from all agents in turn. Yields the list of their numbers."""
        sent, done = [], threading.Event()

        def send():
            while not done.wait(0.02):
                agent, number = agents[len(sent) % len(agents)], str(len(sent))
                self.assertEqual(request(agent, "POST", "event", {"name": "tick", "payload": number})[0], 200)
                self.assertEqual(request(agent, "POST", "kv/set", {"key": f"tick/{number}", "value": "x"})[0], 200)
                sent.append(number)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            result = pool.submit(send)
            try:
                yield sent
            finally:
                done.set()
                result.result()

    def test_reissuing_and_all_passes_lose_no_event_write_or_leader(self):
        key, agents = self.key_file(), []
        for name in ("db-1", "db-2", "db-3"):
            config = write_secret(self.folder / f"{name}.conf", f"key {key}\n")
            handler = f"event:tick=sh -c 'cat >>{self.folder}/{name}.ticks'"
            flags = ("--config", config, "--name", name, "--election", "db quorum=2", "--on", handler, *PATIENT)
            agents.append(self.agents.start(*flags, name=name, join=agents[0] if agents else None))
        until_joined(*agents)
        leader, new = until(lambda: leadership(agents[0])), Authority(self.folder, "new")

        def configure(agent, *lines):
            setting = f"credential {agent.log.with_suffix('.credential')}"
            agent.log.with_suffix(".conf").write_text("\n".join((*lines, setting)))

        def leave_key_for_authority(agent):
            configure(agent, f"key {key}")
            self.succeed(install(agent, self.authority.public(), "--file", agent.log.with_suffix(".credential")))

        def remove_key(agent):
            configure(agent)
            self.succeed(agent.run("reload"))

        def issuer(authority):
            return lambda agent: self.succeed(install(agent, authority.text(agent.log.stem)))

        def endorse(agent):
            until(lambda: agent.run("kv", "endorse")[0] == agent.run("credentials", "--check")[0] == 0, agent)

        steps = [leave_key_for_authority, issuer(self.authority), endorse, remove_key, issuer(self.authority)]
        steps += [lambda agent: self.succeed(install(agent, new.public())), issuer(new), endorse]
        with self.traffic(agents) as sent:
            for step in (*steps, lambda agent: self.trust_only(agent, new)):
                for agent in agents:
                    step(agent)
                    count = len(sent)
                    until(lambda: len(sent) >= count + 2 * len(agents))
        for agent in agents:
            until(lambda: sorted(ticks_of(agent)) == sorted(sent), agent)
            until(lambda: set(store_of(agent)) == {f"tick/{number}" for number in sent}, agent)
            self.assertEqual(leadership(agent), leader)
        self.assertIn("the migration is complete", self.succeed(agents[0].run("credentials", "--check")))

    def test_old_and_new_members_have_the_same_store_after_its_author_is_revoked(self):
        ops = self.start("ops-1")
        app, old = self.start("app-1", "store:app/*", join=ops), self.start("old-1", "store-read", join=ops)
        until_joined(ops, app, old)
        for number in range(1500):
            self.assertEqual(request(app, "POST", "kv/set", {"key": f"app/{number}", "value": str(number)})[0], 200)
        self.succeed(app.run("kv", "delete", "app/7", "--wait"))
        expected = store_of(app)
        until(lambda: store_of(ops) == expected, ops)
        self.assertEqual(len(self.authority.revoke(ops, "app-1")[1].split("\n  app/")) - 1, 1500)
        for agent in (ops, old, self.start("new-1", "store-read", join=old)):
            until(lambda: store_of(agent) == expected, agent)
            until(lambda: request(agent, "GET", "credentials")[1]["unendorsed_records"] == 0, agent)

    def test_a_stalled_store_does_not_hold_a_late_job_result_back(self):
        ops = self.start("ops", "store:*", "--kv-size", "64KiB")
        web = self.start("web", "store:k*,job:*,tag:role=web", "--tag", "role=web", join=ops)
        self.succeed(web.run("wait", "--members", "2", "--synced"))
        run = Run(self, web, "backup", "--tag", "role=web").started()
        until_state(ops, "backup", "running")
        for number in range(20):
            self.assertEqual(request(web, "POST", "kv/set", {"key": f"k{number}", "value": 15000 * "x"})[0], 200)
        self.assertEqual(web.run("kv", "set", "k", "v", "--wait")[0], 1)
        self.authority.issue("web", "store:k*,tag:role=web")
        self.succeed(web.run("reload", "--force"))
        self.assertEqual(run.end()[0], 0)
        self.authority.issue("web", "store:k*,job:*,tag:role=web")
        self.succeed(web.run("reload"))
        time.sleep(50)  # the agent first waits that long for ops
        until_state(web, "backup", "succeeded")


if __name__ == "__main__":
    unittest.main()
