package kontiki

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

const stepWaitMax = 366 * 24 * time.Hour

// Step runs the function and saves its value, unless an earlier delivery has done so. Each delivery runs the handler
// from its top, so put all that must not run twice into steps. A function does run again if the worker dies before
// its value is saved.
//
// A name has 1 to 256 bytes, and may be used once in a delivery. The value passes through JSON, also in the first run.
// The function's error comes as a [*StepError].
//
// Like the other calls for steps, it can fail with [ErrStepRefused], [ErrLockLost] and [ErrSuspended]. Return those.
func (d *Delivery) Step[T any](ctx context.Context, name string, work func(context.Context) (T, error)) (T, error) {
	value, err := d.held().step(ctx, name, work != nil, func(ctx context.Context) (any, error) { return work(ctx) })
	return decodeSaved[T]("The value of the step", name, value, err)
}

func decodeSaved[T any](subject, name string, text Value, err error) (value T, _ error) {
	if err != nil {
		return value, err
	}
	if value, err = text.Decode[T](); err != nil {
		return value, newError("%s %q does not fit its type: %v", subject, name, err).causedBy(err)
	}
	return value, nil
}

func (l *lease) step(
	ctx context.Context, name string, hasFunction bool, work func(context.Context) (any, error),
) (value Value, err error) {
	s := &l.steps
	s.mutex.Lock()
	defer s.mutex.Unlock()
	at, saved, err := l.begin(ctx, stepName{"step", name})
	switch {
	case err != nil:
		return "", err
	case !hasFunction:
		return "", stepRefusal(codeBadRequest, "The step %q needs a function.", name)
	case saved != nil && saved.State == "failed":
		told, err := decodeSaved[savedError]("The error of the step", name, saved.Value, nil)
		if err != nil {
			return "", err
		}
		return "", &StepError{Step: name, saved: told, isSaved: true}
	case saved != nil:
		return saved.Value, nil
	case l.mustStop():
		return "", l.suspend(at)
	}
	var failure *StepError
	err = l.entered(at, func() error {
		result, err := l.runStep(ctx, at, name, work)
		if err != nil && !errors.Is(err, ErrSuspended) && !errors.Is(err, ErrStepRefused) && l.ctx.Err() == nil {
			failure = newStepError(name, err)
			return failure
		} else if err == nil {
			value, err = l.save(name, result)
		}
		return err
	})
	// A step that its caller has cancelled, as an errgroup does, has not failed by itself.
	if failure != nil && IsFailure(failure) && ctx.Err() != context.Canceled {
		at.branch.caught = append(at.branch.caught, failure)
	}
	return value, l.failedIn(at, err)
}

func (l *lease) runStep(
	ctx context.Context, at scope, name string, work func(context.Context) (any, error),
) (result any, err error) {
	at.step = new(runningStep)
	defer func() {
		l.steps.mutex.Lock()
		defer l.steps.mutex.Unlock()
		if at.step.hasEnded = true; at.step.isInterrupted {
			err = errSuspended
		}
	}()
	enter := func(ctx context.Context, hook Hook, next action) error {
		return hook.AroundStep(ctx, &l.job, name, next)
	}
	ctx = context.WithValue(ctx, scopeKey{}, at)
	err = around(ctx, l.worker.client.hooks.step, enter, func(ctx context.Context) (err error) {
		result, err = work(ctx)
		return err
	})
	return result, err
}

// save gives the stored value, which is that of an earlier try if its answer was lost.
func (l *lease) save(name string, result any) (Value, error) {
	text, refusal := encodeForStep("The value of the step '"+name+"'", result)
	if refusal != nil {
		return "", refusal
	}
	var answer savedStep
	body := append(appendField(appendField(l.stepBody("save"), "name", name), "value", text), '}')
	switch err := l.sendStep("steps", body, &answer); {
	case err != nil:
		return "", err
	case answer.ValueBytes != nil:
		return Value(answer.ValueBytes), nil
	case answer.Value != "":
		return answer.Value, nil
	}
	return Value(text), nil
}

// encodeForStep refuses, because a further try would repeat the step's work, and get the same value.
func encodeForStep(subject string, value any) ([]byte, *Error) {
	text, err := encodeWithin(subject, value, valueBytesMax)
	if err == nil {
		return text, nil
	} else if err.cause == nil {
		return nil, stepRefusal(codeStepTooLarge, "%s", err.Message)
	}
	return nil, stepRefusal(codeBadRequest, "%s", err.Message).causedBy(err.cause)
}

// Sleep lets the job wait without a worker, for 366 days at most. It gives [ErrSuspended] until the time is over.
// The first delivery that sleeps fixes the end. For a point in time, use [time.Until].
func (d *Delivery) Sleep(ctx context.Context, name string, wait time.Duration) error {
	_, err := d.held().wait(ctx, stepName{"sleep", name}, &settings{within: &wait})
	return err
}

// WaitFor gives the value of [Queue.Signal], also of an early one. Until then it gives [ErrSuspended], and the job
// waits without a worker. After the limit of [Within] it gives a [*WaitTimeoutError].
func (d *Delivery) WaitFor[T any](ctx context.Context, name string, options ...WaitOption) (T, error) {
	value, err := d.held().wait(ctx, stepName{"signal", name}, settingsOf(options))
	return decodeSaved[T]("The signal", name, value, err)
}

