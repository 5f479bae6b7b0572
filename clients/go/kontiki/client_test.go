package kontiki_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

func TestAWrongConfigurationIsRefusedWithoutItsSecrets(t *testing.T) {
	one := []string{"http://127.0.0.1:1"}
	for part, config := range map[string]kontiki.Config{
		"at least one URL":  {},
		"http://HOST:PORT":  {URLs: []string{"127.0.0.1:9094"}},
		"must have the":     {URLs: []string{"http://[s3cret"}},
		"a login":           {URLs: []string{"http://ada:s3cret@127.0.0.1"}},
		"of its own":        {URLs: []string{one[0] + "," + one[0]}},
		"below 65536":       {URLs: []string{"http://127.0.0.1:99999"}},
		"both User and":     {URLs: one, Password: "s3cret"},
		"only one of":       {URLs: one, User: "ada", Password: "s3cret", Token: "s3cret"},
		"Cannot read CAFil": {URLs: one, CAFile: "missing.pem"},
		"Timeout must":      {URLs: one, Timeout: -1},
	} {
		_, err := kontiki.NewClient(config)
		if message := fmt.Sprint(err); !strings.Contains(message, part) || strings.Contains(message, "s3cret") {
			t.Errorf("%q lacks %q, or has the secret", message, part)
		}
	}
}

func TestEverySettingOfAQueueArrives(t *testing.T) {
	s := newScene(t, kontiki.Tries(7), kontiki.Backoff(time.Second), kontiki.BackoffMax(time.Minute), kontiki.Lock(9*time.Second),
		kontiki.Keep(time.Hour), kontiki.Results(2*time.Hour), kontiki.UniqueFor(time.Minute), kontiki.Rate(100, time.Second),
		kontiki.KeyRate(5, time.Minute), kontiki.Concurrency(20), kontiki.KeyConcurrency(2), kontiki.Fair(true),
		kontiki.Priorities(true), kontiki.Batches(false), kontiki.Partitions(1), kontiki.ReplicationFactor(1))
	shown := func() string {
		i := s.must(s.queue.Describe(s.ctx))
		return string(s.must(json.Marshal([]any{i.Tries, i.Backoff.String(), i.BackoffMax.String(), i.Lock.String(),
			fmt.Sprint(i.Keep), fmt.Sprint(i.Results), i.UniqueFor.String(), i.UniqueUntil, i.Rate, i.KeyRate, i.Concurrency,
			i.KeyConcurrency, i.Fair, i.Priorities, i.DeadLetters != ""})))
	}
	s.same(shown(), `[7,"1s","1m0s","9s","1h0m0s","2h0m0s","1m0s","","100/s","5/m",20,2,true,true,true]`)
	s.check(s.queue.Ensure(s.ctx, kontiki.Tries(kontiki.Unlimited), kontiki.Backoff(0), kontiki.Keep(kontiki.Forever),
		kontiki.Results(0), kontiki.UniqueFor(0), kontiki.UniqueUntil("started"), kontiki.Rate(kontiki.Unlimited, 0),
		kontiki.KeyRate(kontiki.Unlimited, 0), kontiki.Concurrency(kontiki.Unlimited), kontiki.KeyConcurrency(kontiki.Unlimited),
		kontiki.Fair(false), kontiki.Priorities(false), kontiki.DeadLetters("")))
	s.same(shown(), `[null,"0s","1m0s","9s","\u003cnil\u003e","0s","0s","started","","",null,null,false,false,false]`)
	s.check(s.queue.Ensure(s.ctx, kontiki.AutomaticResults()))
	s.same(s.must(s.queue.Describe(s.ctx)).Results, (*time.Duration)(nil))

	refusal, _ := errors.AsType[*kontiki.Error](s.queue.Ensure(s.ctx, kontiki.Concurrency(-1)))
	s.same([]int{refusal.Status, refusal.Code}, []int{400, 40001})
}

