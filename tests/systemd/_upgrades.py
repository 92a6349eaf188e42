"""What the Debian package and the RPM have in common: neither stops an agent that cannot start again."""

import _debian
import _selkie

CONF = "/etc/selkie/agent.conf"
REFUSED = "/etc/selkie/conf.d/deploy.conf"
PROCESS = "systemctl show -p MainPID selkie"
RUNNING_VERSION = "/proc/$(systemctl show -P MainPID selkie)/exe --version"


class Upgrades:
    """A test case has `debian`, which lacks selkie, and the commands `install_previous` and `install_new`. After a
    correction of the settings, the command `go_on` is what the installation has advised."""

    def start_previous(self):
        """Returns its version. The file REFUSED comes after the start, because neither version accepts it."""
        self.debian.succeed(self.install_previous)
        self.debian.write(CONF, f"key {_debian.KEY}\nbind 127.0.0.1\n")
        self.debian.succeed(f"selkie keygen >{_debian.KEY} && systemctl enable --now selkie")
        self.debian.write(REFUSED, "on event:deploy*=/bin/true\n")
        return self.debian.succeed(RUNNING_VERSION)

    def assert_runs_new_version(self):
        self.assertEqual(self.debian.succeed(RUNNING_VERSION), _selkie.run("--version")[1])
        self.debian.succeed("selkie members")

    def test_the_old_agent_keeps_running_until_the_settings_are_corrected(self):
        self.start_previous()
        process = self.debian.succeed(PROCESS)
        for attempt in range(2):
            output = self.debian.run(self.install_new)[1]
            self.assertIn(f"{REFUSED}:1", output, attempt)
            self.assertIn(self.go_on, output)
            self.debian.succeed(f"! ({self.go_on}) && selkie members")
            self.assertEqual(self.debian.succeed(PROCESS), process)
        self.debian.write(REFUSED, "on event:deploy=/bin/true\n")
        self.debian.succeed(self.go_on)
        self.assert_runs_new_version()

    def test_a_rollback_after_a_refusal_and_after_an_upgrade(self):
        previous = self.start_previous()
        self.debian.run(self.install_new)
        self.debian.succeed(f"rm {REFUSED} && {self.install_previous} && systemctl restart selkie")
        self.debian.succeed(self.install_new)
        self.assert_runs_new_version()
        self.debian.succeed(self.install_previous)
        self.assertEqual(self.debian.succeed(RUNNING_VERSION), previous)

    def test_a_missing_program_is_only_a_warning(self):
        self.start_previous()
        self.debian.write(REFUSED, "service app:80\ncheck app=/opt/app/check\n")
        self.assertIn("/opt/app/check cannot run", self.debian.succeed(self.install_new))
        self.assert_runs_new_version()

    def test_files_that_the_unit_does_not_read_hold_nothing_up(self):
        self.start_previous()
        drop_in = f"[Service]\nExecStart=\nExecStart=/usr/bin/selkie agent --config {CONF}\n"
        self.debian.write("/etc/systemd/system/selkie.service.d/site.conf", drop_in)
        self.debian.succeed(f"SELKIE_CONFIG={REFUSED} {self.install_new}")
        self.assert_runs_new_version()

    def test_an_agent_that_does_not_run_or_is_masked_holds_nothing_up(self):
        self.start_previous()
        without_systemd = f"unshare --mount sh -c 'mount -t tmpfs empty /run && {self.install_new}'"
        for command in (
            without_systemd,
            f"systemctl mask selkie && {self.install_new}",
            f"systemctl unmask selkie && systemctl disable --now selkie && {self.install_new}",
        ):
            self.assertNotIn(REFUSED, self.debian.succeed(command))
        self.debian.succeed("! systemctl is-active selkie")
