"""An agent goes on while its disk is full, says so once, and its files stay valid. No change of the keys locks out a
machine with a full disk, nor one that is off or reboots."""

import re
import signal
import time
import unittest

import _network
from _network import _agents, _selkie


class FullDisk(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.disk = self.network.agents.folder / "disk"
        self.disk.mkdir()
        _network.run("mount", "-t", "tmpfs", "-o", "size=64k", "none", self.disk)
        self.addCleanup(_network.run, "umount", "--lazy", self.disk)  # the agent still holds its lock
        self.snapshot = self.disk / "snapshot"

    def start(self, number, *flags):
        host = self.network.add_host(f"10.0.0.{number}/24")
        return self.network.start_member(host, "--join", "10.0.0.1", *flags)

    def fill(self):
        """Until no byte fits."""
        with open(self.disk / "large", "wb", buffering=0) as file:
            for size in (4096, 1):
                try:
                    while True:
                        file.write(bytes(size))
                except OSError:
                    pass

    def stored(self):
        """The addresses of the members in the snapshot."""
        content = self.snapshot.read_bytes() if self.snapshot.exists() else b""
        return [number for number in range(1, 9) if bytes((10, 0, 0, number, 0x1F, 0x0A)) in content]

    def test_all_goes_on(self):
        other_key, self.network.key = self.network.key, self.disk / "cluster.key"
        self.network.key.write_text(other_key.read_text())
        self.network.key.chmod(0o600)
        agent = self.start(1, "--snapshot", self.snapshot)
        self.network.key = other_key
        other = self.start(2)
        _agents.until(lambda: self.stored() == [1, 2], agent)
        files = {path: path.read_bytes() for path in self.disk.iterdir()}

        self.fill()
        new_key = self.network.agents.folder / "new.key"
        new_key.write_text(_selkie.run("keygen")[1])
        code, _, err = other.run("keys", "install", new_key)
        self.assertIn("No space left on device", err)
        self.assertEqual(code, 1)
        self.start(3)
        _agents.until(lambda: "cannot write the snapshot" in agent.text(), agent)
        self.start(4)
        self.network.agree("all agree with a full disk")
        time.sleep(11)  # it tries again
        self.assertEqual(agent.text().count("cannot write the snapshot"), 1)
        (self.disk / "large").unlink()
        self.assertEqual({path: path.read_bytes() for path in self.disk.iterdir()}, files)

        _agents.until(lambda: f"the snapshot {self.snapshot} is written again" in agent.text(), agent)
        self.assertEqual(self.stored(), [1, 2, 3, 4])
        self.assertEqual(other.run("keys", "install", new_key)[0], 0)

    def start_with_own_key(self, number, folder):
        """Start a member at its address, perhaps again, with a key file that it need not share."""
        file, shared = folder / f"{number}.key", self.network.key
        if not file.exists():
            file.write_text(shared.read_text())
            file.chmod(0o600)
        if number not in self.hosts:
            self.hosts[number] = self.network.add_host(f"10.0.0.{number}/24")
        self.network.key = file
        member = self.network.start_member(self.hosts[number], "--join", "10.0.0.1,10.0.0.2", "--tag", f"host={number}")
        self.network.key = shared
        return member

    def test_nobody_is_locked_out_without_being_named(self):
        self.hosts = {}
        folder = self.network.agents.folder
        first = self.start_with_own_key(1, folder)
        self.start_with_own_key(2, self.disk)
        off, reboots = self.start_with_own_key(3, folder), self.start_with_own_key(4, folder)
        self.network.agree("four members meet")
        _agents.until(lambda: all(member["name"] for member in first.json("members")["members"]), first)
        self.fill()
        self.network.kill(off)
        reboots.signal(signal.SIGTERM)
        reboots.exit_code()
        self.network.members.remove(reboots)
        _agents.until(lambda: sorted(first.members().values()) == ["alive", "alive", "failed", "left"], first)

        new = folder / "new.key"
        new.write_text(_selkie.run("keygen")[1])
        self.assertIn("member-2: ", first.run("keys", "install", new)[2])
        old_key, new_key = first.json("keys")[0]["keys"]
        repairs = {
            "member-2": (self.disk / "large").unlink,
            "member-3": lambda: self.start_with_own_key(3, folder),
            "member-4": lambda: self.start_with_own_key(4, folder),
        }
        while repairs:
            code, _, err = first.run("keys", "use", new_key)
            self.assertEqual(code, 1)
            named = re.search(r"selkie keys: (member-\d)", err)
            self.assertIsNotNone(named, err)
            repairs.pop(named.group(1))()
            self.network.agree(f"{named.group(1)} is well again")
            self.assertEqual(first.run("keys", "install", new)[0] == 0, "member-2" not in repairs)
        self.assertEqual(first.run("keys", "use", new_key)[0], 0)
        self.assertEqual(first.run("keys", "remove", old_key)[0], 0)
        self.network.agree("all have the new key")


if __name__ == "__main__":
    _network.main()
