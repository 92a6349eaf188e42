"""The examples of the manual pages, typed into a shell on web-1. lab/slow_help runs those of `selkie sim`.

Each page gets a new cluster. Absolute paths are moved into the test's directory, and ssh selects another agent."""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import _network
from _agents import DEADLINE, Agents, _selkie
from _credentials import Authority, write_secret

ECHO = '#!/bin/sh\necho "ran ${0##*/} $*"\n'
PROGRAMS = {
    **dict.fromkeys(("systemctl", "dump", "program", "scheduler", "api-server", "opt/mail"), ECHO),
    "usr/local/bin/backup": ECHO,
    "sudo": '#!/bin/sh\nexec "$@"\n',
    "ssh": '#!/bin/sh\nexport SELKIE_SOCKET=$PWD/$1.sock\nshift\nexec "$@"\n',
}

# For each page: what its examples print, followed by the output of a command that shows their effect.
EXPECTED = {
    "selkie": ("", r"Healthy.*usage: selkie members"),
    "authority": ("cat db-1.credential", r"(?m)^authority "),
    "credential": ("cat cluster.authority.log", r"db-1.*\*\.web"),
    "credentials": ("", r"db-1 .* all"),
    "demo": ("", r"eve is killed .* ann bob cat dan\n"),
    "deregister": ("selkie services --name api --json", r'"services": \[\]'),
    "drain": ("selkie services --member web-1", r"ran systemctl restart nginx.*kernel upgrade"),
    "event": ("selkie monitor --last 9 event", r"deploy.*v42"),
    "force-leave": ("selkie members --status left", r"old-1"),
    "info": ("", r"name +web-1"),
    "jobs": ("echo then; selkie jobs --json", r'backup.*then.*"jobs": \[\]'),
    "keygen": ("cat cluster.key", r"[0-9a-f]{64}"),
    "kv": ("cat flags.json", r"\Aon.*imported 1 entry.*flags/checkout"),
    "leader": ("", r"db-2 "),
    "leave": ("ssh web-2 selkie members --status left", r"web-1"),
    "members": ("", r"old-1"),
    "monitor": ("", r"member-join.*member-failed"),
    "owner": ("", r"web-[12] .*\nweb-[12] "),
    "query": ("", r"ran program"),
    "reachability": ("", r"\b4\b"),
    "register": ("selkie services", r"ran api-server --port 7000.*172\.17\.0\.5:8080"),
    "reload": ("selkie tags", r"rack"),
    "report": ("selkie services --name worker", r"worker +failing"),
    "revoke": ("selkie credentials", r"db-1.*\*\.web|\*\.web.*db-1"),
    "rtt": ("", r"web-2"),
    "services": ("", r"web-1.*web-2"),
    "stats": ("cat selkie.prom", r"selkie_members"),
    "status": ("selkie services --member web-1", r"Healthy.*upgrade"),
    "tags": ("selkie tags --json", r'\Aa\n(?!.*canary).*"rack"'),
    "undrain": ("selkie services --member web-1", r"passing"),
    "validate": ("cat etc/selkie/agent.conf", r"tag rack=b"),
    "wait": ("", r"ran program"),
    "why": ("", r"db-1.*alive"),
}
WITH_CREDENTIALS = ("credential", "credentials", "revoke")
WITH_FAILED_MEMBER = ("force-leave", "members", "monitor")
PREPARATIONS = {
    "jobs": "selkie run --one backup --tag first -- true",
    "undrain": "selkie drain web; selkie drain --all",
    "validate": "echo 'tag rack=b' >new.conf",
}


def read_examples():
    """The lines to type, for each page."""
    examples = {}
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([_selkie.SOURCE / "scripts/manual-pages", "--without-sim", _selkie.SELKIE, folder], check=True)
        for path in pathlib.Path(folder).iterdir():
            text = path.read_text()
            section = text.partition(".Sh EXAMPLES\n")[2].partition("\n.Sh ")[0] + "\n"
            blocks = re.findall(r"(?m)^\.Dl (.*\n)|^\.Bd -literal.*\n((?:.*\n)*?)\.Ed", section)
            if not text.startswith(".so "):
                examples[path.stem.removeprefix("selkie-")] = "".join(map("".join, blocks)).splitlines()
    return examples


