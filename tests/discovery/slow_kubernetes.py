"""The manifests for Kubernetes: its API server accepts them, and their agents run as they say."""

import os
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest

import _debian
import _machine
import _selkie

MANIFESTS = sorted((_selkie.SOURCE / "packaging/kubernetes").glob("*.yaml"))
DEFAULT_GRACE_S = 30  # of Kubernetes
LEAVE_S = 5  # the longest time that an agent needs to leave

# All of it ends with the shell, because that is the first process of its namespace.
API_SERVER = """set -eu
ip link set lo up
openssl genrsa -out key 2>/dev/null
openssl rsa -in key -pubout -out public 2>/dev/null
echo secret,admin,1,system:masters >tokens
etcd >etcd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
    --cert-dir . --token-auth-file tokens --service-cluster-ip-range 10.96.0.0/16 \
    --service-account-issuer https://local --service-account-key-file public --service-account-signing-key-file key \
    >server.log 2>&1 &
ask() { kubectl --server https://127.0.0.1:6443 --insecure-skip-tls-verify --token secret --cache-dir . "$@"; }
tries=0
until ask get --raw /readyz >ready 2>&1; do
    tries=$((tries + 1))
    [ $tries -lt 100 ] || { tail server.log ready; exit 1; }
    sleep 1
done
for manifest; do ask apply --dry-run=server -f "$manifest"; done
"""


def command_of_agent(manifest):
    """The words of its list that begins with `selkie` and `agent`."""
    words = re.search(r"- selkie\n +- agent\n((?: +- --.*\n)+)", manifest.read_text()).group(1)
    return shlex.join(["selkie", "agent", *re.findall("--.*", words)])


class Manifests(unittest.TestCase):
    def test_the_api_server_accepts_them(self):
        for program in ("kube-apiserver", "kubectl", "etcd"):
            if not shutil.which(program):
                self.skipTest(f"there is no {program}; conda-forge has it in kubernetes-server, -client and etcd")
        if os.geteuid() != 0:
            self.skipTest("only root can make a network for the API server")
        with tempfile.TemporaryDirectory() as folder:
            command = ["unshare", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", API_SERVER, "sh", *MANIFESTS]
            done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(done.stdout.count("created (server dry run)"), 2 * len(MANIFESTS), done.stdout)

    def test_their_agents_find_others(self):
        _debian.prepare()
        for manifest in MANIFESTS:
            with self.subTest(manifest.name), _machine.Machine() as machine:
                self.assertTrue(machine.is_up(), machine.console())
                machine.connect(2)
                machine.succeed("systemctl stop selkie && echo 10.0.0.1 selkie web >>/etc/hosts")
                machine.succeed(f"install -D {_debian.KEY} /etc/selkie/cluster.key")
                machine.succeed("mkdir -p /run/selkie /var/lib/selkie-store")
                machine.succeed(f"systemd-run --unit pod {command_of_agent(manifest)}")
                cluster = re.search(r"- --cluster=(\w+)", manifest.read_text())[1]
                machine.succeed(f"systemctl set-environment SELKIE_CLUSTER={cluster}")
                machine.members("start", 2)
                probe = re.search(r"\[(selkie, wait.*)\]", manifest.read_text()).group(1).replace(",", "")
                machine.until(f"SELKIE_SOCKET=/run/selkie/agent.sock {probe} && echo ready", "ready")
                machine.until("selkie members --socket /run/selkie/agent.sock --status alive", "web-2")
                machine.until("curl -sS -w '%{http_code}' 127.0.0.1:9746/healthz", "200")
                if "host: 127.0.0.1" not in manifest.read_text():  # the kubelet probes the pod's address
                    machine.succeed("ip address add fd00::1/64 dev eth0 nodad")
                    machine.succeed("curl -fsS 10.0.0.1:9746/healthz && curl -fsSg '[fd00::1]:9746/healthz'")

    def test_a_leader_has_time_to_stop_its_work_and_to_leave(self):
        manual = (_selkie.SOURCE / "docs/leader.md").read_text()
        work_s = int(re.search(r"until the handler has exited, for at most\s+(\d+) seconds", manual)[1])
        for manifest in MANIFESTS:
            with self.subTest(manifest.name):
                setting = re.search(r"terminationGracePeriodSeconds: (\d+)", manifest.read_text())
                self.assertGreater(int(setting[1]) if setting else DEFAULT_GRACE_S, work_s + LEAVE_S)


if __name__ == "__main__":
    unittest.main()
