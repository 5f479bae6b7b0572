package kontiki

import (
	"context"
	"encoding/json/jsontext"
)

const lateLetters = "Some dead letters have not arrived yet. See `kontiki cluster health`, and try again."

// LetterFilter chooses dead letters. A letter must match each field that is set, so the zero value chooses all.
type LetterFilter struct {
	// Reason is the whole reason, and ErrorContains a part of it.
	Reason        string `json:"reason,omitzero"`
	ErrorContains string `json:"error_contains,omitzero"`
	// Name is the job's name.
	Name string `json:"name,omitzero"`
	// Batch chooses the members of a batch, and After its followers.
	Batch string `json:"batch,omitzero"`
	After string `json:"after,omitzero"`
}

// A RedriveOption changes [Queue.Redrive] and [Queue.RedriveJob].
type RedriveOption func(*letterChoice)

// WithExpired also runs the jobs whose [TTL] is over.
func WithExpired() RedriveOption { return func(c *letterChoice) { c.WithExpired = true } }

// FromStart drops the steps and the signals of the jobs. Otherwise a job continues at its failed step.
func FromStart() RedriveOption { return func(c *letterChoice) { c.FromStart = true } }

type letterChoice struct {
	LetterFilter
	Origin      string `json:"topic"`
	WithExpired bool   `json:"with_expired,omitzero"`
	FromStart   bool   `json:"from_start,omitzero"`
	Ranges      any    `json:"ranges,omitzero"`
}

// Redrive adds the chosen dead letters to the queue again, and gives their number. Expired jobs and repeats of a unique
// id stay. A lost answer gives [ErrUnavailable].
func (q *Queue) Redrive(ctx context.Context, filter LetterFilter, options ...RedriveOption) (int, error) {
	info, err := q.Describe(ctx)
	if err != nil {
		return 0, err
	}
	if info.DeadLetters == "" {
		return 0, newError("The queue %q keeps no dead letters.", q.name)
	}
	return q.client.moveLetters(ctx, info.DeadLetters, "redrive", letterChoice{LetterFilter: filter, Origin: q.topic}, options)
}

// RedriveJob is like [Queue.Redrive] for one job. It gives false if the job is not dead, or if its letter stays.
func (q *Queue) RedriveJob(ctx context.Context, job JobRef, options ...RedriveOption) (bool, error) {
	return q.moveLetter(ctx, "redrive", job, options)
}

// DropJob deletes the job's dead letter. It gives false if the job is not dead.
func (q *Queue) DropJob(ctx context.Context, job JobRef) (bool, error) {
	return q.moveLetter(ctx, "drop", job, nil)
}

func (q *Queue) moveLetter(ctx context.Context, action string, job JobRef, options []RedriveOption) (bool, error) {
	found, failure := q.find(ctx, job)
	switch {
	case failure.hasCode(codeNotFound):
		return false, nil
	case failure != nil:
		return false, failure
	case found.IsComplete != nil && !*found.IsComplete:
		return false, errorOfKind(ErrUnavailable, "Cannot %s the job. %s", action, lateLetters)
	case found.State != "dead" || found.Letter == nil:
		return false, nil
	}
	letter := found.Letter
	ranges := []map[string]any{{"partition": letter.Partition, "first": letter.Offset, "last": letter.Offset}}
	count, err := q.client.moveLetters(ctx, letter.Topic, action, letterChoice{Origin: q.topic, Ranges: ranges}, options)
	return count > 0, err
}

func (c *Client) moveLetters(
	ctx context.Context, topic, action string, choice letterChoice, options []RedriveOption,
) (int, error) {
	for _, change := range options {
		change(&choice)
	}
	for count := 0; ; {
		var done struct {
			Count      int            `json:"count"`
			IsComplete bool           `json:"is_complete"`
			Rest       jsontext.Value `json:"rest"`
			Expired    int            `json:"expired"`
			Warning    string         `json:"warning"`
		}
		err := c.transport.call(ctx, postOnce("/api/topics/"+topic+"/dead-letters/"+action, choice), &done)
		if done.Warning != "" && done.Expired > 0 {
			done.Warning += " A redrive with kontiki.WithExpired() runs the expired jobs too."
		}
		c.warn(ctx, done.Warning)
		if count += done.Count; err != nil || done.IsComplete || done.Rest == nil {
			return count, err.orNil()
		}
		choice.Ranges = done.Rest
	}
}
