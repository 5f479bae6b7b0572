// This program runs the loads of the scenario go_libraries. Its argument is Options as JSON.
// The build tag "peers" adds asynq and River.
package main

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

const filledAtOnce = 1000

// Options are those of job_meter.js.
type Options struct {
	Kind    string  `json:"kind"`
	Store   string  `json:"store"`
	Server  string  `json:"server"`
	Queue   string  `json:"queue"`
	Workers int     `json:"workers"`
	Size    int     `json:"size"`
	Backlog int64   `json:"backlog"`
	Warmup  float64 `json:"warmup"`
	Seconds float64 `json:"seconds"`
}

// A library decodes the data of each job, as a real handler would.
type library interface {
	// fill adds so many jobs.
	fill(ctx context.Context, count int, data string) error
	// work calls done for each job, and returns after the end of ctx.
	work(ctx context.Context, done func()) error
}

var libraries = map[string]func(Options) (library, error){"kontiki": openKontiki}

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	var options Options
	if err := json.Unmarshal([]byte(os.Args[1]), &options); err != nil {
		return err
	}
	chosen, err := libraries[options.Store](options)
	if err != nil {
		return err
	}
	if options.Kind == "fill" {
		return chosen.fill(ctx, int(options.Backlog), strings.Repeat("x", options.Size))
	}
	var done atomic.Int64
	ctx, stop := context.WithCancel(ctx)
	go func() {
		defer stop()
		measure(options, &done)
	}()
	if err := chosen.work(ctx, func() { done.Add(1) }); err != nil {
		return err
	}
	fmt.Println(done.Load())
	return nil
}

// measure prints the number of finished jobs at the start and at the end of the time that counts.
func measure(options Options, done *atomic.Int64) {
	pass := func(seconds float64, doneMax int64) {
		for began := time.Now(); time.Since(began).Seconds() < seconds && done.Load() < doneMax; {
			time.Sleep(2 * time.Millisecond)
		}
	}
	pass(time.Minute.Seconds(), 1)
	pass(options.Warmup, options.Backlog/4)
	fmt.Println(done.Load())
	pass(options.Seconds, options.Backlog*9/10)
	fmt.Println(done.Load())
}
