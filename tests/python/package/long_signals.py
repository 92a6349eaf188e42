"""A signal can come at any step of a call. Its handler may stop the member, or raise KeyboardInterrupt."""

import concurrent.futures
import contextlib
import io
import itertools
import logging
import signal
import sys
import threading
import unittest
from unittest import mock

import selkie
from _cases import SECONDS, main, wait_until
from _loopback import free_address

FILES_THAT_WAIT = ("_blocking.py", "_loop_thread.py", "_pending.py", "_waiter.py")
FILES_WITH_LOCKS = ("threading.py", "futures/_base.py")


def interrupt(call, step, handler, files):
    """Runs `handler` as Python runs a signal handler, before a step of `call`. The steps are the lines in `files`,
    and in Handle.invoke each opcode. Returns whether the call has got as far as that step."""
    steps = 0

    def trace(frame, event, _):
        nonlocal steps
        if not frame.f_code.co_filename.endswith(files):
            return None
        frame.f_trace_opcodes = frame.f_code is selkie._handle.Handle.invoke.__code__
        if event == ("opcode" if frame.f_trace_opcodes else "line"):
            steps += 1
            if steps == step:
                try:
                    handler()
                except Exception as error:  # only the call may fail
                    raise AssertionError(f"the handler failed at {frame}") from error
        return trace

    with contextlib.suppress(KeyboardInterrupt, selkie._handle.NotRunning, selkie.Error):
        sys.settrace(trace)
        try:
            call()
        finally:
            sys.settrace(None)
    return steps >= step


def press_ctrl_c():
    raise KeyboardInterrupt


class Case(unittest.TestCase):
    """The member has a fixed address, so it starts only if the last stop has freed the port."""

    def setUp(self):
        self.cluster = selkie.BlockingCluster(bind=free_address(), kv=True, kv_standalone=True)
        self.cluster.on_request()(lambda request: "yes")
        self.addCleanup(self.cluster.stop)

    def restart(self):
        self.cluster.stop()
        self.cluster.start()

    def at_each_step(self, call, handler, files):
        for step in itertools.count(1):
            self.restart()
            if not interrupt(call, step, handler, files):
                break
        self.assertGreater(step, 5, "the call was not traced")
        self.restart()
        self.assertEqual(self.cluster.request_owner("key", "", timeout=SECONDS), b"yes")


class Port(Case):
    def test_a_signal_handler_can_restart_the_member_at_any_step_of_a_call(self):
        self.at_each_step(lambda: self.cluster.state, self.restart, "_handle.py")

    def test_stopping_frees_the_port_after_an_interrupted_call(self):
        self.at_each_step(lambda: self.cluster.state, press_ctrl_c, "_handle.py")

    def test_stopping_frees_the_port_while_other_threads_keep_calling(self):
        def poll():
            begun.wait(SECONDS)
            while not is_done:
                self.cluster.state

        begun, is_done = threading.Barrier(33), False
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(0.0001)  # the threads would otherwise keep the event loop waiting for seconds
        for limit in "selkie._handle.CALL_GRACE_SECONDS", "selkie._loop_thread.BLOCKED_SECONDS":
            patch = mock.patch(limit, SECONDS)  # on a busy machine, 32 threads that spin can starve any other
            patch.start()
            self.addCleanup(patch.stop)
        self.cluster.start()
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            polls = [pool.submit(poll) for _ in range(32)]
            try:
                begun.wait(SECONDS)
                self.cluster.stop()
            finally:
                is_done = True
        self.assertEqual([poll.exception() for poll in polls], [None] * 32)
        self.cluster.start()


class Waiting(Case):
    def calls(self):
        return {
            "request": lambda: self.cluster.request_owner("key", "", timeout=SECONDS),
            "kv.wait": lambda: self.cluster.kv.wait(timeout=SECONDS),  # like all other calls on the event loop
            "stop": self.cluster.stop,
        }

    def test_a_signal_handler_can_stop_the_member_at_any_line_of_a_call(self):
        for name, call in self.calls().items():
            with self.subTest(name):
                self.at_each_step(call, self.cluster.stop, FILES_THAT_WAIT + FILES_WITH_LOCKS)

    def test_the_member_can_start_again_after_ctrl_c_at_any_line_of_a_call(self):
        for name, call in self.calls().items():
            with self.subTest(name):
                self.at_each_step(call, press_ctrl_c, FILES_THAT_WAIT)

    def test_a_signal_handler_that_has_interrupted_logging_can_stop_the_member(self):
        log, handler = logging.getLogger("selkie"), logging.StreamHandler(io.StringIO())
        self.addCleanup(log.setLevel, log.level)
        self.addCleanup(log.removeHandler, handler)
        log.setLevel(logging.DEBUG)
        is_logging = threading.Event()
        handler.addFilter(lambda _: is_logging.set() is None)  # it runs before the handler takes its lock
        self.cluster.start()
        with mock.patch("selkie._loop_thread.BLOCKED_SECONDS", 0.2), handler.lock:
            log.addHandler(handler)
            self.cluster.send_event("logged")
            self.assertTrue(is_logging.wait(SECONDS))
            self.assertFalse(self.cluster.stop())
        wait_until(lambda: not self.cluster._is_running)  # without a second call
        self.restart()

    def test_ctrl_c_while_the_thread_starts_ends_that_thread(self):
        def start_and_interrupt(thread):
            start(thread)
            threads.append(thread)
            raise KeyboardInterrupt

        start, threads = threading.Thread.start, []
        with mock.patch("threading.Thread.start", start_and_interrupt):
            self.assertRaises(KeyboardInterrupt, self.cluster.start)
        wait_until(lambda: not threads[0].is_alive())

    def test_ctrl_c_while_the_event_loop_starts_the_member_frees_the_port(self):
        def start_late(*arguments):
            while not is_interrupted.wait(0.1):  # Python misses a signal that comes just before a wait begins
                signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
            return selkie._handle.Handle(*arguments)

        def on_sigint(*_):
            if not is_interrupted.is_set():
                is_interrupted.set()
                raise KeyboardInterrupt

        is_interrupted = threading.Event()
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, on_sigint))
        with mock.patch("selkie._session.Handle", start_late):
            self.assertRaises(KeyboardInterrupt, self.cluster.start)
        self.assertIs(self.cluster.state, selkie.State.LEFT)
        self.cluster.start()


if __name__ == "__main__":
    main()
