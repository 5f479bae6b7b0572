"""Fills a worker's slots, and follows each job from its take to its verdict."""
import asyncio
import math
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Literal

from .._errors import CallAborted, KontikiError, LockLost, Unavailable, WorkerStuck, is_final
from .._job import abort
from .._time import between, clock
from .children import Children, ProcessOptions
from .expiry import has_expired
from .handlers import Handler, Handlers
from .journal import Journal
from .lease import Lease
from .loop import Loop, Pool
from .prefetch import prefetch_of
from .process_workers import WORKERS
from .renewer import Renewer
from .reporter import Reporter
from .routes import TAKE_WAIT_MS, Reply, Routes
from .runner import Outcome, Runner, Threads
from .settler import TIMEOUT_SECONDS_FIRST, TIMEOUT_SECONDS_MAX, Settler
from .stop import Stop
from .suspects import Suspects
from .taker import SINGLE_TAKE, Taker
from .unknown_names import UnknownNames
from .verdict import GIVE_BACK, KEEP_PLACE, Verdict
from .watchdog import Watchdog

# Renewals and verdicts are repeated at this pace, because a new leader gives an overdue lock only one second.
TICK_SECONDS = 0.1
PAUSE_SECONDS_MAX = 30  # after a failed take, whatever Retry-After says
CHECK_SECONDS = 60  # between two readings of the queues' rules
LOCK_USED_MAX = 2 / 3  # a new job whose lock may be older waits for a renewal
BEGIN_SECONDS_MIN = 30  # for a thread, a process or the event loop to call the handler
ALL_STUCK_SECONDS = 10
CLOSING_SECONDS = 4  # after the grace, for the aborts and the last verdicts


@dataclass
class Options:
    concurrency: int  # any thread may change it
    unknown_name_wait: float
    processes: ProcessOptions | None
    burst: bool
    prefetch: int | None
    upkeep: Callable[[], None] | None = None  # runs on a thread, after each later reading of the rules


