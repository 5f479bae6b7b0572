"""A job as its handler sees it, and the exceptions by which a handler chooses a verdict."""
import base64
import json
import threading
from dataclasses import dataclass, field
from typing import Any, Generic, TypeVar

from . import _checks
from ._errors import Aborted
from ._time import Wait

Data = TypeVar("Data")


@dataclass(frozen=True, eq=False)
class Job(Generic[Data]):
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


class Reject(Exception):
    """Raise it in a handler to make the job a dead letter, without further tries."""

    def __init__(self, reason: str = "rejected") -> None:
        super().__init__(reason)
        self.reason = str(reason)


class Retry(Exception):
    """Raise it in a handler to fail this try. The next comes after `wait` seconds, 12 hours at most."""

    def __init__(self, wait: Wait) -> None:
        super().__init__(wait)
        self.wait = _checks.wait("wait", wait)


class Snooze(Exception):
    """Raise it in a handler to put the job off by `wait` seconds, 12 hours at most. This costs no try."""

    def __init__(self, wait: Wait) -> None:
        super().__init__(wait)
        self.wait = _checks.wait("wait", wait)


def abort(job: Job[Any], reason: Aborted) -> None:
    object.__setattr__(job, "abort_reason", reason)
    job.aborted.set()


def job_in(message: dict[str, Any]) -> Job[Any]:
    """Converts a message of a take."""
    headers = {header["name"]: header for header in message["headers"]}
    id_header = headers.get("x-opt-delivery-id") or headers.get("x-opt-unique-id") or {}
    name, data = _name_and_data(message)
    return Job(
        id=_text_or_hex(id_header, "value") or f"{message['partition']}-{message['offset']}",
        name=name,
        data=data,
        key=_text_or_hex(message, "key"),
        queue=message["topic"],
        attempt=message["delivery_count"],
        partition=message["partition"],
        offset=message["offset"],
    )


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
