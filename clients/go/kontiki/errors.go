package kontiki

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// The kinds of an [*Error], for [errors.Is].
var (
	// ErrUnavailable means that no broker has served the call in time. See [Error.MayHaveEffect].
	ErrUnavailable = errors.New("kontiki: no broker is available")
	// ErrNotFound means that the queue does not know the job or the batch, or has forgotten it.
	ErrNotFound = errors.New("kontiki: not found")

	// ErrHandlerTimeout is the [context.Cause] for a handler that has exceeded its [Timeout]. The try has failed.
	ErrHandlerTimeout = errors.New("kontiki: the handler has timed out")
	// ErrGraceEnded is the [context.Cause] for a handler that has outlasted the grace of a stop. Its job is given back.
	ErrGraceEnded = errors.New("kontiki: the grace has ended")
	// ErrLockLost is the [context.Cause] for a handler whose job was cancelled, or whose lock could not be renewed.
	ErrLockLost = errors.New("kontiki: the lock is lost")
	// ErrHandlerStuck reports a handler that ignores the end of its context. It keeps its slot until it returns.
	ErrHandlerStuck = errors.New("kontiki: a handler is stuck")
	// ErrWorkerStuck ends [Worker.Run] when all slots are stuck. End the process, so that its supervisor restarts it.
	ErrWorkerStuck = errors.New("kontiki: the worker is stuck")
	// ErrUnknownName reports a job for which the worker has no handler.
	ErrUnknownName = errors.New("kontiki: no handler for the job")
	// ErrResultLost means that a job is accepted without its result. The job does not run again.
	ErrResultLost = errors.New("kontiki: the result is lost")

	// ErrSuspended means that the job waits, or that its worker stops. The handler should return it. The job comes
	// again without losing a try, also if the handler returns something else.
	ErrSuspended = errors.New("kontiki: the job is suspended")
	// ErrStepRefused means that a step is wrong in a way that no further try can mend. It rejects the job if the
	// handler returns it.
	ErrStepRefused = errors.New("kontiki: the step is refused")
)

// The codes of the HTTP API that the library tells apart.
const (
	codeBadRequest    = 40001
	codeNoQueue       = 40401
	codeNoGroup       = 40405
	codeNotFound      = 40406
	codeNoMethod      = 40501
	codeConflict      = 40903
	codeNotHolder     = 40904
	codeStepDiffers   = 40905
	codeSignalRefused = 40906
	codeStepsLost     = 40907
	codeOldBroker     = 41201
	codeStepTooLarge  = 41302
)

// Error is the failure of a call or of a worker.
type Error struct {
	// Message says what was wrong, and what to do.
	Message string
	// Status is the HTTP status, or 0 if nobody has answered.
	Status int
	// Code is the error_code of the HTTP API, or 0 if no broker has answered. Its first three digits are the status.
	Code int
	// MayHaveEffect is true if the call may have changed the cluster all the same, or may do so later.
	MayHaveEffect bool

	kind       error
	cause      error
	retryAfter time.Duration
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Is reports whether the error is of this kind, such as [ErrUnavailable].
func (e *Error) Is(kind error) bool { return kind == e.kind }

// Unwrap returns the cause, such as the error of a context or of a connection.
func (e *Error) Unwrap() error { return e.cause }

// JobFailedError is the error of [Task.Wait] for a job that has ended without being accepted.
type JobFailedError struct {
	// Outcome is "dead", "cancelled", "dropped" or "redriven-or-dropped".
	Outcome string
	// Reason is the job's last error, if it has one.
	Reason string

	subject string
}

// Error names the job, its outcome and its reason.
func (e *JobFailedError) Error() string {
	if e.Reason == "" {
		return fmt.Sprintf("%s is %s.", e.subject, e.Outcome)
	}
	return fmt.Sprintf("%s is %s: %s", e.subject, e.Outcome, e.Reason)
}

func newError(format string, values ...any) *Error {
	return &Error{Message: fmt.Sprintf(format, values...)}
}

func errorOfKind(kind error, format string, values ...any) *Error {
	return &Error{Message: fmt.Sprintf(format, values...), kind: kind}
}

// brokerError is an error in the form of the HTTP API.
func brokerError(code int, message string) *Error {
	e := &Error{Message: message, Status: code / 100, Code: code}
	if slices.Contains([]int{408, 429, 502, 503, 504}, e.Status) {
		e.kind, e.MayHaveEffect = ErrUnavailable, true
	} else if code == codeNotFound {
		e.kind = ErrNotFound
	}
	return e
}

// contextError matches both the error and the cause of the context, which has ended.
func contextError(ctx context.Context, consequence string) *Error {
	err, cause := ctx.Err(), context.Cause(ctx)
	e := newError("%s: %s.", consequence, strings.TrimSuffix(cause.Error(), "."))
	e.cause = cause
	if !errors.Is(cause, err) {
		e.cause = errors.Join(err, cause)
	}
	return e
}

// causedBy is for an error that has just been made.
func (e *Error) causedBy(cause error) *Error {
	e.cause = cause
	return e
}

// reworded returns a copy, because several calls may share an error.
func (e *Error) reworded(format string, values ...any) *Error {
	other := *e
	other.Message = fmt.Sprintf(format, values...)
	return &other
}

func (e *Error) withSentence(sentence string) *Error {
	return e.reworded("%s. %s", strings.TrimSuffix(e.Message, "."), sentence)
}

func (e *Error) withKind(kind error) *Error {
	other := *e
	other.kind = kind
	return &other
}

// orNil keeps a nil pointer from becoming an error.
func (e *Error) orNil() error {
	if e == nil {
		return nil
	}
	return e
}

func (e *Error) isUnavailable() bool { return e != nil && e.kind == ErrUnavailable }

func (e *Error) hasCode(codes ...int) bool { return e != nil && slices.Contains(codes, e.Code) }

// isFinal is true if a worker gains nothing by repeating the request. A proxy's answer has no code.
func (e *Error) isFinal() bool {
	return e != nil && e.Code != 0 && slices.Contains([]int{400, 401, 403, 404, 405, 409, 412}, e.Status)
}

// isAboutBody is true if a broker or a proxy has refused the content or the size of the request.
func (e *Error) isAboutBody() bool {
	return e != nil && (e.Status == http.StatusBadRequest || e.Status == http.StatusRequestEntityTooLarge)
}
