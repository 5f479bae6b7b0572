package kontiki

import (
	"errors"
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"
	"time"
)

const (
	verdictWaitMax  = 11_574 * 24 * time.Hour // the broker's bound
	reasonBytesMax  = 4096
	lineBytesMax    = 1024 // a longer first line is shortened, so that the cut of the reason leaves its end
	shortLineBytes  = 200
	shortLineHead   = 115
	shortLineGap    = " [...] "
	wrappedDepthMax = 100
	timeoutReason   = "timeout"
)

// Reject gives an error that makes the job a dead letter, without further tries. The cause is its reason.
//
// A handler may wrap this error, like those of [Retry] and [Snooze]. Joined errors count as their first member only
// if each member is such an error.
func Reject(cause error) error { return &choice{kind: kindReject, cause: cause} }

// Retry gives an error that fails this try. The next one comes after the wait, in place of the back-off.
func Retry(wait time.Duration, cause error) error {
	return &choice{kind: kindRelease, wait: wait, cause: cause}
}

// Snooze gives an error that puts the job off for the wait. That costs no try.
// If the handler wraps the error, the job's history shows the text.
func Snooze(wait time.Duration) error { return &choice{kind: kindGiveBack, wait: wait} }

// IsFailure reports whether this error of a handler costs its job a try. A hook can so tell a failure from a [Snooze]
// or [ErrSuspended].
func IsFailure(err error) bool {
	chosen, _ := choiceIn(err, 0)
	return err != nil && (chosen == nil || chosen.kind != kindGiveBack)
}

// choice is the error by which a handler chooses its verdict.
type choice struct {
	kind  verdictKind
	wait  time.Duration
	cause error
}

func (c *choice) Unwrap() error { return c.cause }

func (c *choice) Error() string {
	switch {
	case c.cause != nil:
		return c.cause.Error()
	case c.kind == kindReject:
		return "rejected"
	case c.kind == kindRelease:
		return "the handler asked for a retry"
	}
	return "the handler has put the job off"
}

// choiceIn also gives the error whose text is the reason.
func choiceIn(err error, depth int) (*choice, error) {
	if err == nil || depth > wrappedDepthMax {
		return nil, err
	}
	if own, isOwn := err.(*Error); isOwn && own.kind == ErrSuspended {
		return &choice{kind: kindGiveBack}, err
	}
	if lastingKindOf(err) != "" {
		return &choice{kind: kindReject}, err
	}
	if own, isOwn := err.(*StepError); isOwn && (own.saved.Verdict == kindReject || own.saved.Verdict == kindRelease) &&
		own.cause == nil {
		return &choice{kind: own.saved.Verdict, wait: fromMilliseconds(own.saved.WaitMs)}, err
	}
	switch wrapper := err.(type) {
	case *choice:
		return wrapper, err
	case interface{ Unwrap() error }:
		chosen, _ := choiceIn(wrapper.Unwrap(), depth+1)
		return chosen, err
	case interface{ Unwrap() []error }:
		members := wrapper.Unwrap()
		for _, member := range members {
			if chosen, _ := choiceIn(member, depth+1); chosen == nil {
				return nil, err
			}
		}
		if len(members) > 0 {
			return choiceIn(members[0], depth+1)
		}
	}
	return nil, err
}

// PanicError is the failure of a handler or a hook that has panicked, or has called [runtime.Goexit].
type PanicError struct {
	// Value is what the function has passed to panic.
	Value any
	// Stack is the stack of its goroutine.
	Stack []byte
}

// Error gives the value, without the stack.
func (e *PanicError) Error() string { return fmt.Sprint("panic: ", e.Value) }

// recovering turns a panic into an error.
func recovering(work func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = &PanicError{value, debug.Stack()}
		}
	}()
	return work()
}

// exitError is for a deferred function that finds its goroutine ending.
func exitError() error { return &PanicError{"runtime.Goexit was called", debug.Stack()} }

