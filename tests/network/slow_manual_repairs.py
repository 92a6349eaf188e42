"""The repairs of the manual, pasted where they could do harm. Afterwards, and after a restart of all machines, DNS, the
leader and the store must be intact."""

import json
import unittest

import _network
import slow_manual
from _agents import until
from _manual import block

SETTINGS = "join host1, host2, host3\nsnapshot snapshot\nkv-file kv\nelection db quorum=2\nprofile local"
DIG = "dig @127.0.0.1 -p 8600 +short web.service.selkie"
WEB_1, WEB_2 = "10.0.0.5", "10.0.0.6"


def start(host):
    host.start_agent(SETTINGS)


def stop(host):
    host.agent.terminate()
    host.agent.wait()


def crash(host):
    host.agent.kill()
    host.agent.wait()


def paste_with_systemd(host, script):
    """Pastes a block, and then does what systemd would do with its calls. Starting a running unit has no effect."""
    slow_manual.install(host.home / "sudo", slow_manual.LOGGER)
    host.paste(f": >calls\n{script}")
    calls = (host.home / "calls").read_text()
    if "systemctl restart selkie" in calls:
        stop(host)
    if "start selkie" in calls and host.agent.poll() is not None:
        start(host)


class Repairs(unittest.TestCase):
    hosts = slow_manual.Manual.hosts

    def setUp(self):
        slow_manual.Manual.setUp(self)
        self.site = self.hosts("host1", "host2", "host3")
        for host in self.site:
            start(host)
        self.site[0].run("selkie wait --members 3 --synced && selkie kv set --wait --timeout 1m flag on")
        for host in self.site[:2]:
            host.run("selkie register web:8080")
        self.assert_intact([WEB_1, WEB_2])

    def assert_intact(self, addresses, **entries):
        def has_entries(export):
            listed = json.JSONDecoder().raw_decode(export, export.index("{"))[0]["entries"]  # a warning may come first
            values = {one["key"]: one["value"] for one in listed if not one["key"].startswith("selkie/")}
            return values == {"flag": "on", **entries}

        def has_one_leader():
            names = {host.output if host.attempt("selkie leader db") else None for host in self.site}
            return len(names) == 1 and None not in names

        for host in self.site:
            host.until(DIG, lambda output: sorted(output.split()) == addresses)
            host.until("selkie kv export", has_entries)
        until(has_one_leader)

    def assert_intact_across_a_restart(self, addresses, **entries):
        self.assert_intact(addresses, **entries)
        for host in self.site:
            stop(host)
        for host in self.site:
            start(host)
        self.assert_intact(addresses, **entries)

    def test_ending_a_loss_removes_no_working_instance(self):
        survivor, crashed, balancer = self.site
        end_loss = block("docs/monitoring.md", "selkie deregister --lost web")
        crash(crashed)
        for host in survivor, balancer:
            host.until("selkie services --state lost", "host2")

        self.assertTrue(survivor.paste(end_loss), survivor.output)
        survivor.run("selkie services --member host1", "web +passing")
        for host in survivor, balancer:
            host.until("selkie services --json", lambda output: json.loads(output)["lost"] == [])
            host.until(DIG, rf"\A{WEB_1}\n\Z")

        start(crashed)
        self.assert_intact_across_a_restart([WEB_1, WEB_2])

    def test_a_failed_member_is_started_if_it_is_down_and_keeps_its_dns_if_it_is_cut_off(self):
        first, second, balancer = self.site
        look = block("docs/troubleshooting.md", "selkie status ||")
        self.network.divide([balancer], [first, second])
        first.until("selkie members --status failed", "host3")
        balancer.until("selkie status || true", "DNS still hands out")

        paste_with_systemd(balancer, look)
        self.assertCountEqual(balancer.run(DIG).split(), [WEB_1, WEB_2])

        # With a second voter down, the election has lost its quorum.
        crash(second)
        first.until("! selkie leader db", "no leader")
        paste_with_systemd(second, look)
        first.until("selkie leader db", "host[12]")

        self.network.filter()
        self.assert_intact_across_a_restart([WEB_1, WEB_2])

    def test_restoring_lost_entries_keeps_the_newer_writes(self):
        host = self.site[0]
        (host.home / "backup.json").write_text(
            json.dumps({"entries": [{"key": "flag", "value": "outdated"}, {"key": "lost", "value": "restored"}]})
        )
        for _ in range(2):  # the second time, nothing is missing
            host.until(block("docs/troubleshooting.md", "selkie kv import --missing"), "imported")
        self.assert_intact_across_a_restart([WEB_1, WEB_2], lost="restored")


if __name__ == "__main__":
    _network.main()
