"""Kubernetes with two nodes, which the script `cluster` runs. Its Debian stays in build/kubernetes-root, and the
logs of the last run in its directory k."""

import gzip
import hashlib
import json
import os
import pathlib
import runpy
import shutil
import subprocess
import time
import unittest

import _debian
import _selkie
from _command import call

ROOT = _selkie.SOURCE / "build/kubernetes-root"
PROGRAMS = _selkie.SOURCE / "build/conda"
PACKAGES = "containerd,runc,containernetworking-plugins,iptables,iproute2,procps,busybox-static,catatonit,openssl"
OWNER = "100000"
DEADLINE = 300

# It prints what its agent has when it starts.
APPLICATION = """trap exit TERM
echo "$(selkie info --json | grep -c '"synced": true') synced, value=$(selkie kv get --stale value 2>/dev/null)"
httpd -f -p 8080 -h /tmp & wait
"""


def check_machine():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    missing = [name for name in ("kubelet", "kubectl", "etcd", "coredns") if not (PROGRAMS / "bin" / name).exists()]
    groups = pathlib.Path("/proc/self/cgroup").read_text()
    as_owner = ["setpriv", f"--reuid={OWNER}", f"--regid={OWNER}", "--clear-groups"]
    if missing or not shutil.which("mmdebstrap"):
        raise unittest.SkipTest(f"there is no {[*missing, 'mmdebstrap'][0]}: scripts/setup deployment installs it")
    if os.geteuid() != 0 or subprocess.run(["unshare", "--user", "true"]).returncode != 0:
        raise unittest.SkipTest("the nodes need root, and a user namespace")
    if not all(f":{name}:" in groups for name in ("cpu", "cpuacct", "cpuset", "memory", "pids")):
        raise unittest.SkipTest("the nodes need cgroup v1, with a hierarchy for each controller")
    if subprocess.run([*as_owner, "test", "-x", PROGRAMS / "bin/kubelet"]).returncode != 0:
        raise unittest.SkipTest(f"the user {OWNER} of the nodes cannot read {PROGRAMS}")


def give_to_owner(root):
    call("chown", "-hR", f"{OWNER}:{OWNER}", root)


def make_images():
    """The image of selkie as scripts/image makes it, and two small ones."""
    call(_selkie.SOURCE / "scripts/static", "amd64")
    script = runpy.run_path(str(_selkie.SOURCE / "scripts/image"))

    def add_files(image, files, *command):
        layer, platform = script["archive"](files, {"tmp": 1000}), {"architecture": "amd64", "os": "linux"}
        rootfs = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}
        settings = {"Env": ["PATH=/bin"], "Cmd": command}
        config = image.add_json("config.v1+json", {**platform, "config": settings, "rootfs": rootfs})
        layers = [image.add("layer.v1.tar+gzip", gzip.compress(layer, 1))]
        manifest = image.add_json("manifest.v1+json", {"schemaVersion": 2, "config": config, "layers": layers})
        return {**manifest, "platform": platform}

    tools = {f"bin/{name}": (ROOT / "bin/busybox").read_bytes() for name in ("sh", "sleep", "httpd", "grep", "wget")}
    tools["bin/selkie"] = (script["PROGRAMS"] / "selkie-linux-amd64").read_bytes()
    tools["tmp/index.html"] = b"hello\n"
    pause = {"bin/pause": (ROOT / "usr/bin/catatonit").read_bytes()}
    (ROOT / "images").mkdir(exist_ok=True)
    for name, add in {
        "selkie": lambda image: image.add_program("amd64"),
        "application": lambda image: add_files(image, tools, "sh", "-c", APPLICATION),
        "pause": lambda image: add_files(image, pause, "/bin/pause", "-P"),
    }.items():
        image = script["Image"](name, "test")
        (ROOT / f"images/{name}.tar").write_bytes(image.finish([add(image)]))


def local_volume(number):
    node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [f"node{number % 2 + 1}"]}
    spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "local"}
    spec["local"] = {"path": f"/k/volume{number}"}
    spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [node]}]}}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume{number}"}, "spec": spec}


STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
    "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
}


class Cluster:
    def __enter__(self):
        check_machine()
        _debian.make_tree(ROOT, _debian.codename(), PACKAGES, give_to_owner)
        make_images()
        command = [pathlib.Path(__file__).with_name("cluster"), ROOT, PROGRAMS]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.first = self.process.stdout.readline().strip()
        return self

    def __exit__(self, *_):
        self.process.communicate()

    def prepare(self):
        """Wait for the nodes, and give them volumes."""
        self.until("kubectl get nodes | grep -cw Ready", lambda output: output == "2\n")
        self.succeed("mkdir /k/volume{0..23}")
        items = [STORAGE_CLASS, *map(local_volume, range(24))]
        self.succeed("kubectl apply -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))

    def run(self, script, text=""):
        """Exit status and output of commands beside the control plane. `text` is their input."""
        enter = ["nsenter", "--all", f"--target={self.first}", "bash", "-c", f"cd /k && {{ {script}\n}}"]
        environment = {"HOME": "/k", "PATH": "/programs/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(enter, input=text, text=True, env=environment, timeout=2 * DEADLINE, **pipes)
        return done.returncode, done.stdout

    def fail(self, script, output):
        state = self.run("kubectl get pods -A -o wide; kubectl events -A --types=Warning | tail -n 20")[1]
        raise AssertionError(f"{script}: {output}\n{state}")

    def succeed(self, script, text=""):
        code, output = self.run(script, text)
        return output if code == 0 else self.fail(script, output)

    def until(self, script, is_wanted):
        deadline = time.monotonic() + DEADLINE
        while not is_wanted(output := self.run(script)[1]):
            if time.monotonic() > deadline:
                self.fail(script, output)
            time.sleep(2)
        return output
