package kontiki_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

// In these examples, client and broker are those of kontikitest.Start.

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// background runs the worker until the function is called.
func background(worker *kontiki.Worker) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- worker.Run(ctx) }()
	return func() { cancel(); check(<-ended) }
}

func Example() {
	type Mail struct {
		To string `json:"to"`
	}
	welcome := kontiki.NewTask[Mail, any]("mail", "welcome")

	ctx, stop := context.WithCancel(context.Background()) // a program uses signal.NotifyContext
	defer stop()
	client, err := kontiki.NewClient(kontiki.Config{URLs: []string{broker.URL}})
	check(err)
	check(client.Queue("mail").Ensure(ctx, kontiki.Tries(7)))
	_, err = welcome.Add(ctx, client, Mail{To: "ada@example.org"})
	check(err)

	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{Queues: []string{"mail"}, Concurrency: 20})
	worker.Handle(welcome, func(_ context.Context, job *kontiki.Job[Mail]) (any, error) {
		fmt.Println("Welcome,", job.Data.To)
		stop()
		return nil, nil
	})
	check(worker.Run(ctx))
	// Output: Welcome, ada@example.org
}

func ExampleTask_Add() {
	ctx, remind := context.Background(), kontiki.NewTask[int, any]("reminders", "remind")
	check(client.Queue("reminders").Ensure(ctx))
	for range 2 {
		added, err := remind.Add(ctx, client, 17, kontiki.Delay(time.Hour), kontiki.UniqueID("order-17"))
		check(err)
		fmt.Println(added.ID, added.IsRepeat)
	}
	fmt.Println(client.Queue("reminders").Cancel(ctx, kontiki.JobID("order-17")))
	// Output:
	// order-17 false
	// order-17 true
	// true <nil>
}

func ExampleTask_Wait() {
	ctx, halve := context.Background(), kontiki.NewTask[int, int]("numbers", "halve")
	check(client.Queue("numbers").Ensure(ctx))
	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{Queues: []string{"numbers"}, Concurrency: 4})
	worker.Handle(halve, func(_ context.Context, job *kontiki.Job[int]) (int, error) {
		if job.Data%2 != 0 {
			return 0, kontiki.Reject(fmt.Errorf("%d is odd", job.Data))
		}
		return job.Data / 2, nil
	})
	defer background(worker)()

	added, err := client.AddMany(ctx, []kontiki.NewJob[int]{halve.Job(42), halve.Job(7)})
	check(err)
	for _, job := range added {
		half, err := halve.Wait(ctx, client, job)
		if failure, ok := errors.AsType[*kontiki.JobFailedError](err); ok {
			fmt.Println(failure.Outcome+":", failure.Reason)
			continue
		}
		check(err)
		fmt.Println(half)
	}
	// Output:
	// 21
	// dead: 7 is odd
}

func ExampleTask_Schedule() {
	ctx, digest := context.Background(), kontiki.NewTask[any, any]("digests", "digest")
	check(client.Queue("digests").Ensure(ctx))
	check(digest.Schedule(ctx, client, "nightly", nil, kontiki.Cron("30 2 * * *"), kontiki.Zone("Europe/Berlin")))
	schedules, err := client.Queue("digests").Schedules(ctx)
	check(err)
	fmt.Println(schedules[0].ID, schedules[0].Cron)
	// Output: nightly 30 2 * * *
}

func ExampleEvent_Publish() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	placed, billing := kontiki.NewEvent[int]("orders", "placed"), client.Topic("orders").Subscription("billing")
	check(client.Topic("orders").Ensure(ctx))
	check(billing.Ensure(ctx))
	_, err := placed.Publish(ctx, client, 17, kontiki.Key("ada"))
	check(err)

	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{Subscription: billing, Concurrency: 4})
	worker.HandleEvent(placed, func(_ context.Context, event *kontiki.Job[int]) error {
		fmt.Println("bill", event.Key, "for order", event.Data)
		stop()
		return nil
	})
	check(worker.Run(ctx))
	// Output: bill ada for order 17
}

func ExampleDelivery_Step() {
	ctx, refund := context.Background(), kontiki.NewTask[int, string]("refunds", "refund")
	check(client.Queue("refunds").Ensure(ctx))
	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{Queues: []string{"refunds"}, Concurrency: 4})
	worker.Handle(refund, func(ctx context.Context, job *kontiki.Job[int]) (string, error) {
		ticket, err := job.Step(ctx, "ask", func(context.Context) (string, error) {
			fmt.Println("ask once")
			return fmt.Sprint("ticket ", job.Data), nil
		})
		if err != nil {
			return "", err
		}
		if err := job.Sleep(ctx, "pause", 10*time.Millisecond); err != nil {
			return "", err
		}
		approver, err := job.WaitFor[string](ctx, "approval", kontiki.Within(24*time.Hour))
		return ticket + " approved by " + approver, err
	})
	defer background(worker)()

	added, err := refund.Add(ctx, client, 17)
	check(err)
	check(client.Queue("refunds").Signal(ctx, added, "approval", "ada"))
	fmt.Println(refund.Wait(ctx, client, added))
	// Output:
	// ask once
	// ticket 17 approved by ada <nil>
}

func ExampleDelivery_CallMany() {
	ctx := context.Background()
	document, page := kontiki.NewTask[[]string, string]("texts", "document"), kontiki.NewTask[string, string]("texts", "page")
	check(client.Queue("texts").Ensure(ctx))
	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{Queues: []string{"texts"}, Concurrency: 4})
	worker.Handle(page, func(_ context.Context, job *kontiki.Job[string]) (string, error) {
		return strings.ToUpper(job.Data), nil
	})
	worker.Handle(document, func(ctx context.Context, job *kontiki.Job[[]string]) (string, error) {
		var children []kontiki.NewJob[string]
		for _, text := range job.Data {
			children = append(children, page.Job(text))
		}
		pages, err := job.CallMany(ctx, "pages", children)
		return strings.Join(pages, " "), err
	})
	defer background(worker)()

	added, err := document.Add(ctx, client, []string{"one", "two"})
	check(err)
	fmt.Println(document.Wait(ctx, client, added))
	// Output: ONE TWO <nil>
}
