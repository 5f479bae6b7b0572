package kontiki

import (
	"context"
	"net/http"
	"strings"
)

// Queue declares, shows and steers one queue. Its calls fail with status 404 if the queue is missing.
// Jobs are added by a [Task].
type Queue struct {
	client *Client
	name   string
	topic  string // the cluster's name for the queue
}

// Queue names a queue. It sends no request, and creates nothing.
func (c *Client) Queue(name string) *Queue { return &Queue{c, name, c.prefix + name} }

// Name gives the name of the queue, without the client's prefix.
func (q *Queue) Name() string { return q.name }

func (q *Queue) path(rest string) string { return "/api/queues/" + q.topic + rest }

func (q *Queue) call(ctx context.Context, r request, fields any) *Error {
	if err := checkName("queue", q.name); err != nil {
		return err
	}
	return q.client.transport.call(ctx, r, fields)
}

// declaration is the broker's answer to an Ensure.
type declaration struct {
	Warnings []string `json:"warnings"`
}

func (c *Client) warn(ctx context.Context, warnings ...string) {
	for _, warning := range warnings {
		if warning != "" {
			c.logger.WarnContext(ctx, "A broker has given a warning.", "warning", warning)
		}
	}
}

// Ensure creates the queue, or alters only the given settings. Every process may call it at its start.
// A call that changes nothing needs no permission to alter the queue.
func (q *Queue) Ensure(ctx context.Context, options ...QueueOption) error {
	s := settingsOf(options)
	if s.err != nil {
		return s.err
	}
	rules := s.fields()
	if name, ok := rules["dead_letters"].(string); ok {
		// A broker wants "dlq." at the start of the name.
		rest, _ := strings.CutPrefix(name, "dlq.")
		rules["dead_letters"] = name[:len(name)-len(rest)] + q.client.prefix + rest
	}
	var answer declaration
	err := q.call(ctx, sending(http.MethodPut, q.path(""), rules), &answer)
	q.client.warn(ctx, answer.Warnings...)
	return err.orNil()
}

// Describe gives the queue's settings, and the counts of its jobs. Its names have the client's prefix.
func (q *Queue) Describe(ctx context.Context) (*QueueInfo, error) {
	info := new(QueueInfo)
	if err := q.call(ctx, get(q.path("")), info); err != nil {
		return nil, err
	}
	return info, nil
}

// Pause stops the deliveries to all workers. Running jobs go on, and new jobs are stored.
func (q *Queue) Pause(ctx context.Context) error {
	return q.call(ctx, sending(http.MethodPost, q.path("/pause"), nil), nil).orNil()
}

// Resume ends a pause.
func (q *Queue) Resume(ctx context.Context) error {
	return q.call(ctx, sending(http.MethodPost, q.path("/resume"), nil), nil).orNil()
}

// Purge deletes the ready, locked and waiting jobs, and gives their number. A lost answer gives [ErrUnavailable].
func (q *Queue) Purge(ctx context.Context) (int, error) {
	var answer struct {
		Purged int `json:"purged"`
	}
	err := q.call(ctx, postOnce(q.path("/purge"), nil), &answer)
	return answer.Purged, err.orNil()
}

// CancelReady ends the ready jobs, and gives their number. Running and waiting jobs stay.
// A lost answer gives [ErrUnavailable].
func (q *Queue) CancelReady(ctx context.Context) (int, error) {
	body := map[string]any{"where": map[string]string{"state": "ready"}}
	for count := 0; ; {
		var swept struct {
			Count  int    `json:"count"`
			Cursor string `json:"cursor"`
		}
		err := q.call(ctx, postOnce(q.path("/jobs/cancel-all"), body), &swept)
		if count += swept.Count; err != nil || swept.Cursor == "" {
			return count, err.orNil()
		}
		body["cursor"] = swept.Cursor
	}
}
