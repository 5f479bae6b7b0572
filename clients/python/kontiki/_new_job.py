"""A job on its way into a queue."""
import json
import os
from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple, NotRequired, TypedDict

from . import _checks
from ._time import Wait
from ._types import Place

VALUE_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


class NewJob(TypedDict):
    """One job of `Queue.add_many`, with the arguments of `Queue.add`."""

    name: str
    data: NotRequired[object]
    key: NotRequired[str | None]
    delay: NotRequired[Wait | None]
    unique_id: NotRequired[str | None]


@dataclass(frozen=True)
class Added(Place):
    """A job that the queue has on disk."""

    id: str
    """For `get` and `cancel`: the `unique_id`, or else a random text."""
    is_repeat: bool
    """The queue has dropped the job for its `unique_id`. The place is that of the job which has the id."""


class PackedJob(NamedTuple):
    """Its JSON has its token, so every repeat of a request has the same."""

    id: str
    key: str | None
    json: str


def job_value(name: str, data: object) -> str:
    value = VALUE_ENCODER.encode({"name": _checks.text("The name of a job", name), "data": data})
    # Half of a surrogate pair, as in a file's name, stays intact as an escape of JSON.
    return value if value.isascii() else value.encode(errors="backslashreplace").decode()


def pack_job(
    name: str, data: object = None, key: str | None = None, delay: Wait | None = None, unique_id: str | None = None
) -> PackedJob:
    token = os.urandom(16).hex()
    fields = f'"value":{json.dumps(job_value(name, data))},"token":"{token}"'
    if key is not None:
        fields += f',"key":{json.dumps(_checks.text("key", key))}'
    if delay is not None:
        fields += f',"delay":"{_checks.seconds_as_ms("delay", _checks.wait("delay", delay))}ms"'
    if unique_id is None:
        fields += f',"id":"{token}"'
    else:
        fields += f',"unique_id":{json.dumps(_checks.text("unique_id", unique_id))}'
    return PackedJob(unique_id or token, key, "{" + fields + "}")


def pack_jobs(jobs: Iterable[NewJob]) -> list[PackedJob]:
    packed = []
    known = NewJob.__annotations__.keys()
    for place, job in enumerate(jobs):
        if not isinstance(job, dict) or "name" not in job:
            raise TypeError(f"Job {place} must be a dictionary with a name, such as {{'name': 'welcome', 'data': 1}}.")
        if unknown := job.keys() - known:
            raise TypeError(f"Job {place} has the unknown field {unknown.pop()!r}. Use {', '.join(known)}.")
        packed.append(pack_job(**job))
    return packed
