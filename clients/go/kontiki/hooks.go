package kontiki

import (
	"context"
	"sync"
)

// Hook serves logs, metrics and traces. Each function is optional.
//
// A function must call next, or return an error. It may give next a context that it has derived from its own.
// Its error or panic counts as that of the add, the handler or the step. If it returns nil, the outcome of next counts.
type Hook struct {
	// AroundAdd runs once for each call that adds jobs or publishes an event, and for the children that a job adds to
	// one queue. Children have -1 as their partition and offset. Schedules do not pass it.
	AroundAdd func(ctx context.Context, queue string, jobs []*OutgoingJob, next func(context.Context) ([]Added, error)) error
	// AroundRun runs once for each delivery. next gives the handler's error, also a [Snooze] or [ErrSuspended].
	AroundRun func(ctx context.Context, job *Delivery, next func(context.Context) error) error
	// AroundStep runs around the function of a step. A step that an earlier delivery has saved does not pass it.
	AroundStep func(ctx context.Context, job *Delivery, name string, next func(context.Context) error) error
}

// OutgoingJob is a job or an event on its way to a broker.
type OutgoingJob struct {
	// Name chooses the handler.
	Name string
	// Data is the value that the caller has given.
	Data any
	// Headers is not nil, and a hook may change it.
	Headers map[string]string
}

type hooks struct{ add, run, step []Hook }

func hooksOf(all []Hook) hooks {
	var h hooks
	for _, hook := range all {
		if hook.AroundAdd != nil {
			h.add = append(h.add, hook)
		}
		if hook.AroundRun != nil {
			h.run = append(h.run, hook)
		}
		if hook.AroundStep != nil {
			h.step = append(h.step, hook)
		}
	}
	return h
}

// action is the work that hooks surround.
type action = func(context.Context) error

// around runs the work at most once, and returns only after its end. So no verdict overtakes its handler, even if a
// hook calls next on another goroutine.
func around(ctx context.Context, all []Hook, enter func(context.Context, Hook, action) error, work action) (err error) {
	if len(all) == 0 {
		return work(ctx)
	}
	var once sync.Once
	outcome := error(errHookSkipped)
	defer func() {
		once.Do(func() {})
		if err == nil {
			err = outcome
		}
	}()
	return enter(ctx, all[0], func(ctx context.Context) error {
		once.Do(func() {
			outcome = errHookRecovered
			outcome = around(ctx, all[1:], enter, work)
		})
		return outcome
	})
}

var (
	errHookSkipped   = newError("A hook has returned without calling next.")
	errHookRecovered = newError("A hook has hidden a panic.")
)

// aroundAdd lets the hooks change the headers of the jobs before send runs.
func (h hooks) aroundAdd(
	ctx context.Context, queue string, jobs []*draft, send func(context.Context) ([]Added, error),
) ([]Added, error) {
	if len(h.add) == 0 {
		return send(ctx)
	}
	shown := make([]*OutgoingJob, len(jobs))
	for index, job := range jobs {
		if job.headers == nil {
			job.headers = map[string]string{}
		}
		shown[index] = &OutgoingJob{job.name, job.data, job.headers}
	}
	var added []Added
	enter := func(ctx context.Context, hook Hook, next action) error {
		return hook.AroundAdd(ctx, queue, shown, func(ctx context.Context) ([]Added, error) {
			err := next(ctx)
			return added, err
		})
	}
	err := around(ctx, h.add, enter, func(ctx context.Context) (err error) {
		for index, job := range jobs {
			job.headers = shown[index].Headers
		}
		added, err = send(ctx)
		return err
	})
	return added, err
}
