// franz-go, with its package kadm for administration.
package main

import (
	"context"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var forever = context.Background() // the scenario has the deadline

var operations = map[string]func(request) answer{
	"produce": produce, "stream": stream, "transact": transact, "read": read,
	"join": join, "commit": commit, "seek": seek, "leave": leave,
}

func newClient(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(brokers...), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)))
	if path := os.Getenv("KCAT_CONFIG"); path != "" {
		given := settings(path)
		login := scram.Auth{User: given["sasl.username"], Pass: given["sasl.password"]}
		mechanisms := map[string]sasl.Mechanism{
			"PLAIN":         plain.Auth{User: login.User, Pass: login.Pass}.AsMechanism(),
			"SCRAM-SHA-256": login.AsSha256Mechanism(),
			"SCRAM-SHA-512": login.AsSha512Mechanism(),
		}
		options = append(options, kgo.DialTLSConfig(trusting(given)), kgo.SASL(mechanisms[given["sasl.mechanism"]]))
	}
	return must(kgo.NewClient(options...))
}
