"""Several configuration files, directories of them, settings that override each other, and `selkie validate`."""

import os
import re
import socket
import subprocess
import unittest

import _agents
import _loopback
import _manual
from _agents import _selkie, until


class Files(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        self.directory = self.folder / "conf.d"
        self.directory.mkdir()

    def write(self, name, *lines):
        (self.folder / name).write_text("".join(f"{line}\n" for line in lines))
        return self.folder / name

    def validate(self, *arguments, **options):
        code, out, err = _selkie.run("validate", *arguments, **options)
        self.assertEqual(out, "the settings are valid\n" if code == 0 else "", err)
        return code, err.replace(f"{self.folder}/", "").replace("selkie validate: ", "")


class Sources(Files):
    def test_all_files_are_read_in_order(self):
        main = self.write("agent.conf", "name main", "tag a=main", "tag b=main", "service web:80")
        for name in ("9", "a", "10", "B"):  # by bytes, whatever the locale
            self.write(f"conf.d/{name}.conf", f"tag last={name}", f"tag from-{name}=1")
        self.write("conf.d/db.conf", "service db:5432", "tag b=db", "name db")
        self.write("conf.d/empty.conf")
        agent = self.agents.start("--config", main, "--config", self.directory)
        info = agent.json("info")
        self.assertEqual((info["name"], len(info["tags"])), ("db", 7))
        self.assertEqual([info["tags"][key] for key in ("a", "b", "last")], ["main", "db", "a"])
        self.assertEqual(re.findall(r"tag last is overridden by \S+/(\w+).conf:1", agent.text()), ["9", "B", "a"])
        self.assertIn("conf.d/empty.conf is empty", agent.text())
        self.assertRegex(agent.run("services")[1], r"(?s)db.*web")

    def test_other_members_see_nothing_of_a_reload_that_is_refused(self):
        self.write("conf.d/web.conf", "service old:80")
        agent = self.agents.start("--config", self.directory)
        other = self.agents.start(join=agent)
        self.assertEqual(agent.run("register", "taken:80")[0], 0)
        other.until_prints("taken", "services")
        self.write("conf.d/web.conf", "service new:80", "service taken:80", "service new:127.0.0.1:80")
        self.assertIn("exists already as new:80", agent.run("reload")[2])
        self.assertEqual(agent.run("register", "last:80")[0], 0)
        other.until_prints("last", "services")
        self.assertEqual(re.findall(r"service (?:old|new):80 \w+", other.text()), ["service old:80 passing"])
        self.assertEqual(re.findall(r"service taken:80 \w+", other.text()), ["service taken:80 passing"])

    def test_a_reload_sees_added_and_removed_files(self):
        old = self.write("conf.d/old.conf", "tag old=1")
        agent = self.agents.start("--config", self.directory)
        old.rename(self.directory / "old.conf.disabled")
        self.write("conf.d/new.conf", "tag new=1")
        skipped = f"{self.directory}/old.conf.disabled is skipped: only files named *.conf are read"
        self.assertEqual(agent.run("reload"), (0, "", f"selkie reload: warning: {skipped}\n"))
        self.assertIn(skipped, agent.text())
        self.assertEqual(agent.json("tags"), {"new": "1"})
        self.write("conf.d/wrong.conf", "", "tga a=1")
        self.assertIn("conf.d/wrong.conf:2: unknown setting", agent.run("reload")[2])

    def test_other_entries_of_a_directory_are_reported_and_not_read(self):
        for name in ("web.cfg", "web.conf~", ".web.conf.swp", ".hidden.conf"):
            self.write(f"conf.d/{name}", "nonsense")
        (self.directory / "sub.conf").mkdir()
        os.mkfifo(self.directory / "pipe.conf")
        code, err = self.validate(self.directory, timeout=_agents.DEADLINE)
        self.assertEqual(code, 0)
        self.assertEqual(re.findall(r"conf.d/(\S+) is skipped", err), ["pipe.conf", "sub.conf", "web.cfg", "web.conf~"])
        (self.directory / "link.conf").symlink_to("gone")
        self.assertIn("conf.d/link.conf: No such file", self.validate(self.directory)[1])

    def test_a_file_that_is_named_twice_is_read_once(self):
        path = self.write("conf.d/a.conf", "name a", "name b")
        self.assertEqual(self.validate(path, self.directory, path)[1].count("overridden"), 1)

    def test_each_overridden_value_is_reported_without_the_value(self):
        lines = ["check-every 1s", "tag a=1", "tag b = 1", "name x", "on event=true secret", "cluster same"]
        path = self.write("a.conf", *lines, "check-every 2s", "tag a=2", "cluster same", "dns :0", "dns :5353")
        flags = ["--on", "query=true", "--profile", "lan", "--profile", "wan"]
        code, err = self.validate(path, *flags, env={**os.environ, "SELKIE_NAME": "y", "SELKIE_TAG": "c=1,b=2"})
        self.assertEqual(code, 0)
        self.assertEqual(
            err.splitlines(),
            [
                "warning: a.conf:1: check-every is overridden by a.conf:7",
                "warning: a.conf:2: tag a is overridden by a.conf:8",
                "info: a.conf:4: name is overridden by SELKIE_NAME",
                "info: a.conf:3: tag b is overridden by SELKIE_TAG",
                "info: a.conf:5: on is overridden by the flag --on",
                "warning: --profile is overridden by a later --profile",
            ],
        )

    def test_a_command_reports_a_flag_that_is_overridden(self):
        agent = self.agents.start()
        code, _, err = agent.run("wait", "--members", "2", "--members", "1")
        self.assertEqual((code, err), (0, "selkie wait: warning: --members is overridden by a later --members\n"))

    def test_a_seed_that_is_given_twice_counts_once(self):
        seed = self.agents.start().address
        path = self.write("a.conf", f"join {seed}, {seed}", "join exec:true", f"join {seed}", "join exec:true")
        metrics = self.agents.start("--config", path).run("stats", "--prometheus")[1]
        self.assertEqual(re.findall(r'(?m)^selkie_seed_silent_seconds\{seed="(.*)"', metrics), [seed, "exec:true"])

    def test_a_reload_refuses_a_new_program_that_cannot_run(self):
        path = self.write("a.conf", "on event=/missing/old")
        agent = self.agents.start("--config", path)
        self.write("a.conf", "on event=/missing/old", "tag a=1", "on query=/missing/new --token secret")
        problem = "cannot run: no such file or directory\n"
        self.assertEqual(agent.run("reload"), (1, "", f"selkie reload: {path}:3: the handler /missing/new {problem}"))
        self.assertEqual(agent.json("tags"), {})
        self.write("a.conf", "on event=/missing/old", "tag a=1")
        warning = f"selkie reload: warning: {path}:1: the handler /missing/old {problem}"
        self.assertEqual(agent.run("reload"), (0, "", warning))
        self.assertEqual(agent.json("tags"), {"a": "1"})

    def test_the_help_lists_the_settings_of_the_agent(self):
        settings = re.findall(r"(?m)^  ([a-z-]+)", _selkie.run("help", "settings")[1])
        flags = re.findall(r"(?m)^  --([a-z-]+)", _selkie.run("help", "agent")[1])
        self.assertEqual([*settings, "config", "help"], flags)


class Text(Files):
    def test_the_values_of_the_manual_arrive_as_they_are_typed(self):
        path = self.write("a.conf", _manual.block("docs/configuration.md", "tag team=Online Shop"))
        agent = self.agents.start("--config", path)
        self.assertEqual(agent.json("tags"), {"team": "Online Shop", "irc": "#ops"})
        meta = {service["name"]: service.get("meta") or {} for service in agent.json("services")["services"]}
        shop = {"lang": "C#", "team": "Online Shop", "owner": "O'Brien"}
        self.assertEqual(meta, {"shop": shop, "mail": {"peers": "a:25,b:25"}, "imap": {}})
        self.assertIn("a  b", agent.run("query", "echo", "a  b")[1])

    def test_a_variable_may_have_quotes_around_its_words(self):
        agent = self.agents.start(environment={"SELKIE_SERVICE": '"web:80 tag=a"'})
        self.assertEqual([service["tags"] for service in agent.json("services")["services"]], [["a"]])

    def test_joined_files_with_any_line_endings_lose_no_line(self):
        path = self.folder / "a.conf"
        path.write_bytes("\ufeff# a\rtag a=1\r\ufefftag b=2\r\n\ufeff# b\ufefftag c=3\n".encode())
        self.assertEqual(self.agents.start("--config", path).json("tags"), {"a": "1", "b": "2", "c": "3"})

    def test_utf_16_is_refused_with_the_cause(self):
        path = self.folder / "a.conf"
        for encoding in ("utf-16", "utf-16-le", "utf-16-be"):
            path.write_bytes("name a\r\n# the end".encode(encoding) + b"\nkey missing.key\n")
            code, err = self.validate(path)
            self.assertEqual((code, "UTF-16" in err), (2, True), err)

    def test_commands_refuse_latin_1(self):
        agent, text = self.agents.start(), os.fsdecode(b"Z\xfcrich")
        for words in (f"tags set city={text}", f"tags set {text}=1", f"drain --all --reason {text}"):
            code, _, err = agent.run(*words.split())
            self.assertEqual((code, "UTF-8" in err), (2, True), err)
        self.assertEqual(agent.json("tags"), {})


class Validate(Files):
    def test_it_refuses_what_the_agent_refuses_and_names_the_line(self):
        empty = self.write("empty")
        empty.chmod(0o600)
        for line, error in (
            ("bnid 127.0.0.1", "unknown setting"),
            ("check db=tcp:1", "no such service"),
            ("failed-after 500ms", "too short"),
            ("key /missing.key", "No such file"),
            (f"key {empty}", r"selkie keygen >\S*empty"),
            (f"http-token {empty}", "a token of"),
            ("bind 0.0.0.0:0", "there is no key"),
            ("advertise 192.0.2.1", "there is no key"),
            ("advertise [fe80::1]:1", "link-local"),
            ("advertise [::1]:1", "IPv4 only"),
            ("advertise wg0", "or interface:NAME"),
            ("advertise interface:wg0:17000", "one interface without a port"),
            ("advertise interface:wg0,eth0", "one interface without a port"),
            ("advertise 10.0.0.0/33", "is not a range"),
            ("advertise 127.0.0.0/8", "cannot reach the addresses"),
            ("advertise fe80::/10", "cannot reach the addresses"),
            ("advertise 224.0.0.0/4", "cannot reach the addresses"),
            ("http 192.0.2.1", "no such address"),
            ("dns 192.0.2.1", "no such address"),
            (f"snapshot {self.directory}", "snapshot"),
            ("name a\x01b", "control characters"),
            ("join " + ",".join(f"127.0.0.1:{port}" for port in range(1, 66)), "too many seeds"),
        ):
            with self.subTest(line=line[:30]):
                path = self.write("a.conf", "service web:80", "check web=tcp:80", line, "tag a=1")
                flags = ["--config", path, "--socket", self.folder / "socket"]
                flags += [] if line.startswith("bind") else ["--bind", "127.0.0.1:0"]
                code, err = self.validate(*flags)
                self.assertRegex(err, f"^a.conf:3: .*{error}")
                status, _, refusal = _selkie.run("agent", *flags, timeout=_agents.DEADLINE)
                self.assertEqual(code, status)
                self.assertRegex(refusal, f"a.conf:3: .*{error}")

    def assert_both_refuse(self, flags, error, program=_selkie.SELKIE, **options):
        flags = ("--socket", self.directory / "socket", "--bind", "127.0.0.1:0", *flags)
        options = {"capture_output": True, "text": True, "timeout": _agents.DEADLINE, "cwd": "/", **options}
        done = subprocess.run([program, "validate", *flags], **options)
        self.assertEqual((done.returncode, error in done.stderr), (1, True), (flags, done.stderr))
        done = subprocess.run([program, "agent", *flags], **options)
        self.assertEqual(done.returncode, 1, flags)
        return done.stderr

    def assert_both_say(self, flags, error):
        self.assertIn(error, self.assert_both_refuse(flags, error))

    def test_it_refuses_a_port_that_is_used_twice(self):
        address = _loopback.free_address()
        self.assert_both_say(("--http", address, "--dns", address), "--http already uses this port")
        self.assert_both_say(("--bind", address, "--dns", address), "--bind already uses this port")
        self.assertEqual(self.validate("--bind", address, "--http", address), (0, ""))  # UDP and TCP
        self.assertEqual(self.validate("--dns", f"{address},{address}", "--http", "127.0.0.1:0"), (0, ""))
        self.assertIn("already uses", self.validate("--dns", address, "--http", ":" + address.split(":")[1])[1])

    def test_it_refuses_the_files_of_other_programs(self):
        other = self.write("other", "some other file")
        self.assert_both_refuse(("--kv-file", other), "not the file of a key-value store")
        self.assert_both_say(("--socket", other), "not a socket")
        self.assert_both_say(("--socket", self.directory), "not a socket")
        self.assert_both_say(("--socket", other / "x"), "Not a directory")
        code, err = self.validate("--snapshot", other)
        self.assertEqual((code, "is not a snapshot" in err), (3, True), err)

    def test_it_names_an_address_as_it_was_given(self):
        flags = ("--bind", "192.0.2.1", "--trusted-network")
        self.assert_both_say(flags, "--bind 192.0.2.1: this machine has no such address")

    def test_it_refuses_paths_that_lead_to_the_same_file_or_nowhere(self):
        file, link, dangling = self.directory / "file", self.folder / "link", self.folder / "dangling"
        link.symlink_to("conf.d/file")
        dangling.symlink_to("missing/file")
        for path in (f"{self.directory}/./file", link):
            self.assert_both_say(("--snapshot", file, "--kv-file", path), "is also the snapshot")
            self.assert_both_say(("--socket", file, "--kv-file", path), "is also the socket")
        self.assert_both_say(("--kv-file", dangling), "a link into the missing directory")
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_the_store_and_the_registrations_never_share_a_file(self):
        files = ("--snapshot", self.folder / "state", "--kv-file", self.folder / "state.registrations")
        code, err = self.validate(*files)
        self.assertEqual((code, "--kv-file needs the same file" in err), (3, True), err)
        agent = self.agents.start(*files)
        self.assertRegex(agent.text(), "error .*--kv-file needs the same file")
        self.assertIn("--kv-file needs the same file", agent.run("register", "web:80")[2])
        self.assertEqual(agent.run("kv", "set", "--wait", "key", "value")[0], 0)

    def test_it_accepts_the_files_of_a_running_agent_and_of_another_cluster(self):
        files = ("--kv-file", self.folder / "kv", "--snapshot", self.folder / "snapshot")
        agent = self.agents.start(*files)
        self.assertEqual(agent.run("kv", "set", "--wait", "key", 8000 * "x")[0], 0)
        self.assertEqual(self.validate(*files), (0, ""))
        self.assertEqual(self.validate(*files, "--cluster", "other"), (0, ""))

    def test_it_refuses_what_the_user_may_not_do(self):
        program = _selkie.copy_for_others(self.folder)
        self.folder.chmod(0o755)
        self.directory.chmod(0o777)
        (self.folder / "closed").mkdir(0o555)
        nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
        for flag in ("--kv-file", "--socket"):
            self.assert_both_refuse((flag, self.folder / "closed" / "file"), "cannot write", program, **nobody)
        with open("/proc/sys/net/ipv4/ip_unprivileged_port_start") as setting:
            if int(setting.read()) > 53:
                for flag in ("--bind", "--http", "--dns"):
                    self.assert_both_refuse((flag, "127.0.0.1:53"), "ports below 1024", program, **nobody)

    def test_a_long_file_is_read_in_linear_time(self):
        """ASan's option strict_string_checks would make it quadratic again."""
        environment = os.environ | _selkie.sanitizer_options("strict_string_checks=0")

        def cpu_seconds_in(parts):
            path = self.write("a.conf", *(12000 // parts * ["service web:80", "join 127.0.0.1:1", "tag a=1"]))
            before = os.times().children_user
            for _ in range(parts):
                self.assertEqual(self.validate(path, env=environment), (0, ""))
            return os.times().children_user - before

        self.assertLess(cpu_seconds_in(1), 4 * cpu_seconds_in(12))  # 12 times as much if it is quadratic

    def test_it_refuses_member_data_that_does_not_fit(self):
        path = self.write("a.conf", "name " + 200 * "n", "tag a=" + 900 * "x")
        self.assertRegex(self.validate(path)[1], r"\d+ bytes")

    def test_it_refuses_programs_that_cannot_run(self):
        for line in ("on event=/missing a", "check web=/missing a", "join exec:/missing a"):
            path = self.write("a.conf", "service web:80", "on event=true", line, "on query=true")
            code, err = self.validate(path)
            self.assertEqual(code, 3)
            self.assertRegex(err, r"^error: a.conf:3: the [a-z ]+ /missing cannot run: no such file")

    def script(self, first_line):
        path = self.write("script", first_line)
        path.chmod(0o755)
        return path

    def test_it_refuses_a_script_only_if_its_first_line_cannot_work(self):
        bad = ("#!/missing", "#!/bin/sh\r", "#! /bin/sh -e\r", "#!/usr/bin/env sh\r", "#!/usr/bin/env missing", "#!/")
        good = ("#!/bin/sh", "#! /bin/sh -e", "#!/usr/bin/env sh", "#!/usr/bin/env -S sh -e", "#!/bin/true -w\r")
        for first_line in (*bad, *good, "#!", "true"):
            code, err = self.validate("--on", f"event={self.script(first_line)}")
            expected = (3, True) if first_line in bad else (0, False)
            self.assertEqual((code, "the interpreter" in err), expected, first_line)

    def test_a_missing_interpreter_stops_a_reload_but_no_start(self):
        script = self.script("#!/missing")
        path = self.write("a.conf", "service web:80")
        agent = self.agents.start("--config", path)
        lines = (f"on event={script}", f"check web={script}", f"join exec:{script}")
        for line in lines:
            self.write("a.conf", "service web:80", line)
            self.assertRegex(self.validate(path)[1], "^error: a.conf:2: .* cannot run: the interpreter")
            code, _, err = agent.run("reload")
            self.assertEqual((code, "cannot run: the interpreter" in err), (1, True), err)
        for words in (("run", "--one", "job"), ("register", "db:1")):
            code, _, err = agent.run(*words, "--", script)
            self.assertEqual((code, "script: the interpreter" in err), (127, True), err)
        agent = self.agents.start("--config", self.write("a.conf", "service web:80", *lines))
        self.assertEqual(agent.run("reload")[0], 0)

    def test_it_fails_for_an_error_that_the_agent_only_logs(self):
        code, err = self.validate(self.write("a.conf", "on event=true | true"))
        self.assertEqual(code, 3)
        self.assertRegex(err, "^error: a.conf:1: the handler true: .*sh -c")

    def test_it_has_no_side_effects_beside_a_running_agent(self):
        listener = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        listener.bind(("127.0.0.1", 0))
        listener.setblocking(False)
        agent = self.agents.start("--http", "127.0.0.1:0")
        http = until(lambda: re.search(r"http://(\S+)", agent.text()), agent)[1]
        touch = f"touch {self.directory}/ran"
        lines = [f"bind {agent.address}", f"socket {agent.socket}", f"http {http}", "election db quorum=1"]
        lines += [f"kv-file {self.directory}/kv"]
        lines += [f"snapshot {self.directory}/snapshot", "join 127.0.0.1:%d" % listener.getsockname()[1]]
        lines += [f"join exec:{touch}", "service web:80", f"check web={touch}", f"on *,service,leader:db={touch}"]
        self.assertEqual(self.validate(self.write("a.conf", *lines)), (0, ""))
        self.assertRaises(BlockingIOError, listener.recv, 1)
        self.assertEqual(list(self.directory.iterdir()), [])
        self.assertEqual(len(agent.members()), 1)

    def test_it_accepts_each_form_of_an_address(self):
        for bind in ("127.0.0.1", "127.0.0.1:7000", ":7000"):
            self.assertEqual(self.validate("--bind", bind), (0, ""))

    def test_it_warns_of_a_missing_directory(self):
        warning = "warning: a.conf:1: --socket: the directory /missing must exist when the agent starts\n"
        self.assertEqual(self.validate(self.write("a.conf", "socket /missing/agent.sock")), (0, warning))


if __name__ == "__main__":
    unittest.main()
