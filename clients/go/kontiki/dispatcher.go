package kontiki

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"
)

const (
	// Failed renewals and verdicts are repeated at this pace, because a new leader gives an overdue lock only a second.
	tickPause = 100 * time.Millisecond
	// While jobs wait for slots, the verdicts of quick handlers collect for this time.
	collectTime = time.Millisecond
	closingTime = 4 * time.Second // after the grace, for the aborts and the last verdicts
	lastCalls   = 500 * time.Millisecond
)

// dispatcher follows each job of a running worker from its take to its verdict. The process's mutex guards its state,
// and that of its parts. Nobody who holds that mutex blocks, or calls the application.
type dispatcher struct {
	*Worker
	routes routes
	// stopCtx ends when the worker is to stop.
	stopCtx    context.Context
	beginStop  context.CancelFunc
	endRoutes  context.CancelFunc
	wakeUp     chan struct{}
	collecting *time.Timer
	// requests counts the goroutines of the requests, and slotLoops those of the slots.
	requests, slotLoops sync.WaitGroup

	// leases has each lease until it is settled and its handler has ended.
	leases []*lease
	// arrived has those of stageArrived. The worker takes no further job while it has any.
	arrived []*lease
	slots
	taker    taker
	prefetch prefetcher
	settler  settler
	watchdog watchdog

	isCollecting bool
	isStopping   bool
	graceEndsAt  time.Time
	failure      *Error
}

func newDispatcher(ctx context.Context, w *Worker) *dispatcher {
	d := &dispatcher{Worker: w, wakeUp: make(chan struct{}, 1), graceEndsAt: never}
	d.routes = routes{worker: w, transport: w.client.newTransport(stepCallsMax)}
	d.routes.transport.isQuiet.Store(true) // the reporter tells of outages
	d.stopCtx, d.beginStop = context.WithCancel(ctx)
	d.routes.ctx, d.endRoutes = context.WithCancel(context.WithoutCancel(ctx))
	d.taker = taker{dispatcher: d, pauses: d.routes.transport.newPauses()}
	d.prefetch = newPrefetcher(w)
	d.settler = settler{dispatcher: d}
	d.watchdog = watchdog{dispatcher: d, standsSince: never}
	d.collecting = time.AfterFunc(Forever, d.wake)
	return d
}

func (d *dispatcher) run() *Error {
	if d.awaitQueues() {
		d.reporter.logLater(slog.LevelInfo, "The worker has started.", "queues", d.queues, "concurrency", d.config.Concurrency)
		d.work()
	}
	d.beginStop()
	d.endRoutes()
	d.collecting.Stop()
	d.requests.Wait()
	d.routes.transport.closeIdle()

	process.Lock()
	failure, hasStuckSlots, listenersEndAt := d.failure, d.running > 0, d.graceEndsAt.Add(closingTime)
	process.Unlock()
	if !hasStuckSlots {
		d.slotLoops.Wait()
	}
	if failure != nil {
		d.reporter.logLater(slog.LevelError, "The worker has stopped.", "error", failure)
	} else {
		d.reporter.logLater(slog.LevelInfo, "The worker has stopped.")
	}
	d.reporter.drain(max(min(time.Until(listenersEndAt), max(d.grace, closingTime)), lastCalls))
	return failure
}

// awaitQueues gives false if the worker is not to start.
func (d *dispatcher) awaitQueues() bool {
	for timeout := verdictTimeoutFirst; ; timeout = min(2*timeout, verdictTimeoutMax) {
		err := d.routes.checkQueues(d.stopCtx, timeout)
		switch {
		case d.stopCtx.Err() != nil:
			return false
		case err == nil:
			d.taker.pauses.failures = 0
			return true
		case !err.isUnavailable():
			d.failure = err
			return false
		}
		sleep(d.stopCtx, d.taker.pauseAfter(err))
	}
}

func (d *dispatcher) work() {
	process.Lock()
	defer process.Unlock()
	process.join(d)
	defer process.leave(d)
	timer, tickAt, stopSignal := time.NewTimer(tickPause), time.Now().Add(tickPause), d.stopCtx.Done()
	defer timer.Stop()
	for {
		now := time.Now()
		d.isCollecting = false
		if d.noticeStop(now) {
			stopSignal = nil
		}
		d.withdrawLate(now)
		if now.Before(tickAt) {
			d.step(now)
		} else {
			d.tick(now)
			tickAt = now.Add(jittered(tickPause, 0.5, 1.5))
		}
		if d.isStopping && d.isOver(now) {
			return
		}
		timer.Reset(earlier(tickAt, d.startBy()).Sub(now))
		process.Unlock()
		select {
		case <-d.wakeUp:
		case <-timer.C:
		case <-stopSignal:
		}
		process.Lock()
	}
}

// wake needs no mutex.
func (d *dispatcher) wake() {
	select {
	case d.wakeUp <- struct{}{}:
	default:
	}
}

// stepSoon lets the quick jobs of one answer share the next request.
func (d *dispatcher) stepSoon() {
	if len(d.ready) == 0 {
		if d.isCollecting {
			d.collecting.Stop()
		}
		d.wake()
	} else if !d.isCollecting {
		d.isCollecting = true
		d.collecting.Reset(collectTime)
	}
}

