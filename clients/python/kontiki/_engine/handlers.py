"""The application's functions."""
import inspect
import os
import sys
import traceback
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any

from .. import _checks
from .._hooks import Extensions, surrounded
from .._job import Job, Retry, rejects, running_job
from .._limits import Limits
from .._time import Duration, Wait
from .journal import logger
from .verdict import Verdict, failure

Backoff = Duration | Callable[[Job[Any], BaseException], Wait | None] | None
# A spawned child calls it, and needs no pickled handler. It makes the handlers, and calls its argument with them.
Rebuild = Callable[[Callable[["Handlers"], None]], None]

TRIES_MAX = 1000  # the broker's bound
PREFETCH_TRIES_MIN = 3  # as for a queue


class Handler:
    def __init__(self, function: Callable[[Job[Any]], object], tries: int | None, timeout: Duration,
                 backoff: Backoff) -> None:
        self.function = function
        self.is_async = inspect.iscoroutinefunction(function)
        self.timeout = _checks.seconds("timeout", timeout, may_be_zero=False)
        self._tries = None if tries is None else _checks.count("tries", tries)
        self._backoff = backoff if backoff is None or callable(backoff) else _checks.seconds("backoff", backoff)

    @property
    def has_few_tries(self) -> bool:
        return self._tries is not None and self._tries < PREFETCH_TRIES_MIN

    def within(self, limits: Limits) -> "Handler":
        return Handler(self.function, limits.tries or self._tries, limits.timeout or self.timeout,
                       self._backoff if limits.backoff is None else limits.backoff)

    def is_last_try(self, job: Job[Any]) -> bool:
        return self._tries is not None and job.attempt >= self._tries

    def tries_beyond(self, job: Job[Any]) -> int | None:
        """Returns its own tries, if they allow the job a further one."""
        tries = min(self._tries or 0, TRIES_MAX)
        return tries if job.attempt < tries else None

    def failure(self, job: Job[Any], reason: str, error: BaseException | None = None) -> Verdict:
        """Without an error it calls no function of the application, so the loop may use it."""
        if rejects(error) or self.is_last_try(job):
            return failure(reason, is_last=True)
        return failure(reason, is_last=False, wait=error.wait if isinstance(error, Retry) else self._wait(job, error))

    def _wait(self, job: Job[Any], error: BaseException | None) -> float | None:
        if not callable(self._backoff):
            return self._backoff
        try:
            wait = None if error is None or job.is_last_try else self._backoff(job, error)
            return None if wait is None else _checks.wait("The result of backoff", wait)
        except Exception:
            logger.exception("The backoff of %r has failed. The queue's back-off applies.", job.name)
            return None


class Handlers:
    """The handlers of one worker, by name."""

    def __init__(self, extensions: Extensions) -> None:
        self.encoder, self.hooks = extensions
        self.rebuild: Rebuild | None = None
        self.has_few_tries = False  # for any handler
        self._by_name: dict[str | None, Handler] = {}

    def __len__(self) -> int:
        return len(self._by_name)

    def add(self, name: str, handler: Handler) -> None:
        if not isinstance(name, str) or not callable(handler.function):
            raise TypeError("handle() takes the name of the jobs, and then a function.")
        if inspect.isgeneratorfunction(handler.function) or inspect.isasyncgenfunction(handler.function):
            raise TypeError(f"The handler of {name!r} is a generator, so a call would not run it. Remove its yield.")
        if name in self._by_name:
            raise ValueError(f"The name {name!r} has a handler already.")
        self._by_name[name] = handler
        self.has_few_tries |= handler.has_few_tries

    def __contains__(self, name: str | None) -> bool:
        return name in self._by_name or "*" in self._by_name

    def of(self, job: Job[Any]) -> Handler:
        handler = self._by_name.get(job.name) or self._by_name["*"]
        return handler if job._limits is None else handler.within(job._limits)

    def call(self, handler: Handler, job: Job[Any], finish: Callable[[Awaitable[object]], object]) -> object:
        """Returns the handler's result. `finish` waits for a result that is awaitable."""
        with self._running(job), job._hold:
            result = _call_in_this_process(handler, job)
            return finish(_awaited(job, result)) if result is not None and inspect.isawaitable(result) else result

    async def call_async(self, handler: Handler, job: Job[Any]) -> object:
        with self._running(job):
            async with job._hold:
                result = handler.function(job)
                return await result if inspect.isawaitable(result) else result

    @contextmanager
    def _running(self, job: Job[Any]) -> Iterator[None]:
        job._progress.encoder, job._hold.hooks = self.encoder, self.hooks
        if job.name is not None:
            object.__setattr__(job, "data", self.encoder.decode(job.data))
        token = running_job.set(job)
        try:
            with surrounded(hook.around_run(job) for hook in self.hooks) if self.hooks else nullcontext():
                yield
        finally:
            running_job.reset(token)


async def _awaited(job: Job[Any], result: Awaitable[object]) -> object:
    async with job._hold:
        return await result


def _call_in_this_process(handler: Handler, job: Job[Any]) -> object:
    """A process that the handler has forked ends here. It must give no verdict, and take no job."""
    process, code = os.getpid(), 0
    try:
        return handler.function(job)
    except BaseException as error:
        if os.getpid() != process:
            status = error.code if isinstance(error, SystemExit) else error
            code = status if isinstance(status, int) else int(status is not None)
            if not isinstance(status, int | None):
                traceback.print_exc()
        raise
    finally:
        if os.getpid() != process:
            try:
                sys.stdout.flush()
                sys.stderr.flush()
            finally:
                os._exit(code)
