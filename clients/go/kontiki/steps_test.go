package kontiki_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

func TestACaughtErrorOfAStepComesAgainWithoutItsFunction(t *testing.T) {
	s := newScene(t)
	task := s.task[any, string]("job")
	var runs atomic.Int32
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[any]) (string, error) {
		_, failure := job.Step(ctx, "read", func(context.Context) (string, error) {
			if runs.Add(1) == 1 {
				return "", fmt.Errorf("no template: %w", &fs.PathError{Op: "open", Path: "mail.txt", Err: syscall.ENOENT})
			}
			return "", nil
		})
		if failure == nil {
			return "mended", nil
		}
		path, _ := errors.AsType[*fs.PathError](failure)
		number, _ := errors.AsType[syscall.Errno](failure)
		if !errors.Is(failure, fs.ErrNotExist) || errors.Is(failure, fs.ErrExist) || number != syscall.ENOENT ||
			path.Error() != "open mail.txt: "+number.Error() || !errors.Is(path, syscall.ENOENT) {
			return "", kontiki.Reject(failure)
		}
		if err := job.Sleep(ctx, "pause", 0); err != nil {
			return "", err
		}
		// The try fails with the saved error, so the next one runs the step again.
		return "", failure
	})
	added := s.must(task.Add(s.ctx, client, nil))
	s.start(worker)
	s.same(s.must(task.Wait(s.ctx, client, added)), "mended")
	s.same(runs.Load(), int32(2))
	s.same(*s.must(s.queue.Get(s.ctx, added)).Tries, 2)
}

// An errgroup cancels its context at the first error, which may be ErrSuspended.
func TestAWaitOnAnotherGoroutineInterruptsNoStep(t *testing.T) {
	s := newScene(t)
	task := s.task[any, any]("job")
	var runs atomic.Int32
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		begun, waits := make(chan struct{}), make(chan struct{})
		begin := sync.OnceFunc(func() { close(begun) })
		var group sync.WaitGroup
		group.Go(func() {
			defer begin()
			_, err := job.Step(ctx, "ask", func(ctx context.Context) (any, error) {
				runs.Add(1)
				begin()
				<-waits
				if err := job.SaveCursor(ctx, 1); err != nil { // this takes a while
					return nil, err
				}
				return nil, ctx.Err()
			})
			if err != nil {
				cancel(err)
			}
		})
		<-begun
		close(waits)
		answer, err := job.WaitFor[string](ctx, "answer")
		if err != nil {
			cancel(err)
		}
		group.Wait()
		if err != nil {
			return nil, fmt.Errorf("the handler hides the kind: %v", context.Cause(ctx))
		}
		return answer, nil
	})
	added := s.must(task.Add(s.ctx, client, nil))
	s.start(worker)
	s.same(*s.inState(added, "waiting").Tries, 0)
	s.check(s.queue.Signal(s.ctx, added, "answer", "yes"))
	s.same(s.must(task.Wait(s.ctx, client, added)), "yes")
	s.same(runs.Load(), int32(1))
}

func TestAWaitInsideAStepIsRefusedAlsoWithTheHandlersContext(t *testing.T) {
	s := newScene(t)
	task := s.task[any, any]("job")
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		return job.Step(ctx, "outer", func(context.Context) (any, error) { return job.WaitFor[any](ctx, "inner") })
	})
	s.start(worker)
	s.contains(s.inState(s.must(task.Add(s.ctx, client, nil)), "dead").LastError, "cannot be nested")
}

func TestAJobThatATestHasMadeRefusesItsSteps(t *testing.T) {
	job := &kontiki.Job[int]{Data: 1}
	if err := job.Sleep(t.Context(), "nap", 0); !strings.Contains(fmt.Sprint(err), "kontikitest") || job.Progress(1) != nil {
		t.Error(err)
	}
}

