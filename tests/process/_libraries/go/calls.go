package main

import (
	"bufio"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"iter"
	"os"
	"strings"
	"sync"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

var null = jsontext.Value("null")

// options are those of a Python call.
type options map[string]jsontext.Value

// take removes an option that the caller handles by itself.
func (o options) take(name string) jsontext.Value {
	value, isSet := o[name]
	if delete(o, name); !isSet {
		return null
	}
	return value
}

// as panics for an option that would not compile.
func (o options) as[Option any]() (all []Option) {
	for name, value := range o {
		all = append(all, optionOf(name, value).(Option))
	}
	return all
}

func optionOf(name string, value jsontext.Value) any {
	text := func() string { return read[string](value) }
	inSeconds := func() time.Duration { return seconds(read[float64](value)) }
	inMilliseconds := func() time.Duration { return inSeconds() / 1000 }
	switch name {
	case "tries":
		if value.Kind() == jsontext.KindNull {
			return kontiki.Tries(kontiki.Unlimited)
		}
		return kontiki.Tries(read[int](value))
	case "key":
		return kontiki.Key(text())
	case "id":
		return kontiki.ID(text())
	case "unique_id":
		return kontiki.UniqueID(text())
	case "token":
		return kontiki.Token(text())
	case "priority":
		return kontiki.Priority(text())
	case "headers":
		return kontiki.Headers(read[map[string]string](value))
	case "batch":
		return kontiki.InBatch(text())
	case "after":
		return kontiki.After(text(), kontiki.WhenAccepted)
	case "delay":
		return kontiki.Delay(inSeconds())
	case "ttl":
		return kontiki.TTL(inSeconds())
	case "timeout":
		return kontiki.Timeout(inSeconds())
	case "backoff":
		return kontiki.Backoff(inSeconds())
	case "backoff_ms":
		return kontiki.Backoff(inMilliseconds())
	case "lock_ms":
		return kontiki.Lock(inMilliseconds())
	case "results_ms":
		return kontiki.Results(inMilliseconds())
	case "dead_letters":
		return kontiki.DeadLetters(text())
	case "partitions":
		return kontiki.Partitions(read[int](value))
	case "ordered":
		return kontiki.Ordered(read[bool](value))
	case "retention":
		return kontiki.Retention(inSeconds())
	case "start":
		return kontiki.Start(text())
	case "cron":
		return kontiki.Cron(text())
	case "zone":
		return kontiki.Zone(text())
	case "every":
		return kontiki.Every(inSeconds())
	case "skip_unfinished":
		return kontiki.SkipUnfinished()
	case "from_start":
		return kontiki.FromStart()
	}
	panic("there is no option " + name)
}

func taskOf(queue, name string) kontiki.Task[jsontext.Value, any] {
	return kontiki.NewTask[jsontext.Value, any](queue, name)
}

func jobsOf(queue, name string, list jsontext.Value) (jobs []kontiki.NewJob[any]) {
	for _, one := range read[[]options](list) {
		own, data := taskOf(queue, name), one.take("data")
		if given := read[string](one.take("name")); given != "" {
			own = taskOf(queue, given)
		}
		if given := read[string](one.take("queue")); given != "" {
			own = own.In(given)
		}
		jobs = append(jobs, own.Job(data, one.as[kontiki.AddOption]()...))
	}
	return jobs
}

func refOf(value jsontext.Value) kontiki.JobRef {
	if value.Kind() == jsontext.KindString {
		return read[kontiki.JobID](value)
	}
	if added := read[kontiki.Added](value); added.ID != "" {
		return added
	}
	return read[kontiki.Place](value)
}

// inPythonsForm has null for some missing fields, and decodes the values.
func inPythonsForm(info any) fields {
	all := read[fields](must(json.Marshal(info)))
	decodeIn := func(owner fields, name string) {
		text, _ := owner[name].(string)
		owner[name] = must(kontiki.Value(text).Decode[any]())
	}
	for _, name := range []string{"outcome", "why", "last_error", "limited_by"} {
		if all[name] == nil {
			all[name] = null
		}
	}
	decodeIn(all, "result")
	if job, isJob := info.(*kontiki.JobInfo); isJob {
		if job.Data != "" {
			all["data"] = jsontext.Value(job.Data)
		}
		steps, _ := all["steps"].([]any)
		for _, step := range steps {
			decodeIn(step.(fields), "value")
		}
		all["steps"] = steps
	}
	return all
}

func listOf[Info any](infos iter.Seq2[Info, error]) (any, error) {
	var list []fields
	for info, err := range infos {
		if err != nil {
			return nil, err
		}
		list = append(list, inPythonsForm(info))
	}
	return list, nil
}

// answerCalls reads lines of the form [QUEUE, METHOD, ARGUMENTS, OPTIONS].
func answerCalls(show func(error) fields) {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		parts := read[[]jsontext.Value](lines.Bytes())
		name, method, given := read[string](parts[0]), read[string](parts[1]), read[options](parts[3])
		arguments, call := append(read[[]jsontext.Value](parts[2]), null, null, null), callQueue
		if strings.Contains(name, "/") {
			call = callTopic
		}
		if value, err := call(context.Background(), name, method, arguments, given); err != nil {
			say("answer", show(err))
		} else {
			say("answer", fields{"value": value})
		}
	}
}

