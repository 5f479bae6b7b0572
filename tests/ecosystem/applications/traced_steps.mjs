// The child of traced_steps.py, which calls Python again. It prints its spans: traced_steps.mjs URL
import { SpanStatusCode } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { Client, Worker } from "kontiki";
import { tracing } from "kontiki/otel";

function onEnd(span) {
    const { traceId, spanId } = span.spanContext();
    const ids = { trace: traceId, id: spanId, parent: span.parentSpanContext?.spanId };
    console.log(JSON.stringify({ name: span.name, status: SpanStatusCode[span.status.code], ...ids }));
}

new NodeTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }).register();
const worker = new Worker(new Client(process.argv[2], { hooks: [tracing()] }), "node");
worker.handle("middle", async (job) => {
    await job.step("convert", () => 2);
    await job.call("leaf", "python", "leaf");
    worker.stop();
});
await worker.run();
