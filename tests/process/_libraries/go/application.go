// The twin of application.py, step_application.py and ledger_application.py, for the Go library:
//
//	application situations PLAN
//	application steps PLAN
//	application ledger ROLE CONCURRENCY URL...
//
// A plan has Python's names, and times in seconds.
package main

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unicode/utf8"
	_ "unsafe" // for go:linkname

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

//go:linkname heldWork kontiki.invalid/kontiki.git/clients/go/kontiki.heldWork
var heldWork time.Duration

//go:linkname quickRunMax kontiki.invalid/kontiki.git/clients/go/kontiki.quickRunMax
var quickRunMax time.Duration

//go:linkname quickReplyMax kontiki.invalid/kontiki.git/clients/go/kontiki.quickReplyMax
var quickReplyMax time.Duration

type fields = map[string]any

type plan struct {
	URLs   []string
	Client struct {
		User, Password, Token, TokenFile, CAFile, Prefix string
		Timeout                                          float64
	}
	Queues []string
	Worker struct {
		Concurrency, Prefetch  *int
		Grace, UnknownNameWait *float64
		Name                   string
		Burst, IsEager         bool
		HasListeners           *bool
	}
	Handlers map[string]options
}

var (
	anyJSON = json.JoinOptions(jsontext.AllowInvalidUTF8(true), jsontext.PreserveRawStrings(true),
		json.MatchCaseInsensitiveNames(true), json.RejectUnknownMembers(true))
	client *kontiki.Client
	stop   context.CancelFunc
)

