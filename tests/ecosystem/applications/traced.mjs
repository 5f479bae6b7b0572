// Adds a job for Python within a request, and runs Python's answer. It prints its spans: traced.mjs URL
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { Client, Snooze, Worker } from "kontiki";
import { tracing } from "kontiki/otel";

function onEnd(span) {
    const { traceId, spanId } = span.spanContext();
    const { name, kind, status, attributes, parentSpanContext } = span;
    const ids = { trace: traceId, id: spanId, parent: parentSpanContext?.spanId };
    console.log(
        JSON.stringify({ name, kind: SpanKind[kind], status: SpanStatusCode[status.code], attributes, ...ids }),
    );
}

new NodeTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }).register();
const tracer = trace.getTracer("application");
const client = new Client(process.argv[2], { hooks: [tracing()] });
const withTenant = propagation.setBaggage(context.active(), propagation.createBaggage({ tenant: { value: "acme" } }));
await tracer.startActiveSpan("request", {}, withTenant, async (span) => {
    await client.queue("python").add("question");
    span.end();
});

const errors = [new Snooze(0), new RangeError("once")];
const worker = new Worker(client, "node");
worker.handle("answer", () => {
    if (errors.length > 0) throw errors.shift();
    tracer.startSpan(`query of ${propagation.getActiveBaggage().getEntry("tenant").value}`).end();
    worker.stop();
});
await worker.run();
