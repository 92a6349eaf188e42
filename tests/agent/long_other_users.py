"""Without a key, an agent admits only the members of its own user and of root."""

import os
import socket
import subprocess
import unittest

import _agents
import _loopback
import _status
from _agents import _selkie, until

ALICE, BOB, ROOT = 65531, 65532, 0
NEEDS_KEY = "Members of different users or machines need a key"
SAME_USER = "Without a key, a seed on this machine must run as the same user as this agent."


def refusal(address, user):
    return f"ignored {address}, which belongs to another user (uid {user}): without a key, members must run as the same"


class OtherUsers(unittest.TestCase):
    def setUp(self):
        if _selkie.PORTABLE:
            self.skipTest("only Linux reports who owns a socket")
        if os.geteuid() != 0:
            self.skipTest("only root can change its user")
        self.agents = self.enterContext(_agents.Agents())
        self.agents.folder.chmod(0o777)
        self.program = _selkie.copy_for_others(self.agents.folder)

    def start(self, user, *flags, before="", **options):
        name = f"m{len(self.agents.all)}"
        launcher = self.agents.folder / f"{name}.sh"
        as_user = f"setpriv --reuid {user} --regid {user} --clear-groups"
        launcher.write_text(f'#!/bin/sh\nexec {as_user} {before} {self.program} "$@"\n')
        launcher.chmod(0o755)
        return self.agents.start("--name", name, *flags, name=name, program=launcher, **options)

    def start_with_secret(self, user, *flags, **options):
        agent = self.start(user, *flags, **options)
        self.assertEqual(agent.run("kv", "set", "password", "secret")[0], 0)
        return agent

    def until_logged(self, agent, text):
        until(lambda: text in agent.text(), agent)

    def until_shared(self, agent):
        agent.until_prints("secret", "kv", "get", "password")

    def assert_alone(self, *agents):
        self.assertEqual([len(agent.members()) for agent in agents], [1] * len(agents))

    def test_the_agents_of_one_user_share_their_store(self):
        first = self.start_with_secret(ALICE)
        self.until_shared(self.start(ALICE, join=first))
        self.assertNotIn("warning", first.text())

    def test_another_user_is_refused_and_told_why(self):
        first = self.start_with_secret(ALICE)
        second = self.start(BOB, join=first)
        self.until_logged(second, refusal(first.address, ALICE))
        self.assert_alone(first, second)

    def test_root_refuses_a_user_and_both_are_told_why(self):
        first = self.start_with_secret(ROOT)
        second = self.start(BOB, join=first)
        self.until_logged(first, refusal(second.address, BOB))
        self.until_logged(second, NEEDS_KEY)
        self.assertIn("does it run as the same user?", second.run("join", "--wait", "100ms", first.address)[2])
        self.assert_alone(first, second)

    def test_the_status_suggests_another_user(self):
        first, colleague = self.start(ALICE), self.start(BOB)
        alone = self.start(BOB, join=first)
        trusting = self.start(BOB, "--trusted-network", join=first)  # the seed still refuses it
        joined = self.start(BOB, "--join", first.address, join=colleague)
        _status.until_finding(alone, "not-joined", SAME_USER)
        self.assertIn(SAME_USER, " ".join(alone.run("status")[1].split()))
        _status.until_finding(trusting, "not-joined", SAME_USER)
        _status.until_notice(joined, "seed-silent", SAME_USER)

    def test_the_status_of_an_agent_with_a_key_suggests_no_other_user(self):
        key = self.agents.folder / "key"
        key.write_text(_selkie.run("keygen")[1])
        key.chmod(0o644)
        agent = self.start(BOB, "--key", key, join=self.start(ALICE))
        self.assertNotIn("user", _status.until_finding(agent, "not-joined", "no answer from"))

    def test_another_user_is_refused_over_ipv6(self):
        try:
            with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as probe:
                probe.bind(("::1", 0))
        except OSError:
            self.skipTest("no IPv6 here")
        first = self.start_with_secret(ALICE, bind="[::1]:0")
        self.until_shared(self.start(ALICE, join=first, bind="[::1]:0"))
        stranger = self.start(BOB, "--trusted-network", join=first, bind="[::1]:0")
        self.until_logged(first, refusal(stranger.address, BOB))
        self.assert_alone(stranger)

    def test_root_is_admitted(self):
        first = self.start_with_secret(ALICE)
        self.until_shared(self.start(ROOT, "--trusted-network", join=first))

    def test_the_port_of_a_former_member_admits_no_other_user(self):
        first = self.start_with_secret(ALICE)
        address = _loopback.member_address()
        second = self.start(ALICE, join=first, bind=address)
        self.until_shared(second)
        second.process.kill()
        second.exit_code()
        stranger = self.start(BOB, "--trusted-network", join=first, bind=address)
        self.until_logged(first, refusal(address, BOB))
        until(lambda: first.members()[address] == "failed", first)
        self.assertIn("selkie_datagrams_received_total 0\n", stranger.run("stats", "--prometheus")[1])

    def test_different_users_share_a_key(self):
        key = self.agents.folder / "key"
        key.write_text(_selkie.run("keygen")[1])
        key.chmod(0o644)
        first = self.start_with_secret(ALICE, "--key", key)
        self.until_shared(self.start(BOB, "--key", key, join=first))

    def test_a_key_does_not_open_the_agent_while_it_accepts_plaintext(self):
        key = self.agents.folder / "key"
        key.write_text(_selkie.run("keygen")[1])
        key.chmod(0o644)
        first = self.start_with_secret(ALICE, "--key", key, "--unencrypted", "send")
        stranger = self.start(BOB, "--trusted-network", join=first)
        self.until_logged(first, refusal(stranger.address, BOB))
        self.assert_alone(first, stranger)

    def test_different_users_trust_the_network(self):
        first = self.start_with_secret(ALICE, "--trusted-network")
        self.until_shared(self.start(BOB, "--trusted-network", join=first))

    def test_a_user_namespace_has_the_user_who_created_it(self):
        rootless = "unshare --map-root-user"
        if subprocess.run([*rootless.split(), "true"], user=ALICE, check=False).returncode != 0:
            self.skipTest("no right to run unshare like this")
        first = self.start_with_secret(ALICE, before=rootless)
        self.until_shared(self.start(ALICE, join=first))
        stranger = self.start(BOB, "--trusted-network", join=first)
        self.until_logged(first, f"ignored {stranger.address}, which belongs to another user")
        self.assert_alone(stranger)


if __name__ == "__main__":
    unittest.main()
