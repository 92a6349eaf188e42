"""The site of docs/credentials.md: machines whose key is a line in their settings, as in the packages."""

import time

import _site

DNS = "dns 127.0.0.1:8600"


class Packaged:
    """For a machine of _site: it has no flag for its key or name, and no tag that would need a right."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.state.with_name(self.name).symlink_to(self.state)  # for ssh
        settings = self.settings.read_text()
        dns = "" if "dns " in settings else DNS
        self.settings.write_text(f"{settings}{dns}\nname {self.name}\nkey {self.key}\n")
        (self.state / "conf.d").mkdir()
        (self.state / "conf.d/cluster.conf").write_text("cluster selkie\n")

    def start(self):
        flags = ("--config", self.settings, "--config", self.state / "conf.d", "--join", _site._machines.SEEDS)
        flags += ("--log-format", "json", "--snapshot", self.state / "snapshot", "--kv-file", self.file)
        self.agent = self.network.agents.start(*flags, name=self.name, namespace=self.host)
        self.agent.namespace = self.host
        self.network.members.append(self.agent)
        self.started_at = time.monotonic()


class Machine(Packaged, _site.Machine):
    pass


class WebMachine(Packaged, _site.WebMachine):
    pass


class RedisMachine(Packaged, _site.RedisMachine):
    pass
