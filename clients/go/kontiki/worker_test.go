package kontiki_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

func nothing[Data any](context.Context, *kontiki.Job[Data]) (any, error) { return nil, nil }

func TestNoGoroutineOfAWorkerOutlastsItsRun(t *testing.T) {
	s := newScene(t)
	task := s.task[int, int]("job")
	added := s.must(task.Add(s.ctx, client, 1))
	ctx, cancel := context.WithCancel(s.ctx)
	worker := s.worker(kontiki.WorkerConfig{Concurrency: 8, OnCompleted: func(*kontiki.Delivery) { cancel() }})
	// Each goroutine inherits the label, also those of the connections.
	labelled := func() string {
		var profile strings.Builder
		s.check(pprof.Lookup("goroutine").WriteTo(&profile, 1))
		_, rest, _ := strings.Cut(profile.String(), `"test":"no goroutine"`)
		return rest
	}
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[int]) (int, error) {
		return job.Step(ctx, "count", func(context.Context) (int, error) { return len(labelled()), job.Progress(1) })
	})
	pprof.Do(ctx, pprof.Labels("test", "no goroutine"), func(ctx context.Context) { s.check(worker.Run(ctx)) })
	if s.must(task.Wait(s.ctx, client, added)) == 0 {
		t.Fatal("the profile does not show the running worker")
	}
	// An open connection would stay for 30 s. Its goroutines end a moment after it is closed.
	for range 2000 {
		if labelled() == "" {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal(labelled())
}

func TestStopsAmongQuickJobsCostNoTry(t *testing.T) {
	const count, stopEvery = 10_000, 1100
	s := newLoneScene(t)
	task := s.task[int, any]("job")
	jobs := make([]kontiki.NewJob[any], count)
	for number := range jobs {
		jobs[number] = task.Job(number)
	}
	s.must(client.AddMany(s.ctx, jobs))
	var runs [count]atomic.Int32
	var total atomic.Int32
	for total.Load() < count && s.ctx.Err() == nil {
		ctx, cancel := context.WithCancel(s.ctx)
		worker := s.worker(kontiki.WorkerConfig{Concurrency: 64, OnError: func(err error, job *kontiki.Delivery) {
			if job != nil {
				t.Error(err)
			}
		}})
		worker.Handle(task, func(ctx context.Context, job *kontiki.Job[int]) (any, error) {
			if runs[job.Data].Add(1) != 1 || job.Attempt != 1 {
				t.Errorf("job %d runs again, or in try %d", job.Data, job.Attempt)
			}
			if sum := total.Add(1); sum%stopEvery == 0 || sum == count {
				cancel()
			}
			return nil, ctx.Err()
		})
		s.check(worker.Run(ctx))
		cancel()
		s.same(*s.must(s.queue.Describe(s.ctx)).Locked, int64(0))
	}
	info := s.must(s.queue.Describe(s.ctx))
	s.same([]int64{int64(total.Load()), *info.Ready, *info.Waiting, *info.Dead}, []int64{count, 0, 0, 0})
}

func TestAWorkerWhoseSlotsAreAllStuckEnds(t *testing.T) {
	s := newScene(t)
	task, release := s.task[any, any]("job"), make(chan struct{})
	defer close(release)
	added := s.must(client.AddMany(s.ctx, []kontiki.NewJob[any]{task.Job(nil), task.Job(nil)}))
	var reports atomic.Int32
	worker := s.worker(kontiki.WorkerConfig{Concurrency: 2, OnError: func(err error, _ *kontiki.Delivery) {
		if errors.Is(err, kontiki.ErrHandlerStuck) {
			reports.Add(1)
		}
	}})
	worker.Handle(task, func(context.Context, *kontiki.Job[any]) (any, error) {
		<-release
		return nil, nil
	}, kontiki.Timeout(time.Millisecond))
	s.is(worker.Run(s.ctx), kontiki.ErrWorkerStuck)
	s.same(reports.Load(), int32(2))
	for _, job := range added {
		s.same(s.inState(job, "ready").LastError, "timeout")
	}
}

func TestTheContextSaysWhyAHandlerIsAborted(t *testing.T) {
	s := newScene(t)
	task := s.task[any, any]("job")
	started, ends := make(chan string, 9), make(chan [2]error, 9)
	worker := s.worker(kontiki.WorkerConfig{Grace: new(time.Duration(0))})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		started <- job.ID
		<-ctx.Done()
		ends <- [2]error{ctx.Err(), context.Cause(ctx)}
		return "ignored", nil
	})
	stop := s.start(worker)
	expect := func(id string, err, cause error, act func(kontiki.Added), options ...kontiki.AddOption) kontiki.Added {
		added := s.must(task.Add(s.ctx, client, nil, append(options, kontiki.ID(id))...))
		s.same(s.receive(started), id)
		act(added)
		end := s.receive(ends)
		s.is(end[0], err)
		s.is(end[1], cause)
		return added
	}
	slow := expect("slow", context.DeadlineExceeded, kontiki.ErrHandlerTimeout, func(kontiki.Added) {},
		kontiki.Timeout(time.Millisecond), kontiki.Tries(1))
	s.same(s.inState(slow, "dead").LastError, "timeout")
	cancelled := expect("cancelled", context.Canceled, kontiki.ErrLockLost, func(added kontiki.Added) {
		s.same(s.must(s.queue.Cancel(s.ctx, added)), true)
	})
	s.same(s.inState(cancelled, "finished").Outcome, "cancelled")
	last := expect("last", context.Canceled, kontiki.ErrGraceEnded, func(kontiki.Added) { stop() })
	s.same(*s.inState(last, "ready").Tries, 0)
}

