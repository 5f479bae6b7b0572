package kontiki

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
)

const (
	savedErrorsMax     = 8    // a step's error, and those that it wraps
	savedErrorBytesMax = 4096 // of a message, and of the fields of one error
)

// StepError is the error of a step's function. If the handler returns it, the step runs again in the next try.
//
// If the handler goes on to another step or wait, the error is saved, and later deliveries get a copy without running
// the function. For the copy, [errors.Is] compares types and messages. [errors.As] restores the exported fields that are
// strings, numbers, booleans or errors, and finds no type that has none.
type StepError struct {
	// Step is the name of the step.
	Step string

	saved savedError
	cause error // nil in a copy
	// The mutex of the job's steps guards this.
	isSaved bool
}

// savedError is the value of a failed step. The other libraries have the same first two fields.
type savedError struct {
	Type    string `json:"type"`
	Message string `json:"message"`
	// Fields has the name "" for an error that is itself a string or a number.
	Fields  map[string]jsontext.Value `json:"go_fields,omitzero"`
	Wrapped []savedError              `json:"go_wrapped,omitzero"`
	// These are set if the error has chosen a verdict.
	Verdict verdictKind `json:"go_verdict,omitzero"`
	WaitMs  int64       `json:"go_wait_ms,omitzero"`
}

// commonKinds are matched by the method Is of other errors, which a copy lacks.
var commonKinds = []error{
	fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, os.ErrDeadlineExceeded, errors.ErrUnsupported,
	context.Canceled, context.DeadlineExceeded, ErrUnavailable, ErrNotFound, ErrResultLost,
}

func newStepError(step string, cause error) *StepError {
	var all []savedError
	for _, err := range withCauses(cause, savedErrorsMax) {
		one, bytes := savedFormOf(err), 0
		for name, field := range plainFieldsOf(reflect.ValueOf(err)) {
			// A field that is too large or no JSON, such as NaN, stays zero in a copy.
			if text, err := encode(field.Interface(), userJSON); err == nil && bytes+len(text) <= savedErrorBytesMax {
				one.Fields[name], bytes = text, bytes+len(text)
			}
		}
		all = append(all, one)
	}
	for _, kind := range commonKinds {
		if errors.Is(cause, kind) {
			all = append(all, savedFormOf(kind))
		}
	}
	all[0].Wrapped = all[1:]
	if chosen, _ := choiceIn(cause, 0); chosen != nil {
		all[0].Verdict, all[0].WaitMs = chosen.kind, millisecondsOf(chosen.wait)
	}
	return &StepError{Step: step, saved: all[0], cause: cause}
}

func savedFormOf(err error) savedError {
	return savedError{
		Type: fmt.Sprintf("%T", err), Message: cut(fmt.Sprint(err), savedErrorBytesMax), Fields: map[string]jsontext.Value{},
	}
}

// fieldsOf gives the exported fields of a struct or of a pointer to one, or else the value itself.
func fieldsOf(value reflect.Value) map[string]reflect.Value {
	if value = reflect.Indirect(value); value.Kind() != reflect.Struct {
		return map[string]reflect.Value{"": value}
	}
	fields := map[string]reflect.Value{}
	for field, own := range value.Fields() {
		if field.IsExported() {
			fields[field.Name] = own
		}
	}
	return fields
}

// plainFieldsOf leaves nested values out, because those of HTTP clients contain logins.
func plainFieldsOf(value reflect.Value) map[string]reflect.Value {
	fields := fieldsOf(value)
	for name, field := range fields {
		if kind := field.Kind(); kind != reflect.String && (kind < reflect.Bool || kind > reflect.Float64) {
			delete(fields, name)
		}
	}
	return fields
}

// Error gives the message of the function's error.
func (e *StepError) Error() string {
	if e.cause != nil {
		return e.cause.Error()
	}
	return e.saved.Message
}

// Unwrap gives the function's error, or nil for a copy.
func (e *StepError) Unwrap() error { return e.cause }

// copies has the saved error and those that it has wrapped, unless the original is there.
func (e *StepError) copies() []savedError {
	if e.cause != nil {
		return nil
	}
	return append([]savedError{e.saved}, e.saved.Wrapped...)
}

// Is reports whether the original of a copy had, or wrapped, the type and the message of the target.
func (e *StepError) Is(target error) bool {
	return slices.ContainsFunc(e.copies(), func(one savedError) bool {
		wanted := savedFormOf(target)
		return one.Type == wanted.Type && one.Message == wanted.Message
	})
}

// As restores the error of the target's type that the original of a copy was, or wrapped.
func (e *StepError) As(target any) bool {
	wanted, all := reflect.ValueOf(target).Elem(), e.copies()
	index := slices.IndexFunc(all, func(one savedError) bool { return one.Type == wanted.Type().String() })
	if index < 0 || len(all[index].Fields) == 0 {
		return false
	}
	restored := reflect.New(wanted.Type()).Elem()
	if restored.Kind() == reflect.Pointer {
		restored.Set(reflect.New(restored.Type().Elem()))
	}
	inner := errors.New("unknown")
	if rest := all[index+1:]; len(rest) > 0 {
		next := rest[0]
		next.Wrapped = rest[1:]
		inner = &StepError{Step: e.Step, saved: next, isSaved: true}
	}
	for name, field := range fieldsOf(restored) {
		if text, isSaved := all[index].Fields[name]; isSaved && json.Unmarshal(text, field.Addr().Interface(), userJSON) != nil {
			return false // the type has changed since
		} else if field.Type() == reflect.TypeFor[error]() {
			field.Set(reflect.ValueOf(inner))
		}
	}
	wanted.Set(restored)
	return true
}
