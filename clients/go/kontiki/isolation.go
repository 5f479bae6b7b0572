package kontiki

import (
	"slices"
	"sync"
	"time"
)

const (
	singleTakes     = 3    // a suspect that was given back may come behind other jobs
	suspectsSeenMax = 1000 // then the oldest is forgotten
	drainFirst      = 5 * time.Second
	drainMax        = time.Minute
	waitPerDrain    = 4 // a drain may last longer by this part of the time that its suspect has waited
	busyReason      = "The job must run alone after a crash, and this worker is busy."
)

// jobKey names a job in its cluster.
type jobKey struct {
	topic string
	place Place
}

// isolation lets a suspect run alone in the process. A suspect is a last try whose previous try has ended without a
// verdict: it has crashed its process, as by a panic on another goroutine, or has run beside a job that did.
//
// The workers drain for it: they let their other jobs end, for a limited time. The suspect is alone only at its start,
// because it may be long, or may wait for another job.
type isolation struct {
	// The mutex guards all dispatchers too, since a decision needs the state of each.
	sync.Mutex
	members []*dispatcher
	// singleTakes has the workers that have seen a suspect, with the number of their further takes of one job.
	singleTakes map[*dispatcher]int
	// firstSeenAt is for the suspects that were given back.
	firstSeenAt map[jobKey]time.Time
	// waits counts the open waits of the process for each job.
	waits map[jobKey]int
	// started has the suspects that may still run. chosen is the one that has started alone, or nil.
	started      []*lease
	chosen       *lease
	drainBeganAt time.Time
	drainLimit   time.Duration
}

var process = isolation{
	singleTakes: map[*dispatcher]int{}, firstSeenAt: map[jobKey]time.Time{}, waits: map[jobKey]int{},
}

// noteWait takes the mutex. The caller of every other method holds it.
func (p *isolation) noteWait(job jobKey) (forget func()) {
	p.Lock()
	defer p.Unlock()
	p.waits[job]++
	return func() {
		p.Lock()
		defer p.Unlock()
		if p.waits[job]--; p.waits[job] == 0 {
			delete(p.waits, job)
		}
	}
}

func (p *isolation) join(d *dispatcher) { p.members = append(p.members, d) }

func (p *isolation) leave(d *dispatcher) {
	p.members = slices.DeleteFunc(p.members, func(other *dispatcher) bool { return other == d })
	p.started = slices.DeleteFunc(p.started, func(l *lease) bool { return l.worker == d.Worker })
	if p.chosen != nil && p.chosen.worker == d.Worker {
		p.chosen = nil
	}
	p.endDrain(d)
}

func (p *isolation) isDraining() bool { return len(p.singleTakes) > 0 }

// endDrain is for a worker that has ended, or whose single take has found no job.
func (p *isolation) endDrain(d *dispatcher) { delete(p.singleTakes, d) }

// judge gives nil if the suspect may start. A crash would cost a waiting suspect its try, so it is otherwise given back.
func (p *isolation) judge(d *dispatcher, suspect *lease, now time.Time) *verdict {
	if p.jobsAtRisk(now) == 1 {
		p.singleTakes[d], p.drainBeganAt, p.drainLimit = singleTakes, now, drainFirst
		p.chosen, p.started = suspect, append(p.started, suspect)
		return nil
	}
	limit := min(drainFirst+p.waited(suspect.key, now)/waitPerDrain, drainMax)
	hasRival := slices.ContainsFunc(p.started, func(l *lease) bool { return l.isBusy(now) })
	if hasRival || now.Sub(p.busySince(now)) >= limit {
		// A running job may be waiting for this one, and then no drain can succeed.
		if p.waits[suspect.key] > 0 {
			p.started = append(p.started, suspect)
			return nil
		}
		if hasRival {
			limit = drainFirst
		}
		return snoozed(jittered(limit, 1, 2), busyReason)
	}
	p.singleTakes[d], p.drainBeganAt, p.drainLimit = singleTakes, now, limit
	return keptPlace
}

// tick ends a drain that takes too long, and the time in which a suspect is alone.
func (p *isolation) tick(now time.Time) {
	p.started = slices.DeleteFunc(p.started, func(l *lease) bool { return l.isDecided })
	if p.chosen != nil && !p.chosen.isBusy(now) {
		p.chosen = nil
	}
	switch {
	case !p.isDraining():
	case p.chosen != nil:
		if p.drainBeganAt = now; now.Sub(p.chosen.startedAt) >= drainFirst {
			clear(p.singleTakes)
		}
	case now.Sub(earlier(p.drainBeganAt, p.busySince(now))) >= p.drainLimit:
		clear(p.singleTakes)
	}
}

// grantsSingleTake says whether a worker with a free slot may take one job during a drain. It must then do so.
func (p *isolation) grantsSingleTake(d *dispatcher, now time.Time) bool {
	if p.singleTakes[d] == 0 || p.jobsAtRisk(now) > 0 {
		return false
	}
	p.drainBeganAt = now // the take may bring another job, which must end first
	if p.singleTakes[d]--; p.singleTakes[d] == 0 {
		p.endDrain(d)
	}
	return true
}

// waited gives the time since the suspect first came.
func (p *isolation) waited(job jobKey, now time.Time) time.Duration {
	if seenAt, isKnown := p.firstSeenAt[job]; isKnown {
		return now.Sub(seenAt)
	}
	if len(p.firstSeenAt) == suspectsSeenMax {
		oldest, oldestAt := job, never
		for other, seenAt := range p.firstSeenAt {
			if seenAt.Before(oldestAt) {
				oldest, oldestAt = other, seenAt
			}
		}
		delete(p.firstSeenAt, oldest)
	}
	p.firstSeenAt[job] = now
	return 0
}

// busySince gives the start of the oldest running job that is not stuck, or else never.
func (p *isolation) busySince(now time.Time) time.Time {
	since := never
	for _, d := range p.members {
		for _, l := range d.leases {
			if l.isBusy(now) {
				since = earlier(since, l.startedAt)
			}
		}
	}
	return since
}

// jobsAtRisk counts the jobs that a crash would cost a try: those that the workers hold, and those that takes may bring.
func (p *isolation) jobsAtRisk(now time.Time) int {
	count := 0
	for _, d := range p.members {
		count += d.taker.reserved()
		for _, l := range d.leases {
			if !l.isSettled && !l.isStuck(now) {
				count++
			}
		}
	}
	return count
}
