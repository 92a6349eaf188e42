"""What happens at the sites of bench/balance. The numbers of add_webs are round-trip times from the reader, in ms."""

from __future__ import annotations

import functools
from collections.abc import Callable
from time import sleep
from typing import NamedTuple

from _balance_meter import FOLLOW_S, Meter
from _balance_site import HOST_NAME, PORT, READER, Machine, Site, together

LAN, ZONE, REGION = 0.3, 2.5, 40
ROUNDS = 3  # of probes, so that each member has had a fast one, also on a busy machine
OVERLAP_S, CLOSE_AFTER_S = 5, 4  # old and new ports overlap, and a server closes so long after its removal

# ---- Shares ----


def measure_when_probed(site: Site, meter: Meter, step: str) -> None:
    meter.start()
    site.wait_for_probes(ROUNDS)
    meter.measure(step)


def one_near(site: Site, meter: Meter) -> None:
    site.add_webs(LAN, *[ZONE] * 9)
    measure_when_probed(site, meter, "one at 0.3 ms, nine at 2.5")


def own(site: Site, meter: Meter) -> None:
    site.reader.add()
    site.add_webs(2.5, 2.5, 3, 3, 4, 4, 5, 5)
    measure_when_probed(site, meter, "the reader's own, eight at 2.5 to 5 ms")


def remote(site: Site, meter: Meter) -> None:
    site.add_webs(30, 31, 33, 34)
    measure_when_probed(site, meter, "four at 30 to 34 ms")


def busy(site: Site, meter: Meter) -> None:
    machines = site.add_webs(*[LAN] * 5)
    meter.start()
    with meter.during("while three of five are busy"):
        together(lambda machine: machine.starve_agent(30), machines[2:])
    sleep(120)
    meter.measure("two minutes later")


def regions(site: Site, meter: Meter) -> None:
    first, second, *_ = site.add_webs(LAN, ZONE, REGION, REGION)
    measure_when_probed(site, meter, "two near, two at 40 ms")
    for machine, step in (first, "one near passes"), (second, "no near one passes"):
        machine.fail_check()
        sleep(FOLLOW_S)
        meter.measure(step)


def steady(site: Site, meter: Meter) -> None:
    site.add_webs(LAN, ZONE, ZONE, REGION)
    measure_when_probed(site, meter, "three near, one at 40 ms")


def both_families(site: Site, meter: Meter) -> None:
    for machine in site.add_webs(LAN, ZONE, ZONE):
        machine.add(PORT + 1, machine.ipv6)
    measure_when_probed(site, meter, "three with IPv4, three with IPv6")


def max_addresses(site: Site, meter: Meter) -> None:
    site.add_webs(LAN, *[ZONE] * 4, REGION, subnet=READER[0])
    measure_when_probed(site, meter, "in the reader's subnet: five near, one at 40 ms")
    for count in 3, 1:
        site.limit_addresses(count)
        sleep(FOLLOW_S)
        site.wait_for_probes(ROUNDS)
        meter.measure(f"dns-max-addresses {count}")


def weights(site: Site, meter: Meter) -> None:
    for weight in 1, 256, 512:
        site.add_machine(LAN).add(weight=weight)
    measure_when_probed(site, meter, "weights 1, 256 and 512")


def host_name(site: Site, meter: Meter) -> None:
    site.add_machine(LAN).add(host_name=HOST_NAME)
    site.add_webs(LAN)
    measure_when_probed(site, meter, "one at a host name, one at an address")


def new_reader(site: Site, meter: Meter) -> None:
    site.add_webs(LAN, *[ZONE] * 5, *[REGION] * 4)
    while len(site.machines) < 98:
        site.add_machine(LAN)
    meter.start()
    site.reader.restart_agent()
    for pause_s, when in (FOLLOW_S, "after the reader's start"), (45, "a minute later"), (160, "after a round"):
        sleep(pause_s)
        meter.measure(f"100 members; six near, four at 40 ms: {when}")


