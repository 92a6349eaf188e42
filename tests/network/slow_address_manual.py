"""What the manual says about addresses, as it is written there, on machines with several networks."""

import os
import re
import shlex
import subprocess

import _address_case
import _manual
import _topologies as build
from _address_case import usually
from _network import _selkie
from _topologies import PRIVATE, TUNNEL, VAGRANT
from _topology import MEMBERS, each

HOST_NAMES = each("host{}")


class QuickStart(_address_case.Case):
    """The third machine gets the command of the second."""

    def shell(self, line):
        environment = {**os.environ, "PATH": f"{_selkie.BUILD}:{os.environ['PATH']}"}
        command = ["nsenter", "--net=/run/netns/a", "sh", "-c", line]
        return subprocess.run(command, env=environment, check=True, stdout=subprocess.PIPE, text=True).stdout

    def start(self, machines):
        for machine in machines:
            self.start_web_server(machine)
            _, _, *flags = shlex.split(self.commands[machine])
            launcher = self.net.launcher(machine, _selkie.SELKIE)
            self.agents[machine] = self.network.agents.start(*flags, name=machine, namespace=machine, program=launcher)

    def name_as_debian_does(self):
        for machine, name in HOST_NAMES.items():
            self.net.name(name, "127.0.1.1", on=machine)

    def assert_quick_start_works(self, pattern):
        keygen, on_first, on_second = _manual.block("README.md", "test -s cluster.key").commands
        dig = _manual.block("README.md", "$ dig").commands[0].removeprefix("$ ")
        os.chdir(self.directory)
        self.shell(keygen)
        self.commands = {"a": on_first, "b": on_second, "c": on_second}
        self.start_in_order()

        addresses = each(pattern)
        expected = sorted((HOST_NAMES[machine], addresses[machine], "alive") for machine in MEMBERS)

        def listed(machine):
            return sorted((row["name"] or "", row["host"], row["status"]) for row in self.rows(machine))

        self.until(lambda: [listed(machine) for machine in MEMBERS if listed(machine) != expected])
        self.until(lambda: set(self.shell(dig).split()) ^ {addresses["b"], addresses["c"]})
        for machine in MEMBERS:
            self.assertEqual([self.fetch_name(machine, addresses[server]) for server in "bc"], ["b", "c"])

    @usually("key/first")
    def test_a_firewalled_public_network(self):
        build.public_firewalled(self.net)
        self.assert_quick_start_works(PRIVATE)

    @usually("key/last")
    def test_a_firewalled_public_network_and_the_own_name_on_loopback(self):
        build.public_firewalled(self.net)
        self.name_as_debian_does()
        self.assert_quick_start_works(PRIVATE)

    @usually("key/last")
    def test_vagrant(self):
        build.vagrant(self.net)
        self.assert_quick_start_works(VAGRANT)

    @usually("key/first")
    def test_vagrant_and_the_own_name_on_loopback(self):
        build.vagrant(self.net)
        self.name_as_debian_does()
        self.assert_quick_start_works(VAGRANT)


class GettingStarted(_address_case.Case):
    def test_the_packaged_settings_and_two_seeds_whose_own_names_are_on_loopback(self):
        build.public_firewalled(self.net)
        for machine, address in each(PRIVATE).items():
            self.net.name(HOST_NAMES[machine], address)
            self.net.name(HOST_NAMES[machine], "127.0.1.1", on=machine)
        commands = _manual.block("docs/getting-started.md", "echo cluster").commands
        seeds = next(line for line in commands if line.startswith("echo join")).removeprefix("echo join").split(">")[0]
        self.net.join_all("lan," + seeds.replace(" ", ""))
        self.assert_forms(PRIVATE)


class Recipes(_address_case.Case):
    def configure(self, block):
        """The examples are for the fifth machine."""
        for machine, number in each("{}").items():
            settings = self.directory / f"{machine}.conf"
            settings.write_text(re.sub(r"\.5\b", f".{number}", block))
            self.net.flags[machine] = ("--config", settings)

    def test_nat(self):
        build.clouds(self.net, b=2, c=3)
        self.configure(_manual.block("docs/configuration.md", "advertise 203.0.113.5"))
        self.assert_forms("203.0.113.{}")

    def test_a_published_port_that_the_seeds_do_not_name(self):
        build.published_ports(self.net, MEMBERS)
        for machine, address in each(PRIVATE).items():
            self.net.shell(f"host-{machine}", "nft flush chain ip t prerouting")
            self.net.publish(f"host-{machine}", address, "172.17.0.2", "tcp dport 8080")
            self.net.publish(f"host-{machine}", address, "172.17.0.2:7946", "udp dport 17000")
        self.configure(_manual.block("docs/configuration.md", "advertise 10.0.0.5:17000"))
        self.assert_forms(PRIVATE)

    def check_tunnel(self, block):
        """The machines of the first site name the seed by its address in their LAN."""
        build.two_sites(self.net)
        self.net.start_tunnels()
        self.net.name("host1", "192.168.1.1", on="ab")
        self.net.join_all("host1")
        self.configure(block)
        self.assert_forms(TUNNEL)

    def test_the_interface_of_a_tunnel(self):
        self.check_tunnel(_manual.block("docs/configuration.md", "advertise interface:"))

    def test_the_range_of_a_tunnel(self):
        self.check_tunnel(_manual.block("docs/configuration.md", "advertise 100.64.0.0/10"))


if __name__ == "__main__":
    _address_case.main()
