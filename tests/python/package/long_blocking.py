"""The member for programs without asyncio, and what happens at the end of a process and after fork."""

import concurrent.futures
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest
import weakref
from unittest import mock

import selkie
from _cases import OPTIONS, SECONDS, address_of, fork, key_of, main, wait_until, without_pauses


class Case(unittest.TestCase):
    def start(self, seed=None, accepts_messages=True, **options):
        cluster = selkie.BlockingCluster(address_of(seed) if seed else None, **{**OPTIONS, **options})
        if accepts_messages:  # so that the handlers which a test adds later work immediately
            cluster.on_message("unused")(print)
        cluster.start()
        self.addCleanup(cluster.stop)
        return cluster


class Owners(Case):
    def test_members_without_handlers_share_the_keys_only_until_one_has_a_handler(self):
        script = self.start(accepts_messages=False)
        worker, received = self.start(script, accepts_messages=False), []
        wait_until(lambda: len(script.peers) == 1 and len(worker.peers) == 1)
        keys = [f"key{number}" for number in range(40)]
        self.assertEqual(len({script.owners(key)[0] for key in keys}), 2)
        with self.assertRaises(selkie.Error) as caught:
            script.send_to_owner("key", "job")
        self.assertEqual(caught.exception.code, "NO_OWNER")
        worker.on_message("job")(received.append)
        wait_until(lambda: len({script.owners(key)[0] for key in keys}) == 1)
        for key in keys:
            script.send_to_owner(key, "job")
        wait_until(lambda: len(received) == len(keys))

    def test_asking_for_a_key_does_not_move_any(self):
        first = self.start(accepts_messages=False)
        second = self.start(first, accepts_messages=False)
        wait_until(lambda: len(first.peers) == 1 and len(second.peers) == 1)
        keys = [f"key{number}" for number in range(40)]
        first_pass, second_pass = ({key for key in keys if poller.owns(key)} for poller in (first, second))
        self.assertEqual(second_pass, set(keys) - first_pass)
        self.assertTrue(first_pass and second_pass)


class Changes(Case):
    def setUp(self):
        self.watcher, self.arrived, self.handled, self.release = self.start(), [], [], threading.Event()
        self.addCleanup(self.release.set)

    def follow(self, order_timeout, work):
        """Adds a handler that calls `work` with the step of a peer, and another handler that never waits."""
        patch = mock.patch("selkie._workers.ORDER_TIMEOUT_SECONDS", order_timeout)
        patch.start()
        self.addCleanup(patch.stop)

        @self.watcher.on(selkie.Change)
        def handle(change):
            if change.change in ("joined", "updated"):
                self.thread = threading.current_thread()
                work(int(change.member.tags["step"]))
                self.handled.append(int(change.member.tags["step"]))

        self.watcher.on(selkie.Change)(lambda change: self.arrived.append(int(change.member.tags["step"])))
        self.peer = self.start(self.watcher, tags={"step": 0})

    def block_at_first(self, step):
        if step == 0:
            self.release.wait(SECONDS)

    def take_steps(self, steps):
        for step in steps:
            self.peer.set_tags({"step": step})
            wait_until(lambda: step in self.arrived)

    def test_each_handler_gets_its_changes_one_at_a_time_and_in_order(self):
        self.follow(SECONDS, self.block_at_first)
        self.take_steps(range(5))
        self.assertEqual([peer.tags for peer in self.watcher.peers], [{"step": "4"}])
        self.watcher.stop()  # which keeps so few calls
        self.release.set()
        self.thread.join(SECONDS)
        self.assertEqual((self.handled, self.thread.is_alive()), ([0, 1, 2, 3, 4], False))

    def test_stop_drops_the_calls_that_have_not_begun_if_more_than_32_are_unfinished(self):
        self.follow(SECONDS, self.block_at_first)
        self.take_steps(range(33))
        self.watcher.stop()
        self.release.set()
        self.thread.join(SECONDS)
        self.assertEqual(self.handled, [0])

    def test_a_backlog_of_changes_does_not_make_stop_drop_the_calls_of_other_handlers(self):
        events = []
        self.watcher.on_event("last")(events.append)
        self.follow(SECONDS, self.block_at_first)
        self.take_steps(range(33))
        with mock.patch("selkie._workers.Workers.submit") as submit:  # so the call has not begun at the stop
            self.peer.send_event("last")
            wait_until(lambda: submit.called)
            self.watcher.stop()
        (job,) = submit.call_args_list[0].args
        job()
        self.assertEqual(len(events), 1)

    def test_later_changes_overtake_an_overdue_call_with_one_warning(self):
        self.follow(0.5, self.block_at_first)
        with self.assertLogs("selkie", "WARNING") as logs:
            for step in range(3):
                self.take_steps([step])
                wait_until(lambda: len(self.handled) == step)
        self.assertEqual(self.handled, [1, 2])
        self.assertEqual(sum("out of order" in line for line in logs.output), 1)

    def test_the_timeout_counts_from_the_arrival_of_a_change(self):
        self.follow(1, lambda step: time.sleep(0.8))  # no single call is too slow
        with self.assertLogs("selkie", "WARNING") as logs:
            self.take_steps(range(10))
            wait_until(lambda: sorted(self.handled) == list(range(10)))
        self.assertIn("out of order", "".join(logs.output))


