package kontiki

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
	"uuid"
)

// The limits of a job travel in its headers.
const (
	headerTries   = "kontiki-tries"
	headerTimeout = "kontiki-timeout-ms"
	headerBackoff = "kontiki-backoff-ms"
	limitMax      = 1e15 - 1
)

// draft is a job before its hooks and its checks.
type draft struct {
	name string
	data any
	*settings
	value []byte // nil until it is needed
}

func newDraft[Option anyOption](name string, data any, options []Option) *draft {
	return &draft{name: name, data: data, settings: settingsOf(options)}
}

func (d *draft) encode() (err *Error) {
	if d.value == nil {
		d.value, err = valueOf(d.name, d.data)
	}
	return err
}

// packedJob has its token in its JSON, so every repeat of a request has the same.
type packedJob struct {
	id      string
	inBatch bool // as a member or as a follower
	json    []byte
}

// valueOf gives the value of a job's message.
func valueOf(name string, data any) ([]byte, *Error) {
	if err := checkText("The name of a job", name); err != nil {
		return nil, err
	}
	text, err := encode(data, addedJSON)
	if err != nil {
		return nil, newError("The data of the job %q cannot be stored: %v", name, err).causedBy(err)
	}
	value := append(make([]byte, 0, len(name)+len(text)+20), `{"name":`...)
	value = append(appendQuoted(value, name), `,"data":`...)
	return append(append(value, text...), '}'), nil
}

// pack makes an entry of an add, or with a queue the entry of a child.
func (d *draft) pack(childQueue string) (packedJob, *Error) {
	if d.id != "" && d.uniqueID != "" {
		d.refuse("Give either ID or UniqueID.")
	}
	headers := d.allHeaders()
	if d.err != nil {
		return packedJob{}, d.err
	}
	if err := d.encode(); err != nil {
		return packedJob{}, err
	}
	token := d.token
	if token == "" {
		token = uuid.NewV4().String()
	}
	id := cmp.Or(d.uniqueID, d.id, token)
	text := appendQuoted(append(make([]byte, 0, len(d.value)*9/8+128), `{"value":`...), d.value)
	text = appendField(appendField(text, "token", token), "queue", childQueue)
	if d.uniqueID == "" {
		text = appendField(text, "id", id)
	}
	for _, field := range [...][2]string{
		{"unique_id", d.uniqueID}, {"key", d.key}, {"delay", d.delay}, {"ttl", d.ttl}, {"priority", string(d.priority)},
		{"batch", d.batch}, {"after", d.after}, {"when", string(d.when)},
	} {
		text = appendField(text, field[0], field[1])
	}
	if d.losesPlace {
		text = append(text, `,"keeps_place":false`...)
	}
	if d.mayBeEmpty {
		text = append(text, `,"may_be_empty":true`...)
	}
	return packedJob{id, d.batch != "" || d.after != "", append(appendHeaders(text, headers), '}')}, nil
}

// allHeaders checks the user's headers, and adds those of the limits.
func (d *draft) allHeaders() map[string]string {
	for name, value := range d.headers {
		if isReservedHeader(name) {
			d.refuse("The header %.100q is reserved. Rename it.", name)
		} else if !utf8.ValidString(name) || !utf8.ValidString(value) {
			d.refuse("The header %.100q must be UTF-8.", name)
		}
	}
	if d.limits == (limits{}) {
		return d.headers
	}
	headers := map[string]string{}
	maps.Copy(headers, d.headers)
	if d.tries != 0 {
		headers[headerTries] = strconv.FormatInt(min(int64(d.tries), limitMax), 10)
	}
	if d.timeout != 0 {
		headers[headerTimeout] = strconv.FormatInt(millisecondsOf(d.timeout), 10)
	}
	if d.backoff != nil {
		headers[headerBackoff] = strconv.FormatInt(millisecondsOf(*d.backoff), 10)
	}
	return headers
}

func appendHeaders(text []byte, headers map[string]string) []byte {
	if len(headers) == 0 {
		return text
	}
	text = append(text, `,"headers":{`...)
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		text = append(appendQuoted(append(appendQuoted(text, name), ':'), headers[name]), ',')
	}
	text[len(text)-1] = '}'
	return text
}

// isReservedHeader is true if the broker gives the header a meaning.
func isReservedHeader(name string) bool {
	return name == "ttl" || strings.HasPrefix(name, "x-opt-") || strings.HasPrefix(name, "__") ||
		strings.HasPrefix(name, "kafka_")
}
