"""The home in section 11 of a snapshot. The variable SELKIE names the program.

db-1 had the networks that NETWORKS creates, and had joined web-2 at 10.0.2.2. It wrote state/home.snapshot after it had
chosen 10.0.2.1 itself, and state/given.snapshot with `advertise 10.0.2.1`."""

import os
import pathlib
import shutil
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
from agent import Agent, until  # noqa: E402

UNSHARE = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() != 0 else [])]
NETWORKS = """ip link add wan type veth peer name wan-peer
ip link add lan type veth peer name lan-peer
ip address add 10.0.1.1/24 dev wan
ip address add 10.0.2.1/24 dev lan
for device in lo wan wan-peer lan lan-peer; do ip link set $device up; done
ip route add default via 10.0.1.254
until [ "$(ip -oneline link | grep -c 'state UP')" = 4 ]; do sleep 0.1; done
"""


class Homes(unittest.TestCase):
    def test_a_home_wins_over_a_silent_seed_but_a_given_address_is_no_home(self):
        flags = "--key cluster.key --name db-1 --join 192.0.2.1"  # only the default route leads there
        home = Agent(self, f"{flags} --snapshot home.snapshot --bind :7947")
        given = Agent(self, f"{flags} --snapshot given.snapshot")
        until(lambda: given.api("agent")["address"] == "10.0.1.1:7946", "the address of the default route")
        self.assertEqual(home.api("agent")["address"], "10.0.2.1:7947")


def run_in_own_network():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if not shutil.which("ip") or not shutil.which("unshare") or subprocess.run([*UNSHARE, "true"]).returncode != 0:
        print("skipped: cannot create a network namespace")
        return
    tests = 'exec "$0" -B -m unittest homes'
    os.chdir(pathlib.Path(__file__).resolve().parent)
    os.execvp(UNSHARE[0], [*UNSHARE, "sh", "-ec", NETWORKS + tests, sys.executable])


if __name__ == "__main__":
    run_in_own_network()
