"""A pipeline in Python with a child in Node. It prints its spans: traced_steps.py URL"""
import json
import sys

import kontiki
from kontiki.otel import Tracing
from opentelemetry import trace
from opentelemetry.sdk.trace import SpanProcessor, TracerProvider


class Printer(SpanProcessor):
    def on_end(self, span):
        print(json.dumps({"name": span.name, "status": span.status.status_code.name,
                          "trace": f"{span.context.trace_id:032x}", "id": f"{span.context.span_id:016x}",
                          "parent": span.parent and f"{span.parent.span_id:016x}"}))


def parent(job):
    job.step("load", lambda: 1)
    job.call("middle", "node", "middle")
    worker.stop()


provider = TracerProvider()
provider.add_span_processor(Printer())
trace.set_tracer_provider(provider)
client = kontiki.Client([sys.argv[1]], hooks=[Tracing()])
client.queue("python").add("parent")
worker = kontiki.Worker(client, ["python"])
worker.handle("parent", parent)
worker.handle("leaf", lambda job: None)
worker.run()
