"""Each argument does what it says or is refused, and values behave like other values of Python."""

import asyncio
import contextlib
import copy
import dataclasses
import json
import os
import pathlib
import pickle
import re
import subprocess
import tempfile

import selkie
from _cases import SECONDS, Case, address_of, main, next_of, until

HEADERS = pathlib.Path(__file__).resolve().parents[3] / "include" / "selkie"


class Arguments(Case):
    def test_wrong_options_are_refused(self):
        wrong_types = {
            "seeds": [5], "tags": {"a": None}, "name": b"x", "key_file": 5, "keys": "00" * 32, "trusted_network": "no",
            "failed_after": "30s", "max_members": 1.5, "owns_among": ["role=cache"],
        }
        wrong_values = {
            "tags": {"a=b": "c"}, "name": "a\0b", "max_deliveries": 0, "message_timeout": 0, "keys": b"short",
            "profile": "moon", "join_timeout": float("nan"), "stall_timeout": 0, "kv_standalone": True,
        }
        for error, options in ((TypeError, wrong_types), (ValueError, wrong_values)):
            for name, value in options.items():
                with self.subTest(name=name), self.assertRaises(error):
                    selkie.Cluster(**{name: value})

    def test_forget_after_names_its_limit(self):
        for style in selkie.Cluster, selkie.BlockingCluster:
            style(forget_after=86400)
            self.assertRaisesRegex(TypeError, "forget_after", style, forget_after="10s")
            for seconds in 0, -1, 86400.5, float("inf"), float("nan"):
                self.assertRaisesRegex(ValueError, "forget_after .* at most 86400", style, forget_after=seconds)

    async def test_wrong_types_in_calls_are_refused(self):
        cluster = await self.start()
        for call in (
            lambda: cluster.send_to_owner("key", "count", 5),
            lambda: cluster.send_to_all("list", [1, 2]),
            lambda: cluster.send_event("none", None),
            lambda: cluster.owns(42),
            lambda: cluster.send(("127.0.0.1", 7000), "text"),
            lambda: cluster.on_request(print),
            lambda: cluster.on("change"),
        ):
            self.assertRaises(TypeError, call)

    def test_functions_that_would_not_run_as_handlers_are_refused(self):
        def generator(notification):
            yield

        async def async_generator(notification):
            yield

        for cluster in (selkie.Cluster(), selkie.BlockingCluster()):
            for function in (generator, async_generator):
                self.assertRaisesRegex(TypeError, "yield", cluster.on_message(), function)
        self.assertRaisesRegex(TypeError, "async def", selkie.Cluster().while_leading("jobs", quorum=1), print)
        self.assertRaisesRegex(TypeError, "plain `def`", selkie.BlockingCluster().on_request(), asyncio.sleep)

    async def test_wrong_timeouts_are_named(self):
        self.assertRaisesRegex(TypeError, "leave_timeout must be", selkie.Cluster, leave_timeout=None)
        with self.assertRaisesRegex(ValueError, "at most 3600"):
            await (await self.start()).request_owner("key", "", timeout=3601)

    async def test_a_member_is_found_by_the_text_of_its_address(self):
        cluster = await self.start(name="web1")
        self.assertEqual(cluster.find_member(str(address_of(cluster))).name, "web1")
        self.assertIsNone(cluster.find_member("web2"))

    async def test_filters_of_queries_take_one_string_a_list_or_a_dict(self):
        cluster = await self.start(name="web1", tags={"role": "web", "port": 80})
        cluster.on_query("load")(lambda query: "low")
        for count, filters in (
            (1, {"names": "web1"}), (1, {"names": ["web1"]}), (1, {"tags": "role=web"}), (1, {"tags": {"port": 80}}),
            (0, {"names": "w"}), (0, {"tags": {"role": "db"}}),
        ):
            replies = [reply.answer async for reply in cluster.query("load", timeout=SECONDS, **filters)]
            self.assertEqual(replies, [b"low"] * count, filters)

    async def test_a_name_stands_for_its_member(self):
        first, second = await self.start_two()
        await self.start(first)  # without a name
        second.on_request()(lambda request: "value")
        for text in ("second", str(address_of(second))):
            self.assertEqual(await first.request(text, "get", timeout=SECONDS), b"value")
        second.send("first", "hello")
        self.assertEqual((await next_of(first, selkie.Message)).name, "hello")
        for unknown in ("third", "", "127.0.0.1:1"):
            for call in (first.force_leave, lambda to: first.send(to, ""), lambda to: first.transfer_leader("db", to)):
                with self.fails("UNKNOWN_MEMBER") as caught:
                    call(unknown)
                self.assertIn(repr(unknown), str(caught.exception))
            self.assertIsNone(first.find_credential(unknown))

    async def test_a_member_stands_for_its_address(self):
        first, second = await self.start_two()
        second.on_request("get")(lambda _: "value")
        first.send(first.members[1], "hello")
        self.assertEqual(await first.request(first.members[1], "get", timeout=60), b"value")

    async def test_a_timeout_is_a_timeout_error(self):
        cluster = await self.start(kv=True)
        cluster.on_request()(lambda _: asyncio.Event().wait())
        with self.fails("DEADLINE") as caught:
            await cluster.request_owner("key", "get", timeout=0.01)
        copied = pickle.loads(pickle.dumps(caught.exception))
        self.assertIsInstance(copied, TimeoutError)
        self.assertEqual((str(copied), copied.code), (str(caught.exception), "DEADLINE"))
        with self.assertRaises(TimeoutError):
            await cluster.kv.synced(timeout=0.01)

    async def test_a_printed_key_is_a_key_file(self):
        key, file = selkie.keygen(), self.stack.enter_context(tempfile.NamedTemporaryFile("w"))
        print(key, file=file, flush=True)
        first = await self.start(key_file=file.name)
        self.assertEqual((await self.start(first, keys=key)).state, "joined")

    async def test_the_advice_for_a_file_without_a_key_needs_only_the_package(self):
        for content in ("", "password"):
            file = self.stack.enter_context(tempfile.NamedTemporaryFile("w"))
            print(content, file=file, flush=True)
            with self.assertRaises(selkie.Error) as caught:
                await self.start(key_file=file.name)
            _, advice, _ = str(caught.exception).split("`")
            with open(file.name, "w") as output, contextlib.redirect_stdout(output):
                exec(advice, {"selkie": selkie})
            await self.start(key_file=file.name)

    async def test_values_can_be_hashed_copied_and_serialised(self):
        first, second = await self.start_two()
        member = first.members[1]
        self.assertEqual(len({*first.members, *first.members}), 2)
        self.assertEqual(pickle.loads(pickle.dumps(member)), member)
        self.assertEqual(selkie.Address(json.loads(json.dumps(member.address.to_text()))), member.address)
        self.assertEqual(f"{member.address.host}:{member.address.port}", str(member.address))
        self.assertEqual((f"{member.status}", json.dumps(member.status)), ("alive", '"alive"'))
        for wrong in (b"127.0.0.1:7000", "host:7000", "127.0.0.1:7000/x"):
            self.assertRaises(ValueError, selkie.Address, wrong)
        self.assertRaises(TypeError, selkie.Address, 26)
        first.send(selkie.Address(str(member.address)), "hello", bytearray(b"x"))
        message = await next_of(second, selkie.Message)
        self.assertEqual((pickle.loads(pickle.dumps(message)), copy.deepcopy(message)), (message, message))
        self.assertEqual(dataclasses.asdict(message)["payload"], b"x")
        self.assertIs(pickle.loads(pickle.dumps(selkie.Rejected("no"))).code, selkie.ErrorCode.REJECTED)

    def test_the_package_has_all_errors_and_changes_of_the_headers(self):
        node = "".join((HEADERS / name).read_text() for name in ("node.h", "node_errors.h", "node_members.h"))
        self.assertEqual(set(re.findall(r"X\((\w+), -\d+,", node)), set(selkie.ErrorCode))
        self.assertEqual(set(re.findall(r'X\(\w+, "([a-z-]+)"\)', node)), set(selkie.ChangeKind))

    async def test_options_reach_the_member(self):
        with self.assertRaisesRegex(selkie.Error, "failed_after_us"):
            await self.start(failed_after=0.5)
        await self.start(failed_after=0.5, profile="local")
        key = selkie.keygen()
        first = await self.start(keys=key)
        await self.start(first, keys=[key, selkie.keygen()])
        stranger = await self.stack.enter_async_context(self.make(first, keys=selkie.keygen(), join_timeout=0.1))
        await until(lambda: first.counters["ignored_no_key"] > 0)
        self.assertIs(stranger.state, selkie.State.ALONE)

    async def test_members_of_one_process_rotate_the_key_in_one_file(self):
        program = pathlib.Path(os.environ["SELKIE_BUILD_DIR"], "selkie")
        if not program.exists():
            self.skipTest("the agent is not built")
        directory = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        old, new = selkie.keygen().hex(), selkie.keygen().hex()
        for name, key in (("members.key", old), ("agent.key", old), ("new.key", new)):
            (directory / name).write_text(f"{key}\n")
        first = await self.start(key_file=directory / "members.key")
        for _ in range(5):
            await self.start(first, key_file=directory / "members.key")
        quiet = {"cwd": directory, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        flags = ("--bind", "127.0.0.1:0", "--key", "agent.key", "--join", str(address_of(first)))
        agent = self.stack.enter_context(subprocess.Popen([program, "agent", "--socket", "./api", *flags], **quiet))
        self.stack.callback(agent.kill)

        async def run(*words):
            return await asyncio.to_thread(subprocess.call, [program, *words, "--socket", "./api"], **quiet)

        await until((directory / "api").exists)
        self.assertEqual(await run("wait", "--members", "7"), 0)
        self.assertEqual(await run("keys", "install", "new.key"), 0)
        self.assertEqual((directory / "members.key").read_text().split(), [old, new])


if __name__ == "__main__":
    main()
