"""An agent that is cut off while it joins, before the data of all other agents has arrived."""

import unittest

import _network
from _agents import until


class CutAtJoin(unittest.TestCase):
    def test_it_runs_no_job_because_the_unknown_member_may_pass_any_filter(self):
        with _network.Network() as network:
            network.filter("ip length > 450 drop")  # only the data of the third member is that large
            hosts = [network.add_host(f"10.0.0.{number}/24") for number in (1, 2, 3)]
            flags = "--profile", "local", "--tag", "role=db", "--join", "10.0.0.1"
            lone, second = (network.start_member(host, *flags) for host in hosts[:2])
            lone.until_prints("member-2", "members")
            third = network.start_member(hosts[2], *flags, "--tag", "filler=" + "x" * 200, "--tag", "more=" + "x" * 200)
            lone.until_prints("10.0.0.3", "members")
            network.divide([lone], [second, third])
            until(lambda: lone.run("members")[1].count(" failed ") == 2, lone)
            self.assertNotIn("member-3", lone.run("members")[1])

            for flags in (), ("--tag", "role=db"):
                code, out, err = lone.run("run", "--one", "backup", *flags, "echo", "x")
                self.assertEqual((code, out, "force-leave" in err), (1, "", True), err)


if __name__ == "__main__":
    _network.main()
