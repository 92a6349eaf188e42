"""Virtual time for unmodified programs with a libuv loop, through virtual_clock.c.

Time passes only when the test says so, and only while all loops are idle. So a busy machine causes no timeout and no
pause. Programs answer requests at any time, unless the answer needs a timer.
"""

import os
import pathlib
import select
import socket
import struct
import subprocess
import tempfile
import threading
import time

NS = 10**9
HOUR = 3600
DAY = 24 * HOUR
TICK_NS = NS // 10  # timers that are due within one tick share a turn
LONGEST_JUMP = 20 * DAY  # libuv keeps the length of a wait in an int of milliseconds
TURN_TIMEOUT = 120  # real seconds


class Process:
    def __init__(self, listener, watched):
        self.listener, self.watched = listener, watched
        self.connection = listener.accept()[0]
        self.connection.settimeout(TURN_TIMEOUT)
        self.pid = struct.unpack("3i", self.connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
        self.loop, self.deadline_ns = None, 0

    def start_turn(self, uptime_ns, boot_date_ns):
        try:
            self.connection.send(struct.pack("qq", uptime_ns, boot_date_ns))
        except ConnectionError:
            pass  # finish_turn sees that too

    def finish_turn(self):
        """Returns false if the process has ended."""
        try:
            message, descriptors, _, _ = socket.recv_fds(self.connection, 8, 1)
        except ConnectionError:
            return False
        if descriptors:
            self.loop = descriptors[0]
            self.watched.register(self.loop, select.EPOLLIN)
        if message:
            (self.deadline_ns,) = struct.unpack("q", message)
        return bool(message)

    def close(self):
        self.connection.close()
        if self.loop is not None:
            self.watched.unregister(self.loop)
            os.close(self.loop)


class Clock:
    """The time of several machines. All have the same uptime, and each has a wall clock that can be wrong."""

    def __init__(self, uptime=1000, date=None):
        self.uptime_ns = int(uptime * NS)
        self.boot_date_ns = int((date or time.time()) * NS) - self.uptime_ns
        self.listeners, self.errors_ns, self.processes = {}, {}, []
        self.lock, self.is_open = threading.Lock(), True

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory(prefix="selkie-clock-")
        self.library = f"{self.folder.name}/virtual_clock.so"
        source = pathlib.Path(__file__).with_name("virtual_clock.c")
        subprocess.run([os.environ.get("SELKIE_CC", "cc"), "-shared", "-fPIC", "-o", self.library, source], check=True)
        self.watched = select.epoll()
        self.thread = threading.Thread(target=self.serve_requests)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_open = False
        self.thread.join()
        for each in (*self.processes, *self.listeners.values(), self.watched):
            each.close()
        self.folder.cleanup()

    # ---- For tests ----

    @property
    def uptime(self):
        return self.uptime_ns / NS

    @property
    def date(self):
        """Seconds since 1970."""
        return (self.boot_date_ns + self.uptime_ns) / NS

    def environment(self, machine):
        """For a program on the machine with this name."""
        path = f"{self.folder.name}/{machine}"
        with self.lock:
            if machine not in self.listeners:
                listener = self.listeners[machine] = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
                listener.bind(path)
                listener.listen()
                self.watched.register(listener, select.EPOLLIN)
        return {"LD_PRELOAD": self.library, "VIRTUAL_CLOCK": path}

    def has_process(self, pid):
        with self.lock:
            return any(process.pid == pid for process in self.processes)

    def set_error(self, machine, seconds):
        self.environment(machine)
        self.errors_ns[self.listeners[machine]] = int(seconds * NS)

    def run(self, seconds):
        """Every timer fires, at most one tick late."""
        end_ns = self.uptime_ns + int(seconds * NS)
        with self.lock:
            self.run_until_idle()
            while self.uptime_ns < end_ns:
                deadline_ns = min((process.deadline_ns for process in self.processes), default=end_ns)
                self.uptime_ns = min(deadline_ns + -deadline_ns % TICK_NS, end_ns)
                self.run_until_idle()

    def jump(self, seconds):
        """As if all machines slept. That costs nothing, but the programs see a pause."""
        while seconds > 0:
            with self.lock:
                self.uptime_ns += int(min(seconds, LONGEST_JUMP) * NS)
                self.run_until_idle()
            seconds -= LONGEST_JUMP

    # ---- Turns ----

    def find_due(self):
        readable = {descriptor for descriptor, _ in self.watched.poll(0)}
        for listener in self.listeners.values():
            if listener.fileno() in readable:
                self.processes.append(Process(listener, self.watched))
        return [one for one in self.processes if one.deadline_ns <= self.uptime_ns or one.loop in readable]

    def run_until_idle(self):
        while due := self.find_due():
            for process in due:
                process.start_turn(self.uptime_ns, self.boot_date_ns + self.errors_ns.get(process.listener, 0))
            for process in due:
                if not process.finish_turn():
                    process.close()
                    self.processes.remove(process)

    def serve_requests(self):
        while self.is_open:
            if self.watched.poll(0.1):
                with self.lock:
                    self.run_until_idle()