// reasonOf gives the error in one line, and then its trace, if it has one.
func reasonOf(err error) string {
	text := strings.TrimSpace(fmt.Sprint(err)) // unlike Error, this outlasts a nil pointer
	reason := strings.ReplaceAll(text, "\n", " | ")
	if kind := lastingKindOf(err); kind != "" {
		reason = kind + ": " + reason
	}
	if panicked, ok := errors.AsType[*PanicError](err); ok {
		return reason + "\n" + string(panicked.Stack)
	}
	if long := strings.TrimSpace(fmt.Sprintf("%+v", err)); long != text {
		return reason + "\n" + long
	}
	return reason
}

type verdictKind string

// All but kindWait are fields of the route /next.
const (
	kindAccept   verdictKind = "accept"
	kindRelease  verdictKind = "release"
	kindGiveBack verdictKind = "give_back"
	kindReject   verdictKind = "reject"
	kindWait     verdictKind = "wait"
)

// verdict is a worker's answer for one delivery, within the broker's bounds. It does not change once it is made.
type verdict struct {
	kind         verdictKind
	reason, wait string
	keepsPlace   bool
	result       []byte
	resultError  string
	// tries lets a released job have so many, although its queue has fewer.
	tries       int
	failedSteps []stepName
	waits       []stepWait
}

var (
	accepted  = &verdict{kind: kindAccept}
	givenBack = &verdict{kind: kindGiveBack}
	keptPlace = &verdict{kind: kindGiveBack, keepsPlace: true}
	// In a queue without results, this tells a wait that the job has returned a value.
	droppedResult = &verdict{kind: kindAccept, resultError: "The job had started before its queue kept results."}
)

func acceptedWithout(problem *Error) *verdict {
	return &verdict{kind: kindAccept, resultError: cut(problem.Message, reasonBytesMax)}
}

func snoozed(wait time.Duration, reason string) *verdict {
	line, _, _ := strings.Cut(reason, "\n")
	return &verdict{kind: kindGiveBack, wait: apiDuration(min(wait, verdictWaitMax)), reason: shortLine(line)}
}

func rejected(reason string) *verdict {
	line, trace, _ := strings.Cut(reason, "\n")
	if len(line) > lineBytesMax && trace == "" {
		reason = shortLine(line) + "\n" + line
	} else if len(line) > lineBytesMax {
		reason = shortLine(line) + "\n" + trace
	}
	return &verdict{kind: kindReject, reason: cut(reason, reasonBytesMax)}
}

// released leaves the wait to the queue if it is nil.
func released(reason string, wait *time.Duration, tries int) *verdict {
	v := rejected(reason)
	v.kind, v.tries = kindRelease, tries
	if wait != nil {
		v.wait = apiDuration(min(*wait, verdictWaitMax))
	}
	return v
}

// shortLine takes the middle out of a long line, as the broker does.
func shortLine(line string) string {
	if line = strings.ToValidUTF8(line, "\ufffd"); len(line) <= shortLineBytes {
		return line
	}
	tail := line[len(line)-(shortLineBytes-shortLineHead-len(shortLineGap)):]
	return cut(line, shortLineHead) + shortLineGap + strings.ToValidUTF8(tail, "")
}

// cut gives valid UTF-8.
func cut(text string, bytesMax int) string {
	text = strings.ToValidUTF8(text, "\ufffd")
	return strings.ToValidUTF8(text[:min(len(text), bytesMax)], "")
}

// size counts the texts, which have no small bound.
func (v *verdict) size() int { return len(v.result) + len(v.resultError) + len(v.reason) }

// appendEntry writes the entry of a receipt. Only the route /next has the reason and the wait in it.
func (v *verdict) appendEntry(to []byte, receipt string, isForNext bool) []byte {
	if v == accepted {
		return appendQuoted(to, receipt)
	}
	to = appendQuoted(append(to, `{"receipt":`...), receipt)
	to = appendField(appendField(to, "result", v.result), "result_error", v.resultError)
	if isForNext {
		to = appendField(appendField(to, "reason", v.reason), "wait", v.wait)
	}
	if v.keepsPlace {
		to = append(to, `,"keep_place":true`...)
	}
	if v.tries > 0 {
		to = strconv.AppendInt(append(to, `,"tries":`...), int64(v.tries), 10)
	}
	if len(v.failedSteps) > 0 {
		to = append(append(to, `,"failed_step":`...), mustEncode(v.failedSteps)...)
	}
	return append(to, '}')
}
