package kontiki

import (
	"context"
	"errors"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	stepNameBytesMax = 256
	// The work of a step is done, so its save gets this time also after an abort.
	saveAfterAbort = 1500 * time.Millisecond
	// Of the errors in a handler's error. A job has at most 1,000 steps.
	namedErrorsMax = 10_000
)

// stepName is also an entry of a verdict's failed_step.
type stepName struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// key tells steps apart. Signals have their own names, and the cursor's name is empty.
func (n stepName) key() stepName {
	if n.Kind != "signal" {
		n.Kind = "step"
	}
	return n
}

// stepWait is an entry of the verdict of a job that waits.
type stepWait struct {
	stepName
	Time string `json:"time,omitzero"`
}

// savedStep is a step as a worker gets it.
type savedStep struct {
	stepName
	State      string      `json:"state"`
	Value      Value       `json:"value"`
	ValueBytes []byte      `json:"value_base64"`
	Error      string      `json:"error"`
	Digest     string      `json:"digest"`
	Children   []ChildInfo `json:"children"`
}

// gate counts running steps.
type gate struct {
	running int
	idle    chan struct{} // nil while no step runs
}

func (g *gate) enter() {
	if g.running++; g.running == 1 {
		g.idle = make(chan struct{})
	}
}

func (g *gate) leave() {
	if g.running--; g.running == 0 {
		close(g.idle)
		g.idle = nil
	}
}

// branch is the handler, or one function of Together.
type branch struct {
	gate
	hasWait bool
	waits   []stepWait
	// isClosed is true once it has got ErrSuspended. No further step runs in it.
	isClosed bool
	// caught has the errors of its steps that are not saved yet.
	caught []*StepError
}

// scope says where in a handler a context is used.
type scope struct {
	steps  *steps
	branch *branch
	// step is set inside the function of a step.
	step *runningStep
}

type runningStep struct{ hasEnded, isInterrupted bool }

type scopeKey struct{}

// steps has the steps of one delivery.
type steps struct {
	isUnread bool // they were too large for the take

	mutex sync.Mutex
	saved map[stepName]*savedStep
	used  map[stepName]bool
	root  branch
	all   gate
	// failure is an error beside a wait. It counts in place of the wait, which might otherwise hide it for ever.
	failure   error
	isStopped bool
	isOver    bool
	lost      *Error
	// verdict is set at the handler's end if the job waits, or is given back for a stop.
	verdict *verdict
}

func (s *steps) arrive(m *takenMessage) {
	s.isUnread = m.HasSteps && m.Steps == nil
	s.keep(m.Steps...)
}

func (s *steps) keep(news ...*savedStep) {
	for _, step := range news {
		if s.saved == nil {
			s.saved = map[stepName]*savedStep{}
		}
		if step.ValueBytes != nil { // only a Kafka client can store such a value
			step.Value = Value(step.ValueBytes)
		}
		s.saved[step.key()] = step
	}
}

// readSteps comes before the handler.
func (l *lease) readSteps() error {
	if !l.steps.isUnread {
		return nil
	}
	var answer struct {
		Steps []*savedStep `json:"steps"`
	}
	if err := l.sendStep("steps", append(l.stepBody("read"), '}'), &answer); err != nil {
		return err
	}
	l.steps.keep(answer.Steps...)
	return nil
}

// stepBody lacks its closing brace.
func (l *lease) stepBody(action string) []byte {
	return appendField(appendQuoted([]byte(`{"receipt":`), l.receipt), "action", action)
}

// sendStep repeats the request until the job is aborted, because the worker renews the lock meanwhile.
func (l *lease) sendStep(route string, body []byte, fields any) error {
	routes := &l.worker.dispatcher.routes
	ctx, cancel := context.WithCancel(routes.ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, func() { time.AfterFunc(saveAfterAbort, cancel) })()
	r := request{method: http.MethodPost, path: "/queues/" + l.key.topic + "/" + route, body: body, isIdempotent: true}
	for {
		switch err := routes.transport.call(ctx, r, fields); {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return contextError(l.ctx, "The job was aborted before a broker has saved its step")
		case err.hasCode(codeNotHolder, codeStepsLost):
			l.steps.mutex.Lock()
			defer l.steps.mutex.Unlock()
			l.steps.lost = err.withKind(ErrLockLost)
			return l.steps.lost
		case err.refusesStep():
			return err.withKind(ErrStepRefused)
		case !err.isUnavailable():
			return err
		default:
			l.worker.reporter.report(err, &l.job)
		}
	}
}

