"""A client that records jobs in memory, and runs them inline."""
import asyncio
import json
from base64 import b64decode
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any
from urllib.parse import parse_qsl

from ._client import Client
from ._encoder import Encoder
from ._engine.caller import acceptance
from ._engine.handlers import Handler
from ._engine.reasons import line_of
from ._engine.verdict import short_line
from ._errors import CONFLICT, NOT_FOUND, KontikiError, UnknownName
from ._hooks import Hook
from ._job import Job, Reject
from ._limits import pop_limits
from ._login import Login
from ._transport import Answer, Request, Transport
from ._types import PRIORITIES, JobInfo, Priority
from ._worker import Worker

NEEDS_BROKER = "FakeClient has no broker for this call. Use drain(worker), or kontiki.testing.start_broker."


@dataclass(frozen=True)
class Recorded:
    """A job that has not run yet. Its data has passed through JSON."""

    queue: str
    id: str
    name: str
    data: Any
    key: str | None
    delay: float | None
    unique_id: str | None
    priority: Priority
    headers: dict[str, str]


class Memory(Transport):
    """Answers the requests of a Queue. Each entry has the fields of an add, and those of a shown job."""

    has_rules = False

    def __init__(self) -> None:
        super().__init__([], Login(None, None, None), 30)
        self.clear()

    def clear(self) -> None:
        self.entries: list[dict[str, Any]] = []
        self.lines: dict[tuple[str, str], deque[dict[str, Any]]] = {}  # the ready entries, by queue and priority
        self._by_id: dict[tuple[str, str], dict[str, Any]] = {}
        self.events: list[dict[str, Any]] = []
        self._read: dict[str, int] = {}

    def next_event(self, topic: str, group: str) -> dict[str, Any] | None:
        """Each subscription starts at the oldest event, and gets a copy."""
        for place in range(self._read.get(group, 0), len(self.events)):
            self._read[group] = place + 1
            if self.events[place]["topic"] == topic:
                return dict(self.events[place])
        return None

    def attempt(self, *arguments: Any, **options: Any) -> Answer:
        return Answer({}, KontikiError(NEEDS_BROKER))

    def call(self, request: Request, *arguments: Any, **options: Any) -> Any:
        path, _, query = request.path.partition("?")
        _, queue, *route = path.removeprefix("/api").split("/")[1:]
        body: Any = request.body
        if path.startswith("/topics/"):
            return {"offsets": [self._publish(queue, record) for record in body["records"]]}
        if route == ["add"]:
            return {"jobs": [self._add(queue, job) for job in json.loads(body)["jobs"]]}
        if route == ["job"]:
            return self._show(queue, dict(parse_qsl(query)))
        if route == ["purge"]:
            return {"purged": self._end(queue, None, "dropped")}
        if route == ["jobs", "cancel"]:
            if not self._end(queue, body["ids"][0], "cancelled"):
                raise KontikiError("The job is unknown or over.", 409, CONFLICT)
        elif request.method != "PUT" and route not in (["pause"], ["resume"]):
            raise KontikiError(NEEDS_BROKER)
        return {}

    def _add(self, queue: str, job: dict[str, Any]) -> dict[str, Any]:
        id = job.get("unique_id") or job["id"]
        entry = self._by_id.get((queue, id), {})
        is_repeat = "unique_id" in job and entry.get("state") == "ready"
        if not is_repeat:
            entry = self._by_id[queue, id] = {
                **dict.fromkeys(JobInfo.__required_keys__), "key": None, "headers": {}, "priority": "normal", **job,
                "id": id, "topic": queue, "partition": 0, "offset": len(self.entries), "state": "ready",
                "history": [], "history_incomplete": False,
                "timestamp_ms": round(datetime.now().timestamp() * 1000)}
            self.entries.append(entry)
            self.lines.setdefault((queue, entry["priority"]), deque()).append(entry)
        return {"partition": 0, "offset": entry["offset"], "is_repeat": is_repeat}

    def _publish(self, topic: str, record: dict[str, Any]) -> dict[str, int]:
        headers = {header["key"]: b64decode(header["value"]).decode() for header in record["headers"]}
        place = {"partition": 0, "offset": len(self.events)}
        self.events.append({**record, **place, "id": headers.pop("x-opt-delivery-id"), "headers": headers,
                            "topic": topic, "priority": "normal",
                            "timestamp_ms": round(datetime.now().timestamp() * 1000)})
        return place

    def _show(self, queue: str, query: dict[str, str]) -> dict[str, Any]:
        try:
            entry = self._by_id[queue, query["id"]] if "id" in query else self.entries[int(query["offset"])]
        except LookupError:
            raise KontikiError("The job is unknown.", 404, NOT_FOUND) from None
        return {**entry, "headers": [{"name": name, "value": value} for name, value in entry["headers"].items()]}

    def _end(self, queue: str, id: str | None, outcome: str) -> int:
        ended = [one for one in self.entries
                 if one["topic"] == queue and one["state"] == "ready" and id in (None, one["id"])]
        for entry in ended:
            self.lines[queue, entry["priority"]].remove(entry)
            entry.update(state="finished", outcome=outcome)
        return len(ended)