class Blocking(Case):
    def test_handlers_run_in_threads_and_may_send_requests(self):
        server = self.start()
        client, barrier = self.start(server), threading.Barrier(8)
        client.on_request("inner")(lambda request: request.payload.upper())
        server.on_query()(lambda query: "low")
        server.on_request("exit")(lambda request: sys.exit())

        @server.on_request("outer")
        def outer(request):
            barrier.wait(SECONDS)
            return server.request(request.sender, "inner", request.payload, timeout=SECONDS)

        wait_until(lambda: server.state == selkie.State.JOINED)
        with self.assertLogs("selkie", "ERROR"), self.assertRaisesRegex(selkie.Rejected, "SystemExit"):
            client.request(address_of(server), "exit", timeout=SECONDS)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = pool.map(lambda c: client.request(address_of(server), "outer", c, timeout=SECONDS), "abcdefgh")
            self.assertEqual(b"".join(answers), b"ABCDEFGH")
        self.assertEqual({reply.answer for reply in client.query("load", timeout=SECONDS)}, {b"low", None})

    def test_stopping_ends_the_calls_of_other_threads_and_the_member_can_start_again(self):
        threads = threading.active_count()
        cluster, answers = self.start(), []
        cluster.on_request()(lambda request: "yes")

        def ask():
            with self.assertRaises((RuntimeError, selkie.Error)):
                while True:
                    answers.append(cluster.request_owner("key", "", timeout=SECONDS))
                    cluster.owns("key")

        for _ in range(3):
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                askers = [pool.submit(ask) for _ in range(4)]
                wait_until(lambda: len(answers) > 10)
                cluster.stop()
                for asker in askers:
                    asker.result(SECONDS)
            answers.clear()
            wait_until(lambda: threading.active_count() <= threads)
            cluster.start()

    def test_a_finalizer_on_the_event_loop_can_stop_the_member(self):
        async def collect_garbage():
            weakref.finalize(set(), lambda: results.append(cluster.stop()))

        cluster, results = self.start(), []
        with mock.patch("selkie._loop_thread.BLOCKED_SECONDS", 10 * SECONDS):
            cluster._thread.run(collect_garbage)
        wait_until(lambda: not cluster._is_running)
        self.assertEqual(results, [False])

    def test_a_failed_start_leaves_no_thread(self):
        threads = threading.active_count()
        with self.assertRaises(selkie.Error) as caught:
            self.start(key_file="/no/such/file")
        self.assertIs(caught.exception.code, selkie.ErrorCode.BAD_KEY_FILE)
        self.assertLessEqual(threading.active_count(), threads)

    def test_stopping_waits_for_the_function_of_the_leader(self):
        cluster, steps = self.start(leave_timeout=SECONDS), []

        @cluster.while_leading("jobs", quorum=1)
        def work(term, stop):
            steps.append("start")
            stop.wait()
            threading.Event().wait(0.2)
            steps.append(cluster.election("jobs").must_stop)

        wait_until(lambda: steps)
        cluster.stop()
        self.assertEqual(steps, ["start", True])

    @mock.patch("selkie._leadership.CLEANUP_SECONDS_MIN", 0.05)
    def test_a_function_of_the_leader_that_is_overdue_is_logged_and_does_not_run_twice(self):
        cluster, terms, may_end = self.start(), [], threading.Event()
        self.addCleanup(may_end.set)

        @cluster.while_leading("jobs", quorum=1, stop_timeout=0.05)
        def work(term, stop):
            terms.append(term)
            may_end.wait(SECONDS)

        wait_until(lambda: terms)
        with self.assertLogs("selkie", "ERROR") as logs:
            cluster.set_candidate("jobs", False)
            wait_until(lambda: logs.output)
            cluster.set_candidate("jobs", True)
            wait_until(lambda: cluster.election("jobs").leader is not None and len(logs.output) >= 3)
            self.assertEqual(len(terms), 1)
            may_end.set()
            wait_until(lambda: len(terms) > 1)


