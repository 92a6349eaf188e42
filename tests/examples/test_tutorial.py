"""The program with callbacks and broadcasts: members meet, talk and leave, and say what is wrong."""

import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from _loopback import free_address

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "tutorial")
SECONDS = 60  # far more than anything here takes


class Tutorial(unittest.TestCase):
    def start(self, *arguments):
        """Start one. It prints to a file, which `lines_of` reads."""
        output = tempfile.TemporaryFile("w+")
        self.addCleanup(output.close)
        process = subprocess.Popen(
            [PROGRAM, *arguments], stdin=subprocess.PIPE, stdout=output, stderr=output, text=True
        )
        process.output = output
        self.addCleanup(process.wait)
        self.addCleanup(process.stdin.close)
        self.addCleanup(process.kill)
        return process

    def lines_of(self, process):
        return os.pread(process.output.fileno(), 1 << 20, 0).decode().splitlines()

    def until_printed(self, process, start):
        end = time.monotonic() + SECONDS
        while not any(line.startswith(start) for line in self.lines_of(process)):
            self.assertLess(time.monotonic(), end, "no %r in %s" % (start, self.lines_of(process)))
            time.sleep(0.02)

    def test_members_meet_talk_and_leave(self):
        a, b, c = free_address(), free_address(), free_address()
        first, second, third = self.start(a), self.start(b, a), self.start(c, b)
        for process, others in ((first, (b, c)), (second, (a, c)), (third, (a, b))):
            for other in others:
                self.until_printed(process, other + " is here")
        second.stdin.write("hello\ngood morning\n")  # the second line must not wait for more input
        second.stdin.flush()
        self.until_printed(first, b + ": good morning")
        self.until_printed(third, b + ": good morning")
        second.stdin.close()  # Ctrl-D
        third.send_signal(signal.SIGTERM)  # what ends a service or a container
        self.until_printed(first, b + " left after")
        self.until_printed(first, c + " left after")
        self.assertEqual((second.wait(SECONDS), third.wait(SECONDS)), (0, 0))

    def test_the_lines_of_a_former_run_do_not_hide_those_after_a_restart(self):
        a, b, c = free_address(), free_address(), free_address()
        listeners = self.start(a), self.start(b, a)
        for run in range(3):
            speaker = self.start(c, a)
            for other in a, b:
                self.until_printed(speaker, other + " is here")
            time.sleep(0.5)  # two rounds of gossip, in which the listeners still pass on the former run's line
            speaker.stdin.write(f"run {run}\n")
            speaker.stdin.flush()
            for listener in listeners:
                self.until_printed(listener, f"{c}: run {run}")
            speaker.kill()
            speaker.wait()

    @unittest.skipUnless(sys.platform == "linux", "only Linux reports refused packets")
    def test_a_killed_process_is_noticed_sooner_than_a_crashed_machine(self):
        a, b = free_address(), free_address()
        survivor, victim = self.start(a), self.start(b, a)
        self.until_printed(survivor, b + " is here")
        victim.kill()
        begin = time.monotonic()
        self.until_printed(survivor, b + " failed")
        self.assertLess(time.monotonic() - begin, 5)  # without refusals, the suspicion alone lasts that long
        self.assertNotIn("a bad packet", "".join(self.lines_of(survivor)))  # a refusal is not an empty packet

    def test_a_seed_that_starts_late_is_joined_by_those_who_know_each_other(self):
        seed, a, b = free_address(), free_address(), free_address()
        first, second = self.start(a, seed), self.start(b, a)
        self.until_printed(first, b + " is here")
        self.until_printed(second, a + " is here")
        late = self.start(seed)
        self.until_printed(late, a + " is here")
        self.until_printed(late, b + " is here")

    def test_bad_packets_are_told_of_once_a_second(self):
        address = free_address()
        process = self.start(address, free_address())
        host, port = address.split(":")
        begin = time.monotonic()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
            while time.monotonic() < begin + 2.5:
                udp.sendto(b"no packet of selkie", (host, int(port)))
                time.sleep(0.02)
        self.until_printed(process, "a bad packet: packet ")
        told = [line for line in self.lines_of(process) if line.startswith("a bad packet")]
        self.assertLessEqual(len(told), time.monotonic() - begin + 1)

    def test_wrong_arguments_are_named(self):
        other = "127.0.0.1:1"
        wrong = [
            ([], "usage: tutorial ADDRESS:PORT"),
            ([other, other, other], "usage: tutorial ADDRESS:PORT"),
            (["nowhere"], "nowhere: a colon and a port"),
            ([other, "nowhere"], "nowhere: a colon and a port"),
            (["0.0.0.0:7000"], "0.0.0.0:7000: nobody can send to that"),
        ]
        for arguments, complaint in wrong:
            with self.subTest(arguments=arguments):
                done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=SECONDS)
                self.assertEqual(done.returncode, 2)
                self.assertIn(complaint, done.stderr)


if __name__ == "__main__":
    unittest.main()
