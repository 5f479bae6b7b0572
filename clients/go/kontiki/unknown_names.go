package kontiki

import (
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	unknownNamesMax     = 1000 // in one period. With a limited wait, the jobs of further names fail at once
	unknownNameBytesMax = 256  // of the part that tells names apart
	unknownReportPeriod = 15 * time.Minute
	unknownWaitMin      = time.Second
	unknownWaitMax      = 30 * time.Second
	agePerUnknownWait   = 20
)

// unknownNames leaves the jobs without a handler to other workers: those of another service, or the new ones of a deploy.
type unknownNames struct {
	patience time.Duration

	mutex        sync.Mutex
	firstSeenAt  map[string]time.Time
	reported     map[string]bool
	periodEndsAt time.Time
}

// meet counts a limited wait from the first job of a name, since a backlog or a delay adds to a job's age.
func (u *unknownNames) meet(name string) (mayWait, isNews bool) {
	u.mutex.Lock()
	defer u.mutex.Unlock()
	now, key := time.Now(), string([]byte(name[:min(len(name), unknownNameBytesMax)]))
	if u.patience != Forever {
		if u.firstSeenAt == nil {
			u.firstSeenAt = map[string]time.Time{}
		}
		if _, isKnown := u.firstSeenAt[key]; !isKnown && len(u.firstSeenAt) < unknownNamesMax {
			u.firstSeenAt[key] = now
		}
		if now.Sub(u.firstSeenAt[key]) >= u.patience {
			return false, false
		}
	}
	if !now.Before(u.periodEndsAt) {
		u.reported, u.periodEndsAt = map[string]bool{}, now.Add(unknownReportPeriod)
	}
	if isNews = !u.reported[key] && len(u.reported) < unknownNamesMax; isNews {
		u.reported[key] = true
	}
	return true, isNews
}

// putOff is a snooze with a reason of its own.
type putOff struct {
	reason string
	snooze error
}

func (p putOff) Error() string { return p.reason }
func (p putOff) Unwrap() error { return p.snooze }

func (w *Worker) refuseUnknown(_ context.Context, job *Delivery) (any, error) {
	if job.Name == "" {
		return nil, errorOfKind(ErrUnknownName, "This worker has no handler for jobs without a name.")
	}
	problem := errorOfKind(ErrUnknownName, "This worker has no handler for the name '%s'.", job.Name)
	mayWait, isNews := w.unknownNames.meet(job.Name)
	if !mayWait {
		return nil, problem
	}
	if isNews {
		limit := ""
		if patience := w.unknownNames.patience; patience != Forever {
			limit = fmt.Sprintf(" up to %g s", patience.Seconds())
		}
		w.reporter.report(problem.withSentence("Such jobs wait"+limit+" for another worker. "+
			"If a subscription does not want such events, let HandleOthers do nothing with them."), job)
	}
	// A new job soon reaches the right worker, and an old one costs little.
	wait := min(max(time.Since(job.AddedAt)/agePerUnknownWait, unknownWaitMin), unknownWaitMax)
	return nil, putOff{problem.Message, Snooze(jittered(wait, 0.5, 1))}
}
