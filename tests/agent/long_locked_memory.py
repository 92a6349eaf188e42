"""The secret of a credential is only in memory that cannot be swapped out."""

import contextlib
import pathlib
import re
import unittest

from _agents import _selkie
from _certified import CertifiedCase


def unlocked_regions(agent):
    """The name and the contents of each writable mapping that is not locked."""
    process = pathlib.Path(f"/proc/{agent.process.pid}")
    pattern = r"(?m)^([0-9a-f]+)-([0-9a-f]+) rw(.*)\n(?:.*\n)*?VmFlags:(.*)"
    with open(process / "mem", "rb", buffering=0) as memory:
        for start, end, name, flags in re.findall(pattern, (process / "smaps").read_text()):
            if "lo" not in flags.split():
                with contextlib.suppress(OSError):  # it was unmapped meanwhile
                    memory.seek(int(start, 16))
                    yield name, memory.read(int(end, 16) - int(start, 16))


@unittest.skipUnless(_selkie.QUICK or _selkie.PORTABLE, "sanitizers do not lock memory")
class LockedMemory(CertifiedCase):
    def test_a_reload_leaves_no_copy_of_the_secret(self):
        agent, path = self.start("db-1"), self.folder / "db-1.credential"
        forms = {
            "plain": str.encode,
            "UTF-16": lambda text: text.encode("utf-16"),
            "long, with CRLF": lambda text: (text + "#\n" * 800).replace("\n", "\r\n").encode(),
            "refused": lambda text: text.encode() + b"\0",
        }
        for form, encode in forms.items():
            text = self.authority.text("db-1")
            digits = re.search(r"secret (\w+)", text)[1][32:]  # the allocator overwrites the start of a free block
            path.write_bytes(encode(text))
            self.assertEqual(agent.run("reload")[0], int(form == "refused"))
            raw = bytes.fromhex(digits)
            copies = (digits.encode(), digits.encode("utf-16-le"), raw[:16], raw[-32:])
            found = [name for name, contents in unlocked_regions(agent) if any(copy in contents for copy in copies)]
            self.assertEqual(found, [], form)


if __name__ == "__main__":
    unittest.main()
