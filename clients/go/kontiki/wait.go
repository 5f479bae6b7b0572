package kontiki

import (
	"context"
	"time"
)

const (
	pollPauseMin = 20 * time.Millisecond
	pollPauseMax = time.Second
	// A wait that lasts so long looks its job up once, because another job may have its place.
	identityCheckAfter = 10 * time.Second
)

// awaitAcceptance watches the job. After any failure of the watch it looks the job up, pauses, and watches again.
// So the repeats, the errors and the polling of a busy broker are one loop.
func (q *Queue) awaitAcceptance(ctx context.Context, job JobRef) (*JobInfo, error) {
	wanted, err := refOf(job)
	if err == nil {
		err = checkName("queue", q.name)
	}
	if err != nil {
		return nil, err
	}
	began, subject, identityCheck := time.Now(), q.subjectOf(wanted), time.After(identityCheckAfter)
	var forget func()
	for {
		var found *JobInfo
		hasWatched := wanted.place != nil
		if hasWatched {
			if forget == nil {
				forget = process.noteWait(jobKey{q.topic, *wanted.place})
				defer forget()
			}
			found = q.client.watcher.await(ctx, q.topic, *wanted.place, identityCheck)
		}
		if found == nil {
			found = new(JobInfo)
			r := get(q.path("/job?" + wanted.query()))
			r.isPoll = true
			if err := q.call(ctx, r, found); err != nil && ctx.Err() != nil {
				ended := contextError(ctx, subject+" was not seen to end")
				if err.isUnavailable() {
					ended = err.reworded("%s was not seen to end. %s", subject, err.Message).causedBy(ended.cause)
				}
				return nil, ended
			} else if err != nil {
				return nil, err
			}
		}
		if err := q.checkIdentity(wanted, found); err != nil {
			return nil, err
		}
		if found.State == "dead" || found.State == "finished" {
			return found, failureOf(found, subject)
		}
		// A later job may get the same id, so the wait stays with this place.
		wanted = jobRef{found.ID, &found.Place}
		if hasWatched {
			sleep(ctx, max(jittered(min(time.Since(began)/4, pollPauseMax), 0.75, 1), pollPauseMin))
		}
	}
}

// failureOf gives nil if the job, which has ended, is accepted and has its result.
func failureOf(job *JobInfo, subject string) error {
	switch {
	case job.State == "dead":
		return &JobFailedError{"dead", job.LastError, subject}
	case job.Outcome == "":
		return brokerError(codeNotFound, subject+" has ended, and the queue has forgotten how.")
	case job.Outcome != "accepted":
		return &JobFailedError{job.Outcome, job.LastError, subject}
	case job.ResultError != "":
		return errorOfKind(ErrResultLost, "%s is accepted, but has no result: %s", subject, job.ResultError)
	}
	return nil
}
