"""Values as people type them, in files, variables and flags: they mean what they look like, or a message names the
mistake."""

import os
import unittest

import _agents
from _agents import _selkie, until

FILE = """\
# An ordinary file
name = "web 1"             # for people
tag role = web
tag: "zone" = "a b"
tag chan=web#1
tag irc = "#ops"           # where people are
tag motto="it's # 1"
tag pad='  x '
tag "both = quoted"
log-level: info
join "{seed}", '127.0.0.1:1'

on event:deploy = {print} 1 -n --x # comment
on member-join, event:deploy = "{print} 2 --x"
on "event:deploy={print} 3"
"""


class Files(unittest.TestCase):
    def test_an_ordinary_file_means_what_it_looks_like(self):
        with _agents.Agents() as agents:
            seed = agents.start("--name", "seed")
            printed, script, config = (agents.folder / name for name in ("printed", "print", "agent.conf"))
            script.write_text(f'#!/bin/sh\necho "$SELKIE_EVENT $*" >>{printed}\n')
            script.chmod(0o700)
            config.write_text(FILE.format(seed=seed.address, print=script))
            agent = agents.start("--config", config)
            info = agent.json("info")
            self.assertEqual(info["name"], "web 1")
            self.assertEqual(
                info["tags"],
                {
                    "role": "web",
                    "zone": "a b",
                    "chan": "web#1",
                    "irc": "#ops",
                    "motto": "it's # 1",
                    "pad": "  x ",
                    "both": "quoted",
                },
            )
            until(lambda: len(agent.members()) == 2, agent)
            self.assertEqual(agent.run("event", "deploy"), (0, "", ""))
            wanted = {"event 1 -n --x", "event 2 --x", "event 3", "member-join 2 --x"}
            until(lambda: printed.exists() and wanted <= set(printed.read_text().splitlines()), agent)


class Variables(unittest.TestCase):
    def test_spaces_after_commas_and_around_signs_go(self):
        with _agents.Agents() as agents:
            seed = agents.start()
            environment = {"SELKIE_TAG": "role = web, zone=a ,", "SELKIE_JOIN": f"127.0.0.1:1, {seed.address}"}
            agent = agents.start("--tag", "os = linux", environment=environment)
            self.assertEqual(agent.json("tags"), {"role": "web", "zone": "a", "os": "linux"})
            until(lambda: len(agent.members()) == 2, agent)

    def test_quotes_and_line_breaks_never_become_part_of_a_value(self):
        for name, value in ("CLUSTER", "prod"), ("KV_FILE", "store"), ("KEY", "hunter2"), ("CONFIG", "agent.conf"):
            for form, complaint in ('"{}"', "quotes"), ("'{}'\n", "quotes"), ("{}\r", "a line"), ("{} ", "blanks"):
                code, _, err = _selkie.run("validate", "--name=a", env={f"SELKIE_{name}": form.format(value)})
                self.assertEqual((code, value in err), (2, False), err)
                self.assertIn(f"SELKIE_{name}: {complaint}", err)
        for tags in '"role=web"', 'role="web"', "role=web, zone='a'":
            self.assertIn("SELKIE_TAG: quotes", _selkie.run("validate", "--name=a", env={"SELKIE_TAG": tags})[2])

    def test_values_that_consist_of_words_lose_their_quotes_and_line_breaks(self):
        values = {"SERVICE": "web:80 tag=a", "CHECK": "web=true a", "ON": "event=true a", "JOIN": "exec:true a"}
        environment = {f"SELKIE_{name}": f'"{value}"\n' for name, value in (values | {"LOG_LEVEL": "info"}).items()}
        with _agents.Agents() as agents:
            agent = agents.start("--tag", 'kept="a"', environment=environment | {"SELKIE_TAG": 'rule=Host("a")\n'})
            self.assertEqual(agent.json("tags"), {"kept": '"a"', "rule": 'Host("a")'})
            self.assertEqual(agent.json("info")["seeds"][0]["seed"], "exec:true a")

    def test_empty_ones_count_as_not_set_except_that_of_the_key(self):
        with _agents.Agents() as agents:
            agents.start(environment={"SELKIE_JOIN": "", "SELKIE_TAG": " ", "SELKIE_SNAPSHOT": ""})
            code, _, err = _selkie.run("agent", "--trusted-network", env={"SELKIE_KEY": ""})
            self.assertEqual(code, 2)
            self.assertIn("SELKIE_KEY is empty: a file with a key is expected. Unset it to run without a key", err)