// callTopic takes the forms TOPIC/ and TOPIC/SUBSCRIPTION.
func callTopic(ctx context.Context, name, method string, arguments []jsontext.Value, given options) (any, error) {
	name, subscription, _ := strings.Cut(name, "/")
	switch topic := client.Topic(name); {
	case method == "publish":
		event := kontiki.NewEvent[jsontext.Value](name, read[string](arguments[0]))
		return event.Publish(ctx, client, arguments[1], given.as[kontiki.PublishOption]()...)
	case method == "redrive":
		return topic.Subscription(subscription).Redrive(ctx, kontiki.LetterFilter{})
	case subscription != "":
		return nil, topic.Subscription(subscription).Ensure(ctx, given.as[kontiki.SubscriptionOption]()...)
	default:
		return nil, topic.Ensure(ctx, given.as[kontiki.TopicOption]()...)
	}
}

func callQueue(ctx context.Context, name, method string, arguments []jsontext.Value, given options) (any, error) {
	queue, first := client.Queue(name), arguments[0]
	text := func(index int) string { return read[string](arguments[index]) }
	switch method {
	case "add":
		return taskOf(name, text(0)).Add(ctx, client, arguments[1], given.as[kontiki.AddOption]()...)
	case "add_many":
		return client.AddMany(ctx, jobsOf(name, "", first))
	case "add_at_once":
		return addAtOnce(ctx, jobsOf(name, "", first)), nil
	case "wait":
		if timeout := read[float64](given.take("timeout")); timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, seconds(timeout))
			defer cancel()
		}
		return taskOf(name, "").Wait(ctx, client, refOf(first))
	case "wait_in_background":
		for offset := range read[int64](first) {
			go taskOf(name, "").Wait(ctx, client, kontiki.Place{Offset: offset})
		}
		return first, nil
	case "schedule":
		return nil, taskOf(name, text(1)).Schedule(ctx, client, text(0), arguments[2], given.as[kontiki.ScheduleOption]()...)
	case "unschedule":
		return nil, queue.Unschedule(ctx, text(0))
	case "ensure":
		return nil, queue.Ensure(ctx, given.as[kontiki.QueueOption]()...)
	case "describe":
		info, err := queue.Describe(ctx)
		if err != nil {
			return nil, err
		}
		return inPythonsForm(info), nil
	case "queues":
		return client.Queues(ctx)
	case "get":
		info, err := queue.Get(ctx, refOf(first))
		if errors.Is(err, kontiki.ErrNotFound) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		return inPythonsForm(info), nil
	case "jobs":
		return listOf(queue.Jobs(ctx, kontiki.JobFilter{State: text(0), Whole: read[bool](given.take("whole"))}))
	case "children":
		return listOf(queue.Children(ctx, refOf(first), text(1), read[string](given.take("state"))))
	case "pause":
		return nil, queue.Pause(ctx)
	case "resume":
		return nil, queue.Resume(ctx)
	case "purge":
		return queue.Purge(ctx)
	case "cancel":
		return queue.Cancel(ctx, refOf(first))
	case "cancel_ready":
		return queue.CancelReady(ctx)
	case "redrive":
		return queue.Redrive(ctx, kontiki.LetterFilter{})
	case "redrive_job":
		return queue.RedriveJob(ctx, refOf(first), given.as[kontiki.RedriveOption]()...)
	case "drop_job":
		return queue.DropJob(ctx, refOf(first))
	case "signal":
		return nil, queue.Signal(ctx, refOf(first), text(1), arguments[2])
	}
	panic(fmt.Sprint("there is no method ", method))
}

func addAtOnce(ctx context.Context, jobs []kontiki.NewJob[any]) []any {
	answers := make([]any, len(jobs))
	var group sync.WaitGroup
	for index := range jobs {
		group.Go(func() {
			if added, err := client.AddMany(ctx, jobs[index:index+1]); err != nil {
				answers[index] = shown(err)
			} else {
				answers[index] = added[0]
			}
		})
	}
	group.Wait()
	return answers
}
