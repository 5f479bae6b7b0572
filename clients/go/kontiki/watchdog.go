package kontiki

import "time"

const (
	abortTime      = 2 * time.Second // for an aborted handler to end
	lostNoticeTime = 10 * time.Second
	lostStuckTime  = 5 * time.Minute
	reminderPause  = time.Minute
	standstillTime = 10 * time.Second
)

var (
	errGraceEnded = errorOfKind(ErrGraceEnded,
		"The handler has not ended within the grace of the stop. The job is given back.")
	errHandlerStuck = errorOfKind(ErrHandlerStuck,
		"The handler still runs after its abort, and keeps its slot. Pass its context to its calls.")
)

// watchdog aborts handlers, and notices those that go on. An abort's verdict frees a key, so it waits for the handler.
type watchdog struct {
	dispatcher *dispatcher
	// standsSince is when all slots became stuck, or else never.
	standsSince time.Time
}

func (w *watchdog) tick(now time.Time) {
	d := w.dispatcher
	var stuck []*lease
	hasLiveHandler := false
	for _, l := range d.leases {
		if l.stage != stageRunning {
			continue
		}
		if !now.Before(l.timesOutAt) {
			w.timeOut(l, now)
		}
		if !now.Before(d.graceEndsAt) {
			if w.abort(l, givenBack, errGraceEnded, now) {
				d.reporter.reportLater(errGraceEnded, &l.job)
			}
		} else if !now.Before(l.remindAt) {
			l.remindAt = now.Add(reminderPause)
			d.reporter.reportLater(errHandlerStuck, &l.job)
		}
		if l.isStuck(now) {
			stuck = append(stuck, l)
		} else {
			hasLiveHandler = true
		}
	}
	switch {
	case d.isStopping && !hasLiveHandler:
		for _, l := range stuck {
			d.settler.add(l, l.abortVerdict)
		}
	case d.isStopping || len(stuck) < d.concurrency:
		w.standsSince = never
	case w.standsSince == never:
		w.standsSince = now
	case now.Sub(w.standsSince) >= standstillTime:
		d.graceEndsAt = now
		d.stop(errorOfKind(ErrWorkerStuck, "All %d handler(s) of the worker %s are stuck. Restart the process.",
			len(stuck), d.config.Name), now)
	}
}

func (w *watchdog) timeOut(l *lease, now time.Time) {
	if l.abortVerdict != nil || w.dispatcher.routes.ctx.Err() != nil {
		return
	}
	// The context ends by its own deadline, so that its error is context.DeadlineExceeded.
	w.abort(l, l.failed(timeoutReason, l.backoff), nil, now)
	reporter := &w.dispatcher.reporter
	reporter.later(func() { reporter.failed(&l.job, errHandlerTimeout, timeoutReason, l.job.IsLastTry, false) })
}

// onLost reports a handler soon that goes on. But a sound one may do so, and gets minutes before it can end the worker.
func (w *watchdog) onLost(l *lease, err *Error, now time.Time) {
	if w.abort(l, givenBack, err, earlier(l.timesOutAt, now.Add(lostStuckTime))) {
		l.remindAt = earlier(l.remindAt, now.Add(lostNoticeTime))
		w.dispatcher.reporter.reportLater(err, &l.job)
	}
}

// abort gives false if the handler was aborted before. The handler should end by dueAt.
func (w *watchdog) abort(l *lease, v *verdict, cause *Error, dueAt time.Time) bool {
	l.stuckAt = earlier(l.stuckAt, dueAt.Add(abortTime))
	if l.abortVerdict != nil {
		return false
	}
	l.abortVerdict, l.remindAt = v, l.stuckAt
	if cause != nil {
		l.abort(cause)
	}
	return true
}