class Cluster:
    def __init__(self, agents, has_credentials=False):
        self.agents, self.folder, self.members = agents, agents.folder, {}
        for name, text in PROGRAMS.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        for name in ("etc/selkie/conf.d", "srv", "var/lib/prometheus/node-exporter"):
            (self.folder / name).mkdir(parents=True)
        self.authority = Authority(self.folder) if has_credentials else None
        self.key = _selkie.run("keygen")[1]

    def start(self, name, *flags):
        if self.authority is not None:
            flags += ("--credential", self.authority.issue(name))
        else:
            flags += ("--key", write_secret(self.folder / f"{name}.key", self.key))
        seed = self.members.get("web-1")
        self.members[name] = self.agents.start("--name", name, *flags, name=name, join=seed)
        return self.members[name]

    def start_usual_members(self, *db_flags):
        web = "--tag", "role=web", "--service", "web:8080", "--on", f"query:uptime={self.folder}/program"
        settings = write_secret(self.folder / "etc/selkie/agent.conf", "log-level info\n")
        self.start("web-1", *web, "--tag", "first=yes", "--config", settings, "--config", settings.parent / "conf.d")
        self.start("web-2", *web)
        self.start("db-1", *db_flags)
        self.start("db-2", *db_flags)
        self.wait_for_agreement()

    def start_group(self):
        """The group web has an old credential, and a member that runs with the new one."""
        self.authority.text("*.web")
        flags = "--name", "one.web", "--credential", self.authority.issue("*.web")
        self.members["one.web"] = self.agents.start(*flags, join=self.members["web-1"])

    def fail_member(self):
        old = self.start("old-1", "--tag", "role=web")
        self.wait_for_agreement()
        old.signal(signal.SIGKILL)
        self.members["web-1"].until_prints("old-1", "members", "--status", "failed")

    def prepare(self, page):
        self.start_usual_members(*(("--election", "db quorum=2") if page == "leader" else ()))
        if page == "leader":
            self.members["web-1"].until_prints("db-", "leader", "db")
        elif page == "revoke":
            self.start("ops-1")
            self.start_group()
            self.wait_for_agreement()
        elif page in WITH_FAILED_MEMBER:
            self.fail_member()
        self.type(PREPARATIONS.get(page, ""))

    def wait_for_agreement(self):
        for member in self.members.values():
            self.type(f"selkie wait --socket {member.socket} --members {len(self.members)} --synced")

    def spawn(self, script, host="web-1", **variables):
        script = re.sub(r"(?<=[ >])/(?=etc/|opt/|srv/|usr/|var/)", f"{self.folder}/", script)
        script = re.sub(r"(?m)selkie validate(?=$| &&)", f"selkie validate {self.folder}/etc/selkie/agent.conf", script)
        variables.update(PATH=f"{self.folder}:{_selkie.BUILD}:{os.environ['PATH']}")
        variables.update(SELKIE_SOCKET=f"{self.folder}/{host}.sock")
        if self.authority is not None:
            variables.update(SELKIE_AUTHORITY=str(self.authority.path))
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        command = ["bash", "-o", "pipefail", "-ec", script]
        return subprocess.Popen(command, cwd=self.folder, env={**os.environ, **variables}, text=True, **streams)

    def type(self, script, **options):
        """Returns the output. `set -e` would overlook a failure before &&."""
        process = self.spawn(script.replace(" && ", "\n"), **options)
        output = process.communicate(timeout=DEADLINE)[0]
        if process.returncode != 0:
            raise AssertionError(f"exit status {process.returncode} of:\n{script}\n{output}")
        return output


