"""The networks that machines really have. Each function builds one, and gives the name host1 an address of `a`."""

from _topology import CLUSTER_PORTS, MEMBERS, NUMBER, WIREGUARD_PORT, each

PRIVATE, PUBLIC, VAGRANT, TUNNEL = "10.0.0.{}", "198.51.100.{}", "192.168.56.{}", "100.64.0.{}"
IPV6, ON_LO, TAILNET = "2001:db8:1::{}", "10.9.0.{}", "100.{0}.7.{0}"
UNIQUE_LOCAL = "fd00::{}"
PRIVATE_SEEDS = "10.0.0.1,10.0.0.2,10.0.0.3"


def flat(net):
    for machine, address in each("10.0.0.{}/24").items():
        net.nic(machine, "eth0", "lan", address, via="10.0.0.254")
    net.name("host1", "10.0.0.1")


def vagrant(net):
    """The default route leads to a NAT of each machine's own, in which all have the same address."""
    for machine, address in each("192.168.56.{}/24").items():
        net.nic(machine, "eth0", f"nat-{machine}", "10.0.2.15/24", via="10.0.2.2")
        net.nic(machine, "eth1", "private", address)
    net.name("host1", "192.168.56.1")


def public_and_private(net, device="eth1"):
    """The default route is on the public network, and both networks are open."""
    for machine in MEMBERS:
        net.nic(machine, "eth0", "public", f"198.51.100.{NUMBER[machine]}/24", via="198.51.100.254")
        net.nic(machine, device, "private", f"10.0.0.{NUMBER[machine]}/24")
    net.name("host1", "10.0.0.1")


def private_and_uplinks(net):
    """The same addresses, but the members cannot reach each other at the public ones."""
    net.nic_each("eth0", "uplink{}", "198.51.100.{}/24", via="198.51.100.254")
    net.nic_each("eth1", "private", "10.0.0.{}/24")
    net.name("host1", "10.0.0.1")


def public_firewalled(net, device="eth1"):
    public_and_private(net, device)
    for machine in MEMBERS:
        net.firewall(machine, f"iifname {device}")


def laptop(net, seeds):
    """A guest on the public network, which reaches the private one through `a`."""
    net.forward("a")
    net.nic("x", "eth0", "public", "198.51.100.9/24", via="198.51.100.1")
    net.join["x"] = seeds


def dual_stack(net, only_ipv6=""):
    """host1 has an address of each family."""
    for machine in MEMBERS:
        addresses, gateways = [f"2001:db8:1::{NUMBER[machine]}/64"], ["2001:db8:1::fe"]
        if machine not in only_ipv6:
            addresses.append(f"10.0.0.{NUMBER[machine]}/24")
            gateways.append("10.0.0.254")
        net.nic(machine, "eth0", "lan", *addresses, via=gateways)
    net.name("host1", "2001:db8:1::1", "10.0.0.1")


def add_ipv6(net, on=MEMBERS):
    """The names host1 and host2 get both families."""
    net.ip_each("address add fd00::{}/64 dev eth0 nodad", on=on)
    for number in (1, 2):
        net.name(f"host{number}", PRIVATE.format(number), UNIQUE_LOCAL.format(number))


def name_all(net, pattern):
    net.name("all", *each(pattern).values())


def two_sites(net, remote="192.168.7", number=3):
    """`a` and `b` share a LAN behind NAT, and `c` is at a second site. WireGuard is planned, but not started."""
    tunnel = f"udp dport {WIREGUARD_PORT}"
    net.nat_router("site1", "203.0.113.1/24", "192.168.1.254/24")
    net.ip("site1", "address add 203.0.113.2/24 dev wan")
    for machine, address in each("192.168.1.{}", "ab").items():
        net.nic(machine, "eth0", "site1", f"{address}/24", via="192.168.1.254")
        net.publish("site1", f"203.0.113.{NUMBER[machine]}", address, tunnel)
    net.nat_router("site2", "203.0.113.3/24", f"{remote}.254/24")
    net.nic("c", "eth0", "site2", f"{remote}.{number}/24", via=f"{remote}.254")
    net.publish("site2", "203.0.113.3", f"{remote}.{number}", tunnel)
    near = {**each("192.168.1.{}"), "c": "203.0.113.3"}
    net.plan_tunnels({"a": near, "b": near, "c": each("203.0.113.{}")})
    net.name("host1", "100.64.0.1")


