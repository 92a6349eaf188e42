"""The two programs with which the manual shows the peers."""

import os
import subprocess
import tempfile
import threading
import unittest

from _loopback import free_address

SECONDS = 60  # far more than anything here takes


def example(name):
    return os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", name)


@unittest.skipUnless(os.path.exists(example("peers")), "built without libuv or libsodium")
class Peers(unittest.TestCase):
    def setUp(self):
        self.key = self.enterContext(tempfile.NamedTemporaryFile("w"))
        print("1" * 64, file=self.key, flush=True)

    def start(self, program, *addresses):
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        process = self.enterContext(subprocess.Popen([program, self.key.name, *addresses], **pipes))
        watchdog = threading.Timer(SECONDS, process.kill)
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        self.addCleanup(process.kill)
        return process

    def test_the_pool_follows_a_restart_and_a_failure(self):
        first, second = free_address(), free_address()
        watcher = self.start(example("peers"), first)
        for run in range(2):
            peer = self.start(example("peers"), second, first)
            if run > 0:
                self.assertIn(f"disconnect {second}\n", watcher.stdout)
            self.assertEqual(watcher.stdout.readline(), f"connect {second}\n")
            self.assertEqual(watcher.stdout.readline(), f"peer {second}, role cache\n")
            peer.kill()
            peer.wait()
        self.assertIn(f"disconnect {second}\n", watcher.stdout)

    def test_the_list_warns_of_a_silent_seed_and_waits_for_it(self):
        seed = free_address()
        program = self.start(example("list_members"), free_address(), seed)
        self.assertTrue(any(seed in line for line in program.stderr))
        self.start(example("peers"), seed)
        self.assertEqual((program.stdout.read(), program.wait()), (" alive\n", 0))  # the seed has no name


if __name__ == "__main__":
    unittest.main()