def many(count: int, site: Site, meter: Meter) -> None:
    machines = [site.add_machine(LAN) for _ in range(10)]
    for number in range(count):
        machines[number % 10].add(PORT + number // 10)
    meter.start()
    meter.reload()
    meter.measure(f"{count} instances, after a reload")


# ---- Changes ----


def flap(machine: Machine) -> None:
    """The server keeps working, so no request has to fail."""
    for _ in range(6):
        machine.fail_check()
        sleep(2.7)
        machine.pass_check()
        sleep(2.7)


def flapping(site: Site, meter: Meter) -> None:
    first, second, *_ = site.add_webs(LAN, ZONE, REGION, REGION)
    meter.start()
    site.wait_for_probes(ROUNDS)
    with meter.during("two near, two at 40 ms: the first flaps"):
        flap(first)
    with meter.during("both near ones flap"):
        together(flap, [first, second])
    sleep(FOLLOW_S)
    meter.measure("afterwards")


def retire(machine: Machine, port: int) -> None:
    machine.remove(port)
    sleep(CLOSE_AFTER_S)
    machine.close(port)


def everyday(site: Site, meter: Meter) -> None:
    machines = site.add_webs(LAN, LAN, LAN)
    meter.start()
    with meter.during("scaling out and in"):
        (new,) = site.add_webs(LAN)
        sleep(FOLLOW_S)
        retire(new, PORT)
        sleep(2)
    with meter.during("rolling drains"):
        for machine in machines:
            machine.drain()
            sleep(CLOSE_AFTER_S)
            machine.close()
            sleep(1)
            machine.listen()
            machine.undrain()
            sleep(2)
    with meter.during("a restart of the reader"):
        site.reader.restart_agent()
        sleep(12)
    with meter.during("a rolling restart of agents"):
        for machine in machines:
            machine.restart_agent()
            sleep(FOLLOW_S)


def deploy(site: Site, meter: Meter) -> None:
    """The instance with a machine's lowest port has the member's name, so both directions rename an SRV target."""
    machines = site.add_webs(LAN, LAN, LAN)
    meter.start()
    ports = [PORT + offset for offset in (0, 1, 2, 3, 1, 0)]
    with meter.during("all move to new ports, five times"):
        for old, new in zip(ports, ports[1:]):
            together(lambda machine: machine.add(new), machines)
            sleep(OVERLAP_S)
            together(lambda machine: retire(machine, old), machines)
        sleep(2)


def dead_reader(site: Site, meter: Meter) -> None:
    machines = site.add_webs(LAN, LAN, LAN)
    meter.start()
    with meter.during("the reader is dead for 40 s, and a reload"):
        site.reader.agent.kill()
        sleep(40)
        meter.reload()
        site.reader.restart_agent()
        machines[0].drain()
        sleep(20)
    meter.measure("the reader is back, and the first is drained")


class History(NamedTuple):
    run: Callable[[Site, Meter], None]
    consumers: str
    uses_ipv6: bool = False


def on_all_paths(*programs: str) -> str:
    return ",".join(program + path for program in programs for path in ("", "+dnsmasq", "+unbound", "+resolved"))


EACH = "haproxy,nginx,traefik,glibc,musl"
HISTORIES = {
    "one-near": History(one_near, "nginx,glibc"),
    "own": History(own, "nginx,glibc+remote"),
    "remote": History(remote, "nginx,glibc"),
    "busy": History(busy, "nginx,glibc"),
    "regions": History(regions, "nginx,glibc"),
    "everyday": History(everyday, "haproxy,nginx,traefik"),
    "deploy": History(deploy, "haproxy,nginx,traefik"),
    "dead-reader": History(dead_reader, "nginx,traefik"),
    "host-name": History(host_name, "haproxy+unbound,nginx+unbound"),
    "many-30": History(functools.partial(many, 30), "haproxy+dnsmasq,haproxy+dnsmasq+udp"),
    "many-200": History(functools.partial(many, 200), "haproxy+dnsmasq,haproxy+dnsmasq+udp"),
    "consumers": History(steady, on_all_paths("haproxy", "nginx", "glibc", "musl") + ",traefik"),
    "flapping": History(flapping, EACH),
    "ipv6": History(steady, EACH, uses_ipv6=True),
    "both-families": History(both_families, EACH),
    "max-addresses": History(max_addresses, f"nginx,musl,{on_all_paths('glibc')}"),
    "max-addresses-ipv6": History(max_addresses, "glibc,musl", uses_ipv6=True),
    "weights": History(weights, "haproxy,nginx,traefik"),
    "new-reader": History(new_reader, EACH),
}
