package kontiki_test

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
	"kontiki.invalid/kontiki.git/clients/go/kontikitest"
)

// patience ends a test that hangs.
const patience = 3 * time.Minute

// The tests and the examples share one broker.
var (
	broker *kontikitest.Broker
	client *kontiki.Client
)

func TestMain(m *testing.M) {
	var err error
	// Some tests reach it through a proxy.
	if broker, err = kontikitest.Start(context.Background(), "--http-open", "true"); err != nil {
		log.Fatal(err)
	}
	client = broker.Client
	m.Run()
	if err := broker.Stop(); err != nil {
		log.Fatal(err)
	}
}

// scene is one test with a queue of its own.
type scene struct {
	*testing.T
	ctx    context.Context
	client *kontiki.Client
	queue  *kontiki.Queue
}

// newScene lets the test run beside others.
func newScene(t *testing.T, options ...kontiki.QueueOption) *scene {
	t.Parallel()
	return newLoneScene(t, options...)
}

func newLoneScene(t *testing.T, options ...kontiki.QueueOption) *scene {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	s := &scene{t, ctx, client, client.Queue(strings.ToLower(t.Name()))}
	usual := []kontiki.QueueOption{kontiki.Backoff(0), kontiki.BackoffMax(0), kontiki.Keep(kontiki.Forever), kontiki.Lock(patience)}
	s.check(s.queue.Ensure(ctx, append(usual, options...)...))
	return s
}

func (s *scene) task[Data, Result any](name string) kontiki.Task[Data, Result] {
	return kontiki.NewTask[Data, Result](s.queue.Name(), name)
}

func (s *scene) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) must[T any](value T, err error) T {
	s.Helper()
	s.check(err)
	return value
}

func (s *scene) same(got, want any) {
	s.Helper()
	if !reflect.DeepEqual(got, want) {
		s.Fatalf("%#v is not %#v", got, want)
	}
}

func (s *scene) is(err, kind error) {
	s.Helper()
	if !errors.Is(err, kind) {
		s.Fatalf("%v is not %v", err, kind)
	}
}

func (s *scene) contains(text, part string) {
	s.Helper()
	if !strings.Contains(text, part) {
		s.Fatalf("%q lacks %q", text, part)
	}
}

func (s *scene) until(what string, isSo func() bool) {
	s.Helper()
	for !isSo() {
		if s.ctx.Err() != nil {
			s.Fatal("it has not happened that ", what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (s *scene) receive[T any](from <-chan T) (value T) {
	s.Helper()
	select {
	case value = <-from:
	case <-s.ctx.Done():
		s.Fatal("nothing has come")
	}
	return value
}

// inState waits until the job has this state.
func (s *scene) inState(job kontiki.JobRef, state string) (info *kontiki.JobInfo) {
	s.Helper()
	s.until("the job is "+state, func() bool {
		info = s.must(s.queue.Get(s.ctx, job))
		return info.State == state && (state != "dead" || info.Letter != nil)
	})
	return info
}

func (s *scene) worker(config kontiki.WorkerConfig) *kontiki.Worker {
	config.Queues, config.Concurrency = []string{s.queue.Name()}, max(config.Concurrency, 1)
	config.Logger = slog.New(slog.DiscardHandler)
	return kontiki.NewWorker(s.client, config)
}

// start runs the worker until the test ends. The function stops it earlier, and waits for that.
func (s *scene) start(worker *kontiki.Worker) (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := worker.Run(ctx); err != nil {
			s.Error(err)
		}
	}()
	stop = func() { cancel(); <-ended }
	s.Cleanup(stop)
	return stop
}

// throughProxy gives the scene a client whose requests pass the function.
func (s *scene) throughProxy(hooks []kontiki.Hook, serve func(http.ResponseWriter, *http.Request, http.Handler)) {
	passOn := httputil.NewSingleHostReverseProxy(s.must(url.Parse(broker.URL)))
	passOn.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, passOn) }))
	s.Cleanup(proxy.Close)
	s.client = s.must(kontiki.NewClient(kontiki.Config{URLs: []string{proxy.URL}, Hooks: hooks, Timeout: patience}))
}

func (s *scene) withHooks(hooks ...kontiki.Hook) {
	s.client = s.must(kontiki.NewClient(kontiki.Config{URLs: []string{broker.URL}, Hooks: hooks}))
	s.Cleanup(s.client.Close)
}
