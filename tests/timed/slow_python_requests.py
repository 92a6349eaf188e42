"""bench/requests and bench/handover run, and BlockingCluster stays about as cheap as grpcio.

Beside other tests, too few requests would complete for a comparison. So this test runs alone."""

import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install  # noqa: E402

ISOLATION = subprocess.run(["unshare", "--net", "--map-root-user", "true"], capture_output=True, text=True)


@unittest.skipUnless(ISOLATION.returncode == 0, f"no network namespaces: {ISOLATION.stderr}")
class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.python = _install.install(_install.find_python("zmq grpc"), _install.copy_tree(), _install.PREBUILT)

    def test_a_blocking_request_takes_little_more_cpu_time_than_with_grpcio(self):
        table = _install.run(f"{_install.SOURCE}/bench/requests", self.python, "--style", "blocking")
        rows = [line.split() for line in table.splitlines() if line.startswith("blocking")]  # not the members' logs
        ratios = {row[1]: float(row[-1]) for row in rows}
        self.assertEqual(list(ratios), ["selkie", "pyzmq", "grpcio"], table)
        self.assertLessEqual(ratios["selkie"], 1.3, table)

    def test_a_server_recovers_from_a_burst_about_as_soon_as_with_grpcio(self):
        table = _install.run(f"{_install.SOURCE}/bench/requests", self.python, "--overload")
        rows = [line.split() for line in table.splitlines() if line.startswith(("thread ", "asyncio "))]
        seconds = {(style, name): float(without_retries) for style, name, without_retries, _ in rows}
        for style in ("thread", "asyncio"):
            self.assertLessEqual(seconds[style, "selkie"], seconds[style, "grpcio"] + 4, table)

    @unittest.skipUnless(os.access("/dev/net/tun", os.W_OK), "no access to /dev/net/tun")
    def test_two_of_five_caches_stop_together_without_a_loss(self):
        flags = ("--members", "5", "--stop", "2", "--entries", "1000", "--leave-timeout", "30")
        self.assertIn(" 0 lost", _install.run(f"{_install.SOURCE}/bench/handover", self.python, *flags))


if __name__ == "__main__":
    unittest.main()
