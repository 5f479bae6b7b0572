"""Answers one job of Node with another. It prints its spans: traced.py URL"""
import json
import sys

import kontiki
from kontiki.otel import Tracing
from opentelemetry import trace
from opentelemetry.sdk.trace import SpanProcessor, TracerProvider


class Printer(SpanProcessor):
    def on_end(self, span):
        print(json.dumps({"name": span.name, "kind": span.kind.name, "status": span.status.status_code.name,
                          "attributes": dict(span.attributes), "trace": f"{span.context.trace_id:032x}",
                          "id": f"{span.context.span_id:016x}", "parent": f"{span.parent.span_id:016x}"}))


def answer(job):
    client.queue("node").add("answer", None)
    worker.stop()


provider = TracerProvider()
provider.add_span_processor(Printer())
trace.set_tracer_provider(provider)
client = kontiki.Client([sys.argv[1]], hooks=[Tracing()])
worker = kontiki.Worker(client, ["python"])
worker.handle("question", answer)
worker.run()
