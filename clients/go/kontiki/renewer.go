package kontiki

import (
	"net/http"
	"slices"
	"time"
)

const (
	renewalTimeoutMax = 15 * time.Second
	renewalPauseMax   = 4 * time.Second // only a renewal tells the worker that a job is cancelled
	progressPause     = 500 * time.Millisecond
)

// renew renews all locks of a queue once one is due. A failed renewal is due again at the next tick.
// A lock is renewed until its verdict is answered, because the verdict may be stuck at a silent broker.
func (d *dispatcher) renew(leases []*lease, now time.Time) {
	needsLock := func(l *lease) bool { return !l.isRenewing && !l.isLost && !l.isSettled }
	isDue := func(l *lease) bool {
		pause := renewalPauseMax
		if l.progress.Load() != l.sentProgress {
			pause = progressPause
		}
		return needsLock(l) && now.Sub(l.renewedAt) >= min(l.lock/3, pause)
	}
	if !slices.ContainsFunc(leases, isDue) {
		return
	}
	var all []renewal
	for _, l := range leases {
		if needsLock(l) {
			all = append(all, renewal{l, l.progress.Load()})
		}
	}
	type kind struct {
		topic string
		lock  time.Duration
	}
	for _, batch := range batchesBy(all, func(one renewal) (_ kind, bytes int) {
		if one.progress != nil {
			bytes = len(*one.progress)
		}
		return kind{one.lease.key.topic, one.lease.lock}, bytes
	}) {
		if slices.ContainsFunc(batch, func(one renewal) bool { return isDue(one.lease) }) {
			d.sendRenewals(batch)
		}
	}
}

func (d *dispatcher) sendRenewals(batch []renewal) {
	for _, one := range batch {
		one.lease.isRenewing = true
	}
	timeout := min(batch[0].lease.lock/6, renewalTimeoutMax)
	d.request(func() *reply { return d.routes.extend(batch, timeout) }, func(answer *reply, now time.Time) {
		for _, one := range batch {
			l, err := one.lease, answer.refusalOf(one.lease)
			l.isRenewing = false
			hasEnded := answer.sentAt.Sub(l.renewedAt) >= l.lock
			switch {
			case err == nil:
				l.renewedAt, l.sentProgress = answer.sentAt, one.progress
			case err.isFinal() && (err.Status == http.StatusConflict || err.Code == codeNoQueue || hasEnded):
				d.onLost(l, err.withKind(ErrLockLost), now)
			default:
				d.reporter.reportOutage(err)
			}
		}
	})
}

// inWorkerTerms gives its kind to the refusal of a verdict whose try no longer counts.
func inWorkerTerms(err *Error) *Error {
	if err.Status == http.StatusConflict {
		return err.withKind(ErrLockLost)
	}
	return err
}