class SimultaneousStarts(Case):
    def setUp(self):
        self.cluster = selkie.BlockingCluster(**OPTIONS)
        self.addCleanup(self.cluster.stop)

    def before_each_start(self, function):
        """The function runs when a call has found the member stopped, and has not started it yet."""

        def make_thread(workers):
            function()
            return selkie._loop_thread.LoopThread(workers)

        return mock.patch("selkie._blocking.LoopThread", make_thread)

    def start_in_three_threads(self, failures):
        def pause_or_fail():
            threading.Event().wait(0.2)  # so that the calls overlap
            if failures:
                raise failures.pop()

        def start(_):
            try:
                self.cluster.start()
            except RuntimeError:
                return "refused" if self.cluster._is_running else "refused before the member runs"
            except OSError:
                return "failed"
            return "started"

        with self.before_each_start(pause_or_fail), concurrent.futures.ThreadPoolExecutor(3) as pool:
            return sorted(pool.map(start, range(3)))

    def test_one_call_starts_the_member_and_no_thread_outlives_it(self):
        threads = set(threading.enumerate())
        self.assertEqual(self.start_in_three_threads(failures=[]), ["refused", "refused", "started"])
        self.cluster.stop()
        wait_until(lambda: set(threading.enumerate()) <= threads)

    def test_the_next_call_starts_the_member_if_the_first_fails(self):
        self.assertEqual(self.start_in_three_threads(failures=[OSError()]), ["failed", "refused", "started"])

    def test_the_child_of_a_fork_does_not_wait_for_a_start_in_its_parent(self):
        parent, is_starting, has_forked = os.getpid(), threading.Event(), threading.Event()

        def wait_for_fork():
            if os.getpid() == parent:
                is_starting.set()
                has_forked.wait(SECONDS)

        with self.before_each_start(wait_for_fork), concurrent.futures.ThreadPoolExecutor(1) as pool:
            pool.submit(self.cluster.start)
            self.assertTrue(is_starting.wait(SECONDS))
            child = fork()
            if child == 0:
                try:
                    signal.alarm(int(SECONDS))
                    self.cluster.start()
                finally:
                    os._exit(0 if self.cluster._is_running else 1)
            has_forked.set()
        self.assertEqual(os.waitpid(child, 0)[1], 0)


