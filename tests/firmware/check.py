"""The amalgamation on bare metal: the program of docs/firmware.md runs on a Cortex-M without a C library, and that
page's table of fixed memory is true. scripts/cross runs this, and it prints the rows of that table."""

import pathlib
import re
import subprocess
import sys
import tempfile

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("common", "shape")]
import _manual
import _tree

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLE = _tree.SOURCE / "examples/three_members.c"
TOLERANCE = 0.05  # for other versions of the compilers
MACHINES = {
    "x86-64": ["gcc", "-DSELKIE_FREESTANDING", "-fno-asynchronous-unwind-tables"],
    "Cortex-M4": ["arm-none-eabi-gcc", "-mcpu=cortex-m4", "-mthumb", "-ffreestanding"],
    "Cortex-M0+": ["arm-none-eabi-gcc", "-mcpu=cortex-m0plus", "-mthumb", "-ffreestanding"],
}
BARE_METAL = ["-I", HERE / "libc", HERE / "start.c", "-nostdlib", "-static", "-Wl,-e,_start,-Ttext=0x10000", "-lgcc"]


def output(*command):
    return subprocess.check_output(command, text=True)


def writable_bytes(path):
    data, bss = map(int, output("size", path).splitlines()[1].split()[1:3])
    return data + bss


def measure(compiler, folder):
    """The figures of a row, in bytes."""
    is_arm = compiler[0].startswith("arm")
    compiler = [*compiler, *_tree.C11, "-Os", "-ffunction-sections", "-fdata-sections", "-I", folder]
    engine, program = folder / "selkie.o", folder / "program"
    output(*compiler, "-c", folder / "selkie.c", "-o", engine)
    if is_arm and writable_bytes(engine) > 0:  # on x86-64, the loader writes the tables of pointers
        sys.exit("the engine has writable data")

    def run(source):
        system = BARE_METAL if is_arm else ["-Wl,--defsym=selkie_panic=0"]
        output(*compiler, "-Wl,--gc-sections", source, engine, *system, "-o", program)
        return output(*["qemu-arm"] * is_arm, program).partition("stack ")

    printed, _, stack = run(EXAMPLE)
    if printed.strip() != _manual.block("docs/firmware.md", "alice: member-up").strip():
        sys.exit(f"docs/firmware.md does not show what the example prints:\n{printed}")
    memory = run(HERE / "memory.c")[0].split()
    return [*map(int, memory), *map(int, stack.split())]


page = (_tree.SOURCE / "docs/firmware.md").read_text()
complaints = []
with tempfile.TemporaryDirectory() as name:
    output(_tree.SOURCE / "scripts/amalgamate", name)
    for machine, compiler in MACHINES.items():
        measured = [size / 1000 for size in measure(compiler, pathlib.Path(name))]
        print(f"| {machine} |", *(f"{size:.1f} KB |" for size in measured))
        row = page.partition(f"\n| {machine} |")[2].partition("\n")[0]
        stated = [float(size) for size in re.findall(r"([\d.]+) KB", row)]
        if len(stated) != len(measured) or any(abs(a - b) > TOLERANCE * b for a, b in zip(stated, measured)):
            complaints.append(f"docs/firmware.md has other figures for {machine}:{row}")
_tree.finish(complaints, len(MACHINES), "machines")
