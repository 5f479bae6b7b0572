"""A job as its handler sees it, and the exceptions by which a handler chooses a verdict."""
import asyncio
import base64
import json
import threading
from collections.abc import Callable, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any, Generic, TypeVar

from . import _checks
from ._batch_results import Failure, Get, decoded_results, read_failure, read_followed, steps_until
from ._encoder import Encoder, Plain, bounded_json
from ._errors import Aborted, KontikiError
from ._flow_marks import Role, pop_marks
from ._limits import Limits, pop_limits
from ._steps.delivery import Hold
from ._steps.errors import is_lasting
from ._steps.methods import Stepping
from ._time import Wait
from ._types import Priority, When

PROGRESS_BYTES_MAX = 1024
LATEST_SECONDS = 32_503_680_000  # a producer may set any timestamp, and datetime cannot hold all

Data = TypeVar("Data")


class Progress:
    """The newest progress of one try, as JSON."""

    text: str | None = None
    encoder: Encoder = Plain()
    send: Callable[[str], object] | None = None  # for a reader that cannot see this object


class Members:
    """The way from a follower to the results of its batch."""

    read: Get | None = None
    # Django's backend stores each value with further fields. This function gets the id and all of them.
    unwrap: Callable[[str, Any], object] | None = None


@dataclass(frozen=True, eq=False)
class Job(Stepping, Generic[Data]):
    """One try of a job. `Job[Mail]` declares the type of `data`, which is not checked at run time."""

    id: str
    """The id that the job was added with, or else `PARTITION-OFFSET`. It is the same in every try."""
    name: str | None
    """None if the value does not have the form `{"name": ..., "data": ...}`."""
    data: Data
    """A job without a name has its whole value here: as text, or as bytes if it is not UTF-8."""
    key: str | None
    """A key that is not UTF-8 is shown as `0x` and hexadecimal digits."""
    queue: str
    attempt: int
    """Counts from 1."""
    aborted: threading.Event = field(default_factory=threading.Event, repr=False)
    """Set at the timeout, after the grace of a stop, or when the lock is lost. The job is then never accepted."""
    partition: int = -1
    offset: int = -1
    """The job's place is the same in every try. Unlike a unique id, it never names another job of the queue."""
    abort_reason: Aborted | None = field(default=None, repr=False)
    """Says why `aborted` is set."""
    added_at: datetime = field(default_factory=lambda: datetime.now(timezone.utc))
    """In UTC. It is the same in every try."""
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)
    """The headers that have text, without the broker's own."""
    priority: Priority = "normal"
    is_last_try: bool = False
    """A failure makes the job a dead letter, by the tries of its handler or of its queue."""
    _progress: Progress = field(default_factory=Progress, repr=False)
    _limits: Limits | None = field(default=None, repr=False)
    batch: str | None = None
    """The batch of which the job is a member. A handler may add further members to it."""
    after: str | None = None
    """The batch that the job follows."""
    _when: When | None = field(default=None, repr=False)
    _members: Members = field(default_factory=Members, repr=False)
    _role: Role | None = field(default=None, repr=False)
    _hold: Hold = field(default_factory=Hold, repr=False)

    def results(self) -> dict[str, Any]:
        """Returns the results of the accepted members of the batch `after`, by id, in the order of their adds.

        A job that follows no batch, or an empty step, gets an empty dictionary.
        A `unique_id` has one result. If members share an `id`, each later one has the key `ID#OFFSET`.
        The `on_failure` of a flow gets the results of all its steps.

        Raises:
            KontikiError: A result is missing or has expired, or a member is unfinished. A failed member is an
                error only for a job with `when="accepted"`.
        """
        if self.after is None or self._role == "after_empty_step":
            return {}
        batches = steps_until(self.after) if self._role == "on_failure" else [self.after]
        texts = read_followed(self._reader(), self.queue, batches, self._when in ("failed", "ended"))
        unwrap = self._members.unwrap
        values = decoded_results(texts, self._progress.encoder)
        return values if unwrap is None else {id: unwrap(id, value) for id, value in values.items()}

    async def results_async(self) -> dict[str, Any]:
        """Like `results`, without blocking the event loop."""
        return await asyncio.to_thread(self.results)

    def failure(self) -> Failure:
        """Returns the failed step and its error, for the `on_failure` of a flow. It reads the queue's dead letters."""
        if self.after is None or self._role != "on_failure":
            raise KontikiError("Only the on_failure job of a flow has a failure.")
        return read_failure(self._reader(), self.queue, self.after)

    async def failure_async(self) -> Failure:
        """Like `failure`, without blocking the event loop."""
        return await asyncio.to_thread(self.failure)

    def _reader(self) -> Get:
        if self._members.read is None:
            raise KontikiError("Only a job from a worker or a FakeClient has results.")
        return self._members.read

    def progress(self, value: object) -> None:
        """Shows up to 1 KiB of JSON within a second, until this try ends. It never blocks."""
        progress = self._progress
        text = progress.text = bounded_json("Progress", progress.encoder.encode(value), PROGRESS_BYTES_MAX)
        if (send := progress.send) is not None:
            send(text)


