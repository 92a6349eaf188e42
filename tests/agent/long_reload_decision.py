"""A reload decides before it changes anything, and as a start and `selkie validate` do."""

import bisect
import contextlib
import fcntl
import itertools
import json
import os
import random
import socket
import threading
import unittest

import _dns
import _loopback
from _agents import Agent, Connection, _selkie, request, until
from _certified import CertifiedCase
from _credentials import write_secret
from _registration import instances, stop

TAGS = [f"tag key{number}={20 * 'v'}" for number in range(9)]
ELECTION = "election db quorum=1 service=postgres-main"
DATABASE = "service postgres-main:5432"
KINDS = ["member-join", "member-update", "member-left", "service", "service-starting", "leader:*"]


def services(count, options=""):
    return [f"service app-number-{number}:{8000 + number}{options}" for number in range(count)]


def history(agent):
    """The changes of members, instances and leaders that the agent has seen."""
    with contextlib.closing(Connection(agent)) as connection:
        connection.request("POST", "/v1/monitor", json.dumps({"events": KINDS, "last": 1000}))
        response = connection.getresponse()
        assert response.status == 200, response.read()
        return [json.loads(line) for line in response.read().splitlines()]


def leads(agent, election="db"):
    return (request(agent, "GET", f"leader?election={election}")[1].get("leader") or {}).get("self")


class Case(CertifiedCase):
    def setUp(self):
        super().setUp()
        self.config = self.folder / "agent.conf"
        self.flags = "--config", self.config, "--snapshot", self.folder / "snapshot", "--profile", "local"
        self.write()

    def write(self, *lines):
        self.config.write_text("\n".join(["# the settings", *lines]))

    def reload(self, agent, *lines):
        self.write(*lines)
        return request(agent, "POST", "reload", {})

    def register(self, agent, service, **fields):
        self.assertEqual(request(agent, "POST", "register", {"service": service, **fields})[0], 200)

    def restart(self, agent, *flags):
        stop(agent)
        return self.agents.start(*self.flags, *flags)


class Agreement(Case):
    COUNTS = 0, 38, 44, 48, 52, 58, 130

    def assert_agreement(self, *flags, options=""):
        """The reloads follow each other, so each begins with other settings. Returns the counts that fit."""
        generator, fitting = random.Random(1), []
        agent = self.agents.start(*self.flags, *flags)
        for count in generator.sample(self.COUNTS, len(self.COUNTS)):
            lines = [*services(count, options), *TAGS, ELECTION, DATABASE]
            generator.shuffle(lines)
            status, answer = self.reload(agent, *lines)
            other = "--config", self.config, *flags
            code, _, err = _selkie.run("validate", "--socket", self.folder / "socket", *other)
            self.assertEqual(code == 0, status == 200, (count, answer, err))
            if status != 200:
                self.assertRaisesRegex(AssertionError, "1,000", self.agents.start, *other)
                continue
            started = self.agents.start(*other)
            for each in agent, started:
                until(lambda: len(instances(each)) == count + 1, each)
                self.assertEqual(len(each.json("members")["members"][0]["tags"]), len(TAGS))
            self.assertEqual(answer["warnings"], [])
            started.process.kill()
            fitting.append(count)
        return sorted(fitting)

    def test_with_a_store_any_number_of_services_fits(self):
        self.assertEqual(self.assert_agreement(), sorted(self.COUNTS))

    def test_without_a_store_the_same_numbers_fit(self):
        fitting = self.assert_agreement("--kv", "off", options=" weight=2")
        self.assertEqual(fitting, sorted(self.COUNTS)[: len(fitting)])
        self.assertTrue(0 < len(fitting) < len(self.COUNTS), fitting)

    def test_forget_after_counts_beside_full_member_data(self):
        """It needs a restart, so only the trial of the next start sees it."""
        agent = self.agents.start(*self.flags, "--name", "a")

        def padded(size):
            return "tag pad=" + size * "p"

        largest = bisect.bisect(range(1000), 200, key=lambda size: self.reload(agent, padded(size))[0]) - 1
        other = "--config", self.config, "--name", "a"
        for size, fits in (largest, False), (largest - 20, True):
            status, answer = self.reload(agent, padded(size), "forget-after 10m")
            self.assertEqual(status == 200, fits, answer)
            self.assertEqual(_selkie.run("validate", "--socket", self.folder / "socket", *other)[0] == 0, fits)
            if fits:
                self.assertEqual(answer, {"waiting_for_restart": ["forget-after"], "warnings": []})
                self.agents.start(*other)
            else:
                self.assertRaisesRegex(AssertionError, "1,000", self.agents.start, *other)