class Requests(Case):
    def setUp(self):
        self.may_end, self.begun = threading.Event(), []
        self.pool = concurrent.futures.ThreadPoolExecutor(4)
        self.addCleanup(self.pool.shutdown)
        self.addCleanup(self.may_end.set)

    def start_two(self, **options):
        client = self.start()
        server = self.start(client, **options)
        wait_until(lambda: len(client.owners("key", 2)) == 2 and client.members[1].name == options.get("name", ""))
        return client, server

    def hang(self, notification):
        self.begun.append(notification.name)
        self.may_end.wait(SECONDS)
        return "late"

    @mock.patch("selkie._blocking.HANDLER_THREADS_MAX", 1)
    def test_a_request_that_ends_while_it_waits_for_a_thread_is_not_handled(self):
        def interrupt():
            wait_until(lambda: cluster.counters["requests_received"] == 3)
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

        cluster = self.start()
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        cluster.on_request()(self.hang)
        first = self.pool.submit(cluster.request_owner, "key", "first", timeout=SECONDS)
        wait_until(lambda: self.begun)
        self.assertRaises(TimeoutError, cluster.request_owner, "key", "expired", timeout=0.2)
        self.pool.submit(interrupt)
        self.assertRaises(KeyboardInterrupt, cluster.request_owner, "key", "interrupted", timeout=SECONDS)
        last = self.pool.submit(cluster.request_owner, "key", "last", timeout=SECONDS)
        wait_until(lambda: cluster.counters["requests_received"] == 4)
        cluster.query("after the cancellations", timeout=SECONDS)  # the notifications are read in order
        self.may_end.set()
        self.assertEqual((first.result(), last.result(), self.begun), (b"late", b"late", ["first", "last"]))

    def test_a_response_may_arrive_before_its_call_has_returned(self):
        def run_slowly(function, *arguments):
            run(function, *arguments)
            if threading.current_thread() is threading.main_thread():
                wait_until(lambda: self.begun)
                cluster.query("after the response", timeout=SECONDS)

        cluster = self.start()
        cluster.on_request()(lambda request: (request.respond("early"), self.begun.append(request))[0])
        run = cluster._handle.run
        with mock.patch.object(cluster._handle, "run", run_slowly):
            self.assertEqual(cluster.request_owner("key", "", timeout=SECONDS), b"early")

    def test_failures_are_reported_and_a_deferred_request_is_answered_later_or_dropped(self):
        cluster, kept = self.start(), []
        cluster.on_request("divide")(lambda request: 1 / 0)
        cluster.on_request("number")(lambda request: 5)
        cluster.on_request("defer")(lambda request: (request.defer(), kept.append(request))[0])
        for name, text in (("divide", "ZeroDivisionError"), ("number", "TypeError")):
            with self.assertLogs("selkie", "ERROR") as logs, self.assertRaisesRegex(selkie.Rejected, text):
                cluster.request_owner("key", name, timeout=SECONDS)
            self.assertIn(text, logs.output[0])
        answered = self.pool.submit(cluster.request_owner, "key", "defer", timeout=SECONDS)
        wait_until(lambda: kept)
        kept.pop().respond("later")
        self.assertEqual(answered.result(), b"later")
        dropped = self.pool.submit(cluster.request_owner, "key", "defer", timeout=SECONDS)
        wait_until(lambda: kept)
        kept.clear()
        self.assertRaisesRegex(selkie.Rejected, "dropped", dropped.result)

    def test_a_request_is_rejected_if_no_thread_can_start(self):
        cluster = self.start()
        cluster.on_request()(lambda request: "served")
        with mock.patch("threading.Thread.start", side_effect=RuntimeError("can't start new thread")):
            with self.assertLogs("selkie", "ERROR"), self.assertRaisesRegex(selkie.Rejected, "new thread"):
                cluster.request_owner("key", "", timeout=SECONDS)
        self.assertEqual(cluster.request_owner("key", "", timeout=SECONDS), b"served")

    def test_stopping_waits_for_a_handler_which_can_still_send(self):
        client, server = self.start_two(name="server", leave_timeout=2 * SECONDS)
        client.on_request()(lambda request: "from the client")
        server.on_request("probe")(lambda request: None)

        @server.on_request("outer")
        def outer(request):
            self.hang(request)
            return server.request(request.sender, "", timeout=SECONDS)

        response = self.pool.submit(client.request, "server", "outer", timeout=SECONDS)
        wait_until(lambda: self.begun)
        stopping = self.pool.submit(server.stop)
        with self.assertRaises(selkie.Error):
            while True:  # until the server has begun to stop
                client.request(address_of(server), "probe", timeout=SECONDS)
        self.may_end.set()
        self.assertEqual((response.result(), stopping.result(SECONDS / 2)), (b"from the client", True))

    def hang_beyond_a_deadline(self, cluster):
        """On a busy machine, a request can expire before its handler starts, and then gets no handler."""

        def has_begun():
            self.assertRaises(TimeoutError, cluster.request_owner, "key", "", timeout=0.5)
            return self.begun

        cluster.on_request()(self.hang)
        wait_until(has_begun)

    def test_stopping_waits_for_a_handler_whose_request_has_expired(self):
        cluster = self.start(leave_timeout=2 * SECONDS)
        self.hang_beyond_a_deadline(cluster)
        cluster.query("after the cancellation", timeout=SECONDS)  # the notifications are read in order
        stopping = self.pool.submit(cluster.stop)
        with self.assertRaises(concurrent.futures.TimeoutError):
            stopping.result(0.5)
        self.may_end.set()
        self.assertTrue(stopping.result(SECONDS / 2))

    def test_stopping_reports_that_such_a_handler_has_not_finished(self):
        cluster = self.start(leave_timeout=0.5)
        self.hang_beyond_a_deadline(cluster)
        cluster.query("after the cancellation", timeout=SECONDS)
        self.assertFalse(cluster.stop())

    @mock.patch("selkie._blocking.HANDLER_THREADS_MAX", 1)
    def test_the_next_owner_gets_the_work_that_hangs_or_waits_for_a_thread_at_the_stop(self):
        threads = set(threading.enumerate())
        (client, server), messages = self.start_two(leave_timeout=0.5), []
        client.on_request()(lambda request: f"{request.redeliveries}")
        client.on_message()(messages.append)
        server.on_request()(lambda request: (self.hang(request), server.owns("key")))  # fails after the stop
        server.on_message(concurrent=True)(self.hang)
        key = key_of(server, client)
        response = self.pool.submit(client.request_owner, key, "hangs", timeout=SECONDS)
        wait_until(lambda: self.begun)
        client.send_to_owner(key, "hangs too")
        wait_until(lambda: len(self.begun) == 2)
        client.send_to_owner(key, "waits")
        client.query("after the message", timeout=SECONDS)
        self.assertFalse(server.stop())
        self.assertEqual(response.result(), b"1")
        wait_until(lambda: len(messages) == 2)
        client.stop()
        with mock.patch("logging.Logger.handle") as log:
            self.may_end.set()
            wait_until(lambda: all(t in threads or t.name != "selkie-handler" for t in threading.enumerate()))
        self.assertEqual((self.begun, log.call_args_list), (["hangs", "hangs too"], []))

    def test_a_message_that_is_lost_at_the_stop_reaches_its_handler(self):
        (client, server), lost = self.start_two(leave_timeout=SECONDS), []
        server.on(selkie.Lost)(lost.append)

        @client.on_message()
        def reject_late(message):
            wait_until(lambda: server.state == selkie.State.LEAVING)
            message.reject()

        server.send(address_of(client), "")
        self.assertFalse(server.stop())
        wait_until(lambda: lost)

    def test_stopping_ends_an_open_request(self):
        client, server = self.start_two(leave_timeout=0.4)
        client.on_request()(self.hang)
        response = self.pool.submit(server.request, address_of(client), "", timeout=SECONDS)
        wait_until(lambda: self.begun)
        server.stop()
        self.assertIs(response.exception(SECONDS / 2).code, selkie.ErrorCode.LEAVING)
        self.assertRaises(RuntimeError, server.request, address_of(client), "after the end")


