"""The manifests on two real kubelets, with the instructions of their comments and of docs/kubernetes.md."""

import json
import re
import time
import unittest

import _cluster
import _manual
import _selkie

TIMEOUT = f"--timeout={_cluster.DEADLINE}s"


def setUpModule():
    global CLUSTER
    CLUSTER = unittest.enterModuleContext(_cluster.Cluster())
    CLUSTER.prepare()
    CLUSTER.succeed("cat >cluster.key", _selkie.run("keygen")[1])  # one for all, so that only the names keep them apart


def read_manifest(name):
    text = (_selkie.SOURCE / f"packaging/kubernetes/{name}.yaml").read_text()
    text = text.replace("registry.example.com/web:latest", "localhost/application:test")
    return text.replace("registry.example.com/selkie:latest", "localhost/selkie:test")


class Manifests(unittest.TestCase):
    def use_namespace(self, name, level="restricted"):
        CLUSTER.succeed(f"kubectl create namespace {name} && kubectl config set-context c --namespace {name}")
        CLUSTER.succeed(f"kubectl label namespace {name} pod-security.kubernetes.io/enforce={level}")
        self.addCleanup(CLUSTER.succeed, f"kubectl delete namespace {name} {TIMEOUT}")

    def apply(self, manifest):
        CLUSTER.succeed(re.search(r"kubectl create secret .*cluster.key", manifest)[0])
        self.assertNotIn("Warning", CLUSTER.succeed("kubectl apply -f -", manifest))

    def pods(self, application):
        return json.loads(CLUSTER.succeed(f"kubectl get pods -l app={application} -o json"))["items"]

    def wait_for(self, application):
        CLUSTER.until(f"kubectl get pods -l app={application} | grep -c '2/2 *Running'", lambda output: output == "3\n")

    def selkie(self, pod, command):
        return CLUSTER.succeed(f"kubectl exec {pod} -c selkie -- selkie {command}")

    def addresses(self, application):
        return {pod["status"]["podIP"] for pod in self.pods(application)}

    def kill(self, pod):
        """Its agent gets no chance to leave, so the others keep sending to its address."""
        find = f"for id in $(pgrep -x selkie); do ! grep -qzx HOSTNAME={pod} /proc/$id/environ || kill -STOP $id; done"
        CLUSTER.succeed(f"{find}; kubectl delete pod {pod} --grace-period=1")

    def pass_an_address(self, giver, taker):
        """A node hands out its few addresses in a cycle. If the applications took turns, each could keep every second
        address for ever, so only the taker's pods are replaced while an address of the giver is free."""
        former = set()
        for turn in range(24):
            former |= self.addresses(giver)
            application = taker if former - self.addresses(giver) else giver
            self.kill(f"{application}-{turn % 3}")
            self.wait_for(application)
            if former & self.addresses(taker):
                return
        self.fail("no address was reused")

    def test_two_applications_in_a_restricted_namespace_never_merge(self):
        self.use_namespace("two")
        for application in ("web", "api"):
            self.apply(read_manifest("statefulset").replace("web", application))
        for application in ("web", "api"):
            self.wait_for(application)
            self.selkie(f"{application}-0", f"kv set --wait value {application}")
        self.pass_an_address("web", "api")
        time.sleep(40)  # members try a failed one again within that time
        for application in ("web", "api"):
            for pod in (f"{application}-{number}" for number in range(3)):
                members = json.loads(self.selkie(pod, "members --json"))["members"]
                # A member that failed before this agent joined may have no name.
                names = {member["name"][:3] for member in members if member["name"] or member["status"] == "alive"}
                self.assertEqual(names, {application})
                self.assertEqual(self.selkie(pod, "kv get value").strip(), application)

    def check_start(self, value):
        self.wait_for("web")
        for number in range(3):
            log = CLUSTER.until(f"kubectl logs web-{number} -c web", lambda output: "value=" in output)
            self.assertEqual(log, f"1 synced, value={value}\n")

    def scale(self, count):
        CLUSTER.succeed(f"kubectl scale statefulset web --replicas={count}")

    def until_pods(self, count):
        CLUSTER.until("kubectl get pods 2>&1 | grep -c ^web-", lambda output: output == f"{count}\n")

    def test_the_application_starts_with_the_latest_value(self):
        self.use_namespace("store")
        self.apply(read_manifest("statefulset"))
        self.check_start("")

        self.selkie("web-0", "kv set --wait value 1")
        CLUSTER.succeed(f"kubectl rollout restart statefulset web && kubectl rollout status statefulset web {TIMEOUT}")
        self.check_start("1")

        self.selkie("web-1", "kv set --wait value 2")
        self.scale(0)
        self.until_pods(0)
        self.scale(3)
        self.check_start("2")

        nodes = [pod["spec"]["nodeName"] for pod in self.pods("web")]
        (cut,) = (node for node in nodes if nodes.count(node) == 1)
        writer = next(f"web-{number}" for number, node in enumerate(nodes) if node != cut)
        CLUSTER.succeed(f"ip link set {cut} down")
        self.addCleanup(CLUSTER.succeed, f"ip link set {cut} up")
        CLUSTER.until(f"kubectl exec {writer} -c selkie -- selkie members", lambda output: "failed" in output)
        self.selkie(writer, "kv set --wait value 3")
        self.scale(0)
        self.until_pods(1)  # its file keeps the old value
        CLUSTER.succeed(f"ip link set {cut} up")
        self.until_pods(0)
        self.scale(3)
        self.check_start("3")

    def test_a_pod_leaves_the_catalog_while_its_application_still_serves(self):
        self.use_namespace("stop")
        self.apply(read_manifest("statefulset").replace('[sleep, "5"]', '[sleep, "25"]'))
        self.wait_for("web")
        self.selkie("web-0", "wait --service web --instances 3")
        address = self.pods("web")[2]["status"]["podIP"]
        self.scale(2)
        CLUSTER.until("kubectl exec web-0 -c selkie -- selkie members", lambda output: "left" in output)
        CLUSTER.succeed(f"kubectl exec web-0 -c web -- wget -qO- {address}:8080")

    def with_dns(self, manifest):
        (flag,) = _manual.block("docs/kubernetes.md", "- --dns=").commands
        return re.sub(r"( +)- agent\n", rf"\g<0>\1{flag}\n", re.sub(r" +- --dns=.*\n", "", manifest))

    def resolve_in_an_ordinary_pod(self, selector):
        service = _manual.block("docs/kubernetes.md", "apiVersion: v1")
        CLUSTER.succeed("kubectl apply -f -", service.replace("app: web", f"app: {selector}"))
        CLUSTER.succeed(
            "grep -q ^selkie Corefile || cat >>Corefile; kill -USR1 $(cat coredns.pid)",
            _manual.block("docs/kubernetes.md", "selkie:53"),
        )
        CLUSTER.succeed("kubectl run client --image=localhost/application:test")
        CLUSTER.until("kubectl exec client -- wget -qO- web.service.selkie:8080", lambda output: output == "hello\n")

    def test_a_pod_resolves_the_services_of_the_stateful_set(self):
        self.use_namespace("sidecars", "baseline")
        self.apply(self.with_dns(read_manifest("statefulset")))
        self.resolve_in_an_ordinary_pod("web")

    def test_a_pod_resolves_the_services_of_the_daemon_set_after_a_rollout(self):
        manifest = read_manifest("daemonset")
        self.use_namespace("nodes", re.search(r"pod-security.kubernetes.io/enforce=(\w+)", manifest)[1])
        self.apply(self.with_dns(manifest))
        CLUSTER.succeed(f"kubectl rollout status daemonset selkie {TIMEOUT}")
        CLUSTER.succeed("kubectl run server --image=localhost/application:test -l app=server")
        CLUSTER.succeed(f"kubectl wait --for=condition=Ready pod/server {TIMEOUT}")
        self.selkie("daemonset/selkie", f"register web:{self.addresses('server').pop()}:8080")
        self.selkie("daemonset/selkie", "kv set --wait value 1")
        CLUSTER.succeed(f"kubectl rollout restart daemonset selkie && kubectl rollout status ds/selkie {TIMEOUT}")
        self.assertEqual(self.selkie("daemonset/selkie", "kv get value").strip(), "1")
        self.resolve_in_an_ordinary_pod("selkie")


if __name__ == "__main__":
    unittest.main()
