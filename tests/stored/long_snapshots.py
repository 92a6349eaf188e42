"""Each section of the stored snapshots takes effect, and so do the saved records of other members beside them.

long_instances.py checks the drains and the maintenance in sections 6 and 8."""

import json
import pathlib
import struct

import _network
from _samples import RAISED_TERM, Case, generation, pick, reads, sections, setUpModule, soon_after  # noqa: F401

import _dns  # of tests/agent, which _network adds to the path

YEAR_2001 = 1_000_000_000
ABSENCE_WAIT_S = 120  # after which the agent lists every member of its snapshot (P33.9)
KEY_SIZE = 24  # in section 4: a fingerprint, when the key was added, and until when it encrypted
KEYED = "--key cluster.key"
DNS, CONSUL = "127.0.0.1:8600", "127.0.0.1:8500"
TWO_KEYS = ["e65738efdbea2a1c", "6a86d2cc2c747b99"]  # the fingerprints in the key files of 0.1 and 0.2
NETWORKS = """ip link add wan type veth peer name wan-peer
ip link add lan type veth peer name lan-peer
ip address add 10.0.1.1/24 dev wan
ip address add 10.0.2.1/24 dev lan
for device in wan wan-peer lan lan-peer; do ip link set $device up; done
ip route add default via 10.0.1.254
until [ "$(ip -oneline link | grep -c 'state UP')" = 4 ]; do sleep 0.1; done
"""


def event_clock(snapshot):
    return int.from_bytes(snapshot[3], "little")


def key_dates(snapshot):
    keys = snapshot.get(4, b"")
    return dict(struct.unpack_from("<8sQ", keys, offset) for offset in range(0, len(keys), KEY_SIZE))


def floors(snapshot):
    """The floor of each election's terms in section 7, by its name."""
    found, rest = {}, snapshot.get(7, b"")
    while rest:
        name_end = 1 + rest[0]
        found[rest[1:name_end].decode()] = int.from_bytes(rest[name_end : name_end + 8], "little")
        rest = rest[name_end + 16 :]
    return found


def is_new(member):
    return member["name"].startswith("new-")


