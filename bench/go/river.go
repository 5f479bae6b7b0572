//go:build peers

package main

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type riverArgs struct {
	Data string `json:"data"`
}

func (riverArgs) Kind() string { return "job" }

type riverLibrary struct {
	options Options
	pool    *pgxpool.Pool
}

func init() {
	libraries["river"] = func(options Options) (library, error) {
		pool, err := pgxpool.New(context.Background(), "postgres://postgres@"+options.Server+"/postgres")
		return riverLibrary{options, pool}, err
	}
}

func (l riverLibrary) fill(ctx context.Context, count int, data string) error {
	migrator, err := rivermigrate.New(riverpgxv5.New(l.pool), nil)
	if err != nil {
		return err
	}
	if _, err := migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return err
	}
	client, err := river.NewClient(riverpgxv5.New(l.pool), &river.Config{})
	if err != nil {
		return err
	}
	job := river.InsertManyParams{Args: riverArgs{data}, InsertOpts: &river.InsertOpts{Queue: l.options.Queue}}
	if _, err := client.InsertManyFast(ctx, slices.Repeat([]river.InsertManyParams{job}, count)); err != nil {
		return err
	}
	// The planner needs the table's new size, and dead rows of earlier turns would slow each fetch.
	_, err = l.pool.Exec(ctx, "VACUUM ANALYZE river_job")
	return err
}

// By default, River fetches at most ten times a second. Here it has the shortest pause that it allows.
func (l riverLibrary) work(ctx context.Context, done func()) error {
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(context.Context, *river.Job[riverArgs]) error {
		done()
		return nil
	}))
	client, err := river.NewClient(riverpgxv5.New(l.pool), &river.Config{
		FetchCooldown:     river.FetchCooldownMin,
		FetchPollInterval: time.Millisecond,
		Logger:            slog.Default(),
		Queues:            map[string]river.QueueConfig{l.options.Queue: {MaxWorkers: l.options.Workers}},
		Workers:           workers,
	})
	if err != nil {
		return err
	}
	if err := client.Start(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	<-ctx.Done()
	return client.Stop(context.WithoutCancel(ctx))
}
