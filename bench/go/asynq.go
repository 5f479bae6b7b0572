//go:build peers

package main

import (
	"context"
	"encoding/json/v2"

	"github.com/hibiken/asynq"
	"golang.org/x/sync/errgroup"
)

// asynq has no bulk add, so several callers fill its queue.
const asynqCallers = 16

type asynqLibrary struct {
	options Options
	redis   asynq.RedisClientOpt
}

func init() {
	libraries["asynq"] = func(options Options) (library, error) {
		return asynqLibrary{options, asynq.RedisClientOpt{Addr: options.Server}}, nil
	}
}

func (l asynqLibrary) fill(ctx context.Context, count int, data string) error {
	payload, err := json.Marshal(data)
	if err != nil {
		return err
	}
	client := asynq.NewClient(l.redis)
	defer client.Close()
	var adds errgroup.Group
	adds.SetLimit(asynqCallers)
	for range count {
		adds.Go(func() error {
			_, err := client.EnqueueContext(ctx, asynq.NewTask("job", payload), asynq.Queue(l.options.Queue))
			return err
		})
	}
	return adds.Wait()
}

func (l asynqLibrary) work(ctx context.Context, done func()) error {
	server := asynq.NewServer(l.redis, asynq.Config{
		Concurrency: l.options.Workers, Queues: map[string]int{l.options.Queue: 1},
	})
	err := server.Start(asynq.HandlerFunc(func(_ context.Context, task *asynq.Task) error {
		defer done()
		return json.Unmarshal(task.Payload(), new(string))
	}))
	if err != nil {
		return err
	}
	<-ctx.Done()
	server.Shutdown()
	return nil
}
