package kontiki

import (
	"cmp"
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"
)

// The headers by which the other libraries mark the jobs of a flow. No handler sees them, so no job inherits them.
const (
	headerAfterEmptyStep = "kontiki-after-empty-step"
	headerIsOnFailure    = "kontiki-is-on-failure"
	headerBeginsFlow     = "kontiki-begins-flow"
	headerOnFailure      = "kontiki-on-failure"
)

// Job is what a handler gets: one delivery of a job or an event, with its data.
type Job[Data any] struct {
	*Delivery
	// Data is the value of the add.
	Data Data
}

// Delivery is one run of a job's handler, without the type of its data. Do not change its fields.
// Its methods are safe for concurrent use, and serve only until the handler returns.
type Delivery struct {
	// ID is the id of the add, or else PARTITION-OFFSET. It is the same in every try.
	ID string
	// Name is empty if the message does not have the form {"name": ..., "data": ...}.
	Name string
	// RawData is the data as JSON. A job without a name has its whole value here, in any format.
	RawData []byte
	// Key is empty for a job without one. A key that is not UTF-8 has the form 0x and hexadecimal digits.
	Key string
	// Queue is the name of the queue or the topic, without the client's prefix.
	Queue string
	// Place tells jobs with the same id apart.
	Place
	// Attempt is the number of this try, from 1 on.
	Attempt int
	// IsLastTry is true if a failure makes the job a dead letter.
	IsLastTry bool
	// AddedAt is the time of the add, or of the redrive.
	AddedAt time.Time
	// Headers has those with text, without the broker's own. It is nil if there are none.
	Headers  map[string]string
	Priority Priority
	// The job is a member of the batch Batch, and follows the batch After.
	Batch, After string

	lease *lease
}

// held also serves a job that a test has made by hand. Its progress goes nowhere, and its steps are refused.
func (d *Delivery) held() *lease {
	if d == nil || d.lease == nil {
		return new(lease)
	}
	return d.lease
}

// Progress shows a value of up to 1 KiB until this try ends. It returns at once, and only the newest value is sent.
func (d *Delivery) Progress(value any) error {
	text, err := encodeWithin("The progress", value, progressBytesMax)
	if err == nil {
		d.held().progress.Store(new(string(text)))
	}
	return err.orNil()
}

// LogValue lets a logger show the job by its queue, name, id and attempt.
func (d *Delivery) LogValue() slog.Value {
	return slog.GroupValue(
		slog.String("queue", d.Queue), slog.String("name", d.Name), slog.String("id", d.ID), slog.Int("attempt", d.Attempt))
}

// takenMessage is a job in the answer to a take.
type takenMessage struct {
	Topic      string       `json:"topic"`
	Partition  int          `json:"partition"`
	Offset     int64        `json:"offset"`
	Timestamp  int64        `json:"timestamp_ms"`
	Key        *string      `json:"key"`
	KeyBytes   []byte       `json:"key_base64"`
	Value      unquoted     `json:"value"`
	ValueBytes []byte       `json:"value_base64"`
	Headers    []Header     `json:"headers"`
	Attempt    int          `json:"delivery_count"`
	Receipt    string       `json:"receipt"`
	IsLastTry  bool         `json:"is_last_try"`
	IsSuspect  bool         `json:"is_suspect"`
	Priority   Priority     `json:"priority"`
	Batch      string       `json:"batch"`
	After      string       `json:"after"`
	When       When         `json:"when"`
	HasSteps   bool         `json:"has_steps"`
	Steps      []*savedStep `json:"steps"`
}

// unquoted has the bytes of a JSON string, which saves a copy of each job's value.
type unquoted []byte

func (u *unquoted) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	quoted, err := decoder.ReadValue()
	if err == nil && quoted.Kind() != jsontext.KindNull {
		*u, err = jsontext.AppendUnquote(make([]byte, 0, len(quoted)), quoted)
	}
	return err
}

