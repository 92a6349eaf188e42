"""nginx and the script that writes its upstream, as the manual has them, in a network namespace."""

import os
import re
import shutil
import signal
import subprocess

import _manual
from _containers import _network

BASE = """daemon off; pid nginx.pid; user root; events {}
http {
    access_log off;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
    include conf.d/*.conf;
}
"""


class Nginx:
    """A folder takes the place of /etc/nginx. `adapt` changes what the docs put into a file."""

    def __init__(self, case, folder, namespace, adapt=str):
        self.case, self.folder, self.namespace = case, folder / f"nginx-{namespace}", namespace
        self.upstream = self.folder / "conf.d/selkie-upstream.conf"
        self.upstream.parent.mkdir(parents=True)
        (self.folder / "nginx.conf").write_text(BASE)
        server = adapt(_manual.file("docs/discovery.md", "/etc/nginx/conf.d/selkie.conf"))
        script = adapt(_manual.file("contrib/nginx/README.md", "/usr/local/bin/selkie-upstream"))
        (self.folder / "conf.d/selkie.conf").write_text(server)
        programs = {
            "nginx": f'#!/bin/sh\nexec {shutil.which("nginx")} -e stderr -p {self.folder} -c nginx.conf "$@"\n',
            "selkie-upstream": script.replace("/etc/nginx", str(self.folder)),
        }
        for name, text in programs.items():
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        self.processes = []
        case.addCleanup(self.kill)

    def start(self, instances):
        """Start the script, and nginx once the upstream has these instances."""
        self.run("selkie-upstream")
        self.until_upstream_has(instances)
        self.run("nginx")
        _network._agents.until((self.folder / "nginx.pid").exists)

    def run(self, program):
        command = ["nsenter", f"--net=/run/netns/{self.namespace}", self.folder / program]
        environment = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}
        self.processes.append(subprocess.Popen(command, env=environment, start_new_session=True))

    def kill(self):
        while self.processes:
            process = self.processes.pop()
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        (self.folder / "nginx.pid").unlink(missing_ok=True)

    def servers(self):
        return set(re.findall(r"server (.*);", self.upstream.read_text())) if self.upstream.exists() else None

    def until_upstream_has(self, instances):
        try:
            _network._agents.until(lambda: self.servers() == instances)
        except AssertionError:
            self.case.assertEqual(self.servers(), instances)