// The caller of the next methods holds the mutex.

func (s *steps) scopeOf(ctx context.Context) scope {
	found, _ := ctx.Value(scopeKey{}).(scope)
	if found.steps != s {
		found = scope{steps: s, branch: &s.root}
	}
	if found.step != nil && found.step.hasEnded {
		found.step = nil
	}
	// A wait with the handler's context would block until the end of its own step.
	if found.step == nil && found.branch.running > 0 && isCalledByStep() {
		found.step = new(runningStep)
	}
	return found
}

func isCalledByStep() bool {
	var callers [256]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	for {
		frame, hasMore := frames.Next()
		if isStep := strings.HasSuffix(frame.Function, "/kontiki.(*lease).runStep"); isStep || !hasMore {
			return isStep
		}
	}
}

func (l *lease) checkOpen(ctx context.Context, at scope) error {
	switch s := &l.steps; {
	case l.worker == nil:
		return errNoWorker
	case !l.keepsSteps:
		return newError("This job cannot have steps. They need a queue, not a subscription, " +
			"and brokers that have all finished their upgrade to 0.8.")
	case s.lost != nil:
		return s.lost
	case at.step == nil && at.branch.isClosed:
		return errSuspended
	case at.step == nil && s.isOver:
		return newError("The handler of this job has ended. Let it wait for its steps.")
	case l.ctx.Err() != nil:
		return contextError(l.ctx, "The job is aborted")
	case ctx.Err() != nil:
		return contextError(ctx, "The context has ended before the step")
	}
	return nil
}

// begin gives the step if an earlier delivery has ended it.
func (l *lease) begin(ctx context.Context, step stepName) (scope, *savedStep, error) {
	s := &l.steps
	at := s.scopeOf(ctx)
	if checkText("", step.Name) != nil || len(step.Name) > stepNameBytesMax {
		return at, nil, stepRefusal(codeBadRequest, "The name of a step must have 1 to %d bytes of UTF-8, unlike %.100q.",
			stepNameBytesMax, step.Name)
	}
	if at.step != nil {
		return at, nil, stepRefusal(codeBadRequest, "The step %q is inside another step. Steps cannot be nested.",
			step.Name)
	}
	if err := l.checkOpen(ctx, at); err != nil {
		return at, nil, err
	}
	if s.used[step.key()] {
		return at, nil, stepRefusal(codeBadRequest, "The name %q is used for two steps. In a loop, add the item's id to it.",
			step.Name)
	}
	if s.used == nil {
		s.used = map[stepName]bool{}
	}
	s.used[step.key()] = true
	saved := s.saved[step.key()]
	if saved != nil && saved.Kind != step.Kind {
		return at, nil, stepRefusal(codeStepDiffers, "The job has saved %q as a %s, and it is now a %s. "+
			"Give it a new name, or redrive the job from its start.", step.Name, saved.Kind, step.Kind)
	}
	if saved != nil && saved.State == "waiting" {
		return at, nil, nil
	}
	return at, saved, nil
}

// unlocked does the work without the mutex.
func (s *steps) unlocked(work func()) {
	s.mutex.Unlock()
	defer s.mutex.Lock()
	work()
}

// entered does the work without the mutex. No wait of the branch and no verdict passes it.
// It first saves the errors that the handler has caught, so that later deliveries take the same way.
func (l *lease) entered(at scope, work func() error) (err error) {
	s, caught := &l.steps, at.branch.caught
	at.branch.caught = nil
	for _, one := range caught {
		one.isSaved = true
	}
	s.all.enter()
	at.branch.enter()
	defer s.all.leave()
	defer at.branch.leave()
	s.unlocked(func() {
		for _, one := range caught {
			body := appendField(appendField(l.stepBody("save"), "name", one.Step), "value", mustEncode(one.saved))
			if err = l.sendStep("steps", append(body, `,"is_error":true}`...), nil); err != nil {
				return
			}
		}
		err = work()
	})
	return err
}

