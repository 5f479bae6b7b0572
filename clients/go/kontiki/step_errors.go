package kontiki

import (
	"fmt"
	"slices"
)

const (
	savedErrorsMax     = 8 // of the errors that a step's error wraps
	savedErrorBytesMax = 4096
)

var errSuspended = errorOfKind(ErrSuspended,
	"The job waits, or its worker stops. The handler runs again afterwards. Return this error.")

// StepError is the error of a step's function. If the handler returns it, the step runs again in the next try.
//
// If the handler goes on to another step or wait, the error is saved, and later deliveries get it again without
// running the function. [errors.Is] then compares types and messages, and [errors.As] finds only the StepError.
type StepError struct {
	// Step is the name of the step.
	Step string
	// Type is the Go type of the function's error, such as "*fs.PathError".
	Type string

	saved savedError
	cause error // nil in a later delivery
	// The mutex of the job's steps guards this.
	isSaved bool
}

// savedError is the value of a failed step. The other libraries have the same first two fields.
type savedError struct {
	Type    string       `json:"type"`
	Message string       `json:"message"`
	Wrapped []savedError `json:"wrapped,omitzero"`
}

func savedFormOf(err error) savedError {
	return savedError{Type: fmt.Sprintf("%T", err), Message: cut(fmt.Sprint(err), savedErrorBytesMax)}
}

func newStepError(step string, cause error) *StepError {
	saved := savedFormOf(cause)
	for _, wrapped := range withCauses(cause, savedErrorsMax)[1:] {
		saved.Wrapped = append(saved.Wrapped, savedFormOf(wrapped))
	}
	return &StepError{Step: step, Type: saved.Type, saved: saved, cause: cause}
}

// Error gives the message of the function's error.
func (e *StepError) Error() string {
	if e.cause != nil {
		return e.cause.Error()
	}
	return e.saved.Message
}

// Unwrap gives the function's error, or nil if an earlier delivery has saved it.
func (e *StepError) Unwrap() error { return e.cause }

// Is reports whether a saved error had, or wrapped, the type and the message of the target.
func (e *StepError) Is(target error) bool {
	if e.cause != nil {
		return false
	}
	wanted := savedFormOf(target)
	matches := func(one savedError) bool { return one.Type == wanted.Type && one.Message == wanted.Message }
	return matches(e.saved) || slices.ContainsFunc(e.saved.Wrapped, matches)
}

// WaitTimeoutError means that no signal has come [Within] the limit of [Delivery.WaitFor].
// If the handler returns it, also wrapped, the job is rejected, and a redrive repeats the wait.
type WaitTimeoutError struct {
	// Step is the name of the signal.
	Step string
}

// Error names the signal.
func (e *WaitTimeoutError) Error() string {
	return fmt.Sprintf("The signal %q has not come before its timeout.", e.Step)
}

// ChildFailedError means that all children of a call have ended, and some were not accepted.
// If the handler returns it, also wrapped, the job is rejected, and a redrive repeats the failed children.
type ChildFailedError struct {
	// Step is the name of the call.
	Step string
	// Children has all children, in the order of the call.
	Children []ChildInfo

	message string
}

// Error names the call, and the error of a failed child.
func (e *ChildFailedError) Error() string { return e.message }

// Failed gives the children that were not accepted.
func (e *ChildFailedError) Failed() []ChildInfo {
	return slices.DeleteFunc(slices.Clone(e.Children), func(child ChildInfo) bool { return child.State == "accepted" })
}

// lastingKindOf names an error that each further try would get again. The names are those of the other libraries, so
// one filter finds the letters of all languages.
func lastingKindOf(err error) string {
	switch own := err.(type) {
	case *WaitTimeoutError:
		return "WaitTimeout"
	case *ChildFailedError:
		return "ChildFailed"
	case *Error:
		if own.kind == ErrStepRefused {
			return "StepRefused"
		}
	}
	return ""
}

func stepRefusal(code int, format string, values ...any) *Error {
	return brokerError(code, fmt.Sprintf(format, values...)).withKind(ErrStepRefused)
}

func (e *Error) refusesStep() bool { return e.isAboutBody() || e.hasCode(codeStepDiffers) }

// withCauses gives the error and the first of those that it wraps.
func withCauses(err error, countMax int) []error {
	all := []error{err}
	for next := 0; next < len(all) && len(all) < countMax; next++ {
		switch wrapper := all[next].(type) {
		case interface{ Unwrap() error }:
			if cause := wrapper.Unwrap(); cause != nil {
				all = append(all, cause)
			}
		case interface{ Unwrap() []error }:
			all = append(all, wrapper.Unwrap()...)
		}
	}
	return all[:min(len(all), countMax)]
}
