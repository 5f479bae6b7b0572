"""A client that records jobs in memory, and runs them inline."""
import asyncio
import json
import math
from bisect import bisect_left, insort
from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import copy_context
from dataclasses import dataclass
from datetime import datetime, timezone
from operator import itemgetter
from typing import Any
from urllib.parse import parse_qsl, unquote

from ._batch_results import getter_of
from ._client import Client
from ._encoder import Encoder
from ._engine.caller import acceptance
from ._engine.handlers import Handler
from ._engine.reasons import line_of
from ._engine.verdict import short_line
from ._errors import BAD_REQUEST, CONFLICT, NOT_FOUND, KontikiError, UnknownName
from ._fake_batches import Entry, FakeBatches, is_step_of
from ._fake_refusals import mistakes_in
from ._fake_rules import DROPPED_RESULT, FakeRules
from ._fake_schedules import FakeSchedules
from ._fake_steps import FakeSteps, note_failed_steps, steps_after_redrive
from ._flow import REASON_OF_DEAD_FOLLOWER
from ._flow_marks import BEGINS_FLOW, ON_FAILURE, pop_marks
from ._hooks import Hook
from ._job import Job, failed_steps_of, rejects, ungrouped
from ._limits import pop_limits
from ._login import Login
from ._steps.errors import Suspended
from ._transport import Answer, Request, Transport
from ._types import PRIORITIES, JobInfo, Priority, When
from ._worker import Worker

NEEDS_BROKER = "FakeClient has no broker for this call. Use drain(worker), or kontiki.testing.start_broker."
# These are the states of an unfinished job that does not run. A delayed job counts as ready.
OPEN = "ready", "waiting"


@dataclass(frozen=True)
class Recorded:
    """A job that has not ended yet. Its data has passed through JSON."""

    queue: str
    id: str
    name: str
    data: Any
    key: str | None
    delay: float | None
    unique_id: str | None
    priority: Priority
    headers: dict[str, str]
    ttl: float | None = None
    batch: str | None = None
    after: str | None = None
    when: When | None = None


