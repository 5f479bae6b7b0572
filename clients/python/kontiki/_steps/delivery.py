"""The steps of one delivery of a job."""
import asyncio
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, NoReturn

from .._errors import KontikiError, LockLost, WaitTimeout
from .._hooks import Hook, surrounded
from .._time import Wait
from .burst import Burst, FailedStep
from .children import children_of, packed, results_of
from .errors import STEP_DIFFERS, Suspended, in_step_terms, refusal, with_causes
from .gate import Gate
from .link import Link
from .values import checked_name, text_of, time_of, value_of

if TYPE_CHECKING:
    from .._job import Job

Fields = dict[str, Any]

WAITS = "The job waits, and its handler runs again afterwards. Let this exception pass."
STOPS = "The worker stops, and another one continues the job. Let this exception pass."

# The steps of the running function's job, and the name of its step.
_inside: ContextVar[tuple["Steps", str] | None] = ContextVar("kontiki step", default=None)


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
        pass

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if self._end() and self.steps is not None:
            has_unwound = self.steps.gate.is_closed
            self.steps.gate.close()
            self.steps.end(error, has_unwound)

    async def __aenter__(self) -> None:
        pass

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
        # The handler has returned without awaiting its wait, as after a race.
        self.has_left_wait = False
        self._job, self._hold, self._link = job, job._hold, link
        self._lost: LockLost | None = None
        saved = self._hold.message.get("steps")
        if saved is None:
            saved = self._send("steps", {"action": "read"})["steps"] if self._hold.message.get("has_steps") else []
        # Signals have their own names. The cursor's name is empty.
        self._saved: dict[tuple[bool, str], Fields] = {(one["kind"] == "signal", one["name"]): one for one in saved}
        self._used: dict[tuple[bool, str], object] = {}
        self._running: set[str] = set()
        self._interrupted: set[str] = set()
        self._waits: list[Fields] = []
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
        self._burst.note_begin(kind, name, None if saved is None else saved["state"])
        return None if saved is None or saved["state"] == "waiting" else saved

    def value(self, saved: Fields) -> Any:
        if saved["state"] == "timed_out":
            error = WaitTimeout(f"The signal {saved['name']!r} has not come before its timeout.")
            error.step = saved["name"]
            raise self._noted(error)
        return value_of(saved, self._job._progress.encoder)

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
            if is_step and self._waits:
                self._failure_beside_wait = self._failure_beside_wait or error
            raise
        finally:
            self.gate.leave()

    @contextmanager
    def running(self, name: str) -> Iterator[None]:
        """Surrounds the function of a step."""
        hooks, token = self._hold.hooks, _inside.set((self, name))
        self._running.add(name)
        try:
            with surrounded(hook.around_step(self._job, name) for hook in hooks) if hooks else nullcontext():
                yield
        finally:
            self._running.discard(name)
            _inside.reset(token)

    def saving(self, name: str, value: object) -> Callable[[], Any]:
        """Returns the request, which gives the stored value. It is also sent after an abort, since the work is done."""
        if name in self._interrupted:
            raise self._suspension()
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

    def calling(self, name: str, given: Iterable[object], timeout: Wait | None) -> Callable[[], list[Any] | None]:
        """Returns the request, which gives the results, or None while a child is unfinished."""
        saved = self.begin("call", name)
        body = {"name": name} | ({} if timeout is None else {"timeout": time_of(name, timeout)})
        children, encoder = children_of(name, given, self._link.prefix()), self._job._progress.encoder

        def call() -> list[Any] | None:
            step = saved
            if step is None:
                for child in {child.topic: child for child in children}.values():
                    if child.declare is not None:
                        child.declare()
                    if self._hold.declare is not None:
                        self._hold.declare(child.queue)
                with packed(name, children, encoder, self._hold.hooks) as entries:
                    step = self._send("call", body | {"children": entries})["step"]
                if step["state"] == "failed":
                    self._burst.note_failed_call(name)
            if step["state"] == "waiting":
                self._open_calls.append({"kind": "call", "name": name})
                return None
            return results_of(step, children, encoder, self._job._members.unwrap)
        return call

    def unwind(self, wait: Fields | None = None) -> NoReturn:
        """Raises once the running steps have ended. Without a wait, the cause is the worker's stop."""
        self._note(wait)
        if not self._interrupts_step():
            self.gate.close()
        raise self._suspension()

    async def unwind_async(self, wait: Fields | None = None) -> NoReturn:
        self._note(wait)
        try:
            if not self._interrupts_step():
                await self.gate.close_async()
        except asyncio.CancelledError:
            if wait is not None and not self.gate.is_closed:  # the handler no longer wants this wait
                self._waits.remove(wait)
            raise
        raise self._suspension()

    def end(self, error: BaseException | None, has_unwound: bool) -> None:
        """The handler has returned, or has raised the error. It raises if another end counts."""
        if self._lost is not None:
            if error is not self._lost:
                raise self._lost
        elif error is not None and self._open_calls and self.failed_steps(error):
            # A rejection would cancel the children of the other calls. The error comes again when they have ended.
            self.verdict = self._open_calls
            raise self._suspension() from None
        elif self._waits or self._is_stopped:
            # The failure of a step must not stay hidden for as long as a wait beside it lasts.
            if error is None or (has_unwound and not any(one is failure for one in with_causes(error)
                                                         for failure in self._failures)):
                if self._failure_beside_wait is not None:
                    raise self._failure_beside_wait
                self.has_left_wait = not has_unwound
                self.verdict = [] if self._is_stopped else self._waits
                if not isinstance(error, Suspended):
                    raise self._suspension() from None

    def failed_steps(self, error: BaseException) -> list[FailedStep]:
        """A redrive repeats them."""
        unreached = (step.get("kind") in ("step", "call") and key not in self._used
                     for key, step in self._saved.copy().items())
        return self._burst.behind(error, unreached)

    def _note(self, wait: Fields | None) -> None:
        if wait is not None:
            self._waits.append(wait)

    def _interrupts_step(self) -> bool:
        """A step that saves the cursor can stop there. It cannot wait for its own end, and it must save no value."""
        if (name := self._outer_step()) is None:
            return False
        self._interrupted.add(name)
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
