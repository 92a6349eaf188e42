"""With the flags of `pkg-config --static`, a program links without any shared library."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import _consumer
import _selkie


class StaticProgram(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", "--install", _selkie.BUILD, "--prefix", self.work], check=True, capture_output=True)
        self.libdir = next(self.work.rglob("libselkie.a")).parent

    def needed_by(self, text, package, *flags):
        """Builds and runs a program, and returns its dynamic section."""
        environment = {**os.environ, "PKG_CONFIG_PATH": f"{self.libdir}/pkgconfig", "LD_LIBRARY_PATH": str(self.libdir)}
        command = ["pkg-config", "--static", "--cflags", "--libs", package]
        flags += tuple(subprocess.check_output(command, env=environment, text=True).split())
        source, program = self.work / "main.c", self.work / "main"
        source.write_text(text)
        done = subprocess.run(["cc", source, *flags, "-o", program], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        subprocess.run([program], env=environment, check=True, timeout=120)
        return subprocess.check_output(["readelf", "-d", program], text=True)

    def test_each_library_links_statically(self):
        for package, text in (
            ("selkie", _consumer.INSTALLED),
            ("selkie-sim", _consumer.SIMULATION),
            ("selkie-node", _consumer.NODE),
            ("selkie-sim-node", _consumer.SIMULATED_NODES),
            ("selkie-uv", _consumer.UV),
            ("selkie-thread", _consumer.THREAD),
        ):
            with self.subTest(package):
                self.assertNotIn("NEEDED", self.needed_by(text, package, "-static"))

    def test_a_dynamic_program_still_gets_the_shared_libuv(self):
        self.assertIn("libuv.so", self.needed_by(_consumer.UV, "selkie-uv"))


if __name__ == "__main__":
    unittest.main()
