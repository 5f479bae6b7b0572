"""Tasks without a framework."""
import copy
import inspect
from collections.abc import Callable, Coroutine, Iterable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from functools import update_wrapper
from typing import Any, Generic, ParamSpec, Self, TypedDict, TypeVar, Unpack, cast, overload

from .._client import Client
from .._engine.handlers import Backoff
from .._errors import KontikiError
from .._flow import Flow, Plan, Step, job_of_flow, plan_flow
from .._job import Job, current_job
from .._new_job import Added, NewJob
from .._queue import Queue
from .._steps.children import TaskJob
from .._time import Duration, Wait
from .._types import Priority, QueueRules, When
from .._worker import Worker
from .connections import check_pools, fresh_connections, has_django, own_connections
from .queues import Queues, default_urls
from .spec import TaskSpec, arguments_of, signature_of

Arguments = ParamSpec("Arguments")
Result = TypeVar("Result", covariant=True)
Value = TypeVar("Value")


class AddOptions(TypedDict, total=False):
    key: str | None
    delay: Wait | None
    unique_id: str | None
    priority: Priority | None
    headers: Mapping[str, str] | None
    id: str | None
    tries: int | None
    timeout: Duration | None
    backoff: Duration | None
    ttl: Duration | None
    batch: str | None
    after: str | None
    when: When | None
    may_be_empty: bool
    keeps_place: bool


