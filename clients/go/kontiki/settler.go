package kontiki

import (
	"slices"
	"time"
)

const (
	settlingRequestsUsual = 2
	verdictTimeoutFirst   = 2 * time.Second
	verdictTimeoutMax     = 16 * time.Second // a broker needs 10 s to say which receipts have no leader
)

type decision struct {
	lease           *lease
	verdict         *verdict
	timeout         time.Duration
	needsOwnRequest bool
}

// settler sends a verdict with the next take, or alone. While the usual requests go alone, further verdicts share one.
// Each decision has one of the worker's leases, which bounds the lists and the requests.
type settler struct {
	dispatcher    *dispatcher
	fresh, failed []decision
	requests      int
	// isSlow is true if the last request with verdicts was slow, or must be repeated.
	isSlow bool
}

// add takes only the first verdict of a lease.
func (s *settler) add(l *lease, v *verdict) {
	if l.isDecided {
		return
	}
	l.isDecided = true
	if v.kind == kindWait {
		s.sendAlone([]decision{{l, v, verdictTimeoutFirst, true}})
	} else {
		s.fresh = append(s.fresh, decision{l, v, verdictTimeoutFirst, false})
	}
}

// portable gives the oldest new verdicts that one take can carry.
func (s *settler) portable() []decision {
	count, bytes := 0, 0
	for _, one := range s.fresh[:min(len(s.fresh), requestJobsMax)] {
		if bytes += one.verdict.size(); count > 0 && bytes > batchBytesMax {
			break
		}
		count++
	}
	return s.fresh[:count:count]
}

// remove is for the verdicts that a take carries.
func (s *settler) remove(count int) {
	if s.fresh = s.fresh[count:]; len(s.fresh) == 0 {
		s.fresh = nil
	}
}

func (s *settler) flush() {
	if len(s.fresh) > 0 && s.requests < settlingRequestsUsual {
		s.sendAlone(s.fresh)
		s.fresh = nil
	}
}

// tick repeats failed verdicts, and lets new ones pass the requests that hang.
func (s *settler) tick() {
	s.sendAlone(s.failed)
	s.sendAlone(s.fresh)
	s.failed, s.fresh = nil, nil
}

func (s *settler) sendAlone(decisions []decision) {
	d := s.dispatcher
	if d.routes.ctx.Err() != nil {
		return // a stuck handler has ended after its worker
	}
	for _, batch := range batchesBy(decisions, func(one decision) (key [4]string, bytes int) {
		v := one.verdict
		if bytes = v.size(); one.needsOwnRequest {
			bytes = batchBytesMax + 1
		}
		return [4]string{one.lease.key.topic, string(v.kind), v.wait, v.reason}, bytes
	}) {
		var timeout time.Duration
		for _, one := range batch {
			timeout = max(timeout, one.timeout)
		}
		s.requests++
		d.request(func() *reply { return d.routes.settle(batch, timeout) }, func(answer *reply, now time.Time) {
			s.requests--
			s.read(batch, answer, now)
		})
	}
}

func (s *settler) read(decisions []decision, answer *reply, now time.Time) {
	for _, one := range decisions {
		l, err := one.lease, answer.refusalOf(one.lease)
		if err != nil && s.mend(&one, err, len(decisions) > 1) {
			s.failed = append(s.failed, one)
			continue
		}
		if err != nil && l.abortVerdict == nil {
			s.dispatcher.reporter.reportLater(inWorkerTerms(err), &l.job)
		} else if err == nil && one.verdict.kind == kindAccept && !slices.Contains(answer.Cancelled, l.receipt) {
			s.dispatcher.reporter.completedLater(&l.job)
		}
		s.dispatcher.onSettled(l)
	}
	s.isSlow = len(s.failed) > 0 || now.Sub(answer.sentAt) > quickReplyMax
}

// mend prepares the repeat of a refused verdict. It gives false if the refusal is final.
func (s *settler) mend(one *decision, err *Error, hasNeighbours bool) bool {
	reporter, v := &s.dispatcher.reporter, one.verdict
	switch {
	case v.kind == kindWait && err.refusesStep():
		reporter.reportLater(err, &one.lease.job)
		one.verdict = rejected(err.Message)
	case v.kind == kindWait && err.Code == codeNotHolder:
		one.verdict = givenBack // a cancelled job stays locked until its verdict
	case err.isAboutBody() && hasNeighbours:
		one.needsOwnRequest = true
	case err.isAboutBody() && v.result != nil:
		// A refused result must not make its job run again.
		problem := err.reworded("The result was refused: %s", err).withKind(ErrResultLost)
		reporter.reportLater(problem, &one.lease.job)
		one.verdict = acceptedWithout(problem)
	case err.isAboutBody() && v.resultError != "":
		one.verdict = accepted
	case err.isFinal():
		return false
	default:
		reporter.reportOutage(err)
		one.timeout = min(2*one.timeout, verdictTimeoutMax)
	}
	return true
}