type panickingResult struct{}

func (panickingResult) MarshalJSON() ([]byte, error) { panic("no JSON") }

type panickingError struct{}

func (panickingError) Error() string { return "odd" }
func (panickingError) Unwrap() error { panic("no cause") }

func TestNoPanicOfTheApplicationEndsAWorker(t *testing.T) {
	s := newScene(t, kontiki.Tries(2))
	s.withHooks(kontiki.Hook{AroundRun: func(ctx context.Context, job *kontiki.Delivery, next func(context.Context) error) error {
		if job.ID == "hook" {
			panic("in a hook")
		}
		if job.ID != "skipped" {
			_ = next(ctx) // the error counts all the same
		}
		return nil
	}})
	exit := func(job *kontiki.Delivery) {
		if job != nil && job.Attempt == 1 {
			runtime.Goexit()
		}
		panic("in a listener")
	}
	worker := s.worker(kontiki.WorkerConfig{
		OnCompleted: exit,
		OnFailed: func(job *kontiki.Delivery, _ error, _ bool) {
			if job.ID == "exit" {
				exit(job)
			}
		},
		OnError: func(error, *kontiki.Delivery) { panic("in OnError") },
	})
	task := s.task[int, any]("job")
	worker.Handle(task, func(_ context.Context, job *kontiki.Job[int]) (any, error) {
		switch job.ID {
		case "panic":
			panic("in a handler")
		case "exit":
			runtime.Goexit()
		case "odd":
			return nil, panickingError{}
		case "nil":
			return nil, (*kontiki.Error)(nil)
		case "result":
			return panickingResult{}, nil
		case "large":
			return strings.Repeat("x", 300_000), nil
		}
		return job.Data, nil
	}, kontiki.BackoffFunc(func(*kontiki.Delivery, error) (time.Duration, bool) { panic("in a back-off") }))
	s.start(worker)
	for id, reason := range map[string]string{
		"panic": "panic: in a handler", "exit": "Goexit", "hook": "panic: in a hook", "skipped": "without calling next",
		"odd": "panic: no cause", "nil": "nil pointer",
	} {
		dead := s.inState(s.must(task.Add(s.ctx, client, 1, kontiki.ID(id))), "dead")
		s.contains(dead.LastError, reason)
		s.same(*dead.Tries, 2)
	}
	s.contains(s.inState(s.must(s.task[string, any]("job").Add(s.ctx, client, "one")), "dead").LastError, "does not fit")
	for _, id := range []string{"result", "large"} {
		_, err := task.Wait(s.ctx, client, s.must(task.Add(s.ctx, client, 1, kontiki.ID(id))))
		s.is(err, kontiki.ErrResultLost)
	}
	s.same(s.must(task.Wait(s.ctx, client, s.must(task.Add(s.ctx, client, 7)))), 7.0)
}

func TestARefusedResultHoldsUpNoOtherVerdict(t *testing.T) {
	s := newScene(t)
	s.throughProxy(nil, func(w http.ResponseWriter, r *http.Request, passOn http.Handler) {
		body, err := io.ReadAll(r.Body)
		if r.Body = io.NopCloser(strings.NewReader(string(body))); err != nil || strings.Contains(string(body), "poison") {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		} else {
			passOn.ServeHTTP(w, r)
		}
	})
	task := s.task[string, string]("echo")
	added := s.must(client.AddMany(s.ctx, []kontiki.NewJob[string]{task.Job("a"), task.Job("poison"), task.Job("b")}))
	worker := s.worker(kontiki.WorkerConfig{Concurrency: 3})
	worker.Handle(task, func(_ context.Context, job *kontiki.Job[string]) (string, error) { return job.Data, nil })
	s.start(worker)
	s.same(s.must(task.Wait(s.ctx, client, added[0]))+s.must(task.Wait(s.ctx, client, added[2])), "ab")
	_, err := task.Wait(s.ctx, client, added[1])
	s.is(err, kontiki.ErrResultLost)
}

