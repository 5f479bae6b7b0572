package kontiki

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"time"
)

// The HTTP API has all times in milliseconds.
var apiJSON = json.JoinOptions(lenientJSON,
	json.WithUnmarshalers(json.JoinUnmarshalers(
		fromNumber(fromMilliseconds),
		fromNumber(time.UnixMilli))),
	json.WithMarshalers(json.JoinMarshalers(
		toNumber(time.Duration.Milliseconds),
		toNumber(time.Time.UnixMilli))))

func fromNumber[T any](convert func(int64) T) *json.Unmarshalers {
	return json.UnmarshalFromFunc(func(decoder *jsontext.Decoder, value *T) error {
		var number *int64
		err := json.UnmarshalDecode(decoder, &number)
		if number != nil {
			*value = convert(*number)
		}
		return err
	})
}

func toNumber[T any](convert func(T) int64) *json.Marshalers {
	return json.MarshalToFunc(func(encoder *jsontext.Encoder, value T) error {
		return encoder.WriteToken(jsontext.Int(convert(value)))
	})
}

// QueueInfo has the settings and the counts of a queue. As JSON it has the form of the HTTP API.
type QueueInfo struct {
	Name       string `json:"name"`
	Partitions int    `json:"partitions"`
	Paused     bool   `json:"paused"`

	// These settings are like the options of the same names. A nil or an empty text means unlimited, or off.
	Tries          *int          `json:"tries"`
	Backoff        time.Duration `json:"backoff_ms"`
	BackoffMax     time.Duration `json:"backoff_max_ms"`
	Lock           time.Duration `json:"lock_ms"`
	DeadLetters    string        `json:"dead_letters,omitzero"`
	Ordered        bool          `json:"ordered"`
	UniqueFor      time.Duration `json:"unique_ms"`
	UniqueUntil    string        `json:"unique_until,omitzero"`
	Rate           string        `json:"rate,omitzero"`
	KeyRate        string        `json:"key_rate,omitzero"`
	Concurrency    *int          `json:"concurrency"`
	KeyConcurrency *int          `json:"key_concurrency"`
	Fair           bool          `json:"fair"`
	Priorities     bool          `json:"priorities"`
	Batches        bool          `json:"batches"`
	// Keep is nil if the queue keeps jobs for ever. It is also nil in a list, or if the user may not read it.
	Keep *time.Duration `json:"keep_ms,omitzero"`
	// Results is nil for [AutomaticResults].
	Results *time.Duration `json:"results_ms"`
	// Unset names the features that nobody has chosen. The first job that needs one turns it on.
	Unset []string `json:"unset"`

	// A count is nil if a leader is missing, or if the user lacks a permission.
	Ready   *int64 `json:"ready"`
	Locked  *int64 `json:"locked"`
	Waiting *int64 `json:"waiting"`
	Dead    *int64 `json:"dead"`
	// These are parts of Waiting.
	Delayed          *int64 `json:"delayed"`
	Retrying         *int64 `json:"retrying"`
	Followers        *int64 `json:"followers"`
	Sleeping         *int64 `json:"sleeping"`
	AwaitingSignal   *int64 `json:"awaiting_signal"`
	AwaitingChildren *int64 `json:"awaiting_children"`
	// Written counts all jobs that the queue has got.
	Written *int64 `json:"written"`
	// OldestReady is the age of the oldest ready job.
	OldestReady *time.Duration `json:"oldest_ready_ms"`
	HasWorkers  *bool          `json:"has_workers"`
	// LimitedBy is "rate" or "concurrency" while that limit holds ready jobs back.
	LimitedBy string `json:"limited_by,omitzero"`
}

type queueFields QueueInfo

// MarshalJSON writes the form of the HTTP API.
func (q QueueInfo) MarshalJSON() ([]byte, error) { return json.Marshal(queueFields(q), apiJSON) }

// UnmarshalJSON reads the form of the HTTP API.
func (q *QueueInfo) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, (*queueFields)(q), apiJSON)
}

