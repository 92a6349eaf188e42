"""The Python blocks of all pages. A block comes from a file that another test runs, or it runs here."""

import ast
import asyncio
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
from unittest import mock

import selkie
from _cases import OPTIONS, Case, address_of, main, until, without_pauses
from _credentials import Authority
from _loopback import free_address

SOURCE = pathlib.Path(__file__).resolve().parents[3]
PAGES = [path for pattern in ("README.md", "python/*.md", "docs/**/*.md") for path in SOURCE.glob(pattern)]
BLOCK = re.compile(r"(?:^<!-- example: (\S+) -->\n+)?^ *```py\w*\n(.*?)^ *```$", re.M | re.S)
BLOCKS = [block for page in PAGES for block in BLOCK.findall(page.read_text())]
RUN_HERE = ("greet", "peers:", "scheduler", "flags/checkout", "backup", "who", "render", "resize")
RUN_IN_A_NETWORK = ("wsgi.credential",)  # by network/slow_workers.py


class Pages(Case):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.key_file = self.stack.enter_context(tempfile.NamedTemporaryFile("w"))
        print(selkie.keygen(), file=self.key_file, flush=True)
        self.lines, self.clusters = [], []
        create = self.create = selkie.Cluster

        def on_loopback(seeds, *, key_file, **options):
            """Each member joins the first one, instead of the hosts that the page names."""
            seed = address_of(self.clusters[0]) if self.clusters else None
            self.clusters.append(create(seed, key_file=self.key_file.name, **OPTIONS, **options))
            self.stack.push_async_callback(self.clusters[-1].stop)
            return self.clusters[-1]

        self.stack.enter_context(mock.patch("selkie.Cluster", on_loopback))

    def run_block(self, word, **names):
        """Runs the block that contains this string, and returns its coroutine if it uses `await` at the top level."""
        (text,) = [code for _, code in BLOCKS if f'"{word}"' in code]
        code = compile(text, word, "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)
        return eval(code, {"asyncio": asyncio, "selkie": selkie, "print": self.print, **names})

    def print(self, *values):
        self.lines.append(" ".join(map(str, values)))

    async def start_member(self, **options):
        return await selkie.Cluster(None, key_file=None, **options).__aenter__()

    def test_each_block_is_run_by_a_test(self):
        runners = [path for name in ("python", "examples", "network") for path in SOURCE.glob(f"tests/{name}/*.py")]
        tests = "".join(path.read_text() for path in runners)
        for path, code in BLOCKS:
            if path:
                self.assertIn(code, (SOURCE / path).read_text())
            else:
                self.assertTrue(any(f'"{word}"' in code for word in RUN_HERE + RUN_IN_A_NETWORK), code)
        for path in SOURCE.glob("examples/python/*.py"):
            self.assertRegex(tests, rf"\b{path.stem}(\.py|:app)")

    async def test_two_members_greet_and_see_each_other(self):
        programs = []
        with mock.patch("asyncio.run", lambda program: programs.append(asyncio.create_task(program))):
            for count in (1, 2):
                self.run_block("greet")
                await until(lambda: self.lines.count("b'hello, alice'") == count)
        await until(lambda: f"{address_of(self.clusters[1])} joined" in self.lines)
        self.assertIn(f" {address_of(self.clusters[0])} {{'role': 'web'}}", self.lines)
        await asyncio.gather(*(cluster.stop() for cluster in self.clusters), *programs)
        self.assertEqual([line for line in self.lines if "owners" in line], [])

    async def test_the_jobs_of_one_producer_run_concurrently(self):
        worker, running = await self.start_member(), []

        async def resize(image):
            running.append(image)
            await until(lambda: len(running) == 3)

        self.run_block("resize", cluster=worker, resize=resize)
        for image in "abc":
            worker.send_to_owner(image, "resize", image)
        await until(lambda: running == [b"a", b"b", b"c"])

    async def test_the_command_makes_a_private_key_file_and_never_replaces_it(self):
        command = re.search(r"(?m)^    (test -s cluster.key .*)", (SOURCE / "python/README.md").read_text())[1]
        directory = self.stack.enter_context(tempfile.TemporaryDirectory())
        key_file = pathlib.Path(directory, "cluster.key")

        def follow(python):
            script = f"umask 022; {command.replace('venv/bin/python3', python)}"
            return subprocess.run(script, shell=True, cwd=directory).returncode, key_file.read_text()

        self.assertEqual(follow("false"), (1, ""))
        first = follow(sys.executable)
        self.assertEqual(follow(sys.executable), first)
        self.assertEqual((first[0], key_file.stat().st_mode & 0o777), (0, 0o600))
        async with self.create(None, key_file=key_file, **OPTIONS):
            pass

    async def test_the_dict_of_peers_has_a_key_without_the_generation(self):
        watcher = await self.start_member()
        self.run_block("peers:", cluster=watcher)
        address, seed = free_address(), str(address_of(watcher))
        options = {"bind": address, "key_file": self.key_file.name}
        crash = f"import os, selkie; selkie.BlockingCluster({seed!r}, **{options}).start(); os._exit(0)"
        await asyncio.to_thread(subprocess.run, [sys.executable, "-c", crash], check=True)
        async with self.create(seed, name="restarted", **options):
            await until(lambda: [peer.name for peer in watcher.peers] == ["restarted"])
        await until(lambda: self.lines[-1:] == ["peers: []"])
        self.assertEqual(set(self.lines), {f"peers: {[address]}", "peers: []"})

    async def test_the_leader_runs_the_jobs_with_its_term(self):
        tokens = []

        async def run_due_jobs(fencing_token):
            tokens.append(fencing_token)

        for _ in range(2):
            self.run_block("scheduler", cluster=await self.start_member(), run_due_jobs=run_due_jobs)
        elections = [cluster.election for cluster in self.clusters]
        await until(lambda: any((leader := read("scheduler").leader) and leader.term in tokens for read in elections))

    async def test_the_store_is_written_and_watched(self):
        other = await self.start_member(kv=True)
        other.kv["ban/10.0.0.5"] = "ssh"
        program = asyncio.create_task(self.run_block("flags/checkout", seeds=None))
        await until(lambda: self.lines and other.kv.exists("room/lobby/alice") and "flags/checkout" in other.kv)
        self.assertEqual(other.kv["flags/checkout"], b"on")
        del other.kv["ban/10.0.0.5"]
        await until(lambda: len(self.lines) == 2)
        self.assertEqual(self.lines, ["ban/10.0.0.5 b'ssh'", "ban/10.0.0.5 None"])
        await asyncio.gather(self.clusters[1].stop(), program)

    async def test_an_overloaded_handler_rejects_what_it_cannot_finish(self):
        may_finish = threading.Event()
        self.stack.callback(may_finish.set)

        def render(_):
            may_finish.wait()
            time.sleep(0.25)
            return "done"

        def request(timeout):
            return cluster.request_owner("", "render", among="role=renderer", timeout=timeout)

        cluster = await self.start_member(tags={"role": "renderer"})
        self.run_block("render", cluster=cluster, render=render, concurrent=concurrent)
        # A burst would not do: on a busy machine, its rejections arrive after their requests have expired.
        queued = asyncio.gather(*(request(timeout=120) for _ in range(48)))  # three seconds of work
        for _ in range(20):
            (outcome,) = await asyncio.gather(request(timeout=3), return_exceptions=True)
            if str(outcome) == "overloaded":
                break
        self.assertEqual(str(outcome), "overloaded")
        may_finish.set()
        self.assertEqual(await queued, 48 * [b"done"])
        await self.assert_renderer_outlasts_a_burst(cluster)

    def test_the_tests_with_one_and_with_three_members_pass(self):
        (text,) = [code for _, code in BLOCKS if '"who"' in code]
        with tempfile.TemporaryDirectory() as directory:
            pathlib.Path(directory, "test_cluster.py").write_text(text)
            done = subprocess.run([sys.executable, "-m", "unittest"], cwd=directory, capture_output=True, text=True)
        self.assertRegex(without_pauses(done.stderr), r"^\.\.\n-+\nRan 2 tests .*\n\nOK\n$")

    async def test_only_one_name_may_start_a_backup(self):
        directory = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        authority = Authority(directory)
        authority.issue("db-1", "service:db")
        self.stack.callback(os.chdir, os.getcwd())
        os.chdir(directory)

        def on_loopback(seeds, **options):
            self.clusters.append(self.create(seeds, **OPTIONS, **options))
            return self.clusters[-1]

        async def request_as(name):
            async with on_loopback(address_of(db), credential=authority.text(name, "all")) as other:
                return await other.request(address_of(db), "backup", timeout=60)

        with mock.patch("selkie.Cluster", on_loopback):
            self.run_block("backup", seeds=None)
        async with self.clusters[0] as db:
            self.assertEqual(await request_as("ops-1"), b"started")
            with self.assertRaisesRegex(selkie.Rejected, "only ops-1"):
                await request_as("web-1")


if __name__ == "__main__":
    main()
