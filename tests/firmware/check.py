"""The amalgamation on machines without POSIX: the program of docs/firmware.md runs there, scenario.c gives the same
result as on x86-64, and the page is right about fixed memory and the stack. scripts/cross runs this, and it prints the
rows of the page's table of fixed memory."""

import dataclasses
import os
import pathlib
import re
import sys
import tempfile

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("common", "shape")]
import _manual
import _tree

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLE = _tree.SOURCE / "examples/three_members.c"
PAGE = (_tree.SOURCE / "docs/firmware.md").read_text()
PRINTED = (_tree.SOURCE / "tests/examples/three_members.txt").read_text()
AMALGAMATION = "build/amalgamation"  # in the temporary working directory
TOLERANCE = 0.05  # for other versions of the compilers

# The bytes of stack that the section "Stack size" promises.
EXAMPLE_STACK, BUSY_STACK, BUSY_STACK_WITHOUT_DEFINITION = 2000, 3000, 7000


def output(*command, **options):
    status, printed = _tree.run(*command, **options)
    if status != 0:
        sys.exit(f"{' '.join(map(str, command))}\nexit status {status}\n{printed}")
    return printed


@dataclasses.dataclass
class Machine:
    name: str
    compiler: str
    runtime: list  # what the compiler needs to make a whole program
    runner: list

    def compile(self, *arguments):
        sections = ["-ffunction-sections", "-fdata-sections"]
        output(*self.compiler.split(), *_tree.C11, "-Os", *sections, "-I", AMALGAMATION, *arguments)

    def run(self, *program):
        """Links a program with selkie.o. Returns its output, and its bytes of stack if start.c has measured them."""
        self.compile("-Wl,--gc-sections", *program, "selkie.o", *self.runtime, "-o", "program")
        printed, _, stack = output(*self.runner, "./program").partition("stack ")
        return printed, int(stack) if stack else None


BARE_METAL = ["-I", HERE / "libc", HERE / "start.c", "-nostdlib", "-static", "-Wl,-e,_start,-Ttext=0x10000", "-lgcc"]
HOST = Machine("x86-64", "gcc -DSELKIE_FREESTANDING", [], [])
CORTEX_M4 = Machine("Cortex-M4", "arm-none-eabi-gcc -mcpu=cortex-m4 -mthumb -ffreestanding", BARE_METAL, ["qemu-arm"])
CORTEX_M0 = Machine(
    "Cortex-M0+", "arm-none-eabi-gcc -mcpu=cortex-m0plus -mthumb -ffreestanding", BARE_METAL, ["qemu-arm"]
)
RISC_V = Machine(
    "32-bit RISC-V",
    "riscv64-unknown-elf-gcc -march=rv32imc -mabi=ilp32 -ffreestanding",
    [*BARE_METAL, "-Wl,--no-relax"],  # relaxed code needs the global pointer, which start.c does not set
    ["qemu-riscv32"],
)
# It gets no definition, so the amalgamation has to recognise WASI by itself.
WASM = Machine("WebAssembly", "clang --target=wasm32-wasi", [], ["node", "--no-warnings", HERE / "wasi.mjs"])
BOARDS = [CORTEX_M4, CORTEX_M0, RISC_V]
MACHINES = [HOST, *BOARDS, WASM]


def writable_bytes(path):
    data, bss = map(int, output("size", path).splitlines()[1].split()[1:3])
    return data + bss


def check_row(machine, sizes):
    measured = [size / 1000 for size in sizes if size is not None]
    print(f"| {machine.name} |", *(f"{size:.1f} KB |" for size in measured), flush=True)
    row = PAGE.partition(f"\n| {machine.name} |")[2].partition("\n")[0]
    stated = [float(size) for size in re.findall(r"([\d.]+) KB", row)]
    if len(stated) != len(measured) or any(abs(a - b) > TOLERANCE * b for a, b in zip(stated, measured)):
        yield f"docs/firmware.md has other figures for {machine.name}:{row}"


def check_stack(what, used, promised):
    print(f"{used} bytes of stack: {what}", flush=True)
    if used > promised:
        yield f"{what}: docs/firmware.md promises at most {promised} bytes of stack"


def check_machines():
    results = {}
    for machine in MACHINES:
        machine.compile("-c", f"{AMALGAMATION}/selkie.c")
        printed, stack = machine.run(EXAMPLE)
        if printed != PRINTED:
            yield f"three_members.txt is not what the example prints on {machine.name}:\n{printed}"
        memory, _ = machine.run(HERE / "memory.c")
        yield from check_row(machine, [*map(int, memory.split()), stack])

        results[machine.name], busy_stack = machine.run(HERE / "scenario.c")
        if results[machine.name] != results[HOST.name]:
            yield f"scenario.c has another result on {machine.name}:\n{results[machine.name]}"
        if machine in BOARDS:
            yield from check_stack(f"scenario.c on {machine.name}", busy_stack, BUSY_STACK_WITHOUT_DEFINITION)
            if writable_bytes("selkie.o") > 0:  # on x86-64, the loader writes the tables of pointers
                yield f"the engine has writable data on {machine.name}"
    print(f"scenario.c on {HOST.name}:\n{results[HOST.name]}", end="")


def check_command_for_risc_v():
    command = _manual.block("docs/firmware.md", "riscv64-unknown-elf-gcc")
    output("sh", "-ec", command, env={**os.environ, "CPATH": str(HERE / "libc")})  # the board's C library
    printed, stack = RISC_V.run("three_members.o")
    if printed != PRINTED:
        yield f"with the page's command for RISC-V, the example prints:\n{printed}"
    yield from check_stack("the example, with the page's command", stack, EXAMPLE_STACK)
    _, stack = RISC_V.run(*re.findall(r"-D\S+", command), HERE / "scenario.c")
    yield from check_stack("scenario.c, with the engine from that command", stack, BUSY_STACK)


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    os.symlink(EXAMPLE.parent, "examples")
    output(_tree.SOURCE / "scripts/amalgamate", AMALGAMATION)
    complaints = [*check_machines(), *check_command_for_risc_v()]
_tree.finish(complaints, len(MACHINES), "machines")
