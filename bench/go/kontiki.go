package main

import (
	"context"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

type kontikiLibrary struct {
	options Options
	client  *kontiki.Client
	task    kontiki.Task[string, any]
}

func openKontiki(options Options) (library, error) {
	client, err := kontiki.NewClient(kontiki.Config{URLs: []string{"http://" + options.Server}})
	return kontikiLibrary{options, client, kontiki.NewTask[string, any](options.Queue, "job")}, err
}

func (l kontikiLibrary) fill(ctx context.Context, count int, data string) error {
	for left := count; left > 0; left -= filledAtOnce {
		jobs := make([]kontiki.NewJob[any], min(left, filledAtOnce))
		for place := range jobs {
			jobs[place] = l.task.Job(data)
		}
		if _, err := l.client.AddMany(ctx, jobs); err != nil {
			return err
		}
	}
	return nil
}

func (l kontikiLibrary) work(ctx context.Context, done func()) error {
	worker := kontiki.NewWorker(l.client, kontiki.WorkerConfig{
		Queues: []string{l.options.Queue}, Concurrency: l.options.Workers,
	})
	worker.Handle(l.task, func(context.Context, *kontiki.Job[string]) (any, error) {
		done()
		return nil, nil
	})
	return worker.Run(ctx)
}
