"""The first cluster of docs/getting-started.md: a new installation says that it lacks a key, and then the
lines of the page make
an encrypted cluster with services in DNS."""

import re
import unittest

import _debian
import _manual
import _selkie

NEW = (_selkie.SOURCE / "packaging/systemd/agent.conf").read_text()
FIRST = "10.0.0.1"
SECOND = "10.0.0.2"

# Another machine: it has the same files, but a network and a socket of its own.
OTHER_MACHINE = f"""ip netns add other && ip link add eth0 type veth peer name eth0 netns other
ip address add {FIRST}/24 dev eth0 && ip link set eth0 up
ip -n other address add {SECOND}/24 dev eth0 && ip -n other link set eth0 up && ip -n other link set lo up"""
OTHER_AGENT = """systemd-run --unit other --property NetworkNamespacePath=/run/netns/other --property User=selkie \
--property RuntimeDirectory=other selkie agent --config /etc/selkie/agent.conf --name other"""


def setUpModule():
    _debian.prepare()


class FirstCluster(unittest.TestCase):
    def succeed(self, script):
        code, output = self.debian.run(script)
        self.assertEqual(code, 0, f"{script}: {output}{self.debian.run('journalctl -u selkie -u other')[1]}")
        return output

    def test_four_lines_make_it(self):
        self.debian = self.enterContext(_debian.Debian(NEW))
        self.assertTrue(self.debian.is_up(), self.debian.console())
        self.succeed("systemctl disable --now selkie && rm -r /var/lib/selkie && systemd-tmpfiles --create selkie.conf")
        self.succeed(OTHER_MACHINE)

        code, output = self.debian.run("systemctl start selkie")
        self.assertNotEqual(code, 0, output)
        self.debian.until("journalctl -u selkie", f"selkie keygen >{_debian.KEY}")
        self.succeed("systemctl stop selkie")

        make_key, copy_key, add_service, start = _manual.block("docs/getting-started.md", "selkie keygen >/").commands
        self.assertEqual(copy_key, f"scp host1:{_debian.KEY} {_debian.KEY.rpartition('/')[0]}/")
        for line in (make_key, add_service, start):
            self.succeed(line)
        self.assertEqual(self.succeed(f"stat -c '%U %a' {_debian.KEY}"), "selkie 600\n")
        self.succeed(OTHER_AGENT)

        service = re.search(r"service (\w+):", add_service).group(1)
        self.debian.until("selkie members", SECOND)
        question = f"dig @127.0.0.1 -p 8600 +short {service}.service.selkie"
        self.debian.until(question, SECOND)
        self.assertEqual(sorted(self.succeed(question).split()), [FIRST, SECOND])
        self.assertIn(" 2 ", self.succeed("selkie keys"))  # members have it


if __name__ == "__main__":
    unittest.main()
