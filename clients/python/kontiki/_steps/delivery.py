"""The steps of one delivery of a job."""
import asyncio
import threading
import time
from collections.abc import AsyncIterator, Callable, Iterable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, nullcontext
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, NoReturn

from .._errors import KontikiError, LockLost, WaitTimeout
from .._hooks import Hook, surrounded
from .._time import Wait
from .burst import Burst, FailedStep
from .caught import CaughtErrors
from .children import children_of, digest_of, packed, results_of
from .errors import STEP_DIFFERS, StepRefused, Suspended, in_step_terms, refusal, with_causes
from .flows import is_awaited, joins_this_thread, may_have_seen, waits_for_threads
from .gate import Gate
from .link import Link
from .turns import Turns
from .values import checked_name, text_of, time_of, value_of

if TYPE_CHECKING:
    from .._job import Job

Fields = dict[str, Any]

WAITS = "The job waits, and its handler runs again afterwards. Let this exception pass."
STOPS = "The worker stops, and another one continues the job. Let this exception pass."
THREAD_START_SECONDS = 0.02  # the threads that were started together with a wait get this time to begin their steps
SIBLING_POLLS = 20
SIBLING_POLL_SECONDS = 0.005

# The steps of the running function's job, and the name of its step.
_inside: ContextVar[tuple["Steps", str] | None] = ContextVar("kontiki step", default=None)


def _nested_in(step: str) -> StepRefused:
    return refusal(f"A thread of the step {step!r} waits or calls. Steps cannot be nested, so move that out of it.")


class Hold:
    """Each job has one. It makes its `Steps` on demand, so a job without steps pays little.

    As a context manager it surrounds the handler. Its end waits for the running steps, and raises `Suspended` or
    `LockLost` if the handler has swallowed one.
    """

    link: Link | None = None
    message: Fields = {}  # of the take
    hooks: Sequence[Hook] = ()
    # An App creates the queues of its tasks with it.
    declare: Callable[[str], None] | None = None
    # It raises if the calling thread must not save a step now.
    check: Callable[[], None] | None = None
    steps: "Steps | None" = None
    is_over = False
    # The handler itself runs on these.
    thread = 0
    task: asyncio.Task[Any] | None = None

    def steps_of(self, job: "Job[Any]") -> "Steps":
        if self.steps is None:
            if self.link is None:
                raise KontikiError("Only a job from a worker or a FakeClient has steps.")
            if not self.message.get("keeps_steps"):
                raise KontikiError("This job cannot have steps. They need a queue, not a subscription, and brokers "
                                   "that have all finished their upgrade to 0.8.")
            vars(self).setdefault("steps", Steps(job, self.link))  # of two threads, the first one wins
        assert self.steps is not None
        return self.steps

    def __enter__(self) -> None:
        self.thread = threading.get_ident()

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if self._end() and self.steps is not None:
            has_unwound = self.steps.gate.is_closed
            self.steps.gate.close()
            self.steps.end(error, has_unwound)

    async def __aenter__(self) -> None:
        self.thread, self.task = threading.get_ident(), asyncio.current_task()

    async def __aexit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if self._end() and self.steps is not None:
            has_unwound = self.steps.gate.is_closed
            await self.steps.gate.close_async(turns=0)
            self.steps.end(error, has_unwound)

    def _end(self) -> bool:
        """Of nested blocks, the innermost counts."""
        was_over, self.is_over = self.is_over, True
        return not was_over


