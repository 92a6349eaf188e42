"""The manual's recipes that reboot, restart and retire machines, in situations in which they could do harm.

Most tests end with a restart of all agents, and then check DNS, the leader and the store."""

import contextlib
import subprocess
import unittest

import _manual
import _network
import slow_manual
from _network import _agents
from slow_manual import LOGGER, REBOOT, install, reboot_without

(RESTART,) = _manual.section("docs/maintenance.md", "Restart only the agent")
(RETIRE,) = _manual.section("docs/maintenance.md", "Retire a machine")
(CONFIRM,) = _manual.section("docs/kv.md", "Restarting and replacing machines")
(RETIRE_VOTER,) = _manual.section("docs/leader.md", "Adding, removing and replacing voters")

VOTER, WEB = "election scheduler quorum=2\n", "service web:80\n"
QUESTION = "dig @127.0.0.1 -p 8600 +short web.service.selkie"
LARGE_PACKETS = "udp length > 1100 drop"  # the store needs them, and gossip does not
BLOCKED_S = 6  # a recipe without its checks would have ended by then


class Machine(slow_manual.Host):
    """It keeps its state over restarts. `sudo` and `systemctl` only write their arguments to the file `calls`."""

    def __init__(self, case, number, settings, flags=""):
        self.address = f"10.0.0.{number}"
        super().__init__(case, f"host{number}", self.address)
        self.lines, self.flags = f"snapshot snapshot\nkv-file kv\njoin lan, 10.0.0.1, 10.0.0.2\n{settings}", flags
        for program in "sudo", "systemctl":
            install(self.home / program, LOGGER)

    def boot(self):
        self.start_agent(self.lines, self.flags)

    def shut_down(self):
        self.agent.terminate()
        self.agent.wait(_agents.DEADLINE)

    def calls(self):
        return self.run("touch calls; cat calls")