class RecordsBeyondLimits(Case):
    def assert_only_a_start_exceeds(self, lines, limit, *flags):
        agent = self.agents.start(*self.flags, *flags)
        self.assertIn(limit, self.reload(agent, *lines)[1]["error"])
        agent = self.restart(agent, *flags)
        before = instances(agent)
        status, answer = self.reload(agent, *lines, "tag role=web")
        self.assertEqual(status, 200, answer)
        self.assertEqual(agent.json("members")["members"][0]["tags"], {"role": "web"})
        self.assertEqual(instances(agent), before)
        self.assertIn("1,000", self.reload(agent, *lines, "tag pad=" + 990 * "p")[1]["error"])

    def test_an_agent_that_has_started_beyond_the_size_of_its_store_can_reload(self):
        lines = services(12, " meta=large=" + 800 * "x")
        self.assert_only_a_start_exceeds(lines, "the reserved space of the store is full", "--kv-size", "8000")

    def test_an_agent_that_has_started_beyond_the_limit_of_one_member_can_reload(self):
        metadata = "".join(f" meta=k{number}=v" for number in range(60))
        self.assert_only_a_start_exceeds(services(1000, metadata), "too many instances")

    def test_the_records_of_a_trial_count_against_the_quota_of_the_credential(self):
        agent = self.start("web", "store:ban/*,service:*", *self.flags, "--kv-size", "32000")
        lines = services(12, " meta=large=" + 800 * "x")
        self.assertIn("full for this member", self.reload(agent, *lines)[1]["error"])
        self.assertEqual(self.reload(agent, *lines[:6])[0], 200)


class NeedsRestart(Case):
    """The settings have the addresses and paths, so that a reload can change them."""

    def setUp(self):
        super().setUp()
        del os.environ["SELKIE_SOCKET"]  # it would override the settings; the fixture restores the environment
        self.running = self.folder / "running"
        self.base = ["bind 127.0.0.1:0", f"socket {self.running}.sock", f"snapshot {self.running}"]

    def launch(self, name, *lines, **environment):
        """Agents.start would override the address and the socket with flags."""
        config = self.folder / f"{name}.conf"
        config.write_text("\n".join(lines))
        agent = Agent(self.folder, name, "--config", config, has_defaults=False, environment=environment)
        self.agents.all.append(agent)
        until(lambda: agent.process.poll() is not None or agent.is_listening(), agent)
        return agent

    def change(self, agent, *lines):
        (self.folder / "running.conf").write_text("\n".join([*self.base, *lines]))
        return request(agent, "POST", "reload", {})

    def assert_neither_valid_nor_starting(self, lines, message):
        next_agent = self.launch("next", "bind 127.0.0.1:0", f"socket {self.folder}/next.sock", *lines)
        self.assertEqual(next_agent.process.poll(), 1)
        code, _, err = _selkie.run("validate", self.folder / "next.conf")
        self.assertEqual(code, 1, err)
        self.assertIn(message, err)

    def test_a_reload_refuses_what_validate_and_a_start_refuse(self):
        agent = self.launch("running", *self.base)
        folder, text, address = self.folder, self.folder / "text", _loopback.free_address()
        text.write_text("This is neither a store nor a socket.\n")
        for lines, message in (
            (["bind 0.0.0.0:0"], "there is no key"),
            (["advertise [::1]:7946"], "listens on IPv4 only"),
            ([f"http {address}", f"consul-api {address}"], "--http already uses this port"),
            ([f"http {address}", f"dns {address}"], "--http already uses this port"),
            ([f"bind {address}", f"dns {address}"], "--bind already uses this port"),
            ([f"client-socket {folder}/c", f"client-socket {folder}//c"], "another client socket"),
            ([f"socket {folder}/s", f"client-socket {folder}/s"], "the control socket"),
            ([f"socket {folder}/s", f"kv-file {folder}/s"], "is also the socket"),
            ([f"kv-file {folder}"], "a regular file is expected"),
            ([f"snapshot {folder}"], "a regular file is expected"),
            ([f"revocations-file {folder}"], "a regular file is expected"),
            ([f"kv-file {text}"], "not the file of a key-value store"),
            ([f"socket {text}"], "not a socket"),
            ([f"client-socket {text}"], "not a socket"),
        ):
            with self.subTest(lines):
                self.assert_neither_valid_nor_starting(lines, message)
                status, answer = self.change(agent, "service web:80", *lines)
                self.assertEqual((status, instances(agent)), (400, {}), answer)
                self.assertIn(message, answer["error"])

    def test_a_reload_only_warns_of_what_the_machine_may_have_at_the_next_start(self):
        agent = self.launch("running", *self.base)
        for lines, message in (
            (["http 192.0.2.1:9000"], "--http 192.0.2.1:9000"),
            (["bind 192.0.2.1:7946", "trusted-network"], "--bind 192.0.2.1:7946"),
            ([f"client-socket {self.folder}/c group=no-such-group"], "there is no group"),
        ):
            with self.subTest(lines):
                self.assert_neither_valid_nor_starting(lines, message)
                status, answer = self.change(agent, *lines)
                self.assertEqual(status, 200, answer)
                self.assertRegex(str(answer.get("warnings")), f"{message}.*The next start may fail")

    def test_a_reload_warns_of_the_missing_directory_of_a_socket(self):
        agent = self.launch("running", *self.base)
        for setting in ("socket", "client-socket"):
            status, answer = self.change(agent, f"{setting} {self.folder}/missing/s")
            self.assertEqual(status, 200, answer)
            self.assertIn("must exist", str(answer.get("warnings")))

    def test_what_the_agent_holds_is_no_obstacle(self):
        self.base += [f"kv-file {self.folder}/kv", f"client-socket {self.folder}/c"]
        self.base += [f"{setting} {_loopback.free_address()}" for setting in ("http", "dns", "consul-api")]
        agent = self.launch("running", *self.base)
        self.base[0] = f"bind {agent.address}"
        self.assertEqual(self.change(agent), (200, {"waiting_for_restart": ["bind"], "warnings": []}))

    def test_the_agent_keeps_its_lock_if_the_next_store_has_that_path(self):
        agent = self.launch("running", *self.base)
        self.assertEqual(self.change(agent, f"kv-file {self.running}.lock")[0], 200)
        with open(f"{self.running}.lock", "a") as lock:
            self.assertRaises(OSError, fcntl.lockf, lock, fcntl.LOCK_EX | fcntl.LOCK_NB)

    def test_a_client_socket_may_take_over_the_path_of_the_control_socket_under_systemd(self):
        agent = self.launch("running", *self.base, RUNTIME_DIRECTORY=str(self.folder))
        self.assertTrue((self.folder / "agent.sock").is_symlink())
        status, answer = self.change(agent, f"socket {self.folder}/s", f"client-socket {agent.socket}")
        self.assertEqual(status, 200, answer)

    def test_other_reloads_do_not_check_the_paths(self):
        self.base.append(f"client-socket {self.folder}/c")
        agent = self.launch("running", *self.base)
        (self.folder / "c").unlink()
        (self.folder / "c").touch()
        self.assertEqual(self.change(agent, "service web:80"), (200, {"waiting_for_restart": [], "warnings": []}))