class Flags(unittest.TestCase):
    def setUp(self):
        self.agent = self.enterContext(_agents.Agents()).start()

    def test_a_status_is_reported_with_any_output(self):
        self.assertEqual(self.agent.run("register", "worker:9000", "--check-ttl", "1h")[0], 0)
        for status, flags in (
            ("passing", ("--output", "")),
            ("failing", ("--output", "x" + 50000 * "ö")),
            ("passing", ("--output=",)),
            ("failing", ("--output", " \n")),
        ):
            self.assertEqual(self.agent.run("report", "worker", status, *flags), (0, "", ""))
            until(lambda: self.agent.json("services")["services"][0]["state"] == status, self.agent)

    def test_a_duration_that_looks_like_months_means_minutes_with_a_warning(self):
        for ttl in ("6m", "6MIN", "5H60M"):
            self.assertEqual(self.agent.run("kv", "set", "key", "6M", "--ttl", ttl), (0, "", ""))
        code, _, err = self.agent.run("kv", "set", "key", "value", "--ttl", "6M")
        self.assertEqual(code, 0)
        self.assertIn("warning: --ttl 6M means minutes", err)
        self.assertLessEqual(self.agent.json("kv", "list", "--stale")["entries"][0]["ttl_s"], 360)

    def test_a_setting_that_looks_like_months_gets_the_same_warning(self):
        with _agents.Agents() as agents:
            file = agents.folder / "agent.conf"
            file.write_text("check-every 1m\nforget-after 6M # months?\n")
            code, out, err = _selkie.run("validate", "--config", str(file), "--handler-timeout", "2M")
        self.assertEqual((code, (out + err).count("means minutes")), (0, 2), out + err)
        self.assertIn("agent.conf:2: forget-after 6M means minutes", out + err)
        self.assertIn("--handler-timeout 2M means minutes", out + err)


class Mistakes(unittest.TestCase):
    def test_a_message_names_the_value_and_the_rule(self):
        for flags, complaint in (
            (("--key", "", "--trusted-network"), "--key needs a value: FILE, not an empty string"),
            (("--join", " "), "--join needs a value: HOST, not an empty string"),
            (("--tag", "a=b\tc"), "the tag a has a tab: text without control characters is expected"),
            (("--tag", "a=" + 1100 * "x"), "the tag a has 1102 bytes: the name and tags of a member are limited to"),
            (("--tag", "a=" + 600 * "x", "--tag", "b=" + 600 * "x"), "bytes: the limit is 1,000"),
            (("--bind", "127.0.0.1:99999"), "99999 is not a port: 0 to 65535 is expected"),
            (("--join", "host:99999"), "99999 is not a port: 1 to 65535 is expected"),
            (("--join", "0.0.0.0"), "--join 0.0.0.0: nobody can send to that"),
            (("--join", "zürich"), '"zürich" is not a host name: letters from a to z, digits, - and . are'),
            (("--join", ",".join(f"h{i}" for i in range(65))), "too many seeds: there are 65, and the limit is 64"),
            (("--on", "Event:deploy=./x"), 'unknown event "Event": did you mean event?'),
            (("--on", "./x"), '"./x" is not a handler: EVENT=PROGRAM is expected'),
        ):
            with self.subTest(flags=flags):
                code, out, err = _selkie.run("agent", "--socket", "/nonexistent/a", "--bind", "127.0.0.1:0", *flags)
                self.assertNotEqual(code, 0)
                self.assertEqual((out, err.count("\n")), ("", 1))
                self.assertIn(complaint, err)

    def test_a_refused_permission_is_not_taken_for_a_missing_key(self):
        with _agents.Agents() as agents:
            snapshot, program = agents.folder / "snapshot", _selkie.copy_for_others(agents.folder)
            snapshot.touch(0)
            agents.folder.chmod(0o755)
            nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
            flags = ("--socket", "/nonexistent/a", "--bind", "127.0.0.1:0", "--snapshot", snapshot)
            code, _, err = _selkie.run("agent", *flags, program=program, cwd="/", **nobody)
            complaint = f"selkie agent: snapshot {snapshot}: permission denied\n"
            self.assertEqual((code, err), (1, complaint))

    def test_the_error_for_an_unreadable_file_names_the_user_and_the_owner(self):
        folder = self.enterContext(_agents.Agents()).folder
        secret, closed, program = folder / "secret", folder / "closed", _selkie.copy_for_others(folder)
        secret.touch(0o200)
        closed.mkdir(0o600)
        folder.chmod(0o755)
        nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
        user = nobody.get("user", os.geteuid())
        ownership = f"the file has owner {os.geteuid()}, group {secret.stat().st_gid} and mode 200"
        cases = [(flag, secret, ownership) for flag in ("--key", "--credential", "--http-token", "--config")]
        for flag, path, reason in [*cases, ("--key", closed / "cluster.key", "cannot reach the file")]:
            with self.subTest(flag=flag, path=path):
                flags = ("--socket", "/nonexistent/a", "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", flag, path)
                code, _, err = _selkie.run("agent", *flags, program=program, cwd="/", **nobody)
                self.assertNotEqual(code, 0)
                self.assertIn(f"{path}: Permission denied: selkie runs as user {user}, and {reason}", err)
        _, _, err = _selkie.run("agent", *flags[:4], "--key", "closed/k", program=program, cwd=folder, **nobody)
        self.assertIn(f"not the key itself. selkie runs as user {user}, and cannot reach the file", err)
        self.assertNotIn("closed/k", err)  # a key can look like that
        _, _, err = _selkie.run("keys", *flags[:2], "install", "closed/k", program=program, cwd=folder, **nobody)
        self.assertIn("Permission denied", err)


if __name__ == "__main__":
    unittest.main()
