"""A machine reboots, and its network comes late. Its start script writes a default if it cannot read a key."""

import signal
import time

import _lab
import _twin_clusters
from _twin_clusters import BOTH

LATE_S = 40
SCRIPT = "consul kv get db/password || consul kv put db/password default"


@_lab.needs("consul")
class StartScript(_twin_clusters.TwinClusters):
    def read(self, machine, api, key):
        response = machine.fetch(api, f"/v1/kv/{key}?raw")
        return response and response.text

    def test_both_clusters_keep_their_value(self):
        server, _, late = self.machines
        for api in BOTH:
            server.change(api, "kv/db/password", "real")
            self.expect("real", lambda: self.read(late, api, "db/password"))
            late.halt(api, signal.SIGTERM)

        self.network.filter(f"ip saddr {late.ip} drop", f"ip daddr {late.ip} drop")
        network_due = time.monotonic() + LATE_S
        scripts = []
        for api in BOTH:
            late.launch(api)
            _lab.until(lambda: late.get("agent/self", api))
            scripts.append(late.start("env", f"CONSUL_HTTP_ADDR={api}", "sh", "-c", SCRIPT))
        statuses = [script.wait(_lab._agents.DEADLINE) for script in scripts]
        self.log((self.folder / "env.out").read_text())
        time.sleep(max(0, network_due - time.monotonic()))  # the fault itself
        self.network.filter()

        for api in BOTH:
            # Once a later write of that machine has arrived, its default would have arrived too.
            self.expect(True, lambda: bool(late.get("kv/db/password", api)))
            late.change(api, "kv/back", "yes")
            self.expect("yes", lambda: self.read(server, api, "back"))
            self.assertEqual([self.read(machine, api, "db/password") for machine in (server, late)], ["real"] * 2, api)
        self.assertEqual(statuses, [1, 1])


if __name__ == "__main__":
    _lab.main()
