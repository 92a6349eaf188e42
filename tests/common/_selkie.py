"""What tests of the program share: where it is, and how it is run."""

import json
import os
import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(os.environ.get("SELKIE_SOURCE_DIR", pathlib.Path(__file__).resolve().parents[2]))
BUILD = pathlib.Path(os.environ.get("SELKIE_BUILD_DIR", SOURCE / "build" / "default"))
SELKIE = BUILD / "selkie"
QUICK = BUILD.name == "default"  # elsewhere what is large takes too long
PORTABLE = BUILD.name == "portable"  # it has the fallbacks of other systems, instead of what only Linux has
SANITIZERS = "ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS"  # they say where the reports go, so keep them
PAUSE = "this process did not run for a while"  # a warning that each busy machine causes

if PORTABLE:
    os.environ["SELKIE_NO_PLATFORM_WARNING"] = "1"  # agent/_processes.py tests the warning


def without_pauses(log):
    return "".join(line for line in log.splitlines(keepends=True) if PAUSE not in line)


def run(*arguments, program=SELKIE, **options):
    """Exit code, standard output, standard error. An agent can warn of a pause even before it refuses to start."""
    options = {"capture_output": True, "text": True, "timeout": 300, **options}
    if options.get("env") is not None:
        options["env"] = sanitizer_options() | options["env"]
    done = subprocess.run([str(program), *map(str, arguments)], **options)
    errors = without_pauses(done.stderr) if isinstance(done.stderr, str) else done.stderr
    return done.returncode, done.stdout, errors


def sanitizer_options(more=""):
    """The variables of the sanitizers, with these options added."""
    return {name: f"{os.environ.get(name, '')}:{more}" for name in SANITIZERS}


def copy_for_others(directory):
    """Another user may not reach the build, or the umask may have closed it."""
    program = pathlib.Path(shutil.copy(SELKIE, directory))
    program.chmod(0o755)
    return program


def sim(flags, **options):
    return run("sim", *flags.split(), **options)


def result(flags):
    """The JSON of a run that has to end well."""
    code, out, err = sim(flags + " --json")
    if code != 0:
        raise AssertionError(f"selkie sim {flags}: exit code {code}: {err}")
    return json.loads(out)
