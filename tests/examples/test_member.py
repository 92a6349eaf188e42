"""The short programs of the README and the manual, on libuv, in a thread and on poll(2)."""

import os
import pathlib
import select
import signal
import subprocess
import tempfile
import unittest

import _terminal
from _credentials import Authority
from _loopback import free_address

SECONDS = 60  # far more than anything here takes


def example(name):
    return os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", name)


PROGRAM = example("member")


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libuv or libsodium")
class Member(unittest.TestCase):
    def key_file(self, digit):
        file = self.enterContext(tempfile.NamedTemporaryFile("w"))
        file.write(digit * 64 + "\n")
        file.flush()
        return file.name

    def start(self, *arguments):
        return _terminal.start(self, PROGRAM, *arguments)

    def test_members_with_the_same_key_meet(self):
        key, first, second, stranger = self.key_file("1"), free_address(), free_address(), free_address()
        one = self.start(key, first)
        self.start(self.key_file("2"), stranger, first)
        other = self.start(key, second, first)
        self.assertEqual(other.output.readline(), f"{first} joined\n")
        self.assertEqual(one.output.readline(), f"{second} joined\n")

    def test_a_program_lists_the_members_and_leaves(self):
        key, first = self.key_file("1"), free_address()
        member = self.start(key, first)
        for second in free_address(), free_address():  # the second run must not list the first
            command = [example("list_members"), key, second, first]
            self.assertEqual(subprocess.check_output(command, text=True, timeout=SECONDS), " alive\n")  # it has no name
            self.assertIn(f"{second} left\n", member.output)

    def test_members_on_poll_meet(self):
        first, second = free_address(), free_address()
        one = _terminal.start(self, example("node"), first)
        other = _terminal.start(self, example("node"), second, first)
        self.assertEqual(other.output.readline(), f"{first} joined\n")
        self.assertEqual(one.output.readline(), f"{second} joined\n")

    def test_a_thread_sees_a_member_join_and_leave(self):
        key, first = self.key_file("1"), free_address()
        thread = _terminal.start(self, example("threaded"), key, first)
        for number in signal.SIGINT, signal.SIGTERM:
            other = _terminal.start(self, example("keyed_node"), key, free_address(), first)
            self.assertTrue(any("keyed" in line and "joined" in line for line in thread.output))
            other.send_signal(number)
            self.assertEqual(other.wait(SECONDS), 0)
            self.assertTrue(any("keyed" in line and "left" in line for line in thread.output))

    def test_a_member_with_a_credential_prints_names_and_its_missing_right(self):
        directory, first = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), free_address()
        authority, program = Authority(directory), example("certified")
        credential = authority.issue("web-1", "service:web")
        web = _terminal.start(self, program, credential, first)
        self.assertEqual(web.output.readline(), "missing right: event:hello\n")
        _terminal.start(self, program, authority.issue("ops-1", "event:hello"), free_address(), first)
        self.assertEqual(web.output.readline(), "hello from ops-1\n")
        informed, line = authority.issue("ops-2", "owner"), authority.revocation("db-1")
        pathlib.Path(f"{informed}.revocations").write_text(line)
        _terminal.start(self, program, informed, free_address(), first)
        self.assertEqual(web.output.readline(), "db-1 is revoked\n")
        self.assertEqual(pathlib.Path(f"{credential}.revocations").read_text(), line)

    def test_the_owner_responds_to_a_request(self):
        command = [example("request"), "127.0.0.1:0", "colour"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "colour\n", ""))

    def test_the_leader_of_the_tour_sends_an_event_and_a_message(self):
        key, first, second = self.key_file("1"), free_address(), free_address()
        members = [_terminal.start(self, example("tour"), key, address, first) for address in (first, second)]
        printed = {member.output.fileno(): "" for member in members}
        expected = [f"{first} joined", f"{second} joined", "leading in term", "not leading", "put blue"]

        def is_complete():
            has_events = all("deploy v2" in text for text in printed.values())
            return has_events and all(line in "".join(printed.values()) for line in expected)

        while not is_complete():
            readable = select.select(list(printed), [], [], SECONDS)[0]
            self.assertTrue(readable, printed)
            for descriptor in readable:
                printed[descriptor] += os.read(descriptor, 4096).decode()

    def test_it_says_what_is_wrong(self):
        key = self.key_file("1")
        for arguments, complaint in (
            ([], "usage: member KEY_FILE ADDRESS"),
            (["/dev/null", "127.0.0.1"], "/dev/null: there is no key in it"),
            ([key, "nowhere"], "nowhere"),
            ([key, "127.0.0.1:0", "a:b:c"], 'seeds: "a:b:c"'),
        ):
            with self.subTest(arguments=arguments):
                done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=SECONDS)
                self.assertIn(done.returncode, (1, 2))
                self.assertIn(complaint, done.stderr)


if __name__ == "__main__":
    unittest.main()
