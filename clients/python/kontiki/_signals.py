"""Stops the workers of the main thread at SIGTERM and SIGINT."""
import os
import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

from ._engine.journal import logger
from ._engine.stop import Stop
from ._time import clock

NUMBERS = signal.SIGTERM, signal.SIGINT
DEFAULTS = signal.SIG_DFL, signal.default_int_handler
EXIT_SECONDS = 5
NOTICE_SECONDS = 1  # a process that ends sooner needs no explanation


class Listener:
    """The handler of one signal for all running workers. It also calls the application's own handler."""

    def __init__(self, number: int) -> None:
        self.stops: list[Stop] = []
        self.earlier = signal.getsignal(number) or signal.SIG_DFL
        self.process = os.getpid()

    def __call__(self, number: int, frame: FrameType | None) -> None:
        if os.getpid() != self.process:  # a child that a handler has forked must still end at the signal
            signal.signal(number, self.earlier)
            signal.raise_signal(number)
            return
        for stop in self.stops:
            stop.on_signal(number)
        if callable(self.earlier) and self.earlier not in DEFAULTS:
            self.earlier(number, frame)


@contextmanager
def stopping(stop: Stop, *, blocks_main: bool) -> Iterator[None]:
    is_main = threading.current_thread() is threading.main_thread()
    listeners = {int(number): _listen(number, stop) for number in NUMBERS if is_main}
    try:
        yield
    finally:
        for number, listener in listeners.items():
            listener.stops.remove(stop)
            if not listener.stops and _handler_of(number) is listener:
                signal.signal(number, listener.earlier)
        if stop.signal is not None and listeners[stop.signal].earlier in DEFAULTS:
            arguments = stop.signal, stop.grace_ends_at, blocks_main
            threading.Thread(target=_end_program, args=arguments, name="kontiki-exit", daemon=True).start()


def _handler_of(number: int) -> object:
    return signal.getsignal(number)


def _listen(number: int, stop: Stop) -> Listener:
    found = _handler_of(number)
    listener = found if isinstance(found, Listener) and found.process == os.getpid() else Listener(number)
    listener.stops.append(stop)
    signal.signal(number, listener)
    return listener


def _end_program(number: int, grace_ends_at: float, blocks_main: bool) -> None:
    """Without the worker, the signal would have ended the program's other threads and tasks."""
    if blocks_main:
        threading.main_thread().join()  # the code after run()
    ends_at = max(grace_ends_at, clock()) + EXIT_SECONDS
    time.sleep(NOTICE_SECONDS)
    if _handler_of(number) in DEFAULTS:
        hint = " Press Ctrl-C to end it now." if _handler_of(signal.SIGINT) in DEFAULTS else ""
        logger.warning("The process still runs, because a server, a thread or other work is active. "
                       "It ends in %.0f s.%s", max(ends_at - clock(), 0), hint)
    while clock() < ends_at:
        time.sleep(0.1)
    if _handler_of(number) in DEFAULTS:
        os.kill(os.getpid(), number)
