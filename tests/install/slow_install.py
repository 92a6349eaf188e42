"""Install to a prefix, below DESTDIR, and with folders that are absolute; build and run tiny C and C++ programs in
every way that is promised; uninstall."""

import os
import pathlib
import re
import shlex
import shutil
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "shape"))
import _consumer
import _manual
import _tree

LANGUAGES = [("c", "cc", "-std=c11", "C"), ("cpp", "c++", "-std=c++17", "CXX")]

PROGRAMS = """
add_executable(with_static main.{suffix})
target_link_libraries(with_static PRIVATE selkie::selkie)
add_executable(with_shared main.{suffix})
target_link_libraries(with_shared PRIVATE selkie::selkie_shared)
add_executable(simulates_static simulation.{suffix})
target_link_libraries(simulates_static PRIVATE selkie::selkie-sim)
add_executable(simulates_shared simulation.{suffix})
target_link_libraries(simulates_shared PRIVATE selkie::selkie-sim_shared)
add_executable(node_static node.{suffix})
target_link_libraries(node_static PRIVATE selkie::selkie-node)
add_executable(node_shared node.{suffix})
target_link_libraries(node_shared PRIVATE selkie::selkie-node_shared)
add_executable(nodes_static nodes.{suffix})
target_link_libraries(nodes_static PRIVATE selkie::selkie-sim-node)
add_executable(nodes_shared nodes.{suffix})
target_link_libraries(nodes_shared PRIVATE selkie::selkie-sim-node_shared)
add_executable(uv_static uv.{suffix})
target_link_libraries(uv_static PRIVATE selkie::selkie-uv)
add_executable(uv_shared uv.{suffix})
target_link_libraries(uv_shared PRIVATE selkie::selkie-uv_shared)
add_executable(thread_static thread.{suffix})
target_link_libraries(thread_static PRIVATE selkie::selkie-thread)
add_executable(thread_shared thread.{suffix})
target_link_libraries(thread_shared PRIVATE selkie::selkie-thread_shared)
"""

FIND_PACKAGE = """
cmake_minimum_required(VERSION 3.20)
project(consumer {language})
find_package(selkie {version} REQUIRED COMPONENTS sim node sim-node uv thread)
{programs}"""

PLUGIN = """
cmake_minimum_required(VERSION 3.20)
project(plugin C)
find_package(selkie REQUIRED COMPONENTS thread)
add_library(plugin MODULE plugin.c)
target_link_libraries(plugin PRIVATE selkie::selkie-thread)
"""

IN_THE_TREE = """
cmake_minimum_required(VERSION 3.20)
project(consumer {languages})
{brought}
{programs}get_directory_property(options COMPILE_OPTIONS)
if(options OR TARGET base_test_bytes OR TARGET udp_member OR TARGET selkie_program OR TARGET uninstall)
    message(FATAL_ERROR "selkie brought more than its libraries")
endif()
"""
ADD_SUBDIRECTORY = "add_subdirectory({source} selkie)"
FETCH_CONTENT = """
include(FetchContent)
FetchContent_Declare(selkie SOURCE_DIR {source})
FetchContent_MakeAvailable(selkie)"""


class Failed(Exception):
    pass


def must(*command, **options):
    code, text = _tree.run(*command, **options)
    if code != 0:
        raise Failed(f"{shlex.join(str(word) for word in command)}\nexit code {code}\n{text}")
    return text


def consumer(folder, suffix, cmake):
    folder.mkdir(parents=True)
    (folder / f"main.{suffix}").write_text(_consumer.INSTALLED)
    (folder / f"simulation.{suffix}").write_text(_consumer.SIMULATION)
    (folder / f"node.{suffix}").write_text(_consumer.NODE)
    (folder / f"nodes.{suffix}").write_text(_consumer.SIMULATED_NODES)
    (folder / f"uv.{suffix}").write_text(_consumer.UV)
    (folder / f"thread.{suffix}").write_text(_consumer.THREAD)
    (folder / "CMakeLists.txt").write_text(cmake)
    return folder


def build_and_run(folder, *definitions):
    must("cmake", "-S", folder, "-B", folder / "build", *definitions)
    must("cmake", "--build", folder / "build")
    kinds = ("with", "simulates", "node", "nodes", "uv", "thread")
    for program in (f"{kind}_{linked}" for kind in kinds for linked in ("static", "shared")):
        must(folder / "build" / program)