class Room(Case):
    def test_an_instance_comes_before_tags_that_use_the_room_for_maintenance(self):
        pad = "tag pad=" + 900 * "p"
        self.write(pad)
        agent = self.agents.start(*self.flags, "--kv", "off", "--name", "a")
        result = self.reload(agent, pad, "service web:80 weight=2")
        self.assertEqual(result, (200, {"waiting_for_restart": [], "warnings": []}))
        self.assertEqual(instances(agent), {"web:80": "passing"})
        self.assertIn("pad", agent.json("members")["members"][0]["tags"])

    def test_the_service_of_an_election_gets_an_entry_in_any_order(self):
        self.write(*services(70), DATABASE)
        agent = self.agents.start(*self.flags)
        self.assertEqual(self.reload(agent, *services(70), DATABASE, ELECTION)[0], 200)
        until(lambda: leads(agent), agent)
        self.assertEqual(len(instances(self.restart(agent))), 71)

    def test_the_registered_service_of_an_election_returns_after_a_restart(self):
        self.write(ELECTION)
        agent = self.agents.start(*self.flags)
        self.register(agent, "postgres-main:5432", id="pg")
        for number in range(60):
            self.register(agent, f"app-number-{number}:1", more=True)
        self.assertIn("pg", instances(self.restart(agent)))

    def test_the_newest_registrations_make_way_for_the_settings(self):
        agent = self.agents.start(*self.flags, "--kv", "off")
        for number in range(10):
            self.register(agent, f"{50 * 'r'}{number}:1")
        before = instances(agent)
        status, answer = self.reload(agent, *services(20), *TAGS)
        self.assertEqual(status, 200, answer)
        reloaded = instances(agent)
        kept = sorted(set(reloaded) & set(before))
        self.assertEqual((len(reloaded) - len(kept), len(answer["warnings"])), (20, 10 - len(kept)))
        self.assertEqual(kept, sorted(before)[: len(kept)])
        agent = self.restart(agent, "--kv", "off")
        self.assertEqual(instances(agent), reloaded)
        self.reload(agent)
        self.assertEqual(instances(agent), before)

    def test_an_election_that_waits_for_the_room_of_another_evicts_nothing(self):
        handler, gate = self.folder / "handler", self.folder / "gate"
        handler.write_text(f'#!/bin/sh\nwhile [ "$SELKIE_IS_LEADER" = no ] && [ -e {gate} ]; do sleep 0.1; done\n')
        handler.chmod(0o755)
        old, new, common = 63 * "a", 63 * "b", ("kv off", f"on leader:*={handler}")
        self.write(*common, "tag pad=" + 700 * "p", f"election {old} quorum=1")
        agent = self.agents.start(*self.flags, "--name", "a")
        self.register(agent, "web:80")
        until(lambda: leads(agent, old), agent)
        gate.touch()
        self.assertEqual(self.reload(agent, *common, "tag pad=" + 850 * "p", f"election {new} quorum=1")[0], 200)
        until(lambda: "Retrying" in agent.text(), agent)
        gate.unlink()
        until(lambda: leads(agent, new), agent)
        self.assertEqual(instances(agent), {"web:80": "passing"})

    def test_a_reload_refuses_what_the_next_start_would_refuse(self):
        agent = self.agents.start(*self.flags)
        status, answer = self.reload(agent, "kv off", *services(100))
        self.assertEqual(status, 400, answer)
        self.assertIn("does not fit", answer["error"])


