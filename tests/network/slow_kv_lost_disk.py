"""A confirmed write survives if all agents are killed right after it and any one disk is lost, provided that two
members have a file."""

import signal
import unittest

import _network
import _kv

MEMBERS = 5
SEEDS = ",".join(f"10.0.0.{number + 1}" for number in range(MEMBERS))


class LostDisk(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.members = self.network.members
        self.hosts = [self.network.add_host(f"10.0.0.{number + 1}/24") for number in range(MEMBERS)]

    def start_all(self, files):
        for number, host in enumerate(self.hosts):
            flags = ("--kv-file", files[number]) if number in files else ()
            self.network.start_member(host, "--join", SEEDS, *flags, name=f"m{number}")
        self.network.agree("all have started")
        _kv.until_synced(*self.members)

    def kill_all(self):
        for member in self.members:
            member.signal(signal.SIGKILL)
        for member in self.members:
            member.exit_code()
        self.members.clear()

    def agreed_values(self):
        """The agents without a file can be synced before those with a file have started."""
        for member in self.members:
            _kv.put(member, f"barrier/{member.namespace}", ephemeral=True, wait=True)
        return [_kv.values(member, "data/") for member in self.members]

    def check(self, with_file, writer):
        files = {number: self.network.agents.folder / f"{number}.kv" for number in with_file}
        self.start_all(files)
        for lost in with_file:
            _kv.put(self.members[writer], "data/key", f"before disk {lost} was lost", wait=True)
            self.kill_all()
            files[lost].unlink(missing_ok=True)
            self.start_all(files)
            self.assertEqual(self.agreed_values(), MEMBERS * [{"data/key": f"before disk {lost} was lost"}])

    def test_all_have_a_file(self):
        self.check(with_file=range(MEMBERS), writer=2)

    def test_the_writer_and_one_other_have_a_file(self):
        self.check(with_file=(1, 4), writer=1)

    def test_two_have_a_file_but_not_the_writer(self):
        self.check(with_file=(2, 4), writer=3)

    def test_all_have_a_file_but_the_writer(self):
        self.check(with_file=range(1, MEMBERS), writer=0)


if __name__ == "__main__":
    _network.main()
