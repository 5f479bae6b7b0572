package kontiki

import "time"

const (
	holdMax          = 100 * time.Millisecond // a broker answers a pause, a purge or a cancellation only after this time
	roomPerSlotMax   = 64
	roomMax          = 512
	prefetchTriesMin = 3 // as for a queue
	lastTryRounds    = 3
)

// The tests of the situations raise these, so that a worker also prefetches on a slow machine.
var (
	heldWork      = 20 * time.Millisecond // the held jobs last about this long at the recent rate
	quickRunMax   = 10 * time.Millisecond
	quickReplyMax = 50 * time.Millisecond
)

// prefetcher decides how many jobs wait beyond the concurrency, so that many jobs share a request and its flush.
type prefetcher interface {
	// demand gives what the next take asks for. free is the concurrency less the leases whose verdicts the take does not
	// carry, so it is negative while jobs are held.
	demand(free int, carried []decision, isSlow bool, now time.Time) (slots, room int)
	// admits says whether the job may run or wait beside so many others.
	admits(l *lease, others int) bool
	// onTaken gets an answer whose first jobs are for so many free slots.
	onTaken(leases []*lease, slots int, isAllowed bool)
	onEnded(l *lease, now time.Time)
	onGivenBack(l *lease, now time.Time)
	onSettled(l *lease)
}

func newPrefetcher(w *Worker) prefetcher {
	if w.config.Prefetch != nil {
		return &chosenPrefetch{worker: w, size: *w.config.Prefetch}
	}
	p := &automaticPrefetch{worker: w, closers: map[*lease]bool{}}
	for _, one := range w.handlers {
		p.hasFewTries = p.hasFewTries || one.tries > 0 && one.tries < prefetchTriesMin
	}
	return p
}

// automaticPrefetch is the default. The worker decides how many jobs it holds, and the queue's leader decides which.
type automaticPrefetch struct {
	worker      *Worker
	hasFewTries bool
	// isAllowed follows the rules of the queue of the last jobs.
	isAllowed bool
	// quickEnds has the newest ends of quick handlers, oldest first.
	quickEnds []time.Time
	// unconfirmed counts the prefetched jobs that have run, until they are settled.
	unconfirmed int
	// closers has the last tries and the given-back jobs. They close the room until they are settled.
	closers    map[*lease]bool
	gaveBackAt time.Time
}

// demand allows twice the room beyond the concurrency: once for held jobs, and once for their verdicts.
func (p *automaticPrefetch) demand(free int, carried []decision, isSlow bool, now time.Time) (slots, room int) {
	for len(p.quickEnds) > 0 && now.Sub(p.quickEnds[0]) > heldWork {
		p.quickEnds = p.quickEnds[1:]
	}
	if p.isAllowed && !isSlow && !p.hasFewTries && len(p.closers) == 0 {
		room = min(len(p.quickEnds), p.roomMax())
	}
	unconfirmed := p.unconfirmed
	for _, one := range carried {
		if one.lease.isUnconfirmed {
			unconfirmed--
		}
	}
	free += min(unconfirmed, room)
	return max(free, 0), max(room+min(free, 0), 0)
}

func (p *automaticPrefetch) roomMax() int { return min(roomPerSlotMax*p.worker.concurrency, roomMax) }

// admits refuses a job for a free slot that finds none, as after a lowered concurrency. The leader has not allowed it
// to wait.
func (p *automaticPrefetch) admits(l *lease, others int) bool {
	if !l.isPrefetched {
		return others < p.worker.concurrency
	}
	return l.renewedAt.After(p.gaveBackAt) && others < p.worker.concurrency+p.roomMax()
}

func (p *automaticPrefetch) onTaken(leases []*lease, slots int, isAllowed bool) {
	if len(leases) > 0 {
		p.isAllowed = isAllowed
	}
	for place, l := range leases {
		if l.isQueuesLastTry {
			p.closers[l] = true
		}
		if place >= slots {
			l.isPrefetched, l.startBy = true, l.renewedAt.Add(holdMax)
		}
	}
}

func (p *automaticPrefetch) onEnded(l *lease, now time.Time) {
	if now.Sub(l.startedAt) < quickRunMax {
		p.quickEnds = append(p.quickEnds[max(len(p.quickEnds)-roomMax, 0):], now)
	}
	if l.isPrefetched && !l.isSettled {
		l.isUnconfirmed = true
		p.unconfirmed++
	}
}

// onGivenBack keeps the jobs of the request under way from passing this one.
func (p *automaticPrefetch) onGivenBack(l *lease, now time.Time) {
	if l.isPrefetched && !l.isSettled {
		p.gaveBackAt, p.quickEnds, p.closers[l] = now, nil, true
	}
}

func (p *automaticPrefetch) onSettled(l *lease) {
	if l.isUnconfirmed {
		l.isUnconfirmed = false
		p.unconfirmed--
	}
	delete(p.closers, l)
}

// chosenPrefetch has a fixed room, whose jobs wait without a deadline. None is a last try.
type chosenPrefetch struct {
	worker *Worker
	size   int
	// The room is closed until so many further jobs have ended.
	closedFor int
}

func (p *chosenPrefetch) demand(free int, _ []decision, _ bool, _ time.Time) (slots, room int) {
	if p.closedFor == 0 {
		free += p.size
	}
	return max(free, 0), 0
}

// admits sends a last try back to the head of its queue. The room closes until takes for free slots have brought it.
func (p *chosenPrefetch) admits(l *lease, others int) bool {
	concurrency := p.worker.concurrency
	if others < concurrency {
		return true
	}
	l.isPrefetched = true
	if l.isQueuesLastTry {
		p.closedFor = p.size + lastTryRounds*concurrency
	}
	return !l.isQueuesLastTry && others < concurrency+p.size
}

func (p *chosenPrefetch) onEnded(*lease, time.Time)   { p.closedFor = max(p.closedFor-1, 0) }
func (*chosenPrefetch) onTaken([]*lease, int, bool)   {}
func (*chosenPrefetch) onGivenBack(*lease, time.Time) {}
func (*chosenPrefetch) onSettled(*lease)              {}
