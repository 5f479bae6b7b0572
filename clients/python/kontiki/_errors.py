"""The errors of calls and workers, and the broker's codes that the library tells apart."""
from typing import Any


BAD_REQUEST = 40001
NO_QUEUE = 40401
NO_GROUP = 40405
NOT_FOUND = 40406
CONFLICT = 40903
WRONG_METHOD = 40501
OLD_BROKER = 41201


class KontikiError(Exception):
    """A call has failed."""

    status: int | None
    """The HTTP status, if a broker has answered."""
    code: int | None
    """The API's `error_code`. Its first three digits are the status."""

    def __init__(self, message: str, status: int | None = None, code: int | None = None) -> None:
        super().__init__(message)
        self.status = status
        self.code = code


class Unavailable(KontikiError):
    """No broker has served the call in time."""

    may_have_effect: bool = True
    """False if no request was sent. Otherwise a change may have taken effect all the same."""
    retry_after: float | None = None
    """The seconds of the last answer's header `Retry-After`."""


class WaitTimeout(KontikiError):
    """The timeout of `Queue.wait` or `Job.wait_for` is over. After the first, the awaited job stays in its queue."""

    step: str | None = None
    """The name in `Job.wait_for`."""


class JobFailed(KontikiError):
    """The job of `Queue.wait` has ended without being accepted."""

    outcome: str
    """`dead`, `cancelled`, `dropped` or `redriven-or-dropped`."""
    reason: str | None
    """The job's last error."""

    def __init__(self, message: str, outcome: str = "dead", reason: str | None = None) -> None:
        super().__init__(message)
        self.outcome = outcome
        self.reason = reason


class Aborted(BaseException):
    """The worker has aborted a handler. The job is not accepted. Only some subclasses are also an `Exception`."""

    status: int | None = None
    code: int | None = None

    def __init__(self, message: object = "", status: int | None = None, code: int | None = None) -> None:
        super().__init__(message)
        self.status = status
        self.code = code


class CallAborted(KontikiError, Aborted):
    """A wait or a handler was aborted for a reason that has no class of its own."""


class HandlerTimeout(KontikiError, Aborted):
    """The handler has exceeded its timeout. The try has failed."""


class GraceEnded(Aborted):
    """The handler has not ended within the grace of a stop. The job is given back.

    It is no failure of the job, so `except Exception` does not catch it.
    """


class LockLost(KontikiError, Aborted):
    """The job was cancelled, or its lock has ended."""


class HandlerCrashed(KontikiError):
    """A child process has ended during its job. The try has failed."""


class HandlerStuck(KontikiError):
    """A handler runs on after its abort, and keeps its slot."""


class WorkerStuck(KontikiError):
    """All slots have stuck handlers. Only a new process can free them."""


class UnknownName(KontikiError):
    """The worker has no handler for a job."""


def error_in(problem: dict[str, Any]) -> KontikiError:
    """Converts an error in the API's form."""
    code = problem["error_code"]
    kind = Unavailable if code // 100 in (408, 429, 502, 503, 504) else KontikiError
    return kind(problem["message"], code // 100, code)


def foreign_error(message: str, status: int) -> KontikiError:
    """For an answer that is not the API's, such as a proxy's. A repeat may pass, unless the request is at fault."""
    return (KontikiError if status in (400, 413, 414, 431) else Unavailable)(message, status)


def with_sentence(error: Exception, sentence: str) -> str:
    """The error's message may lack its full stop."""
    return f"{str(error).removesuffix('.')}. {sentence}"


def is_final(error: KontikiError) -> bool:
    """True if a worker gains nothing by repeating the request. Only a broker's answer has a code."""
    return error.code is not None and error.status in (400, 401, 403, 404, 405, 409, 412)


def is_forbidden(error: KontikiError) -> bool:
    return error.status == 403 and is_final(error)
