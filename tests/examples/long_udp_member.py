"""The first program of docs/engine.md does what that page and the README show. It is short, C and C++, joins a seed
that starts late, and says what is wrong."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

import _manual
import _terminal
from _amalgamation import Amalgamation
from _loopback import free_address, udp_socket

ROOT = os.environ["SELKIE_SOURCE_DIR"]
SOURCE = os.path.join(ROOT, "examples", "udp_member.c")
PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "udp_member")
SECONDS = 60  # far more than anything here takes


class Manual(unittest.TestCase):
    def setUp(self):
        self.addresses = {"127.0.0.1:7000": free_address(), "127.0.0.1:7001": free_address()}
        self.terminals = _manual.blocks("docs/engine.md", "$ ./udp_member")

    def lines_of(self, block):
        """With addresses that no other test uses."""
        return re.sub(r"127\.0\.0\.1:\d+", lambda match: self.addresses[match[0]], block).splitlines()

    def expect(self, process, lines):
        self.assertEqual([process.stdout.readline().rstrip() for _ in lines], lines)

    def start_both(self, program):
        """The output goes to pipes, so it arrives only if the program flushes it."""
        members = []
        for terminal in self.terminals:
            _prompt, _name, *arguments = self.lines_of(terminal)[0].split()
            member = self.enterContext(subprocess.Popen([program, *arguments], stdout=subprocess.PIPE, text=True))
            self.addCleanup(member.kill)
            members.append(member)
        for member, terminal in zip(members, self.terminals):
            self.expect(member, self.lines_of(terminal)[1:])
        return members

    def test_the_readme_has_the_commands_of_the_page(self):
        *build, run = _manual.block("README.md", "scripts/amalgamate").commands
        self.assertEqual(build, _manual.block("docs/engine.md", "scripts/amalgamate").commands)
        self.assertEqual(f"$ {run}", self.terminals[0].commands[0])

    def test_two_members_print_what_the_page_shows(self):
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("scripts", "examples"):
            (tree / name).symlink_to(os.path.join(ROOT, name))
        subprocess.run(["sh", "-ec", _manual.block("docs/engine.md", "scripts/amalgamate")], cwd=tree, check=True)
        first, second = self.start_both(tree / "udp_member")
        second.terminate()  # like Ctrl-C, whose signal a test in the background may have been told to ignore
        self.expect(first, self.lines_of(_manual.block("docs/engine.md", "member-down")))

    def test_the_inserted_lines_exchange_member_data(self):
        publish, read = _manual.block("docs/engine.md", "char greeting"), _manual.block("docs/engine.md", "size_t size")
        source = pathlib.Path(SOURCE).read_text()
        source = re.sub(r" printf\(.*\n", lambda line: line[0] + read, source)
        source = source.replace("    for (;;)", publish + "for (;;)")
        first, second = self.start_both(Amalgamation(self).build(source))
        arrival = self.lines_of(_manual.block("docs/engine.md", "member-data"))
        self.expect(first, arrival)

        second.kill()
        second.wait()
        restarted = self.enterContext(subprocess.Popen(second.args, stdout=subprocess.DEVNULL))
        self.addCleanup(restarted.kill)
        self.expect(first, [*self.lines_of("rename 127.0.0.1:7001"), *arrival])

    def test_icmp_errors_reveal_a_killed_process_without_probes(self):
        """The program follows the advice of inet.h, and never probes, so only a refusal can start a suspicion."""
        configure = """
            struct selkie_config config;
            selkie_config_lan(&config, 10);
            config.probe_period_us = SELKIE_S(3600);
            config.adapt_multiplier = 0; /* suspicions would otherwise last for several probe periods */
            config.periodic_announce.every_us = SELKIE_S(1); /* packets to be refused */
            if (!selkie_inet_enable_icmp_errors(udp.fd))
                err(1, "ICMP errors");
        """
        report = """
            struct selkie_inet refuser;
            struct selkie_member found;
            while (selkie_inet_next_icmp_error(udp.fd, &refuser))
                if (selkie_find(engine, &refuser, &found))
                    selkie_unreachable(engine, found.identity);
        """
        source = pathlib.Path(SOURCE).read_text()
        source = source.replace("options.codec =", f"{configure} options.config = &config; options.codec =")
        source = source.replace("for (;;) {", "for (;;) {" + report)
        first, second = self.start_both(Amalgamation(self).build(source))
        second.kill()
        self.expect(first, self.lines_of(_manual.block("docs/engine.md", "member-down")))

    def test_the_page_has_the_limit_of_broadcasts(self):
        report = 'printf("%zu", selkie_broadcast_limit(engine));\nreturn 0;\n'
        program = Amalgamation(self).build(pathlib.Path(SOURCE).read_text().replace("for (;;)", report + "for (;;)"))
        limit = int(subprocess.check_output([program, *self.addresses.values()], timeout=SECONDS))
        self.assertIn(f"{limit:,} bytes in the first program", pathlib.Path(ROOT, "docs/engine.md").read_text())


class UdpMember(unittest.TestCase):
    def start(self, *arguments):
        return _terminal.start(self, PROGRAM, *arguments)

    def until_printed(self, process, *words):
        for line in process.output:
            if line.split() == list(words):
                return
        self.fail("it ended before it printed " + " ".join(words))

    def test_it_fits_on_a_page(self):
        with open(SOURCE, encoding="ascii") as file:
            lines = file.read().splitlines()
        self.assertLessEqual(len(lines), 65)
        self.assertLessEqual(max(map(len, lines)), 120)

    def test_it_is_valid_c11_and_cpp17(self):
        for compiler, *language in (("gcc", "-std=c11"), ("g++", "-std=c++17", "-x", "c++")):
            with self.subTest(compiler=compiler):
                if not shutil.which(compiler):
                    self.skipTest("no " + compiler)
                flags = [
                    "-Wall",
                    "-Wextra",
                    "-pedantic-errors",
                    "-Werror",
                    "-fsyntax-only",
                    "-I",
                    os.path.join(ROOT, "include"),
                ]
                done = subprocess.run([compiler, *language, *flags, SOURCE], capture_output=True, text=True)
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_it_asks_a_seed_that_starts_late_again(self):
        udp, seed = udp_socket()
        with udp:
            member = self.start(free_address(), seed)
            begin = time.monotonic()
            for _ in range(5):  # announces that nobody answers; what wakes the program must not hurry them
                _, source = udp.recvfrom(2048)
                for _ in range(10):
                    udp.sendto(b"no packet of selkie", source)
            self.assertGreater(time.monotonic() - begin, 2)
        self.start(seed, free_address())
        self.until_printed(member, "member-up", seed)

    def test_it_asks_the_seed_also_when_it_knows_others(self):
        udp, seed = udp_socket()
        with udp:
            first, second = free_address(), free_address()
            member = self.start(first, seed)
            self.until_printed(self.start(second, first), "member-up", first)
            self.until_printed(member, "member-up", second)
            udp.setblocking(False)
            try:
                while True:  # forget what came before
                    udp.recv(2048)
            except BlockingIOError:
                udp.settimeout(SECONDS)
            udp.recv(2048)
            udp.recv(2048)

    def test_one_that_was_paused_comes_back(self):
        first, second = free_address(), free_address()
        member, paused = self.start(first, second), self.start(second, first)
        self.until_printed(member, "member-up", second)
        paused.send_signal(signal.SIGSTOP)
        self.until_printed(member, "member-down", second)
        paused.send_signal(signal.SIGCONT)
        self.until_printed(member, "member-up", second)

    def test_it_says_what_was_wrong_and_what_was_expected(self):
        udp, taken = udp_socket()
        other = "127.0.0.1:1"
        wrong = [
            ([], "expected the addresses"),
            ([other], "expected the addresses"),
            (["nowhere", other], "nowhere: a colon and a port have to follow the address"),
            ([other, "nowhere"], "nowhere: a colon and a port have to follow the address"),
            (["0.0.0.0:7000", other], "0.0.0.0:7000: nobody can send to that"),
            ([other, "[ff02::1]:7000"], "[ff02::1]:7000: a member needs an address of its own"),
            ([taken, other], taken + ": Address already in use"),
        ]
        with udp:
            for arguments, complaint in wrong:
                with self.subTest(arguments=arguments):
                    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=SECONDS)
                    self.assertIn(done.returncode, (1, 2))
                    self.assertIn("udp_member: " + complaint, done.stderr)


if __name__ == "__main__":
    unittest.main()