class Dispatcher:
    """Lives on the thread that calls `run`."""

    def __init__(self, routes: Routes, handlers: Handlers, journal: Journal, stop: Stop, options: Options,
                 event_loop: asyncio.AbstractEventLoop | None) -> None:
        self._routes = routes
        self._handlers = handlers
        self._journal = journal
        self._stop = stop
        self._options = options
        self._loop = Loop()
        self._slots = Pool(self._loop, "kontiki-slot")
        self._requests = Pool(self._loop, "kontiki-request", spares=1)
        self._reporter = Reporter(self._requests, journal)
        self._runner: Runner
        if options.processes is None:
            self._runner = Threads(handlers, journal, stop, event_loop)
        else:
            self._runner = Children(options.processes, lambda: options.concurrency, handlers, self._reporter, stop)
        self._renewer = Renewer(self._requests, routes, self._reporter, self._on_lost)
        self._settler = Settler(self._requests, routes, self._reporter, self._on_settled)
        self._suspects = Suspects()
        self._unknown_names = UnknownNames(self._reporter, options.unknown_name_wait)
        self._watchdog = Watchdog(handlers, self._runner, self._reporter, stop)
        self._prefetch = prefetch_of(options.prefetch, handlers)
        self._leases: set[Lease] = set()
        self._taker = Taker(self._leases, self._prefetch, journal, can_carry=len(routes.names) == 1)

        self._waiting: list[Lease] = []  # those that are not running, decided or prefetched
        self._running = 0
        self._take_at = math.inf  # until the queues are checked
        self._check_at = -math.inf
        self._check_timeout = TIMEOUT_SECONDS_FIRST
        self._unstuck_at = clock()  # when a slot was last without a stuck handler
        self._failure: KontikiError | None = None

    def run(self) -> None:
        WORKERS.add(self)
        try:
            self._runner.open()
            self._work()
        finally:
            WORKERS.remove(self)
            for lease in self._leases:
                abort(lease.job, lease.job.abort_reason or CallAborted("The worker has ended."))
                self._runner.interrupt(lease)
            self._runner.close()
            self._slots.close()
            self._requests.close()
        if unsettled := sum(not lease.is_settled for lease in self._leases):
            message = f"No broker has answered the verdicts of {unsettled} job(s). They may run again."
            self._journal.error(Unavailable(message))
        self._journal.stopped(self._failure)
        if self._failure is not None:
            raise self._failure

    @property
    def jobs_at_risk(self) -> int:
        """Other threads read it, so new leases are added before the count that they replace falls.

        Only `copy` reads a set in one step. In free-threaded Python, `tuple` fails if the set changes meanwhile.
        """
        return self._taker.reserved + sum(not lease.is_stuck for lease in self._leases.copy())

    @property
    def busy_since(self) -> float:
        leases = self._leases.copy()
        return min((one.started_at for one in leases if one.is_running and not one.is_stuck), default=math.inf)

    @property
    def is_draining(self) -> bool:
        return self._suspects.is_draining

    @property
    def runs_suspect(self) -> bool:
        return any(one.is_suspect and one.is_running and not one.is_stuck for one in self._leases.copy())

    @property
    def runs_handlers(self) -> bool:
        return self._options.processes is None

    @property
    def _shares_process(self) -> bool:
        holds_several = self._options.concurrency > 1 or self._options.prefetch != 0
        return (self.runs_handlers and holds_several) or WORKERS.can_crash_each_other

    def _work(self) -> None:
        tick_at = clock()
        while not self._stop.has_begun:
            tick_at = self._turn(tick_at)
        running = sum(lease.is_running and not lease.is_stuck for lease in self._leases)
        self._reporter.write(partial(self._journal.stopping, self._stop, running))
        while self._is_busy() and clock() < self._stop.grace_ends_at + CLOSING_SECONDS:
            tick_at = self._turn(tick_at)

    def _is_busy(self) -> bool:
        return bool(self._taker.ask) or self._reporter.is_busy or any(not lease.is_settled for lease in self._leases)

    def _turn(self, tick_at: float) -> float:
        """Returns the time of the next tick."""
        self._loop.turn(min(tick_at, self._prefetch.due_at) - clock())
        now = clock()
        for lease in self._prefetch.pop_late(now):
            self._give_back(lease)
        while self._running < self._options.concurrency and (oldest := self._prefetch.pop_oldest()):
            if not self._admit(oldest, now):
                self._waiting.append(oldest)
        if self._stop.has_begun:
            self._waiting += self._prefetch.pop_all()
        if self._waiting:
            self._waiting = [lease for lease in self._waiting if not self._admit(lease, now)]
        if self._taker.ask is None and not self._stop.has_begun:
            self._take(now)
        if now >= tick_at:
            self._renewer.tick(self._leases, now)
            self._watch_handlers(now)
            self._suspects.tick(WORKERS.busy_since, now)
            for lease in self._prefetch.pop_lost():
                self._give_back(lease)
            self._settler.tick()
            if now >= self._check_at:
                self._check_at = math.inf
                self._requests.spawn(partial(self._routes.check_queues, self._check_timeout), self._on_checked)
            tick_at = now + TICK_SECONDS * between(0.5, 1.5)
        if self._stop.has_begun or not self._taker.collects_verdicts:
            self._settler.flush()
        return tick_at

    def _fail(self, error: KontikiError) -> None:
        self._failure = self._failure or error
        self._stop.begin()

    def _repeat_at(self, error: KontikiError) -> float:
        self._reporter.report_repeated(error)
        return clock() + min(self._routes.backoff.after(error), PAUSE_SECONDS_MAX)

    def _on_checked(self, error: KontikiError | None) -> None:
        is_first = self._take_at == math.inf
        self._check_at = clock() + CHECK_SECONDS
        if error is None:
            if is_first:
                self._take_at = clock()
                self._reporter.write(partial(self._journal.started, self._routes.names, self._options.concurrency))
            elif self._options.upkeep is not None and not self._stop.has_begun:
                self._check_at = math.inf
                self._requests.spawn(self._options.upkeep, self._on_upkeep_done)
        elif not is_first:
            self._reporter.report_repeated(error)
        elif isinstance(error, Unavailable):
            self._check_at = self._repeat_at(error)
            self._check_timeout = min(2 * self._check_timeout, TIMEOUT_SECONDS_MAX)
        else:
            self._fail(error)

    def _on_upkeep_done(self, _: None) -> None:
        self._check_at = clock() + CHECK_SECONDS

    def _take(self, now: float) -> None:
        """Sends a take if one is due. It carries the new verdicts."""
        carried = self._settler.portable() if self._taker.can_carry and not WORKERS.is_draining else []
        if not carried and now < self._take_at:
            return
        ask = self._taker.plan(self._options.concurrency, carried, now, is_slow=self._settler.is_slow)
        if ask is None:
            return
        with WORKERS.deciding:
            if WORKERS.is_draining:
                if not self.is_draining or WORKERS.jobs_at_risk or not ask.slots:
                    return
                ask = SINGLE_TAKE
            self._taker.on_sent(ask)
            self._suspects.on_take(now)
        if carried:
            self._settler.send_with_take(carried, ask, self._hold)
        else:
            # A job that ends during the take may have added another one.
            ends_burst = self._options.burst and not self._leases and ask.wait_ms == TAKE_WAIT_MS
            take = self._routes.take_last if ends_burst else self._routes.take
            self._requests.spawn(partial(take, ask), partial(self._on_taken, ends_burst))

    def _on_taken(self, ends_burst: bool, reply: Reply) -> None:
        self._hold(reply)
        if reply.error is None:
            self._routes.backoff.reset()
            if not self.jobs_at_risk:
                self._suspects.on_empty_take()
            if ends_burst and not reply.taken:
                self._stop.begin()
        elif is_final(reply.error):
            self._fail(reply.error)
        else:
            self._take_at = self._repeat_at(reply.error)

    def _hold(self, reply: Reply) -> None:
        self._leases.update(reply.taken)
        self._waiting += reply.taken
        self._taker.on_reply(reply)

    def _give_back(self, lease: Lease) -> None:
        self._prefetch.on_given_back(lease, clock())
        self._settler.add(lease, KEEP_PLACE)

    def _admit(self, lease: Lease, now: float) -> bool:
        """Starts the job, holds it for a slot, or gives it a verdict. Returns False if it must wait."""
        assert not lease.is_running and not lease.is_decided
        step: Literal["start", "wait"] | Verdict = "start"
        if self._stop.has_begun or lease.is_lost or self._prefetch.is_late(lease, now):
            step = KEEP_PLACE
        elif lease.is_prefetched and has_expired(lease.message):
            # The broker ends the job by its own clock. If it disagrees, a take for a free slot brings the job again.
            step = KEEP_PLACE
        elif lease.job.name not in self._handlers:
            step = self._unknown_names.verdict_for(lease, now)
        elif lease.lock_used(now) > LOCK_USED_MAX:
            step = "wait"
        elif self._running >= self._options.concurrency:
            if self._prefetch.hold(lease, self._options.concurrency):
                return True
            step = KEEP_PLACE
        elif lease.is_suspect and self._shares_process:
            self._reporter.write(partial(self._journal.suspect, lease))
            with WORKERS.deciding:
                step = self._suspects.judge(lease, WORKERS.busy_since, now, is_alone=WORKERS.jobs_at_risk == 1,
                                            has_rival=WORKERS.runs_suspect)
        if step is KEEP_PLACE:
            self._give_back(lease)
        elif isinstance(step, Verdict):
            self._settler.add(lease, step)
        elif step == "start":
            handler = self._handlers.of(lease.job)
            if lease.is_last_try and (tries := handler.tries_beyond(lease.job)):
                if lease.job.attempt > 1:
                    lease.more_tries = tries
                else:
                    self._reporter.lacks_tries(lease)
            if lease.has_no_retry or handler.is_last_try(lease.job):
                object.__setattr__(lease.job, "is_last_try", True)
            self._running += 1
            lease.is_running = True
            lease.started_at = now
            lease.times_out_at = now + max(handler.timeout, BEGIN_SECONDS_MIN)
            self._slots.spawn(partial(self._run_timed, handler, lease), partial(self._on_ended, lease))
        return step != "wait"

    def _run_timed(self, handler: Handler, lease: Lease) -> tuple[Outcome, float]:
        """Runs on the thread of a slot, and also returns the seconds for which the job has used that slot."""
        began = clock()
        return self._runner.run(handler, lease), clock() - began

    def _on_ended(self, lease: Lease, timed: tuple[Outcome, float]) -> None:
        outcome, seconds = timed
        lease.is_running = lease.is_stuck = False
        self._running -= 1
        self._taker.on_ended()
        if lease.has_begun:
            self._prefetch.on_ended(lease, seconds, clock())
        elif lease.is_prefetched:
            self._give_back(lease)
        if outcome.fatal is not None:
            self._fail(outcome.fatal)
        if outcome.error is not None and lease.abort_verdict is None:
            self._reporter.report(outcome.error, lease, outcome.verdict)
        self._settler.add(lease, lease.abort_verdict or outcome.verdict)
        if lease.is_settled:
            self._leases.remove(lease)

    def _on_settled(self, settled: list[Lease]) -> None:
        self._prefetch.on_settled(settled)
        for lease in settled:
            lease.is_settled = True
            if not lease.is_running:
                self._leases.remove(lease)

    def _on_lost(self, lease: Lease, error: KontikiError) -> None:
        self._watchdog.on_lost(lease, LockLost(str(error), error.status, error.code), clock())

    def _watch_handlers(self, now: float) -> None:
        running = [lease for lease in self._leases if lease.is_running]
        self._watchdog.tick(running, now)
        stuck = [lease for lease in running if lease.is_stuck]
        if len(stuck) < self._options.concurrency:
            self._unstuck_at = now
        elif now >= self._unstuck_at + ALL_STUCK_SECONDS:
            self._fail(WorkerStuck(f"All {len(stuck)} slot(s) have handlers that run on after their aborts. "
                                   "Restart the process. With processes=N, the worker can end such handlers."))
        # A stuck job keeps its key until a stop has nothing else to wait for.
        is_ending = self._stop.has_begun and (
            not self.jobs_at_risk or now >= self._stop.grace_ends_at + self._runner.abort_seconds)
        for lease in stuck:
            if is_ending or not lease.has_begun:
                self._settler.add(lease, lease.abort_verdict or GIVE_BACK)
