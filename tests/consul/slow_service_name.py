"""Clients that reach the API as consul.service.consul, with the settings of the manual."""

import subprocess
import unittest

import _lab
import _manual
from _lab import _network

NAME, TOKEN = "consul.service.consul", "0123456789abcdef+XYZ"


class ServiceName(unittest.TestCase):
    def test_the_name_resolves_and_grants_only_the_catalog(self):
        self.network = self.enterContext(_network.Network())
        server, client = _lab.Machine(self, 1), _lab.Machine(self, 2)
        token, config = (self.network.agents.folder / name for name in ("token", "consul.conf"))
        token.write_text(TOKEN)
        recipe = _manual.block("docs/from-consul.md", "service consul:8500")
        config.write_text(recipe.replace("/var/lib/selkie/consul.token", str(token)))
        flags = "--config", config, "--dns", f"{server.ip}:53", "--dns-domain", "consul"
        agent = self.network.start_member(server.host, *flags)
        dig = "nsenter", f"--net=/run/netns/{client.host}", "dig", f"@{server.ip}", "+short", NAME
        _lab.until(lambda: subprocess.run(dig, capture_output=True, text=True).stdout.split() == [server.ip], agent)

        def status(host, path="agent/services", method="GET", machine=client, ip=server.ip, **fields):
            return machine.fetch(f"{ip}:8500", f"/v1/{path}", method, headers={"Host": host, **fields}).status

        for host in (NAME, f"{NAME}:8500", NAME.upper()):
            self.assertEqual(status(host), 200, host)
        for host in (f"a.{NAME}", f"{NAME}.example", NAME[:-1], "web.service.consul", "consul.service.selkie"):
            self.assertEqual(status(host), 403, host)
        self.assertEqual(status(NAME, Origin="http://other.example"), 403)
        self.assertEqual(status(NAME, machine=server), 200)
        self.assertEqual(status(NAME, machine=server, ip="127.0.0.1"), 403)
        write = NAME, "agent/maintenance?enable=true", "PUT"
        self.assertEqual(status(*write), 403)
        self.assertEqual(status(*write, Authorization=f"Bearer {TOKEN}"), 200)


if __name__ == "__main__":
    _lab.main()