class Memory(Transport):
    """Answers the requests of a Queue. Each entry has the fields of an add, and those of a shown job."""

    has_rules = False

    def __init__(self) -> None:
        super().__init__([], Login(None, None, None), 30)
        self.rules = FakeRules()
        self.clear()

    def clear(self) -> None:
        self.rules.forget_first_uses()
        self.schedules = FakeSchedules(self.rules)
        self.entries: list[dict[str, Any]] = []
        self.lines: dict[tuple[str, str], deque[dict[str, Any]]] = {}  # the ready entries, by queue and priority
        self._by_id: dict[tuple[str, str], dict[str, Any]] = {}
        self._added: list[dict[str, Any]] = []
        self.batches = FakeBatches(self._line_up)
        self.steps = FakeSteps(self.entries, self.rules, self._store, self._line_up, self._end_one)
        self.events: list[dict[str, Any]] = []
        self._read: dict[str, int] = {}
        self._published: dict[tuple[str, str], int] = {}

    def next_event(self, topic: str, group: str) -> dict[str, Any] | None:
        """Each subscription gets a copy."""
        for place in range(self._read.get(group, 0), len(self.events)):
            self._read[group] = place + 1
            if self.events[place]["topic"] == topic:
                return dict(self.events[place])
        return None

    def attempt(self, *arguments: Any, **options: Any) -> Answer:
        return Answer({}, KontikiError(NEEDS_BROKER))

    def call(self, request: Request, *arguments: Any, **options: Any) -> Any:
        answer = self._answer(request)
        self.batches.decide()
        return answer

    def _answer(self, request: Request) -> Any:
        path, _, query = request.path.partition("?")
        if path in ("/api/queues", "/api/schedules"):
            rows = self._queues() if path == "/api/queues" else self.schedules.of(dict(parse_qsl(query)).get("queue"))
            return {"total": len(rows), path.removeprefix("/api/"): rows}
        if path.startswith("/api/schedules/"):
            return self.schedules.answer(request.method, unquote(path.removeprefix("/api/schedules/")), request.body,
                                         dict(parse_qsl(query)).get("queue"))
        _, queue, *route = path.removeprefix("/api").split("/")[1:]
        body: Any = request.body
        if route == ["publish"]:
            return {"jobs": [self._publish(queue, event) for event in json.loads(body)["jobs"]]}
        if route[:1] == ["subscriptions"] and request.method == "GET":
            return self._backlog(queue, f"{queue}.{route[1]}")
        if route[:1] == ["subscriptions"]:
            self._read.setdefault(f"{queue}.{route[1]}", len(self.events) if body.get("start") == "latest" else 0)
            return {}
        if route == ["add"]:
            return {"jobs": self._add_all(queue, **json.loads(body))}
        if request.method == "PUT":
            self.rules.ensure(queue, body)
            return {"warnings": []}
        if route == ["batch"]:
            return self.batches.counts(queue, dict(parse_qsl(query))["name"])
        if route == ["batch", "results"]:
            if self.rules.of(queue).get("results_ms") == 0:
                raise KontikiError(f"The queue '{queue}' keeps no results. ensure(results_ms=None) keeps those of "
                                   "later jobs.", 409, CONFLICT)
            return {"results": self.batches.results(queue, dict(parse_qsl(query))["name"]), "cursor": None}
        if route == ["jobs"] and (wanted := dict(parse_qsl(query))).keys() == {"state", "batch"}:
            return {"cursor": None, "jobs": [dict(one) for one in self.entries
                                             if one["topic"] == queue and wanted.items() <= one.items()]}
        if route[:1] == ["dead-letters"] and queue == f"dlq.{body['topic']}":
            return self._move_letters(body, is_redrive=route[1] == "redrive")
        if route == ["job"]:
            return self._show(queue, dict(parse_qsl(query)))
        if route == ["job", "children"]:
            return self.steps.children(self._find(queue, wanted := dict(parse_qsl(query))), wanted)
        if route == ["jobs", "signal"]:
            return self.steps.signal(self._find(queue, body), body["name"], body["value"])
        if route == ["purge"]:
            return {"purged": self._end(queue, "dropped", lambda job: True)}
        if route == ["jobs", "cancel-all"]:
            count = self._end(queue, "cancelled", lambda job: job["state"] == "ready" and not _seconds_in(job, "delay"))
            return {"count": count, "cursor": None}
        if route == ["jobs", "cancel"]:
            if not self._end(queue, "cancelled", lambda job: job["id"] in body.get("ids", ())
                             or {"partition": 0, "offset": job["offset"]} in body.get("jobs", ())):
                raise KontikiError("The job is unknown or over.", 409, CONFLICT)
        elif route not in (["pause"], ["resume"]):
            raise KontikiError(NEEDS_BROKER)
        return {}

    def _check_batches(self, queue: str, jobs: list[dict[str, Any]]) -> None:
        """A broker refuses the whole request."""
        if not any("batch" in job or "after" in job for job in jobs):
            return
        for place, mistake in mistakes_in(jobs, queue, self.batches, lambda job: self._twin_of(queue, job),
                                          self.rules.of(queue).get("ordered", False)):
            raise KontikiError(f"Job {place} is refused: {mistake}.", 400, BAD_REQUEST)

    def _twin_of(self, queue: str, job: dict[str, Any]) -> Entry | None:
        entry = self._by_id.get((queue, job["unique_id"])) if "unique_id" in job else None
        if entry is None or "unique_id" not in entry:
            return None
        rules = self.rules.of(queue)
        if rules.get("unique_ms"):
            is_taken = datetime.now().timestamp() * 1000 - entry["timestamp_ms"] < rules["unique_ms"]
        else:
            has_started = rules.get("unique_until") == "started" and entry["delivery_count"]
            is_taken = entry["state"] in (*OPEN, "locked") and not has_started
        return entry if is_taken else None

    def _add_all(self, queue: str, jobs: list[dict[str, Any]], dry_run: bool = False) -> list[dict[str, Any]]:
        self.rules.check(queue, jobs)
        if dry_run:
            return []
        self._check_batches(queue, jobs)
        return [self._add(queue, job) for job in jobs]

    def _add(self, queue: str, job: dict[str, Any]) -> dict[str, Any]:
        self.rules.note_stored(queue, job)
        twin, flow = self._twin_of(queue, job), job.get("headers", {}).get(BEGINS_FLOW)
        if twin is None and flow is not None and is_step_of(flow, job.get("batch", "")):
            self.batches.begin(queue, flow)
        return {"partition": 0, "offset": (twin or self._store(queue, job))["offset"], "is_repeat": twin is not None}

    def _store(self, queue: str, job: dict[str, Any], replaced: Entry | None = None) -> Entry:
        id = job.get("unique_id") or job["id"]
        entry = self._by_id[queue, id] = {
            **dict.fromkeys(JobInfo.__required_keys__), "key": None, "headers": {}, "priority": "normal", **job,
            "id": id, "topic": queue, "partition": 0, "offset": len(self.entries),
            "history": [], "history_incomplete": False, "saved": {},
            "name": json.loads(job["value"])["name"], "timestamp_ms": round(datetime.now().timestamp() * 1000)}
        self.entries.append(entry)
        self._added.append(job)
        self.batches.join(entry, replaced)
        if entry["after"] is None:
            self._line_up(entry)
        return entry

    def _queues(self) -> list[dict[str, Any]]:
        names = self.rules.queues() | {one["topic"] for one in self.entries}
        counts = Counter((one["topic"], "waiting" if one["state"] == "ready" and _seconds_in(one, "delay")
                          else one["state"]) for one in self.entries)
        return [self.rules.of(name) | {"name": name}
                | {state: counts[name, state] for state in (*OPEN, "locked", "dead")} for name in sorted(names)]

    def _backlog(self, topic: str, group: str) -> dict[str, Any]:
        if group not in self._read:
            raise KontikiError(f"There is no subscription '{group}'.", 404, NOT_FOUND)
        ready = sum(event["topic"] == topic for event in self.events[self._read[group]:])
        return {"backlog": ready, "ready": ready, "locked": 0, "waiting": 0, "dead": 0, "has_workers": False}

    def _line_up(self, entry: Entry) -> None:
        entry["state"] = "ready"
        # A released follower keeps its place among the jobs of its priority.
        insort(self.lines.setdefault((entry["topic"], entry["priority"]), deque()), entry, key=itemgetter("offset"))

    def _move_letters(self, chosen: dict[str, Any], is_redrive: bool) -> dict[str, Any]:
        """A letter has the offset of its job."""
        fields = {"topic": "topic", "reason": "last_error", "name": "name", "batch": "batch", "after": "after"}
        entries = [self.entries[one["first"]] for one in chosen["ranges"]] if "ranges" in chosen else self.entries
        dead = [one for one in entries if one["state"] == "dead"
                and chosen.get("error_contains", "") in one["last_error"]
                and all(one[field] == chosen[name] for name, field in fields.items() if name in chosen)]
        with_expired = chosen.get("with_expired", False)
        going = self._returning(dead, with_expired) if is_redrive else dead
        for entry in going:
            entry.update(state="finished", outcome="redriven-or-dropped")
            if chosen.get("from_start"):
                entry["saved"] = {}
        count = self._send_back(going, with_expired) if is_redrive else len(going)
        answer: dict[str, Any] = {"count": count, "is_complete": True}
        if len(going) < len(dead):
            answer["warning"] = ("Some letters stay, because their ttl is over, an unfinished job has their unique id, "
                                 "or their flow has begun anew.")
        if not with_expired and (expired := sum(_ttl_left_ms(one) <= 0 for one in dead if one["state"] == "dead")):
            answer["expired"] = expired
        return answer

    def _returning(self, letters: list[Entry], with_expired: bool) -> list[Entry]:
        going, ids = [], set()
        for one in letters:
            takes_id, holder = "unique_id" in one, self._twin_of(one["topic"], one)
            is_twin = takes_id and (one["id"] in ids or (holder is not None and holder["state"] in (*OPEN, "locked")))
            if not is_twin and (with_expired or _ttl_left_ms(one) > 0) and self.batches.may_return(one):
                going.append(one)
                ids |= {one["id"]} if takes_id else set()
        return going

    def _send_back(self, letters: list[Entry], with_expired: bool) -> int:
        """The later steps of their flows return too, and on_failure waits again. Returns the number of all letters."""
        count = 0
        while letters:
            count += len(letters)
            returned = []
            for entry in letters:
                entry.update(state="finished", outcome="redriven-or-dropped")
                job = {name: value for name, value in self._added[entry["offset"]].items()
                       if name not in ("delay", "ttl")}
                if 0 < (left_ms := _ttl_left_ms(entry)) < math.inf:
                    job["ttl"] = f"{math.ceil(left_ms)}ms"
                returned.append(self._store(entry["topic"], job, entry))
                returned[-1]["saved"] = steps_after_redrive(entry)
            letters = []
            members = {(one["topic"], one["batch"]): one for one in returned}
            for member in members.values():
                batch = self.batches.repaired_by(member)
                followers = [] if batch is None else batch.followers
                letters += self._returning([one for one in followers if one["state"] == "dead"
                                            and one["last_error"] == REASON_OF_DEAD_FOLLOWER], with_expired)
                if batch is not None and ON_FAILURE in member["headers"] and not any(
                        (one["why"], one["when"]) == ("batch", "failed") for one in followers):
                    job = json.loads(member["headers"][ON_FAILURE])
                    job.setdefault("id", job.pop("unique_id", None))
                    self._store(member["topic"], job)
        return count

    def _publish(self, topic: str, event: dict[str, Any]) -> dict[str, Any]:
        offset = self._published.setdefault((topic, event["token"]), len(self.events))
        if offset == len(self.events):
            self.events.append({"key": None, "headers": {}, **event, "topic": topic, "offset": offset,
                                "priority": "normal", "timestamp_ms": round(datetime.now().timestamp() * 1000)})
        return {"partition": 0, "offset": offset, "is_repeat": False}

    def _find(self, queue: str, query: dict[str, str]) -> Entry:
        try:
            return self._by_id[queue, query["id"]] if "id" in query else self.entries[int(query["offset"])]
        except LookupError:
            raise KontikiError("The job is unknown.", 404, NOT_FOUND) from None

    def _show(self, queue: str, query: dict[str, str]) -> dict[str, Any]:
        entry = self._find(queue, query)
        letter = {"topic": f"dlq.{queue}", "partition": 0, "offset": entry["offset"]}
        return {**{name: value for name, value in entry.items() if name not in ("saved", "caller")},
                **self.steps.shown(entry), "letter": letter if entry["state"] == "dead" else None,
                "headers": [{"name": name, "value": value} for name, value in entry["headers"].items()]}

    def _end(self, queue: str, outcome: str, is_chosen: Callable[[dict[str, Any]], bool]) -> int:
        ended = [one for one in self.entries if one["topic"] == queue and one["state"] in OPEN and is_chosen(one)]
        for entry in ended:
            self._end_one(entry, outcome)
        return len(ended)

    def _end_one(self, entry: Entry, outcome: str = "cancelled") -> None:
        if entry["state"] not in OPEN:  # the end of its parent has come first
            return
        if entry["state"] == "ready":
            line = self.lines[entry["topic"], entry["priority"]]
            del line[bisect_left(line, entry["offset"], key=itemgetter("offset"))]
        entry.update(state="finished", outcome=outcome, why=None)
        self.batches.end(entry)
        self.steps.end(entry)


