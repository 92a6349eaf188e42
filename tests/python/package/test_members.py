"""Members, events, queries, messages and services."""

import asyncio
import enum
import itertools
import os
import socket
import sys
from unittest import mock

import selkie
from _cases import SECONDS, Case, address_of, key_of, main, next_of, until


class Members(Case):
    async def test_a_member_without_a_key_ignores_another_user(self):
        if os.geteuid() != 0:
            self.skipTest("only root can change its user")
        os.seteuid(65532)
        try:
            other = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        finally:
            os.seteuid(0)
        self.addCleanup(other.close)
        other.bind(("127.0.0.1", 0))
        with self.assertLogs("selkie", "WARNING") as logs:
            async with selkie.Cluster(bind="127.0.0.1:0") as cluster:
                host, port = str(address_of(cluster)).rsplit(":", 1)
                other.sendto(b"\xffplaintext", (host, int(port)))
                await until(lambda: "belongs to another user (uid 65532)" in "".join(logs.output))

    async def test_members_know_names_and_tags(self):
        first, second = await self.start_two()
        self.assertEqual([member.is_self for member in first.members], [True, False])
        second.set_tag("port", "80=x")
        notification = await next_of(first, selkie.Change, lambda notification: "port" in notification.member.tags)
        tags = {"role": "b", "port": "80=x"}
        self.assertEqual((notification.change, notification.member.name), ("updated", "second"))
        self.assertEqual(notification.member.tags, tags)
        second.set_tag("port", None)
        await next_of(first, selkie.Change, lambda notification: "port" not in notification.member.tags)
        self.assertEqual(first.members[1].address, second.members[0].address)
        self.assertEqual(first.members[1].status, "alive")

    async def test_the_tag_service_is_refused(self):
        cluster = await self.start()
        for change in lambda: cluster.set_tag("service", "web"), lambda: cluster.set_tags({"service": "web"}):
            with self.assertRaises(selkie.Error) as caught:
                change()
            self.assertIs(caught.exception.code, selkie.ErrorCode.RESERVED_TAG)
        with self.assertRaisesRegex(selkie.Error, "service=web.*reserved"):
            await self.start(tags={"service": "web"})

    async def test_an_enum_in_a_tag_needs_its_value(self):
        role = enum.Enum("Role", {"CACHE": "cache"}, type=str).CACHE
        cluster = await self.start(tags={"value": role.value, "enum": role})
        formatted = "Role.CACHE" if sys.version_info >= (3, 11) else "cache"
        self.assertEqual(cluster.members[0].tags, {"value": "cache", "enum": formatted})

    async def test_set_tags_takes_a_dict_in_which_none_removes_a_tag(self):
        first, second = await self.start_two()
        second.set_tags({})
        with self.fails("TOO_LARGE"):
            second.set_tags({"small": 1, "large": 1000 * "x"})
        self.assertRaises(ValueError, second.set_tags, {"a=b": None})
        second.set_tags({"host": "a", "port": 80, "role": None})
        change = await next_of(first, selkie.Change, lambda change: change.change == "updated")
        self.assertEqual(change.member.tags, {"host": "a", "port": "80"})
        self.assertEqual([(peer.name, peer.tags) for peer in first.peers], [("second", change.member.tags)])

    async def test_plain_handlers_run_in_order_and_async_handlers_begin_in_order(self):
        first, plain, begun = await self.start(), [], []
        first.on(selkie.Change)(lambda change: plain.append(int(change.member.tags["step"])))

        @first.on(selkie.Change)
        async def wait_for_ever(change):
            begun.append(int(change.member.tags["step"]))
            await asyncio.Event().wait()

        second = await self.start(first, tags={"step": 0})
        for step in range(20):
            second.set_tag("step", step)
        await until(lambda: 19 in plain and 19 in begun)
        self.assertEqual((plain, begun), (sorted(plain), sorted(begun)))

    async def test_events_reach_all(self):
        first, second = await self.start_two()
        first.send_event("deploy", b"a\0b")
        for cluster in (first, second):
            event = await next_of(cluster, selkie.Event)
            self.assertEqual((event.name, event.payload), ("deploy", b"a\0b"))
            self.assertEqual(event.sender, first.members[0].address)

    async def test_a_query_that_is_passed_over_has_no_answer(self):
        first, second = await self.start_two()
        passing = asyncio.create_task(next_of(second, selkie.Event))
        asking = asyncio.create_task(self.replies(first.query("shout", tags=["role=c"], timeout=100)))
        self.assertEqual(await asking, [])
        second.set_tag("role", "c")
        await next_of(first, selkie.Change, lambda notification: notification.member.tags.get("role") == "c")
        (reply,) = await self.replies(first.query("shout", tags=["role=c"], timeout=100))
        self.assertEqual((reply.answer, reply.is_silent), (None, False))
        first.send_event("end")
        await passing

    async def replies(self, query):
        return [reply async for reply in query]

    async def test_messages_arrive_once_and_in_order(self):
        first, second = await self.start_two()
        for number in range(500):
            first.send(second.members[0].address, "count", b"\0" * number, number)
        first.send_to_all("end")
        for number in range(500):
            message = await next_of(second, selkie.Message)
            self.assertEqual((message.name, message.number, message.payload), ("count", number, b"\0" * number))
            message.acknowledge()
        message = await next_of(second, selkie.Message)
        self.assertEqual((message.name, message.is_for_all), ("end", True))

    async def test_the_next_owner_gets_a_message_that_was_not_handled(self):
        first = await self.start()
        async with selkie.Cluster(str(first.members[0].address), bind="127.0.0.1:0") as second:
            ours, theirs = first.members[0].address, second.members[0].address
            await next_of(first, selkie.Change)
            for key in map(str, itertools.count()):  # first, it may not know yet that the other one takes messages
                if first.owners(key, 2) == [theirs, ours]:
                    break
                await asyncio.sleep(0.01)
            self.assertFalse(first.owns(key))
            first.send_to_owner(key, "work")
            self.assertEqual((await next_of(second, selkie.Message)).name, "work")
            second.send(ours, "begun")  # with which a confirmation would travel
            self.assertEqual((await next_of(first, selkie.Message)).name, "begun")
        message = await next_of(first, selkie.Message)
        self.assertEqual((message.name, message.redeliveries), ("work", 1))

    async def test_a_message_is_given_up_after_max_deliveries(self):
        first = await self.start(max_deliveries=1, message_timeout=float("inf"))
        async with selkie.Cluster(str(first.members[0].address), bind="127.0.0.1:0", tags={"role": "w"}) as second:
            await next_of(first, selkie.Change, lambda notification: notification.member.tags)
            first.send_to_owner("job", "poison", among="role=w")
            self.assertEqual((await next_of(second, selkie.Message)).redeliveries, 0)
        lost = await next_of(first, selkie.Lost)
        self.assertEqual((lost.name, lost.error.code), ("poison", "DELIVERY_LIMIT"))

    async def test_a_running_member_cannot_be_forced_to_leave(self):
        first, second = await self.start_two()
        with self.fails("UNKNOWN_MEMBER"):
            first.force_leave(address_of(first))
        with self.fails("MEMBER_ALIVE"):
            first.force_leave(first.find_member("second"))

    async def test_a_member_without_a_handler_or_listener_passes_its_messages_on_until_it_listens(self):
        worker, received = await self.start(), []
        worker.on_message()(lambda message: received.append(message.number))
        worker.on_request()(lambda request: "worker")
        with mock.patch("selkie._session.Session.watch_for_listener"):
            script = await self.stack.enter_async_context(self.make(worker))
        await until(lambda: len(worker.peers) == 1 and len(script.peers) == 1)
        key = key_of(script, script)
        for number, sender in enumerate((script, worker)):
            sender.send_to_owner(key, "job", number=number)
        requests = asyncio.gather(*(sender.request_owner(key, "who", timeout=SECONDS) for sender in (script, worker)))
        script._session.watch_for_listener()
        self.assertEqual(await requests, [b"worker", b"worker"])
        await until(lambda: sorted(received) == [0, 1])
        with self.fails("NO_MESSAGES"):
            worker.send(address_of(script), "job")
        await next_of(script, selkie.Notification)
        await until(lambda: worker.owners(key) == [address_of(script)])

    async def test_a_member_that_asks_for_its_keys_at_its_start_keeps_them(self):
        worker = await self.start()
        with mock.patch("selkie._session.Session.watch_for_listener"):
            poller = await self.stack.enter_async_context(self.make(worker))
            await until(lambda: len(poller.peers) == 1)
            key = key_of(poller, poller)
            self.assertTrue(poller.owns(key))
            poller._session._check_for_listener()
        self.assertTrue(poller.owns(key))

    async def test_a_script_that_starts_sends_and_ends_delivers_everything(self):
        server, received = await self.start(), []
        server.on_message()(received.append)
        server.on_event()(received.append)
        async with self.make(server) as script:
            self.assertEqual((script.state, len(script.members)), (selkie.State.JOINED, 2))
            for number in range(20):
                script.send_to_owner(f"user:{number}", "to owner")
            script.send_to_all("to all")
            script.send_event("event")
        self.assertTrue(await script.stop())
        self.assertIs(script.state, selkie.State.LEFT)
        await until(lambda: len(received) == 22)

    async def test_stopping_tells_that_a_message_was_not_delivered(self):
        first, second = await self.start_two(leave_timeout=0.4)
        second.send(address_of(first), "never read")
        self.assertFalse(await second.stop())

    async def test_a_member_is_alone_if_no_seed_answers_and_can_join_later(self):
        silent = self.stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        silent.bind(("127.0.0.1", 0))
        late = selkie.Cluster([f"127.0.0.1:{silent.getsockname()[1]}"], bind="127.0.0.1:0", join_timeout=0.2)
        await self.stack.enter_async_context(late)
        self.assertIs(late.state, selkie.State.ALONE)
        other = await self.start(name="other")
        self.assertIn(await late.join([address_of(other)]), ("joined", "alone"))
        states = [(await next_of(late, selkie.StateChange)).state for _ in range(3)]
        self.assertEqual(states, [selkie.State.JOINING, selkie.State.ALONE, selkie.State.JOINING])
        await until(lambda: late.find_member("other"))
        self.assertEqual(late.find_member(address_of(other)), late.find_member("other"))
        self.assertIsNone(late.find_member("nobody"))

    async def test_a_message_to_all_can_be_limited(self):
        first, second = await self.start_two()
        first.send_to_all("not for second", among="role=a")
        first.send_to_all("for second", among="role=b")
        self.assertEqual((await next_of(second, selkie.Message)).name, "for second")

    async def test_an_owner_id_keeps_the_keys_at_another_address(self):
        first, owned = await self.start(), []
        for _ in range(2):
            async with self.make(first, tags={"owner-id": "pod-1"}) as pod:
                await next_of(pod, selkie.OwnersChange)
                owned.append([key for key in map(str, range(100)) if pod.owns(key)])
        self.assertTrue(0 < len(owned[0]) < 100)
        self.assertEqual(owned[0], owned[1])

    async def test_counters_and_metrics(self):
        cluster = await self.start()
        cluster.send_event("one")
        await until(lambda: cluster.counters["events_sent"] == 1)
        self.assertIn("\nselkie_events_sent_total 1\n", cluster.metrics())

    async def test_errors_say_what_is_wrong(self):
        with self.assertRaisesRegex(selkie.Error, "/no/such/file"):
            await self.start(key_file="/no/such/file")
        with self.assertRaisesRegex(selkie.Error, "tags"):
            await self.start(tags={"a\n": "x"})
        with self.fails("ADDRESS_IN_USE"):
            await self.start(bind=str(address_of(await self.start())))
        cluster = selkie.Cluster(bind="127.0.0.1:0")
        with self.assertRaises(RuntimeError):
            cluster.send_event("early")
        async with cluster:
            with self.assertRaises(selkie.Error) as caught:
                cluster.send_event("large", b"x" * 2000)
            self.assertEqual(caught.exception.code, "EVENT_TOO_LARGE")
            with self.assertRaises(TypeError):
                cluster.send(b"short", "hello")
            waiting = asyncio.create_task(next_of(cluster, selkie.Message))
            await asyncio.sleep(0)
        self.assertIsNone(await waiting)
        with self.assertRaises(RuntimeError):
            cluster.members