func main() {
	var ctx context.Context
	ctx, stop = signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	if os.Args[1] == "ledger" {
		keepLedger(ctx, os.Args[2], read[int]([]byte(os.Args[3])), os.Args[4:])
		return
	}
	p := read[plan]([]byte(os.Args[2]))
	err := connect(p)
	switch {
	case err != nil:
	case os.Args[1] == "steps":
		err = playSteps(ctx, p)
	case p.Queues != nil:
		err = work(ctx, p)
	default:
		answerCalls(shown)
	}
	say("end", shown(err))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func read[T any](text []byte) (value T) {
	must(0, json.Unmarshal(text, &value, anyJSON))
	return value
}

func say(event string, all ...fields) {
	line := fields{"event": event}
	for _, some := range all {
		for name, value := range some {
			line[name] = value
		}
	}
	must(os.Stdout.Write(append(must(json.Marshal(line, anyJSON)), '\n')))
}

func seconds(count float64) time.Duration { return time.Duration(count * float64(time.Second)) }

func orNull[T comparable](value T) any {
	if value == *new(T) {
		return nil
	}
	return value
}

// shown gives an error the name of its Python twin.
func shown(err error) fields {
	if err == nil {
		return nil
	}
	told := fields{"kind": "Error", "message": err.Error(), "status": nil, "code": nil}
	if own, ok := errors.AsType[*kontiki.Error](err); ok {
		told["kind"], told["status"], told["code"] = "KontikiError", orNull(own.Status), orNull(own.Code)
	}
	for name, kind := range map[string]error{
		"Unavailable": kontiki.ErrUnavailable, "UnknownName": kontiki.ErrUnknownName, "LockLost": kontiki.ErrLockLost,
		"StepRefused": kontiki.ErrStepRefused, "Suspended": kontiki.ErrSuspended,
	} {
		if errors.Is(err, kind) {
			told["kind"] = name
		}
	}
	if _, ok := errors.AsType[*kontiki.WaitTimeoutError](err); ok || errors.Is(err, context.DeadlineExceeded) {
		told["kind"] = "WaitTimeout"
	}
	if failure, ok := errors.AsType[*kontiki.JobFailedError](err); ok {
		told["kind"], told["outcome"], told["reason"] = "JobFailed", failure.Outcome, orNull(failure.Reason)
	}
	return told
}

func connect(p plan) (err error) {
	given := p.Client
	config := kontiki.Config{URLs: p.URLs, User: given.User, Password: given.Password, Token: given.Token,
		CAFile: given.CAFile, Prefix: given.Prefix, Timeout: seconds(given.Timeout)}
	if given.TokenFile != "" {
		var count atomic.Int32
		config.TokenFunc = func(context.Context) (string, error) {
			text, err := os.ReadFile(given.TokenFile)
			if err != nil {
				return "", err
			}
			say("token")
			return strings.Split(string(text), "\n")[min(count.Add(1)-1, 1)], nil
		}
	}
	client, err = kontiki.NewClient(config)
	return err
}

func configOf(p plan, show func(error) fields) kontiki.WorkerConfig {
	given := p.Worker
	config := kontiki.WorkerConfig{Concurrency: 1, Prefetch: given.Prefetch, Name: given.Name, Burst: given.Burst}
	for _, name := range p.Queues {
		if topic, subscription, isOne := strings.Cut(name, "/"); isOne {
			config.Subscription = client.Topic(topic).Subscription(subscription)
		} else {
			config.Queues = append(config.Queues, name)
		}
	}
	if given.Concurrency != nil {
		config.Concurrency = *given.Concurrency
	}
	if given.Grace != nil {
		config.Grace = new(seconds(*given.Grace))
	}
	if given.UnknownNameWait != nil {
		config.UnknownNameWait = new(seconds(*given.UnknownNameWait))
	}
	config.OnError = func(err error, job *kontiki.Delivery) {
		if job == nil {
			job = new(kontiki.Delivery)
		}
		say("error", fields{"id": orNull(job.ID)}, show(err))
		panic("OnError fails too")
	}
	return config
}

func work(ctx context.Context, p plan) error {
	config := configOf(p, shown)
	if p.Worker.IsEager { // the worker then prefetches also on a slow machine
		heldWork, quickRunMax, quickReplyMax = time.Hour, time.Hour, time.Hour
	}
	if p.Worker.HasListeners == nil || *p.Worker.HasListeners {
		config.OnCompleted = func(job *kontiki.Delivery) { say("completed", fields{"id": job.ID}) }
		config.OnFailed = func(job *kontiki.Delivery, err error, isDead bool) {
			say("failed", fields{"id": job.ID, "is_dead": isDead, "message": err.Error()})
		}
	}
	worker := kontiki.NewWorker(client, config)
	for name, given := range p.Handlers {
		if name == "*" {
			worker.HandleOthers(handle, given.as[kontiki.HandleOption]()...)
			continue
		}
		worker.Handle(taskOf("", name), func(ctx context.Context, job *kontiki.Job[jsontext.Value]) (any, error) {
			return handle(ctx, job.Delivery)
		}, given.as[kontiki.HandleOption]()...)
	}
	return worker.Run(ctx)
}

func dataOf(job *kontiki.Delivery) any {
	switch {
	case job.Name != "":
		return jsontext.Value(job.RawData)
	case job.RawData == nil:
		return nil
	case utf8.Valid(job.RawData):
		return string(job.RawData)
	}
	var numbers []int
	for _, one := range job.RawData {
		numbers = append(numbers, int(one))
	}
	return numbers
}

func isOpen(gate string) bool {
	_, err := os.Stat("open-" + gate)
	return err == nil
}

func hold(ctx context.Context, id string, obeys bool) {
	defer context.AfterFunc(ctx, func() { say("abort", fields{"id": id}) })()
	for !isOpen(id) && !(obeys && ctx.Err() != nil) {
		time.Sleep(50 * time.Millisecond)
	}
}

func handle(ctx context.Context, job *kontiki.Delivery) (any, error) {
	say("start", fields{"id": job.ID, "name": orNull(job.Name), "data": dataOf(job), "key": orNull(job.Key),
		"queue": job.Queue, "attempt": job.Attempt, "headers": job.Headers})
	var words []any
	if json.Unmarshal(job.RawData, &words, anyJSON) != nil || len(words) == 0 {
		return nil, nil
	}
	words = append(words, nil)
	text, _ := words[1].(string)
	number, _ := words[1].(float64)
	switch words[0] {
	case "hold", "obey", "block":
		hold(ctx, job.ID, words[0] == "obey")
	case "sleep":
		time.Sleep(seconds(number))
	case "fail":
		return nil, errors.New(text)
	case "fail later":
		panic(text)
	case "fail oddly":
		runtime.Goexit()
	case "Reject":
		return nil, kontiki.Reject(errors.New(text))
	case "Retry":
		return nil, kontiki.Retry(seconds(number), nil)
	case "Snooze":
		return nil, kontiki.Snooze(seconds(number))
	case "group":
		var members []error
		for _, kind := range words[1 : len(words)-1] {
			if members = append(members, errors.New(kind.(string))); kind == "Reject" {
				members[len(members)-1] = errors.Join(kontiki.Reject(errors.New("blocked")))
			}
		}
		return nil, errors.Join(members...)
	case "await":
		return taskOf(job.Queue, "").Wait(ctx, client, kontiki.JobID(text))
	case "hold and stop":
		hold(ctx, job.ID, false)
		stop()
	case "crash":
		if job.Attempt <= int(number) {
			go panic("a goroutine of the handler ends the process")
			select {}
		}
	}
	return nil, nil
}
