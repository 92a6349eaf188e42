"""`selkie owner` and /v1/owners: the member that a key belongs to."""

import unittest

import _agents
from _agents import until


class Owner(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.one = cls.agents.start("--name", "one", "--tag", "role=cache")
        cls.two = cls.agents.start("--name", "two", "--tag", "role=cache", "--service", "web:80", join=cls.one)
        cls.three = cls.agents.start("--name", "three", "--tag", "weight=0", "--tag", "role=idle", join=cls.one)
        cls.all = (cls.one, cls.two, cls.three)
        until(lambda: all(cls.knows_all(agent) for agent in cls.all), *cls.all)

    @staticmethod
    def knows_all(agent):
        members = agent.json("members")["members"]
        return len(members) == 3 and all("role" in member["tags"] for member in members)

    def owners(self, key, *flags):
        """All agents give the same answer."""
        found = [[owner["name"] for owner in agent.json("owner", key, *flags)["owners"]] for agent in self.all]
        self.assertEqual(found, found[:1] * 3)
        return found[0]

    def test_all_agents_find_the_same_owner(self):
        keys = [f"key {i}/ü&%" for i in range(20)]
        owners = {self.owners(key)[0] for key in keys}
        self.assertEqual(owners, {"one", "two"})
        for key in keys[:3]:
            self.assertEqual(sorted(self.owners(key, "-n", "5")), ["one", "two"])

    def test_owners_can_be_chosen(self):
        self.assertEqual(self.owners("user:42", "--service", "web"), ["two"])
        self.assertEqual(sorted(self.owners("user:42", "--tag", "role=cache", "-n", "2")), ["one", "two"])
        self.assertEqual(sorted(self.owners("user:42", "--tag", "role", "-n", "3")), ["one", "two"])

    def test_the_table_has_name_and_address(self):
        code, out, err = self.one.run("owner", "user:42", "--service", "web")
        self.assertEqual((code, out.split(), err), (0, ["two", self.two.address], ""))

    def test_a_key_without_an_owner_is_a_failure(self):
        code, out, err = self.one.run("owner", "user:42", "--service", "db")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("no member", err)

    def test_wrong_arguments_are_refused(self):
        for flags, complaint in (
            (["a", "--service", "web", "--tag", "role"], "cannot be used together"),
            (["a", "-n", "17"], "16"),
            ([], "KEY"),
        ):
            code, out, err = self.one.run("owner", *flags)
            self.assertEqual((code, out), (2, ""), err)
            self.assertIn(complaint, err)


if __name__ == "__main__":
    unittest.main()
