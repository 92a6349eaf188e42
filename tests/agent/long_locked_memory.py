"""Keys, credentials and tokens are only in memory that is neither swapped out nor written to a core dump."""

import base64
import contextlib
import os
import pathlib
import re
import signal
import unittest
import urllib.request

from _agents import _selkie, until
from _certified import CertifiedCase, until_joined
from _credentials import write_secret
from _loopback import free_address

PROTECTED = {"lo", "dd"}  # Linux's flags for a mapping that is locked, and that dumps leave out


def unprotected_regions(agent):
    """The name and the contents of each writable mapping that can be swapped out or dumped."""
    process = pathlib.Path(f"/proc/{agent.process.pid}")
    pattern = r"(?m)^([0-9a-f]+)-([0-9a-f]+) rw(.*)\n(?:.*\n)*?VmFlags:(.*)"
    with open(process / "mem", "rb", buffering=0) as memory:
        for start, end, name, flags in re.findall(pattern, (process / "smaps").read_text()):
            if not PROTECTED <= set(flags.split()):
                with contextlib.suppress(OSError):  # it was unmapped meanwhile
                    memory.seek(int(start, 16))
                    yield f"{start}{name}", memory.read(int(end, 16) - int(start, 16))


def parts_of(digits):
    """A secret as text and as bytes, in parts, because the allocator overwrites the start of a free block."""
    for start in range(0, len(digits), 32):
        yield digits[start : start + 32].encode()
        yield digits[start : start + 32].encode("utf-16-le")
        yield bytes.fromhex(digits[start : start + 32])


def is_dumpable(agent):
    """Linux gives root the files of a process that cannot be dumped."""
    about = os.stat(f"/proc/{agent.process.pid}/status")
    return (about.st_uid, about.st_gid) != (0, 0)


def new_secret():
    return _selkie.run("keygen")[1].strip()


@unittest.skipUnless(_selkie.QUICK or _selkie.PORTABLE, "sanitizers do not lock memory")
class LockedMemory(CertifiedCase):
    def assert_protected(self, agent, *secrets, more_parts=()):
        parts = [*more_parts, *(part for secret in secrets for part in parts_of(secret))]
        found = [(name, part) for name, contents in unprotected_regions(agent) for part in parts if part in contents]
        self.assertEqual(found, [])

    def start_with_key(self, name, key, *flags, **options):
        path = write_secret(self.folder / f"{name}.key", key)
        return self.agents.start("--name", name, "--key", path, *flags, **options)

    def test_a_credential_leaves_no_copy(self):
        agent, path = self.start("db-1"), self.folder / "db-1.credential"
        self.assert_protected(agent, re.search(r"secret (\w+)", path.read_text())[1])
        until_joined(agent, self.start("db-2", join=agent))
        self.assert_protected(agent, re.search(r"secret (\w+)", path.read_text())[1])
        forms = {
            "plain": str.encode,
            "long, with CRLF": lambda text: (text + "#\n" * 800).replace("\n", "\r\n").encode(),
            "refused": lambda text: text.encode() + b"\0",
        }
        for form, encode in forms.items():
            with self.subTest(form):
                text = self.authority.text("db-1")
                path.write_bytes(encode(text))
                self.assertEqual(agent.run("reload")[0], int(form == "refused"))
                self.assert_protected(agent, re.search(r"secret (\w+)", text)[1])

    def test_a_key_leaves_no_copy_after_the_start_a_reload_or_a_status(self):
        old, new, wrong = new_secret(), new_secret(), new_secret()
        agent = self.start_with_key("a", old)
        self.assert_protected(agent, old)
        until_joined(agent, self.start_with_key("b", old, join=agent))
        for keys, status in ([old, new], 0), ([wrong], 1), ([old, new], 0):
            (self.folder / "a.key").write_text("\n".join(keys))
            self.assertEqual(agent.run("reload")[0], status)
            self.assert_protected(agent, old, new, wrong)
            agent.run("status")
            self.assert_protected(agent, old, new, wrong)
        agent.signal(signal.SIGHUP)
        until(lambda: agent.text().count("reloaded the settings") == 3, agent)
        self.assert_protected(agent, old, new)

    def test_a_key_from_a_pipe_leaves_no_copy(self):
        key, (reader, writer) = new_secret(), os.pipe()
        self.addCleanup(os.close, reader)
        with open(writer, "w") as pipe:
            pipe.write(key)
        agent = self.agents.start("--key", f"/dev/fd/{reader}", pass_fds=[reader])
        self.assert_protected(agent, key)
        self.succeed(agent.run("reload"))
        self.assert_protected(agent, key)

    @unittest.skipIf(_selkie.PORTABLE, "only Linux can disable the core dumps of a single process")
    def test_a_rotation_disables_core_dumps_of_the_agents_but_not_of_their_handlers(self):
        program = self.folder / "selkie"  # as root, the agents get another group, which shows in /proc
        launcher = "setpriv --regid 65534 --clear-groups" if os.geteuid() == 0 else ""
        program.write_text(f'#!/bin/sh\nexec {launcher} "{_selkie.SELKIE}" "$@"\n')
        program.chmod(0o755)
        key, handler = new_secret(), self.folder / "handler"
        handler.write_text("#!/bin/sh\nstat -c %u:%g /proc/$$/status\n")
        handler.chmod(0o755)
        first = self.start_with_key("a", key, "--on", f"query:owner={handler}", program=program)
        second = self.start_with_key("b", key, join=first, program=program)
        until_joined(first, second)
        self.succeed(first.run("keys"))
        self.assertEqual([is_dumpable(first), is_dumpable(second)], [True, True])
        self.succeed(first.run("keys", "install", write_secret(self.folder / "new.key", new_secret())))
        self.assertEqual([is_dumpable(first), is_dumpable(second)], [False, False])
        self.assertRegex(first.run("query", "owner")[1], r"\b\d+:[1-9]\d*\s*\n")

    def test_a_token_leaves_no_copy_after_a_request_or_a_reload(self):
        token, address = new_secret(), free_address()
        agent = self.agents.start("--http", address, "--http-token", write_secret(self.folder / "token", token))
        self.assert_protected(agent, token)
        self.succeed(agent.run("reload"))
        self.assert_protected(agent, token)
        basic = base64.b64encode(f"user:{token}".encode())
        for authorization in f"Bearer {token}", f"Basic {basic.decode()}":
            request = urllib.request.Request(f"http://{address}/v1/members", headers={"Authorization": authorization})
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()
            self.succeed(agent.run("info"))  # the agent has closed the connection by then
            self.assert_protected(agent, token, more_parts=[basic[-40:]])


if __name__ == "__main__":
    unittest.main()
