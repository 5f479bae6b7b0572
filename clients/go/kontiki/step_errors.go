package kontiki

import (
	"fmt"
	"slices"
)

var errNoWorker = newError("No worker has taken this job. Let the test run one, with a broker of kontikitest.")

var errSuspended = errorOfKind(ErrSuspended,
	"The job waits, or its worker stops. The handler runs again afterwards. Return this error.")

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