class Watched(Case):
    def test_another_agent_sees_nothing_of_200_refused_reloads(self):
        revoked = self.authority.text("web")
        settings = [DATABASE, ELECTION, "service web:80", "service web:81 id=second", "tag role=web"]
        self.write(*settings)
        agent = self.start("web", "all", *self.flags)
        self.register(agent, "api:1")
        self.succeed(agent.run("tags", "set", "added=1"))
        watcher = self.start("watcher", join=agent)
        self.succeed(self.authority.revoke(agent, "web", "--keep", "latest"))
        credential = self.folder / "web.credential"
        current = credential.read_text()
        large = [f"tag t{number}={240 * 'x'}" for number in range(4)]
        taken = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        taken.bind(("127.0.0.1", 0))
        refused = [
            (current, ["service new:1", *large]),
            (current, [*settings[:2], "service web:82", *large]),
            (current, ["service a:1", "service a:127.0.0.1:1", "tag role=other"]),
            (current, ["service new:1", "join 127.0.0.1:no-port", "tag role=other"]),
            (current, ["service new:1", *(f"election {60 * 'e'}{n} quorum=2 service={60 * 's'}" for n in range(8))]),
            (revoked, ["service new:1"]),
            (self.authority.text("web", "service:new,store-read,tag:*,vote:*"), ["service new:1"]),  # api is registered
            (self.authority.text("web", "service:*,store-read,tag:*"), ["service new:1"]),  # it leads db
            (self.authority.text("web", "service:*,store-read,vote:*"), ["service new:1"]),  # it has the tag `added`
            (current, ["service new:1", f"dns 127.0.0.1:{taken.getsockname()[1]}"]),
        ]

        def settle(mark):
            """Member data arrives in order, so the watcher has seen all that came before the mark."""
            self.succeed(agent.run("tags", "set", f"mark={mark}"))
            until(lambda: f'"mark": "{mark}"' in json.dumps(history(watcher)[-1:]), watcher)
            return history(watcher)

        until(lambda: request(watcher, "GET", "leader?election=db")[1].get("leader"), watcher)
        until(lambda: len(instances(watcher)) == 4, watcher)
        before = settle("first")
        for text, lines in itertools.islice(itertools.cycle(refused), 200):
            write_secret(credential, text)
            status, answer = self.reload(agent, *lines)
            self.assertIn(status, (400, 403), (lines, answer))
        self.assertEqual([each["kind"] for each in settle("second")[len(before) :]], ["member-update"])

    def test_an_instance_that_reloads_keep_is_in_every_dns_answer(self):
        kept = "service kept:80", "service recorded:80 id=one"
        self.write(*kept)
        agent = self.agents.start(*self.flags, "--dns", "127.0.0.1:0")
        watcher = self.agents.start("--dns", "127.0.0.1:0", join=agent)
        addresses = [each.json("info")["dns"][0] for each in (agent, watcher)]
        questions = list(itertools.product(addresses, ("kept.service.selkie", "recorded.service.selkie")))
        until(lambda: all(_dns.ask(*question) == ("NOERROR", 1) for question in questions), watcher)
        answers, has_ended = set(), threading.Event()

        def ask_steadily():
            while not has_ended.is_set():
                answers.update((question, _dns.ask(*question)) for question in questions)

        asking = threading.Thread(target=ask_steadily)
        asking.start()
        try:
            generator = random.Random(1)
            for _ in range(40):
                lines = [*kept, *services(generator.randrange(130)), *TAGS[: generator.randrange(10)]]
                generator.shuffle(lines)
                self.assertEqual(self.reload(agent, *lines)[0], 200)
        finally:
            has_ended.set()
            asking.join()
        self.assertEqual(answers, {(question, ("NOERROR", 1)) for question in questions})


if __name__ == "__main__":
    unittest.main()