PROLOGUE = """
import asyncio, atexit, signal, sys, time, selkie
options = dict(seeds=sys.argv[1], bind="127.0.0.1:0", name=sys.argv[2], join_timeout=60)

def block():  # Python misses a signal that arrives just before a sleep begins, until that sleep ends
    while True:
        time.sleep(0.1)
"""
README = """
async def main():
    async with selkie.Cluster(**options) as cluster:
        print(flush=True)
        async for notification in cluster:
            pass
asyncio.run(main())
"""
# An exception from a plain handler can interrupt asyncio's own code, which then never wakes the main task.
OWN_HANDLER = "asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, sys.exit, 7)"
ENDS = {  # the program, whether it gets SIGTERM, and its exit status
    "blocking-exit": ("selkie.BlockingCluster(**options).start(); print()", False, 0),
    "blocking-sigterm": ("selkie.BlockingCluster(**options).start(); print(flush=True); block()", True, -15),
    "async-sigterm": (README, True, -15),
    "async-blocked": (README.replace("pass", "block()").replace("s) as", "s, leave_timeout=1) as"), True, -15),
    "async-exit": ("asyncio.run(selkie.Cluster(**options).start()); print()", False, 0),
    "async-open-loop": ("asyncio.new_event_loop().run_until_complete(selkie.Cluster(**options).start())", False, 0),
    "async-atexit": (
        "loop, cluster = asyncio.new_event_loop(), selkie.Cluster(**options); print()\n"
        "loop.run_until_complete(cluster.__aenter__())\n"
        "atexit.register(lambda: loop.run_until_complete(cluster.__aexit__()))",
        False,
        0,
    ),
    "call-that-hangs": (
        "selkie._handle.CALL_GRACE_SECONDS = 0.1\n"
        "cluster = selkie.BlockingCluster(**options); cluster.start(); print(flush=True)\n"
        "signal.signal(signal.SIGUSR1, lambda *_: sys.exit(7 if cluster.stop() else 1))\n"
        "cluster._handle.call(lambda _: signal.raise_signal(signal.SIGUSR1))",
        False,
        7,
    ),
    "handler-in-request": (
        "cluster = selkie.BlockingCluster(**options, leave_timeout=1); cluster.start(); print(flush=True)\n"
        "signal.signal(signal.SIGUSR1, lambda *_: (cluster.stop(), sys.exit(7)))\n"
        "cluster.on_request()(lambda _: 'yes')\n"
        "run = cluster._handle.run\n"
        "cluster._handle.run = lambda *call: (run(*call), signal.raise_signal(signal.SIGUSR1))\n"
        "cluster.request(cluster.members[0], '', timeout=60)",
        False,
        7,
    ),
    "finalizer": (
        "class Client(selkie.BlockingCluster):\n"
        "    def __del__(self):\n"
        "        try: self.kv.wait()\n"
        "        except RuntimeError: self.stop()\n"
        "client = Client(**options); client.start(); print()",
        False,
        0,
    ),
    "generator": (
        "def steps():\n"
        "    with selkie.BlockingCluster(**options): yield\n"
        "generator = steps(); next(generator); print()",
        False,
        0,
    ),
    "own-handler": (README.replace("async with", OWN_HANDLER + "\n    async with"), True, 7),
}


