package tracing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
	"kontiki.invalid/kontiki.git/clients/go/kontikitest"
)

func TestATraceContinuesThroughJobsStepsAndChildren(t *testing.T) {
	spans := tracetest.NewSpanRecorder()
	otel.SetTracerProvider(sdk.NewTracerProvider(sdk.WithSpanProcessor(spans)))
	otel.SetTextMapPropagator(propagation.TraceContext{})
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	client, err := kontiki.NewClient(kontiki.Config{URLs: []string{kontikitest.New(t).URL}, Hooks: []kontiki.Hook{Hook()}})
	check(err)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	check(client.Queue("mail").Ensure(ctx))

	parent, child := kontiki.NewTask[any, any]("mail", "parent"), kontiki.NewTask[any, any]("mail", "child")
	// A burst could end while the parent waits for the report of its child.
	stopAfterParent := func(job *kontiki.Delivery, _ error, _ bool) {
		if job.Name == "parent" {
			cancel()
		}
	}
	worker := kontiki.NewWorker(client, kontiki.WorkerConfig{
		Queues: []string{"mail"}, Concurrency: 1, OnFailed: stopAfterParent,
	})
	worker.Handle(parent, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		return job.Call(ctx, "child", child.Job(nil))
	})
	worker.Handle(child, func(ctx context.Context, job *kontiki.Job[any]) (any, error) {
		return job.Step(ctx, "send", func(context.Context) (any, error) { return nil, kontiki.Reject(errors.New("spam")) })
	})
	// Python and TypeScript add a job with such a header.
	const foreignTrace, foreignSpan = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	header := map[string]string{"traceparent": "00-" + foreignTrace + "-" + foreignSpan + "-01"}
	_, err = parent.Add(ctx, client, nil, kontiki.Headers(header))
	check(err)
	check(worker.Run(ctx))

	names := map[string]string{foreignSpan: "foreign"}
	for _, span := range spans.Ended() {
		names[span.SpanContext().SpanID().String()] = span.Name()
	}
	var got []string
	for _, span := range spans.Ended() {
		if span.SpanContext().TraceID().String() == foreignTrace {
			got = append(got, fmt.Sprint(names[span.Parent().SpanID().String()], " > ", span.Name(), ": ", span.Status().Code))
		}
	}
	want := []string{
		"process mail > send mail: Unset",
		"foreign > process mail: Unset",
		"process mail > step send: Error",
		"send mail > process mail: Error",
		"foreign > process mail: Error",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the spans are %q, and not %q", got, want)
	}
}
