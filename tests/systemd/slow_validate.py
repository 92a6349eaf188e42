"""For root, `selkie validate` checks what selkie.service would start, whatever a site's drop-ins make of the unit."""

import unittest

import _debian
import _manual

CONF = "/etc/selkie/agent.conf"
DROP_IN = "/etc/systemd/system/selkie.service.d/site.conf"
LOCAL = f"key {_debian.KEY}\nbind 127.0.0.1\n"
AGENT = "systemctl show -p MainPID selkie && selkie members >/dev/null"


def setUpModule():
    _debian.prepare()


class Validate(unittest.TestCase):
    def setUp(self):
        self.debian = self.enterContext(_debian.Debian(LOCAL))
        self.assertTrue(self.debian.is_up(), self.debian.console())

    def change_unit(self, *lines):
        self.debian.write(DROP_IN, "\n".join(("[Service]", *lines, "")))
        self.debian.succeed("systemctl daemon-reload")

    def validate(self):
        """The running agent notices nothing, and nothing stays behind."""
        agent = self.debian.succeed(AGENT)
        result = self.debian.run("selkie validate")
        self.assertEqual(self.debian.succeed(AGENT), agent)
        remains = "ls /run /run/private /run/systemd/system 2>&1; systemctl list-units --all"
        self.assertNotIn("validate", self.debian.succeed(remains))
        return result

    def assert_follows(self, path, good, bad, culprit):
        """The settings of the unit are in this file, and no longer in the usual one."""
        self.debian.write(path, good)
        self.debian.succeed("systemctl restart selkie")
        code, output = self.validate()
        self.assertEqual(code, 0, output)
        self.debian.write(path, bad)
        code, output = self.validate()
        self.assertNotEqual(code, 0, output)
        self.assertIn(culprit, output)

    def test_the_recipe_restarts_only_an_agent_that_can_start(self):
        (recipe,) = _manual.section("docs/maintenance.md", "Restart only the agent")
        recipe = recipe.replace("--members 3", "--members 1")
        agent = self.debian.succeed(AGENT)
        self.debian.write(CONF, LOCAL + "servcie web:80\n")
        code, output = self.debian.run(recipe)
        self.assertEqual(code, 2)
        self.assertIn(f"{CONF}:3", output)
        self.assertEqual(self.debian.succeed(AGENT), agent)
        self.debian.write(CONF, LOCAL)
        self.debian.succeed(recipe)
        self.assertNotEqual(self.debian.succeed(AGENT), agent)

    def test_variables_from_a_file(self):
        self.debian.write(CONF, "bind 0.0.0.0\n")  # which needs a key
        self.change_unit(f"Environment=SELKIE_KEY={_debian.KEY}", "EnvironmentFile=/etc/default/%N")
        self.assert_follows("/etc/default/selkie", "SELKIE_TAG='a=b c'\n", "SELKIE_LOG_LEVEL=loud\n", "loud")
        self.debian.succeed("rm /etc/default/selkie")
        self.assertEqual(self.validate()[0], 1)

    def test_another_command(self):
        self.debian.write(CONF, "unused\n")
        command = 'ExecStart=-selkie \\\n# why\n  agent --config "my site.conf"'
        self.change_unit("WorkingDirectory=/etc", "ExecStart=", command)
        self.assert_follows("/etc/my site.conf", LOCAL, "nmae a\n", "my site.conf:1")

    def test_a_command_without_flags_that_root_runs(self):
        self.debian.write(CONF, "unused\n")
        self.change_unit("User=root", "EnvironmentFile=/etc/site", "ExecStart=", "ExecStart=selkie agent")
        self.assert_follows("/etc/site", "SELKIE_BIND=127.0.0.1\n", "SELKIE_BIND=10.9.9.9\n", "10.9.9.9")

    def test_a_key_that_systemd_passes_as_a_credential(self):
        key = self.debian.succeed(f"cat {_debian.KEY}")
        self.debian.write(CONF, "key /run/credentials/selkie.service/key\nbind 127.0.0.1\n")
        self.change_unit("LoadCredential=key:/etc/site.key")
        self.assert_follows("/etc/site.key", key, "damaged\n", "/run/credentials/selkie.service/key")

    def test_a_wrapper_is_not_run(self):
        self.debian.write(CONF, "unused\n")
        wrapper = "#!/bin/sh\necho ran >>/run/selkie/runs\ncd /etc\nSELKIE_CONFIG=site.conf exec selkie agent\n"
        self.debian.write("/usr/local/bin/start", wrapper, 0o755)
        self.change_unit("ExecStart=", "ExecStart=/usr/local/bin/start")
        self.assert_follows("/etc/site.conf", LOCAL, "nmae a\n", "site.conf:1")
        self.assertEqual(self.debian.succeed("cat /run/selkie/runs"), "ran\n")
        self.assertIn(f"{CONF}:1", self.debian.succeed("systemctl stop selkie && ! selkie validate"))

    def test_a_missing_program_has_its_own_status(self):
        wrapper = f"#!/bin/sh\nexec selkie agent --config {CONF} --name \"it's\"\n"
        self.debian.write("/usr/local/bin/start", wrapper, 0o755)
        self.debian.write(CONF, LOCAL + "on event=/missing\n")
        self.assertEqual(self.validate()[0], 3)
        self.change_unit("ExecStart=", "ExecStart=/usr/local/bin/start")
        self.debian.succeed("systemctl restart selkie")
        self.assertEqual(self.validate()[0], 3)

    def test_the_running_agent_keeps_its_files_if_the_next_start_changes_their_owner(self):
        files = "ls -lnd /run/selkie /var/lib/selkie /var/lib/selkie/*.key /run/selkie/* | cut -c 1-30"
        self.debian.succeed("useradd other")
        before = self.debian.succeed(files)
        for lines in (
            ("User=root", "Group=root"),
            ("User=other", "Group=other"),
            ("Group=other",),
            ("StateDirectoryMode=0750",),
            ("User=dynamic", "Group=dynamic", "DynamicUser=yes"),
        ):
            with self.subTest(lines):
                self.change_unit(*lines)
                code, output = self.validate()
                self.assertEqual(code, 0, output)
                self.assertEqual(self.debian.succeed(files), before)
                self.debian.succeed("selkie reload")
        self.debian.write(_debian.KEY, "damaged\n")
        self.assertIn(_debian.KEY, self.validate()[1])

    def test_an_agent_that_runs_as_a_dynamic_user(self):
        self.change_unit("User=dynamic", "Group=dynamic", "DynamicUser=yes", "RuntimeDirectoryPreserve=no")
        # systemd renames the directory, which an overlay allows only in its upper layer.
        self.debian.succeed("systemctl stop selkie && cd /var/lib && cp -a selkie new && rm -r selkie && mv new selkie")
        self.assert_follows(CONF, LOCAL, "nmae a\n", f"{CONF}:1")

    def test_a_setting_that_only_a_daemon_may_have(self):
        self.change_unit("ExitType=cgroup", "RestartForceExitStatus=1")
        self.debian.succeed("systemctl restart selkie")
        code, output = self.validate()
        self.assertEqual(code, 0, output)

    def test_no_other_command_or_unit_runs(self):
        commands = [f"Exec{step}=+touch /etc/ran" for step in ("Condition", "StartPre", "StartPost", "StopPost")]
        self.change_unit(*commands, "[Unit]", "Wants=nginx.service", "OnFailure=nginx.service")
        self.assertEqual(self.validate()[0], 0)
        self.debian.write(CONF, "nmae a\n")
        self.assertEqual(self.validate()[0], 2)
        self.debian.succeed("test ! -e /etc/ran && ! systemctl is-active nginx")

    def test_a_correction_that_systemd_has_not_loaded_does_not_count(self):
        self.change_unit("Environment=SELKIE_LOG_LEVEL=loud")
        self.debian.write(DROP_IN, "[Service]\nEnvironment=SELKIE_LOG_LEVEL=info\n")
        self.assertEqual(self.validate()[0], 1)
        self.debian.succeed("systemctl daemon-reload && selkie validate")

    def test_the_unit_itself_can_validate(self):
        self.change_unit("ExecStartPre=+selkie validate")
        self.debian.write(DROP_IN, "[Service]\n")  # a change that is not loaded must not keep the agent from starting
        self.debian.succeed("systemctl restart selkie")

    def test_a_missing_program_keeps_a_unit_that_validates_from_starting(self):
        self.debian.write(CONF, LOCAL + "on event=/missing\n")
        for line, code in (
            ("ExecStartPre=+selkie validate", 1),
            ("ExecCondition=+/usr/bin/selkie validate", 1),
            ("ExecStartPre=-+selkie validate", 3),
        ):
            with self.subTest(line):
                self.change_unit(line)
                self.assertEqual(self.validate()[0], code)

    def test_a_masked_unit_leaves_the_usual_files(self):
        self.debian.succeed("systemctl mask --now selkie && selkie validate")
        self.debian.succeed(f"echo nmae a >>{CONF} && ! selkie validate")


if __name__ == "__main__":
    unittest.main()
