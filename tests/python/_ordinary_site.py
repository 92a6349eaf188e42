"""A site as people run it: a few agents with the host names of a cloud, and many more programs in C and Python.

With a shared key, most programs have no name. With credentials, every member has one, and most names are long."""

import contextlib
import dataclasses
import json
import pathlib
import subprocess

import _loopback
import _selkie
from _agents import DEADLINE, Agents, until
from _credentials import Authority, write_secret

PROGRAM = pathlib.Path(__file__).with_name("_site_program.py")
HOSTS = "127.0.12.34", "127.0.12.35", "127.0.12.36"
SPARE_HOST = "127.0.12.37"  # for an agent that a test starts
WEB_PORT = 8080
APP_PORTS = 9001, 9002, 9003
GROUP = "checkout-production-frankfurt"
# The certificate is part of each query, so these rights leave less space for the names of the queried members.
AGENT_RIGHTS = "service:*,tag:role=host,tag:zone=*,event:deploy,event:where,vote:db,job:*,store:*,operate"
DISPOSABLE = {"forget_after": 3600}  # so that the agents list the worker that has left until the last test


@dataclasses.dataclass
class Member:
    """What the site has started, and so what the agents must report."""

    address: str
    name: str = ""
    tags: dict = dataclasses.field(default_factory=dict)
    service: str = None
    port: int = None
    is_python: bool = False
    agent: object = None
    settings: pathlib.Path = None
    process: subprocess.Popen = None
    log: pathlib.Path = None

    @property
    def host(self):
        return self.address.partition(":")[0]

    @property
    def gossip_port(self):
        return int(self.address.partition(":")[2])

    @property
    def label(self):
        """How a text for people identifies it."""
        return self.name or self.address


def host_name(host):
    return f"ip-{host.replace('.', '-')}.eu-central-1.compute.internal"


def reserve_port():
    """No other test binds this port, at any address of the loopback interface."""
    return _loopback.member_address().partition(":")[2]