class FakeClient(Client):
    """A Client for unit tests. It needs no broker, and knows no rules of queues."""

    def __init__(self, *, encoder: Encoder | None = None, hooks: Sequence[Hook] = ()) -> None:
        self._memory = Memory()
        self._set_up(self._memory, encoder, hooks)

    @property
    def jobs(self) -> list[Recorded]:
        """The jobs that have not run yet, in the order of their adds."""
        return [self._recorded(entry) for entry in self._memory.entries if entry["state"] == "ready"]

    @property
    def events(self) -> list[Recorded]:
        """All published events, in their order. `queue` has the name of the topic."""
        return [self._recorded(event) for event in self._memory.events]

    def clear(self) -> None:
        """Forgets all jobs and events."""
        self._memory.clear()

    def drain(self, worker: Worker) -> int:
        """Runs the jobs of the worker's queues on this thread, follow-up jobs too, and returns their number.

        It ignores delays. Each job gets one try, and a handler's exception is raised here.
        """
        count = 0
        loop = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        try:
            while entry := self._next(worker):
                with self._trying(worker, entry) as (handler, job):
                    self._accept(entry, worker._handlers.call(
                        handler, job, lambda result: loop.get_loop().run_until_complete(result)))
                count += 1
        finally:
            loop.close()
        return count

    async def drain_async(self, worker: Worker) -> int:
        """Like `drain`, on the caller's event loop."""
        count = 0
        while entry := self._next(worker):
            with self._trying(worker, entry) as (handler, job):
                self._accept(entry, await worker._handlers.call_async(handler, job))
            count += 1
        return count

    def _recorded(self, entry: dict[str, Any]) -> Recorded:
        value = json.loads(entry["value"])
        delay = int(entry["delay"].removesuffix("ms")) / 1000 if "delay" in entry else None
        return Recorded(entry["topic"], entry["id"], value["name"], self._extensions.encoder.decode(value["data"]),
                        entry["key"], delay, entry.get("unique_id"), entry["priority"], entry["headers"])

    def _next(self, worker: Worker) -> dict[str, Any] | None:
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
        _note_try(entry, "running")
        try:
            if value["name"] not in worker._handlers:
                raise UnknownName(f"This worker has no handler for the name {value['name']!r}.")
            headers = dict(entry["headers"])
            pop_limits(headers)
            job = Job(entry["id"], value["name"], value["data"], entry["key"], entry["topic"], attempt=1, partition=0,
                      offset=entry["offset"], headers=headers, priority=entry["priority"], is_last_try=True,
                      added_at=datetime.fromtimestamp(entry["timestamp_ms"] / 1000, timezone.utc))
            job._progress.send = lambda text: entry.update(progress=text)
            yield worker._handlers.of(job), job
        except BaseException as error:
            entry.update(state="dead", last_error=short_line(line_of(error)))
            _note_try(entry, "rejected" if isinstance(error, Reject) else "failed")
            raise
        finally:
            entry["progress"] = None

    def _accept(self, entry: dict[str, Any], result: object) -> None:
        verdict = acceptance(result, self._extensions.encoder)
        entry.update(state="finished", outcome="accepted", result=verdict.result, result_error=verdict.result_error)
        _note_try(entry, "accepted")


def _note_try(entry: dict[str, Any], outcome: str) -> None:
    now_ms = round(datetime.now().timestamp() * 1000)
    if outcome == "running":
        entry["started_ms"] = now_ms
    else:
        entry["run_ms"] = max(now_ms - entry["started_ms"], 0)
    entry["history"] = [{"attempt": 1, "worker": None, "started_ms": entry["started_ms"], "outcome": outcome,
                         "ended_ms": None if outcome == "running" else now_ms, "error": entry.get("last_error")}]