// JobInfo is a job as the broker shows it. A field that the job lacks, or that is unknown, is nil, empty or the zero
// time. The names of queues have the client's prefix. As JSON it has the form of the HTTP API.
type JobInfo struct {
	Place
	ID   string `json:"id,omitzero"`
	Name string `json:"name,omitzero"`
	// Data is empty for a job without a name, and for one that is cut.
	Data Value `json:"-"`
	// Value is the whole message. ValueBytes has it instead if it is not UTF-8. The same holds for the key.
	Value      string `json:"value,omitzero"`
	ValueBytes []byte `json:"value_base64,omitzero"`
	Key        string `json:"key,omitzero"`
	KeyBytes   []byte `json:"key_base64,omitzero"`
	// IsCut is true if a list has only the first KiB of the key or the value.
	IsCut    bool      `json:"is_cut,omitzero"`
	Headers  []Header  `json:"headers"`
	AddedAt  time.Time `json:"timestamp_ms"`
	Priority Priority  `json:"priority,omitzero"`

	// State is "ready", "locked", "waiting", "dead" or "finished".
	State string `json:"state"`
	// Outcome is "accepted", "cancelled", "dropped" or "redriven-or-dropped" once the job has finished.
	Outcome string `json:"outcome,omitzero"`
	// Why says what a waiting job waits for, such as "delay", "backoff", "key", "batch", "signal" or "children".
	Why   string    `json:"why,omitzero"`
	DueAt time.Time `json:"due_ms,omitzero"`
	// Tries counts the tries that the job has used.
	Tries     *int   `json:"delivery_count"`
	LastError string `json:"last_error,omitzero"`

	// These are of the running or the last try.
	Worker     string         `json:"worker,omitzero"`
	StartedAt  time.Time      `json:"started_ms,omitzero"`
	LockEndsAt time.Time      `json:"lock_ends_ms,omitzero"`
	RunTime    *time.Duration `json:"run_ms"`
	Progress   Value          `json:"progress,omitzero"`
	// History has the last ten tries, oldest first. Lists lack it.
	History             []TryInfo `json:"history,omitzero"`
	IsHistoryIncomplete bool      `json:"history_incomplete,omitzero"`

	// Result is what the handler has returned. Lists lack it.
	Result Value `json:"result,omitzero"`
	// ResultError says why an accepted job has no result.
	ResultError string    `json:"result_error,omitzero"`
	EndedAt     time.Time `json:"ended_ms,omitzero"`
	// Letter is nil unless the job's dead letter has arrived.
	Letter *LetterInfo `json:"letter"`
	// IsComplete points to false if that letter is still on its way.
	IsComplete *bool `json:"is_complete,omitzero"`

	// The job is a member of the batch Batch, and follows the batch After.
	Batch string `json:"batch,omitzero"`
	After string `json:"after,omitzero"`
	When  When   `json:"when,omitzero"`
	// Steps are those of an unfinished or dead job. Lists lack them.
	Steps []StepInfo `json:"steps,omitzero"`
	// Parent is the job that has called this one.
	Parent *ParentInfo `json:"parent"`
}

type jobFields JobInfo

// MarshalJSON writes the form of the HTTP API.
func (j JobInfo) MarshalJSON() ([]byte, error) { return json.Marshal(jobFields(j), apiJSON) }

// UnmarshalJSON reads the form of the HTTP API.
func (j *JobInfo) UnmarshalJSON(text []byte) error {
	err := json.Unmarshal(text, (*jobFields)(j), apiJSON)
	if _, data, hasName := nameAndData([]byte(j.Value)); hasName {
		j.Data = Value(data)
	}
	return err
}

// Header is a header of a job's message.
type Header struct {
	Name string `json:"name"`
	// Value is nil for a header without one. Bytes has it instead if it is not UTF-8.
	Value *string `json:"value"`
	Bytes []byte  `json:"value_base64,omitzero"`
}

// TryInfo is one try in the history of a job.
type TryInfo struct {
	Attempt   int       `json:"attempt"`
	Worker    string    `json:"worker,omitzero"`
	StartedAt time.Time `json:"started_ms,omitzero"`
	EndedAt   time.Time `json:"ended_ms,omitzero"`
	// Outcome is "running", "accepted", "failed", "rejected", "lost", "snoozed", "returned" or "cancelled".
	Outcome string `json:"outcome"`
	// Error also has the reason of a snooze.
	Error string `json:"error,omitzero"`
}

// LetterInfo is the place of a dead letter.
type LetterInfo struct {
	Topic     string `json:"topic"`
	Partition int    `json:"partition"`
	Offset    int64  `json:"offset"`
}

// StepInfo is a step, a wait or a call of a job.
type StepInfo struct {
	// Kind is "step", "cursor", "sleep", "signal", "call" or "lost".
	Kind string `json:"kind"`
	Name string `json:"name"`
	// State is "done", "waiting", "timed_out" or "failed".
	State string    `json:"state"`
	At    time.Time `json:"at_ms"`
	Until time.Time `json:"until_ms,omitzero"`
	Value Value     `json:"value,omitzero"`
	Error string    `json:"error,omitzero"`
	// IsFailed is true if a redrive repeats this step.
	IsFailed bool `json:"is_failed,omitzero"`
	// These count the children of a call. Count is the sum of the others.
	Count      *int `json:"count,omitzero"`
	Accepted   *int `json:"accepted,omitzero"`
	Failed     *int `json:"failed,omitzero"`
	Unfinished *int `json:"unfinished,omitzero"`
}

// ParentInfo names the call that has added a child.
type ParentInfo struct {
	Queue     string `json:"queue"`
	Partition int    `json:"partition"`
	Offset    *int64 `json:"offset"`
	Step      string `json:"step,omitzero"`
	// Index is the child's place in the call, from 0 on.
	Index int `json:"index"`
}

// ChildInfo is a child of a call.
type ChildInfo struct {
	// Index is the child's place in the call, from 0 on.
	Index int `json:"index"`
	// Queue has the client's prefix.
	Queue     string `json:"queue"`
	Partition int    `json:"partition"`
	Offset    *int64 `json:"offset,omitzero"`
	// State is "accepted", "failed" or "unfinished".
	State string `json:"state"`
	// Result is that of an accepted child. ResultBytes has it instead if it is not UTF-8.
	Result      Value  `json:"result,omitzero"`
	ResultBytes []byte `json:"result_base64,omitzero"`
	// Cause is "rejected", "tries", "expired", "cancelled", "purged", "lost", "timeout" or "result" for a failed child.
	Cause string `json:"cause,omitzero"`
	Error string `json:"error,omitzero"`
}
