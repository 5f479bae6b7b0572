"""Spans for adds, runs and steps: `Client(urls, hooks=[Tracing()])`. It needs `opentelemetry-api`."""
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from opentelemetry import context, propagate, trace

from . import Adding, Hook, Job, Snooze, Suspended, __version__
from ._job import ungrouped

__all__ = ["Tracing"]

_tracer = trace.get_tracer("kontiki", __version__)


class Tracing(Hook):
    """A job's span continues the trace that has added it. It uses the global tracer provider and propagator."""

    @contextmanager
    def around_add(self, queue: str, jobs: Sequence[Adding]) -> Iterator[None]:
        facts = {"kontiki.job.name": jobs[0].name} if len(jobs) == 1 else {"messaging.batch.message_count": len(jobs)}
        with _span("send", trace.SpanKind.PRODUCER, queue, facts):
            for job in jobs:
                if "traceparent" not in job.headers:
                    propagate.inject(job.headers)
            yield

    @contextmanager
    def around_run(self, job: Job[Any]) -> Iterator[None]:
        facts = {"messaging.message.id": job.id, "kontiki.job.attempt": job.attempt}
        if job.name is not None:
            facts["kontiki.job.name"] = job.name
        token = context.attach(propagate.extract(job.headers, context.Context()))
        try:
            with _span("process", trace.SpanKind.CONSUMER, job.queue, facts):
                yield
        finally:
            context.detach(token)

    def around_step(self, job: Job[Any], name: str) -> AbstractContextManager[object]:
        return _recorded(f"step {name}", trace.SpanKind.INTERNAL, {"kontiki.step.name": name})

    def flush(self) -> None:
        if flush := getattr(trace.get_tracer_provider(), "force_flush", None):  # only the SDK has it
            flush()


def _span(operation: str, kind: trace.SpanKind, queue: str, facts: Any) -> AbstractContextManager[None]:
    attributes = {"messaging.system.name": "kontiki", "messaging.destination.name": queue,
                  "messaging.operation.name": operation, "messaging.operation.type": operation, **facts}
    return _recorded(f"{operation} {queue}", kind, attributes)


@contextmanager
def _recorded(name: str, kind: trace.SpanKind, attributes: Any) -> Iterator[None]:
    with _tracer.start_as_current_span(name, kind=kind, attributes=attributes,
                                       record_exception=False, set_status_on_exception=False) as span:
        try:
            yield
        except BaseException as error:
            if not isinstance(ungrouped(error), (Snooze, Suspended)):
                span.set_status(trace.StatusCode.ERROR)
                span.set_attribute("error.type", type(error).__name__)
                span.record_exception(error)
            raise