def by_pkg_config(work, prefix, libdir):
    environment = {**os.environ, "PKG_CONFIG_PATH": str(libdir / "pkgconfig")}
    for package, text in (
        ("selkie", _consumer.INSTALLED),
        ("selkie-sim", _consumer.SIMULATION),
        ("selkie-node", _consumer.NODE),
        ("selkie-sim-node", _consumer.SIMULATED_NODES),
        ("selkie-uv", _consumer.UV),
        ("selkie-thread", _consumer.THREAD),
    ):
        flags = must("pkg-config", "--cflags", "--libs", package, env=environment).split()
        static = must("pkg-config", "--static", "--cflags", "--libs", package, env=environment).split()
        static = [str(libdir / f"lib{flag[2:]}.a") if flag.startswith("-lselkie") else flag for flag in static]
        if must("pkg-config", "--modversion", package, env=environment).strip() != _consumer.VERSION:
            raise Failed("pkg-config gives another version")
        for suffix, compiler, standard, _ in LANGUAGES:
            source = work / f"{package}.{suffix}"
            source.write_text(text)
            program = work / f"{package}_{suffix}"
            must(compiler, standard, "-Wall", "-Wextra", "-Werror", source, *flags, "-o", program)
            must(program, env={**os.environ, "LD_LIBRARY_PATH": str(libdir)})
            must(compiler, standard, source, *static, "-o", program)
            must(program)


