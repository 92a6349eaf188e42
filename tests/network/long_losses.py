"""What ends the report of a lost instance, and what does not. The agents run in virtual time."""

import concurrent.futures
import unittest

import _network
from _virtual_cluster import Cluster

HOUR = 3600


def lost(machine):
    return sorted(f"{one['member']} {one['id']}" for one in machine.request("services?stale=true")["lost"])


class Case(unittest.TestCase):
    """m1 and m2 keep their instances of web, and m3 and m4 lose theirs."""

    LOSSES = ["m3 web:80", "m4 web:80"]

    def form(self, *flags):
        self.cluster = Cluster(self)
        self.survivors = self.cluster.add(2, "--profile", "local", "--service", "web:80")
        self.victims = self.cluster.add(2, "--profile", "local", *flags)
        self.first, self.second = self.survivors
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(5)

    def restart(self, machine, end=None):
        (end or self.cluster.stop)(machine)
        machine.start()
        self.cluster.run(5)

    def expect(self, losses):
        self.cluster.run(2)
        self.assertEqual([lost(machine) for machine in self.survivors], [losses, losses])

    def check_that_only_a_new_instance_ends_a_loss(self):
        for route in "drain", "undrain":
            with concurrent.futures.ThreadPoolExecutor() as pool:  # the response needs a timer
                response = pool.submit(self.first.request, route, service="web")
                self.cluster.run_slowly_until(response.done)
            response.result()
            self.expect(self.LOSSES)
        self.restart(self.first)
        self.restart(self.second, self.cluster.crash)
        self.expect(self.LOSSES)

        self.first.request("register", service="web:81")
        self.cluster.run(2)
        remaining = lost(self.first)
        self.assertEqual(len(remaining), 1)
        self.restart(self.first, self.cluster.crash)  # the instance does not count twice
        self.expect(remaining)
        self.second.request("register", service="web:82")
        self.expect([])
        self.restart(self.first, self.cluster.crash)
        self.expect([])


class FailedMembers(Case):
    def setUp(self):
        self.form("--service", "web:80")
        for machine in self.victims:
            self.cluster.crash(machine)
            self.cluster.run(10)
        self.expect(self.LOSSES)
        self.file = self.cluster.agents.folder / "m1.snapshot.lost"

    def test_only_a_new_instance_ends_a_loss(self):
        self.check_that_only_a_new_instance_ends_a_loss()

    def test_an_instance_that_is_back_ends_only_its_own_loss_also_while_an_agent_is_down(self):
        self.cluster.stop(self.first)
        self.cluster.start(self.victims[0], self.first)
        self.cluster.run(5)
        self.expect(["m4 web:80"])

    def test_a_crash_revives_no_loss_that_the_operator_has_ended(self):
        self.second.request("force-leave", address="127.0.0.3:7946")
        self.cluster.run(2)
        self.restart(self.first, self.cluster.crash)
        self.expect(["m4 web:80"])
        self.cluster.stop(self.first)
        self.second.request("deregister", service="web", lost=True)
        self.first.start()
        self.cluster.run(5)
        self.expect([])

    def test_the_time_without_an_agent_counts_towards_the_day(self):
        self.cluster.stop(*self.survivors)
        self.cluster.clock.jump(23 * HOUR)
        self.first.start()
        self.assertEqual(lost(self.first), self.LOSSES)
        self.cluster.clock.jump(HOUR)
        self.assertEqual(lost(self.first), [])

    def test_a_damaged_file_is_reported_once(self):
        self.cluster.stop(self.first)
        text = self.file.read_text()
        for damaged in "", text[:-9], text.replace("/lost/", "/lust/"), text.replace('"cause"', '"x"'):
            self.file.write_text(damaged)
            self.first.start()
            self.assertEqual(lost(self.first), [])
            self.cluster.stop(self.first)
        self.first.start()
        self.assertEqual(self.first.agent.text().count(f"cannot use {self.file}: it is damaged"), 4)


class Restarts(Case):
    def test_a_restart_with_a_new_service_line_ends_a_loss(self):
        self.form()
        restarting, victim = self.victims
        victim.request("register", service="web:80", ttl_s=2)
        self.cluster.run(4)
        self.expect(["m4 web:80"])
        restarting.flags += "--service", "web:80"
        self.restart(restarting)
        self.cluster.run(3)
        self.expect([])

    def test_an_agent_that_returns_hides_no_loss_that_was_announced_without_it(self):
        self.form()
        self.victims[0].request("register", service="web:80")
        self.cluster.run(2)
        self.cluster.stop(self.first)
        self.victims[0].request("register", service="web:80", ttl_s=2)
        self.cluster.run(5)
        self.first.start()
        self.cluster.run(5)
        self.expect(["m3 web:80"])
        self.victims[1].request("register", service="web:81")
        self.expect([])

    def crash_while_the_first_is_down(self):
        self.form("--service", "web:80")
        self.cluster.run(10)  # until the snapshot has all members
        self.cluster.stop(self.first)
        self.cluster.crash(self.victims[1])
        self.cluster.run(10)

    def expect_after_the_start(self, losses):
        self.first.start()
        self.cluster.run(35)
        self.assertEqual((self.first.members("failed"), lost(self.first)), ({"m4"}, losses))

    def test_a_member_that_fails_while_an_agent_is_down_loses_its_instances(self):
        self.crash_while_the_first_is_down()
        self.expect_after_the_start(["m4 web:80"])

    def test_but_not_if_they_are_replaced_in_that_time(self):
        self.crash_while_the_first_is_down()
        self.second.request("register", service="web:81")
        self.expect_after_the_start([])

    def test_nor_if_the_operator_ends_the_loss_in_that_time(self):
        self.crash_while_the_first_is_down()
        self.second.request("deregister", service="web", lost=True)
        self.expect_after_the_start([])


class Partitions(Case):
    def test_a_restored_loss_ends_if_the_member_was_only_cut_off(self):
        self.form()
        member = self.victims[0]
        member.request("register", service="api:1")
        self.cluster.run(2)
        self.cluster.cut(member)
        self.cluster.run(15)
        self.restart(self.first)
        self.expect(["m3 api:1"])
        self.cluster.stop(self.first)
        member.request("deregister", service="api")
        self.cluster.cut()
        self.cluster.run(30)
        self.first.start()
        self.cluster.run(5)
        self.expect([])


class AnnouncedLosses(Case):
    def setUp(self):
        self.form()
        for machine, ttl_s in zip(self.victims, (2, 3)):
            machine.request("register", service="web:80", ttl_s=ttl_s)
        self.cluster.run(3)
        self.expect(self.LOSSES)

    def test_only_a_new_instance_ends_a_loss(self):
        self.check_that_only_a_new_instance_ends_a_loss()

    def test_a_server_on_another_port_ends_one_loss(self):
        self.victims[0].request("register", service="web:81")
        self.expect(["m4 web:80"])

    def test_two_replacements_that_do_not_know_of_each_other_end_two_losses(self):
        self.cluster.cut(self.first)
        for machine in self.survivors:
            machine.request("register", service="web:81")
        self.assertEqual(lost(self.first), lost(self.second))  # each counts only its own
        self.cluster.cut()
        self.cluster.run(2)
        self.expect([])

    def test_the_instance_of_a_new_machine_ends_one_loss(self):
        self.cluster.start(*self.cluster.add(1, "--profile", "local", "--service", "web:80"))
        self.cluster.run(8)
        self.expect(["m4 web:80"])


if __name__ == "__main__":
    _network.main()
