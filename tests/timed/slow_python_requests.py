"""bench/requests runs, and BlockingCluster stays about as cheap as grpcio.

Beside other tests, too few requests would complete for a comparison. So this test runs alone."""

import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install  # noqa: E402

ISOLATION = subprocess.run(["unshare", "--net", "--map-root-user", "true"], capture_output=True, text=True)


@unittest.skipUnless(ISOLATION.returncode == 0, f"no network namespaces: {ISOLATION.stderr}")
class Requests(unittest.TestCase):
    def test_a_blocking_request_takes_little_more_cpu_time_than_with_grpcio(self):
        python = _install.install(_install.find_python("zmq grpc"), _install.copy_tree(), _install.PREBUILT)
        table = _install.run(f"{_install.SOURCE}/bench/requests", python, "--style", "blocking")
        rows = [line.split() for line in table.splitlines() if line.startswith("blocking")]  # not the members' logs
        ratios = {row[1]: float(row[-1]) for row in rows}
        self.assertEqual(list(ratios), ["selkie", "pyzmq", "grpcio"], table)
        self.assertLessEqual(ratios["selkie"], 1.3, table)


if __name__ == "__main__":
    unittest.main()
