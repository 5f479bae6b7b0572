// Package tracing is a hook for OpenTelemetry. Copy this file into your program.
//
// The span of a job continues the trace of its add. The spans and the headers are those of the libraries for Python and
// TypeScript, so a trace also continues in another language.
package tracing

import (
	"context"
	"fmt"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

// Hook goes into kontiki.Config.Hooks. It uses the global tracer provider and the global propagator.
// Go has no propagator by default, so call otel.SetTextMapPropagator(propagation.TraceContext{}).
func Hook() kontiki.Hook {
	return kontiki.Hook{AroundAdd: aroundAdd, AroundRun: aroundRun, AroundStep: aroundStep}
}

func aroundAdd(
	ctx context.Context, queue string, jobs []*kontiki.OutgoingJob, next func(context.Context) ([]kontiki.Added, error),
) error {
	own := attribute.Int("messaging.batch.message_count", len(jobs))
	if len(jobs) == 1 {
		own = attribute.String("kontiki.job.name", jobs[0].Name)
	}
	ctx, span := start(ctx, "send", queue, trace.SpanKindProducer, own)
	defer span.End()
	for _, job := range jobs {
		if job.Headers["traceparent"] == "" {
			otel.GetTextMapPropagator().Inject(ctx, propagation.MapCarrier(job.Headers))
		}
	}
	_, err := next(ctx)
	return record(span, err)
}

func aroundRun(ctx context.Context, job *kontiki.Delivery, next func(context.Context) error) error {
	// A span in the context of Worker.Run is no parent of a job.
	ctx = trace.ContextWithSpanContext(ctx, trace.SpanContext{})
	ctx = otel.GetTextMapPropagator().Extract(ctx, propagation.MapCarrier(job.Headers))
	ctx, span := start(ctx, "process", job.Queue, trace.SpanKindConsumer,
		attribute.String("messaging.message.id", job.ID),
		attribute.String("kontiki.job.name", job.Name),
		attribute.Int("kontiki.job.attempt", job.Attempt))
	defer span.End()
	return record(span, next(ctx))
}

func aroundStep(ctx context.Context, _ *kontiki.Delivery, name string, next func(context.Context) error) error {
	ctx, span := otel.Tracer("kontiki").Start(ctx, "step "+name,
		trace.WithAttributes(attribute.String("kontiki.step.name", name)))
	defer span.End()
	return record(span, next(ctx))
}

func start(
	ctx context.Context, operation, queue string, kind trace.SpanKind, own ...attribute.KeyValue,
) (context.Context, trace.Span) {
	return otel.Tracer("kontiki").Start(ctx, operation+" "+queue, trace.WithSpanKind(kind), trace.WithAttributes(own...),
		trace.WithAttributes(
			attribute.String("messaging.system.name", "kontiki"),
			attribute.String("messaging.destination.name", queue),
			attribute.String("messaging.operation.name", operation),
			attribute.String("messaging.operation.type", operation)))
}

// record counts neither a snooze nor a wait as an error.
func record(span trace.Span, err error) error {
	if kontiki.IsFailure(err) {
		span.SetStatus(codes.Error, err.Error())
		span.SetAttributes(attribute.String("error.type", fmt.Sprintf("%T", err)))
		span.RecordError(err)
	}
	return err
}
