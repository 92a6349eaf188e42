"""The handlers of the manual can write their files in the unit's sandbox, also after a reboot."""

import unittest

import _debian
import _leaders
import _manual


def setUpModule():
    _debian.prepare()


class Handlers(unittest.TestCase):
    def test_the_files_of_the_members_follow_the_cluster_after_a_reboot(self):
        machines = first, second = self.enterContext(_debian.Network()).boot(2)
        _leaders.start_cluster(machines)
        first.install(_manual.file("docs/handlers.md", "/etc/selkie/track-members"))
        setting = _manual.block("docs/handlers.md", "on member-join").commands[0]
        first.write("/etc/selkie/conf.d/handlers.conf", f"{setting}\n")
        first.succeed("systemctl reload selkie")
        first.until("ls /run/selkie/members", "host2")
        first.reboot()
        first.until("ls /run/selkie/members", "host2")
        second.succeed("systemctl stop selkie")
        first.until("test -e /run/selkie/members/host2 || echo removed", "removed")


if __name__ == "__main__":
    unittest.main()
