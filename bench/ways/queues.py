"""Prepares Kontiki's queues for the cells of the table."""
import time
from dataclasses import dataclass, field
from typing import Any

from rig import Kontiki, wait_until
from scenarios.backlogs import FILL_SECONDS_MAX, SMALL_BYTES, fill
from ways import NEEDLE, SQS, Cell, Place

from _http import Http  # after rig, which finds it

REQUEST_BYTES_MAX = 900_000
REQUEST_JOBS_MAX = 1000
SHARED_BACKLOG_MIN = 100_000  # a smaller backlog is made anew for each cell, since a cell's own jobs would outweigh it
DAY_MS = 86_400_000


@dataclass
class Queues:
    """A backlog has jobs of 100 bytes that are due tomorrow, so that no worker takes them. A topic's are unread."""

    servers: Kontiki
    names: dict[object, str] = field(default_factory=dict)

    @property
    def http(self) -> Any:
        return Http(self.servers.brokers[0])

    def add(self, queue: str, count: int, size: int, **fields: str) -> None:
        if count >= SHARED_BACKLOG_MIN:
            due = {"due_at_ms": int(time.time() * 1000) + DAY_MS, "due_within_ms": DAY_MS} if fields else {}
            return fill(self.servers, queue, count, size, **due)
        at_once = min(REQUEST_JOBS_MAX, REQUEST_BYTES_MAX // size)
        for left in range(count, 0, -at_once):
            self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": "x" * size, **fields}] * min(left, at_once)})

    def wait_for(self, queue: str, state: str, count: int) -> None:
        wait_until(f"{count} jobs of {queue} are {state}",
                   lambda: self.http.get(f"/api/queues/{queue}")[state] == count, FILL_SECONDS_MAX)

    def for_cell(self, cell: Cell, backlog: int) -> str:
        is_fifo = (cell.row, cell.column) == ("unique", SQS)
        kind = "fifo" if is_fifo else cell.row if cell.row in ("event", "unique") else "plain"
        is_saved = cell.row in ("backup", "restore")
        key = kind if backlog >= SHARED_BACKLOG_MIN and not is_saved else cell
        if key in self.names:
            return self.names[key]
        name = self.names[key] = f"{kind}-{len(self.names)}{'.fifo' if is_fifo else ''}"
        if kind == "event":
            self.servers.create_topic(name)
            self.http.must("PUT", f"/api/topics/{name}/subscriptions/all", {})
            if backlog >= SHARED_BACKLOG_MIN:
                fill(self.servers, name, backlog, SMALL_BYTES)
            else:
                self.http.produce(name, ["x" * SMALL_BYTES] * backlog)
            return name
        rules = {"fifo": ("--ordered", "--unique-for", "5m"), "unique": ("--unique-until", "finished")}
        self.servers.create_queue(name, *rules.get(kind, ()))
        if not is_saved:
            self.add(name, backlog, SMALL_BYTES, delay="1d")
            self.wait_for(name, "waiting", backlog)
        return name

    def prepare(self, place: Place) -> None:
        """Adds the jobs that one call of the row handles."""
        queue, is_search = place.queue, place.row in ("key", "text")
        self.add(queue, place.count, place.size)
        if is_search:
            self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": NEEDLE, "key": NEEDLE}]})
        self.wait_for(queue, "ready", place.count + is_search)
        if place.row == "redrive":
            rejected = 0
            while rejected < place.count:
                jobs = self.http.post(f"/queues/{queue}/{queue}/take?max={REQUEST_JOBS_MAX}&wait=1s")["messages"]
                if jobs:
                    self.http.post(f"/queues/{queue}/{queue}/reject", {"receipts": [job["receipt"] for job in jobs]})
                rejected += len(jobs)
            self.wait_for(queue, "dead", place.count)

    def cancel_ready(self, queue: str) -> None:
        body: dict[str, Any] = {"where": {"state": "ready"}}
        while cursor := self.http.post(f"/api/queues/{queue}/jobs/cancel-all", body)["cursor"]:
            body["cursor"] = cursor