class Services(Case):
    async def test_instances_are_set_drained_and_removed(self):
        first, second = await self.start_two()

        async def expect(states):
            for member in (lambda: first.find_member("second"), lambda: second.members[0]):
                await until(lambda: {instance.port: instance.state for instance in member().instances} == states)

        second.set_instance("web", 80, tags=["canary", "v2"], weight=5, is_strict=True)
        second.set_instance("web", 81, host="2001:db8::5", is_passing=False)
        await expect({80: "passing", 81: "failing"})
        self.assertCountEqual(
            first.find_member("second").instances,
            [
                selkie.Instance("web", "127.0.0.1", 80, selkie.ServiceState.PASSING, ("canary", "v2"), 5, True),
                selkie.Instance("web", "2001:db8::5", 81, selkie.ServiceState.FAILING, (), 1, False),
            ],
        )
        second.drain_instance("web", 80)
        await expect({80: "draining", 81: "failing"})
        second.drain_instance("web", is_draining=False)
        second.remove_instance("web", 81, host="2001:db8::5")
        await expect({80: "passing"})
        second.set_maintenance("disk")
        await expect({80: "draining"})
        self.assertEqual([member.maintenance for member in first.members], [None, "disk"])
        second.set_maintenance(None)
        await expect({80: "passing"})
        second.remove_instance("web")
        await expect({})

    async def test_none_is_not_a_name(self):
        cluster = await self.start()
        self.assertRaisesRegex(TypeError, "must be a str", cluster.set_tag, None, "a")
        self.assertRaisesRegex(TypeError, "must be a str", cluster.send_event, None)
        with self.fails("INVALID"):
            cluster.set_instance(None, 80)

    async def test_wrong_instances_are_refused(self):
        cluster = await self.start()
        self.assertRaisesRegex(ValueError, "expected an IP address", cluster.set_instance, "web", 80, host="web1")
        self.assertRaisesRegex(ValueError, "needs a port", cluster.remove_instance, "web", host="10.0.0.5")
        self.assertRaisesRegex(ValueError, "port is 0: expected 1 to 65535", cluster.set_instance, "web", 0)
        for name in ("w_b", "", "-web", "web-", "w" * 64, None):
            with self.fails("INVALID") as caught:
                cluster.set_instance(name, 80)
            self.assertIn(f"the service is {name!r}: expected a DNS label", str(caught.exception))
        self.assertRaisesRegex(selkie.Error, "a tag is 'v.2'", cluster.set_instance, "web", 80, tags=["a", "v.2"])
        for reason, text in (("é" * 50 + "x", "has 101 bytes: expected at most 100"), ("a\nb", "control characters")):
            self.assertRaisesRegex(selkie.Error, text, cluster.set_maintenance, reason)
        cluster.set_instance("W-" + "0" * 61, 1)
        cluster.set_maintenance("é" * 50)
        for call, name in itertools.product((cluster.drain_instance, cluster.remove_instance), ("web", None)):
            self.assertRaises(selkie.Error, call, name)


class Handover(Case):
    async def test_a_handler_of_owners_can_send_while_its_member_leaves(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        entries, moved = {key_of(second, second)}, []
        first.on_request("move")(lambda request: moved.append(request.key.decode()))

        @second.on(selkie.OwnersChange)
        async def move(_):
            for key in [key for key in entries if not second.owns(key)]:
                entries.remove(key)
                await asyncio.sleep(0.05)
                await second.request_owner(key, "move", timeout=SECONDS)

        expected = list(entries)
        self.assertTrue(await second.stop())
        self.assertEqual(moved, expected)

    async def test_a_handler_of_owners_that_hangs_does_not_prevent_the_leave(self):
        first, second = await self.start_two(leave_timeout=1)
        address = address_of(second)
        second.on(selkie.OwnersChange)(lambda _: asyncio.Event().wait())
        await asyncio.wait_for(second.stop(), SECONDS)
        await until(lambda: first.find_member(address).status == selkie.Status.LEFT)


if __name__ == "__main__":
    main()
