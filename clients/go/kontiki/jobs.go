package kontiki

import (
	"context"
	"fmt"
	"iter"
	"net/http"
)

const pageJobs = 200

// JobRef names a job of a queue. It is an [Added], a [JobID], a [Place] or a [*JobInfo].
type JobRef interface{ ref() jobRef }

// JobID names the newest job that the queue knows with this id.
type JobID string

// Place is the position of a job in its queue. Unlike an id, it names no later job.
type Place struct {
	Partition int   `json:"partition"`
	Offset    int64 `json:"offset"`
}

// Added is a job that its queue has on disk. It names exactly that job.
type Added struct {
	// ID is the [UniqueID], the [ID], or else the token.
	ID string `json:"id"`
	Place
	// IsRepeat is true if the queue has dropped the job for its unique id. The place is that of the job with the id.
	IsRepeat bool `json:"is_repeat"`
}

// jobRef has an id, a place, or both. A job at the place with another id is not the wanted one.
type jobRef struct {
	id    string
	place *Place
}

func (id JobID) ref() jobRef { return jobRef{id: string(id)} }
func (p Place) ref() jobRef  { return jobRef{place: &p} }

func (a Added) ref() jobRef {
	switch {
	case a == Added{}:
		return jobRef{} // that of a failed add must not name the queue's first job
	case a.IsRepeat:
		return a.Place.ref() // that job may have another id beside its unique one
	}
	return jobRef{a.ID, &a.Place}
}

func refOf(job JobRef) (jobRef, *Error) {
	var ref jobRef
	if job != nil {
		ref = job.ref()
	}
	if ref.place == nil {
		return ref, checkText("The id of a job", ref.id)
	}
	return ref, nil
}

func (r jobRef) query() string {
	if r.place == nil {
		return "id=" + escaped(r.id)
	}
	return fmt.Sprintf("partition=%d&offset=%d", r.place.Partition, r.place.Offset)
}

func (q *Queue) subjectOf(r jobRef) string {
	if r.place == nil {
		return fmt.Sprintf("The job %q of the queue %q", r.id, q.name)
	}
	return fmt.Sprintf("The job %d-%d of the queue %q", r.place.Partition, r.place.Offset, q.name)
}

func (q *Queue) checkIdentity(wanted jobRef, found *JobInfo) *Error {
	if wanted.place == nil || wanted.id == "" || found.ID == "" || found.ID == wanted.id {
		return nil
	}
	return brokerError(codeNotFound, q.subjectOf(wanted)+" is gone. Another job has its place, as in a recreated queue.")
}

func (q *Queue) find(ctx context.Context, job JobRef) (*JobInfo, *Error) {
	ref, err := refOf(job)
	if err != nil {
		return nil, err
	}
	found := new(JobInfo)
	if err := q.call(ctx, get(q.path("/job?"+ref.query())), found); err != nil {
		return nil, err
	}
	if err := q.checkIdentity(ref, found); err != nil {
		return nil, err
	}
	return found, nil
}

// Get gives the job, or [ErrNotFound]. A finished job is known for the time of [Keep] or [Results].
func (q *Queue) Get(ctx context.Context, job JobRef) (*JobInfo, error) {
	found, err := q.find(ctx, job)
	return found, err.orNil()
}

// Cancel ends the job, or all jobs with the id. It gives false if they are unknown or over.
// The context of a running handler ends within 5 s, and the job is not tried again.
// It needs the permission "delete".
func (q *Queue) Cancel(ctx context.Context, job JobRef) (bool, error) {
	ref, err := refOf(job)
	body := map[string]any{"ids": []string{ref.id}}
	if ref.place != nil {
		body = map[string]any{"jobs": []*Place{ref.place}}
		_, err = q.find(ctx, job)
	}
	var hasLostAnswer bool
	var answer struct {
		Warning string `json:"warning"`
	}
	if err == nil {
		r := sending(http.MethodPost, q.path("/jobs/cancel"), body)
		r.hasLostAnswer = &hasLostAnswer
		err = q.call(ctx, r, &answer)
	}
	q.client.warn(ctx, answer.Warning)
	if !err.hasCode(codeNotFound, codeConflict) {
		return err == nil, err.orNil()
	}
	if !hasLostAnswer {
		return false, nil
	}
	// The repeat finds nothing to cancel if the request before it has done that.
	found, err := q.find(ctx, job)
	if err.hasCode(codeNotFound) {
		return false, nil
	}
	return err == nil && found.Outcome == "cancelled", err.orNil()
}

// JobFilter chooses the jobs of [Queue.Jobs]. Only State is required.
type JobFilter struct {
	// State is "ready", "locked", "waiting", "retrying", "unfinished", "dead" or "finished".
	State string
	// Key serves the states "waiting", "retrying" and "unfinished".
	Key string
	// Error is the whole last error. It serves the states "waiting" and "retrying".
	Error string
	// Batch chooses the members of a batch, and After its followers.
	Batch, After string
	// Why is what the jobs wait for: "batch", "sleep", "signal" or "children". It serves the state "waiting".
	Why string
	// Whole reads each job above 1 KiB by a further request, so that it has its Data.
	Whole bool
}

type jobPage struct {
	Jobs       []*JobInfo `json:"jobs"`
	Cursor     string     `json:"cursor"`
	IsComplete *bool      `json:"is_complete"`
}

func (q *Queue) pageOf(ctx context.Context, f JobFilter, cursor string) (page jobPage, err *Error) {
	if err := checkText("The State of a filter", f.State); err != nil {
		return page, err
	}
	query := parameter("state", f.State) + parameter("key", f.Key) + parameter("error", f.Error) +
		parameter("batch", f.Batch) + parameter("after", f.After) + parameter("why", f.Why) + parameter("cursor", cursor)
	search := get(q.path(fmt.Sprintf("/jobs?limit=%d%s", pageJobs, query)))
	search.workTime = searchTime
	err = q.call(ctx, search, &page)
	return page, err
}

// Jobs lists jobs, and reads further pages on demand. An error ends the list.
func (q *Queue) Jobs(ctx context.Context, filter JobFilter) iter.Seq2[*JobInfo, error] {
	return func(yield func(*JobInfo, error) bool) {
		for cursor := ""; ; {
			page, err := q.pageOf(ctx, filter, cursor)
			if err != nil {
				yield(nil, err)
				return
			}
			if page.IsComplete != nil && !*page.IsComplete {
				q.client.warn(ctx, "The list of the queue "+q.topic+" may be incomplete. "+lateLetters)
			}
			for _, job := range page.Jobs {
				if filter.Whole && job.IsCut {
					if whole, err := q.find(ctx, job.Place); err == nil {
						job = whole
					} else if !err.hasCode(codeNotFound) {
						yield(nil, err)
						return
					}
				}
				if !yield(job, nil) {
					return
				}
			}
			if cursor = page.Cursor; cursor == "" {
				return
			}
		}
	}
}
