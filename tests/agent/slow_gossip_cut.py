"""The manual's example of what commands and DNS show in a gossip cut."""

import re
import shutil
import signal
import subprocess
import unittest

import _agents
import _dns
import _manual
from _agents import until


def without_times(table):
    return re.sub(r"failed at .*", "failed", table)


class Example(unittest.TestCase):
    @unittest.skipUnless(shutil.which("dig"), "dig is not installed")
    def test_lost_instances_stay_in_dns_and_the_status_says_so(self):
        example = _manual.block("docs/catalog.md", "$ selkie services")
        _, services, table, dig, addresses = re.split(r"(?m)^\$ (.*)\n", example)
        agents = self.enterContext(_agents.Agents())
        balancer = agents.start("--name", "lb", "--profile", "local", "--dns", "127.0.0.1:0")
        servers = [
            agents.start("--name", f"web-{number}", "--profile", "local", "--service", f"web:{ip}:80", join=balancer)
            for number, ip in enumerate(addresses.split(), 1)
        ]
        dns = balancer.json("info")["dns"][0]
        until(lambda: _dns.ask(dns, "web.service.selkie")[1] == 2, balancer)
        for server in servers:
            server.signal(signal.SIGKILL)  # the balancer's agent cannot tell that from a cut

        until(lambda: without_times(balancer.run(*services.split()[1:])[1]) == without_times(table), balancer)
        answer = subprocess.check_output(dig.replace("8600", dns.rpartition(":")[2]).split(), text=True)
        self.assertCountEqual(answer.split(), addresses.split())
        self.assertIn("web has no passing instance: 2 lost. DNS still hands out", balancer.run("status")[1])


if __name__ == "__main__":
    unittest.main()
