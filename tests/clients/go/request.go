package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"os"
	"strings"
)

// request has the arguments of all operations; encoding/json takes base64 for []byte.
type request struct {
	ID         int
	Op         string
	Topic      string
	Partition  int32
	Records    []outgoing
	Codec      string
	Idempotent bool
	Count      int
	PerSecond  int `json:"per_second"`
	Start, At  place

	Transactional string
	Parts         []part

	Group, Reset, Commit, Strategy, Static, Mode string
	Offset                                       int64
	SessionMs                                    int `json:"session_ms"`

	Partitions  json.RawMessage // how many, or which
	Replication int16
	Configs     map[string]*string
	Offsets     []int64
	Before      int64
}

// part is one transaction.
type part struct {
	Values     []string
	End, Group string
	Offset     int64
}

type outgoing struct {
	Key, Value []byte
	Partition  int32
	Timestamp  int64
	Headers    []header
}

// header is a pair of name and value.
type header struct{ Key, Value []byte }

func (one *header) UnmarshalJSON(text []byte) error {
	var name string
	err := json.Unmarshal(text, &[]any{&name, &one.Value})
	one.Key = []byte(name)
	return err
}

const earliest, latest = -2, -1

// place says which offset is meant: an offset, one of Kafka's numbers for the ends, or a time in ms.
type place struct {
	number int64
	isTime bool
}

func (one *place) UnmarshalJSON(text []byte) error {
	switch {
	case string(text) == `"earliest"`:
		one.number = earliest
	case string(text) == `"latest"`:
		one.number = latest
	case text[0] == '{':
		one.isTime = true
		return json.Unmarshal(text, &struct{ Timestamp *int64 }{&one.number})
	default:
		return json.Unmarshal(text, &one.number)
	}
	return nil
}

// settings reads the client's further settings from a file, under librdkafka's names.
func settings(path string) map[string]string {
	file := must(os.Open(path))
	defer file.Close()
	found := map[string]string{}
	for lines := bufio.NewScanner(file); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), "=")
		found[name] = value
	}
	return found
}

func trusting(given map[string]string) *tls.Config {
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(must(os.ReadFile(given["ssl.ca.location"]))) {
		panic(errors.New("no certificate in " + given["ssl.ca.location"]))
	}
	return &tls.Config{RootCAs: authorities}
}
