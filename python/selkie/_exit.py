"""Makes running members leave when the process exits or gets SIGTERM, so that others do not report them as failed."""

from __future__ import annotations

import _thread
import atexit
import os
import signal
import threading
import time

from selkie._session import Session

sessions: dict[Session, bool] = {}  # of the running members, with whether they leave on SIGTERM
terminating = False


def is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def register(session: Session, leaves_on_sigterm: bool) -> None:
    """A program that has its own signal handler keeps it."""
    sessions[session] = leaves_on_sigterm
    if leaves_on_sigterm and is_main_thread() and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
        signal.signal(signal.SIGTERM, on_sigterm)


def unregister(session: Session) -> None:
    sessions.pop(session, None)
    if not any(list(sessions.values())):
        restore_sigterm()


def restore_sigterm() -> None:
    if is_main_thread() and signal.getsignal(signal.SIGTERM) is on_sigterm:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def on_sigterm(number: int, frame: object) -> None:
    global terminating
    if signal.getsignal(signal.SIGTERM) is on_sigterm:  # otherwise a later handler of the program has called this one
        terminating = True
        restore_sigterm()  # a second signal ends the process at once
        # This thread may be the event loop's, which has to run meanwhile. `threading` takes locks that it may hold.
        _thread.start_new_thread(leave_and_terminate, ())


def leave_and_terminate() -> None:
    try:
        for session, leaves in list(sessions.items()):
            if leaves:
                session.leave_from_another_thread()
    finally:
        os.kill(os.getpid(), signal.SIGTERM)
        os._exit(128 + signal.SIGTERM)  # the first process of a container is immune to its own signal


@atexit.register
def leave_at_exit() -> None:
    while terminating:
        time.sleep(1)
    for session in list(sessions):
        if session.loop.is_running():
            session.leave_from_another_thread()
        else:
            session.close()


def forget_in_child() -> None:
    global terminating
    terminating = False
    sessions.clear()
    restore_sigterm()


os.register_at_fork(after_in_child=forget_in_child)