def two_offices(net):
    """`a` and `b` share a LAN, and `c` has another. Nothing connects the two."""
    net.nic_each("eth0", "office1", "192.168.1.{}/24", via="192.168.1.254", on="ab")
    net.nic("c", "eth0", "office2", "192.168.7.3/24", via="192.168.7.254")


def tailnet(net, machines=MEMBERS):
    """As Tailscale makes it: addresses without a subnet, and routes in a table of their own."""
    for machine, address in each(TAILNET, machines).items():
        net.nic(machine, "tailscale0", "tailnet", f"{address}/32")
        net.ip(machine, "route add 100.0.0.0/8 dev tailscale0 table 52", "rule add lookup 52 priority 5270")


def published_ports(net, containers):
    """These members are the first container of a host each, which has the member's address in the LAN."""
    for machine, address in each(PRIVATE).items():
        if machine not in containers:
            net.nic(machine, "eth0", "internet", f"{address}/24", via="10.0.0.254")
            continue
        host = f"host-{machine}"
        net.nat_router(host, f"{address}/24", "172.17.0.1/16")
        net.nic(machine, "eth0", host, "172.17.0.2/16", via="172.17.0.1")
        net.publish(host, address, "172.17.0.2", CLUSTER_PORTS)
        net.nft(host, "postrouting", "ct status dnat ip saddr 172.17.0.2 masquerade")
        net.ip(host, "link set lan promisc on")
    net.name("host1", "10.0.0.1")


def containers_of_a(net, bridge):
    """`b` and `c` are containers on a bridge of `a`, and name it by its address there."""
    net.nic("a", "eth0", "lan", "10.0.0.1/24", via="10.0.0.254")
    net.nic("a", bridge, "containers", "172.18.0.1/16")
    for machine, address in each("172.18.0.{}/16", "bc").items():
        net.nic(machine, "eth0", "containers", address, via="172.18.0.1")
    net.name("host1", "172.18.0.1")


def clouds(net, **cloud_of):
    """A machine knows only its private address 10.CLOUD.0.N, to which the cloud maps the public one 203.0.113.N."""
    for machine, public in each("203.0.113.{}").items():
        cloud = cloud_of.get(machine, 1)
        router, private = f"cloud{cloud}", f"10.{cloud}.0.{NUMBER[machine]}"
        if router not in net.machines:
            net.nat_router(router, f"203.0.113.{100 + cloud}/24", f"10.{cloud}.0.254/24")
        net.nic(machine, "eth0", router, f"{private}/24", via=f"10.{cloud}.0.254")
        net.ip(router, f"address add {public}/24 dev wan")
        net.publish(router, public, private)
        net.shell(router, f"nft insert rule ip t postrouting ip saddr {private} snat to {public}")
    net.name("host1", "203.0.113.1")


def routed_hosts(net, links):
    """Each machine has its address on lo, and a link of its own to the router, with the address LINKS.N.1."""
    for machine, link in each(links + ".{}").items():
        address = ON_LO.format(NUMBER[machine])
        net.nic("router", f"to-{machine}", f"link-{machine}", f"{link}.0/31")
        net.nic(machine, "eth0", f"link-{machine}", f"{link}.1/31")
        net.ip(machine, f"address add {address}/32 dev lo", f"route add default via {link}.0 src {address}")
        net.ip("router", f"route add {address} via {link}.1")
    net.forward("router")
    net.name("host1", "10.9.0.1")
