"""Programs with glibc and musl resolve names directly, and through dnsmasq, unbound and BIND with the manual's recipes.

The host has no route to other machines. Its resolvers validate DNSSEC, and their root server does not exist."""

import collections
import glob
import os
import pathlib
import shutil
import signal
import time
import unittest

import _manual
import _network
import slow_manual
from _command import call
from _network import _selkie
from _unbound import DIGEST, HINTS, UNBOUND

TEN = [f"10.0.0.{number}" for number in range(11, 75, 7)]
MANY = [f"10.0.1.{number}" for number in range(1, 121)]
SERVICES = [f"ten:{address}:80" for address in TEN] + [f"many:{address}:80" for address in MANY]
SERVICES += ["one:10.0.0.9:80", "alias:one.service.selkie:80", "web:80"]
BIND = """options { listen-on { 127.0.0.1; }; listen-on-v6 { none; }; pid-file none; session-keyfile none;
    dnssec-validation yes; %s };
controls {};
trust-anchors { . static-ds 1 13 2 "%s"; };
zone "." { type hint; file "hints"; };
"""
REBIND_PROTECTION = "    private-address: 10.0.0.0/8\n"  # unbound removes such addresses from its answers
FAKETIME = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")


def needs(*programs):
    path = f"{os.environ['PATH']}:/usr/sbin"
    missing = ", ".join(name for name in programs if not shutil.which(name, path=path))
    return unittest.skipIf(missing, f"no {missing}: run scripts/setup slow")


@needs("musl-gcc", "dig")
class Resolvers(unittest.TestCase):
    hosts = slow_manual.Manual.hosts

    def setUp(self):
        slow_manual.Manual.setUp(self)
        (self.host,) = self.hosts("host1")
        for library, compiler in ("glibc", os.environ["SELKIE_CC"]), ("musl", "musl-gcc"):
            call(compiler, _selkie.SOURCE / "tests/network/resolve.c", "-o", self.host.home / library)
        (self.host.home / "hints").write_text(HINTS)
        pathlib.Path("/etc/resolv.conf").unlink(missing_ok=True)  # in the overlay
        pathlib.Path("/etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        pathlib.Path("/etc/nsswitch.conf").write_text("hosts: dns\npasswd: files\ngroup: files\n")

    def start_agent(self, settings=""):
        self.host.start_agent("".join(f"service {service}\n" for service in SERVICES) + settings)
        self.host.until("dig @127.0.0.1 -p 8600 +short alias.service.selkie", "10.0.0.9")

    def resolve(self, library, name, count=1):
        return collections.Counter(self.host.run(f"{library} {name}.selkie {count}").split())

    def largest_share(self, library, count):
        found = self.resolve(library, "ten.service", count)
        self.assertLessEqual(set(found), set(TEN))
        print(f"{library}: one of ten instances got {max(found.values())} of {count} look-ups", flush=True)
        return max(found.values()) / count

    def check_names(self, settings=""):
        self.start_agent(f"dns-max-addresses 3\n{settings}")
        self.host.transcript(_manual.block("docs/dns.md", "$ dig "))
        self.host.until("glibc one.service.selkie 1", "10.0.0.9")
        for library in "glibc", "musl":
            for name in "one.service", "one.service.dc1", "alias.service":
                self.assertEqual(self.resolve(library, name), {"10.0.0.9": 1}, (library, name))
            self.assertEqual(self.resolve(library, "host1.node.dc1"), {"10.0.0.5": 1})
            self.assertEqual(self.resolve(library, "nobody.service"), {"nothing": 1})
            self.assertLessEqual(set(self.resolve(library, "many.service", 20)), set(MANY))
        self.assertEqual(len(self.host.run("dig +short _ten._tcp.service.dc1.selkie SRV").splitlines()), 10)
        self.host.run("selkie drain one")
        self.host.until("glibc one.service.selkie 1", "nothing")
        self.host.run("selkie undrain one")
        self.host.until("musl alias.service.selkie 1", "10.0.0.9")

    def test_without_a_forwarder(self):
        self.check_names("dns 127.0.0.1:53")

    def test_the_limit_spreads_the_load_of_a_glibc_client_in_the_subnet_of_the_instances(self):
        self.start_agent("dns 127.0.0.1:53")
        self.host.until("ip -6 address show dev eth0 -tentative", "fe80")  # or glibc does not look at prefixes
        self.assertGreater(self.largest_share("glibc", 100), 0.4)
        for limit, share in (3, 0.4), (1, 0.2):
            self.host.configure(f"dns-max-addresses {limit}")
            self.assertLessEqual(self.largest_share("glibc", 1000), share)

    @needs("dnsmasq")
    def test_dnsmasq(self):
        (self.host.home / "dnsmasq.conf").write_text(_manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"))
        self.host.start("exec dnsmasq --no-daemon --no-resolv --no-hosts --stop-dns-rebind --conf-file=dnsmasq.conf")
        self.check_names()

    def start_unbound(self, environment=""):
        recipe = _manual.file("docs/dns.md", "/etc/unbound/unbound.conf.d/selkie.conf")
        (self.host.home / "unbound.conf").write_text(UNBOUND + REBIND_PROTECTION + recipe)
        self.host.start(f"{environment} exec unbound -d -c unbound.conf")

    @needs("unbound")
    def test_unbound(self):
        self.start_unbound()
        self.check_names()

    @needs("unbound")
    @unittest.skipUnless(FAKETIME, "no libfaketime")
    def test_unbound_answers_soon_after_an_outage_of_four_minutes(self):
        """The clock of unbound runs ten times as fast."""
        _network.run("mount", "-t", "tmpfs", "none", "/dev/shm")  # libfaketime leaves files there
        self.start_unbound(f"LD_PRELOAD={FAKETIME[0]} FAKETIME='+0 x10'")
        self.start_agent()
        self.host.until("glibc one.service.selkie 1", "10.0.0.9")
        query = r"\0\1\1\0\0\1\0\0\0\0\0\0\3one\7service\6selkie\0\0\1\0\1"
        self.host.start(f"while sleep 0.05; do printf '{query}' >/dev/udp/127.0.0.1/53; done")
        os.killpg(self.host.agent.pid, signal.SIGTERM)
        self.host.agent.wait()
        time.sleep(24)  # the fault itself
        self.start_agent()
        start = time.monotonic()
        self.host.until("dig +short +tries=1 +time=1 one.service.selkie", "^10.0.0.9")
        self.assertLess(10 * (time.monotonic() - start), 60)

    def start_bind(self, options):
        zone = _manual.file("docs/dns.md", "/etc/bind/named.conf.local")
        (self.host.home / "named.conf").write_text(BIND % (options, DIGEST) + zone)
        self.host.start("exec named -g -n 1 -c $PWD/named.conf")

    @needs("named")
    def test_bind(self):
        self.start_bind(_manual.block("docs/dns.md", "validate-except"))
        self.check_names()

    @needs("named")
    def test_bind_needs_the_exception_from_validation(self):
        self.start_bind("")
        self.start_agent()
        self.host.until("dig +time=15 +tries=1 one.service.selkie", "SERVFAIL")


if __name__ == "__main__":
    _network.main()
