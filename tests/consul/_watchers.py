"""Real programs that follow the passing instances of the service `web`, with their own ways to retry.

Each has `read`, which returns the lists of servers that it has used since the last call, the current one last."""

import json
import re

import _lab

PROMETHEUS = """
scrape_configs:
  - job_name: web
    consul_sd_configs: [{server: "%s", refresh_interval: 1s}]
    relabel_configs: [{action: keep, source_labels: [__meta_consul_service, __meta_consul_health], regex: web;passing}]
"""
NOMAD_JOB = """
job "list" {
  task "t" {
    driver = "raw_exec"
    config {
      command = "/bin/sleep"
      args = ["3600"]
    }
    template {
      destination = "local/servers"
      change_mode = "noop"
      data = "{{ range service \\"web\\" }}{{ .Address }}:{{ .Port }} {{ end }}"
    }
  }
}
"""


class Watcher:
    program = ""

    def __init__(self, machine, api, port):
        """It may listen on this port and the next two."""
        self.machine, self.api, self.port, self.address = machine, api, port, f"127.0.0.1:{port}"
        self.folder = machine.test.folder / f"{self.program}-{port}"
        self.folder.mkdir()
        machine.start(self.program, *self.configure())

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def finish_start(self):
        pass


class ConsulWatch(Watcher):
    program = "consul"
    seen_count = 0

    def configure(self):
        self.output = self.write("lists", "[]\n")
        selection = "-type=service", "-service=web", "-passingonly=true"
        return "watch", f"-http-addr={self.api}", *selection, f"cat >> {self.output}"

    def read(self):
        lines = self.output.read_text().split("\n")[:-1]
        new, self.seen_count = lines[self.seen_count :] or lines[-1:], len(lines)
        return [{f"{each['Node']['Address']}:{each['Service']['Port']}" for each in json.loads(line)} for line in new]


class Traefik(Watcher):
    program = "traefik"

    def write_certificate(self):
        """Otherwise Traefik generates an RSA key for each change, which takes seconds on a busy machine."""
        files = {"certFile": f"{self.folder}/cert.pem", "keyFile": f"{self.folder}/key.pem"}
        request = "req -x509 -nodes -newkey ed25519 -subj /CN=traefik".split()
        self.machine.run("openssl", *request, "-out", files["certFile"], "-keyout", files["keyFile"])
        return self.write("tls.yml", json.dumps({"tls": {"stores": {"default": {"defaultCertificate": files}}}}))

    def configure(self):
        private = "--global.checknewversion=false", "--global.sendanonymoususage=false"
        own = f"--entrypoints.traefik.address={self.address}", f"--entrypoints.web.address=127.0.0.1:{self.port + 1}"
        catalog = (f"--providers.consulcatalog.{each}" for each in (f"endpoint.address={self.api}", "watch=true"))
        return *private, *own, "--api.insecure=true", f"--providers.file.filename={self.write_certificate()}", *catalog

    def read(self):
        service = self.machine.get("/api/http/services/web@consulcatalog", self.address)
        return [set(re.findall(r"http://([\d.:]+)", json.dumps(service)))]


class Prometheus(Watcher):
    program = "prometheus"

    def configure(self):
        config = self.write("prometheus.yml", PROMETHEUS % self.api)
        return f"--config.file={config}", f"--web.listen-address={self.address}", f"--storage.tsdb.path={self.folder}"

    def read(self):
        answer = self.machine.get("/api/v1/targets?state=active", self.address)
        return [{each["labels"]["instance"] for each in answer["data"]["activeTargets"]} if answer else set()]


class NomadTemplate(Watcher):
    program = "nomad"

    def configure(self):
        """Nomad registers nothing, because such changes would wake the other watchers."""
        settings = {
            "ports": {"http": self.port, "rpc": self.port + 1, "serf": self.port + 2},
            "consul": {"address": self.api, "auto_advertise": False, "server_auto_join": False},
        }
        files = self.write("agent.hcl", _lab.NOMAD_AGENT), self.write("own.json", json.dumps(settings))
        self.machine.test.folder.chmod(0o755)
        return "agent", "-dev", *(f"-config={each}" for each in files), f"-data-dir={self.folder}"

    def finish_start(self):
        machine = self.machine
        machine.test.expect(["ready"], lambda: [node["Status"] for node in machine.get("nodes", self.address) or []])
        job = self.write("job.hcl", NOMAD_JOB)
        machine.run("nomad", "job", "run", f"-address=http://{self.address}", "-detach", job)

    def read(self):
        return [{each for path in self.folder.glob("alloc/*/t/local/servers") for each in path.read_text().split()}]


ALL = ConsulWatch, Traefik, Prometheus, NomadTemplate
