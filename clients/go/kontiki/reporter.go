package kontiki

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	outageReportPause = 5 * time.Second
	loggedBytesMax    = 16 << 10
	// The worker takes no jobs while so many calls of the application wait. Beyond twice as many, it drops the reports
	// of failed requests.
	backlogMax = 2000
)

// reporter tells the application what its worker does. Its methods outlast the panics of the application's functions.
// A caller that holds the process's mutex must pass these calls to the method later.
type reporter struct {
	config *WorkerConfig
	logger *slog.Logger
	ctx    context.Context

	shortOfTries sync.Map // the queues of which it has warned

	mutex      sync.Mutex
	waiting    []func()
	idle       chan struct{} // nil while no goroutine works on the waiting calls. It closes this when it ends
	backlog    atomic.Int32
	quietUntil time.Time
}

// later makes the calls one after the other on another goroutine, so a slow one holds up no renewal.
func (r *reporter) later(call func()) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.waiting = append(r.waiting, call)
	r.backlog.Add(1)
	if r.idle == nil {
		r.idle = make(chan struct{})
		go r.callAll()
	}
}

func (r *reporter) callAll() {
	hasReturned := false
	defer func() {
		if !hasReturned { // a function has called runtime.Goexit
			go r.callAll()
		}
	}()
	for call := r.next(); call != nil; call = r.next() {
		call()
	}
	hasReturned = true
}

func (r *reporter) next() func() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if len(r.waiting) == 0 {
		close(r.idle)
		r.waiting, r.idle = nil, nil
		return nil
	}
	call := r.waiting[0]
	r.waiting[0], r.waiting = nil, r.waiting[1:]
	r.backlog.Add(-1)
	return call
}

// drain waits for the calls of later.
func (r *reporter) drain(limit time.Duration) {
	r.mutex.Lock()
	idle := r.idle
	r.mutex.Unlock()
	if idle != nil {
		select {
		case <-idle:
		case <-time.After(limit):
		}
	}
}

func (r *reporter) isBehind() bool { return r.backlog.Load() >= backlogMax }

func (r *reporter) reportLater(err *Error, job *Delivery) { r.later(func() { r.report(err, job) }) }

// reportOutage is for a request that will be repeated.
func (r *reporter) reportOutage(err *Error) {
	r.mutex.Lock()
	isDue := !time.Now().Before(r.quietUntil) && len(r.waiting) < 2*backlogMax
	if isDue {
		r.quietUntil = time.Now().Add(outageReportPause)
	}
	r.mutex.Unlock()
	if isDue {
		r.reportLater(err, nil)
	}
}

func (r *reporter) report(err error, job *Delivery) {
	switch {
	case r.config.OnError != nil:
		r.guard("OnError", func() { r.config.OnError(err, job) })
	case job != nil:
		r.log(slog.LevelWarn, "The worker has a problem with a job.", "job", job, "error", err)
	default:
		r.log(slog.LevelWarn, "The worker has a problem.", "error", err)
	}
}

// failed always logs a verdict that the handler has chosen.
func (r *reporter) failed(job *Delivery, err error, reason string, isDead, isChosen bool) {
	if r.config.OnFailed != nil {
		r.guard("OnFailed", func() { r.config.OnFailed(job, err, isDead) })
	}
	if r.config.OnError != nil && !isChosen {
		r.report(err, job)
		return
	}
	line, trace, _ := strings.Cut(cut(reason, loggedBytesMax), "\n")
	fields := []any{"job", job, "error", line}
	if trace != "" {
		fields = append(fields, "trace", trace)
	}
	if isDead {
		r.log(slog.LevelError, "A job is dead.", fields...)
	} else {
		r.log(slog.LevelWarn, "A job has failed.", fields...)
	}
}

func (r *reporter) completedLater(job *Delivery) {
	if r.config.OnCompleted != nil {
		r.later(func() { r.guard("OnCompleted", func() { r.config.OnCompleted(job) }) })
	}
}

func (r *reporter) lacksTries(job *Delivery) {
	if _, hasWarned := r.shortOfTries.LoadOrStore(job.Queue, true); !hasWarned {
		r.log(slog.LevelWarn, "A job asks for more tries, but its queue or subscription runs each job only once. "+
			"Raise those tries with Ensure.", "job", job)
	}
}

func (r *reporter) guard(name string, call func()) {
	if err := recovering(func() error { call(); return nil }); err != nil {
		r.log(slog.LevelError, name+" has panicked.", "error", reasonOf(err))
	}
}

func (r *reporter) logLater(level slog.Level, message string, fields ...any) {
	r.later(func() { r.log(level, message, fields...) })
}

func (r *reporter) log(level slog.Level, message string, fields ...any) {
	if err := recovering(func() error { r.logger.Log(r.ctx, level, message, fields...); return nil }); err != nil {
		fmt.Fprintf(os.Stderr, "kontiki: The logger has failed at %q: %s\n", message, reasonOf(err))
	}
}