class Examples(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _network.run("ip", "link", "set", "lo", "up")
        for address in ("10.0.0.5", "10.0.0.6"):
            _network.run("ip", "address", "add", f"{address}/32", "dev", "lo")
        cls.examples = read_examples()

    def test_each_page_is_tested(self):
        self.assertEqual(self.examples.keys(), {*EXPECTED, "agent", "keys", "join", "run"})

    def test_pages_with_the_usual_cluster(self):
        for page, (check, wanted) in EXPECTED.items():
            with self.subTest(page), Agents() as agents:
                cluster = Cluster(agents, page in WITH_CREDENTIALS)
                cluster.prepare(page)
                variables = {"SELKIE_CREDENTIAL": "db-1.credential"} if page == "authority" else {}
                output = cluster.type("\n".join([*self.examples[page], check]), **variables)
                self.assertRegex(output, re.compile(wanted, re.S))

    def test_no_example_replaces_a_key_a_credential_or_a_backup(self):
        cluster = Cluster(self.enterContext(Agents()), has_credentials=True)
        cluster.start("web-1")
        files = {"agent": "cluster.key", "keygen": "cluster.key", "credential": "web.credential", "kv": "flags.json"}
        for page, name in files.items():
            with self.subTest(page):
                path = write_secret(cluster.folder / name, "precious\n")
                (line,) = [line for line in self.examples[page] if f">{name}" in line]
                cluster.spawn(line).communicate(timeout=DEADLINE)
                self.assertEqual(path.read_text(), "precious\n")

    def test_no_example_drains_the_last_instance(self):
        cluster = Cluster(self.enterContext(Agents()))
        cluster.start_usual_members()
        cluster.type("selkie drain --all", host="web-2")
        for page in "status", "drain":
            with self.subTest(page):
                line = self.examples[page][0].replace("selkie wait", "selkie wait --timeout 5s")
                output = cluster.spawn(line).communicate(timeout=DEADLINE)[0]
                self.assertIn("1 of 2 members are alive with the service web", output)
                cluster.type("selkie wait --service web --name web-1")

    def test_a_file_that_conflicts_with_conf_d_replaces_no_settings(self):
        cluster = Cluster(self.enterContext(Agents()))
        current = write_secret(cluster.folder / "etc/selkie/agent.conf", "tag rack=a\n")
        write_secret(current.parent / "conf.d/web.conf", "service web:80 check-path=/old\n")
        write_secret(cluster.folder / "new.conf", "service web:80 check-path=/new\n")
        cluster.spawn(*self.examples["validate"]).communicate(timeout=DEADLINE)
        self.assertEqual(current.read_text(), "tag rack=a\n")

    def test_agent(self):
        cluster = Cluster(self.enterContext(Agents()))
        keygen, *starts = self.examples["agent"]
        cluster.type(keygen)
        for number, line in enumerate(starts, 1):
            variables = {"SELKIE_BIND": f"127.0.0.{number}:7946", "SELKIE_NAME": f"host{number}"}
            process = cluster.spawn("exec " + line.replace("host1", "127.0.0.1"), f"host{number}", **variables)
            self.enterContext(process)
            self.addCleanup(process.kill)
        cluster.type("selkie wait --members 2", host="host1")

    def test_join(self):
        cluster = Cluster(self.enterContext(Agents()))
        key = write_secret(cluster.folder / "cluster.key", cluster.key)
        cluster.agents.start("--key", key, bind="10.0.0.5:7946")
        cluster.agents.start("--key", key, name="web-1", bind="10.0.0.6:7946")
        self.assertIn("2 members", cluster.type("\n".join(self.examples["join"])))

    def test_keys(self):
        cluster = Cluster(self.enterContext(Agents()))
        cluster.start_usual_members()

        def fingerprints():
            return cluster.members["web-1"].json("keys")[0]["keys"]

        (old,) = fingerprints()
        for line in self.examples["keys"]:
            cluster.type(line.replace("5d1f", fingerprints()[-1]).replace("9c44", old))
        self.assertEqual(len(fingerprints()), 1)
        self.assertNotIn(old, fingerprints())

    def test_run(self):
        """One machine has to run everything."""
        cluster = Cluster(self.enterContext(Agents()))
        cluster.start("web-1", "--tag", "role=db", "--election", "scheduler quorum=1 supervised")
        lines = [line.split("  root  ")[-1] for line in self.examples["run"]]
        output = cluster.type("\n".join([*lines, "zcat srv/dump.sql.gz"]))
        self.assertRegex(output, r"(?s)ran backup.*ran mail -v.*ran scheduler.*ran dump")


if __name__ == "__main__":
    _network.main()
