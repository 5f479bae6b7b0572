"""The calls of a handler for steps, waits and children."""
import asyncio
import inspect
from collections.abc import Awaitable, Callable, Iterable
from typing import TYPE_CHECKING, Any, TypeVar, Unpack, cast, overload

from .._new_job import NewJob
from .._time import Wait
from .children import Callee, ChildOptions, TaskJob
from .delivery import Fields, Steps
from .errors import ChildFailed, refusal
from .flows import is_awaited
from .gate import let_tasks_begin
from .values import time_of

if TYPE_CHECKING:
    from .._job import Job
    from .._queue import Queue

Value = TypeVar("Value")
Result = TypeVar("Result")


class Stepping:
    """A part of `Job`. Each delivery runs the handler from its top, and the steps that have ended return at once.

    Names have 1 to 256 bytes, and each may be used once in a delivery. Values pass through JSON, also in the first run.
    Each call can raise `StepRefused`, `LockLost` and `Suspended`. A coroutine uses those that end with `_async`.
    """

    def step(self, name: str, function: Callable[[], Value]) -> Value:
        """Runs the function and stores its value, unless an earlier delivery has done so.

        An error that the handler catches is stored when the handler goes on to a further step or wait. The function
        runs again after any other error, and if the worker dies before the value is stored. So make a repeat harmless.
        """
        steps = self._steps
        if (saved := _begin_step(steps, name, function)) is not None:
            return cast(Value, steps.value(saved))
        steps.check_thread()
        if steps.must_stop():
            steps.unwind()
        with steps.entered(is_step=True):
            _save_caught(steps)
            with steps.running(name):
                value = function()
            if inspect.iscoroutine(value):
                value.close()
                raise refusal(f"The function of the step {name!r} is a coroutine. Use `await job.step_async(...)`.")
            return cast(Value, steps.saving(name, value)())

    @overload
    async def step_async(self, name: str, function: Callable[[], Awaitable[Value]]) -> Value:
        ...

    @overload
    async def step_async(self, name: str, function: Callable[[], Value]) -> Value:
        ...

    async def step_async(self, name: str, function: Callable[[], Any]) -> Any:
        """Like `step`. It awaits the function's value if it can. Several steps may run at once."""
        steps = self._steps
        if (saved := _begin_step(steps, name, function)) is not None:
            async with steps.turn_of(saved):
                return steps.value(saved)
        if steps.must_stop():
            await steps.unwind_async()
        with steps.entered(is_step=True):
            await _save_caught_async(steps)
            with steps.running(name):
                value = function()
                if inspect.isawaitable(value):
                    value = await value
            return await steps.gate.on_thread(steps.saving(name, value))

    def sleep(self, name: str, wait: Wait) -> None:
        """Lets the job wait without a worker, for so many seconds or until this time. The first call fixes the end."""
        if self._steps.begin("sleep", name) is None:
            self._steps.unwind(_wait("sleep", name, wait))

    async def sleep_async(self, name: str, wait: Wait) -> None:
        """Like `sleep`, without blocking the event loop."""
        if (saved := self._steps.begin("sleep", name)) is None:
            await self._steps.unwind_async(_wait("sleep", name, wait))
        async with self._steps.turn_of(saved):
            pass

    def wait_for(self, name: str, timeout: Wait | None = None) -> Any:
        """Returns the value of `Queue.signal`, also of an early one. Until then the job waits without a worker.

        Raises:
            WaitTimeout: No signal has come within `timeout`. Unless the handler catches it, the job is rejected.
        """
        if (saved := self._steps.begin("signal", name)) is None:
            self._steps.unwind(_wait("signal", name, timeout))
        return self._steps.value(saved)

    async def wait_for_async(self, name: str, timeout: Wait | None = None) -> Any:
        """Like `wait_for`, without blocking the event loop."""
        if (saved := self._steps.begin("signal", name)) is None:
            await self._steps.unwind_async(_wait("signal", name, timeout))
        async with self._steps.turn_of(saved):
            if saved["state"] == "timed_out":
                await let_tasks_begin()
            return self._steps.value(saved)

    @property
    def cursor(self) -> Any:
        """The last value of `save_cursor`, also from an earlier delivery, or None."""
        return self._steps.cursor

    def save_cursor(self, value: object) -> None:
        """Replaces `cursor`, so that a loop can continue there. If the worker stops, the handler then unwinds."""
        steps = self._steps
        steps.check_thread()
        with steps.entered():
            _save_caught(steps)
            steps.saving_cursor(value)()
        if steps.must_stop_at_cursor():
            steps.unwind()

    async def save_cursor_async(self, value: object) -> None:
        """Like `save_cursor`, without blocking the event loop."""
        steps = self._steps
        with steps.entered():
            await _save_caught_async(steps)
            await steps.gate.on_thread(steps.saving_cursor(value))
        if steps.must_stop():
            await steps.unwind_async()

    def call(self, step: str, queue: "Queue | str", name: str, data: object = None, *, timeout: Wait | None = None,
             **options: Unpack[ChildOptions]) -> Any:
        """Adds a child to any queue, and returns its result. Until then this job waits without a worker.

        Args:
            step: Names the call among the job's steps.
            queue: The child's queue, or its name.
            name: Chooses the child's handler.
            data: Any value that JSON can hold.
            timeout: The child is cancelled after so many seconds, and has failed.
            options: Those of `Queue.add`.

        Raises:
            ChildFailed: The child was not accepted. Unless the handler catches it, the job is rejected.
        """
        return self.call_many(step, [_child(queue, name, data, options)], timeout=timeout)[0]

    async def call_async(self, step: str, queue: "Queue | str", name: str, data: object = None, *,
                         timeout: Wait | None = None, **options: Unpack[ChildOptions]) -> Any:
        """Like `call`, without blocking the event loop."""
        return (await self.call_many_async(step, [_child(queue, name, data, options)], timeout=timeout))[0]

    @overload
    def call_many(self, step: str, children: Iterable[TaskJob[Result]], *, timeout: Wait | None = None) -> list[Result]:
        ...

    @overload
    def call_many(self, step: str, children: Iterable[NewJob | Callee], *, timeout: Wait | None = None) -> list[Any]:
        ...

    def call_many(self, step: str, children: Iterable[object], *, timeout: Wait | None = None) -> list[Any]:
        """Like `call` for up to 10,000 children. It returns their results in order, once all have ended.

        A child is a job of `Queue.add_many` with the field `queue`, or comes from a task's `job`.
        """
        steps = self._steps
        request = steps.calling(step, steps.begin("call", step), children, timeout)
        steps.check_thread()
        with steps.entered():
            _save_caught(steps)
            try:
                results = request()
            except ChildFailed:
                steps.let_siblings_begin()
                raise
        if results is None:
            steps.unwind(_wait("call", step))
        return results

    @overload
    async def call_many_async(self, step: str, children: Iterable[TaskJob[Result]], *,
                              timeout: Wait | None = None) -> list[Result]:
        ...

    @overload
    async def call_many_async(self, step: str, children: Iterable[NewJob | Callee], *,
                              timeout: Wait | None = None) -> list[Any]:
        ...

    async def call_many_async(self, step: str, children: Iterable[object], *, timeout: Wait | None = None) -> list[Any]:
        """Like `call_many`, without blocking the event loop."""
        steps = self._steps
        saved, was_awaited = steps.begin("call", step), is_awaited(asyncio.current_task())
        request = steps.calling(step, saved, children, timeout)
        with steps.entered():
            async with steps.turn_of(saved):
                await _save_caught_async(steps)
                try:
                    results = await steps.gate.on_thread(request)
                except ChildFailed:
                    await let_tasks_begin()
                    raise
        if results is None:
            await steps.unwind_async(_wait("call", step), was_awaited)
        return results

    @property
    def _steps(self) -> Steps:
        job = cast("Job[Any]", self)
        return job._hold.steps_of(job)


def _begin_step(steps: Steps, name: str, function: object) -> Fields | None:
    if not callable(function):
        raise refusal(f"The step {name!r} needs a function. Write `lambda: work()` in place of `work()`.")
    return steps.begin("step", name)


def _save_caught(steps: Steps) -> None:
    if save := steps.saving_caught():
        save()


async def _save_caught_async(steps: Steps) -> None:
    if save := steps.saving_caught():
        await steps.gate.on_thread(save)


def _wait(kind: str, name: str, time: Wait | None = None) -> Fields:
    if time is None and kind != "sleep":
        return {"kind": kind, "name": name}
    return {"kind": kind, "name": name, "time": time_of(name, cast(Wait, time))}


def _child(queue: object, name: str, data: object, options: ChildOptions) -> NewJob:
    return cast(NewJob, {"queue": queue, "name": name, "data": data, **options})
