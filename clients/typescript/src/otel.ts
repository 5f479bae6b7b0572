// OpenTelemetry: the span of a job continues the trace of its add. It needs the package @opentelemetry/api.
import { context, propagation, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import type { Attributes, Context, Span } from "@opentelemetry/api";

import { firstLineOf } from "./engine/reason.js";
import type { Hook } from "./hooks.js";
import { Snooze, ungrouped } from "./job.js";
import { Suspended } from "./steps/errors.js";

/** Uses the global tracer provider and propagator: `new Client(urls, { hooks: [tracing()] })`. */
export function tracing(): Hook {
    return {
        aroundAdd(queue, jobs, next) {
            const attributes =
                jobs.length === 1
                    ? { "kontiki.job.name": jobs[0]?.name }
                    : { "messaging.batch.message_count": jobs.length };
            return inSpan("send", queue, attributes, context.active(), (active) => {
                for (const { headers } of jobs) if (!headers.traceparent) propagation.inject(active, headers);
                return next();
            });
        },
        aroundRun({ queue, id, name, attempt, headers, signal }, next) {
            const attributes = {
                "messaging.message.id": id,
                "kontiki.job.name": name ?? undefined,
                "kontiki.job.attempt": attempt,
            };
            return inSpan("process", queue, attributes, propagation.extract(ROOT_CONTEXT, headers), async () => {
                await next();
                signal.throwIfAborted(); // an aborted job has not succeeded, even if its handler returns
            });
        },
        aroundStep(_, name, next) {
            const span = trace
                .getTracer("kontiki")
                .startSpan(`step ${name}`, { attributes: { "kontiki.step.name": name } });
            return recorded(span, context.active(), next);
        },
    };
}

function inSpan(
    operation: "send" | "process",
    queue: string,
    own: Attributes,
    parent: Context,
    work: (active: Context) => Promise<unknown>,
): Promise<void> {
    const attributes = {
        "messaging.system.name": "kontiki",
        "messaging.destination.name": queue,
        "messaging.operation.name": operation,
        "messaging.operation.type": operation,
        ...own,
    };
    const kind = operation === "send" ? SpanKind.PRODUCER : SpanKind.CONSUMER;
    const span = trace.getTracer("kontiki").startSpan(`${operation} ${queue}`, { kind, attributes }, parent);
    return recorded(span, parent, work);
}

async function recorded(span: Span, parent: Context, work: (active: Context) => Promise<unknown>): Promise<void> {
    const active = trace.setSpan(parent, span);
    try {
        await context.with(active, () => work(active));
    } catch (error) {
        if (ungrouped(error) instanceof Snooze || error instanceof Suspended) throw error;
        const message = firstLineOf(error);
        span.setStatus({ code: SpanStatusCode.ERROR, message });
        span.setAttribute("error.type", error instanceof Error ? error.constructor.name : "_OTHER");
        span.recordException(error instanceof Error ? error : message);
        throw error;
    } finally {
        span.end();
    }
}
