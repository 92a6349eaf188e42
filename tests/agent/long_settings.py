"""Where the settings of the agent come from, what can change while it runs, and what it tells systemd."""

import http.server
import json
import re
import signal
import socket
import socketserver
import threading
import unittest

import _agents
import _loopback
from _agents import _selkie, until
from _credentials import Authority


class Settings(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.config = self.agents.folder / "agent.conf"

    def reload(self, agent, mark):
        """Send SIGHUP, and wait until the log says this."""
        before = agent.text().count(mark)
        agent.signal(signal.SIGHUP)
        until(lambda: agent.text().count(mark) > before, agent)

    def test_flags_win_over_variables_and_these_over_the_file(self):
        self.config.write_text("# for all\nname = from-file\ntag a=file\ntag b=file\ntag c=file\nlog-level warning\n")
        environment = {"SELKIE_NAME": "from-environment", "SELKIE_TAG": "b=environment,c=environment"}
        agent = self.agents.start("--config", self.config, "--tag", "c=flag", environment=environment)
        info = agent.json("info")
        self.assertEqual(info["name"], "from-environment")
        self.assertEqual(info["tags"], {"a": "file", "b": "environment", "c": "flag"})
        self.assertNotIn(" info ", agent.text())
        other = self.agents.start("--config", self.config, "--name", "from-flag", environment=environment)
        self.assertEqual(other.json("info")["name"], "from-flag")

    def test_services_checks_and_handlers_have_no_limit_on_their_text(self):
        def write(count):
            lines = []
            for n in range(count):
                rule = f"traefik.http.routers.shop{n}.rule=Host(`shop{n}.example.com`)"
                lines.append(f'service shop{n}:{8000 + n} id=shop-{n} tag=traefik.enable=true tag="{rule}"')
                lines.append(f"check shop{n}:{8000 + n}=every=1h http://127.0.0.1:1/{100 * 'x'}")
                lines.append(f"on event:deploy-{n}=true {100 * 'x'}")
            self.config.write_text("\n".join(lines))

        write(300)
        agent = self.agents.start("--config", self.config)
        write(400)
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(len(agent.json("info")["handlers"]), 400)
        services = _agents.request(agent, "GET", "services")[1]["services"]
        self.assertEqual([len(service["checks"]) for service in services], 400 * [1])

    def test_a_mistake_in_the_file_is_named_with_its_line(self):
        self.config.write_text("name web\nbnid 127.0.0.1\n")
        code, _, err = _selkie.run("agent", "--config", self.config)
        self.assertEqual(code, 2)
        self.assertIn('agent.conf:2: unknown setting "bnid": did you mean bind?', err)
        code, _, err = _selkie.run("agent", env={"SELKIE_LOG_LEVEL": "loud"})
        self.assertEqual((code, err.split(":")[1]), (2, " SELKIE_LOG_LEVEL"))

    def test_the_datagram_size_is_checked_and_needs_a_restart(self):
        self.config.write_text("max-datagram-size 500\n")
        agent = self.agents.start("--config", self.config)
        self.assertRegex(agent.text(), r"limits the name, tags and services of this member to 3\d\d bytes")
        self.config.write_text("max-datagram-size 1400\n")
        self.assertEqual(agent.json("reload"), {"waiting_for_restart": ["max-datagram-size"], "warnings": []})
        credential = f"credential {Authority(self.agents.folder).issue('one')}"
        for settings, error in (
            ("499", "from 500 to 1400"),
            ("1401", "from 500 to 1400"),
            (f"799\n{credential}", "799 is too small for a credential"),
            (f"800\n{credential}", "500 is too small for a credential"),
        ):
            self.config.write_text(f"max-datagram-size {settings}\n")
            self.assertIn(error, agent.run("reload")[2])

    def test_the_time_until_other_members_fail(self):
        self.config.write_text("failed-after 7s\n")
        agent = self.agents.start("--config", self.config)
        self.assertEqual(agent.json("info")["failed_after_s"], 7)
        self.config.write_text("failed-after 8s\n")
        self.assertEqual(agent.json("reload"), {"waiting_for_restart": ["failed-after"], "warnings": []})
        self.config.write_text("failed-after 999ms\n")
        limit = "--failed-after 999ms is too short: at least 1s is expected with this profile"
        self.assertIn(limit, agent.run("reload")[2])
        code, _, err = _selkie.run("agent", "--failed-after", "1s", "--profile", "wan")
        self.assertEqual(code, 2)
        self.assertIn("--failed-after 1s is too short: at least 2s is expected with this profile", err)
        for time in ("0", "2h"):
            code, _, err = _selkie.run("agent", "--failed-after", time)
            self.assertEqual(code, 2)
            self.assertIn(f"--failed-after {time}: {time} is out of range: 250ms to 3600s is expected", err)

    def test_how_often_propagation_is_measured(self):
        self.config.write_text("name one\n")
        agent = self.agents.start("--config", self.config)
        propagation = agent.json("info")["propagation"]
        self.assertEqual((propagation["every_s"], propagation["latest"]), (60, None))
        self.assertIsNone(self.agents.start("--propagation-every", "0").json("info")["propagation"]["every_s"])
        self.config.write_text("name one\npropagation-every 5m\n")
        self.assertEqual(agent.json("reload"), {"waiting_for_restart": ["propagation-every"], "warnings": []})
        self.config.write_text("propagation-every 100ms\n")
        limit = "--propagation-every 100ms is too short: at least 1s is expected, or 0 for never"
        self.assertIn(limit, agent.run("reload")[2])

    def test_a_reload_reports_each_setting_that_needs_a_restart(self):
        self.config.write_text("name one\n")
        agent = self.agents.start("--config", self.config)
        self.config.write_text("name one\nreplay yes\n")
        for _ in range(2):  # the running value is kept, so the second reload reports it again
            self.assertEqual(agent.json("reload"), {"waiting_for_restart": ["replay"], "warnings": []})
        self.config.write_text("name two\nreplay yes\ncluster other\nlog-level warning\n")
        self.assertCountEqual(agent.json("reload")["waiting_for_restart"], ["name", "replay", "cluster"])

    def test_sighup_changes_tags_seeds_and_the_log(self):
        seed = self.agents.start("--name", "seed")
        self.config.write_text("name one\ntag role=web\ntag old=1\n")
        agent = self.agents.start("--config", self.config)
        agent.run("tags", "set", "by=hand")
        self.config.write_text(f"name two\ntag role=db\nlog-format json\njoin {seed.address}\n")
        self.reload(agent, "reloaded the settings")
        self.assertEqual(agent.json("info")["tags"], {"role": "db", "by": "hand"})
        self.assertIn("name changed: restart the agent to apply it", agent.text())
        self.assertIn("level", json.loads(agent.text().splitlines()[-1]))
        until(lambda: len(agent.members()) == 2, agent)

    def test_the_state_follows_a_new_path_of_the_snapshot_if_its_files_are_moved(self):
        old, new = self.agents.folder / "old", self.agents.folder / "new"
        self.config.write_text(f"snapshot {old}\n")
        agent = self.agents.start("--config", self.config)
        self.assertEqual(agent.run("register", "web:80")[0], 0)
        self.assertEqual(agent.run("reload"), (0, "", ""))
        self.config.write_text(f"snapshot {new}\n")
        self.assertIn(f"move the files {old}* to the new path", agent.run("reload")[2])

        agent.process.terminate()
        agent.exit_code()
        for path in list(self.agents.folder.glob("old*")):
            path.rename(f"{new}{path.suffix}")
        self.agents.start("--config", self.config).until_prints("web", "services")

    def test_the_store_follows_a_new_path_if_its_file_is_moved(self):
        old, new = self.agents.folder / "old", self.agents.folder / "new"
        self.config.write_text(f"kv-file {old}\n")
        agent = self.agents.start("--config", self.config)
        self.assertEqual(agent.run("kv", "set", "color", "blue")[0], 0)
        self.assertEqual(agent.run("reload"), (0, "", ""))
        self.config.write_text(f"kv-file {new}\n")
        self.assertIn(f"move the file {old} to the new path", agent.run("reload")[2])

        agent.process.terminate()
        agent.exit_code()
        old.rename(new)
        self.agents.start("--config", self.config).until_prints("blue", "kv", "list")

    def test_a_reload_warns_that_a_new_cluster_name_takes_the_agent_out(self):
        self.config.write_text("cluster prod\n")
        agent = self.agents.start("--config", self.config)
        self.config.write_text("cluster staging\n")
        self.assertIn("takes this agent out of the cluster prod", agent.run("reload")[2])

    def test_a_reload_takes_all_settings_or_none(self):
        seed = self.agents.start("--name", "seed")
        key = self.agents.folder / "cluster.key"
        key.write_text(_selkie.run("keygen")[1])
        good = f"name one\ntag role=web\nkey {key}\njoin {seed.address}\nlog-level warning\n"
        self.config.write_text(good)
        agent = self.agents.start("--config", self.config, "--kv", "off")  # a store's state would change the view
        agent.run("tags", "set", "role=hand", "by=hand")

        def in_use():
            info = agent.json("info")
            return info["tags"], info["encrypted"], [seed["seed"] for seed in info["seeds"]], info["view"]

        before = in_use()
        for line, complaint in (
            ("bnid 127.0.0.1", 'agent.conf:6: unknown setting "bnid": did you mean bind?'),
            ("tag large=" + 980 * "x", "bytes: the limit is 1,000"),
            ("join " + ",".join(f"h{i}" for i in range(64)), "too many seeds: there are 65, and the limit is 64"),
            ("key /nonexistent", "--key takes a file"),
            ("advertise host.example", '"host.example" is not an address'),  # it would not start again
            ("http 127.0.0.1:x", '"127.0.0.1:x" is not an address'),
        ):
            with self.subTest(line=line[:20]):
                self.config.write_text(good.replace("warning", "info").replace("=web", "=db") + f"{line}\n")
                refusals = agent.text().count("reload failed, keeping the current settings: ")
                code, out, err = agent.run("reload")
                self.assertEqual((code, out), (1, ""))
                self.assertIn(complaint, err)
                self.assertEqual(in_use(), before)
                self.assertEqual(agent.text().count("keeping the current settings: "), refusals + 1)
        self.assertNotIn(" info ", agent.text())
        self.config.write_text(good.replace("name one", "name two").replace("=web", "=db"))
        waiting = "name changed: restart the agent to apply it\n"
        self.assertEqual(agent.run("reload"), (0, waiting, ""))
        self.assertEqual(agent.json("reload"), {"waiting_for_restart": ["name"], "warnings": []})
        self.assertEqual(agent.json("tags"), {"role": "db", "by": "hand"})

    def refused(self, *command, status=404, version="0.3.0"):
        """Exit code and outputs of a command at an agent that refuses what it asks for, in unknown words."""

        class OldAgent(http.server.BaseHTTPRequestHandler):
            def answer(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                is_info = self.path == "/v1/agent"
                body = json.dumps({"version": version} if is_info else {"error": "nein"}).encode()
                head = b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n" % (200 if is_info else status, len(body))
                self.wfile.write(head + body)

            do_GET = do_POST = do_OPTIONS = answer

        path = self.agents.folder / "old.sock"
        path.unlink(missing_ok=True)
        with socketserver.UnixStreamServer(str(path), OldAgent) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            try:
                return _selkie.run(*command, "--socket", path)
            finally:
                server.shutdown()

    def test_a_refused_field_points_to_the_version_only_if_the_agent_is_older(self):
        self.assertIn("nein; the agent is older than this command", self.refused("reload", status=400)[2])
        self.assertIn("is older", self.refused("reload", status=400, version="0.9.12")[2])  # as text, it is later
        for version in _selkie.run("version")[1].split()[1], "0.100.0", "1.0.0":
            self.assertEqual(self.refused("reload", status=400, version=version), (1, "", "selkie reload: nein\n"))

    def test_an_agent_of_an_earlier_version_is_named(self):
        code, out, err = self.refused("reload")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("the agent is older than this command", err)
        code, out, err = self.refused("stats", "--prometheus")
        self.assertEqual((code, out), (1, ""))  # a file of metrics must not get the complaint
        self.assertIn("the agent is older than this command", err)
        for command in ("services", "leader db", "monitor", "status"):
            self.assertIn("the agent is older than this command", self.refused(*command.split())[2])

    def test_sighup_forgets_hosts_that_were_only_joined_by_hand(self):
        agent = self.agents.start()
        sockets = [self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)) for _ in range(65)]
        for silent in sockets:
            silent.bind(("127.0.0.1", 0))
        *hosts, last = ("127.0.0.1:%d" % silent.getsockname()[1] for silent in sockets)
        self.assertEqual(agent.run("join", "--wait", "0", *hosts)[0], 0)
        self.assertIn("too many seeds", agent.run("join", "--wait", "0", last)[2])
        self.reload(agent, "reloaded the settings")
        self.assertEqual(agent.run("join", "--wait", "0", last)[0], 0)

    def test_keys_change_without_a_restart(self):
        keys = [_selkie.run("keygen")[1] for _ in range(2)]
        path = self.agents.folder / "cluster.key"
        path.write_text(keys[0])
        path.chmod(0o600)
        first = self.agents.start("--key", path)
        second = self.agents.start("--key", path, join=first)
        until(lambda: len(first.members()) == 2, first)
        for text in (keys[0] + keys[1], keys[1] + keys[0], keys[1]):  # add the new one, use it, remove the old one
            path.write_text(text)
            for agent in (first, second):
                self.reload(agent, "reloaded the settings")
        third = self.agents.start("--key", path, join=first)
        everybody = {agent.address: "alive" for agent in (first, second, third)}
        for agent in (first, second, third):
            until(lambda: agent.members() == everybody, agent)
        self.assertNotIn("none of the keys", first.text() + second.text())
        path.write_text("")
        self.reload(first, "there is no key in it")

    def test_as_many_keys_as_possible_change_at_once(self):
        path = self.agents.folder / "cluster.key"
        path.write_text("".join(_selkie.run("keygen")[1] for _ in range(8)))
        agent = self.agents.start("--key", path)
        before = agent.json("keys")[0]["keys"]
        path.write_text("".join(_selkie.run("keygen")[1] for _ in range(8)))
        self.assertEqual(agent.run("reload"), (0, "", ""))
        self.assertEqual(len(set(agent.json("keys")[0]["keys"]) - set(before)), 8)

    def test_systemd_is_notified_of_readiness_and_stopping(self):
        path = self.agents.folder / "notify"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
            notify.bind(str(path))
            notify.settimeout(_agents.DEADLINE)
            agent = self.agents.start(environment={"NOTIFY_SOCKET": str(path)})
            self.assertEqual(notify.recv(100), b"READY=1")
            agent.run("leave")
            self.assertEqual(notify.recv(100), b"STOPPING=1")

    def test_lines_have_a_priority_if_the_journal_of_systemd_reads_them(self):
        log = self.agents.folder / "one.log"
        log.touch()
        stream = {"JOURNAL_STREAM": f"{log.stat().st_dev}:{log.stat().st_ino}"}
        agent = self.agents.start("--name", "one", "--on", "event=/nonexistent", name="one", environment=stream)
        agent.run("event", "x")
        until(lambda: " warning " in agent.text() or " error " in agent.text(), agent)
        for level, priority in (("error", 3), ("warning", 4), ("info", 6)):
            for line in re.findall(rf"(?m)^(.*)\d{{4}}-\S+ {level} ", agent.text()):
                self.assertEqual(line, f"<{priority}>")
        other = self.agents.start(environment=stream)
        self.assertNotIn("<6>", other.text())

    def test_the_socket_and_snapshot_are_in_systemd_directories(self):
        run, state = self.agents.folder / "run", self.agents.folder / "state"
        environment = {"RUNTIME_DIRECTORY": f"{run}:/nonexistent", "STATE_DIRECTORY": str(state)}
        for folder in (run, state):
            folder.mkdir()
        command = [_selkie.SELKIE, "agent", "--bind", "127.0.0.1:0"]
        agent = _selkie.subprocess.Popen(command, env=environment, stdout=_selkie.subprocess.DEVNULL)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)
        until(lambda: _selkie.run("leave", "--socket", run / "agent.sock")[0] != 4)
        self.assertEqual(agent.wait(_agents.DEADLINE), 0)
        self.assertTrue((state / "snapshot").exists())

    def test_the_link_to_the_socket_follows_a_change_of_the_setting(self):
        """The runtime directory outlasts the agent, also one that was killed."""
        (run := self.agents.folder / "run").mkdir()
        environment = {"RUNTIME_DIRECTORY": str(run)}
        for name, is_killed in (("first", True), ("second", False)):
            agent = self.agents.start("--name", name, name=name, environment=environment)
            self.assertIn(name, _selkie.run("info", "--socket", run / "agent.sock")[1])
            agent.process.kill() if is_killed else agent.process.terminate()
            agent.exit_code()
        self.assertEqual(list(run.iterdir()), [])

    def test_the_link_replaces_the_socket_of_an_agent_that_was_killed(self):
        (run := self.agents.folder / "run").mkdir()
        with socket.socket(socket.AF_UNIX) as dead:
            dead.bind(str(run / "agent.sock"))
        self.agents.start("--name", "next", environment={"RUNTIME_DIRECTORY": str(run)})
        self.assertIn("next", _selkie.run("info", "--socket", run / "agent.sock")[1])

    def test_a_file_overrides_the_paths_of_the_container_image(self):
        folder = self.agents.folder
        variables = re.findall(r'"([A-Z_]+)=/var/lib/selkie([^"]*)"', (_selkie.SOURCE / "scripts/image").read_text())
        environment = {name: f"{folder}/image{rest}" for name, rest in variables}
        (folder / "image").mkdir()
        (folder / "own.conf").write_text(f"snapshot {folder}/snapshot\nkv-file {folder}/kv\n")
        for directory, flags in ((folder, ("--config", folder / "own.conf")), (folder / "image", ())):
            self.assertEqual(list((folder / "image").iterdir()), [])
            agent = self.agents.start(*flags, environment=environment)
            agent.signal(signal.SIGTERM)
            agent.exit_code()
            self.assertTrue((directory / "snapshot").exists() and (directory / "kv").exists())

    def test_each_line_of_the_log_has_its_time_in_milliseconds(self):
        agent = self.agents.start()
        self.assertRegex(agent.text(), r"(?m)^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z info +\S+ runs at 127\.[\d.:]+$")
        structured = self.agents.start("--log-format", "json")
        for line in structured.text().splitlines():  # nothing else is in it
            self.assertRegex(json.loads(line)["time"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")

    def test_the_agent_prints_a_command_that_joins_it(self):
        key = self.agents.folder / "key of 'us'"
        key.write_text(_selkie.run("keygen")[1])
        self.join_with_printed_command(self.agents.start("--key", key, "--cluster", "a b"))

    def test_the_printed_command_also_joins_an_agent_with_ipv6(self):
        if not _loopback.has_ipv6():
            self.skipTest("no IPv6 here")
        self.join_with_printed_command(self.agents.start(bind="[::1]:0"))

    def join_with_printed_command(self, first):
        command = next(line for line in first.text().splitlines() if line.startswith("    selkie agent"))
        path = self.agents.folder / "second.sock"
        with open(self.agents.folder / "second.log", "w") as log:
            second = _selkie.subprocess.Popen(
                ["sh", "-c", "exec " + command.replace("/tmp/second.sock", str(path))],
                env={"PATH": str(_selkie.BUILD)} | _selkie.sanitizer_options(),
                executable="/bin/sh",
                stdout=log,
                stderr=log,
            )
        self.addCleanup(second.wait)
        self.addCleanup(second.kill)
        until(lambda: list(first.members().values()) == ["alive", "alive"], first)
        self.assertEqual(first.run("wait", "--members", 2)[0], 0)
        names = [member["name"] for member in first.json("members")["members"]]
        self.assertNotEqual(*names)


if __name__ == "__main__":
    unittest.main()
