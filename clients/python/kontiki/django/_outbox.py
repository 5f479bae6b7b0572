"""Stores jobs in the caller's transaction, and relays them. docs/design/libraries.md says why each is added once."""
import hashlib
import json
import re
import secrets
import threading
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from datetime import datetime
from itertools import groupby
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from django.apps import apps
from django.core.exceptions import ImproperlyConfigured
from django.db import Error as DatabaseError
from django.db import connections, transaction
from django.db.models import Case, F, Q, QuerySet, When

from .. import _checks
from .._adder import BYTES_MAX, JOBS_MAX, parts
from .._engine.journal import logger
from .._errors import KontikiError, is_final
from .._job import Job, current_job
from .._flow_marks import BEGINS_FLOW
from .._new_job import NewJob, PackedJob, hooked, pack_jobs, quoted, uses_batches, with_delay
from .._queue import Queue
from .._time import clock
from .._types import JobInfo
from ._options import Options

POLL_SECONDS = 0.2
FAILURE_SECONDS = 2
CLAIM_SECONDS = 15  # with the 100 s of an add, less than the two minutes for which a broker knows a token
REFUSED_SECONDS = 60
LOOKUP_SECONDS = 3  # of a round, so that a slow link leaves time for the add
CLOSING_SECONDS = 0.5
HELD_SECONDS = 1
SCANNED_ROWS = 100
# A broker refuses a flow with these words if it repeats an unfinished one.
REPEATED_FLOW = re.compile("has the same unique id|repeat a unique id|has not ended yet")

# A running member has added these rows to its own batch.
_own_members: WeakKeyDictionary[Job[Any], list[tuple[Options, int]]] = WeakKeyDictionary()


def rows_of(options: Options) -> "QuerySet[Any]":
    if not apps.is_installed("kontiki.django"):
        raise ImproperlyConfigured("The outbox needs 'kontiki.django' in INSTALLED_APPS.")
    model = apps.get_model("kontiki", "OutboxJob")
    return QuerySet(model, using=options.database).filter(backend=options.alias)


def rows_by_id(options: Options, queue: str, id: str) -> "QuerySet[Any]":
    # PostgreSQL refuses some characters, which no token has.
    tokens = [_digest(id), *([id] if id.isalnum() else [])]
    return rows_of(options).filter(queue=queue, token__in=tokens).order_by("id")


def is_job_of(packed: str, job: JobInfo) -> bool:
    """Jobs may share an id that the caller has chosen. Their values then differ by their tokens."""
    fields = json.loads(packed)
    return bool(fields["token"] == job["id"] or fields["value"] == job.get("value"))


def store(options: Options, queue: str, jobs: list[NewJob], *, is_flow: bool = False) -> list[int]:
    """Stores all jobs or none, and returns the ids of their rows. The delay of each job is a time."""
    encoder, hooks = options.queues.client._extensions
    times = [job.pop("delay", None) for job in jobs]
    for job, run_after in zip(jobs, times):
        _checks.batch_fields(job.get("batch"), job.get("after"), job.get("when"), run_after is not None)
    rows, running, ids = rows_of(options), current_job(), []
    with hooked(hooks, queue, jobs) as staged, transaction.atomic(rows.db) if is_flow else nullcontext():
        all_packed = pack_jobs(staged, encoder)
        options.queues.queue(queue)._check_followers(all_packed)
        for job, packed, run_after in zip(jobs, all_packed, times):
            token = packed.id if packed.id == job["token"] else _digest(packed.id)
            row = rows.create(backend=options.alias, queue=queue, token=token, job=packed.json, size=len(packed.json),
                              run_after=run_after)
            ids.append(row.id)
            if running is not None and running.batch is not None and packed.batch == running.batch:
                _own_members.setdefault(running, []).append((options, row.id))
        if is_flow:
            rows.filter(id__in=ids).update(flow_end=ids[-1])
    return ids


def await_own_members(job: Job[Any]) -> None:
    """A member must not end before the members that it has added are in the queue. Its followers would start."""
    for options, id in _own_members.pop(job, ()):
        while rows_of(options).filter(id=id).exists():
            if job.aborted.wait(POLL_SECONDS):
                return