class Task(Generic[Arguments, Result]):
    """A function of `App.task`. A direct call runs it inline."""

    def __init__(self, app: "App", function: Callable[Arguments, Result], spec: TaskSpec) -> None:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"The task {spec.name!r} is a generator, so a call would not run it. Remove its yield.")
        update_wrapper(self, function)
        self.name = spec.name
        self._app, self._function, self._spec = app, function, spec
        self._signature = signature_of(function)
        self._options: Mapping[str, object] = {"priority": spec.priority}
        if spec.cron is not None:
            self._job((), {})

    def __call__(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
        return self._function(*args, **kwargs)

    @property
    def queue(self) -> Queue:
        """For `wait`, `get`, `cancel`, `batch` and `add_many`."""
        return self._app._queues.queue(self._spec.queue)

    def using(self, *, queue: str | None = None, **options: Unpack[AddOptions]) -> Self:
        """Returns a copy that adds its jobs to this queue, and with these options of `Queue.add`."""
        if unknown := options.keys() - AddOptions.__annotations__.keys():
            raise TypeError(f"using() has no option {unknown.pop()!r}. "
                            f"Use queue, {', '.join(AddOptions.__annotations__)}.")
        task = copy.copy(self)
        task._spec = self._spec if queue is None else replace(self._spec, queue=queue)
        task._options = {**self._options, **options}
        return task

    def add(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Added:
        """Stores a job that calls the function with these arguments."""
        return self.queue.add_many([self._job(args, kwargs)])[0]

    async def add_async(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Added:
        """Like `add`, without blocking the event loop."""
        return await self.queue.add_async(**cast(Any, self._job(args, kwargs)))

    @overload
    def job(self: "Task[Arguments, Coroutine[Any, Any, Value]]", /, *args: Arguments.args,
            **kwargs: Arguments.kwargs) -> TaskJob[Value]:
        ...

    @overload
    def job(self: "Task[Arguments, Value]", /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> TaskJob[Value]:
        ...

    def job(self, /, *args: Any, **kwargs: Any) -> Any:
        """Returns such a job for `add_flow`, `add_many` or `Job.call_many`. It stores nothing."""
        return {**self._job(args, kwargs), "queue": self._spec.queue}

    @overload
    def call(self: "Task[Arguments, Coroutine[Any, Any, Value]]", step: str, /, *args: Arguments.args,
             **kwargs: Arguments.kwargs) -> Value:
        ...

    @overload
    def call(self, step: str, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
        ...

    def call(self, step: str, /, *args: Any, **kwargs: Any) -> Any:
        """Like `Job.call`: runs such a job as a child of the running one, and returns its result."""
        return self._parent().call_many(step, [self._child(args, kwargs)])[0]

    @overload
    async def call_async(self: "Task[Arguments, Coroutine[Any, Any, Value]]", step: str, /, *args: Arguments.args,
                         **kwargs: Arguments.kwargs) -> Value:
        ...

    @overload
    async def call_async(self, step: str, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
        ...

    async def call_async(self, step: str, /, *args: Any, **kwargs: Any) -> Any:
        """Like `call`, without blocking the event loop."""
        return (await self._parent().call_many_async(step, [self._child(args, kwargs)]))[0]

    def _parent(self) -> Job[Any]:
        if (job := current_job()) is None:
            raise KontikiError(f"Only a running job can call the task {self.name!r}. Elsewhere, use add().")
        return job

    def _child(self, args: Any, kwargs: Any) -> NewJob:
        return cast(NewJob, {**self._job(args, kwargs), "queue": self.queue})

    def _job(self, args: Any, kwargs: Any) -> NewJob:
        try:
            self._signature.bind(*args, **kwargs)
        except TypeError as error:
            raise TypeError(f"A job of the task {self.name!r} has wrong arguments: {error}") from None
        return cast(NewJob, {"name": self.name, "data": {"args": args, "kwargs": kwargs}, **self._options})

    def _run(self, job: Job[Any]) -> Any:
        args, kwargs = arguments_of(job)
        job._hold.declare = self._app._declare_known
        with fresh_connections(job) if self._app._cares_for_django else nullcontext():
            return self._function(*args, **kwargs)

    async def _run_async(self, job: Job[Any]) -> object:
        args, kwargs = arguments_of(job)
        job._hold.declare = self._app._declare_known
        async with own_connections(job) if self._app._cares_for_django else nullcontext():
            return await cast(Any, self._function)(*args, **kwargs)


class App:
    """The tasks of an application. `python -m kontiki worker module:app` runs them.

    Args:
        client: By default it has the addresses in `KONTIKI_URL`, or else `http://localhost:9094`.
        rules: The arguments of `Queue.ensure`, by queue.
        prefix: For the default client.
    """

    def __init__(self, client: Client | None = None, *, rules: Mapping[str, QueueRules] | None = None,
                 prefix: str = "") -> None:
        if client is not None and not isinstance(client, Client):
            raise TypeError(f"App() takes a kontiki.Client, not {type(client).__name__}.")
        if client is not None and prefix:
            raise ValueError("Give the prefix to your own Client, and not to the App.")
        self._queues = Queues(client or Client(default_urls(), prefix=prefix), rules or {})
        self._tasks: dict[str, Task[..., Any]] = {}

    @property
    def client(self) -> Client:
        """A test may set it to a `FakeClient`."""
        return self._queues.client

    @client.setter
    def client(self, client: Client) -> None:
        self._queues = Queues(client, self._queues.rules)

    @overload
    def task(self, function: Callable[Arguments, Result], /) -> Task[Arguments, Result]:
        ...

    @overload
    def task(self, /, *, name: str | None = None, queue: str = "default", priority: Priority | None = None,
             tries: int | None = None, timeout: Duration = 3600, backoff: Backoff = None, cron: str | None = None,
             zone: str | None = None,
             skip_unfinished: bool = False) -> Callable[[Callable[Arguments, Result]], Task[Arguments, Result]]:
        ...

    def task(self, function: Any = None, /, *, name: str | None = None, queue: str = "default",
             priority: Priority | None = None, **options: Any) -> Any:
        """Declares a task. Its options are those of `Queue.add`, `Worker.handle` and `Queue.schedule`."""
        def decorate(function: Callable[..., Any]) -> Task[..., Any]:
            spec = TaskSpec(_name_of(function) if name is None else name, queue, priority=priority, **options)
            if spec.name in self._tasks:
                raise ValueError(f"Two tasks have the name {spec.name!r}. Give one another name=.")
            task = self._tasks[spec.name] = Task(self, function, spec)
            return task
        return decorate if function is None else decorate(function)

    def add_flow(self, steps: Iterable[Step], on_failure: NewJob | None = None, name: str | None = None) -> Flow:
        """Like `Queue.add_flow`, for the jobs of `Task.job`. Their tasks must have the same queue."""
        plan = plan_flow(steps, on_failure, name, job_of_flow)
        return plan.flow(self._queue_of(plan).add_many(plan.jobs) if plan.jobs else [])

    async def add_flow_async(self, steps: Iterable[Step], on_failure: NewJob | None = None,
                             name: str | None = None) -> Flow:
        """Like `add_flow`, without blocking the event loop."""
        plan = plan_flow(steps, on_failure, name, job_of_flow)
        return plan.flow(await self._queue_of(plan).add_many_async(plan.jobs) if plan.jobs else [])

    def declare(self, queues: Sequence[str] | None = None) -> None:
        """Declares these queues and their schedules, by default all. The worker command calls it."""
        for name in queues or self._queue_names():
            self._queues.prepare(name, [task._spec for task in self._tasks.values()])

    def worker(self, queues: Sequence[str] | None = None, **options: Any) -> Worker:
        """Returns a `Worker` with all tasks, and with these options. By default all queues have the same weight."""
        if not self._tasks:
            raise ValueError("The app has no task. Import the modules of its tasks.")
        if self._cares_for_django:
            check_pools()
        worker = Worker(self.client, queues or [f"{name}:1" for name in self._queue_names()], **options)
        for task in self._tasks.values():
            is_async = inspect.iscoroutinefunction(task._function)
            self._queues.handle(worker, task._spec, task._run_async if is_async else task._run)
        return worker

    @property
    def _cares_for_django(self) -> bool:
        """A FakeClient runs tasks within the transaction of a test, whose connection must stay."""
        return has_django() and self.client._transport.has_rules

    def _queue_of(self, plan: Plan) -> Queue:
        if (name := next((job["queue"] for job in plan.jobs if "queue" in job), None)) is None:
            raise TypeError("No job of the flow names a queue. Make the jobs with task.job(...).")
        return self._queues.queue(name)

    def _declare_known(self, name: str) -> None:
        if not self._queues.is_declared(name) and name in self._queue_names():
            self._queues.declare(name)

    def _queue_names(self) -> list[str]:
        return sorted({task._spec.queue for task in self._tasks.values()} | set(self._queues.rules))

    def __reduce__(self) -> str:
        raise TypeError("An App cannot be pickled. For child processes, use `python -m kontiki worker module:app`")


def _name_of(function: Callable[..., Any]) -> str:
    """A module that runs as a script gives its tasks the names that a worker's import gives them."""
    module = function.__module__
    if module == "__main__" and (main := inspect.getmodule(function)):
        module = main.__spec__.name if main.__spec__ else inspect.getmodulename(getattr(main, "__file__", "")) or module
    return f"{module}.{function.__qualname__}"