def by_find_package(work, prefix, libdir):
    for suffix, _, _, language in LANGUAGES:
        text = FIND_PACKAGE.format(
            language=language, version=_consumer.VERSION, programs=PROGRAMS.format(suffix=suffix)
        )
        build_and_run(consumer(work / f"find_package_{suffix}", suffix, text), f"-DCMAKE_PREFIX_PATH={prefix}")
    folder = consumer(work / "no_such_component", "c", text.replace("COMPONENTS sim", "COMPONENTS teapot"))
    code, text = _tree.run("cmake", "-S", folder, "-B", folder / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    if code == 0 or 'selkie was installed without "teapot"' not in " ".join(text.split()):
        raise Failed(f"find_package does not name the component that is missing:\n{text}")


def only_the_same_minor_version_is_accepted(work, prefix, libdir):
    """The package's file says whether a program that asks for a version can have this one."""
    file = libdir / "cmake/selkie/selkieConfigVersion.cmake"
    major, minor, _ = map(int, _consumer.VERSION.split("."))
    for wanted, accepted in ((minor, True), (minor - 1, False), (minor + 1, False)):
        script = work / "asks.cmake"
        script.write_text(
            f"set(PACKAGE_FIND_VERSION {major}.{wanted})\nset(PACKAGE_FIND_VERSION_MAJOR {major})\n"
            f"set(PACKAGE_FIND_VERSION_MINOR {wanted})\ninclude({file})\n"
            "message(=${PACKAGE_VERSION_COMPATIBLE}=)\n"
        )
        if ("=TRUE=" in must("cmake", "-P", script)) != accepted:
            raise Failed(f"find_package(selkie {major}.{wanted}) {'refuses' if accepted else 'accepts'} this version")


def in_the_tree(work, prefix, libdir):
    for suffix, _, _, language in LANGUAGES:
        text = IN_THE_TREE.format(
            languages="C" if language == "C" else "C CXX",
            brought=(ADD_SUBDIRECTORY if language == "C" else FETCH_CONTENT).format(source=_tree.SOURCE),
            programs=PROGRAMS.format(suffix=suffix),
        )
        folder = consumer(work / f"in_the_tree_{suffix}", suffix, text)
        build_and_run(folder)
        if "selkie" in must("cmake", "--install", folder / "build", "--prefix", folder / "installed"):
            raise Failed("selkie installs itself with the program that contains it")
        if re.search("^SELKIE", must("cmake", "-L", "-N", folder / "build"), re.M):  # not FETCHCONTENT_..._SELKIE
            raise Failed("selkie shows its options among those of the program that contains it")


def own_panic_replaces_ours(work, prefix, libdir):
    """A program that defines selkie_panic gets its own, with either library of either kind."""
    source = work / "panic.c"
    source.write_text(
        '#include "selkie/sim.h"\n#include <stdlib.h>\n'
        "void selkie_panic(const char *what) { (void)what; exit(7); }\n"
        "int main(void) { struct selkie_sim_options none = {0}; selkie_sim_new(&none); return 0; }\n"
    )
    for libraries in (["-L", libdir, "-lselkie-sim", "-lselkie"], [libdir / "libselkie-sim.a", libdir / "libselkie.a"]):
        must("cc", "-I", prefix / "include", source, *libraries, "-o", work / "panic")
        code, text = _tree.run(work / "panic", env={**os.environ, "LD_LIBRARY_PATH": str(libdir)})
        if code != 7:
            raise Failed(f"another selkie_panic than the program's was called: exit code {code}\n{text}")


def plugins_keep_their_names_and_can_be_unloaded(work, prefix, libdir):
    environment = {**os.environ, "PKG_CONFIG_PATH": str(libdir / "pkgconfig")}
    flags = must("pkg-config", "--cflags", "--libs", "selkie-plugin", env=environment).split()
    (work / "plugin.c").write_text(_consumer.PLUGIN)
    (work / "loader.c").write_text(_consumer.LOADER)
    (work / "CMakeLists.txt").write_text(PLUGIN)
    must("cc", "-shared", "-Wall", "-Wextra", "-Werror", work / "plugin.c", *flags, "-o", work / "plugin.so")
    must("cc", "-rdynamic", "-pthread", work / "loader.c", "-ldl", "-o", work / "loader")
    must("cmake", "-S", work, "-B", work / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    must("cmake", "--build", work / "build")
    for plugin in (work / "plugin.so", work / "build/libplugin.so"):
        exported = re.findall(r"^(\w+) [^U]", must("nm", "-DP", "--defined-only", plugin), re.M)
        if exported != ["plugin_run"]:
            raise Failed(f"{plugin.name} exports {exported}")
        must(work / "loader", plugin)


def files_in(folder):
    return sorted(path.relative_to(folder).as_posix() for path in folder.rglob("*") if not path.is_dir())


def pages_that_are_named():
    """The pages of the manual to which headers, manual pages and messages of the program refer."""
    files = [path for name in ("include", "packaging") for path in (_tree.SOURCE / name).rglob("*") if path.is_file()]
    found = set(re.findall(r"\b(?:lab/)?docs/[\w-]+\.md", "".join(path.read_text() for path in files)))
    for path in _tree.c_files("agent", "lab", "src/cli"):
        strings = re.findall(r'"(?:\\.|[^"\\\n])*"', path.read_text())
        found |= set(re.findall(r"\b(?:lab/)?docs/[\w-]+\.md", "".join(strings)))
    if len(found) < 3:
        raise Failed(f"only {sorted(found)} are named")
    return sorted(found)


def installed_files_are_the_promised_ones(prefix, libdir, program):
    files = files_in(prefix)
    lib = libdir.relative_to(prefix).as_posix()
    wanted = [f"include/selkie/{path.name}" for path in (_tree.SOURCE / "include/selkie").glob("*.h")]
    libraries = ("selkie", "selkie-sim", "selkie-node", "selkie-sim-node", "selkie-uv", "selkie-thread")
    wanted += [f"{lib}/lib{name}.{kind}" for name in libraries for kind in ("a", "so")]
    wanted += [f"{lib}/pkgconfig/{name}.pc" for name in libraries]
    wanted += [f"{lib}/cmake/selkie/selkieConfig.cmake"]
    wanted += [f"share/doc/selkie/{page}" for page in pages_that_are_named()]
    if program:
        wanted += ["bin/selkie", "bin/selkie-sim", "share/man/man1/selkie.1", "share/man/man1/selkie-sim.1"]
        wanted += ["share/man/man1/selkie-agent.1", "share/bash-completion/completions/selkie"]
        wanted += ["lib/systemd/system/selkie.service", "lib/sysusers.d/selkie.conf"]
    missing = [name for name in wanted if name not in files]
    if missing:
        raise Failed(f"not installed: {missing}")
    for page in (prefix / "share/doc/selkie").rglob("*.md"):
        for link in re.findall(r"\]\(([\w./-]+)[#)]", page.read_text()):
            if not (page.parent / link).exists():
                raise Failed(f"{page} links to {link}, which is not installed")
    if not program and (prefix / "bin").exists():
        raise Failed("the program is installed, and was not to be")


def the_program_runs(work, prefix, libdir):
    """Not only where it was built: nothing of the build tree is needed."""
    text = must(prefix / "bin" / "selkie", "sim", "--members", "5", "--duration", "5s", cwd=work)
    if "5 members run" not in text or "All members agreed" not in text:
        raise Failed(f"the installed program says\n{text}")


def the_commands_of_the_manual_work(work, prefix, libdir):
    """A block has shell commands, and then perhaps lines for CMake. `in_the_tree` covers add_subdirectory."""
    environment = {**os.environ, "PKG_CONFIG_PATH": str(libdir / "pkgconfig"), "LD_LIBRARY_PATH": str(libdir)}
    environment["PATH"] = f"{prefix}/bin:{environment['PATH']}"
    for name in ("member.c", "cache.c"):
        shutil.copy(_tree.SOURCE / "examples" / name, work)
    (work / "plugin.c").write_text(_consumer.PLUGIN)
    (work / "scenario.c").write_text(_consumer.SIMULATION)
    project = "cmake_minimum_required(VERSION 3.16)\nproject(manual C)\nfind_package(selkie REQUIRED)\n"
    project += "add_executable(member member.c)\nadd_executable(scenario scenario.c)\n"
    for block in (
        _manual.block("docs/library.md", "cc member.c"),
        _manual.block("docs/programs.md", "cc -shared plugin.c"),
        _manual.block("docs/programs.md", "test -s cluster.key"),
        _manual.block("lab/docs/simulator.md", "cc scenario.c"),
    ):
        commands, _, for_cmake = block.partition("\n\n")
        must("sh", "-ec", commands.replace(":7000", ":0"), cwd=work, env=environment, input="")
        project += re.sub(r"add_subdirectory.*", "", for_cmake)
    (work / "CMakeLists.txt").write_text(project)
    must("cmake", "-S", work, "-B", work / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    must("cmake", "--build", work / "build")
    must(work / "build/scenario")


def incompatible_versions_differ_in_soname(work, prefix, libdir):
    """A rule, so that a release cannot forget it; and what the installed libraries have."""
    script = work / "soversion.cmake"
    script.write_text(
        f"include({_tree.SOURCE}/cmake/SelkieLibrary.cmake)\n"
        'selkie_soversion(soversion "${VERSION}")\nmessage("=${soversion}=")\n'
    )

    def soversion(version):
        return must("cmake", f"-DVERSION={version}", "-P", script).split("=")[1]

    wrong = [
        version
        for version, right in (("0.1.0", "0.1"), ("0.1.9", "0.1"), ("0.20.0", "0.20"), ("1.0.0", "1"), ("12.3.4", "12"))
        if soversion(version) != right
    ]
    if wrong:
        raise Failed(f"the soversion of {wrong} is wrong")
    for library in ("selkie", "selkie-sim", "selkie-node", "selkie-sim-node", "selkie-uv", "selkie-thread"):
        name = f"lib{library}"
        soname = f"{name}.so.{soversion(_consumer.VERSION)}"
        if f"[{soname}]" not in must("readelf", "-d", libdir / f"{name}.so") or not (libdir / soname).exists():
            raise Failed(f"{name}.so is not also {soname}")


def install_and_uninstall(work, name, prefix, root, uses, *options):
    """root: where the prefix really is, below DESTDIR or itself. The program is built if it is used."""
    program = the_program_runs in uses
    build = work / "build"
    environment = {key: value for key, value in os.environ.items() if key != "DESTDIR"}
    if root != prefix:
        environment["DESTDIR"] = str(root)
        root = root / prefix.relative_to("/")
    must(
        "cmake",
        "-S",
        _tree.SOURCE,
        "-B",
        build,
        "-GNinja",  # a quarter faster than make, which in_the_tree and tests/packages use
        "-DCMAKE_BUILD_TYPE=Release",
        "-DCMAKE_C_FLAGS_RELEASE=-O0",  # halves the time, and installs the same files
        "-DSELKIE_BUILD_TESTS=OFF",
        "-DSELKIE_BUILD_EXAMPLES=OFF",
        f"-DSELKIE_BUILD_COMMAND={'ON' if program else 'OFF'}",
        "-DSELKIE_BUILD_NODE=ON",
        f"-DCMAKE_INSTALL_PREFIX={prefix}",
        "-UCMAKE_INSTALL_*DIR",
        *options,
    )
    must("cmake", "--build", build)
    must("cmake", "--install", build, env=environment)
    libdir = next(root.rglob("libselkie.a")).parent
    installed_files_are_the_promised_ones(root, libdir, program)
    for use in uses:
        print(f"{name}: {use.__name__}")
        folder = work / name / use.__name__
        folder.mkdir(parents=True)
        use(folder, root, libdir)
    must("cmake", "--build", build, "--target", "uninstall", env=environment)
    left = files_in(root) + [path.as_posix() for path in root.rglob("selkie")]
    if left:
        raise Failed(f"uninstall leaves {left}")


work = pathlib.Path(tempfile.mkdtemp())
try:
    uses = [
        by_pkg_config,
        by_find_package,
        only_the_same_minor_version_is_accepted,
        in_the_tree,
        own_panic_replaces_ours,
        plugins_keep_their_names_and_can_be_unloaded,
        incompatible_versions_differ_in_soname,
        the_program_runs,
        the_commands_of_the_manual_work,
    ]
    install_and_uninstall(work, "prefix", work / "here", work / "here", uses)
    install_and_uninstall(work, "destdir", pathlib.Path("/usr/local"), work / "staged", [by_pkg_config])
    for kind in ("lib", "include"):
        here = work / f"absolute_{kind}"
        install_and_uninstall(
            work, f"{kind} is absolute", here, here, [by_pkg_config], f"-DCMAKE_INSTALL_{kind.upper()}DIR={here}/{kind}"
        )
except Failed as failure:
    print(failure)
    sys.exit(1)
finally:
    shutil.rmtree(work)
