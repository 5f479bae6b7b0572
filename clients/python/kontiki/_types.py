"""Arguments and answers of `Queue`. The dictionaries have the field names of the HTTP API."""
from dataclasses import dataclass
from typing import Any, Literal, NotRequired, TypedDict, get_args

Priority = Literal["highest", "high", "normal", "low", "lowest"]
PRIORITIES: tuple[Priority, ...] = get_args(Priority)
When = Literal["accepted", "failed", "ended"]
Why = Literal["delay", "backoff", "key", "key-limit", "transaction", "batch", "sleep", "signal", "children"]


@dataclass(frozen=True)
class Place:
    """The place of a job in its queue. Unlike an id, it never names another job."""

    partition: int
    offset: int


class QueueRules(TypedDict, total=False):
    """The rules of a queue. None means unlimited, for ever, off, no dead letters, or all results but None for a day."""

    tries: int | None
    backoff_ms: int
    backoff_max_ms: int
    lock_ms: int
    keep_ms: int | None
    dead_letters: str | None
    ordered: bool
    unique_ms: int
    unique_until: Literal["finished", "started"] | None
    rate: str | None
    concurrency: int | None
    key_rate: str | None
    key_concurrency: int | None
    fair: bool
    partitions: int
    results_ms: int | None
    priorities: bool
    batches: bool


class QueueChoices(QueueRules, total=False):
    """The arguments of `ensure`. These two count only when it makes the queue."""

    replication_factor: int
    adopt: bool


class QueueInfo(QueueRules):
    """The rules and the counts of a queue. A count is None if a leader is missing, or if the user lacks a right."""

    name: str
    paused: bool
    unset: list[str]
    """Nobody has chosen these rules. The first job that needs one turns it on."""
    ready: int | None
    locked: int | None
    waiting: int | None
    delayed: int | None
    followers: NotRequired[int | None]
    dead: int | None
    written: int | None
    oldest_ready_ms: int | None
    has_workers: bool | None
    limited_by: Literal["rate", "concurrency"] | None
    blocking_key: dict[str, Any] | None


class ScheduleInfo(TypedDict):
    """`id` and `queue` lack the client's prefix. `name` and `data` are those of its jobs, if its `value` has them."""

    id: str
    queue: str
    name: str | None
    data: NotRequired[Any]
    value: str | None
    cron: str | None
    zone: str
    every_ms: int | None
    key: str | None
    priority: Priority
    skip_unfinished: bool
    paused: bool
    creator: str | None
    created_ms: int
    next_ms: int | None
    last_ms: int | None
    problem: str | None
    advice: str | None


class SubscriptionInfo(TypedDict):
    """The counts of a subscription's events. `backlog` is the sum of the next three. None: a leader is missing."""

    backlog: int | None
    ready: int | None
    locked: int | None
    waiting: int | None
    dead: int | None
    has_workers: bool | None


class BatchInfo(TypedDict):
    """The counts of a batch's members. Every end but an acceptance is `failed`."""

    name: str
    total: int
    unfinished: int
    accepted: int
    failed: int


class JobTry(TypedDict):
    """One try of a job. `error` also has the reason of a snooze."""

    attempt: int
    worker: str | None
    started_ms: int | None
    ended_ms: int | None
    outcome: Literal["running", "accepted", "failed", "rejected", "lost", "snoozed", "returned", "cancelled"]
    error: str | None


class StepInfo(TypedDict):
    """A step, a wait or a call of a job. The job waits for those with the state `waiting`."""

    kind: Literal["step", "cursor", "sleep", "signal", "call"]
    name: str
    state: Literal["done", "waiting", "timed_out", "failed"]
    at_ms: int
    value: NotRequired[Any]
    until_ms: NotRequired[int]
    is_failed: NotRequired[bool]
    """A redrive repeats this step."""
    count: NotRequired[int]
    """The children of a call. It is the sum of the next three."""
    accepted: NotRequired[int]
    failed: NotRequired[int]
    unfinished: NotRequired[int]


class ParentInfo(TypedDict):
    """The job that has called this one. `queue` has the client's prefix."""

    queue: str
    partition: int
    offset: int | None
    step: str | None
    index: int


class ChildInfo(TypedDict):
    """A child of a call. `queue` has the client's prefix."""

    index: int
    queue: str
    partition: int
    offset: NotRequired[int]
    state: Literal["accepted", "failed", "unfinished"]
    result: NotRequired[Any]
    cause: NotRequired[str]
    error: NotRequired[str]


class JobInfo(TypedDict):
    """A job as the broker shows it. Bytes that are not UTF-8 are in the field that ends with `_base64`."""

    id: str | None
    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    key: NotRequired[str | None]
    key_base64: NotRequired[str]
    value: NotRequired[str | None]
    value_base64: NotRequired[str]
    headers: list[dict[str, str | None]]
    state: Literal["ready", "locked", "waiting", "dead", "finished"]
    outcome: Literal["accepted", "cancelled", "dropped", "redriven-or-dropped"] | None
    why: Why | None
    age_ms: int
    due_ms: int | None
    delivery_count: int | None
    last_error: str | None
    trace: str | None
    name: str | None
    data: NotRequired[Any]
    priority: Priority | None
    batch: str | None
    after: str | None
    when: When | None
    progress: Any
    result: Any
    result_error: str | None
    ended_ms: int | None
    worker: str | None
    lock_ends_ms: int | None
    started_ms: int | None
    run_ms: int | None
    history: list[JobTry] | None
    history_incomplete: bool | None
    letter: dict[str, Any] | None
    steps: list[StepInfo] | None
    """Those of an unfinished or dead job. Lists have None."""
    parent: ParentInfo | None
    is_complete: NotRequired[Literal[False]]
