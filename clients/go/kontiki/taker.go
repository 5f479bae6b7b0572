package kontiki

import "time"

const (
	briefWait    = 20 * time.Millisecond // leaves most of their time to the prefetched jobs of the answer
	takePauseMax = 30 * time.Second      // after a failure, whatever Retry-After says
)

// taker sends the requests that take jobs. One is under way at a time, so the jobs arrive in their order.
type taker struct {
	dispatcher *dispatcher
	pauses     pauses
	// asked is that of the request under way, or else the zero value.
	asked  ask
	takeAt time.Time
	// hasBacklog is true if the last answer has filled the free slots.
	hasBacklog bool
	// hasNews is true if a job has ended since the last request.
	hasNews bool
}

// reserved is the number of jobs that may arrive. It is 0 only if no request is under way.
func (t *taker) reserved() int { return t.asked.slots + t.asked.prefetch }

// canCarry is true if takes can carry verdicts.
func (t *taker) canCarry() bool { return len(t.dispatcher.queues) == 1 }

// collectsVerdicts is true if new verdicts wait for the next take. Otherwise they go alone, since a caller may wait
// for them.
func (t *taker) collectsVerdicts() bool { return t.canCarry() && t.reserved() > 0 && t.asked.wait == 0 }

func (t *taker) pauseAfter(err *Error) time.Duration {
	t.dispatcher.reporter.reportOutage(err)
	return min(t.pauses.after(err), takePauseMax)
}

// take sends a take if one is due. It carries the new verdicts, and asks for the free slots and the free room.
func (t *taker) take(now time.Time) {
	if t.reserved() > 0 {
		return
	}
	d := t.dispatcher
	var carried []decision
	if t.canCarry() {
		carried = d.settler.portable()
	}
	if len(carried) == 0 && now.Before(t.takeAt) {
		return
	}
	free := d.concurrency - len(d.leases) + len(carried)
	slots, room := d.prefetch.demand(free, carried, d.settler.isSlow, now)
	a := ask{slots: min(slots, requestJobsMax)}
	a.prefetch = min(room, requestJobsMax-a.slots)
	if a.slots > 0 {
		a.wait = t.waitOf(a, len(carried) > 0, free == d.concurrency)
	} else if a.prefetch == 0 || len(carried) == 0 && !t.hasNews {
		return
	}
	t.asked, t.hasNews = a, false
	if len(carried) == 0 {
		t.takeAlone(false)
		return
	}
	d.settler.remove(len(carried))
	d.request(func() *reply { return d.routes.settleAndTake(carried, a) }, func(answer *reply, now time.Time) {
		d.settler.read(carried, answer, now)
		t.onReply(answer, now)
	})
}

// takeSingle takes one job for a free slot during a drain, if the isolation grants it.
func (t *taker) takeSingle(now time.Time) {
	d := t.dispatcher
	if t.reserved() == 0 && !now.Before(t.takeAt) && len(d.leases) < d.concurrency && process.grantsSingleTake(d, now) {
		t.asked = ask{slots: 1, wait: takeWait}
		t.takeAlone(true)
	}
}

// waitOf knows that an idle worker has no further verdict that the request could hold up.
func (t *taker) waitOf(a ask, carries, isIdle bool) time.Duration {
	mayWait := isIdle || !t.hasBacklog
	// A wait would also delay the answer to the verdicts, and with it OnCompleted.
	if a.prefetch > 0 && mayWait && !(carries && t.dispatcher.config.OnCompleted != nil) {
		return briefWait
	}
	if a.prefetch == 0 && !carries && (mayWait || !t.canCarry()) {
		return takeWait
	}
	return 0
}

func (t *taker) takeAlone(isSingle bool) {
	d, a := t.dispatcher, t.asked
	// A job that ends during the take may have added another one.
	endsBurst := d.config.Burst && len(d.leases) == 0 && a.wait == takeWait
	send := d.routes.take
	if endsBurst {
		send = d.routes.takeLast
	}
	d.request(func() *reply { return send(a) }, func(answer *reply, now time.Time) {
		isEmpty := len(answer.leases) == 0
		if isSingle && isEmpty {
			process.endDrain(d)
		}
		t.onReply(answer, now)
		switch {
		case answer.err.isFinal():
			d.stop(answer.err, now)
		case answer.err != nil:
			t.takeAt = now.Add(t.pauseAfter(answer.err))
		case endsBurst && isEmpty:
			d.stop(nil, now)
		default:
			t.pauses.failures = 0
		}
	})
}

func (t *taker) onReply(answer *reply, now time.Time) {
	slots := t.asked.slots
	t.asked, t.hasBacklog = ask{}, len(answer.leases) >= max(slots, 1)
	t.dispatcher.prefetch.onTaken(answer.leases, slots, answer.AllowsPrefetch)
	t.dispatcher.onTaken(answer.leases, now)
}