func (l *lease) wait(ctx context.Context, step stepName, given *settings) (Value, error) {
	limit, refusal := given.limitOf(step.Name)
	if refusal != nil {
		return "", refusal
	}
	l.steps.mutex.Lock()
	defer l.steps.mutex.Unlock()
	at, saved, err := l.begin(ctx, step)
	switch {
	case err != nil:
		return "", err
	case saved == nil:
		return "", l.suspend(at, stepWait{step, limit})
	case saved.State == "timed_out":
		return "", &WaitTimeoutError{step.Name}
	}
	return saved.Value, nil
}

func (s *settings) limitOf(step string) (string, *Error) {
	switch {
	case s.err != nil:
		return "", stepRefusal(codeBadRequest, "%s", s.err.Message)
	case s.within == nil:
		return "", nil
	case *s.within > stepWaitMax:
		return "", stepRefusal(codeBadRequest, "The wait of the step %.100q may last 366 days at most, not %v.", step, *s.within)
	}
	return apiDuration(*s.within), nil
}

// Cursor gives the last value of [Delivery.SaveCursor], also from an earlier delivery. At first it gives the zero value.
func (d *Delivery) Cursor[T any]() (T, error) {
	s := &d.held().steps
	var value Value
	s.mutex.Lock()
	if saved := s.saved[stepName{Kind: "cursor"}.key()]; saved != nil {
		value = saved.Value
	}
	s.mutex.Unlock()
	return decodeSaved[T]("The value of", "Cursor", value, nil)
}

// SaveCursor replaces the cursor, so that a loop can continue there. The function of a step may call it too.
// If the worker stops, it gives [ErrSuspended] after the save.
func (d *Delivery) SaveCursor(ctx context.Context, value any) error {
	text, refusal := encodeForStep("The cursor", value)
	if refusal != nil {
		return refusal
	}
	l := d.held()
	s := &l.steps
	s.mutex.Lock()
	defer s.mutex.Unlock()
	at := s.scopeOf(ctx)
	if err := l.checkOpen(ctx, at); err != nil {
		return err
	}
	body := append(appendField(l.stepBody("save_cursor"), "value", text), '}')
	if err := l.entered(at, func() error { return l.sendStep("steps", body, nil) }); err != nil {
		return err
	}
	s.keep(&savedStep{stepName: stepName{Kind: "cursor"}, State: "done", Value: Value(text)})
	if l.mustStop() {
		return l.suspend(at)
	}
	return nil
}

// Together runs the functions on goroutines of their own, and returns when all have returned. Each must pass its own
// context to the calls for steps. Unlike in an errgroup, the wait or the error of one function holds up no other.
//
// It gives their joined errors, in which a panic is a [*PanicError]. The job then does not wait for the others.
// Otherwise it gives [ErrSuspended] while one of them waits.
// A failed call or wait is held back until the calls beside it have ended, so no healthy child is cancelled.
func (d *Delivery) Together(ctx context.Context, functions ...func(context.Context) error) error {
	l := d.held()
	s := &l.steps
	s.mutex.Lock()
	defer s.mutex.Unlock()
	at := s.scopeOf(ctx)
	if at.step != nil {
		return stepRefusal(codeBadRequest, "Together is inside a step. Steps cannot be nested.")
	}
	if err := l.checkOpen(ctx, at); err != nil {
		return err
	}
	branches, errs := make([]branch, len(functions)), make([]error, len(functions))
	if err := l.saveCaught(at); err != nil {
		return err
	}
	s.unlocked(func() {
		var group sync.WaitGroup
		for index, function := range functions {
			group.Go(func() {
				hasReturned := false
				defer func() {
					if !hasReturned {
						errs[index] = exitError()
					}
				}()
				own := context.WithValue(ctx, scopeKey{}, scope{steps: s, branch: &branches[index]})
				errs[index], hasReturned = recovering(func() error { return function(own) }), true
			})
		}
		group.Wait()
	})
	return l.merge(at, branches, errs)
}

// merge ends the branches of Together.
func (l *lease) merge(at scope, branches []branch, errs []error) error {
	s, isSuspended := &l.steps, slices.ContainsFunc(branches, func(own branch) bool { return own.isClosed })
	for index := range branches {
		own := &branches[index]
		at.branch.caught = append(at.branch.caught, own.caught...)
		// A branch that waits may have reworded ErrSuspended.
		if own.isClosed && !isOfStep(errs[index]) {
			errs[index] = nil
		}
		// That step may have been the one that asks for the signal.
		if isSuspended && !own.isClosed && errs[index] == nil && len(own.caught) > 0 {
			errs[index] = own.caught[0]
		}
	}
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	err := errors.Join(errs...)
	if len(errs) == 1 {
		err = errs[0]
	}
	// The handler may catch the error and go on. The job then does not wait for the other branches.
	if !isSuspended || err != nil && len(s.openCallsBeside(err)) == 0 {
		return err
	}
	if s.failure == nil {
		s.failure = err
	}
	for _, own := range branches {
		at.branch.waits = append(at.branch.waits, own.waits...)
	}
	return l.suspend(at)
}
