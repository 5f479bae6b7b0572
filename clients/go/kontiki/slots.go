package kontiki

import (
	"context"
	"slices"
	"time"
)

var errHandlerTimeout = errorOfKind(ErrHandlerTimeout, "The handler has exceeded its timeout.")

// slots has the jobs that run, and those that wait for it. A slot is a goroutine that runs one job after the other.
type slots struct {
	// ready has the leases of stageReady, oldest first.
	ready   []*lease
	running int
	// isOpening is true while a new slot has not looked for its first job. That slot opens the next one, so quick
	// jobs need few goroutines.
	isOpening bool
}

func (d *dispatcher) place(l *lease) {
	l.stage = stageReady
	d.ready = append(d.ready, l)
	d.fillSlots()
}

func (d *dispatcher) fillSlots() {
	if len(d.ready) > 0 && d.running < d.concurrency && !d.isOpening {
		d.isOpening = true
		d.slotLoops.Go(d.runSlot)
	}
}

func (d *dispatcher) runSlot() {
	process.Lock()
	d.isOpening = false
	l := d.startNext(time.Now())
	process.Unlock()
	for l != nil {
		l = d.runJob(l)
	}
}

// runJob gives the slot's next job.
func (d *dispatcher) runJob(l *lease) *lease {
	var v *verdict
	hasRun := false
	defer func() {
		if v != nil {
			return
		}
		// The application has called runtime.Goexit, so this slot ends. If a listener did, none is called again.
		err := exitError()
		v = l.failed(reasonOf(err), nil)
		defer func() {
			process.Lock()
			defer process.Unlock()
			d.onEnded(l, v, time.Now())
			d.fillSlots()
		}()
		if !hasRun {
			v = d.judge(l, nil, l.endSteps(err))
		}
	}()
	result, err := d.execute(l.ctx, l)
	hasRun = true
	v = d.judge(l, result, err)

	process.Lock()
	defer process.Unlock()
	now := time.Now()
	d.onEnded(l, v, now)
	return d.startNext(now)
}

// startNext gives nil if the slot is to end.
func (d *dispatcher) startNext(now time.Time) *lease {
	d.noticeStop(now)
	for len(d.ready) > 0 && d.running < d.concurrency {
		l := d.ready[0]
		if !now.Before(l.startBy) {
			d.withdrawLate(now)
			continue
		}
		d.ready[0], d.ready = nil, d.ready[1:]
		// A broker lets no locked job expire. If its clock disagrees, a take for a free slot brings the job again.
		if l.isPrefetched && now.After(l.expiresAt) || now.Sub(l.renewedAt) >= l.lock {
			d.giveBack(l, now)
			d.wake()
			continue
		}
		l.stage, l.startedAt, l.timesOutAt = stageRunning, now, now.Add(l.timeout)
		ctx, abort := context.WithCancelCause(d.reporter.ctx)
		l.ctx, l.endTimer = context.WithDeadlineCause(ctx, l.timesOutAt, errHandlerTimeout)
		l.abort = abort
		d.running++
		d.fillSlots()
		return l
	}
	return nil
}

func (d *dispatcher) onEnded(l *lease, v *verdict, now time.Time) {
	if l.ctx.Err() != nil {
		d.watchdog.timeOut(l, now) // unless it was aborted for another cause
	}
	l.endTimer()
	if l.abortVerdict != nil {
		v = l.abortVerdict
	}
	d.running--
	d.taker.hasNews = true
	d.prefetch.onEnded(l, now)
	if v.keepsPlace {
		d.prefetch.onGivenBack(l, now)
	}
	d.decide(l, v)
	d.stepSoon()
}

// startBy gives the time by which the oldest job of the automatic prefetch must start.
func (d *dispatcher) startBy() time.Time {
	for _, l := range d.ready {
		if l.startBy != never {
			return l.startBy
		}
	}
	return never
}

// withdrawLate gives all held jobs back if one is late, because a later one must not pass it.
func (d *dispatcher) withdrawLate(now time.Time) {
	if !now.Before(d.startBy()) {
		d.withdraw(now, func(l *lease) bool { return l.startBy != never })
	}
}

func (d *dispatcher) withdraw(now time.Time, isChosen func(*lease) bool) {
	d.ready = slices.DeleteFunc(d.ready, func(l *lease) bool {
		if !isChosen(l) {
			return false
		}
		d.giveBack(l, now)
		return true
	})
	d.wake()
}