func (l *lease) saveCaught(at scope) error { return l.entered(at, func() error { return nil }) }

// failedIn notes the error of a step beside a wait of its branch, as on another goroutine.
func (l *lease) failedIn(at scope, err error) error {
	if err != nil && at.branch.hasWait && l.steps.failure == nil && !errors.Is(err, ErrSuspended) {
		l.steps.failure = err
	}
	return err
}

func (l *lease) mustStop() bool {
	l.steps.isStopped = l.steps.isStopped || l.worker.dispatcher.stopCtx.Err() != nil
	return l.steps.isStopped
}

// suspend returns once no step of the branch runs. So a caller that then cancels a context interrupts none.
func (l *lease) suspend(at scope, waits ...stepWait) error {
	s := &l.steps
	at.branch.waits, at.branch.hasWait = append(at.branch.waits, waits...), true
	if at.step != nil {
		// A step that saves the cursor can stop there. It cannot wait for its own end, and must save no value.
		at.step.isInterrupted = true
	}
	for at.step == nil && at.branch.idle != nil && l.ctx.Err() == nil {
		idle := at.branch.idle
		s.unlocked(func() {
			select {
			case <-idle:
			case <-l.ctx.Done():
			}
		})
	}
	at.branch.isClosed = true
	return errSuspended
}

// openCallsBeside gives the calls that must end before this error may reject the job, which would cancel their
// children. The error comes again at each delivery.
func (s *steps) openCallsBeside(err error) (open []stepWait) {
	if !slices.ContainsFunc(s.namedBy(err), func(step stepName) bool { return step.Kind != "step" }) {
		return nil
	}
	for _, step := range s.saved {
		if step.Kind == "call" && step.State == "waiting" {
			open = append(open, stepWait{stepName: step.stepName})
		}
	}
	return open
}

// namedBy gives the saved failures among the error and its causes.
func (s *steps) namedBy(err error) (named []stepName) {
	if len(s.used) == 0 {
		return nil
	}
	for _, one := range withCauses(err, namedErrorsMax) {
		var step stepName
		switch own := one.(type) {
		case *WaitTimeoutError:
			step = stepName{"signal", own.Step}
		case *ChildFailedError:
			step = stepName{"call", own.Step}
		case *StepError:
			if own.isSaved {
				step = stepName{"step", own.Step}
			}
		}
		if step.Kind != "" && s.used[step.key()] && !slices.Contains(named, step) {
			named = append(named, step)
		}
	}
	return named
}

// isOfStep is true if a step, a wait or a call has failed with this error or one of its causes.
func isOfStep(err error) bool {
	_, isOfFunction := errors.AsType[*StepError](err)
	return isOfFunction || slices.ContainsFunc(withCauses(err, namedErrorsMax), func(one error) bool {
		return lastingKindOf(one) != ""
	})
}

// The next methods take the mutex.

// endSteps follows the handler. It waits for the running steps, and gives the error that counts.
func (l *lease) endSteps(err error) error {
	s := &l.steps
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.isOver = true
	for s.all.idle != nil {
		idle := s.all.idle
		s.unlocked(func() { <-idle })
	}
	isSuspended := len(s.root.waits) > 0 || s.isStopped
	if isSuspended && s.failure != nil && !isOfStep(err) {
		err = s.failure
	}
	waits := s.openCallsBeside(err)
	switch {
	case s.lost != nil:
		return s.lost
	case len(waits) > 0:
		s.root.caught = nil // the next delivery runs those steps again
	case !isSuspended || s.failure != nil || isOfStep(err):
		return err
	case !s.isStopped:
		waits = s.root.waits
	}
	if err := l.saveCaught(scope{branch: &s.root}); err != nil {
		return err
	}
	if s.verdict = keptPlace; len(waits) > 0 {
		s.verdict = &verdict{kind: kindWait, waits: waits}
	}
	return errSuspended
}

func (s *steps) suspension() *verdict {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.verdict
}

func (s *steps) lostLock() *Error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.lost
}

// failedBy names the steps that the next try or a redrive repeats.
func (s *steps) failedBy(err error) []stepName {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.namedBy(err)
}
