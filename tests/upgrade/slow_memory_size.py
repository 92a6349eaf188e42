"""Programs size their static arrays by hand, so selkie_memory_size never exceeds that of the last release. Compares the
two for the random options of program/memory_sizes.c, on this machine and in firmware. SELKIE_SEED repeats a run."""

import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import _earlier

SEED = int(os.environ.get("SELKIE_SEED", random.randrange(1, 2**31)))
FIRMWARE = _earlier.ROOT / "tests/firmware"
ARM = ["arm-none-eabi-gcc", "-mcpu=cortex-m4", "-mthumb", "-fomit-frame-pointer", "-ffreestanding"]
ARM += ["-nostdlib", "-static"]
ARM += ["-I", FIRMWARE / "libc", FIRMWARE / "start.c", "-Wl,-e,_start,-Ttext=0x10000,-z,noexecstack"]
HAS_ARM = shutil.which("arm-none-eabi-gcc") and shutil.which("qemu-arm")


class MemorySize(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        print(f"seed {SEED}")
        cls.work = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.earlier = _earlier.source(cls.work, _earlier.PREVIOUS)

    def sizes(self, tree, compiler, emulator):
        """The limits and the size for each set of options. A size of 0 means that the options are refused."""
        program = self.work / "memory_sizes"
        _earlier.run(sys.executable, "-B", tree / "scripts/amalgamate", self.work, stdout=subprocess.DEVNULL)
        sources = [_earlier.PROGRAMS / "memory_sizes.c", self.work / "selkie.c"]
        _earlier.run(*compiler, f"-DSEED={SEED}", "-I", tree / "include", *sources, "-lgcc", "-o", program)
        output = _earlier.run(*emulator, program, stdout=subprocess.PIPE, text=True).stdout
        lines = re.findall(r"^(\d+ \d+) (\d+) (\d+)$", output, re.M)
        return [(limits, int(upper) << 32 | int(lower)) for limits, upper, lower in lines]

    def compare(self, compiler, emulator=()):
        old, new = (self.sizes(tree, compiler, emulator) for tree in (self.earlier, _earlier.ROOT))
        accepted = [(limits, before, now) for (limits, before), (_, now) in zip(old, new, strict=True) if before > 0]
        self.assertGreater(len(accepted), 10000)
        for limits, before, now in accepted:
            self.assertTrue(0 < now <= before, f"members and broadcasts {limits}: {now} bytes instead of {before}")

    def test_it_has_not_grown_on_this_machine(self):
        self.compare([os.environ.get("SELKIE_CC", "cc")])

    @unittest.skipUnless(HAS_ARM, "needs arm-none-eabi-gcc and qemu-arm")
    def test_it_has_not_grown_in_firmware(self):
        self.compare(ARM, ["qemu-arm"])

    @unittest.skipUnless(HAS_ARM, "needs arm-none-eabi-gcc and qemu-arm")
    def test_it_has_not_grown_in_the_plain_build(self):
        self.compare([*ARM, "-DSELKIE_PLAIN", "-DSELKIE_IDENTITY_MAX=8"], ["qemu-arm"])


if __name__ == "__main__":
    unittest.main()
