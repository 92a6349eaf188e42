"""Nomad and Vault register their services, and Nomad renders a template with consul-template."""

import json
import sys

import _lab

NOMAD = "127.0.0.1:4646"
CHECK = 'check {{\n name = "{0}"\n type = "{0}"\n interval = "2s"\n timeout = "2s"\n {1}\n }}\n'
JOB = """
job "site" {
  group "g" {
    update { min_healthy_time = "1s" }
    network {
      port "http" {}
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "%s"
        args = ["-m", "http.server", "-b", "127.0.0.1", "-d", "local", "${NOMAD_PORT_http}"]
      }
      service {
        name = "site"
        port = "http"
        tags = ["traefik.enable=true", "v1"]
        meta { version = "1.2.3" }
        %s
      }
      template {
        destination = "local/index.html"
        change_mode = "noop"
        data = <<TEXT
{{ key "site/greeting" }} {{ keyOrDefault "site/none" "default" }}
{{ range ls "site/list" }}{{ .Key }}={{ .Value }}{{ end }}
{{ range service "primary.db" }}{{ .Address }}:{{ .Port }}/{{ .ServiceMeta.zone }}{{ end }}
{{ range services }}{{ if eq .Name "db" }}listed{{ end }}{{ end }}
{{ with node }}{{ .Node.Node }}{{ end }} {{ nodes | len }} {{ datacenters }}
TEXT
      }
    }
  }
}
""" % (
    sys.executable,
    CHECK.format("http", 'path = "/"') + CHECK.format("tcp", "") + CHECK.format("script", 'command = "/bin/true"'),
)
VAULT = """
disable_mlock = true
api_addr = "http://127.0.0.1:8200"
listener "tcp" {
  address = "127.0.0.1:8200"
  tls_disable = true
}
"""


class Clients(_lab.Lab):
    def flags_of(self, machine):
        return "--snapshot", self.folder / f"{machine.name}.snapshot"

    def crash_agent(self, service, *flags):
        """Without flags, the new agent has lost its registrations, so the client has to notice that."""
        self.network.kill(self.here.agent)
        self.expect([], lambda: self.there.passing(service))
        self.here.start_agent(*flags)

    def page(self):
        service = self.there.get("health/service/site")[0]["Service"]
        return self.here.fetch(f"{service['Address']}:{service['Port']}").text.split()

    def sites(self):
        entries = self.there.get("health/service/site?passing") or []
        return [(entry["Service"]["Meta"]["version"], len(entry["Checks"])) for entry in entries]

    def deployment(self):
        return (self.here.get("job/site/deployment", NOMAD) or {}).get("Status")

    @_lab.needs("nomad")
    def test_nomad_deploys_a_job_and_outlives_the_agent(self):
        self.there.put("kv/site/greeting", "hello")
        self.there.put("kv/site/list/a", "1")
        self.there.register(ID="db-1", Name="db", Port=5432, Tags=["primary"], Meta={"zone": "a"})
        self.there.register(ID="db-2", Name="db", Port=5433, Tags=["replica"])
        self.folder.chmod(0o755)
        config = self.write("agent.hcl", _lab.NOMAD_AGENT)
        self.here.start("nomad", "agent", "-dev", f"-config={config}", f"-data-dir={self.folder}/nomad")
        self.expect(["ready"], lambda: [node["Status"] for node in self.here.get("nodes", NOMAD) or []])
        self.here.run("nomad", "job", "run", "-detach", self.write("job.hcl", JOB))
        self.expect([("1.2.3", 4)], self.sites)  # with serfHealth
        self.expect("hello default a=1 10.0.0.2:5432/a listed m1 3 [dc1]".split(), self.page)
        self.expect("successful", self.deployment)
        self.expect([1, 3], lambda: [len(self.there.passing(name)) for name in ("nomad-client", "nomad")])

        self.crash_agent("site")
        self.expect([("1.2.3", 4)], self.sites)
        self.there.put("kv/site/greeting", "bye")
        self.there.put("agent/service/deregister/db-1")
        self.expect("bye default a=1 listed m1 3 [dc1]".split(), self.page)
        self.here.run("nomad", "job", "stop", "-detach", "-purge", "site")
        self.expect([], lambda: self.there.get("health/service/site"))

    def vault_tags(self):
        return [entry["Service"]["Tags"] for entry in self.there.get("health/service/vault?passing&tag=active") or []]

    @_lab.needs("vault")
    def test_vault_registers_its_state_and_outlives_the_agent(self):
        config = VAULT + 'storage "inmem_ha" {}\nservice_registration "consul" {}\n'
        self.here.start("vault", "server", "-config", self.write("vault.hcl", config))
        self.expect(["critical"], lambda: [check["Status"] for check in self.there.get("health/checks/vault")])
        _lab.until(lambda: self.here.get("sys/init", "127.0.0.1:8200"))
        shares = '{"secret_shares": 1, "secret_threshold": 1}'
        key = json.loads(self.here.fetch("127.0.0.1:8200", "/v1/sys/init", "PUT", shares).text)["keys"][0]
        self.here.fetch("127.0.0.1:8200", "/v1/sys/unseal", "PUT", f'{{"key": "{key}"}}')
        self.expect([["active", "initialized"]], self.vault_tags)
        for flags in self.flags_of(self.here), ():
            self.crash_agent("vault", *flags)
            self.expect([["active", "initialized"]], self.vault_tags)


if __name__ == "__main__":
    _lab.main()
