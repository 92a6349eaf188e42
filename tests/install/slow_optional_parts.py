"""A machine with CMake, make and a C compiler builds selkie: what needs more is skipped with a line that names the
Debian package. Nothing is skipped where a part is asked for, nor in the presets that the tests run in."""

import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "shape"))
import _tree

NO_PYTHON = ["-DCMAKE_DISABLE_FIND_PACKAGE_Python3=ON"]


def no_libraries():
    """Hide all libraries but the C library from CMake."""
    folders = {"/usr/include", "/usr/local/include"}
    for library in ("jansson", "cmocka", "sodium", "uv", "http_parser", "llhttp"):
        found = pathlib.Path(_tree.run("cc", f"-print-file-name=lib{library}.so")[1].strip())
        if found.is_absolute():
            folders |= {str(found.parent), str(found.resolve().parent)}
    return ["-DCMAKE_IGNORE_PATH=" + ";".join(sorted(folders))]


BARE = [*no_libraries(), *NO_PYTHON]
PRESET = ["--preset", "debug"]
WITHOUT = ["-DSELKIE_BUILD_COMMAND=OFF", "-DSELKIE_BUILD_NODE=OFF"]

# The options, the packages named in lines of their own, and whether that is an error.
CONFIGURATIONS = [
    (BARE, ["libjansson-dev", "libcmocka-dev"], False),
    ([*BARE, *WITHOUT, "-DSELKIE_BUILD_TESTS=OFF"], [], False),
    ([*BARE, "-DSELKIE_BUILD_COMMAND=ON"], ["libjansson-dev"], True),
    ([*BARE, "-DSELKIE_BUILD_NODE=ON", "-DSELKIE_BUILD_COMMAND=OFF"], ["libsodium-dev"], True),
    ([*BARE, "-DSELKIE_BUILD_TESTS=ON", *WITHOUT], ["libcmocka-dev"], True),
    ([*BARE, *PRESET], ["libjansson-dev"], True),
    ([*BARE, *PRESET, *WITHOUT], ["libcmocka-dev"], True),
    ([*NO_PYTHON, "-DSELKIE_BUILD_TESTS=ON"], ["python3"], False),
    ([*NO_PYTHON, *PRESET], ["python3"], True),
]

complaints = []
with tempfile.TemporaryDirectory() as work:
    for number, (options, packages, fails) in enumerate(CONFIGURATIONS):
        code, text = _tree.run("cmake", "-S", _tree.SOURCE, "-B", f"{work}/{number}", *options, cwd=_tree.SOURCE)
        words = " ".join(text.split())
        if (code != 0) != fails or any(f"(Debian: {package})" not in words for package in packages):
            complaints.append(f"{options}: expected {'an error' if fails else 'none'} that names {packages}:\n{text}")
    code, text = _tree.run("cmake", "--build", f"{work}/0", "--target", "help")
    if " udp_member" not in text or " selkie_program" in text or "selkie-node" in text:
        complaints.append(f"a bare machine builds the wrong parts:\n{text}")
_tree.finish(complaints, len(CONFIGURATIONS), "configurations")
