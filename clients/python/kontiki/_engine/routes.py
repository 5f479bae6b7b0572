"""A worker's requests. Each method makes one attempt, and blocks."""
import json
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple, TypeVar

from .._adder import BYTES_MAX
from .._batch_results import getter_of
from .._errors import NO_GROUP, KontikiError, error_in
from .._job import job_in
from .._steps.link import BrokerLink
from .._time import clock
from .._transport import Answer, Request, Transport
from .lease import Lease
from .verdict import Verdict

BATCH_MAX = 1000
ENTRY_BYTES = 200  # a receipt, and the names of its fields
# A take whose answer is not read costs its jobs a try. So a stop waits for the last take, which must be short.
TAKE_WAIT_MS = 2000
LOCK_MS_MIN = 1000  # a queue of SQS can have less, which is too short to renew
LOCK_MS_USUAL = 30_000
NO_PROGRESS_SECONDS = 60  # after a refusal; then progress is sent again

Item = TypeVar("Item")


class Ask(NamedTuple):
    slots: int  # any job may come for these
    prefetch: int = 0  # further jobs, if the leader lets them wait in the worker
    wait_ms: int = 0

    @property
    def query(self) -> str:
        prefetch = f"&prefetch={self.prefetch}" if self.prefetch else ""
        return f"max={self.slots}{prefetch}&wait={self.wait_ms}ms"


class Reply(NamedTuple):
    taken: list[Lease]
    refused: dict[str, KontikiError]  # by receipt
    error: KontikiError | None
    note: KontikiError | None = None  # for the log
    # The jobs of these receipts were cancelled before their acceptance.
    cancelled: Sequence[str] = ()
    allows_prefetch: bool = False


def batches(items: list[Item], text_of: Callable[[Item], str | None]) -> Iterator[list[Item]]:
    """Splits by count, and by the bytes of the items' texts."""
    first = total = 0
    for place, item in enumerate(items):
        size = ENTRY_BYTES + (len(json.dumps(text)) if (text := text_of(item)) else 0)
        if place - first == BATCH_MAX or (total and total + size > BYTES_MAX):
            yield items[first:place]
            first, total = place, 0
        total += size
    if items:
        yield items[first:]