func TestValuesArriveUnchanged(t *testing.T) {
	type value struct {
		Largest int64
		Wait    time.Duration
		Loose   map[string]any
	}
	s := newScene(t)
	task := s.task[value, value]("echo")
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[value]) (value, error) {
		return job.Step(ctx, "echo", func(context.Context) (value, error) { return job.Data, nil })
	})
	s.start(worker)
	sent := value{math.MaxInt64, time.Hour, map[string]any{"id": int64(math.MaxInt64), "text": "ü\u2028\"<\x00"}}
	added := s.must(task.Add(s.ctx, client, sent))
	s.same(s.must(task.Wait(s.ctx, client, added)), sent)
	s.same(s.must(s.must(s.queue.Get(s.ctx, added)).Data.Decode[value]()), sent)

	loose := s.task[any, any]("echo")
	for _, wrong := range []any{math.NaN(), "\xff", make(chan int), struct{ hidden int }{1}} {
		_, err := loose.Add(s.ctx, client, wrong)
		s.contains(fmt.Sprint(err), "cannot be stored")
	}
	_, err := loose.Add(s.ctx, client, nil, kontiki.Key("\xff"))
	s.contains(fmt.Sprint(err), "must be UTF-8")
	_, err = s.queue.Cancel(s.ctx, kontiki.Added{})
	s.contains(fmt.Sprint(err), "must not be empty")
}