def _seconds_in(entry: dict[str, Any], field: str) -> float | None:
    return int(entry[field].removesuffix("ms")) / 1000 if field in entry else None


def _ttl_left_ms(entry: Entry) -> float:
    if (ttl := _seconds_in(entry, "ttl")) is None:
        return math.inf
    return float(entry["timestamp_ms"]) + (ttl + (_seconds_in(entry, "delay") or 0) - datetime.now().timestamp()) * 1000


class FakeClient(Client):
    """A Client for unit tests. It needs no broker, and accepts and refuses the adds that a broker does."""

    def __init__(self, *, encoder: Encoder | None = None, hooks: Sequence[Hook] = ()) -> None:
        self._memory = Memory()
        self._set_up(self._memory, encoder, hooks)

    @property
    def jobs(self) -> list[Recorded]:
        """The jobs that are ready or wait, in the order of their adds."""
        return [self._recorded(entry) for entry in self._memory.entries if entry["state"] in OPEN]

    @property
    def events(self) -> list[Recorded]:
        """All published events, in their order. `queue` has the name of the topic."""
        return [self._recorded(event) for event in self._memory.events]

    def clear(self) -> None:
        """Forgets all jobs, events and schedules."""
        self._memory.clear()
        self._adder.homes.clear()

    def skip_timeouts(self) -> int:
        """Lets each wait and call that has a time end now, and returns their number."""
        return self._memory.steps.skip_timeouts()

    def drain(self, worker: Worker, *more: Worker) -> int:
        """Runs the jobs of the workers' queues on this thread, follow-up jobs too, and returns how many have ended.

        It ignores delays, sleeps and expiry. Each job gets one try, and a handler's exception is raised here. That of
        a child becomes `ChildFailed` in its parent. A job that waits for a signal stays.
        A follower runs once its batch allows it. So after a failure, the next call runs `on_failure`.
        """
        count = 0
        loop = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        try:
            while found := self._next(worker, *more):
                owner, entry = found
                with self._trying(owner, entry) as (handler, job):
                    self._accept(entry, copy_context().run(
                        owner._handlers.call, handler, job, lambda result: loop.get_loop().run_until_complete(result)))
                count += entry["state"] == "finished"
        finally:
            loop.close()
        return count

    async def drain_async(self, worker: Worker, *more: Worker) -> int:
        """Like `drain`, on the caller's event loop."""
        count = 0
        while found := self._next(worker, *more):
            owner, entry = found
            with self._trying(owner, entry) as (handler, job):
                # As in a worker, the job has its own task, and so its own context variables.
                self._accept(entry, await asyncio.create_task(owner._handlers.call_async(handler, job)))
            count += entry["state"] == "finished"
        return count

    def _recorded(self, entry: dict[str, Any]) -> Recorded:
        value, headers = json.loads(entry["value"]), dict(entry["headers"])
        pop_marks(headers)
        return Recorded(entry["topic"], entry["id"], value["name"], self._extensions.encoder.decode(value["data"]),
                        entry["key"], _seconds_in(entry, "delay"), entry.get("unique_id"), entry["priority"],
                        headers, _seconds_in(entry, "ttl"), entry.get("batch"), entry.get("after"),
                        entry.get("when"))

    def _next(self, *workers: Worker) -> tuple[Worker, Entry] | None:
        return next(((worker, entry) for worker in workers if (entry := self._next_of(worker))), None)

    def _next_of(self, worker: Worker) -> Entry | None:
        if worker._routes.group is not None:
            return self._memory.next_event(worker._routes.names[0], worker._routes.group)
        for level in PRIORITIES:
            if lines := [line for queue in worker._routes.names if (line := self._memory.lines.get((queue, level)))]:
                return min(lines, key=lambda line: int(line[0]["offset"])).popleft()
        return None

    @contextmanager
    def _trying(self, worker: Worker, entry: dict[str, Any]) -> Iterator[tuple[Handler, Job[Any]]]:
        value = json.loads(entry["value"])
        entry.update(state="locked", delivery_count=1)
        headers = dict(entry["headers"])
        pop_limits(headers)
        job = Job(entry["id"], value["name"], value["data"], entry["key"], entry["topic"], attempt=1, partition=0,
                  offset=entry["offset"], headers=headers, priority=entry["priority"], is_last_try=True,
                  added_at=datetime.fromtimestamp(entry["timestamp_ms"] / 1000, timezone.utc),
                  batch=entry.get("batch"), after=entry.get("after"), _when=entry.get("when"),
                  _role=pop_marks(headers))
        job._members.read = getter_of(self._memory)
        steps = job._hold.link = self._memory.steps
        job._hold.message = steps.message_of(entry)
        job._progress.send = lambda text: entry.update(progress=text)
        _note_try(entry, "running")
        cause = None
        try:
            try:
                yield worker._handlers.of(job) if job.name in worker._handlers else UNKNOWN, job
            except Suspended:
                if job._hold.steps is None or not job._hold.steps.verdict:
                    raise
                steps.wait(entry, job._hold.steps.verdict)
                return _note_try(entry, "returned")
        except BaseException as error:
            cause = "rejected" if rejects(ungrouped(error)) else "tries"
            entry.update(state="dead", last_error=short_line(line_of(ungrouped(error))))
            note_failed_steps(entry, failed_steps_of(job, error))
            _note_try(entry, "rejected" if cause == "rejected" else "failed")
            worker._journal.tell("failed", job, error, True)
            if "caller" not in entry or not isinstance(error, Exception):
                raise
            entry.update(state="finished", outcome="dropped")  # a child gets no letter
        else:
            worker._journal.tell("completed", job)
        finally:
            entry["progress"] = None
            if entry["state"] not in OPEN:
                self._memory.batches.end(entry)
                steps.end(entry, cause)
                self._memory.batches.decide()

    def _accept(self, entry: dict[str, Any], result: object) -> None:
        verdict = acceptance(result, self._extensions.encoder)
        is_dropped = "caller" not in entry and self._memory.rules.of(entry["topic"]).get("results_ms") == 0
        if result is not None and is_dropped:
            verdict = verdict._replace(result=None, result_error=DROPPED_RESULT)
        entry.update(state="finished", outcome="accepted", result=verdict.result, result_error=verdict.result_error)
        _note_try(entry, "accepted")


def _refuse(job: Job[Any]) -> None:
    raise UnknownName(f"This worker has no handler for the name {job.name!r}.")


UNKNOWN = Handler(_refuse, None, math.inf, None)


def _note_try(entry: dict[str, Any], outcome: str) -> None:
    now_ms = round(datetime.now().timestamp() * 1000)
    if outcome == "running":
        entry["started_ms"] = now_ms
    else:
        entry["run_ms"] = max(now_ms - entry["started_ms"], 0)
    entry["history"] = [{"attempt": 1, "worker": None, "started_ms": entry["started_ms"], "outcome": outcome,
                         "ended_ms": None if outcome == "running" else now_ms, "error": entry.get("last_error")}]
