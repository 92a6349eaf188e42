"""Libraries that selkie stands on are found outside /usr, where CMAKE_PREFIX_PATH says: by the build, by the installed
program, and by programs that use the installed libraries. One that is too old is refused by name."""

import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "shape"))
import _consumer
import _tree

HEADERS = {
    "jansson": ["jansson.h", "jansson_config.h"],
    "sodium": ["sodium.h", "sodium"],
    "uv": ["uv.h", "uv"],
    "http_parser": ["http_parser.h"],
    "llhttp": ["llhttp.h"],
    "nghttp2": ["nghttp2/nghttp2.h", "nghttp2/nghttp2ver.h"],
    "crypto": ["openssl/crypto.h"],
    "ssl": ["openssl/ssl.h"],
}
CONSUMER = """
cmake_minimum_required(VERSION 3.20)
project(consumer C)
find_package(selkie REQUIRED COMPONENTS uv)
add_executable(member uv.c)
target_link_libraries(member PRIVATE selkie::selkie-uv)
"""

complaints = []
checked = 0


def expect(holds, complaint, text=""):
    global checked
    checked += 1
    if not holds:
        complaints.append(f"{complaint}\n{text}")


def copy_libraries(prefix):
    """Copy the libraries of this machine. Return the names of those that it has."""
    copied = []
    (prefix / "lib").mkdir(parents=True)
    (prefix / "include").mkdir()
    for name, headers in HEADERS.items():
        library = pathlib.Path(_tree.run("cc", f"-print-file-name=lib{name}.so")[1].strip())
        folder = next((path for path in library.resolve().parents if (path / "include" / headers[0]).exists()), None)
        if not library.is_absolute() or folder is None:
            continue
        soname = re.search(r"\[(lib.*)\]", _tree.run("readelf", "-d", library)[1].split("(SONAME)")[1]).group(1)
        shutil.copy(library, prefix / "lib" / soname)
        (prefix / "lib" / f"lib{name}.so").symlink_to(soname)
        for header in headers:
            found = next(path for path in folder.glob(f"include/**/{header}"))
            (prefix / "include" / header).parent.mkdir(exist_ok=True)
            (shutil.copytree if found.is_dir() else shutil.copy)(found, prefix / "include" / header)
        copied.append(name)
    return copied


def configure(build, prefix, *options):
    return _tree.run(
        "cmake", "-S", _tree.SOURCE, "-B", build, f"-DCMAKE_PREFIX_PATH={prefix}", "-DSELKIE_BUILD_TESTS=OFF",
        "-DSELKIE_BUILD_EXAMPLES=OFF", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", "-DCMAKE_C_FLAGS_RELEASE=-O0", "-GNinja",
        *options,
    )  # fmt: skip


def the_headers_are_those_of_the_prefix(build, prefix, libraries):
    """The compiler would find those in /usr, too, so look at how it is called."""
    headers = "|".join(HEADERS[name][0] for name in libraries).replace(".", r"\.")
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source = pathlib.Path(entry["file"])
        is_generated = source.is_relative_to(build)  # and so not there before the build
        if not is_generated and re.search(f"^#include <({headers})>", source.read_text(), re.M):
            expect(f"-isystem {prefix}/include" in entry["command"], f"{source} gets other headers", entry["command"])


def links(program, prefix, name):
    environment = {key: value for key, value in os.environ.items() if key != "LD_LIBRARY_PATH"}
    text = _tree.run("ldd", program, env=environment)[1]
    expect(f"=> {prefix}/lib/lib{name}.so" in text, f"{program} does not run with lib{name} of the prefix", text)


def an_old_library_is_refused(work, prefix):
    header = prefix / "include/uv.h"
    header.write_text(header.read_text().replace(" uv_pipe(", " uv_pipe_of_later_versions("))
    code, text = configure(work / "old", prefix, "-DSELKIE_BUILD_AGENT=ON")
    expect(code != 0 and "needs uv 1.41 or later" in " ".join(text.split()), "an old libuv is accepted", text)


with tempfile.TemporaryDirectory() as name:
    work = pathlib.Path(name)
    prefix, build, installed = work / "prefix", work / "build", work / "installed"
    libraries = copy_libraries(prefix)
    code, text = configure(build, prefix, f"-DCMAKE_INSTALL_PREFIX={installed}", "-DSELKIE_BUILD_AGENT=ON")
    expect(code == 0, "cmake fails", text)
    the_headers_are_those_of_the_prefix(build, prefix, libraries)
    code, text = _tree.run("cmake", "--build", build, "-j2", "--target", "install")
    expect(code == 0, "the build fails", text)
    for library in ("jansson", "sodium", "uv", "nghttp2", "crypto", "ssl"):
        links(installed / "bin/selkie", prefix, library)
    (work / "uv.c").write_text(_consumer.UV)
    (work / "CMakeLists.txt").write_text(CONSUMER)
    code, text = _tree.run("cmake", "-S", work, "-B", work / "consumer", f"-DCMAKE_PREFIX_PATH={installed};{prefix}")
    expect(code == 0, "find_package fails", text)
    code, text = _tree.run("cmake", "--build", work / "consumer")
    expect(code == 0, "a program does not build", text)
    links(work / "consumer/member", prefix, "uv")
    an_old_library_is_refused(work, prefix)
_tree.finish(complaints, checked, "facts")
