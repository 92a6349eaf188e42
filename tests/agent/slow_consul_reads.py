"""No answer of the Consul-compatible API lacks an instance, while its agent restarts or the catalog changes."""

import concurrent.futures
import contextlib
import http.client
import os
import re
import signal
import socket
import threading
import time
import unittest

import _consul_api
import _selkie
from _agents import request, until
from _consul_api import ask

TAGS = ["rule=Host(`a`)", "middlewares=auth"]


class Completeness(_consul_api.Case):
    @contextlib.contextmanager
    def repeating(self, work):
        """Repeats `work` in a thread, until the block ends."""
        is_over = threading.Event()

        def repeat():
            while not is_over.is_set():
                work()

        with concurrent.futures.ThreadPoolExecutor() as pool:
            future = pool.submit(repeat)
            try:
                yield
            finally:
                is_over.set()
            future.result()

    def test_a_restarting_agent_never_serves_a_partial_catalog(self):
        owners = self.cluster(["--service", "web:81"], [], [])
        for owner in owners:
            self.put(owner, "agent/service/register", {"Name": "web", "Port": 80, "Tags": TAGS})
        expected = self.until(owners[1], "health/service/web", lambda got: len(got) == 4).json
        flags, bind = ["--join", owners[1].address], None
        for number in range(50):
            snapshot = ["--snapshot", self.agents.folder / "snapshot"] if number % 4 >= 2 else []
            agent = self.start("reader", *flags, *snapshot, bind=bind)
            bind, answers = agent.address, []

            def poll():
                with contextlib.suppress(OSError, http.client.HTTPException):
                    if (answer := ask(agent, "health/service/web")).status != 503:
                        answers.append(answer)
                time.sleep(0.01)

            with self.repeating(poll):
                until(lambda: len(answers) >= 3, agent)
                agent.signal(signal.SIGKILL if number % 2 else signal.SIGTERM)
                agent.exit_code()
            for answer in answers:
                self.assertEqual([entry["Service"] for entry in answer.json], [entry["Service"] for entry in expected])

    def test_a_long_list_has_each_lasting_instance_once_while_others_come_and_go(self):
        agent, _ = self.cluster([], [])
        names = [f"web-{number:03}" for number in range(200)]
        for name in names:
            self.put(agent, "agent/service/register", {"ID": name, "Name": "web", "Tags": 30 * [200 * "x"]})

        def churn():
            self.put(agent, "agent/service/register", {"ID": "a", "Name": "web"})
            self.put(agent, "agent/service/deregister/a")

        with self.repeating(churn):
            for _ in range(40):
                listed = [entry["ServiceID"] for entry in ask(agent, "catalog/service/web").json]
                self.assertEqual([name for name in listed if name != "a"], names)

    def services(self, agent):
        """The instances of web as (node, ID), or None for status 503."""
        answer = ask(agent, "catalog/service/web?wait=1ms")
        return None if answer.status == 503 else [(one["Node"], one["ServiceID"]) for one in answer.json]

    def test_an_agent_that_restarts_without_half_of_its_members_waits_for_them(self):
        snapshot, web = ["--snapshot", self.agents.folder / "snapshot"], ["--service", "web:80 id=w"]
        near, agent, *far = self.cluster([], snapshot, web, web)
        bind = agent.address
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        for other in far:
            other.signal(signal.SIGSTOP)
        until(lambda: list(near.members().values()).count("failed") == 2, near)
        agent = self.start("m1", *_consul_api.EVERYTHING, *snapshot, join=near, bind=bind)
        until(lambda: ask(agent, "kv/a").status == 404, agent)
        until(lambda: "have not arrived" in ask(agent, "catalog/service/web?wait=1ms").text, agent)
        far[0].signal(signal.SIGCONT)
        until(lambda: list(agent.members().values()).count("alive") == 3, agent)
        self.assertIsNone(self.services(agent))
        far[1].signal(signal.SIGCONT)
        self.assertEqual(until(lambda: self.services(agent), agent), [("m2", "w"), ("m3", "w")])

    def restart(self, agent, *flags, name="m0", meanwhile=lambda: None, **options):
        bind = agent.address
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        meanwhile()
        return self.start(name, *_consul_api.EVERYTHING, *flags, bind=bind, **options)

    def first_answer(self, agent):
        return until(lambda: (answer := ask(agent, "catalog/service/web")).status != 503 and answer, agent).json

    def test_an_agent_that_restarts_on_the_larger_side_of_a_partition_answers_as_the_others_do(self):
        snapshot = ["--snapshot", self.agents.folder / "snapshot"]
        second = ["--snapshot", self.agents.folder / "second"]
        third = ["--snapshot", self.agents.folder / "third"]
        members = self.cluster(snapshot, [], second, third, ["--service", "web:80"], [])
        agent, near, far = members[0], members[1], members[4:]
        for name in "a", "b":
            self.put(far[1], "agent/service/register", {"ID": name, "Name": "web", "Tags": TAGS})
        self.put(far[1], "agent/service/register", {"Name": "db", "Port": 5432, "Tags": TAGS})
        self.put(near, "agent/service/register", {"Name": "db", "Port": 5432})
        paths = "catalog/services", "health/service/web?passing", "health/service/db", "health/state/critical"
        for reader in members[:4]:
            self.until(reader, "health/service/web", lambda got: len(got) == 3)
            self.until(reader, "health/service/db", lambda got: len(got) == 2)
        for other in far:
            other.signal(signal.SIGSTOP)
        for reader in members[:4]:
            until(lambda: list(reader.members().values()).count("failed") == 2, reader)
        agent = self.restart(agent, *snapshot, join=near)
        until(lambda: ask(agent, "kv/a").status == 404, agent)
        remove = (self.agents.folder / "second.catalog").unlink
        without_file = self.restart(members[2], *second, name="m2", meanwhile=remove, join=near)
        empty = '{"version": 1, "members": {}, "checksum": "cbf29ce484222325"}'
        old_file = self.agents.folder / "third.catalog"
        outdated = self.restart(members[3], *third, name="m3", meanwhile=lambda: old_file.write_text(empty), join=near)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first = [[one["ServiceID"] for one in got] for got in pool.map(self.first_answer, (agent, without_file))]
        self.assertEqual(first, [["web:80", "a", "b"], ["web:80"]])
        self.assertIn("lacks instances of the failed member m5", without_file.text())
        until(lambda: "lacks instances" in outdated.text(), outdated)
        self.assertNotIn("cannot use", outdated.text())
        for path in paths:
            self.assertEqual(ask(agent, path).json, ask(near, path).json, path)
        with self.repeating(lambda: self.assertEqual(len(self.services(agent)), 3) or time.sleep(0.01)):
            for other in far:
                other.signal(signal.SIGCONT)
            self.until(agent, "health/state/critical", lambda got: not got)
        self.put(far[1], "agent/service/deregister/a")
        until(lambda: len(self.services(agent)) == 2, agent)
        for reader, names in (agent, []), (without_file, ["m5"]), (outdated, ["m5"]):
            self.assertEqual(re.findall(r"lacks instances of the failed member (\S+)", reader.text()), names)

    def test_a_member_that_failed_before_a_restart_does_not_delay_the_catalog(self):
        snapshot = ["--snapshot", self.agents.folder / "snapshot"]
        agent, near, _, crashed = self.cluster(snapshot, [], [], [])
        crashed.signal(signal.SIGKILL)
        until(lambda: "failed" in agent.members().values(), agent)
        agent = self.restart(agent, *snapshot, join=near)
        until(lambda: ask(agent, "kv/a").status == 404, agent)
        start = time.monotonic()
        until(lambda: self.services(agent) == [], agent)
        self.assertLess(time.monotonic() - start, 8)  # a missing member takes 10 s

    def test_an_agent_with_a_damaged_saved_catalog_waits_for_a_failed_member(self):
        snapshot, saved = ["--snapshot", self.agents.folder / "snapshot"], self.agents.folder / "snapshot.catalog"
        agent, near, far = self.cluster(snapshot, [], ["--service", "web:80 id=w meta=a=b"])
        until(lambda: self.services(agent), agent)
        far.signal(signal.SIGSTOP)
        for reader in agent, near:
            until(lambda: "failed" in reader.members().values(), reader)
        agent = self.restart(agent, *snapshot, meanwhile=lambda: os.truncate(saved, 20), join=near)
        until(lambda: self.services(agent) is not None or "snapshot.catalog" in agent.text(), agent)
        self.assertIsNone(self.services(agent))
        self.assertIn("snapshot.catalog: it is damaged (not valid JSON)", agent.text())
        far.signal(signal.SIGCONT)
        while (listed := self.services(agent)) is None:  # without a pause: the member is back before its records
            pass
        self.assertEqual(listed, [("m2", "w")])

    def test_an_unusable_saved_catalog_is_reported_and_replaced_without_delay_while_all_members_are_up(self):
        snapshot, saved = ["--snapshot", self.agents.folder / "snapshot"], self.agents.folder / "snapshot.catalog"
        program = self.agents.folder / "unprivileged"  # root can read any file
        drop = "setpriv --bounding-set -dac_override,-dac_read_search" if os.geteuid() == 0 else ""
        program.write_text(f'#!/bin/sh\nexec {drop} "{_selkie.SELKIE}" "$@"\n')
        program.chmod(0o700)
        agent, near = self.cluster(snapshot, ["--service", "web:80 id=w meta=a=b"])
        until(lambda: self.services(agent), agent)
        for change, causes in (
            (saved.unlink, []),
            (lambda: saved.write_text(saved.read_text().replace('"AQ', '"Ag')), ["it is damaged (wrong checksum)"]),
            (lambda: saved.chmod(0), ["Permission denied"]),
            (lambda: None, []),
        ):
            agent = self.restart(agent, *snapshot, meanwhile=change, join=near, program=program)
            with self.subTest(causes=causes):
                start = time.monotonic()
                self.assertEqual(len(self.first_answer(agent)), 1)
                self.assertLess(time.monotonic() - start, 20)  # an absent member takes over 30 s
                self.assertEqual(re.findall(r"snapshot\.catalog:? (.*)", agent.text()), causes)

    def test_the_last_member_of_a_cluster_serves_after_a_restart(self):
        snapshot = ["--snapshot", self.agents.folder / "snapshot", "--kv-file", self.agents.folder / "kv"]
        agent, other = self.cluster(snapshot, [])
        agent = self.restart(agent, *snapshot)
        until(lambda: list(agent.members().values()) == ["alive", "alive"], agent)
        self.assertEqual(other.run("leave")[0], 0)
        until(lambda: "left" in agent.members().values(), agent)
        agent = self.restart(agent, *snapshot)
        until(lambda: self.services(agent) == [] and ask(agent, "kv/a").status == 404, agent)

    def test_an_instance_stays_listed_while_it_gets_its_first_record(self):
        reader, *owners = self.cluster(*5 * [[]])
        for count, owner in enumerate(owners, 1):
            self.assertEqual(owner.run("register", "web:80")[0], 0)
            self.until(reader, "catalog/service/web", lambda got: len(got) == count)
        with self.repeating(lambda: self.assertEqual(len(until(lambda: self.services(reader), reader)), 4)):
            for owner in owners:
                self.assertEqual(request(owner, "POST", "register", {"service": "web:80", "meta": {"v": "1"}})[0], 200)
            self.until(reader, "catalog/service/web", lambda got: all(one["ServiceMeta"] for one in got))

    def test_the_instances_of_a_new_member_appear_together(self):
        reader, _ = self.cluster([], [])
        for number in range(1, 4):
            with self.repeating(lambda: self.assertEqual(len(self.services(reader) or []) % 2, 0)):
                self.start(f"n{number}", "--service", "web:80", "--service", "web:81 id=w", join=reader)
                self.until(reader, "catalog/service/web", lambda got: len(got) == 2 * number)

    def test_a_member_that_starts_with_a_full_store_publishes_its_records(self):
        reader, _ = self.cluster([], [])
        self.start("small", "--kv-size", "2048", "--service", "web:80 id=w meta=a=" + "x" * 500,
                   *(f"--service=db:{port} meta=a={'x' * 500}" for port in range(1, 5)), join=reader)
        self.until(reader, "catalog/service/db", lambda got: len(got) == 4)
        self.assertEqual(until(lambda: self.services(reader), reader), [("small", "w")])

    def test_an_agent_that_has_never_joined_serves_no_keys(self):
        silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        silent.bind(("127.0.0.1", 0))
        agent = self.start("m0", *_consul_api.EVERYTHING, "--join", f"127.0.0.1:{silent.getsockname()[1]}")
        self.assertEqual(agent.run("kv", "init")[0], 0)
        self.put(agent, "kv/a", "1")
        self.assertEqual(ask(agent, "kv/?keys").status, 503)
        self.assertEqual(ask(agent, "kv/?recurse", "DELETE").status, 503)


if __name__ == "__main__":
    unittest.main()
