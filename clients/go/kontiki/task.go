package kontiki

import (
	"context"
	"encoding/json/jsontext"
	"slices"
)

// Task names a kind of job, with the types of its data and its result. Producers and workers share it.
// A task without a result has any as its Result, and its handler returns nil.
type Task[Data, Result any] struct{ queue, name string }

// NewTask gives the task whose jobs go into this queue. The name chooses the handler, also in another language.
func NewTask[Data, Result any](queue, name string) Task[Data, Result] {
	return Task[Data, Result]{queue, name}
}

// Queue gives the name of the task's queue.
func (t Task[Data, Result]) Queue() string { return t.queue }

// Name gives the name of the task's jobs.
func (t Task[Data, Result]) Name() string { return t.name }

// In gives the same task for another queue. A handler serves its name in all queues of its worker.
func (t Task[Data, Result]) In(queue string) Task[Data, Result] {
	return Task[Data, Result]{queue, t.name}
}

// Add stores a job, and returns once it is on disk. The queue gets one job, also if an answer is lost.
// Concurrent calls share requests.
//
// If the context ends first, the error matches the context's, and [Error.MayHaveEffect] says whether the job may be
// stored all the same.
func (t Task[Data, Result]) Add(ctx context.Context, client *Client, data Data, options ...AddOption) (Added, error) {
	return only(client.add(ctx, client.adder, t.queue, []*draft{newDraft(t.name, data, options)}))
}

// Job describes a job for [Client.AddMany], [Delivery.Call] or [Delivery.CallMany]. It stores nothing.
func (t Task[Data, Result]) Job(data Data, options ...AddOption) NewJob[Result] {
	return NewJob[Result]{t.queue, t.name, data, slices.Clone(options)}
}

// Wait gives the job's result once a worker has accepted it. It waits until the context ends, and the job then stays
// in its queue. Waits hold up no other call, and many share a request.
//
// The error is a [*JobFailedError] if the job has ended in another way, and [ErrNotFound] if the queue has forgotten
// it. After an outage of [Config.Timeout] it is [ErrUnavailable], and you may wait again.
func (t Task[Data, Result]) Wait(ctx context.Context, client *Client, job JobRef) (Result, error) {
	var result Result
	ended, err := client.Queue(t.queue).awaitAcceptance(ctx, job)
	if err != nil {
		return result, err
	}
	if result, err = ended.Result.Decode[Result](); err != nil {
		return result, newError("The job is accepted, but its result does not fit the task: %v", err).causedBy(err)
	}
	return result, nil
}

// NewJob is a job that is not stored yet, from [Task.Job].
type NewJob[Result any] struct {
	queue, name string
	data        any
	options     []AddOption
}

// Raw leaves the result undecoded, so that the jobs of different tasks fit into one slice.
func (j NewJob[Result]) Raw() NewJob[jsontext.Value] { return NewJob[jsontext.Value](j) }

// AddMany stores any number of jobs of one queue, in their order within each partition.
// It is not atomic: beside an error, it gives the first jobs, which are stored.
func (c *Client) AddMany[Result any](ctx context.Context, jobs []NewJob[Result]) ([]Added, error) {
	if len(jobs) == 0 {
		return nil, nil
	}
	drafts := make([]*draft, len(jobs))
	for index, job := range jobs {
		if job.queue != jobs[0].queue {
			return nil, newError("The jobs are of the queues %q and %q. Call AddMany for each.", jobs[0].queue, job.queue)
		}
		drafts[index] = newDraft(job.name, job.data, job.options)
	}
	return c.add(ctx, c.adder, jobs[0].queue, drafts)
}

// add sends no job unless each has passed its checks.
func (c *Client) add(ctx context.Context, to *adder, queue string, jobs []*draft) ([]Added, error) {
	if err := checkName(to.route.kind, queue); err != nil {
		return nil, err
	}
	return c.hooks.aroundAdd(ctx, queue, jobs, func(ctx context.Context) ([]Added, error) {
		packed := make([]packedJob, len(jobs))
		for index, job := range jobs {
			var err *Error
			if packed[index], err = job.pack(""); err != nil && len(jobs) > 1 {
				return nil, err.reworded("Job %d is wrong: %s", index, err.Message)
			} else if err != nil {
				return nil, err
			}
		}
		added, err := to.addMany(ctx, c.prefix+queue, packed)
		return added, err.orNil()
	})
}

func only[Item any](items []Item, err error) (item Item, _ error) {
	if len(items) > 0 {
		item = items[0]
	}
	return item, err
}
