"""The benchmarks of handovers and of overload run, and print all their figures."""

import os
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install  # noqa: E402

ISOLATION = subprocess.run(["unshare", "--net", "--map-root-user", "true"], capture_output=True, text=True)


@unittest.skipUnless(ISOLATION.returncode == 0, f"no network namespaces: {ISOLATION.stderr}")
class Figures(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.python = _install.install(_install.find_python("grpc"), _install.copy_tree(), _install.PREBUILT)

    def test_the_recovery_of_each_server_is_measured_without_and_with_retries(self):
        table = _install.run(f"{_install.SOURCE}/bench/requests", self.python, "--overload", "--seconds", "1")
        rows = re.findall(r"^(\w+) +(\w+) +>?([\d.]+) +>?([\d.]+)$", table, re.M)
        servers = [(style, name) for style in ("thread", "asyncio") for name in ("selkie", "grpcio")]
        self.assertEqual([row[:2] for row in rows], servers, table)
        longest = max(float(seconds) for row in rows for seconds in row[2:])
        self.assertLessEqual(longest, 1, table)  # the clients send nothing after --seconds

    @unittest.skipUnless(os.access("/dev/net/tun", os.W_OK), "no access to /dev/net/tun")
    def test_a_handover_is_measured(self):
        flags = "--members 3 --stop 2 --entries 50 --leave-timeout 30".split()
        output = _install.run(f"{_install.SOURCE}/bench/handover", self.python, *flags)
        self.assertRegex(output, r"about 100 entries to hand over, 0 lost, stopped after \d\d?\.\d s")


if __name__ == "__main__":
    unittest.main()
