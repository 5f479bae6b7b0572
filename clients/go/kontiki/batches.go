package kontiki

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// When is the outcome of a batch after which its follower runs.
type When string

// The outcomes of a batch. Every end of a member but an acceptance is a failure.
const (
	// WhenAccepted runs the follower if all members were accepted, and otherwise makes it a dead letter.
	WhenAccepted When = "accepted"
	// WhenFailed runs the follower if a member has failed, and otherwise cancels it.
	WhenFailed When = "failed"
	// WhenEnded runs the follower in both cases.
	WhenEnded When = "ended"
)

// InBatch makes the job a member of this batch.
func InBatch(name string) AddOption {
	return option(func(s *settings) { s.batch = s.checkedText("The name of a batch", name) })
}

// After makes the job a follower, which waits until no member of the batch is unfinished. Add the members first, and
// to the same queue.
func After(batch string, when When) AddOption {
	return option(func(s *settings) {
		s.after, s.when = s.checkedText("The name of a batch", batch), When(s.checkedText("When", string(when)))
	})
}

// MayBeEmpty lets the queue accept a follower whose batch has no members.
func MayBeEmpty() AddOption { return option(func(s *settings) { s.mayBeEmpty = true }) }

// BatchInfo counts the members of a batch. Every end but an acceptance counts as failed.
type BatchInfo struct {
	Name       string `json:"name"`
	Total      int    `json:"total"`
	Unfinished int    `json:"unfinished"`
	Accepted   int    `json:"accepted"`
	Failed     int    `json:"failed"`
}

// MemberResult is the result of an accepted member of a batch.
type MemberResult[Result any] struct {
	// ID is the member's id, or else PARTITION-OFFSET. Members may share an [ID].
	ID     string
	Result Result
}

// Batch counts the members of a batch. It gives [ErrNotFound] for an unknown or forgotten one.
func (q *Queue) Batch(ctx context.Context, name string) (*BatchInfo, error) {
	info := new(BatchInfo)
	if err := q.call(ctx, get(q.path("/batch?name="+escaped(name))), info); err != nil {
		return nil, err
	}
	return info, nil
}

// BatchResults gives the results of the accepted members, in the order of their first adds. A unique id has one result.
// It fails if a result is missing or has expired, and with [ErrNotFound] for an unknown or forgotten batch.
func (q *Queue) BatchResults[Result any](ctx context.Context, name string) ([]MemberResult[Result], error) {
	results, _, err := readResults[Result](ctx, q, name)
	return results, err
}

// readResults also counts the accepted members.
func readResults[Result any](ctx context.Context, q *Queue, name string) ([]MemberResult[Result], int, error) {
	var results []MemberResult[Result]
	uniqueIDs := map[string]bool{}
	for members, cursor := 0, ""; ; {
		var page struct {
			Results []struct {
				ID          string `json:"id"`
				Offset      int64  `json:"offset"`
				Result      Value  `json:"result"`
				ResultError string `json:"result_error"`
				IsUnique    bool   `json:"is_unique"`
			} `json:"results"`
			Cursor string `json:"cursor"`
		}
		if err := q.call(ctx, get(q.path("/batch/results?name="+escaped(name)+parameter("cursor", cursor))), &page); err != nil {
			return nil, 0, err
		}
		for _, row := range page.Results {
			if row.ID == "" {
				row.ID = fmt.Sprint("0-", row.Offset) // a queue with batches has one partition
			}
			if row.IsUnique && uniqueIDs[row.ID] {
				continue
			} else if row.IsUnique {
				uniqueIDs[row.ID] = true
			}
			if row.ResultError != "" {
				return nil, 0, errorOfKind(ErrResultLost, "The member %q of the batch %q has no result: %s",
					row.ID, name, row.ResultError)
			}
			result, err := row.Result.Decode[Result]()
			if err != nil {
				return nil, 0, newError("The result of the member %q does not fit its type: %v", row.ID, err).causedBy(err)
			}
			results = append(results, MemberResult[Result]{row.ID, result})
		}
		if members, cursor = members+len(page.Results), page.Cursor; cursor == "" {
			return results, members, nil
		}
	}
}

// Results gives a follower the results of the batch that it follows, as [Queue.BatchResults] does. Another job has none.
// It fails while a member is unfinished, as after a redrive. For [WhenAccepted] it also fails if a member has failed.
func (d *Delivery) Results[Result any](ctx context.Context) ([]MemberResult[Result], error) {
	if d.held().worker == nil {
		return nil, errNoWorker
	}
	if d.After == "" || d.lease.flowRole == headerAfterEmptyStep {
		return nil, nil
	}
	queue, batches := d.lease.worker.client.Queue(d.Queue), []string{d.After}
	if d.lease.flowRole == headerIsOnFailure {
		batches = flowStepsUntil(d.After)
	}
	var all []MemberResult[Result]
	for _, name := range batches {
		results, members, err := readResults[Result](ctx, queue, name)
		if err != nil {
			return nil, err
		}
		counts, err := queue.Batch(ctx, name)
		switch {
		case err != nil:
			return nil, err
		case counts.Unfinished > 0 || counts.Accepted != members:
			return nil, newError("The batch %q has an unfinished member, so its results are not complete yet.", name)
		case counts.Failed > 0 && !d.lease.allowsFailures:
			return nil, newError("The batch %q has a failed member, so its results are not complete. Redrive it.", name)
		}
		all = append(all, results...)
	}
	return all, nil
}

// flowStepsUntil gives the batches of a flow that another library has added, from the name NAME/COUNT of its last one.
func flowStepsUntil(last string) []string {
	end := strings.LastIndexByte(last, '/') + 1
	count, err := strconv.ParseUint(last[end:], 10, 16)
	if err != nil {
		return []string{last}
	}
	names := make([]string, count)
	for index := range names {
		names[index] = last[:end] + strconv.Itoa(index+1)
	}
	return names
}