var envelopeJSON = json.JoinOptions(lenientJSON, json.RejectUnknownMembers(true))

// nameAndData gives the whole value as the data if it has no name.
func nameAndData(value []byte) (name string, data []byte, hasName bool) {
	var envelope struct {
		Name string         `json:"name"`
		Data jsontext.Value `json:"data"`
	}
	if json.Unmarshal(value, &envelope, envelopeJSON) != nil || envelope.Name == "" {
		return "", value, false
	}
	if envelope.Data == nil {
		return envelope.Name, []byte("null"), true
	}
	return envelope.Name, envelope.Data, true
}

// fill reads the message into the lease. It gives the job's own limits.
func (m *takenMessage) fill(l *lease, prefix string) (own limits) {
	l.job = Delivery{
		Key: textOrHex(m.Key, m.KeyBytes), Queue: strings.TrimPrefix(m.Topic, prefix), Place: Place{m.Partition, m.Offset},
		Attempt: m.Attempt, AddedAt: time.UnixMilli(m.Timestamp), Priority: cmp.Or(m.Priority, PriorityNormal),
		Batch: m.Batch, After: m.After, lease: l,
	}
	job := &l.job
	if job.RawData = m.ValueBytes; job.RawData == nil {
		job.Name, job.RawData, _ = nameAndData(m.Value)
	}
	var id, uniqueID string
	for _, header := range m.Headers {
		switch header.Name {
		case "x-opt-delivery-id":
			id = textOrHex(header.Value, header.Bytes)
		case "x-opt-unique-id":
			uniqueID = textOrHex(header.Value, header.Bytes)
		case headerAfterEmptyStep, headerIsOnFailure:
			l.flowRole = header.Name
		case headerBeginsFlow, headerOnFailure:
		default:
			if header.Value == nil || isReservedHeader(header.Name) || own.read(header.Name, *header.Value) {
				continue
			}
			if job.Headers == nil {
				job.Headers = map[string]string{}
			}
			job.Headers[header.Name] = *header.Value
		}
	}
	if job.ID = cmp.Or(id, uniqueID); job.ID == "" {
		job.ID = fmt.Sprintf("%d-%d", m.Partition, m.Offset)
	}
	return own
}

// read gives false for another header, and for a malformed one.
func (l *limits) read(name, text string) bool {
	if name != headerTries && name != headerTimeout && name != headerBackoff {
		return false
	}
	number, err := strconv.ParseUint(text, 10, 64)
	switch {
	case err != nil || number > limitMax || number == 0 && name != headerBackoff:
		return false
	case name == headerTries:
		l.tries = int(min(number, 1<<30))
	case name == headerTimeout:
		l.timeout = fromMilliseconds(int64(number))
	default:
		l.backoff = new(fromMilliseconds(int64(number)))
	}
	return true
}

// expiry gives the job's last moment. The ttl counts from its timestamp or its due time.
func (m *takenMessage) expiry() time.Time {
	ttl, hasTTL := m.number("ttl")
	if !hasTTL {
		return never
	}
	delay, _ := m.number("x-opt-delivery-delay")
	due, _ := m.number("x-opt-delivery-time")
	return time.UnixMilli(max(m.Timestamp+delay, due) + ttl)
}

// number reads the last header of this name. It has digits, or a big-endian number.
func (m *takenMessage) number(name string) (int64, bool) {
	var text string
	for _, header := range m.Headers {
		if header.Name == name && header.Value != nil {
			text = *header.Value
		} else if header.Name == name {
			text = string(header.Bytes)
		}
	}
	if text == "" {
		return 0, false
	}
	number, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		if len(text) > 8 || !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
			return 0, false
		}
		for _, next := range []byte(text) {
			number = number<<8 | uint64(next)
		}
	}
	return int64(min(number, limitMax)), true
}

func textOrHex(text *string, bytes []byte) string {
	switch {
	case bytes != nil:
		return "0x" + hex.EncodeToString(bytes)
	case text != nil:
		return *text
	}
	return ""
}
