"""The steps of a history: a site that goes through outages, restarts and changes of its networks.

A check first waits for as long as the site may need, because a member can also move to a wrong address late. Tunnels
are plain links, and the tests assign the leases themselves.

After each step, all agents must list exactly the expected addresses. For a limit of the choice of the address that the
manual names, a history may accept the notice of `selkie status` instead."""

import re
import shutil
import signal
import time

import _address_case
import _network
from _topology import MEMBERS, each

import _status  # isort: skip (_network extends the path)

SEEDS = "10.0.0.1,10.0.0.2"
NEW = "10.5.0.{}"  # a network that the site gets later
FORMED_S = 8  # the members have met, and have written their snapshots
GRACE_S = 20  # for a busy machine


class History(_address_case.Case):
    grace_s = GRACE_S

    def setUp(self):
        super().setUp()
        self.excused.add("store-link")  # the status rightly remembers the outages of these tests
        self.accepts_notice = False  # instead of the right address, for the limits in docs/protocol/addresses.md

    # ---- What happens to the site ----

    def add_election(self):
        self.net.flags.update(dict.fromkeys(MEMBERS, ("--election", "e quorum=2")))

    def boot(self, machines=None):
        for machine in machines or self.order:
            self.start(machine)
            time.sleep(0.7)

    def form(self, seeds, pattern=None, **addresses):
        """The first start, with the same `join` on all members."""
        self.net.join_all(seeds)
        self.boot()
        self.assert_after(FORMED_S, pattern, **addresses)

    def cut_power(self, machines=MEMBERS):
        self.stop(machines, signal.SIGKILL)

    def restart_together(self, machines=MEMBERS):
        self.stop(machines)
        self.boot(machines)

    def restart_in_turn(self, machines=MEMBERS):
        for machine in machines:
            self.restart(machine)
            time.sleep(3.7)

    def copy_disk(self, original, copy, files=("snapshot", "kv")):
        for suffix in files:
            shutil.copy2(self.directory / f"{original}.{suffix}", self.directory / f"{copy}.{suffix}")

    def add_new_network(self):
        self.net.nic_each("eth2", "new", f"{NEW}/24")

    # ---- Checks ----

    def alive(self, machine):
        return sorted((row["name"] or "", row["host"]) for row in self.rows(machine) if row["status"] == "alive")

    def notices(self, machine):
        """The findings of `selkie status` that name the setting."""
        texts = [finding["text"] for finding in _status.findings(self.agents[machine]).values()]
        return [text for text in texts if "`advertise" in text]

    def find_wrong_list(self, addresses):
        for machine in self.agents:
            if (alive := self.alive(machine)) != sorted(addresses.items()):
                return f"{machine} lists {alive} instead of {addresses}"
        return None

    def find_wrong_address(self, addresses):
        error = self.find_wrong_list(addresses)
        if not error or not self.accepts_notice:
            return error
        elsewhere = [machine for machine in self.agents if self.own_address(machine) != addresses[machine]]
        if elsewhere and all(self.notices(machine) for machine in elsewhere):
            print(f"with the notice: {error}", flush=True)
            return None
        return f"{error}, without the notice on each of {elsewhere}"

    def assert_within(self, seconds, find_error):
        end = time.monotonic() + seconds
        while (error := find_error()) and time.monotonic() < end:
            time.sleep(0.1)
        self.assertFalse(error)

    def assert_after(self, seconds, pattern=None, **addresses):
        """After this time, all agents list exactly these members as alive, at these addresses."""
        addresses = {**(each(pattern) if pattern else {}), **addresses}
        time.sleep(seconds)
        self.assert_within(self.grace_s, lambda: self.find_wrong_address(addresses))

    def assert_stays(self, seconds, pattern):
        """No member moves during this time, not even for a moment."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assertEqual({machine: self.own_address(machine) for machine in MEMBERS}, each(pattern))
            time.sleep(2)
        self.assert_after(0, pattern)

    def assert_joins(self, pattern=None, **addresses):
        """Without waiting for a member to give up an address, which takes 30 s."""
        addresses = {**(each(pattern) if pattern else {}), **addresses}
        start = time.monotonic()
        self.assert_within(10, lambda: self.find_wrong_list(addresses))
        print(f"joined in {time.monotonic() - start:.1f} s", flush=True)

    def find_complaints(self, machine):
        complaints = self.unexcused_problems(self.agents[machine])
        failed = [row["address"] for row in self.rows(machine) if row["status"] == "failed"]
        return complaints + failed + self.notices(machine)

    def assert_no_complaints(self):
        for machine in self.agents:
            self.assert_within(self.grace_s, lambda: self.find_complaints(machine))

    def assert_logs_are_quiet(self):
        """No agent has logged a move, or a warning about an address."""
        logs = {agent.log for agent in self.network.agents.all}
        entries = [entry for log in logs for entry in _network.entries(log.read_bytes())]
        print(f"{len(entries)} lines in the logs", flush=True)
        lines = [f"{entry['level']}: {entry['message']}" for entry in entries if "advertis" in entry["message"]]
        self.assertEqual([line for line in lines if re.search("^warning| instead of ", line)], [])

    def find_other_leaders(self):
        answers = {self.agents[machine].run("leader", "e")[:2] for machine in MEMBERS}
        is_agreed = len(answers) == 1 and all(status == 0 for status, _ in answers)
        return not is_agreed and answers

    def assert_elects_and_writes(self):
        self.assert_within(self.grace_s, self.find_other_leaders)
        self.assert_writes_arrive()