class Recipes(unittest.TestCase):
    setUp = slow_manual.Manual.setUp

    def start_cluster(self, *machines):
        self.boot(*machines)
        machines[0].run("selkie kv set --wait db/host db-2")
        return machines

    def boot(self, *machines):
        for machine in machines:
            machine.boot()
        for machine in machines:
            machine.run(f"selkie wait --members {len(machines)} --ready")

    def until_serving(self, machines, webs):
        for machine in machines:
            machine.until(QUESTION, lambda output: sorted(output.split()) == [web.address for web in webs])
            machine.until("selkie leader scheduler", "^host")
            machine.run("selkie kv get db/host", "^db-2$")

    def restart_and_check(self, machines, webs):
        for machine in machines:
            machine.shut_down()
        self.boot(*machines)
        self.until_serving(machines, webs)

    def start_blocked(self, machine, recipe):
        """Pastes a recipe that has to wait, and returns its shell."""
        shell = machine.start(f"set +e\n{recipe}")
        self.assertRaises(subprocess.TimeoutExpired, shell.wait, BLOCKED_S)
        return shell

    def assert_refused(self, machine, recipe, reason):
        """Only the time after which the recipe gives up is shortened."""
        self.assertFalse(machine.paste(recipe.replace("selkie wait", f"selkie wait --timeout {BLOCKED_S}s")))
        self.assertRegex(machine.output, reason)
        self.assertEqual(machine.calls(), "")

    def start_voters_of_which_two_offer_web(self):
        return self.start_cluster(Machine(self, 1, VOTER), Machine(self, 2, VOTER + WEB), Machine(self, 3, VOTER + WEB))

    def test_a_reboot_waits_while_the_other_instance_is_drained(self):
        machines = first, second, third = self.start_voters_of_which_two_offer_web()
        second.run("selkie drain --all")
        third.until("selkie status", "^Healthy")
        self.assert_refused(third, REBOOT, "1 of 2 members")
        self.until_serving(machines, [third])

        shell = self.start_blocked(third, REBOOT)
        second.run("selkie undrain --all")
        self.assertEqual(shell.wait(_agents.DEADLINE), 0, third.log.read_text())
        self.assertIn("systemctl reboot", third.calls())
        third.shut_down()
        self.until_serving([first, second], [second])
        third.boot()
        third.run(_manual.block("docs/maintenance.md", "selkie undrain --all"))
        self.restart_and_check(machines, [second, third])

    def test_no_voter_goes_while_another_voter_is_stopped_or_cut_off(self):
        machines = first, second, third = self.start_voters_of_which_two_offer_web()
        first.shut_down()
        third.until("selkie status", "^Healthy.*host1 left")
        for recipe in REBOOT, RESTART:
            self.assert_refused(third, recipe, "2 of 3 members")
        self.until_serving([second, third], [second, third])

        first.boot()
        third.run("selkie wait --members 3")
        self.network.divide([third], [first, second])
        for recipe in REBOOT, RESTART:
            self.assert_refused(third, recipe, "selkie wait: ")
        self.network.filter()
        self.restart_and_check(machines, [second, third])

    def test_a_voter_that_the_quorum_needs_is_not_rebooted(self):
        machines = first, _, third = self.start_cluster(*(Machine(self, n, WEB + VOTER * (n < 3)) for n in (1, 2, 3)))
        self.until_serving(machines, machines)
        first.until("selkie status", "^Healthy.*no spare voter")
        self.assert_refused(first, REBOOT, "cannot fail over")
        self.assertTrue(third.paste(reboot_without(4)), third.output)
        self.assertIn("systemctl reboot", third.calls())
        self.until_serving(machines, machines[:2])

    def test_a_machine_whose_own_server_is_failing_is_rebooted(self):
        broken = Machine(self, 3, VOTER + "service web:80 check-ttl=1h\n")
        machines = first, second = Machine(self, 1, VOTER), Machine(self, 2, VOTER + WEB)
        for machine in (*machines, broken):
            machine.boot()
        broken.run("selkie report web failing; selkie wait --members 3 --synced; selkie kv set --wait db/host db-2")
        self.until_serving([*machines, broken], [second])
        self.assert_refused(broken, reboot_without(3), "1 of 2 members")
        self.assert_refused(broken, reboot_without(2), "web is failing its health checks on host3")
        for _ in range(2):
            self.assertTrue(broken.paste(reboot_without(2, 3)), broken.output)
        self.assertIn("systemctl reboot", broken.calls())
        broken.shut_down()
        self.until_serving(machines, [second])

    def test_the_last_machine_of_a_service_is_retired_without_a_warning(self):
        first, _, last = self.start_cluster(Machine(self, 1, ""), Machine(self, 2, ""), Machine(self, 3, WEB))
        self.assert_refused(last, REBOOT, "1 of 2 members")
        checks = reboot_without(2, 5, 6, 7, 8)
        self.assertFalse(last.paste("systemctl() { false; }\n" + checks + RETIRE))
        last.run("test -d /var/lib/selkie; selkie members", "retired")
        self.assertTrue(last.paste(RETIRE), last.output)
        last.run("test ! -e /var/lib/selkie")
        last.shut_down()
        first.until("selkie status", "^Healthy.*host3 left")

    def test_old_machines_stay_until_the_new_machines_have_the_store(self):
        old = self.start_cluster(*(Machine(self, number, "") for number in (1, 2, 3)))
        old[0].run("""seq -f '{"key": "many/%g", "value": "x"}' 800 | selkie kv import --wait -""")
        new = [Machine(self, number, VOTER + WEB) for number in (4, 5, 6)]
        self.network.divide(old, new)
        for machine in new:
            machine.boot()
        new[0].run("selkie wait --members 3")
        new[0].until("selkie info", "waits for its seeds")
        self.assert_refused(old[0], CONFIRM, "3 of 6 members")

        self.network.filter()
        old[0].until(CONFIRM, "")  # the status reports the partition for a moment
        for machine in old:
            machine.agent.kill()  # so that no machine can pass anything on afterwards
        new[0].until("selkie force-leave host1 host2 host3", "")
        self.restart_and_check(new, new)
        for machine in new:
            machine.run("selkie kv list many/ | grep -c ^many/", "^800$")

    def test_the_confirmation_fails_if_the_new_machines_drop_out_during_it(self):
        """A write does not wait for failed members."""
        old = self.start_cluster(*(Machine(self, number, "") for number in (1, 2, 3)))
        old[0].run("""seq -f '{"key": "many/%g", "value": "x"}' 800 | selkie kv import --wait -""")
        new = [Machine(self, number, "") for number in (4, 5, 6)]
        self.network.filter(LARGE_PACKETS)
        for machine in new:
            machine.boot()
        old[0].run("selkie wait --members 6")
        shell = self.start_blocked(old[0], CONFIRM.split("selkie status &&")[1])  # the status warns only after a while
        self.network.divide(old, new)
        old[0].until("selkie members --status failed | grep -c ^host", "^3$")
        with contextlib.suppress(subprocess.TimeoutExpired):
            shell.wait(BLOCKED_S)  # the write counts the members only four times a second, and could miss their absence
        self.network.filter(LARGE_PACKETS)  # they are members again, and still lack the store
        self.assertEqual(shell.wait(_agents.DEADLINE), 1, old[0].log.read_text())

    def test_a_retired_voter_does_not_lead_after_its_next_boot(self):
        first, second, removed = self.start_cluster(*(Machine(self, number, VOTER) for number in (1, 2, 3)))
        first.until("selkie leader scheduler --transfer host3", "^host3")
        self.assertTrue(removed.paste(RETIRE_VOTER), removed.output)
        self.assertIn("disable --now selkie", removed.calls())
        removed.shut_down()
        new = Machine(self, 4, VOTER)
        new.boot()
        first.until("selkie leader scheduler --transfer host4", "^host4")
        first.until("selkie leader scheduler --transfer host1", "^host1")
        first.run("sleep 4")  # until the new voter counts

        # Somebody starts it all the same. Each side has the quorum.
        self.network.divide([first, new], [second, removed])
        removed.boot()
        second.until("selkie members --status failed", "host1.*host4")
        removed.run("sleep 8; ! selkie leader scheduler")  # the old lease and an election would have ended
        first.until("selkie leader scheduler", "^host[14]")


if __name__ == "__main__":
    _network.main()
