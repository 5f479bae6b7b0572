"""The way from a handler's steps to a broker."""
import logging
from typing import TYPE_CHECKING, Any, Protocol

from .._errors import Unavailable
from .._time import clock
from .._transport import ATTEMPT_SECONDS_MAX, ENCODER, SLOW_LINK_BYTES_PER_SECOND, Request, Transport

if TYPE_CHECKING:
    from .._engine.stop import Stop
    from .._job import Job

ATTEMPT_SECONDS_FIRST = 2.0
NOTICE_SECONDS = 10


class Link(Protocol):
    """A worker, a child process and a FakeClient each have their own kind. Threads may share it."""

    def send(self, job: "Job[Any]", route: str, body: dict[str, Any]) -> Any:
        """Sends the body to `steps` or `call` under the job's lock, and returns the answer. It blocks."""

    def is_stopping(self) -> bool:
        """True once the worker starts no further job."""

    def prefix(self) -> str:
        """The cluster's names of the worker's queues begin with it."""


class BrokerLink:
    """It repeats a request until the job is aborted, because the worker renews the lock meanwhile."""

    def __init__(self, transport: Transport) -> None:
        self.stop: "Stop | None" = None
        self._transport = transport

    def is_stopping(self) -> bool:
        return self.stop is not None and self.stop.has_begun

    def prefix(self) -> str:
        return self._transport.prefix

    def send(self, job: "Job[Any]", route: str, body: dict[str, Any]) -> Any:
        encoded = ENCODER.encode({"receipt": job._hold.message["receipt"], **body}).encode()
        request = Request("POST", f"/queues/{self.prefix()}{job.queue}/{route}", encoded)
        backoff, timeout, notice_at = self._transport.new_backoff(), ATTEMPT_SECONDS_FIRST, clock() + NOTICE_SECONDS
        while True:
            fields, error = self._transport.attempt(request, timeout + len(encoded) / SLOW_LINK_BYTES_PER_SECOND)
            if error is None:
                return fields
            if not isinstance(error, Unavailable):
                raise error
            if clock() >= notice_at:
                notice_at = clock() + ATTEMPT_SECONDS_MAX
                logging.getLogger("kontiki").warning("A step of the job %r waits for a broker. %s", job.id, error)
            if job.aborted.wait(backoff.after(error)):
                raise job.abort_reason or error
            timeout = min(2 * timeout, ATTEMPT_SECONDS_MAX)
