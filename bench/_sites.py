"""Runs the sites of a benchmark side by side. For each site, the benchmark starts itself again with --inside."""

from __future__ import annotations

import argparse
import concurrent.futures
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

from _fault_site import CONSUL, spawn
from _fixtures import isolate

SYSTEMS = {"selkie": "selkie", "consul": "Consul"}  # any other system is the path of a selkie program
Result = TypeVar("Result")

# ---- One site, as the first process of its own namespaces ----


def abort(error: threading.ExceptHookArgs) -> None:
    """A run with a failed step has no result."""
    traceback.print_exception(error.exc_value)
    os._exit(1)


def exit_with_parent() -> None:
    os.read(0, 1)
    os._exit(1)


def prioritise_session() -> None:
    """Linux applies a nice value only within a session, and each site has its own."""
    group = pathlib.Path("/proc/self/autogroup")
    if os.nice(0) < 0 and group.exists():
        group.write_text(str(os.nice(0)))


def run_inside(measure: Callable[[], object]) -> None:
    """Prints the result for run_site, and exits."""
    prioritise_session()
    isolate()
    spawn(exit_with_parent)
    os.chdir(os.environ["TMPDIR"])
    threading.excepthook = abort
    print(json.dumps(measure()), flush=True)
    os._exit(0)  # threads may be waiting for an agent


# ---- All sites ----


def run_site(system: str, row: str, parent: str, pipe: int, *flags: str) -> Any:
    """Returns None if the site has no result. It stops when the pipe is closed.

    Linux shares CPU time among sessions, so each site gets its own."""
    directory = tempfile.mkdtemp(prefix=f"{os.path.basename(system)}-{row}-", dir=os.path.abspath(parent))
    command = [sys.executable, sys.argv[0], "--inside", "--systems", system, *flags, row]
    environment = {name: value for name, value in os.environ.items() if name != "SELKIE_TEST_NETWORK"}
    environment["TMPDIR"] = directory
    child = subprocess.run(command, env=environment, stdin=pipe, stdout=subprocess.PIPE, start_new_session=True)
    return json.loads(child.stdout) if child.returncode == 0 else None


def run_side_by_side(
    launches: Sequence[Callable[[str, int], Result]], options: argparse.Namespace, stagger_s: float
) -> list[Result]:
    """Calls each function with the parent directory and the pipe for run_site."""
    if options.keep:
        pathlib.Path(options.keep).mkdir(parents=True, exist_ok=True)
    free_jobs = threading.Semaphore(options.jobs)
    futures: list[concurrent.futures.Future[Result]] = []
    pipe, other_end = os.pipe()
    with tempfile.TemporaryDirectory() as scratch:
        with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool, open(other_end, "wb"):
            for launch in launches:
                time.sleep(stagger_s if futures else 0)
                free_jobs.acquire()
                futures.append(pool.submit(launch, options.keep or scratch, pipe))
                futures[-1].add_done_callback(lambda _: free_jobs.release())
            return [future.result() for future in futures]


def parse_site_options(parser: argparse.ArgumentParser) -> argparse.Namespace:
    """Adds the options of this module, and parses the command line."""
    parser.add_argument(
        "--systems",
        default="selkie,consul" if CONSUL else "selkie",
        help="selkie, consul, or the path of another selkie program, such as an earlier release (default: %(default)s)",
    )
    parser.add_argument("--jobs", type=int, default=12, metavar="N", help="sites at once (default: %(default)s)")
    parser.add_argument("--keep", metavar="DIRECTORY", help="keep the agents' logs and files there")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    options.systems = [name if name in SYSTEMS else os.path.abspath(name) for name in options.systems.split(",")]
    for system in options.systems:
        if system not in SYSTEMS and not shutil.which(system):
            parser.error(f"--systems: expected selkie, consul or the path of a program, but {system} is none")
    if "consul" in options.systems and not CONSUL:
        parser.error("consul is not installed: run scripts/setup slow, with micromamba")
    if options.jobs < 1:
        parser.error("--jobs must be positive")
    return options
