package main

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
	"uuid"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

func playSteps(ctx context.Context, p plan) error {
	worker := kontiki.NewWorker(client, configOf(p, fieldsOf))
	worker.Handle(taskOf("", "run"), func(ctx context.Context, job *kontiki.Job[jsontext.Value]) (any, error) {
		return player{job.Delivery, now()}.run(ctx, job.Data)
	})
	go answerCalls(fieldsOf)
	return worker.Run(ctx)
}

func now() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

func fieldsOf(err error) fields {
	usual := shown(err)
	told := fields{"error": usual["kind"], "message": usual["message"], "status": usual["status"]}
	if failure, ok := errors.AsType[*kontiki.ChildFailedError](err); ok {
		var children, messages []any
		for _, child := range failure.Children {
			children = append(children, []any{orNull(child.Cause), must(child.Result.Decode[any]())})
		}
		for _, child := range failure.Failed() {
			messages = append(messages, child.Error)
		}
		told["error"], told["children"], told["errors"] = "ChildFailed", children, messages
	}
	return told
}

// player runs the instructions in a job's data.
type player struct {
	job   *kontiki.Delivery
	began float64
}

// pair is no list until it has passed through JSON.
type pair struct{}

func (pair) MarshalJSON() ([]byte, error) { return []byte("[1,2]"), nil }

type declined struct{ Code int }

func (d *declined) Error() string { return fmt.Sprint("declined with ", d.Code) }

func within(timeout jsontext.Value) []kontiki.WaitOption {
	if timeout.Kind() == jsontext.KindNull {
		return nil
	}
	return []kontiki.WaitOption{kontiki.Within(seconds(read[float64](timeout)))}
}

func (p player) run(ctx context.Context, instruction jsontext.Value) (any, error) {
	if instruction.Kind() == jsontext.KindNull {
		return nil, nil
	}
	words := read[[]jsontext.Value](instruction)
	name, given, job := read[string](words[0]), words[1:], p.job
	rest := append(words[1:len(words):len(words)], null, null, null, null)
	text := func(index int) string { return read[string](rest[index]) }
	switch name {
	case "step":
		return job.Step(ctx, text(0), func(ctx context.Context) (any, error) {
			say("ran", fields{"id": job.ID, "name": text(0), "began": p.began})
			return p.run(ctx, rest[1])
		})
	case "no_function":
		return job.Step[any](ctx, "a", nil)
	case "sleep":
		return nil, job.Sleep(ctx, text(0), seconds(read[float64](rest[1])))
	case "wait_for":
		return job.WaitFor[any](ctx, text(0), within(rest[1])...)
	case "call":
		own := read[options](rest[3])
		limit := within(own.take("timeout"))
		return job.Call(ctx, text(0), taskOf(text(1), "run").Job(rest[2], own.as[kontiki.AddOption]()...), limit...)
	case "call_many":
		return job.CallMany(ctx, text(0), jobsOf("", "run", rest[1]), within(rest[2])...)
	case "stamped":
		var children []kontiki.NewJob[any]
		for _, value := range read[[]int](rest[1]) {
			children = append(children, taskOf("other", "run").Job(must(json.Marshal([]any{"value", value, now(), uuid.New()}))))
		}
		return job.CallMany(ctx, text(0), children)
	case "unless_declined":
		value, failure := p.run(ctx, rest[0])
		own, isDeclined := errors.AsType[*declined](failure)
		if !isDeclined {
			return value, failure
		}
		value, err := p.run(ctx, rest[1])
		if err == nil && read[bool](rest[2]) {
			err = failure
		}
		return []any{own.Code, own.Error(), value}, err
	case "loop":
		return p.loop(ctx, read[int](rest[0]), read[[]jsontext.Value](rest[1]))
	case "each":
		values := make([]any, len(given))
		for index, one := range given {
			var err error
			if values[index], err = p.run(ctx, one); err != nil {
				return nil, err
			}
		}
		return values, nil
	case "together":
		values, functions := make([]any, len(given)), make([]func(context.Context) error, len(given))
		for index, one := range given {
			functions[index] = func(ctx context.Context) (err error) { values[index], err = p.run(ctx, one); return err }
		}
		return values, job.Together(ctx, functions...)
	case "either":
		if isOpen(text(0)) {
			return p.run(ctx, rest[1])
		}
		return p.run(ctx, rest[2])
	case "catch", "hook", "wrap", "swallow", "length", "is_list":
		value, err := p.run(ctx, rest[0])
		if err != nil {
			return p.afterError(ctx, name, err, rest[1])
		}
		return afterValue(name, value), nil
	case "tell":
		value, err := p.run(ctx, rest[1])
		if err == nil {
			say("got", fields{"id": job.ID, "name": text(0), "value": value, "at": now()})
		}
		return value, err
	}
	return p.runPlain(ctx, name, rest[0])
}

func (p player) runPlain(ctx context.Context, name string, argument jsontext.Value) (any, error) {
	switch name {
	case "note":
		say("ran", fields{"id": p.job.ID, "name": argument, "attempt": p.job.Attempt})
		return nil, nil
	case "hold":
		for !isOpen(read[string](argument)) && ctx.Err() == nil {
			time.Sleep(20 * time.Millisecond)
		}
		return nil, ctx.Err()
	case "pause":
		time.Sleep(seconds(read[float64](argument)))
		return nil, nil
	case "unlatch":
		return nil, os.WriteFile("open-"+read[string](argument), nil, 0o644)
	case "value":
		return argument, nil
	case "text":
		return strings.Repeat("x", read[int](argument)), nil
	case "random":
		return uuid.New(), nil
	case "no_list":
		return pair{}, nil
	case "no_json":
		return make(chan int), nil
	case "decline":
		return nil, &declined{51}
	case "fail":
		return nil, errors.New("failed on purpose")
	case "reject":
		return nil, kontiki.Reject(errors.New("rejected on purpose"))
	}
	panic("there is no instruction " + name)
}

func afterValue(name string, value any) any {
	list, isList := value.([]any)
	switch text, _ := value.(string); name {
	case "length":
		return len(list) + len(text)
	case "is_list":
		return isList
	}
	return value
}

func (p player) afterError(ctx context.Context, name string, err error, then jsontext.Value) (any, error) {
	told := fieldsOf(err)
	switch kind := told["error"]; {
	case name == "wrap":
		return nil, fmt.Errorf("wrapped: %w", err)
	case name == "swallow":
		return kind, nil
	case name == "catch" && kind != "Error" && kind != "Suspended":
		_, err = p.run(ctx, then)
		return told, err
	case name == "hook" && kind == "ChildFailed":
		if _, other := p.run(ctx, then); other != nil {
			return nil, other
		}
	}
	return nil, err
}

// loop runs the gate's instruction at one item.
func (p player) loop(ctx context.Context, count int, gate []jsontext.Value) (any, error) {
	for number := must(p.job.Cursor[int]()); number < count; number++ {
		say("ran", fields{"id": p.job.ID, "name": fmt.Sprint("item ", number)})
		if number == read[int](gate[0]) {
			if _, err := p.run(ctx, gate[1]); err != nil {
				return nil, err
			}
		}
		if err := p.job.SaveCursor(ctx, number+1); err != nil {
			return nil, err
		}
	}
	return p.job.Cursor[int]()
}