func TestAnAddWhoseContextEndsFailsNoOther(t *testing.T) {
	s := newScene(t)
	task := s.task[string, any]("job")
	arrived, release := make(chan struct{}, 1), make(chan struct{})
	var onRequest atomic.Pointer[context.CancelFunc]
	s.throughProxy(nil, func(w http.ResponseWriter, r *http.Request, passOn http.Handler) {
		answer := httptest.NewRecorder()
		passOn.ServeHTTP(answer, r.WithContext(s.ctx)) // also if the client gives this attempt up
		select {
		case arrived <- struct{}{}:
		default:
		}
		<-release
		if cancel := onRequest.Load(); cancel != nil {
			(*cancel)()
		}
		w.WriteHeader(answer.Code)
		_, _ = w.Write(answer.Body.Bytes()) // a client may have given this attempt up
	})
	mayBeStored := func(err error) bool {
		s.is(err, context.Canceled)
		failure, _ := errors.AsType[*kontiki.Error](err)
		s.same(strings.Contains(failure.Message, "may be stored"), failure.MayHaveEffect)
		return failure.MayHaveEffect
	}
	// The first request holds a job whose caller leaves.
	ctx, cancel := context.WithCancel(s.ctx)
	go func() { <-arrived; cancel() }()
	_, err := task.Add(ctx, s.client, "left", kontiki.ID("left"))
	s.same(mayBeStored(err), true)
	_, err = task.Add(ctx, s.client, "never", kontiki.ID("never"))
	s.same(mayBeStored(err), false)

	// These share the later requests.
	ctx, cancel = context.WithCancel(s.ctx)
	onRequest.Store(&cancel)
	var group sync.WaitGroup
	for number := range 50 {
		group.Go(func() {
			if _, err := task.Add(ctx, s.client, "impatient"); err != nil && !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
		group.Go(func() {
			if _, err := task.Add(s.ctx, s.client, "patient", kontiki.ID(fmt.Sprint(number))); err != nil {
				t.Error(err)
			}
		})
	}
	s.receive(arrived)
	close(release)
	group.Wait()
	counts := map[kontiki.Value]int{}
	for job, err := range s.queue.Jobs(s.ctx, kontiki.JobFilter{State: "ready"}) {
		s.check(err)
		counts[job.Data]++
	}
	s.same([]int{counts[`"left"`], counts[`"never"`], counts[`"patient"`]}, []int{1, 0, 50})
}

func TestManyWaitsShareRequestsAndEndWithTheirContexts(t *testing.T) {
	s := newScene(t)
	task := s.task[int, int]("double")
	var jobs []kontiki.NewJob[int]
	for number := range 1500 {
		jobs = append(jobs, task.Job(number))
	}
	added := s.must(client.AddMany(s.ctx, jobs))
	short, cancel := context.WithTimeout(s.ctx, 50*time.Millisecond)
	defer cancel()
	_, err := task.Wait(short, client, added[0])
	s.is(err, context.DeadlineExceeded)

	var group sync.WaitGroup
	for number, job := range added {
		group.Go(func() {
			if result, err := task.Wait(s.ctx, client, job); err != nil || result != 2*number {
				t.Error(number, result, err)
			}
		})
	}
	worker := s.worker(kontiki.WorkerConfig{Concurrency: 16})
	worker.Handle(task, func(_ context.Context, job *kontiki.Job[int]) (int, error) { return 2 * job.Data, nil })
	s.start(worker)
	group.Wait()
	other := added[0]
	other.ID = "of a deleted queue"
	_, err = task.Wait(s.ctx, client, other)
	s.is(err, kontiki.ErrNotFound)
}

func TestAFollowerGetsTheResultsOfItsBatch(t *testing.T) {
	s := newScene(t)
	part, sum := s.task[int, int]("part"), s.task[any, []kontiki.MemberResult[int]]("sum")
	worker := s.worker(kontiki.WorkerConfig{Concurrency: 4})
	worker.Handle(part, func(_ context.Context, job *kontiki.Job[int]) (int, error) { return job.Data, nil })
	worker.Handle(sum, func(ctx context.Context, job *kontiki.Job[any]) ([]kontiki.MemberResult[int], error) {
		return job.Results[int](ctx)
	})
	const batch = "a b/ü&"
	s.must(client.AddMany(s.ctx, []kontiki.NewJob[int]{
		part.Job(1, kontiki.InBatch(batch), kontiki.ID("a")), part.Job(2, kontiki.InBatch(batch), kontiki.ID("a")),
	}))
	follower := s.must(sum.Add(s.ctx, client, nil, kontiki.After(batch, kontiki.WhenAccepted)))
	s.start(worker)
	want := []kontiki.MemberResult[int]{{ID: "a", Result: 1}, {ID: "a", Result: 2}}
	s.same(s.must(sum.Wait(s.ctx, client, follower)), want)
	s.same(s.must(s.queue.BatchResults[int](s.ctx, batch)), want)
	s.same(*s.must(s.queue.Batch(s.ctx, batch)), kontiki.BatchInfo{Name: batch, Total: 2, Accepted: 2})
	_, err := s.queue.Batch(s.ctx, "unknown")
	s.is(err, kontiki.ErrNotFound)
	s.must(sum.Add(s.ctx, client, nil, kontiki.After("empty", kontiki.WhenEnded), kontiki.MayBeEmpty()))
}

func TestListsHaveOnlyTheNamesOfThePrefix(t *testing.T) {
	s := newScene(t)
	shop := s.must(kontiki.NewClient(kontiki.Config{URLs: []string{broker.URL}, Prefix: "shop."}))
	defer shop.Close()
	s.check(shop.Queue("mail").Ensure(s.ctx))
	s.check(client.Queue("workshop.mail").Ensure(s.ctx))
	s.check(kontiki.NewTask[int, any]("mail", "digest").Schedule(s.ctx, shop, "daily", 7,
		kontiki.Every(24*time.Hour), kontiki.Key("ada"), kontiki.PriorityLow))
	queues := s.must(shop.Queues(s.ctx))
	s.same([]any{len(queues), queues[0].Name}, []any{1, "mail"})
	for _, all := range [][]*kontiki.ScheduleInfo{s.must(shop.Schedules(s.ctx)), s.must(shop.Queue("mail").Schedules(s.ctx))} {
		one := all[0]
		s.same(fmt.Sprintln(len(all), one.ID, one.Queue, one.Name, one.Data, one.Every, one.Key, one.Priority),
			"1 daily mail digest 7 24h0m0s ada low\n")
	}
}