running_job: ContextVar[Job[Any] | None] = ContextVar("kontiki job", default=None)


def current_job() -> Job[Any] | None:
    """Returns the job of the calling handler or task, or None outside a job."""
    return running_job.get()


class Reject(Exception):
    """Raise it in a handler to make the job a dead letter, without further tries."""

    def __init__(self, reason: str = "rejected") -> None:
        super().__init__(reason)
        self.reason = str(reason)


class Retry(Exception):
    """Raise it in a handler to fail this try. The next comes after `wait` seconds."""

    def __init__(self, wait: Wait) -> None:
        super().__init__(wait)
        self.wait = _checks.wait_of_verdict(wait)


class Snooze(Exception):
    """Raise it in a handler to put the job off by `wait` seconds. This costs no try.

    The job's history shows the `reason`.
    """

    reason: str | None = None

    def __init__(self, wait: Wait, reason: str | None = None) -> None:
        super().__init__(wait)
        self.reason = None if reason is None else str(reason)
        self.wait = _checks.wait_of_verdict(wait)


def ungrouped(error: BaseException) -> BaseException:
    """A group, as of `asyncio.TaskGroup`, counts as its first member if each of its members chooses a verdict."""
    if not isinstance(error, BaseExceptionGroup):
        return error
    members = [ungrouped(member) for member in error.exceptions]
    return members[0] if all(isinstance(one, (Retry, Snooze)) or rejects(one) for one in members) else error


def rejects(error: BaseException | None) -> bool:
    """True if this end of a handler makes its job a dead letter at once."""
    return isinstance(error, Reject) or is_lasting(error)


def failed_steps_of(job: Job[Any], error: BaseException) -> list[dict[str, str]]:
    """Names the steps that a redrive repeats."""
    return [] if job._hold.steps is None else job._hold.steps.failed_steps(error)


def abort(job: Job[Any], reason: Aborted) -> None:
    object.__setattr__(job, "abort_reason", reason)
    job.aborted.set()


def job_in(message: dict[str, Any], is_last_try: bool = False) -> Job[Any]:
    """Converts a message of a take."""
    headers = {header["name"]: header for header in message["headers"] if "name" in header}
    id_header = headers.get("x-opt-delivery-id") or headers.get("x-opt-unique-id") or {}
    name, data = _name_and_data(message)
    texts = {name: header["value"] for name, header in headers.items()
             if header.get("value") is not None and not _checks.is_reserved_header(name)}
    job = Job(
        id=_text_or_hex(id_header, "value") or f"{message['partition']}-{message['offset']}",
        name=name,
        data=data,
        key=_text_or_hex(message, "key"),
        queue=message["topic"],
        attempt=message["delivery_count"],
        partition=message["partition"],
        offset=message["offset"],
        added_at=datetime.fromtimestamp(min(max(message["timestamp_ms"] / 1000, 0), LATEST_SECONDS), timezone.utc),
        headers=texts,
        priority=message.get("priority", "normal"),
        is_last_try=is_last_try,
        _limits=pop_limits(texts),
        batch=message.get("batch"),
        after=message.get("after"),
        _when=message.get("when"),
        _role=pop_marks(texts),
    )
    job._hold.message = message
    return job


def _name_and_data(message: dict[str, Any]) -> tuple[str | None, Any]:
    if "value_base64" in message:
        return None, base64.b64decode(message["value_base64"])
    try:
        value = json.loads(message["value"] or "")
    except (ValueError, RecursionError):
        value = None
    if isinstance(value, dict) and isinstance(value.get("name"), str) and value.keys() <= {"name", "data"}:
        return value["name"], value.get("data")
    return None, message["value"]


def _text_or_hex(fields: dict[str, str], name: str) -> str | None:
    encoded = fields.get(f"{name}_base64")
    return fields.get(name) if encoded is None else "0x" + base64.b64decode(encoded).hex()