class Steps:
    """Threads and coroutines of the handler may share it. Only the methods with requests block."""

    def __init__(self, job: "Job[Any]", link: Link) -> None:
        self.gate = Gate(job.aborted)
        # Once the handler has ended with Suspended: the entries of its wait. It is empty for a stop.
        self.verdict: list[Fields] | None = None
        self._job, self._hold, self._link = job, job._hold, link
        self._lost: LockLost | None = None
        saved = self._hold.message.get("steps")
        if saved is None:
            saved = self._send("steps", {"action": "read"})["steps"] if self._hold.message.get("has_steps") else []
        # Signals have their own names. The cursor's name is empty.
        self._saved: dict[tuple[bool, str], Fields] = {
            (one["kind"] == "signal", one["name"]): one | {"rank": rank} for rank, one in enumerate(saved)}
        self._used: dict[tuple[bool, str], object] = {}
        self._running: dict[str, int] = {}  # the thread of each step's function
        self._interrupted: dict[str, BaseException] = {}  # these steps raise the error, and save no value
        self._waits: list[tuple[Fields, asyncio.Task[Any] | None]] = []
        self._forgotten_calls: list[Fields] = []  # nothing has ever awaited their tasks
        self._caught = CaughtErrors()
        self._turns: dict[asyncio.AbstractEventLoop, Turns] = {}
        self._failures: list[BaseException] = []
        self._failure_beside_wait: Exception | None = None
        self._open_calls: list[Fields] = []
        self._burst = Burst()
        self._is_stopped = False

    def begin(self, kind: str, name: str) -> Fields | None:
        """Returns the step if an earlier delivery has ended it."""
        key = kind == "signal", checked_name(name)
        if (outer := self._outer_step()) is not None:
            raise self._noted(refusal(f"The step {name!r} is inside the step {outer!r}. Steps cannot be nested."))
        self._check_open()
        if self._used.setdefault(key, mark := object()) is not mark:
            raise self._noted(refusal(f"The name {name!r} is used for two steps. In a loop, add the item's id to it."))
        saved = self._saved.get(key)
        if saved is not None and saved["kind"] != kind:
            raise self._noted(refusal(f"The job has saved {name!r} as a {saved['kind']}, and it is now a {kind}. Give "
                                      "it a new name, or redrive the job from its start.", STEP_DIFFERS))
        self._burst.note_begin(kind, name, None if saved is None else saved["state"], self._may_have_seen)
        return None if saved is None or saved["state"] == "waiting" else saved

    def value(self, saved: Fields) -> Any:
        if saved["state"] == "failed":
            raise self._noted(self._caught.replay(saved["name"], saved["value"]))
        if saved["state"] == "timed_out":
            error = WaitTimeout(f"The signal {saved['name']!r} has not come before its timeout.")
            error.step = saved["name"]
            raise self._noted(error)
        return value_of(saved, self._job._progress.encoder)

    @asynccontextmanager
    async def turn_of(self, saved: Fields | None) -> AsyncIterator[None]:
        """The tasks of a handler get their saved steps in the order of the ends."""
        if saved is None or asyncio.current_task() is self._hold.task:
            yield
            return
        self.gate.enter(is_inner=True)
        try:
            async with self._turns.setdefault(asyncio.get_running_loop(), Turns()).taken(saved["rank"]):
                yield
        finally:
            self.gate.leave()

    def let_siblings_begin(self) -> None:
        """A pool drops the work that has not begun at its first error. The redrive must know which calls those are."""
        for _ in range(0 if threading.get_ident() == self._hold.thread else SIBLING_POLLS):
            if not self._unreached():
                return
            time.sleep(SIBLING_POLL_SECONDS)

    def saving_caught(self) -> Callable[[], None] | None:
        """The handler goes on. If it may have caught errors of steps, this returns the request that saves them."""
        def send(name: str, text: str) -> None:
            self._send("steps", {"action": "save", "name": name, "value": text, "is_error": True})
        names = self._caught.seen(self._may_have_seen) if self._caught else None
        return (lambda: self._caught.save(names, send)) if names else None

    @property
    def cursor(self) -> Any:
        return value_of(self._saved.get((False, ""), {}), self._job._progress.encoder)

    def must_stop(self) -> bool:
        self._is_stopped = self._is_stopped or self._link.is_stopping()
        return self._is_stopped

    def must_stop_at_cursor(self) -> bool:
        """The caller may be a thread of a running step, which would then wait for itself."""
        return (self._outer_step() is not None or not self._running) and self.must_stop()

    def check_thread(self) -> None:
        if self._hold.check is not None:
            self._hold.check()

    @contextmanager
    def entered(self, *, is_step: bool = False) -> Iterator[None]:
        """No wait unwinds the handler during the block. A running step may always save the cursor."""
        is_inner = self._outer_step() is not None
        if not is_inner:
            self._check_open()
        if not self.gate.enter(is_inner):
            raise self._suspension()
        try:
            yield
        except Exception as error:
            self._noted(error)
            if is_step and any(is_awaited(task) for _, task in self._waits):
                self._failure_beside_wait = self._failure_beside_wait or error
            raise
        finally:
            self.gate.leave()

    @contextmanager
    def running(self, name: str) -> Iterator[None]:
        """Surrounds the function of a step."""
        hooks, token = self._hold.hooks, _inside.set((self, name))
        self._running[name] = threading.get_ident()
        try:
            with surrounded(hook.around_step(self._job, name) for hook in hooks) if hooks else nullcontext():
                yield
        except Suspended:
            if name in self._interrupted or self.gate.is_closed:
                raise
            raise _nested_in(name) from None
        except (Exception, asyncio.CancelledError) as error:
            if not isinstance(error, (StepRefused, LockLost)) and not self._job.aborted.is_set():
                self._caught.note(name, error)
            raise
        finally:
            del self._running[name]
            _inside.reset(token)

    def saving(self, name: str, value: object) -> Callable[[], Any]:
        """Returns the request, which gives the stored value. It is also sent after an abort, since the work is done."""
        if name in self._interrupted:
            raise self._interrupted[name]
        encoder = self._job._progress.encoder
        text = text_of(f"The value of the step {name!r}", value, encoder)

        def save() -> Any:
            answer = self._send("steps", {"action": "save", "name": name, "value": text})
            return value_of(answer if answer.get("is_repeat") else {"value": text}, encoder)
        return save

    def saving_cursor(self, value: object) -> Callable[[], None]:
        text = text_of("The cursor", value, self._job._progress.encoder)

        def save() -> None:
            self._send("steps", {"action": "save_cursor", "value": text})
            self._saved[False, ""] = {"value": text}
        return save

    def calling(self, name: str, saved: Fields | None, given: Iterable[object],
                timeout: Wait | None) -> Callable[[], list[Any] | None]:
        """Returns the request, which gives the results, or None while a child is unfinished."""
        body = {"name": name} | ({} if timeout is None else {"timeout": time_of(name, timeout)})
        children, encoder = children_of(name, given, self._link.prefix()), self._job._progress.encoder

        def call() -> list[Any] | None:
            step, digest = saved, digest_of(name, children, encoder)
            if step is None or step.get("digest") != digest:
                for child in {child.topic: child for child in children}.values():
                    if child.declare is not None:
                        child.declare()
                    if self._hold.declare is not None:
                        self._hold.declare(child.queue)
                with packed(name, children, encoder, self._hold.hooks) as entries:
                    step = self._send("call", body | {"digest": digest, "children": entries})["step"]
                if step["state"] == "failed":
                    self._burst.note_failed_call(name)
            if step["state"] == "waiting":
                self._open_calls.append({"kind": "call", "name": name})
                return None
            return results_of(step, children, encoder, self._job._members.unwrap)
        return call

    def unwind(self, wait: Fields | None = None) -> NoReturn:
        """Raises once the running steps have ended. Without a wait, the cause is the worker's stop."""
        if save := self.saving_caught():
            with self.entered():
                save()
        if wait is not None:
            self._waits.append((wait, None))
        if not self._interrupts_step():
            if threading.get_ident() != self._hold.thread:
                time.sleep(THREAD_START_SECONDS)
            self.gate.close(self._may_be_inside_step)
        raise self._suspension()

    async def unwind_async(self, wait: Fields | None = None, was_awaited: bool = True) -> NoReturn:
        """A wait unwinds the handler only while that awaits its task. So the loser of a race holds nothing up."""
        task = asyncio.current_task()

        def is_wanted() -> bool:
            if wait is not None and self._hold.is_over:
                raise asyncio.CancelledError
            return wait is None or task is self._hold.task or is_awaited(task)
        if save := self.saving_caught():
            with self.entered():
                await self.gate.on_thread(save)
        if wait is not None:
            self._waits.append((wait, task))
            if not was_awaited:
                self._forgotten_calls.append(wait)
        try:
            if not self._interrupts_step():
                await self.gate.close_async(is_wanted=is_wanted)
        except asyncio.CancelledError:
            if wait is not None and not (self.gate.is_closed or self._hold.is_over):  # the handler has dropped it
                self._waits.remove((wait, task))
            raise
        raise self._suspension()

    def end(self, error: BaseException | None, has_unwound: bool) -> None:
        """The handler has returned, or has raised the error. It raises if another end counts."""
        if self._lost is not None:
            if error is not self._lost:
                raise self._lost
        elif error is not None and self._open_calls and self._failed_waits(error):
            # A rejection would cancel the children of the other calls. The error comes again when they have ended.
            self.verdict = self._open_calls
            raise self._suspension() from None
        elif self._is_stopped or any(has_unwound or wait in self._forgotten_calls for wait, _ in self._waits):
            # The failure of a step must not stay hidden for as long as a wait beside it lasts.
            if error is None or (has_unwound and not any(one is failure for one in with_causes(error)
                                                         for failure in self._failures)):
                if self._failure_beside_wait is not None:
                    raise self._failure_beside_wait
                self.verdict = [] if self._is_stopped else [wait for wait, _ in self._waits]
                if not isinstance(error, Suspended):
                    raise self._suspension() from None

    def failed_steps(self, error: BaseException) -> list[FailedStep]:
        """A redrive repeats them, and the next try repeats those with a saved error."""
        return self._failed_waits(error) + self._caught.behind(error)

    def _failed_waits(self, error: BaseException) -> list[FailedStep]:
        return self._burst.behind(error, self._unreached(), self._hold.thread)

    def _unreached(self) -> list[Fields]:
        return [step for key, step in self._saved.copy().items()
                if step.get("kind") in ("step", "call") and key not in self._used]

    def _may_have_seen(self, error: BaseException, thread: int) -> bool:
        return threading.get_ident() == self._hold.thread or may_have_seen(error, thread)

    def _may_be_inside_step(self) -> bool:
        """A thread that a step's function has started does not inherit its context, and would wait for that step."""
        running = self._running.copy()
        for name, thread in running.items():
            if joins_this_thread(thread):
                raise self._interrupted.setdefault(name, _nested_in(name))
        return threading.get_ident() != self._hold.thread and bool(running) and waits_for_threads(running.values())

    def _interrupts_step(self) -> bool:
        """A step that saves the cursor can stop there. It cannot wait for its own end, and it must save no value."""
        if (name := self._outer_step()) is None:
            return False
        self._interrupted[name] = self._suspension()
        self.gate.close_now()
        return True

    def _outer_step(self) -> str | None:
        steps, name = _inside.get() or (None, "")
        return name if steps is self and name in self._running else None

    def _check_open(self) -> None:
        if (reason := self._job.abort_reason or self._lost) is not None:
            raise reason
        if self._hold.is_over:
            raise KontikiError("The handler of this job has ended. Let it wait for its threads and tasks.")
        if self.gate.is_closed:
            raise self._suspension()

    def _suspension(self) -> Suspended:
        return Suspended(STOPS if self._is_stopped else WAITS)

    def _noted(self, error: Exception) -> Exception:
        self._failures.append(error)
        self._burst.note_error(error)
        return error

    def _send(self, route: str, body: Fields) -> Any:
        try:
            return self._link.send(self._job, route, body)
        except KontikiError as error:
            own = error if isinstance(error, LockLost) else in_step_terms(error)
            if isinstance(own, LockLost):
                self._lost = own
            if own is error:
                raise
            raise own from None
