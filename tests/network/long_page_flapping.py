"""`selkie status` and the web UI name the members that fail and return. Virtual time makes the minutes quick."""

import unittest

import _network
from _virtual_cluster import Cluster

import _browser  # isort: skip (_network extends the path)


class Flapping(unittest.TestCase):
    def test_the_finding_names_only_the_member_that_has_returned(self):
        cluster = Cluster(self)
        (reader,) = cluster.add(1, "--http", "127.0.0.1:9746")
        _, _, flapping, crashed = cluster.add(4)
        cluster.start(*cluster.machines)
        cluster.run(15)
        cluster.crash(crashed)
        for _ in range(4):
            cluster.crash(flapping)
            cluster.run(20)
            cluster.start(flapping)
            cluster.run(10)
        sentence = f"Members have failed and returned 4 times ({flapping.name})"
        self.assertIn(sentence, reader.agent.run("status")[1])
        browser = self.enterContext(_browser.Browser())
        browser.open("http://127.0.0.1:9746/")
        browser.wait_for_text(sentence)
        browser.activate("#summary a", flapping.name)
        browser.wait_for_text(flapping.name, "failed and returned", selector="#subject-banner")


if __name__ == "__main__":
    _network.main()