class Site(contextlib.ExitStack):
    """`machines` are the members that are agents, and `members` all that run. Those in `departed` have left."""

    def __init__(self, python, has_credentials):
        super().__init__()
        self.python, self.has_credentials = python, has_credentials
        self.members, self.departed = [], []

    def start(self):
        self.agents = self.enter_context(Agents())
        self.folder = self.agents.folder
        self.key = _selkie.run("keygen")[1]
        self.authority = Authority(self.folder)
        self.gossip_port = reserve_port()
        self.seeds = ",".join(f"{host}:{self.gossip_port}" for host in HOSTS[:2])
        voter = "--election", "db quorum=2"
        self.machines = [self.start_agent(host, *voter, has_store=host != HOSTS[-1]) for host in HOSTS]
        for host in HOSTS:
            for port in APP_PORTS:
                self.start_python(host, port=port, **DISPOSABLE)
            self.start_c("threaded", host)
        self.schedulers = [self.start_python(host, kv=True, election="schedule") for host in HOSTS]
        self.start_c("threaded", HOSTS[0])
        self.start_c("feature_flags", HOSTS[1])  # it has the store
        self.start_c("keyed_node", HOSTS[2], name="keyed")
        self.billing = self.start_python(HOSTS[0], kv=True, name="billing")
        worker = self.start_python(HOSTS[2], port=APP_PORTS[0] - 1, **DISPOSABLE)
        self.until_known()
        self.stop_python(worker)

    def stop_python(self, program):
        program.process.stdin.close()
        self.until_exited(program)
        self.until_known()

    def until_exited(self, member):
        """Waits for the exit of a member that leaves, or that is killed and will be marked as left."""
        member.process.wait(DEADLINE)
        self.members.remove(member)
        self.departed.append(member)

    def until_known(self):
        """Waits until each agent has the name and tags of each running member, and lists all others as left."""
        expected = {one.address: (one.name, one.tags) for one in self.members}

        def is_known_to(agent):
            for one in self.members:
                assert one.process.poll() is None, f"{one.label} has exited: {one.log.read_text()}"
            listed = [one for one in agent.json("members")["members"] if one["status"] != "left"]
            return {one["address"]: (one["name"], one["tags"]) for one in listed} == expected

        for machine in self.machines:
            until(lambda: is_known_to(machine.agent), machine.agent)

    def clear_spare_host(self):
        """Removes what a test has left there, also after a failure, so that the next test finds the usual site."""
        for member in [one for one in self.members if one.host == SPARE_HOST]:
            member.process.kill()
            self.until_exited(member)
        agent = self.machines[0].agent

        def is_clear():
            statuses = {address: status for address, status in agent.members().items() if SPARE_HOST in address}
            if "failed" in statuses.values():
                agent.run("force-leave", SPARE_HOST)
            return set(statuses.values()) <= {"left"}

        until(is_clear, agent)
        self.until_known()

    def secret(self, member, rights, subject=None):
        """The member's own file, because a key rotation rewrites it."""
        text = self.authority.text(subject or member.name, rights) if self.has_credentials else self.key
        return write_secret(self.folder / f"{member.address}.secret", text)

    def start_agent(self, host, *flags, has_store=True, has_seeds=True):
        member = Member(f"{host}:{self.gossip_port}", host_name(host), {"role": "host"}, "web", WEB_PORT)
        settings = {
            "name": member.name,
            "credential" if self.has_credentials else "key": self.secret(member, AGENT_RIGHTS),
            "join": self.seeds if has_seeds else None,
            "snapshot": self.folder / f"agent{len(self.agents.all)}.snapshot",
            "tag": "role=host",
            "service": f"web:{WEB_PORT}",
            "dns": f"{host}:0",
            "on": f"query:where=echo {member.address}",
            **({"consul-api": "127.0.0.1:0", "consul-anonymous": "catalog,kv:"} if has_store else {"kv": "off"}),
        }
        member.settings = self.folder / f"{host}.conf"
        member.settings.write_text("".join(f"{name} {value}\n" for name, value in settings.items() if value))
        member.agent = self.agents.start("--config", member.settings, *flags, bind=member.address)
        member.process, member.log = member.agent.process, member.agent.log
        self.members.append(member)
        self.departed = [one for one in self.departed if one.address != member.address]
        return member

    def start_c(self, example, host, name=""):
        member = Member(f"{host}:{reserve_port()}", name)
        if self.has_credentials:  # only one example takes a credential
            example = "certified"
            member.name = f"c{member.gossip_port}.{host_name(host)}"
        secret = self.secret(member, "none")
        return self.launch(member, _selkie.BUILD / "examples" / example, secret, member.address, self.seeds)

    def start_python(self, host, port=None, election=None, name="", **options):
        member = Member(f"{host}:{reserve_port()}", name, {"role": "app"}, port=port, is_python=True)
        member.service = None if port is None else "app"
        if self.has_credentials:  # as in python/web-servers.md
            label = name or host_name(host).partition(".")[0]
            member.name = f"{label}-{member.gossip_port}.{GROUP}"
        secret = self.secret(member, "owner,tag:role=app,service:app,vote:schedule,store:online", f"*.{GROUP}")
        options["credential_file" if self.has_credentials else "key_file"] = str(secret)
        options.update(seeds=self.seeds, bind=member.address, name=member.name or None, tags=member.tags)
        options.update(port=port, election=election, join_timeout=DEADLINE, leave_timeout=DEADLINE)
        return self.launch(member, self.python, PROGRAM, json.dumps(options))

    def launch(self, member, *command):
        member.log = self.folder / f"{member.address}.log"
        with open(member.log, "wb") as log:
            member.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        self.enter_context(member.process)
        self.callback(member.process.kill)
        self.members.append(member)
        return member
