package kontiki

import (
	"cmp"
	"context"
	"errors"
	"time"
)

const (
	handlerTimeoutDefault = time.Hour
	anyName               = "*"
)

type handler struct {
	limits
	backoffFunc func(*Delivery, error) (time.Duration, bool)
	work        func(context.Context, *Delivery) (any, error)
}

// Handle sets the handler for the jobs with the task's name, in all queues of the worker. Call it before [Worker.Run],
// which reports a nil handler, a wrong option, or a name that has two handlers.
//
// If the handler returns no error, the job is accepted with the result. An error, a panic, [runtime.Goexit] or data
// that does not fit its type fails the try. [Reject], [Retry] and [Snooze] choose another verdict.
//
// The handler's context ends at its timeout, after the grace of a stop, or when the job is cancelled or has lost its
// lock. [context.Cause] then gives [ErrHandlerTimeout], [ErrGraceEnded] or [ErrLockLost], and the job is not accepted.
// The verdict waits until the handler returns, so no retry runs beside it.
func (w *Worker) Handle[Data, Result any](
	task Task[Data, Result], handle func(ctx context.Context, job *Job[Data]) (Result, error), options ...HandleOption,
) {
	var mistake *Error
	if task.name == anyName {
		mistake = newError(`Use HandleOthers in place of the name "*".`)
	}
	w.register(task.name, handle != nil, mistake, options, func(ctx context.Context, delivery *Delivery) (any, error) {
		data, err := decode[Data](delivery.RawData)
		if err != nil {
			return nil, newError("The job's data does not fit its handler: %v", err).causedBy(err)
		}
		return handle(ctx, &Job[Data]{delivery, data})
	})
}

// HandleEvent is like [Worker.Handle] for the events of a subscription.
func (w *Worker) HandleEvent[Data any](
	event Event[Data], handle func(ctx context.Context, event *Job[Data]) error, options ...HandleOption,
) {
	var withoutResult func(context.Context, *Job[Data]) (any, error)
	if handle != nil {
		withoutResult = func(ctx context.Context, job *Job[Data]) (any, error) { return nil, handle(ctx, job) }
	}
	w.Handle(NewTask[Data, any](event.topic, event.name), withoutResult, options...)
}

// HandleOthers sets the handler for all jobs that have none of their own, also for those without a name.
// Without it, a job of an unknown name waits for another worker, so several services can share a queue.
func (w *Worker) HandleOthers(handle func(ctx context.Context, job *Delivery) (any, error), options ...HandleOption) {
	w.register(anyName, handle != nil, nil, options, handle)
}

func (w *Worker) register(
	name string, hasFunction bool, mistake *Error, options []HandleOption, work func(context.Context, *Delivery) (any, error),
) {
	s := settingsOf(options)
	process.Lock()
	defer process.Unlock()
	if w.dispatcher != nil {
		panic("kontiki: a worker gets its handlers before its run")
	}
	s.checkedText("The name of a task", name)
	if !hasFunction {
		s.refuse("The handler of %q is nil.", name)
	} else if w.handlers[name] != nil {
		s.refuse("The name %q has a handler already.", name)
	}
	w.mistake = cmp.Or(w.mistake, mistake, s.err)
	s.timeout = cmp.Or(s.timeout, handlerTimeoutDefault)
	w.handlers[name] = &handler{s.limits, s.backoffFunc, work}
}

func (w *Worker) handlerFor(name string) *handler {
	if own := w.handlers[name]; own != nil {
		return own
	}
	return cmp.Or(w.handlers[anyName], w.missing)
}

// execute runs the job's hooks and its handler, and gives the error that counts.
func (w *Worker) execute(ctx context.Context, l *lease) (result any, err error) {
	job := &l.job
	if l.handler == w.missing {
		return w.refuseUnknown(ctx, job)
	}
	if job.IsLastTry && job.Attempt == 1 && l.tries > 1 {
		w.reporter.lacksTries(job)
	}
	if err := l.readSteps(); err != nil {
		return nil, err
	}
	work := func(ctx context.Context) error {
		return l.endSteps(recovering(func() (err error) {
			result, err = l.handler.work(ctx, job)
			return err
		}))
	}
	if len(w.client.hooks.run) == 0 {
		err = work(ctx)
		return result, err
	}
	enter := func(ctx context.Context, hook Hook, next action) error { return hook.AroundRun(ctx, job, next) }
	err = recovering(func() error {
		return around(ctx, w.client.hooks.run, enter, func(ctx context.Context) error {
			// An aborted job has not succeeded, even if its handler returns.
			return cmp.Or(work(ctx), context.Cause(l.ctx))
		})
	})
	return result, err
}

// judge turns the end of a handler into a verdict. It calls the application's functions, and outlasts their panics.
func (w *Worker) judge(l *lease, result any, err error) (v *verdict) {
	if l.ctx.Err() != nil {
		return givenBack // the abort has chosen the real verdict
	}
	if suspension := l.steps.suspension(); suspension != nil {
		return suspension
	}
	if err == nil {
		return w.accept(l, result)
	}
	if broken := recovering(func() error { v = w.fail(l, err); return nil }); broken != nil {
		return w.fail(l, broken) // a method of the error has panicked
	}
	return v
}

func (w *Worker) accept(l *lease, result any) *verdict {
	if result == nil || result == (struct{}{}) {
		return accepted
	}
	var text []byte
	var problem *Error
	if err := recovering(func() error {
		text, problem = encodeWithin("The result", result, valueBytesMax)
		return nil
	}); err != nil {
		problem = newError("The result cannot be stored: %v", err).causedBy(err)
	}
	switch {
	case string(text) == "null":
		return accepted
	case !l.keepsResult:
		return droppedResult
	case problem != nil:
		w.reporter.report(problem.withKind(ErrResultLost), &l.job)
		return acceptedWithout(problem)
	}
	return &verdict{kind: kindAccept, result: text}
}

func (w *Worker) fail(l *lease, err error) *verdict {
	if lost := l.steps.lostLock(); lost != nil {
		w.reporter.report(lost, &l.job)
		return givenBack
	}
	chosen, telling := choiceIn(err, 0)
	if chosen != nil && chosen.kind == kindGiveBack {
		if telling == error(chosen) {
			return snoozed(chosen.wait, "")
		}
		return snoozed(chosen.wait, telling.Error())
	}
	reason := reasonOf(telling)
	isRejected := chosen != nil && chosen.kind == kindReject
	isDead := isRejected || l.job.IsLastTry
	_, isExplicit := errors.AsType[*choice](err)
	w.reporter.failed(&l.job, err, reason, isDead, chosen != nil && isExplicit)
	var v *verdict
	switch {
	case isRejected:
		v = rejected(reason)
	case chosen != nil:
		v = l.failed(reason, &chosen.wait)
	case isDead:
		v = l.failed(reason, nil)
	default:
		v = l.failed(reason, w.backoffOf(l, err))
	}
	v.failedSteps = l.steps.failedBy(err)
	return v
}

// backoffOf gives nil for the queue's back-off.
func (w *Worker) backoffOf(l *lease, failure error) *time.Duration {
	isJobsOwn := l.backoff != l.handler.backoff
	if l.handler.backoffFunc == nil || isJobsOwn {
		return l.backoff
	}
	var wait *time.Duration
	if err := recovering(func() error {
		if chosen, ok := l.handler.backoffFunc(&l.job, failure); ok {
			wait = &chosen
		}
		return nil
	}); err != nil {
		w.reporter.report(newError("BackoffFunc has failed, so the queue's back-off counts: %v", err).causedBy(err), &l.job)
	}
	return wait
}
