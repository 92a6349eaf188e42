"""The unit of selkie under a systemd that runs: what users of docs/getting-started.md do with it."""

import re
import time
import unittest

import _debian
import _manual
import _selkie

KEY = f"key {_debian.KEY}\n"
LOCAL = KEY + "bind 127.0.0.1\n"
CONF = "/etc/selkie/agent.conf"


def setUpModule():
    _debian.prepare()


class Service(unittest.TestCase):
    def boot(self, settings):
        """Boot a Debian with these settings of the agent, and wait until its systemd is through."""
        debian = self.enterContext(_debian.Debian(settings))
        self.assertTrue(debian.is_up(), debian.console())
        return debian

    def succeed(self, debian, script):
        code, output = debian.run(script)
        self.assertEqual(code, 0, f"{script}: {output}{debian.run('journalctl -u selkie')[1]}")
        return output

    def test_it_starts_at_boot_with_settings_and_a_key(self):
        debian = self.boot(LOCAL + "name db-1\n")
        self.assertIn("db-1", self.succeed(debian, "selkie members"))
        self.assertIn(" 1 ", self.succeed(debian, "selkie keys"))

    def test_the_shipped_settings_work_with_a_credential(self):
        shipped = (_selkie.SOURCE / "packaging/systemd/agent.conf").read_text()
        debian = self.boot(LOCAL)
        self.succeed(debian, "systemctl stop selkie && selkie authority new /var/tmp/authority")
        (issue,) = re.findall(r"(selkie credential new .*)ssh \S+ (.*)", shipped)
        (setting,) = re.findall(r"^#(credential .*)", shipped, re.M)
        operator = "export SELKIE_AUTHORITY=/var/tmp/authority; "
        self.succeed(debian, operator + "".join(issue))
        self.succeed(debian, f"sed -i 's|^key .*|{setting}|' {CONF} && systemctl start selkie")
        self.assertEqual(self.succeed(debian, f"stat -c '%U %a' {setting.split()[1]}"), "selkie 600\n")
        self.assertIn("host1", self.succeed(debian, "selkie members"))

        self.succeed(debian, operator + "".join(issue).replace("allow all", "allow store-read"))
        self.assertIn("store-read", self.succeed(debian, "selkie credentials"))
        self.succeed(debian, operator + "selkie revoke --force lost-laptop")
        self.succeed(debian, "systemctl stop selkie && rm -f /var/lib/selkie/snapshot && systemctl start selkie")
        self.assertIn("lost-laptop", self.succeed(debian, "selkie credentials"))

    def test_a_network_may_come_later(self):
        debian = self.boot(KEY)
        time.sleep(6)  # by default, systemd gives up after five starts in ten seconds
        self.succeed(debian, "ip link add eth0 type veth peer name eth1 && ip link set eth0 up && ip link set eth1 up")
        self.succeed(debian, "ip address add 10.9.8.7/24 dev eth0")
        debian.until("selkie members", "10.9.8.7:7946")

    def test_a_reload_says_whether_the_settings_were_good(self):
        debian = self.boot(LOCAL)
        self.succeed(debian, f"echo 'tag role=web' >>{CONF} && systemctl reload selkie")
        self.assertIn("role=web", self.succeed(debian, "selkie members"))
        code, output = debian.run(f"echo 'tagg role=db' >>{CONF}; systemctl reload selkie")
        self.assertNotEqual(code, 0, output)
        self.assertIn("tagg", self.succeed(debian, "systemctl status selkie; journalctl -u selkie"))
        self.assertIn("role=web", self.succeed(debian, "selkie members"))

    def test_it_reads_the_drop_in_directory(self):
        debian = self.boot(LOCAL + "tag role=web\n")
        self.succeed(debian, "echo 'tag role=db' >/etc/selkie/conf.d/db.conf && systemctl reload selkie")
        self.assertIn("role=db", self.succeed(debian, "selkie members"))
        self.assertIn("is overridden by /etc/selkie/conf.d/db.conf:1", self.succeed(debian, "selkie validate 2>&1"))

    def test_root_validates_as_the_user_of_the_unit(self):
        debian = self.boot(LOCAL)
        debian.write("/etc/selkie/conf.d/a.conf", "on event=/etc/selkie/handler\n")
        debian.write("/etc/selkie/handler", "#!/bin/sh\n", 0o755)
        debian.succeed("groupadd operators && selkie validate")
        for path in ("/etc/selkie/conf.d/a.conf", "/etc/selkie/handler", "/var/lib/selkie/snapshot", _debian.KEY):
            debian.succeed(f"systemctl stop selkie && cp -a {path} /good && chown root: {path} && chmod 700 {path}")
            for command in ("selkie validate", f"selkie validate {CONF} --config=/etc/selkie/conf.d"):
                self.assertRegex(debian.succeed(f"! {command}"), f"(?s){path}.*as the user selkie")
            debian.succeed(f"mv /good {path} && selkie validate")
        debian.succeed("chgrp operators /etc/selkie/handler && chmod 750 /etc/selkie/handler && ! selkie validate")
        debian.succeed("selkie validate --on event=/etc/selkie/handler")  # for an agent that root runs
        for line in ("SupplementaryGroups=adm operators", "Group=operators", "User=root"):
            debian.write("/etc/systemd/system/selkie.service.d/user.conf", f"[Service]\n{line}\n")
            debian.succeed("systemctl daemon-reload && selkie validate")

    def test_ordinary_programs_work_as_handlers(self):
        programs = {
            "uptime": ("/usr/bin/uptime", "load average"),
            "free": ("/usr/bin/free", "Mem:"),
            "node": ("/usr/bin/node -p 6*7", "42"),
            "python": ("/usr/bin/python3 -c print(6*7)", "42"),
        }
        debian = self.boot(LOCAL + "".join(f"on query:{name}={call}\n" for name, (call, _) in programs.items()))
        for name, (_, answer) in programs.items():
            with self.subTest(name):
                self.assertIn(answer, self.succeed(debian, f"selkie query {name}"))

    def test_the_journal_knows_warnings(self):
        debian = self.boot(LOCAL)
        self.succeed(debian, f"echo 'cluster other' >>{CONF} && systemctl reload selkie")
        warnings = debian.until("journalctl -u selkie -p warning", "cluster")
        self.assertNotIn("receives at", warnings)
        self.assertGreater(len(self.succeed(debian, "journalctl -u selkie").splitlines()), len(warnings.splitlines()))

    def test_it_restarts_and_stops_within_seconds(self):
        debian = self.boot(LOCAL)
        self.succeed(debian, "systemctl restart selkie && selkie members")
        self.succeed(debian, "systemctl kill --kill-who main --signal KILL selkie")
        debian.until("selkie members", "alive")
        start = time.monotonic()
        self.succeed(debian, "systemctl stop selkie")
        self.assertLess(time.monotonic() - start, 10)
        self.assertEqual(debian.run("systemctl is-failed selkie")[1].strip(), "inactive")

    def test_an_agent_that_hangs_is_restarted_and_a_healthy_one_is_not(self):
        debian = self.boot(LOCAL)
        self.assertIn("30s", self.succeed(debian, "systemctl show selkie -p WatchdogUSec"))
        folder = "/etc/systemd/system/selkie.service.d"
        self.succeed(debian, f"mkdir -p {folder} && printf '[Service]\\nWatchdogSec=5s\\n' >{folder}/short.conf")
        self.succeed(debian, "systemctl daemon-reload && systemctl restart selkie")
        time.sleep(8)
        self.assertIn("NRestarts=0", self.succeed(debian, "systemctl show selkie -p NRestarts"))
        self.succeed(debian, "systemctl kill --kill-who main --signal STOP selkie")
        debian.until("systemctl show selkie -p NRestarts", "NRestarts=1")
        debian.until("selkie members", "alive")

    def test_its_settings_choose_socket_and_snapshot(self):
        debian = self.boot(LOCAL + "socket /run/selkie/other.sock\nsnapshot /var/lib/selkie/other\n")
        self.assertIn("alive", self.succeed(debian, "selkie members --socket /run/selkie/other.sock"))
        self.succeed(debian, "selkie members && systemctl reload selkie")  # which find it, too
        self.succeed(debian, "systemctl stop selkie && test -s /var/lib/selkie/other")
        self.succeed(debian, "sed -i /^socket/d /etc/selkie/agent.conf && systemctl start selkie && selkie members")

    def test_a_failed_start_leaves_the_socket_of_another_agent(self):
        debian = self.boot(LOCAL)
        self.succeed(debian, "systemctl stop selkie")
        self.succeed(debian, f"systemd-run selkie agent --config {CONF} --name by-hand --snapshot /run/snapshot")
        debian.until("selkie members", "by-hand")
        self.succeed(debian, "! systemctl start selkie && systemctl stop selkie")
        self.assertIn("by-hand", self.succeed(debian, "selkie members"))

    def test_the_client_socket_of_the_manual_works_in_the_sandbox(self):
        debian = self.boot(LOCAL)
        self.succeed(debian, "useradd --user-group web && mkdir -p /etc/systemd/system/selkie.service.d")
        setting = _manual.file("docs/registration.md", "/etc/selkie/conf.d/web.conf")
        drop_in = _manual.file("docs/registration.md", "/etc/systemd/system/selkie.service.d/web.conf")
        for block in setting, drop_in:
            self.succeed(debian, f"printf '%s\\n' '{block}' >{block.path}")
        self.succeed(debian, "systemctl daemon-reload && systemctl restart selkie && selkie validate")
        commands = _manual.block("docs/registration.md", "export SELKIE_SOCKET")
        self.succeed(debian, f"runuser -u web -- sh -ec '{commands}'")
        self.assertIn("permission denied", debian.run("runuser -u web -- selkie members")[1])
        debian.until("journalctl -u selkie", "(web) on /run/selkie-web/agent.sock: POST /v1/drain web:8080")
        self.succeed(debian, "systemctl kill --kill-who main --signal KILL selkie")
        debian.until("runuser -u web -- selkie members --socket /run/selkie-web/agent.sock", "alive")

    def test_a_mount_of_its_runtime_directory_has_the_socket_after_a_restart(self):
        debian = self.boot(LOCAL)
        self.succeed(debian, "mkdir /run/container && mount --bind /run/selkie /run/container")
        self.succeed(debian, "systemctl restart selkie && systemctl stop selkie && systemctl start selkie")
        self.assertIn("alive", self.succeed(debian, "selkie members --socket /run/container/agent.sock"))


if __name__ == "__main__":
    unittest.main()
