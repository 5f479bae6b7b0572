"""The worker as an application sees it. The package `_engine` does its work."""
import asyncio
import inspect
import os
import re
import socket
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import nullcontext
from typing import Any, Literal, overload

from . import _checks, _signals
from ._client import Client
from ._engine.child_main import is_child, note_stop
from ._engine.children import ProcessOptions
from ._engine.dispatcher import Dispatcher, Options
from ._engine.handlers import Backoff, Handler, Handlers
from ._engine.journal import Journal
from ._engine.routes import Routes
from ._engine.stop import Stop
from ._engine.unknown_names import default_wait
from ._job import Data, Job
from ._time import Duration
from ._topic import Subscription


class Worker:
    """Runs the jobs of some queues, and renews their locks meanwhile. A job can run twice, so make that harmless.

    Args:
        client: The cluster and the login.
        queues: In strict order, as `["urgent", "mail"]`, or all with weights, as `["urgent:3", "mail:1"]`.
            One subscription may stand in their place.
        concurrency: The number of handlers that run at once, each on a daemon thread.
        grace: The seconds that running jobs get after a stop, before they are aborted and given back.
        on_error: Gets the errors of handlers and of requests, each with its job or None. Several threads may
            call it at once. The default writes to the logger `kontiki`.
        name: The console and the commands show it for this worker. The default is `HOST:PID`.
        processes: Runs the handlers in so many child processes, one job in each, in place of `concurrency`.
        max_jobs: A child is replaced after so many jobs.
        max_memory: A child is replaced if it has more resident bytes after a job.
        start_method: `fork`, `spawn` or `forkserver`. The default is that of `multiprocessing`.
        signals: False leaves SIGTERM and SIGINT to the application.
        unknown_name_wait: For so many seconds, the jobs of a name without a handler wait for another worker, and then
            they fail. By default they wait without a limit in a queue, and for 900 seconds in a subscription.
        prefetch: The worker locks so many jobs beyond its slots. A stop gives them back, and a crash costs them a try.
            By default it holds about 20 ms of quick jobs, and no slow ones. 0 turns that off.
        burst: The worker stops once it has no job, and none has come for 2 seconds, or for 4 while followers wait.
    """

    def __init__(
        self,
        client: Client,
        queues: str | Subscription | Sequence[str] | Sequence[Subscription],
        concurrency: int = 1,
        grace: Duration = 25,
        on_error: Callable[[BaseException, Job[Any] | None], object] | None = None,
        name: str | None = None,
        *,
        processes: int | None = None,
        max_jobs: int | None = None,
        max_memory: int | None = None,
        start_method: str | None = None,
        signals: bool = True,
        unknown_name_wait: Duration | None = None,
        burst: bool = False,
        prefetch: int | None = None,
    ) -> None:
        if on_error is not None and (not callable(on_error) or inspect.iscoroutinefunction(on_error)):
            raise TypeError("on_error must be a function that is not async.")
        for option, value in (("signals", signals), ("burst", burst)):
            if not isinstance(value, bool):
                raise TypeError(f"{option} must be True or False, not {value!r}.")
        if processes is None and (max_jobs, max_memory, start_method) != (None, None, None):
            raise ValueError("max_jobs, max_memory and start_method need processes.")
        if processes is not None and concurrency not in (1, processes):
            raise ValueError("Each process runs one job at a time. Give either processes or concurrency.")
        children = None if processes is None else ProcessOptions(processes, max_jobs, max_memory, start_method)
        name = _checked_name(name)
        self._routes = _routes_of(client, [queues] if isinstance(queues, (str, Subscription)) else list(queues), name)
        wait = (default_wait(self._routes.group is not None) if unknown_name_wait is None
                else _checks.seconds("unknown_name_wait", unknown_name_wait))
        self._options = Options(processes or _checks.count("concurrency", concurrency), wait, children, burst,
                                None if prefetch is None else _checks.count("prefetch", prefetch, least=0))
        self._journal = Journal(name, on_error)
        self._handlers = Handlers(client._extensions)
        self._stop = Stop(_checks.seconds("grace", grace))
        self._routes.link.stop = self._stop
        self._has_signals = signals
        self._has_run = False

    @property
    def concurrency(self) -> int:
        """The number of slots, and so of `processes`. Any thread may set it. A lower number aborts no job."""
        return self._options.concurrency

    @concurrency.setter
    def concurrency(self, count: int) -> None:
        if self._options.processes and is_child():
            raise RuntimeError("A child process cannot change the concurrency. Set it in the parent.")
        self._options.concurrency = _checks.count("concurrency", count)

    def handle(self, name: str, function: Callable[[Job[Data]], object], tries: int | None = None,
               timeout: Duration = 3600, *, backoff: Backoff = None) -> None:
        """Sets the handler for the jobs of one name. The name `"*"` gets all jobs without a handler of their own.

        Args:
            name: The name of the jobs.
            function: If it returns, the job is accepted. If it raises, the job is tried again; see also `Reject`,
                `Retry` and `Snooze`. Coroutines share one event loop, and an abort cancels them.
            tries: A failure in this attempt makes the job a dead letter. It may exceed the queue's, unless that is 1.
            timeout: After so many seconds the job is aborted, and the try has failed.
            backoff: The wait after a failure, or a function of the job and its exception that returns the wait.
                None means the queue's back-off.
        """
        if self._has_run and self._options.processes:
            raise RuntimeError("The child processes have started. Call handle() before run().")
        self._handlers.add(name, Handler(function, tries, timeout, backoff))

    @overload
    def on(self, event: Literal["completed"], listener: Callable[[Job[Any]], object]) -> None:
        ...

    @overload
    def on(self, event: Literal["failed"], listener: Callable[[Job[Any], BaseException, bool], object]) -> None:
        ...

    def on(self, event: str, listener: Callable[..., object]) -> None:
        """Adds a listener for the end of each try. It runs in this process, and several threads may call it at once.

        Args:
            event: `completed` gives the job. `failed` gives the job, the error, and whether the job is now dead.
            listener: Its own error is logged, and changes nothing.
        """
        if event not in self._journal.listeners:
            raise ValueError(f"A worker has the events 'completed' and 'failed', and not {event!r}.")
        if not callable(listener) or inspect.iscoroutinefunction(listener):
            raise TypeError("A listener must be a function that is not async.")
        self._journal.listeners[event].append(listener)

    def run(self) -> None:
        """Works until `stop`, and outlasts outages. On the main thread, SIGTERM and SIGINT also stop it.

        It returns when the running jobs are settled, and at most `grace` plus 5 seconds after the stop.

        Raises:
            KontikiError: A queue does not exist, or the login or a right is refused. Running jobs end first.
            WorkerStuck: All slots have handlers that run on after their timeouts. Let the process end.
        """
        dispatcher = self._prepare(None)
        with _signals.stopping(self._stop, blocks_main=True) if self._has_signals else nullcontext():
            dispatcher.run()

    async def run_async(self) -> None:
        """Like `run`, with the coroutines on the caller's event loop.

        A cancellation stops the worker, and waits for the running jobs. A second one ends their grace.
        """
        dispatcher = self._prepare(asyncio.get_running_loop())
        outcome: Future[None] = Future()

        def work() -> None:
            try:
                dispatcher.run()
            except BaseException as error:
                outcome.set_exception(error)
            else:
                outcome.set_result(None)

        ended = asyncio.wrap_future(outcome)
        with _signals.stopping(self._stop, blocks_main=False) if self._has_signals else nullcontext():
            threading.Thread(target=work, name="kontiki-worker", daemon=True).start()
            try:
                await asyncio.shield(ended)
            except asyncio.CancelledError:
                self._stop.begin()
                try:
                    await asyncio.shield(ended)
                except asyncio.CancelledError:
                    self._stop.end_grace()
                    await asyncio.shield(ended)
                raise

    def stop(self) -> None:
        """Starts no further job, and returns at once. Any thread, handler or signal handler may call it."""
        self._stop.begin()
        note_stop()

    def _prepare(self, event_loop: asyncio.AbstractEventLoop | None) -> Dispatcher:
        if not self._handlers:
            raise RuntimeError("The worker has no handler. Call handle() before run().")
        if self._has_run:
            raise RuntimeError("A worker runs only once. Make a new Worker.")
        self._has_run = True
        # Its queues and locks are made only now, because gevent may have replaced their classes since the import.
        return Dispatcher(self._routes, self._handlers, self._journal, self._stop, self._options, event_loop)


def _routes_of(client: Client, sources: list[Any], worker: str) -> Routes:
    if not any(isinstance(source, Subscription) for source in sources):
        return Routes(client._transport, _checked_queues(sources), worker)
    if len(sources) > 1:
        raise ValueError("A subscription needs a worker of its own. A process can run several workers.")
    if sources[0]._transport.prefix != client._transport.prefix:
        raise ValueError("The subscription is of a client with another prefix than the worker's.")
    return Routes(client._transport, [sources[0].topic.name], worker, sources[0]._group)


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
