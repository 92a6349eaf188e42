"""The agent ends the quiet watches of a machine that has vanished, but not those of one that was cut off briefly."""

import subprocess
import sys
import time
import unittest

import _network

import _kv
from _agents import until

TOKEN = "0123456789abcdef"
WATCHES_MAX = 64
BRIEF_OUTAGE_S = 100

# Opens that many watches, and prints the lines of the last one.
WATCHER = f"""
import sys, urllib.request
request = urllib.request.Request("http://10.0.0.1:9747/v1/kv/watch", headers={{"Authorization": "Bearer {TOKEN}"}})
opener = urllib.request.build_opener(urllib.request.ProxyHandler({{}}))
streams = [opener.open(request) for _ in range(int(sys.argv[1]))]
for line in streams[-1]:
    print(line.decode(), end="", flush=True)
"""


class VanishedWatchers(unittest.TestCase):
    def start_watcher(self, host, count):
        command = ["nsenter", f"--net=/run/netns/{host}", sys.executable, "-c", WATCHER, str(count)]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        self.assertIn("synced", process.stdout.readline())
        return process

    def test_a_vanished_machine_loses_its_slots_and_a_brief_outage_ends_no_watch(self):
        network = self.enterContext(_network.Network())
        server, vanishing, returning = (network.add_host(f"10.0.0.{number}/24") for number in (1, 2, 3))
        token = network.agents.folder / "token"
        token.write_text(TOKEN)
        agent = network.start_member(server, "--http", "10.0.0.1:9747", "--http-token", token)

        def status_of_new_watch():
            with _kv.open_stream(agent, "/v1/kv/watch") as response:
                return response.status

        self.start_watcher(vanishing, WATCHES_MAX - 1)
        survivor = self.start_watcher(returning, 1)
        time.sleep(1)  # until the first lines are acknowledged: the agent would notice unacknowledged ones anyway
        network.filter(f'iifname "{vanishing}" drop', f'iifname "{returning}" drop')
        time.sleep(BRIEF_OUTAGE_S)  # the fault itself
        network.filter(f'iifname "{vanishing}" drop')
        self.assertEqual(status_of_new_watch(), 503)
        until(lambda: status_of_new_watch() == 200, agent)
        _kv.put(agent, "flag", "on")
        self.assertIn('"flag"', survivor.stdout.readline())


if __name__ == "__main__":
    _network.main()
