"""The worker as an application sees it. The package `_engine` does its work."""
import inspect
import logging
import os
import re
import signal
import socket
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from types import FrameType
from typing import Any

from . import _checks
from ._client import Client
from ._engine.dispatcher import Dispatcher
from ._engine.handlers import Handler, Handlers
from ._engine.routes import Routes
from ._job import Data, Job

logger = logging.getLogger("kontiki")


class Worker:
    """Runs the jobs of some queues, and renews their locks meanwhile. A job can run twice, so make that harmless.

    Args:
        client: The cluster and the login.
        queues: In strict order, as `["urgent", "mail"]`, or all with weights, as `["urgent:3", "mail:1"]`.
        concurrency: The number of handlers that run at once, each on a daemon thread.
        grace: The seconds that running jobs get after a stop, before they are aborted and given back.
        on_error: Gets the errors of handlers and of requests, each with its job or None. Several threads may
            call it at once. The default writes to the logger `kontiki`.
        name: The console and the commands show it for this worker. The default is `HOST:PID`.
    """

    def __init__(
        self,
        client: Client,
        queues: str | Sequence[str],
        concurrency: int = 1,
        grace: float = 25,
        on_error: Callable[[BaseException, Job[Any] | None], object] | None = None,
        name: str | None = None,
    ) -> None:
        if on_error is not None and (not callable(on_error) or inspect.iscoroutinefunction(on_error)):
            raise TypeError("on_error must be a function that is not async.")
        self._on_error = on_error or _log_error
        self._handlers = Handlers(self._report)
        served = _checked_queues([queues] if isinstance(queues, str) else list(queues))
        self._dispatcher = Dispatcher(
            Routes(client._transport, served, _checked_name(name)),
            self._handlers,
            _checks.count("concurrency", concurrency),
            _checks.seconds("grace", grace),
        )
        self._has_run = False

    def handle(
        self, name: str, function: Callable[[Job[Data]], object], tries: int | None = None, timeout: float = 3600
    ) -> None:
        """Sets the handler for the jobs of one name. The name `"*"` gets all jobs without a handler of their own.

        Args:
            name: The name of the jobs.
            function: If it returns, the job is accepted. If it raises, the job is tried again; see also `Reject`,
                `Retry` and `Snooze`. A coroutine runs to its end in an event loop of its own.
            tries: A failure in this attempt makes the job a dead letter. The queue's tries stay the upper bound.
            timeout: After so many seconds the job is aborted, and the try has failed.
        """
        if tries is not None:
            _checks.count("tries", tries)
        self._handlers.add(name, Handler(function, tries, _checks.seconds("timeout", timeout, may_be_zero=False)))

    def run(self) -> None:
        """Works until `stop`, and outlasts outages. On the main thread, SIGTERM and SIGINT also stop it.

        It returns when the running jobs are settled, and at most `grace` plus 5 seconds after the stop.

        Raises:
            KontikiError: A queue does not exist, or the login or a right is refused. Running jobs end first.
        """
        if not self._handlers:
            raise RuntimeError("The worker has no handler. Call handle() before run().")
        if self._has_run:
            raise RuntimeError("A worker runs only once. Make a new Worker.")
        self._has_run = True
        with _on_signals(self.stop):
            self._dispatcher.run()

    def stop(self) -> None:
        """Starts no further job, and returns at once. Any thread, handler or signal handler may call it."""
        self._dispatcher.stop()

    def _report(self, error: BaseException, job: Job[Any] | None) -> None:
        try:
            self._on_error(error, job)
        except BaseException:
            logger.exception("on_error has failed")


def _log_error(error: BaseException, job: Job[Any] | None) -> None:
    if job is None:
        logger.warning("%s", error)
    else:
        logger.error("The job %r of the queue %r has failed in try %d", job.id, job.queue, job.attempt, exc_info=error)


def _checked_name(name: str | None) -> str:
    if name is None:  # the names of pods differ at their ends
        return re.sub(r"[^A-Za-z0-9_:-]", "-", f"{socket.gethostname().partition('.')[0]}:{os.getpid()}")[-40:]
    if not re.fullmatch(r"[A-Za-z0-9._:@-]{1,40}", _checks.text("name", name)):
        raise ValueError(f"The name of a worker has 1 to 40 letters, digits and characters of ._-:@, unlike {name!r}.")
    return name


def _checked_queues(queues: list[str]) -> list[str]:
    for queue in queues:
        _checks.text("The name of a queue", queue)
    names = {_checks.queue_name(re.sub(r":[1-9][0-9]*\Z", "", queue)) for queue in queues}
    if not queues or len(names) < len(queues):
        raise ValueError("Name at least one queue, and each queue once.")
    if len({":" in queue for queue in queues}) > 1:
        raise ValueError('Give a weight to all queues or to none, as in ["urgent:3", "mail:1"].')
    return queues


@contextmanager
def _on_signals(stop: Callable[[], None]) -> Iterator[None]:
    """Calls `stop` at SIGTERM and SIGINT, and then the application's own handler."""
    is_main = threading.current_thread() is threading.main_thread()
    numbers = (signal.SIGTERM, signal.SIGINT) if is_main else ()
    earlier = {int(number): signal.getsignal(number) or signal.SIG_DFL for number in numbers}
    process = os.getpid()

    def on_signal(number: int, frame: FrameType | None) -> None:
        handler = earlier[number]
        if os.getpid() != process:  # a child that a handler has forked must still end at the signal
            signal.signal(number, handler)
            signal.raise_signal(number)
            return
        stop()
        if callable(handler) and handler is not signal.default_int_handler:
            handler(number, frame)

    for number in earlier:
        signal.signal(number, on_signal)
    try:
        yield
    finally:
        for number, handler in earlier.items():
            signal.signal(number, handler)
