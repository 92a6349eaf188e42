"""The first cluster of docs/getting-started.md: a new installation says that it lacks a key, and then the lines of the
page make an encrypted cluster with services in DNS."""

import unittest

import _debian
import _manual

QUESTION = "dig @127.0.0.1 -p 8600 +short web.service.selkie | sort | paste -s"


def setUpModule():
    _debian.prepare()


class FirstCluster(unittest.TestCase):
    def test_the_lines_of_the_page_make_it(self):
        first, second = machines = self.enterContext(_debian.Network()).boot(2)
        for machine in machines:
            machine.succeed("systemctl disable --now selkie && rm -r /var/lib/selkie")
            machine.succeed("systemd-tmpfiles --create selkie.conf && ! systemctl start selkie")
            machine.until("journalctl -u selkie", f"selkie keygen >{_debian.KEY}")
            machine.succeed("systemctl stop selkie")

        make_key, copy_key, *start = _manual.block("docs/getting-started.md", "selkie keygen >/").commands
        self.assertEqual(copy_key, f"scp host1:{_debian.KEY} {_debian.KEY.rpartition('/')[0]}/")
        first.succeed(f"{make_key} && cp {_debian.KEY} /srv")
        second.succeed("cp /srv/cluster.key /var/lib/selkie/")
        for machine in machines:
            machine.succeed(" && ".join(start))
            self.assertEqual(machine.succeed(f"stat -c '%U %a' {_debian.KEY}"), "selkie 600\n")
        for machine in machines:
            machine.until(QUESTION, "10.0.0.1\t10.0.0.2")
            machine.reboot()
            machine.until(QUESTION, "10.0.0.1\t10.0.0.2")
        self.assertIn(" 2 ", first.succeed("selkie keys"))  # members have it


if __name__ == "__main__":
    unittest.main()
