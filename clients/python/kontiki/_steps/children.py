"""Turns the children of a call into its request, and its answer into their results."""
import hashlib
import json
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from typing import Any, Generic, NamedTuple, Protocol, TypedDict, TypeVar, runtime_checkable

from .. import _checks
from .._encoder import Encoder
from .._hooks import Hook
from .._new_job import NewJob, checked_job, hooked, job_value, pack_jobs
from .._time import Duration, Wait
from .._types import Priority
from .errors import STEP_TOO_LARGE, ChildFailed, ChildOutcome, refusal
from .values import value_of

CHILDREN_MAX = 10_000
NOT_FOR_CHILDREN = "unique_id", "token", "batch", "after", "when", "may_be_empty"

Result = TypeVar("Result")
Unwrap = Callable[[str, Any], object]


class ChildOptions(TypedDict, total=False):
    """The options of `Queue.add` that `Job.call` passes on."""

    key: str | None
    delay: Wait | None
    priority: Priority | None
    headers: Mapping[str, str] | None
    id: str | None
    tries: int | None
    backoff: Duration | None
    ttl: Duration | None
    keeps_place: bool


class TaskJob(NewJob, Generic[Result]):
    """A job from `Task.job`. Only type checkers see its last field."""

    _result: Result


class Child(NamedTuple):
    job: NewJob
    queue: str
    topic: str
    # It creates the queue of a task.
    declare: Callable[[], None] | None = None
    unwrap: Unwrap | None = None


@runtime_checkable
class Callee(Protocol):
    """A framework's own form of a child."""

    def _as_child(self) -> Child: ...


def children_of(step: str, given: Iterable[object], prefix: str) -> list[Child]:
    children: list[Child] = []
    for index, one in enumerate(given):
        if index == CHILDREN_MAX:
            raise refusal(f"The call {step!r} has more than {CHILDREN_MAX} children. Let each child call a part.",
                          STEP_TOO_LARGE)
        try:
            children.append(_child_of(f"Child {index} of the call {step!r}", one, prefix))
        except (TypeError, ValueError) as error:
            raise refusal(str(error)) from error
    return children


def digest_of(step: str, children: Sequence[Child], encoder: Encoder) -> str:
    """A replay with the same hash has the same children in the same order, so it need not ask the broker."""
    digest = hashlib.sha256()
    for index, (job, _, topic, *_) in enumerate(children):
        with _refusing(step, index):
            options = topic, job.get("key"), job.get("id"), job.get("headers")
            digest.update((ascii(options) + job_value(job["name"], job.get("data"), encoder)).encode())
    return digest.hexdigest()


@contextmanager
def packed(step: str, children: Sequence[Child], encoder: Encoder, hooks: Sequence[Hook]) -> Iterator[list[object]]:
    """The hooks surround the block, once for each queue."""
    by_queue = defaultdict(list)
    for child in children:
        by_queue[child.queue].append(child.job)
    with ExitStack() as stack:
        for queue, jobs in by_queue.items():
            stack.enter_context(hooked(hooks, queue, jobs))
        yield [_entry_of(step, index, child, encoder) for index, child in enumerate(children)]


def results_of(step: Mapping[str, Any], children: Sequence[Child], encoder: Encoder,
               unwrap: Unwrap | None) -> list[Any]:
    """The call has ended. It raises unless all children were accepted."""
    name = step["name"]
    outcomes = []
    for index, (child, end) in enumerate(zip(children, step["children"], strict=True)):
        result, own_unwrap = value_of(end, encoder, "result"), child.unwrap or unwrap
        if own_unwrap is not None:
            result = own_unwrap(f"{index} of the call {name!r}", result)
        outcomes.append(ChildOutcome(index, child.queue, end.get("cause"), end.get("error"), result))
    if step["state"] == "failed":
        raise ChildFailed(step["error"], name, outcomes)
    return [outcome.result for outcome in outcomes]


def _child_of(where: str, given: object, prefix: str) -> Child:
    if not isinstance(given, dict) and isinstance(given, Callee):
        child = given._as_child()
    else:
        job = checked_job(where, given)
        queue: Any = job.get("queue")
        if queue is None:
            raise TypeError(f"{where} needs the field queue, or must come from a task's job().")
        if hasattr(queue, "_topic"):
            child = Child(job, queue.name, queue._topic, queue._declare)
        else:
            child = Child(job, _checks.queue_name(queue), prefix + queue)
    for option in NOT_FOR_CHILDREN:
        if child.job.get(option) not in (None, False):
            raise ValueError(f"{where} has the option {option}, which a child cannot have.")
    return child


@contextmanager
def _refusing(step: str, index: int) -> Iterator[None]:
    try:
        yield
    except (TypeError, ValueError) as error:
        raise refusal(f"Child {index} of the call {step!r} is wrong: {error}") from error


def _entry_of(step: str, index: int, child: Child, encoder: Encoder) -> object:
    with _refusing(step, index):
        entry = json.loads(pack_jobs([child.job], encoder)[0].json)
    return entry | {"queue": child.topic}
