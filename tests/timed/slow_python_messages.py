"""bench/streams runs for Python, and a small message stays cheap beside pyzmq.

Beside other tests, too few messages would arrive for a comparison. So this test runs alone."""

import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install  # noqa: E402

ISOLATION = subprocess.run(["unshare", "--net", "--map-root-user", "true"], capture_output=True, text=True)
RATIOS_MAX = {("blocking", "handler"): 4, ("asyncio", "handler"): 1, ("asyncio", "listener"): 1}


@unittest.skipUnless(ISOLATION.returncode == 0, f"no network namespaces: {ISOLATION.stderr}")
class Messages(unittest.TestCase):
    def test_a_message_takes_at_most_four_times_the_cpu_time_of_pyzmq_and_no_more_with_asyncio(self):
        optimised = {**_install.PREBUILT, "CFLAGS": "-O2"}
        python = _install.install(_install.find_python("zmq"), _install.copy_tree(), optimised)
        table = _install.run(f"{_install.SOURCE}/bench/streams", "--python", python)
        rows = [line.split() for line in table.splitlines() if line.startswith(("blocking", "asyncio"))]
        ratios = {(row[0], row[1]): float(row[-1]) for row in rows}
        for variant, ratio_max in RATIOS_MAX.items():
            self.assertLessEqual(ratios[variant], ratio_max, table)


if __name__ == "__main__":
    unittest.main()