class Processes(Case):
    def test_members_leave_however_their_process_ends(self):
        watcher, changes = self.start(), {}
        watcher.on(selkie.Change)(lambda seen: changes.setdefault(seen.member.name, set()).add(seen.change))

        def run(name):
            program, is_signalled, status = ENDS[name]
            command = [sys.executable, "-c", PROLOGUE + program, str(address_of(watcher)), name]
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
                try:
                    process.stdout.readline()
                    if is_signalled:
                        wait_until(lambda: name in changes)
                        process.terminate()
                    log = process.communicate(timeout=SECONDS)[1]
                    self.assertEqual((without_pauses(log), process.returncode), ("", status))
                finally:
                    process.kill()

        for name in ENDS:
            with self.subTest(name=name):
                run(name)
                wait_until(lambda: all(member.status in ("left", "failed") for member in watcher.members[1:]))
                self.assertEqual({member.status for member in watcher.members[1:]}, {selkie.Status.LEFT})

    def test_the_signal_handler_is_optional_and_removed_at_the_end(self):
        for is_wanted in (True, False):
            cluster = self.start(leave_on_sigterm=is_wanted)
            self.assertEqual(signal.getsignal(signal.SIGTERM) != signal.SIG_DFL, is_wanted)
            cluster.stop()
            self.assertEqual(signal.getsignal(signal.SIGTERM), signal.SIG_DFL)

    def in_child(self, cluster, pipe):
        for call in (lambda: cluster.members, lambda: cluster.owns("key"), lambda: cluster.request_owner("key", "")):
            with self.assertRaises(selkie.Error) as caught:
                call()
            self.assertIs(caught.exception.code, selkie.ErrorCode.FORKED)
        self.assertEqual(signal.getsignal(signal.SIGTERM), signal.SIG_DFL)
        with cluster:
            self.assertEqual(len(cluster.members), 1)
        pipe.send(b"!")
        pipe.recv(1)

    def test_a_child_gets_errors_and_does_not_keep_the_port(self):
        cluster = self.start()
        address, (ours, theirs) = address_of(cluster), socket.socketpair()
        child = fork()
        if child == 0:
            try:
                ours.close()
                self.in_child(cluster, theirs)
            finally:
                os._exit(0)
        theirs.close()
        self.addCleanup(os.waitpid, child, 0)
        with ours:
            self.assertEqual(ours.recv(1), b"!")
            cluster.stop()
            self.start(bind=str(address))


if __name__ == "__main__":
    main()