func TestProgressBackoffAndConcurrencyChangeDuringTheRun(t *testing.T) {
	s := newScene(t)
	task := s.task[any, any]("job")
	var both sync.WaitGroup
	both.Add(2)
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(_ context.Context, job *kontiki.Job[any]) (any, error) {
		if job.Progress(strings.Repeat("x", 2000)) == nil {
			t.Error("a large progress has passed")
		}
		err := job.Progress(map[string]int{"done": 3})
		both.Done()
		both.Wait()
		return nil, errors.Join(err, io.EOF)
	}, kontiki.BackoffFunc(func(_ *kontiki.Delivery, err error) (time.Duration, bool) {
		return 9 * time.Hour, errors.Is(err, io.EOF)
	}))
	added := s.must(client.AddMany(s.ctx, []kontiki.NewJob[any]{task.Job(nil), task.Job(nil, kontiki.Backoff(2*time.Hour))}))
	s.start(worker)
	s.until("the progress shows", func() bool { return s.must(s.queue.Get(s.ctx, added[0])).Progress == `{"done":3}` })
	s.check(worker.SetConcurrency(2))
	for index, hours := range []time.Duration{9, 2} {
		s.same(time.Until(s.inState(added[index], "waiting").DueAt).Round(time.Hour), hours*time.Hour)
	}
}

func TestASuspectWaitsForAllWorkersOfTheProcess(t *testing.T) {
	s := newLoneScene(t, kontiki.Tries(2))
	other := client.Queue(s.queue.Name() + "-other")
	s.check(other.Ensure(s.ctx))
	task := s.task[any, any]("job")
	suspect := s.must(task.Add(s.ctx, client, nil))
	// A worker takes the job, and dies.
	answer := s.must(http.Post(fmt.Sprintf("%s/queues/%s/%[2]s/take?lock=1s&wait=20s", broker.URL, s.queue.Name()), "", nil))
	s.check(answer.Body.Close())
	s.same(answer.StatusCode, http.StatusOK)

	started, release := make(chan string, 9), make(chan struct{})
	handle := func(_ context.Context, job *kontiki.Job[any]) (any, error) {
		started <- job.Queue
		<-release
		return nil, nil
	}
	neighbour := kontiki.NewWorker(client, kontiki.WorkerConfig{Queues: []string{other.Name()}, Concurrency: 1})
	neighbour.Handle(task, handle)
	s.must(task.In(other.Name()).Add(s.ctx, client, nil))
	s.start(neighbour)
	s.same(s.receive(started), other.Name())
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, handle)
	s.start(worker)
	s.until("the suspect is given back", func() bool {
		history := s.must(s.queue.Get(s.ctx, suspect)).History
		return len(history) > 1 && history[1].Outcome != "running"
	})
	s.same(len(started), 0)
	close(release)
	s.same(s.inState(suspect, "finished").Outcome, "accepted")
}

func TestAWorkersMistakesNeedNoRequest(t *testing.T) {
	s := newScene(t)
	s.throughProxy(nil, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) { t.Error("a request for ", r.URL) })
	task := s.task[any, any]("job")
	for part, prepare := range map[string]func(*kontiki.Worker){
		"no handler":        func(*kontiki.Worker) {},
		"is nil":            func(w *kontiki.Worker) { w.Handle(task, nil) },
		"a handler already": func(w *kontiki.Worker) { w.Handle(task, nothing); w.Handle(task.In("other"), nothing) },
		"Tries must":        func(w *kontiki.Worker) { w.Handle(task, nothing, kontiki.Tries(0)) },
		"Give it a unit":    func(w *kontiki.Worker) { w.Handle(task, nothing, kontiki.Timeout(30)) },
		"HandleOthers":      func(w *kontiki.Worker) { w.Handle(s.task[any, any]("*"), nothing) },
	} {
		worker := s.worker(kontiki.WorkerConfig{})
		prepare(worker)
		s.contains(fmt.Sprint(worker.Run(s.ctx)), part)
	}
	for part, config := range map[string]kontiki.WorkerConfig{
		"Set Concurrency":  {Queues: []string{"a"}},
		"at least one":     {Concurrency: 1},
		"each queue once":  {Queues: []string{"a", "a"}, Concurrency: 1},
		"is not the name":  {Queues: []string{"a/../b"}, Concurrency: 1},
		"Prefetch must be": {Queues: []string{"a"}, Concurrency: 1, Prefetch: new(-1)},
	} {
		worker := kontiki.NewWorker(s.client, config)
		worker.Handle(task, nothing)
		s.contains(fmt.Sprint(worker.Run(s.ctx)), part)
	}
}
