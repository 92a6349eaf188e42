"""What members answer to queries: texts that are cut off, and their round-trip times."""

import json
import unittest

import _agents


class Answers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        agents = cls.enterClassContext(_agents.Agents())
        handlers = [f"--on=query:{size}=head -c {size} /dev/zero" for size in (1025, 65536, 65537)]
        cls.db = agents.start("--profile", "local", "--name", "db-1", *handlers)
        cls.web = agents.start("--profile", "local", "--name", "web-2", join=cls.db)
        cls.db.until_prints(r"^\d.* web-2 ", "rtt")
        cls.web.until_prints(r"^\d.* db-1 ", "rtt")

    def test_truncated_answers_are_marked(self):
        for asker in (self.db, self.web):
            for size, is_cut in ((1025, False), (65536, False), (65537, True)):
                code, out, _ = asker.run("query", "--json", "--name", "db-1", size)
                answer = json.loads(out.splitlines()[0])
                self.assertEqual((code, answer.get("cut", False)), (int(is_cut), is_cut), size)
                code, out, _ = asker.run("query", "--name", "db-1", size)
                self.assertEqual((code, "(truncated: " in out), (int(is_cut), is_cut))

    def test_a_member_tells_its_round_trip_times(self):
        code, out, err = self.web.run("rtt", "--from", "db-1", "web-2")
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, rf"^\d[\d.]* ms  web-2  {self.web.address}\n$")
        (time,) = self.web.json("rtt", "--from", self.db.address)
        self.assertEqual(time["name"], "web-2")
        self.assertGreater(time["rtt_s"], 0)

    def test_a_member_that_cannot_be_queried_is_named(self):
        for flags, complaint in (
            (("--from", "db-2"), '--from: there is no member "db-2"'),
            (("--from", "db-1", "web-3"), 'there is no member "web-3"'),
        ):
            code, _, err = self.web.run("rtt", *flags)
            self.assertEqual(code, 1)
            self.assertIn(complaint, err)


if __name__ == "__main__":
    unittest.main()