class Routes:
    """Threads may share it once `check_queues` has succeeded."""

    def __init__(self, transport: Transport, queues: list[str], worker: str, group: str | None = None) -> None:
        """With the group of a subscription, its topic is the one queue."""
        self.group = group
        self.names = [queue.partition(":")[0] for queue in queues]
        self.backoff = transport.new_backoff()  # of takes
        self.link = BrokerLink(transport)
        self._transport = transport
        self._read_results = getter_of(transport)
        self._prefix = transport.prefix
        self._from = ",".join(self._prefix + queue for queue in queues)
        self._taker = f"&worker={worker}&spare=true"
        self._no_progress_until = 0.0
        self._lock = ""  # a parameter, unless the queue's own lock serves
        self._take_timeout = 5.0

    def check_queues(self, timeout: float) -> KontikiError | None:
        """A take alone would also work on a plain topic."""
        if self.group is not None:
            error = self._transport.attempt(Request("GET", f"/api/group?name={self.group}&limit=1"), timeout).error
            if error is not None and error.code == NO_GROUP:
                error.args = (f"The subscription '{self.group}' does not exist. Call its ensure() first.",)
            return error
        locks_ms = []
        for name in self.names:
            queue, error = self._transport.attempt(Request("GET", f"/api/queues/{self._prefix}{name}"), timeout)
            if error is not None:
                return error
            locks_ms.append(queue["lock_ms"])
        if min(locks_ms) < LOCK_MS_MIN:
            self._lock = f"&lock={LOCK_MS_USUAL}ms"
        self._take_timeout = min(max(min(locks_ms) / 3000, 5), 30)
        return None

    def take(self, ask: Ask) -> Reply:
        route = f"take?from={self._from}&" if self.group is None else f"{self._from}/{self.group}/take?"
        return self._take(f"/queues/{route}", ask, None, [])

    def take_last(self, ask: Ask) -> Reply:
        """A burst ends if this finds no job. A broker decides a redriven follower within the time of two takes."""
        reply = self.take(ask)
        if reply.taken or reply.error is not None or self.group is not None:
            return reply
        for name in self.names:
            request = Request("GET", f"/api/queues/{self._prefix}{name}")
            queue, error = self._transport.attempt(request, self._take_timeout)
            if error is not None or queue.get("followers") or queue.get("ready"):
                return self.take(ask)
        return reply

    def settle_and_take(self, verdicts: Sequence[tuple[Lease, Verdict]], ask: Ask) -> Reply:
        """It serves only one queue."""
        body: dict[str, list[object]] = defaultdict(list)
        for lease, verdict in verdicts:
            choices = {name: text for name, text in (("reason", verdict.reason), ("wait", verdict.wait)) if text}
            body[verdict.kind].append(_entry(lease, verdict.own_fields | choices))
        return self._take(f"{self._path_of(verdicts[0][0])}/next?", ask, body, [lease for lease, _ in verdicts])

    def settle(self, verdicts: Sequence[tuple[Lease, Verdict]], timeout: float) -> Reply:
        """The verdicts are of one queue, and differ only in their own fields."""
        first = verdicts[0][1]
        if first.kind == "wait":
            [(lease, _)] = verdicts
            wait = {"receipt": lease.receipt, "action": "wait", "for": first.waits}
            return _reply(clock(), self._post(f"/queues/{self._prefix}{lease.job.queue}/steps", wait, timeout), [lease])
        action = first.kind.replace("_", "-") + (f"?wait={first.wait}" if first.wait else "")
        body: dict[str, object] = {"receipts": [_entry(lease, verdict.own_fields) for lease, verdict in verdicts]}
        if first.reason:
            body["reason"] = first.reason
        return self._send(action, [lease for lease, _ in verdicts], body, timeout)

    def extend(self, leases: list[Lease], timeout: float) -> Reply:
        """The leases are of one queue, and have the same length of lock. A refused progress costs no lock."""
        action = f"extend?lock={leases[0].lock_ms}ms"
        refusal = None
        if clock() >= self._no_progress_until and any(lease.sent_progress for lease in leases):
            entries = [_entry(one, {"progress": one.sent_progress} if one.sent_progress else {}) for one in leases]
            reply = self._send(action, leases, {"receipts": entries}, timeout)
            if reply.error is None or reply.error.status not in (400, 413):
                return reply
            self._no_progress_until = clock() + NO_PROGRESS_SECONDS
            refusal = KontikiError(f"Progress does not show. {reply.error}")
        return self._send(action, leases, {"receipts": [one.receipt for one in leases]}, timeout)._replace(note=refusal)

    def _send(self, action: str, leases: list[Lease], body: object, timeout: float) -> Reply:
        return _reply(clock(), self._post(f"{self._path_of(leases[0])}/{action}", body, timeout), leases)

    def _take(self, route: str, ask: Ask, body: object, sent: list[Lease]) -> Reply:
        path = f"{route}{ask.query}{self._lock}{self._taker}"
        reply = _reply(clock(), self._post(path, body, ask.wait_ms / 1000 + self._take_timeout), sent)
        for lease in reply.taken:
            lease.job._members.read, lease.job._hold.link = self._read_results, self.link
        return reply

    def _post(self, path: str, body: object, timeout: float) -> Answer:
        answer = self._transport.attempt(Request("POST", path, body), timeout)
        # The rest of the worker knows only the application's names.
        for message in answer.fields.get("messages", ()):
            message["topic"] = message["topic"].removeprefix(self._prefix)
            message["keeps_steps"] = answer.fields.get("keeps_steps")
        return answer

    def _path_of(self, lease: Lease) -> str:
        topic = self._prefix + lease.job.queue
        return f"/queues/{topic}/{self.group or topic}"


def _entry(lease: Lease, fields: dict[str, object]) -> object:
    return {"receipt": lease.receipt, **fields} if fields else lease.receipt


def _reply(sent_at: float, answer: Answer, sent: list[Lease]) -> Reply:
    """A lock counts from the request, because the answer may have waited for a frozen process."""
    fields, error = answer
    taken = [Lease(job_in(one), one, fields["lock_ms"], sent_at, fields.get("keeps_results", False),
                   is_last_try=one["is_last_try"], is_suspect=one.get("is_suspect", False))
             for one in fields.get("messages", ())]
    if error is not None and "failed" not in fields:
        return Reply(taken, {lease.receipt: error for lease in sent}, error)
    # Each receipt counts by itself, whatever the status.
    refused = dict(zip(fields.get("failed", ()), map(error_in, fields.get("problems", ()))))
    return Reply(taken, refused, error, cancelled=fields.get("cancelled", ()),
                 allows_prefetch=fields.get("allows_prefetch", False))
