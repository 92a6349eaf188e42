"""An operator sees which members are upgraded."""

import unittest

import _earlier
from _machines import _agents, _network


class Versions(unittest.TestCase):
    def test_the_version_of_a_member_follows_its_upgrade(self):
        _network.run("ip", "link", "set", "lo", "up")
        agents = self.enterContext(_agents.Agents())
        first = agents.start("--name", "first")
        second = agents.start("--name", "second", join=first, program=_earlier.previous() / "bin/selkie")
        version, address = first.json("info")["version"], second.address

        def versions():
            return {member["name"]: member["version"] for member in first.json("members", "--versions")["members"]}

        _agents.until(lambda: versions() == {"first": version, "second": "<0.4"}, first)
        second.process.terminate()
        second.exit_code()
        agents.start("--name", "second", join=first, bind=address)
        _agents.until(lambda: versions() == {"first": version, "second": version}, first)


if __name__ == "__main__":
    _network.main()