func TestAHandlerGoesOnAfterAnErrorOfTogether(t *testing.T) {
	s := newScene(t)
	task := s.task[bool, string]("job")
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[bool]) (string, error) {
		err := job.Together(ctx,
			func(ctx context.Context) error { return job.Sleep(ctx, "long", time.Hour) },
			func(ctx context.Context) error {
				if job.Data {
					return fs.ErrClosed
				}
				_, err := job.WaitFor[any](ctx, "soon", kontiki.Within(time.Millisecond))
				return err
			})
		if errors.Is(err, fs.ErrClosed) {
			return "", kontiki.Reject(err)
		} else if _, isLate := errors.AsType[*kontiki.WaitTimeoutError](err); !isLate {
			return "", err
		}
		return job.Step(ctx, "escalate", func(context.Context) (string, error) { return "escalated", nil })
	})
	s.start(worker)
	s.same(s.must(task.Wait(s.ctx, client, s.must(task.Add(s.ctx, client, false)))), "escalated")
	s.same(*s.inState(s.must(task.Add(s.ctx, client, true)), "dead").Tries, 1)
}

func TestASavedErrorKeepsItsVerdictAndACancelledStepIsNotSaved(t *testing.T) {
	s := newScene(t)
	task := s.task[any, any]("job")
	var charges, cancelled atomic.Int32
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		_, failure := job.Step(ctx, "charge", func(context.Context) (any, error) {
			charges.Add(1)
			return nil, kontiki.Reject(errors.New("declined"))
		})
		sibling, cancel := context.WithCancel(ctx)
		defer cancel()
		_, err := job.Step(sibling, "pack", func(ctx context.Context) (any, error) {
			cancelled.Add(1)
			cancel()
			return nil, ctx.Err()
		})
		if !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		return nil, cmp.Or(job.Sleep(ctx, "pause", 0), failure)
	})
	s.start(worker)
	dead := s.inState(s.must(task.Add(s.ctx, client, nil)), "dead")
	s.same([]any{dead.LastError, *dead.Tries, charges.Load(), cancelled.Load()}, []any{"declined", 1, int32(1), int32(2)})
}

func TestAPanicBesideAWaitFailsTheTry(t *testing.T) {
	s := newScene(t, kontiki.Tries(2))
	task := s.task[any, any]("job")
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		return nil, job.Together(ctx,
			func(ctx context.Context) error { _, err := job.WaitFor[any](ctx, "never"); return err },
			func(ctx context.Context) error {
				_, err := job.Step(ctx, "ask", func(context.Context) (any, error) { panic("no stamp") })
				return err
			})
	})
	s.start(worker)
	s.same(s.inState(s.must(task.Add(s.ctx, client, nil)), "dead").LastError, "panic: no stamp")
}

func TestHooksSurroundAddsRunsAndSteps(t *testing.T) {
	type depth struct{}
	s := newScene(t)
	seen := make(chan string, 99)
	hook := func(own string) kontiki.Hook {
		enter := func(ctx context.Context) context.Context {
			outer, _ := ctx.Value(depth{}).(string)
			return context.WithValue(ctx, depth{}, outer+own)
		}
		return kontiki.Hook{
			AroundAdd: func(ctx context.Context, _ string, jobs []*kontiki.OutgoingJob, next func(context.Context) ([]kontiki.Added, error)) error {
				jobs[0].Headers["way"] += own
				_, err := next(ctx)
				return err
			},
			AroundRun: func(ctx context.Context, _ *kontiki.Delivery, next func(context.Context) error) error {
				return next(enter(ctx))
			},
			AroundStep: func(ctx context.Context, _ *kontiki.Delivery, _ string, next func(context.Context) error) error {
				return next(enter(ctx))
			},
		}
	}
	s.withHooks(hook("a"), hook("b"))
	task := s.task[bool, any]("job")
	worker := s.worker(kontiki.WorkerConfig{})
	worker.Handle(task, func(ctx context.Context, job *kontiki.Job[bool]) (any, error) {
		_, err := job.Step(ctx, "look", func(ctx context.Context) (any, error) {
			seen <- fmt.Sprint(job.Headers["way"], " ", ctx.Value(depth{}))
			return nil, nil
		})
		if err != nil || !job.Data {
			return nil, err
		}
		return job.Call(ctx, "child", task.Job(false))
	})
	s.start(worker)
	given := map[string]string{"way": "-"}
	s.must(task.Wait(s.ctx, client, s.must(task.Add(s.ctx, s.client, true, kontiki.Headers(given)))))
	s.same([]string{<-seen, <-seen, given["way"]}, []string{"-ab abab", "ab abab", "-"})
}