def withdraw(options: Options, queue: str, id: str) -> Any:
    """Deletes each row with this id once no relay has it. Returns the last of them, or None."""
    rows, ends_at, deleted = rows_by_id(options, queue, id), clock() + 2 * CLAIM_SECONDS, None
    if any("batch" in json.loads(job) for job in rows.values_list("job", flat=True)):
        raise KontikiError(f"The job {id} is a member of a batch, and is still in the outbox. Without it, the batch "
                           "would count as accepted. Cancel it once it is in its queue.")
    while (row := rows.only("claims", "token").first()) is not None:
        is_free = Q(claimed_by=0) | Q(claimed_until__lte=int(time.time()))
        if rows.filter(is_free, id=row.id, claims=row.claims).update(claimed_until=int(time.time()) + CLAIM_SECONDS):
            rows.filter(id=row.id).delete()
            deleted = row
        elif clock() >= ends_at:
            raise KontikiError(f"A worker is still relaying the job {id}. Try again when a broker answers.")
        else:
            time.sleep(POLL_SECONDS)
    return deleted


def _digest(id: str) -> str:
    """It fits into the column `token`."""
    return hashlib.sha256(id.encode()).hexdigest()[:32]


def _has_job(queue: Queue, packed: str) -> bool:
    fields = json.loads(packed)
    job = queue.get(fields.get("unique_id") or fields["id"])
    return job is not None and is_job_of(packed, job)


def _order_fields(packed: str) -> dict[str, Any]:
    """Gives no field of a job that has neither a key nor a batch, which spares its parsing."""
    return dict(json.loads(packed)) if any(name in packed for name in ('"key":', '"batch":', '"after":')) else {}


class Row(NamedTuple):
    id: int
    queue: str
    token: str
    job: str
    run_after: datetime | None
    claims: int
    flow_end: int | None

    def packed(self) -> PackedJob:
        fields = _order_fields(self.job)
        job = PackedJob(self.token, fields.get("key"), self.job, fields.get("batch"), fields.get("after"))
        return with_delay(job, self.run_after)


def _unsent(queue: Queue, flow: list[Row]) -> list[Row]:
    """A flow is stored in order. An earlier claim may have added all of it, or the start of a large one."""
    if all(row.claims == 1 for row in flow):
        return flow
    if _has_job(queue, flow[-1].job):
        return []
    return [row for row in flow if not _has_job(queue, row.job)] if _has_job(queue, flow[0].job) else flow


def _by_flow(rows: list[Row]) -> Iterator[list[Row]]:
    """Gives each flow at the place of its first row, and the other rows between the flows."""
    firsts = {row.flow_end: row.id for row in reversed(rows) if row.flow_end is not None}
    in_order = sorted(rows, key=lambda row: row.id if row.flow_end is None else firsts[row.flow_end])
    return (list(group) for _, group in groupby(in_order, lambda row: row.flow_end))


class Blocker(NamedTuple):
    """A row that holds up later ones, and the time at which those are tried again."""

    id: int
    until: int

    @classmethod
    def of(cls, row: Any) -> "Blocker":
        """A row that was put off comes back at its time. Another relay may add its row at any moment."""
        return cls(row.id, max(0 if row.claimed_by else row.claimed_until, int(time.time()) + HELD_SECONDS))


def _first_member(rows: "QuerySet[Any]", batch: str) -> Blocker | None:
    """The data of a job cannot match, because its quotes are escaped."""
    members = rows.filter(job__contains=f'"batch":{quoted(batch)}')
    row = members.only("claimed_by", "claimed_until").order_by("id").first()
    return None if row is None else Blocker.of(row)


def _first_of_keys(rows: "QuerySet[Any]", keys: set[str]) -> dict[str, Blocker]:
    found: dict[str, Blocker] = {}
    keyed = rows.filter(job__contains='"key":').only("job", "claimed_by", "claimed_until").order_by("id")
    after = 0
    while len(found) < len(keys) and (page := list(keyed.filter(id__gt=after)[:SCANNED_ROWS])):
        for row in page:
            if (key := _order_fields(row.job).get("key")) in keys:
                found.setdefault(key, Blocker.of(row))
        after = page[-1].id
    return found


