"""How the commands and the web UI show an unresponsive member. Virtual time holds that state for as long as needed."""

import unittest

import _network
from _virtual_cluster import Answers, Cluster

import _browser  # isort: skip (_network extends the path)


class Unresponsive(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self)
        (self.reader,) = self.cluster.add(1, "--service", "web:80", "--http", "127.0.0.1:9746")
        self.cluster.add(1, "--service", "web:80")
        (self.victim,) = self.cluster.add(1, "--service", "web:80,alone:81")
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(15)

    def run_until(self, answers):
        for _ in range(100):
            self.cluster.clock.run(0.1)
            if self.reader.answers("web") == answers:
                return
        self.fail(f"the answers are {self.reader.answers('web')} instead of {answers}")

    def cut_victim_off(self):
        self.cluster.cut(self.victim)
        self.run_until(Answers(2, 2))
        self.assertEqual(self.reader.members("suspect"), {"m3"})

    def heal(self):
        self.cluster.cut()
        self.run_until(Answers(3, 3))

    def list_left_out(self):
        lines = self.reader.agent.run("services")[1].splitlines()
        return [line for line in lines if "out of rotation" in line]

    def test_the_commands_name_the_cause(self):
        self.cut_victim_off()
        (line,) = self.list_left_out()
        self.assertRegex(line, r"^web +passing +m3 .*unresponsive")
        why = self.reader.agent.run("why", "m3")[1]
        self.assertRegex(why, r"^m3 \S+ suspect since .*, unresponsive .*, suspected by m")
        self.assertNotIn("impaired", why + self.reader.agent.run("members")[1].lower())
        self.heal()
        self.assertEqual(self.list_left_out(), [])
        self.assertNotIn("unresponsive", self.reader.agent.run("why", "m3")[1])

    def test_the_ui_names_the_cause(self):
        browser = self.enterContext(_browser.Browser())
        browser.open("http://127.0.0.1:9746/#service=web")
        browser.wait_for_text("3 of 3 in DNS", selector="#view")
        self.cut_victim_off()
        browser.wait_for_text("2 of 3 in DNS", "out of rotation: its member is unresponsive", selector="#view")
        self.assertNotIn("impaired", browser.value("document.body.innerText"))
        browser.activate("#tab-overview")
        browser.wait_for_text("web 2/3", "alone 1/1", selector="#service-grid")
        self.heal()
        browser.wait_for_text("web 3/3", selector="#service-grid")
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    _network.main()
