package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

var ledger = kontiki.NewTask[int64, any]("ledger", "job")

// keepLedger is an adder or a worker of library_ledger.py.
func keepLedger(ctx context.Context, role string, concurrency int, urls []string) {
	client = must(kontiki.NewClient(kontiki.Config{URLs: urls, Timeout: 100 * time.Second}))
	for role == "add" {
		var first, end int64
		if _, err := fmt.Scanln(&first, &end); err != nil {
			return
		}
		var count atomic.Int64
		var group sync.WaitGroup
		for range concurrency {
			group.Go(func() {
				for number := first + count.Add(1) - 1; number < end; number = first + count.Add(1) - 1 {
					added := must(ledger.Add(ctx, client, number))
					fmt.Println("added", number, added.Partition, added.Offset)
				}
			})
		}
		group.Wait()
	}
	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{
		Queues: []string{"ledger"}, Concurrency: concurrency,
		OnError: func(err error, job *kontiki.Delivery) {
			if errors.Is(err, kontiki.ErrLockLost) {
				fmt.Println("lost", string(job.RawData), job.Attempt)
			}
		},
	})
	worker.Handle(ledger, func(_ context.Context, job *kontiki.Job[int64]) (any, error) {
		fmt.Println("ran", job.Data, job.Attempt)
		return nil, nil
	})
	must(0, worker.Run(ctx))
}
