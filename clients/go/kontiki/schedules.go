package kontiki

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Cron gives the times of a schedule, such as "30 2 * * *".
func Cron(expression string) ScheduleOption { return plainRule("cron", expression) }

// Zone is the time zone of [Cron], such as "Europe/Berlin". The default is UTC.
func Zone(name string) ScheduleOption { return plainRule("zone", name) }

// Every is the time between two jobs of a schedule, in place of [Cron].
func Every(period time.Duration) ScheduleOption {
	return option(func(s *settings) { s.setDuration("Every", "every_ms", period) })
}

// SkipUnfinished leaves a time out while the schedule's last job is not finished.
func SkipUnfinished() ScheduleOption { return plainRule("skip_unfinished", true) }

// Schedule creates or replaces a schedule, so a program may call it at each start. A pause stays.
// The id counts for all clients with the same prefix. The options need [Cron] or [Every].
func (t Task[Data, Result]) Schedule(
	ctx context.Context, client *Client, id string, data Data, options ...ScheduleOption,
) error {
	queue, s := client.Queue(t.queue), settingsOf(options)
	s.checkedText("The id of a schedule", id)
	body := s.fields()
	if (body["cron"] == nil) == (body["every_ms"] == nil) {
		s.refuse("Give either Cron or Every.")
	}
	if s.err != nil {
		return s.err
	}
	value, err := valueOf(t.name, data)
	if err != nil {
		return err
	}
	body["queue"], body["value"] = queue.topic, string(value)
	if s.key != "" {
		body["key"] = s.key
	}
	if s.priority != "" {
		body["priority"] = s.priority
	}
	return queue.call(ctx, sending(http.MethodPut, client.schedulePath(id), body), nil).orNil()
}

// Unschedule deletes a schedule of this queue. An unknown id is no error, but a schedule of another queue is.
func (q *Queue) Unschedule(ctx context.Context, id string) error {
	if err := checkText("The id of a schedule", id); err != nil {
		return err
	}
	err := q.call(ctx, sending(http.MethodDelete, q.client.schedulePath(id)+"?queue="+q.topic, nil), nil)
	if err.hasCode(codeNotFound, codeNoQueue) {
		return nil
	}
	return err.orNil()
}

// Schedules lists the schedules of this queue.
func (q *Queue) Schedules(ctx context.Context) ([]*ScheduleInfo, error) {
	if err := checkName("queue", q.name); err != nil {
		return nil, err
	}
	return q.client.schedules(ctx, parameter("queue", q.topic))
}

// Schedules lists the schedules of all queues that have the client's prefix.
func (c *Client) Schedules(ctx context.Context) ([]*ScheduleInfo, error) { return c.schedules(ctx, "") }

func (c *Client) schedules(ctx context.Context, query string) ([]*ScheduleInfo, error) {
	all, err := listed(ctx, c, "schedules", query, func(one *ScheduleInfo) *string { return &one.ID })
	all = slices.DeleteFunc(all, func(one *ScheduleInfo) bool { return !strings.HasPrefix(one.Queue, c.prefix) })
	for _, one := range all {
		one.Queue = one.Queue[len(c.prefix):]
	}
	return all, err.orNil()
}

func (c *Client) schedulePath(id string) string { return "/api/schedules/" + escaped(c.prefix+id) }

// ScheduleInfo is a schedule as the broker shows it. A field that it lacks is empty, 0 or the zero time.
// As JSON it has the form of the HTTP API.
type ScheduleInfo struct {
	// ID and Queue lack the client's prefix.
	ID    string `json:"name"`
	Queue string `json:"queue"`
	// Name and Data are those of its jobs, if their Value has them. A user who may not read the queue gets none.
	Name  string `json:"-"`
	Data  Value  `json:"-"`
	Value string `json:"value,omitzero"`

	// These are like the options of the same names.
	Cron           string        `json:"cron,omitzero"`
	Zone           string        `json:"zone"`
	Every          time.Duration `json:"every_ms,omitzero"`
	Key            string        `json:"key,omitzero"`
	Priority       Priority      `json:"priority"`
	SkipUnfinished bool          `json:"skip_unfinished"`

	Paused    bool      `json:"paused"`
	Creator   string    `json:"creator,omitzero"`
	CreatedAt time.Time `json:"created_ms"`
	NextAt    time.Time `json:"next_ms,omitzero"`
	LastAt    time.Time `json:"last_ms,omitzero"`
	// Problem says why the schedule adds no jobs, and Advice what to do.
	Problem string `json:"problem,omitzero"`
	Advice  string `json:"advice,omitzero"`
}

type scheduleFields ScheduleInfo

// MarshalJSON writes the form of the HTTP API.
func (s ScheduleInfo) MarshalJSON() ([]byte, error) { return json.Marshal(scheduleFields(s), apiJSON) }

// UnmarshalJSON reads the form of the HTTP API.
func (s *ScheduleInfo) UnmarshalJSON(text []byte) error {
	err := json.Unmarshal(text, (*scheduleFields)(s), apiJSON)
	if name, data, hasName := nameAndData([]byte(s.Value)); hasName {
		s.Name, s.Data = name, Value(data)
	}
	return err
}
