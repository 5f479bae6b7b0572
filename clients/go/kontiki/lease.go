package kontiki

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"
)

const triesMax = 1000 // the broker's bound

// stage is the place of a lease in its worker. It only rises.
type stage uint8

const (
	stageArrived stage = iota // the job waits for a certain lock, or for the consent of the isolation
	stageReady                // the job waits for a slot
	stageRunning
	stageOver // the handler has ended, or will never start
)

// lease is a worker's hold on one delivery. It lasts until the handler has ended and the verdict is answered.
type lease struct {
	// These are set once.
	job     Delivery
	worker  *Worker
	handler *handler
	limits  // those of the job, or else of the handler
	key     jobKey
	receipt string
	lock    time.Duration
	// isQueuesLastTry counts by the queue's rules alone.
	isQueuesLastTry bool
	// isSuspect marks a last try whose previous try has ended without a verdict.
	isSuspect bool
	// moreTries has the own tries if they outlast the queue's.
	moreTries      int
	keepsResult    bool
	keepsSteps     bool
	allowsFailures bool
	flowRole       string
	expiresAt      time.Time

	// These belong to the handler.
	progress atomic.Pointer[string]
	steps    steps

	// The process's mutex guards the other fields.

	index int // in dispatcher.leases
	stage stage
	// isPrefetched marks a job that was not taken for a free slot.
	isPrefetched bool
	// isUnconfirmed marks such a job from the end of its handler until it is settled.
	isUnconfirmed bool
	// startBy is the deadline of a job of the automatic prefetch, or else never.
	startBy time.Time
	// renewedAt is when the take or the last renewal was sent. The broker's lock has begun later.
	renewedAt          time.Time
	isRenewing, isLost bool
	sentProgress       *string

	// These are set at the start.
	startedAt, timesOutAt time.Time
	ctx                   context.Context
	abort                 context.CancelCauseFunc
	endTimer              context.CancelFunc
	// abortVerdict replaces the handler's verdict.
	abortVerdict *verdict
	// From stuckAt on, an aborted handler that still runs is stuck. The worker reports it from remindAt on.
	stuckAt, remindAt time.Time

	// isDecided is true once the settler has the one verdict of this lease. isSettled is true after the answer.
	isDecided, isSettled bool
}

func (w *Worker) newLease(m *takenMessage, answer *reply, sentAt time.Time) *lease {
	l := &lease{
		worker: w, key: jobKey{m.Topic, Place{m.Partition, m.Offset}}, receipt: m.Receipt,
		lock:            cmp.Or(fromMilliseconds(answer.LockMs), lockUsual),
		isQueuesLastTry: m.IsLastTry, isSuspect: m.IsSuspect,
		keepsResult: answer.KeepsResults, keepsSteps: answer.KeepsSteps,
		allowsFailures: m.When == WhenFailed || m.When == WhenEnded, expiresAt: m.expiry(),
		startBy: never, renewedAt: sentAt, startedAt: never, stuckAt: never, remindAt: never,
	}
	own := m.fill(l, w.client.prefix)
	l.handler = w.handlerFor(l.job.Name)
	usual := l.handler.limits
	l.limits = limits{cmp.Or(own.tries, usual.tries), cmp.Or(own.timeout, usual.timeout), cmp.Or(own.backoff, usual.backoff)}
	// A queue with one try runs no job twice.
	if tries := min(l.tries, triesMax); m.IsLastTry && m.Attempt > 1 && m.Attempt < tries {
		l.moreTries = tries
	}
	l.job.IsLastTry = l.moreTries == 0 && (m.IsLastTry || l.isOwnLastTry())
	l.steps.arrive(m)
	return l
}

func (l *lease) isOwnLastTry() bool { return l.tries > 0 && l.job.Attempt >= l.tries }

// isFresh is false if the lock must be renewed before the job starts.
func (l *lease) isFresh(now time.Time) bool { return now.Sub(l.renewedAt) < l.lock/3*2 }

func (l *lease) isStuck(now time.Time) bool { return l.stage == stageRunning && !now.Before(l.stuckAt) }

// isBusy is true if the job runs or is about to, and is not stuck.
func (l *lease) isBusy(now time.Time) bool {
	return l.stage == stageReady || l.stage == stageRunning && !l.isStuck(now)
}

// failed gives the verdict for a failed try.
func (l *lease) failed(reason string, wait *time.Duration) *verdict {
	if l.isOwnLastTry() {
		return rejected(reason)
	}
	return released(reason, wait, l.moreTries)
}