class Round:
    """Claims the oldest rows, adds their jobs, and deletes them. It holds no lock of the database during a request."""

    def __init__(self, options: Options, committed: tuple[int, int] | None = None) -> None:
        """A committing process gives the first and the last id of its rows. It leaves failed ones to the workers."""
        self.last_id = 0
        self.has_failed = False
        self._is_at_commit = committed is not None
        self._wanted = Q() if committed is None else Q(id__range=committed)
        self._queues = options.queues if committed is None else options.queues_at_commit
        self._all_rows = self._rows = rows_of(options)
        self._mark = secrets.randbits(62) + 1
        self._backend = options.alias
        self._began = clock()
        self._done: list[int] = []

    def run(self) -> bool:
        """Returns False if the outbox has no free row."""
        if not self._claim():
            return False
        by_queue = defaultdict(list)
        for row in map(Row._make, self._rows.order_by("id").values_list(*Row._fields)):
            by_queue[row.queue].append(row)
        try:
            for name, rows in by_queue.items():
                self._relay(name, rows)
        finally:
            is_whole = len(self._done) == sum(map(len, by_queue.values()))
            (self._rows if is_whole else self._rows.filter(id__in=self._done)).delete()
        if not is_whole:
            self._rows.update(claimed_until=0)
        return True

    def _claim(self) -> bool:
        now, mark = int(time.time()), self._mark
        free = self._rows.filter(claimed_until__lte=now)
        # Without statistics, PostgreSQL takes the plain condition for rare, and sorts the whole table in each round.
        is_free = Case(When(backend=self._backend, claimed_until__lte=now, then=True), default=False)
        oldest: QuerySet[Any] = QuerySet(free.model, using=free.db).filter(is_free, self._wanted)
        ids: list[int] = []
        flow_ends: set[int] = set()
        total = 0
        for id, size, flow_end in oldest.order_by("id").values_list("id", "size", "flow_end")[:JOBS_MAX]:
            if (total := total + size) > BYTES_MAX and ids:
                break
            ids.append(id)
            if flow_end is not None:
                flow_ends.add(flow_end)
        if ids:
            span, self.last_id = (ids[0], max([ids[-1], *flow_ends])), ids[-1]
            chosen = free.filter(Q(id__lte=ids[-1]) | Q(flow_end__in=flow_ends), id__range=span)
            chosen.update(claims=F("claims") + 1, claimed_by=mark, claimed_until=now + CLAIM_SECONDS)
            self._rows = self._rows.filter(id__range=span, claimed_by=mark)
        return bool(ids)

    def _relay(self, name: str, rows: list[Row]) -> None:
        try:
            with self._queues.using(name) as queue:
                for group in _by_flow(rows):
                    if clock() >= self._began + CLAIM_SECONDS:
                        return
                    if group[0].flow_end is None:
                        self._add(queue, list(self._missing(queue, group)))
                    else:
                        self._add_flow(queue, group)
        except KontikiError as error:
            self.has_failed = True
            seconds = REFUSED_SECONDS if is_final(error) else CLAIM_SECONDS
            done = set(self._done)
            self._put_off([row for row in rows if row.id not in done], error, 0 if self._is_at_commit else seconds)

    def _add_flow(self, queue: Queue, flow: list[Row]) -> None:
        """Adds, drops or keeps all its rows. Its parts would pass the checks by which a broker refuses the whole."""
        end = flow[0].flow_end
        own = self._all_rows.filter(id__lte=end, flow_end=end)
        if own.exclude(claimed_by=self._mark).exists() or (
                self._without_early_rows(queue, flow, [row.packed() for row in flow]) != flow):
            own.filter(claimed_by=self._mark).update(claimed_by=0, claimed_until=int(time.time()) + HELD_SECONDS)
            return
        rows = _unsent(queue, flow)
        if clock() >= self._began + CLAIM_SECONDS and rows:
            if len(rows) < len(flow):  # the next claim need not look these up again
                self._done += [row.id for row in set(flow) - set(rows)]
            return
        try:
            if rows:
                queue._store([row.packed() for row in rows])
        except KontikiError as error:
            if error.status != 413 and not is_final(error):
                raise
            if not REPEATED_FLOW.search(str(error)):
                return self._put_off(flow, error, REFUSED_SECONDS)
            own.delete()  # at once, because a later add would find the earlier flow ended, and run this one too
            logger.warning("A flow of %d job(s) for the queue %r is dropped, because it repeats an unfinished one: %s",
                           len(flow), queue.name, error)
        self._done += [row.id for row in flow]

    def _missing(self, queue: Queue, rows: list[Row]) -> Iterator[Row]:
        """An earlier claim may have added a job so long ago that the broker has forgotten its token."""
        ends_at = clock() + LOOKUP_SECONDS
        for row in rows:
            if row.claims > 1 and clock() >= ends_at:
                return
            if row.claims > 1 and _has_job(queue, row.job):
                self._done.append(row.id)
            else:
                yield row

    def _add(self, queue: Queue, rows: list[Row]) -> None:
        sent = 0
        for part in parts([row.packed() for row in rows]):
            if clock() >= self._began + CLAIM_SECONDS:
                return
            chosen, sent = rows[sent:sent + len(part)], sent + len(part)
            if uses_batches(part) or any(job.key is not None for job in part):
                chosen = self._without_early_rows(queue, chosen, part)
                part = [row.packed() for row in chosen]
            try:
                queue._store(part)
                self._done += [row.id for row in chosen]
            except KontikiError as error:
                # A queue that cannot get the rule batches still takes all other jobs.
                if error.status not in (400, 413) and not (is_final(error) and uses_batches(part)):
                    raise
                if len(chosen) == 1:
                    self._put_off(chosen, error, REFUSED_SECONDS)
                else:  # one bad job must not hold up the others
                    self._add(queue, chosen[:len(chosen) // 2])
                    self._add(queue, chosen[len(chosen) // 2:])

    def _without_early_rows(self, queue: Queue, rows: list[Row], jobs: list[PackedJob]) -> list[Row]:
        """Puts off each row that must follow an earlier one which this round does not add.

        A follower comes after the members of its batch. In an ordered queue, a job comes after those of its key.
        A flow's first step comes after the flow's first job, with which the name may begin anew.
        """
        others = self._all_rows.filter(queue=rows[0].queue, id__lt=rows[-1].id).exclude(claimed_by=self._mark)
        if not others.exists():
            return rows
        keys = {job.key for job in jobs if job.key is not None}
        is_ordered = bool(keys) and queue._rules()["ordered"]
        of_keys = _first_of_keys(others, keys) if is_ordered else {}
        of_batches: dict[str, Blocker | None] = {}
        first_jobs = others.filter(job__contains=f'"{BEGINS_FLOW}":')
        first_steps = {job.batch for job in jobs if job.batch is not None and job.after is None}
        has_first_jobs = bool(first_steps) and first_jobs.exists()
        of_flows = {batch: _first_member(first_jobs, batch) for batch in first_steps if has_first_jobs}
        held = defaultdict(list)
        going = []
        for row, job in zip(rows, jobs):
            if job.after is not None and job.after not in of_batches:
                of_batches[job.after] = _first_member(others, job.after)
            found = (None if job.after is None else of_batches[job.after],
                     None if job.key is None else of_keys.get(job.key),
                     None if job.batch is None else of_flows.get(job.batch))
            blocker = next((one for one in found if one is not None and one.id < row.id), None)
            if blocker is None:
                going.append(row)
                continue
            held[blocker.until].append(row.id)
            if job.batch is not None:
                of_batches[job.batch] = blocker
            if job.key is not None and is_ordered:
                of_keys[job.key] = blocker
        for until, ids in held.items():
            self._rows.filter(id__in=ids).update(claimed_by=0, claimed_until=until)
        return going

    def _put_off(self, rows: list[Row], error: KontikiError, seconds: int) -> None:
        logger.warning("%d job(s) for the queue %r stay in the outbox, from row %d on: %s",
                       len(rows), rows[0].queue, rows[0].id, error)
        self._rows.filter(id__in=[row.id for row in rows]).update(
            claimed_by=0, claimed_until=int(time.time()) + seconds, error=str(error))


def needs_relay(options: Options) -> bool:
    """An outbox that was turned off may still have rows."""
    if options.enqueue == "outbox" or not apps.is_installed("kontiki.django"):
        return options.enqueue == "outbox"
    database = connections[options.database]
    try:
        rows = rows_of(options)
        count = rows.count() if rows.model._meta.db_table in database.introspection.table_names() else 0
    except (DatabaseError, ImproperlyConfigured) as error:
        logger.warning("The outbox is off, and its table cannot be checked for jobs that are left: %s", error)
        return False
    finally:
        if not database.in_atomic_block:
            database.close()
    if count:
        logger.warning("The outbox is off, but its table has %d jobs. This worker relays them.", count)
    return bool(count)


@contextmanager
def relaying(options: Options) -> Iterator[None]:
    """Runs rounds on a thread. It survives outages of the database and of the brokers."""
    stop = threading.Event()

    def relay() -> None:
        while not stop.is_set():
            try:
                if not Round(options).run():
                    stop.wait(POLL_SECONDS)
            except Exception as error:
                logger.error("The outbox cannot be relayed: %s", error, exc_info=not isinstance(error, DatabaseError))
                with suppress(DatabaseError):  # the connection is broken already
                    connections[options.database].close()
                stop.wait(FAILURE_SECONDS)

    thread = threading.Thread(target=relay, name="kontiki-outbox", daemon=True)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join(CLOSING_SECONDS)