class Snapshots(Case):
    def open_snapshot(self, name, address, flags="", seeds=(), members=None, election=None):
        """Restarts the writer of a snapshot at its address, and checks what is common to all snapshots.

        `seeds` are the addresses in section 2. `members` has the status and the tags of those in section 5."""
        path, stored = pathlib.Path(name), sections(name)
        contents, stored_generation, date = path.read_bytes(), generation(name), soon_after(name)
        beside = {other: other.read_bytes() for other in path.parent.glob(f"{name}.*")}
        self.add_address(address)
        own_flags = f"{flags} --bind {address} --snapshot {name} --dns {DNS} --consul-api {CONSUL}"
        own_flags += " --consul-anonymous catalog"
        if "--credential" not in flags:  # which has a name
            own_flags += " --name restarted"
        if election:
            own_flags += f" --election '{election} quorum=1'"

        self.set_date(YEAR_2001)  # so only the snapshot can raise the generation
        self.start(own_flags)
        (own,) = (member for member in self.api("members")["members"] if member["self"])
        self.assertGreater(own["generation"], stored_generation)
        self.agent.process.kill()
        self.agent.process.wait()
        for file, original in {path: contents, **beside}.items():
            file.write_bytes(original)

        self.set_date(date)
        silent = [self.listen(seed) for seed in seeds]
        restarted = self.start(own_flags)
        for seed in silent:
            self.until_readable(seed)

        host = address.rpartition(":")[0]
        for number in range(len(seeds)):  # new members make a majority, without which the agent withholds some answers
            self.start(f"{flags} --name new-{number} --bind {host}:{7000 + number} --join {address}")
        self.agent = restarted
        self.clock.run(ABSENCE_WAIT_S)
        self.until_equal(self.former_members, members or {})

        self.until(lambda: generation(name) > stored_generation)
        rewritten = sections(name)
        self.assertGreaterEqual(event_clock(rewritten), event_clock(stored))
        self.assertLessEqual(key_dates(stored).items(), key_dates(rewritten).items())

    def former_members(self):
        members = [one for one in self.api("members")["members"] if not one["self"] and not is_new(one)]
        return {member["name"]: (member["address"], member["status"], member["tags"]) for member in members}

    def term_of(self, election):
        return self.until(lambda: self.api(f"leader?election={election}")["leader"])["term"]

    def addresses_in_dns(self, name):
        with _dns.udp(DNS) as client:
            client.send(_dns.question(f"{name}.service.selkie"))
            self.until_readable(client)
            answer = client.recv(4096)
        self.assertNotEqual(_dns.read(answer)[1], "SERVFAIL")
        return sorted(_dns.values(answer))

    def records_of(self, service):
        """Only the Consul-compatible API lists the instances of failed members."""
        response = self.get(CONSUL, f"/v1/catalog/service/{service}")
        text = response.read()
        self.assertEqual(response.status, 200, text)
        records = json.loads(text)
        return {one["Node"]: pick(one, "ServiceID ServicePort ServiceTags ServiceMeta") for one in records}

    def keys_of_members(self):
        return {one["name"]: one["keys"] for one in json.loads(self.selkie("keys --json")) if not is_new(one)}

    @reads("0.1", "agent.snapshot cluster.key")
    def test_version_0_1(self):
        """Its writer had joined one member, and sent three events."""
        self.open_snapshot("agent.snapshot", "127.0.1.1:7946", f"{KEYED} --cluster production", ["127.0.1.2:7946"])
        self.assertEqual(self.keys_of_members(), {"restarted": TWO_KEYS})

    def open_with_three_members(self, name, pattern):
        """The members `alive`, `left` and `failed` met the fate that their names say. After `left` had left, the writer
        sent five events, and installed the second key."""
        alive, failed = pattern.format(2), pattern.format(4)
        members = {"alive": (alive, "failed", {"role": "web"}), "failed": (failed, "failed", {"role": "db"})}
        self.open_snapshot(name, pattern.format(1), KEYED, [alive, failed], members)
        self.assertEqual(self.keys_of_members(), {"restarted": TWO_KEYS, "left": TWO_KEYS[:1]})
        counts = {one["name"]: one.get("failed_count") for one in json.loads(self.selkie("keys --json"))}
        self.assertEqual(counts["restarted"], 2)

    @reads("0.2", "ipv4.snapshot cluster.key")
    def test_version_0_2_with_ipv4(self):
        self.open_with_three_members("ipv4.snapshot", "10.0.0.{}:7946")

    @reads("0.2", "ipv6.snapshot cluster.key")
    def test_version_0_2_with_ipv6(self):
        self.open_with_three_members("ipv6.snapshot", "[fd00::{}]:7946")

    @reads("0.2", "alone.snapshot cluster.key")
    def test_version_0_2_alone(self):
        self.open_snapshot("alone.snapshot", "10.0.0.1:7946", KEYED)

    @reads("0.3", "agent.snapshot")
    def test_version_0_3_has_a_raised_term(self):
        self.open_snapshot("agent.snapshot", "127.0.0.1:40965", election="db")
        self.api("maintenance", {"enabled": False})
        self.assertGreater(self.term_of("db"), RAISED_TERM + 2)

    @reads("0.4", "agent.snapshot db-1.credential")
    def test_version_0_4_has_terms_and_their_shares(self):
        """db-1 raised the term of the election db, and saw web-1 lead the election web."""
        stored = sections("agent.snapshot")
        self.open_snapshot("agent.snapshot", "127.0.0.1:37908", "--credential db-1.credential", election="db")
        self.assertGreater(self.term_of("db"), RAISED_TERM + 2)
        self.stop()
        rewritten = sections("agent.snapshot")
        self.assertEqual(floors(rewritten)["web"], floors(stored)["web"])
        self.assertIn(stored[9][8:], rewritten[9])  # the election web is still the share of web-1

    @reads("0.5", "agent.snapshot")
    def test_version_0_5_alone(self):
        self.open_snapshot("agent.snapshot", "127.0.0.1:51590")

    @reads("0.5", "cut.snapshot cut.snapshot.catalog cluster.key")
    def test_version_0_5_keeps_the_instances_of_doubted_members(self):
        """web-2 and web-3 had failed together. Each had an instance of web with an implied `strict`."""
        members = {f"web-{number}": (f"127.0.5.{number}:17946", "failed", {}) for number in (2, 3)}
        seeds = [address for address, _, _ in members.values()]
        self.open_snapshot("cut.snapshot", "127.0.5.1:17946", KEYED, seeds, members)
        self.assertEqual(self.addresses_in_dns("web"), ["127.0.5.2", "127.0.5.3"])
        self.assertEqual(self.records_of("web"), {name: (name, 80, [], {"zone": "a"}) for name in members})

    @reads("0.6", "cut.snapshot cut.snapshot.catalog cluster.key")
    def test_version_0_6_keeps_no_instance_of_a_member_that_failed_alone(self):
        """First api-4 had failed alone, and later web-2 and web-3 together. Only the catalog has their tag v1.2."""
        members = {name: (f"127.0.6.{name[-1]}:17946", "failed", {}) for name in ("web-2", "web-3", "api-4")}
        seeds = [address for address, _, _ in members.values()]
        self.open_snapshot("cut.snapshot", "127.0.6.1:17946", KEYED, seeds, members)
        self.assertEqual(self.addresses_in_dns("v1.2.web"), ["127.0.6.2", "127.0.6.3"])
        self.assertEqual(self.addresses_in_dns("api"), [])
        self.assertEqual(self.records_of("web"), dict.fromkeys(("web-2", "web-3"), ("web:80", 80, ["v1.2"], {})))
        self.assertEqual(self.records_of("api"), {"api-4": ("api:81", 81, ["v1.2"], {})})

    @reads("0.8", "prod.snapshot cluster.key")
    def test_version_0_8_knows_who_is_disposable(self):
        """web-2 and worker-3 had failed in the cluster `prod`. Only worker-3 had `forget-after 2s`."""
        members = {"web-2": ("127.0.8.2:17946", "failed", {}), "worker-3": ("127.0.8.3:17946", "left", {})}
        seeds = [address for address, _, _ in members.values()]
        self.open_snapshot("prod.snapshot", "127.0.8.1:17946", f"{KEYED} --cluster prod", seeds, members)

    @reads("0.8", "prod.snapshot cluster.key")
    def test_version_0_8_lists_no_member_of_another_cluster(self):
        seeds = ["127.0.8.2:17946", "127.0.8.3:17946"]
        self.open_snapshot("prod.snapshot", "127.0.8.1:17946", f"{KEYED} --cluster staging", seeds)

    def open_with_one_member(self, name):
        members = {"web-2": ("10.0.2.2:7946", "failed", {})}
        self.open_snapshot(name, "10.0.2.1:7946", KEYED, ["10.0.2.2:7946"], members)

    @reads("0.8", "home.snapshot cluster.key")
    def test_version_0_8_with_a_home(self):
        self.open_with_one_member("home.snapshot")

    @reads("0.8", "given.snapshot cluster.key")
    def test_version_0_8_with_a_given_address(self):
        self.open_with_one_member("given.snapshot")

    @reads("0.8", "home.snapshot given.snapshot cluster.key")
    def test_a_home_wins_over_a_silent_seed_but_a_given_address_is_no_home(self):
        """The writer had these networks. It chose 10.0.2.1 itself for home.snapshot, and had `advertise` otherwise."""
        _network.run("sh", "-ec", NETWORKS)
        self.addCleanup(_network.run, "sh", "-ec", "ip link delete wan; ip link delete lan")
        self.set_date(soon_after("given.snapshot"))
        flags = f"{KEYED} --name db-1 --join 192.0.2.1"  # only the default route leads there
        home = self.start(f"{flags} --snapshot home.snapshot --bind :7947")
        self.start(f"{flags} --snapshot given.snapshot")
        self.until_equal(lambda: self.api("agent")["address"], "10.0.1.1:7946")
        self.assertEqual(home.address, "10.0.2.1:7947")

    @reads("0.14.1", "agent.snapshot cluster.key")
    def test_version_0_14_1_keeps_the_term_of_the_unnamed_election(self):
        """Its writer had raised that term. No term may fall after a rollback."""
        self.assertEqual(floors(sections("agent.snapshot")), {"": RAISED_TERM + 2})
        self.open_snapshot("agent.snapshot", "127.0.0.1:7946", KEYED, election="db")
        self.assertGreater(self.term_of("db"), RAISED_TERM + 2)
        self.stop()
        rewritten = floors(sections("agent.snapshot"))
        self.assertGreaterEqual(max(rewritten.get(name, 0) for name in ("", "*")), RAISED_TERM + 2)

    @reads("0.14.1", "tagged.snapshot cluster.key")
    def test_version_0_14_1_alone(self):
        self.open_snapshot("tagged.snapshot", "127.0.0.1:7947", KEYED)

    @reads("0.15", "pair.snapshot")
    def test_version_0_15_has_the_peak_of_voters(self):
        """Its writer and web-2 had run together as voters of the election db, with the quorum 1. Both were killed."""
        members = {"web-2": ("127.0.0.1:7948", "failed", {})}
        self.open_snapshot("pair.snapshot", "127.0.0.1:7947", "", ["127.0.0.1:7948"], members, election="db")
        self.assertEqual(pick(self.api("leader?election=db"), "leader missing_voters votes_needed"), (None, 1, 2))
        self.stop()
        self.assertIn(12, sections("pair.snapshot"))  # for the next start, and for a rollback

    @reads("0.15", "program.snapshot")
    def test_version_0_15_knows_that_a_member_that_left_was_a_program(self):
        """Its writer knew only that program, at its own IP address. So it knows no machine, and misses its seeds."""
        stored = sections("program.snapshot")
        self.set_date(soon_after("program.snapshot"))
        self.start("--bind 127.0.15.1:17946 --snapshot program.snapshot --join 127.0.15.2,127.0.15.3")
        self.until(lambda: self.api("owners?key=backup&job=true")["cut_off"])
        self.stop()
        self.assertEqual(sections("program.snapshot")[5], stored[5])

    @reads("0.15", "cut.snapshot cut.snapshot.catalog")
    def test_version_0_15_remembers_the_machine_of_a_silent_client(self):
        """web-2, web-3 and a disposable program on a fourth machine had failed together."""
        self.set_date(soon_after("cut.snapshot"))
        self.start("--bind 127.0.16.1:17946 --name web-1 --snapshot cut.snapshot")
        self.start("--bind 127.0.16.5:17946 --name api-5 --service api:81 --join 127.0.16.1:17946")
        saved = pathlib.Path("cut.snapshot.catalog")
        self.until(lambda: "127.0.16.5:17946" in saved.read_text())  # so the agent has rewritten the file
        self.assertEqual(json.loads(saved.read_text())["silent_clients"], 1)

    @reads("0.16", "web-1.snapshot web-2.snapshot")
    @reads("0.14.1", "cluster.key")
    def test_version_0_16_has_the_voter_set(self):
        """The election db had the quorum 1. web-3 had lost its seat, and web-1 had the first of the other two."""
        self.set_date(soon_after("web-1.snapshot"))
        for number, leader, missing in (2, None, 1), (1, "web-1", 0):  # the peak alone would let neither of them lead
            name = f"web-{number}"
            own = f"--bind 127.0.16.{number}:7946 --name {name} --snapshot {name}.snapshot"
            self.start(f"{KEYED} {own} --cluster prod --election 'db quorum=1'")
            self.clock.run(ABSENCE_WAIT_S)
            election = self.api("leader?election=db")
            self.assertEqual(((election["leader"] or {}).get("name"), election["missing_voters"]), (leader, missing))
            self.agent.process.kill()
            self.agent.process.wait()


if __name__ == "__main__":
    _network.main()
