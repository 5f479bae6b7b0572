"""A job on its way into a queue."""
import json
import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import NamedTuple, NotRequired, TypedDict, cast

from . import _checks
from ._encoder import Encoder, json_of
from ._flow_marks import IS_ON_FAILURE, ON_FAILURE, ON_FAILURE_BYTES_MAX
from ._hooks import Adding, Hook, surrounded
from ._limits import limit_headers
from ._time import Duration, Wait
from ._types import Place, Priority, When

quoted = json.JSONEncoder().encode


class NewJob(TypedDict):
    """One job of `Queue.add_many`, with the arguments of `Queue.add`."""

    name: str
    data: NotRequired[object]
    key: NotRequired[str | None]
    delay: NotRequired[Wait | None]
    unique_id: NotRequired[str | None]
    priority: NotRequired[Priority | None]
    headers: NotRequired[Mapping[str, str] | None]
    id: NotRequired[str | None]
    token: NotRequired[str | None]
    tries: NotRequired[int | None]
    timeout: NotRequired[Duration | None]
    backoff: NotRequired[Duration | None]
    ttl: NotRequired[Duration | None]
    batch: NotRequired[str | None]
    after: NotRequired[str | None]
    when: NotRequired[When | None]
    may_be_empty: NotRequired[bool]
    keeps_place: NotRequired[bool]
    queue: NotRequired[str]
    """For `Job.call_many`, and `Task.job` sets it. In an add, any other queue refuses the job."""


@dataclass(frozen=True)
class Added(Place):
    """A job that the queue has on disk."""

    id: str
    """For `get` and `cancel`: the `unique_id`, the `id`, or else the token."""
    is_repeat: bool
    """The queue has dropped the job for its `unique_id`. The place is that of the job which has the id."""


class PackedJob(NamedTuple):
    """Its JSON has its token, so every repeat of a request has the same."""

    id: str
    key: str | None
    json: str
    batch: str | None = None
    after: str | None = None


def job_value(name: str, data: object, encoder: Encoder) -> str:
    return json_of({"name": _checks.text("The name of a job", name), "data": encoder.encode(data)})


def checked_job(where: str, job: object) -> NewJob:
    known = NewJob.__annotations__.keys()
    if not isinstance(job, Mapping) or "name" not in job:
        raise TypeError(f"{where} must be a dictionary with a name, such as {{'name': 'welcome', 'data': 1}}.")
    if not job.keys() <= known:
        unknown = (job.keys() - known).pop()
        raise TypeError(f"{where} has the unknown field {unknown!r}. Use {', '.join(known)}.")
    return cast(NewJob, dict(job))


def checked_jobs(given: Iterable[NewJob], queue: str) -> Iterator[NewJob]:
    for place, one in enumerate(given):
        job = checked_job(f"Job {place}", one)
        if job.get("queue", queue) != queue:
            raise ValueError(f"The job {job['name']!r} belongs to the queue {job['queue']!r}, and not to {queue!r}. "
                             f"One call adds to one queue. Give its task using(queue={queue!r}).")
        yield job


def uses_batches(jobs: Iterable[PackedJob]) -> bool:
    return any(job.batch or job.after for job in jobs)


@contextmanager
def hooked(hooks: Sequence[Hook], queue: str, jobs: Iterable[NewJob]) -> Iterator[Iterable[NewJob]]:
    """Surrounds an add. Gives the jobs with the headers that the hooks have set."""
    if not hooks:
        yield jobs
        return
    jobs = list(jobs)
    shown = []
    for job in jobs:
        headers = job["headers"] = _checks.headers(job.get("headers") or {})
        shown.append(Adding(job["name"], job.get("data"), headers))
    with surrounded(hook.around_add(queue, shown) for hook in hooks):
        yield jobs


def pack_jobs(jobs: Iterable[NewJob], encoder: Encoder) -> list[PackedJob]:
    jobs = list(jobs)
    if not jobs or IS_ON_FAILURE not in (jobs[-1].get("headers") or ()):
        return [_pack(job, encoder) for job in jobs]
    on_failure = _pack(jobs.pop(), encoder)
    if len(on_failure.json) > ON_FAILURE_BYTES_MAX:
        raise ValueError(f"on_failure has {len(on_failure.json)} bytes of JSON, and may have {ON_FAILURE_BYTES_MAX}. "
                         "Give it the id of its data instead.")
    return [*(_pack(job, encoder, on_failure.json if job.get("batch") == on_failure.after else None) for job in jobs),
            on_failure]


def with_delay(job: PackedJob, delay: Wait | None) -> PackedJob:
    if delay is None:
        return job
    ms = _checks.seconds_as_ms("delay", _checks.wait("delay", delay))
    return job._replace(json=f'{job.json[:-1]},"delay":"{ms}ms"}}')


def _nested(value: str) -> str:
    """Like `quoted`, for JSON. That has no control characters, so two quick replacements suffice."""
    if not value.isascii():
        return quoted(value)
    escaped = value.replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'


def _pack(job: NewJob, encoder: Encoder, on_failure: str | None = None) -> PackedJob:
    key, id, unique_id, token = job.get("key"), job.get("id"), job.get("unique_id"), job.get("token")
    token = os.urandom(16).hex() if token is None else _checks.text("token", token)
    fields = f'"value":{_nested(job_value(job["name"], job.get("data"), encoder))},"token":{quoted(token)}'
    if key is not None:
        fields += f',"key":{quoted(_checks.text("key", key))}'
    if unique_id is None:
        fields += f',"id":{quoted(token if id is None else _checks.text("id", id))}'
    elif id is None:
        fields += f',"unique_id":{quoted(_checks.text("unique_id", unique_id))}'
    else:
        raise ValueError("Give either id or unique_id.")
    if (priority := job.get("priority")) is not None:
        fields += f',"priority":"{_checks.priority(priority)}"'
    if (ttl := job.get("ttl")) is not None:
        ttl_ms = _checks.seconds_as_ms("ttl", _checks.seconds("ttl", ttl, may_be_zero=False))
        fields += f',"ttl":"{max(ttl_ms, 1)}ms"'
    headers = limit_headers(job.get("tries"), job.get("timeout"), job.get("backoff"))
    if given := job.get("headers"):
        headers = _checks.headers(given) | headers
    if on_failure is not None:
        headers[ON_FAILURE] = on_failure
    if headers:
        fields += f',"headers":{json.dumps(headers)}'
    batch, after, when, delay = job.get("batch"), job.get("after"), job.get("when"), job.get("delay")
    if (batch, after, when) != (None, None, None):
        for name, value in _checks.batch_fields(batch, after, when, delay is not None).items():
            fields += f',"{name}":{quoted(value)}'
    if (keeps_place := job.get("keeps_place", True)) is not True and not _checks.flag("keeps_place", keeps_place):
        fields += ',"keeps_place":false'
    if (may_be_empty := job.get("may_be_empty", False)) is not False and _checks.flag("may_be_empty", may_be_empty):
        fields += ',"may_be_empty":true'
    return with_delay(PackedJob(unique_id or id or token, key, "{" + fields + "}", batch, after), delay)
