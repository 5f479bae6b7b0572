"""Converts between Django's TaskResult and a job."""
import re
from dataclasses import replace
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any

from django.conf import settings
from django.tasks import Task, TaskResult, TaskResultStatus
from django.tasks.base import TaskError

from .._errors import KontikiError
from .._types import JobInfo, Priority

if TYPE_CHECKING:
    AnyTask = Task[..., Any]
    AnyResult = TaskResult[..., Any]
else:
    AnyTask, AnyResult = Task, TaskResult

CLASS_NOTE = "Exception class: "  # the last line of a trace, since the broker keeps only text
UNKNOWN_WORKER = "unknown"


def level_of(priority: int) -> Priority | None:
    if priority == 0:
        return None
    return ("highest" if priority > 50 else "high") if priority > 0 else ("lowest" if priority < -50 else "low")


def data_of(task: AnyTask, args: object, kwargs: object, token: str | None) -> dict[str, object]:
    """The token tells the jobs with the same id apart."""
    run_after = task.run_after and task.run_after.timestamp()
    options = {"priority": task.priority, "run_after": run_after, **({"token": token} if token else {})}
    return {"args": args, "kwargs": kwargs, "options": options}


def as_enqueued(task: AnyTask, backend: str, queue: str, data: Any) -> AnyTask:
    options = (data or {}).get("options", {})
    return replace(task, backend=backend, queue_name=queue, priority=options.get("priority", 0),
                   run_after=time_at(options.get("run_after")))


def new_result(task: AnyTask, id: str, data: Any) -> AnyResult:
    result = AnyResult(task=task, id=f"{task.queue_name}:{id}", status=TaskResultStatus.READY, enqueued_at=None,
                       started_at=None, finished_at=None, last_attempted_at=None, args=[], kwargs={},
                       backend=task.backend, errors=[], worker_ids=[])
    # The constructor would refuse the types of an encoder.
    return update(result, args=(data or {}).get("args", []), kwargs=(data or {}).get("kwargs", {}))


def update(result: AnyResult, **fields: object) -> AnyResult:
    for name, value in fields.items():
        object.__setattr__(result, name, value)
    return result


def time_at(seconds: float | None) -> datetime | None:
    return None if seconds is None else datetime.fromtimestamp(seconds, timezone.utc if settings.USE_TZ else None)


def worker_ids(attempts: int, last: str | None) -> list[str]:
    """Django counts the attempts by this list."""
    return [UNKNOWN_WORKER] * (attempts - 1) + [last or UNKNOWN_WORKER] if attempts else []


def value_of_member(id: str, stored: Any) -> object:
    """For members and children. A task stores its value with its times. Another worker's result stays as it is."""
    if not isinstance(stored, dict) or not stored.keys() >= {"started_at", "finished_at", "worker"}:
        return stored
    if "value" not in stored:
        raise KontikiError(f"The member {id} has returned a value that cannot be stored: {stored.get('error')}")
    return stored["value"]


def with_state(result: AnyResult, job: JobInfo) -> AnyResult:
    stored = job["result"] if isinstance(job["result"], dict) else {}
    update(result, enqueued_at=time_at(job["timestamp_ms"] / 1000),
           worker_ids=worker_ids(job["delivery_count"] or int(bool(stored)), stored.get("worker") or job["worker"]))
    if trace := job["trace"] or job["last_error"]:
        classes = re.findall(rf"^[ |]*{CLASS_NOTE}(\S+)$", trace, re.MULTILINE)
        other = "kontiki.HandlerTimeout" if trace == "timeout" else "kontiki.JobFailed"
        result.errors.append(TaskError(exception_class_path=classes[-1] if classes else other, traceback=trace))
    if job["state"] not in ("dead", "finished"):
        return update(result, status=TaskResultStatus.RUNNING if job["state"] == "locked" else TaskResultStatus.READY)
    if "finished_at" in stored:
        started_at = time_at(stored["started_at"])
        update(result, started_at=started_at, last_attempted_at=started_at, finished_at=time_at(stored["finished_at"]))
        if "value" in stored:
            return update(result, status=TaskResultStatus.SUCCESSFUL, _return_value=stored["value"])
        result.errors.append(TaskError(exception_class_path=stored["error"], traceback=stored["traceback"]))
        return update(result, status=TaskResultStatus.FAILED)
    if job["state"] == "finished" and job["outcome"] in ("accepted", None):
        why = job["result_error"] or "Its queue needs the setting results_ms."
        raise KontikiError(f"The task {result.id} has ended, but has no result. {why}")
    if not result.errors or job["outcome"] in ("cancelled", "dropped"):
        why = f"The job is {job['outcome'] or 'dead'}."
        result.errors.append(TaskError(exception_class_path="kontiki.JobFailed", traceback=why))
    return update(result, status=TaskResultStatus.FAILED)