func (d *dispatcher) tick(now time.Time) {
	d.watchdog.tick(now)
	process.tick(now)
	d.renew(d.leases, now)
	d.step(now)
	d.settler.tick()
}

func (d *dispatcher) step(now time.Time) {
	d.arrived = slices.DeleteFunc(d.arrived, func(l *lease) bool { return d.admit(l, now) })
	switch {
	case d.isStopping || len(d.arrived) > 0 || d.reporter.isBehind():
	case process.isDraining():
		d.taker.takeSingle(now)
	default:
		d.taker.take(now)
	}
	if d.isStopping || !d.taker.collectsVerdicts() {
		d.settler.flush()
	}
}

// request sends on a new goroutine, and then reads the reply under the mutex.
func (d *dispatcher) request(send func() *reply, read func(*reply, time.Time)) {
	d.requests.Go(func() {
		answer := send()
		process.Lock()
		defer process.Unlock()
		if d.routes.ctx.Err() == nil {
			read(answer, time.Now())
			d.stepSoon()
		}
	})
}

// noticeStop is also called before each start, so no job starts after the end of the context.
func (d *dispatcher) noticeStop(now time.Time) bool {
	if !d.isStopping && d.stopCtx.Err() != nil {
		d.isStopping, d.graceEndsAt = true, earlier(d.graceEndsAt, now.Add(d.grace))
		d.withdraw(now, func(*lease) bool { return true })
		message := "The worker is stopping."
		if d.running > 0 {
			message += fmt.Sprintf(" %d running job(s) get %g s.", d.running, d.graceEndsAt.Sub(now).Seconds())
		}
		d.reporter.logLater(slog.LevelInfo, message)
		d.wake()
	}
	return d.isStopping
}

func (d *dispatcher) stop(failure *Error, now time.Time) {
	if d.failure == nil {
		d.failure = failure
	}
	d.beginStop()
	d.noticeStop(now)
}

func (d *dispatcher) isOver(now time.Time) bool {
	unsettled := 0
	for _, l := range d.leases {
		if !l.isSettled {
			unsettled++
		}
	}
	if unsettled+d.taker.reserved() > 0 && now.Before(d.graceEndsAt.Add(closingTime)) {
		return false
	}
	if unsettled > 0 {
		d.reporter.reportLater(
			errorOfKind(ErrUnavailable, "No broker has answered the verdicts of %d job(s). They may run again.", unsettled), nil)
	}
	for _, l := range d.leases {
		if l.stage == stageRunning {
			l.abort(errGraceEnded)
		}
	}
	d.endRoutes()
	return true
}

func (d *dispatcher) onTaken(leases []*lease, now time.Time) {
	d.noticeStop(now)
	for _, l := range leases {
		l.index, d.leases = len(d.leases), append(d.leases, l)
	}
	for _, l := range leases {
		if !d.admit(l, now) {
			d.arrived = append(d.arrived, l)
		}
	}
	if len(d.arrived) > 0 {
		d.renew(leases, now)
	}
}

// admit gives false if the job must wait for the renewal of its lock.
func (d *dispatcher) admit(l *lease, now time.Time) bool {
	switch {
	case d.isStopping || l.isLost:
		d.giveBack(l, now)
		return true
	case !l.isFresh(now):
		return false
	case l.isSuspect:
		d.reporter.logLater(slog.LevelWarn, "A job has its last try after a crash. It starts once no other job runs.",
			"job", &l.job)
		if v := process.judge(d, l, now); v != nil {
			d.decide(l, v)
			return true
		}
	}
	if d.prefetch.admits(l, len(d.ready)+d.running) {
		d.place(l)
	} else {
		d.giveBack(l, now)
	}
	return true
}

// giveBack is for a job that has not started.
func (d *dispatcher) giveBack(l *lease, now time.Time) {
	d.prefetch.onGivenBack(l, now)
	d.decide(l, keptPlace)
}

// decide is for a job whose handler has ended, or will never start.
func (d *dispatcher) decide(l *lease, v *verdict) {
	l.stage = stageOver
	d.settler.add(l, v)
	d.forgetIfOver(l)
}

func (d *dispatcher) onSettled(l *lease) {
	l.isSettled = true
	d.prefetch.onSettled(l)
	d.forgetIfOver(l)
}

func (d *dispatcher) forgetIfOver(l *lease) {
	if !l.isSettled || l.stage != stageOver {
		return
	}
	end := len(d.leases) - 1
	last := d.leases[end]
	d.leases[l.index], last.index = last, l.index
	d.leases[end], d.leases = nil, d.leases[:end]
}

func (d *dispatcher) onLost(l *lease, err *Error, now time.Time) {
	l.isLost = true
	switch l.stage {
	case stageRunning:
		d.watchdog.onLost(l, err, now)
	case stageArrived, stageReady:
		l.abortVerdict = givenBack
		d.reporter.reportLater(err, &l.job)
		d.withdraw(now, func(other *lease) bool { return other == l })
	}
}
