"""The exceptions of steps, and what they mean for a job's verdict."""
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from .._errors import BAD_REQUEST, KontikiError, LockLost, WaitTimeout

NOT_HOLDER = 40904
STEP_DIFFERS = 40905
SIGNAL_REFUSED = 40906
STEPS_LOST = 40907
STEP_TOO_LARGE = 41302


class Suspended(BaseException):
    """It unwinds a handler whose job waits, or whose worker stops. The job comes again, and this costs no try.

    It is no failure, so `except Exception` does not catch it. A handler that catches it runs no further step.
    """


class StepRefused(KontikiError):
    """A step is wrong in a way that no further try can mend. Unless the handler catches it, the job is rejected."""


@dataclass(frozen=True)
class ChildOutcome:
    """The end of one child of a call."""

    index: int
    """The child's place in the call, from 0 on."""
    queue: str
    cause: str | None
    """None if it is accepted. Else `rejected`, `tries`, `expired`, `cancelled`, `purged`, `lost`, `timeout` or
    `result`."""
    error: str | None
    result: Any


class ChildFailed(KontikiError):
    """All children of a call have ended, and some were not accepted. Unless it is caught, the job is rejected."""

    step: str
    """The name of the call."""
    children: Sequence[ChildOutcome]
    """All children, in the order of the call."""

    def __init__(self, message: str, step: str = "", children: Sequence[ChildOutcome] = ()) -> None:
        super().__init__(message)
        self.step = step
        self.children = children

    @property
    def failed(self) -> list[ChildOutcome]:
        """The children that were not accepted."""
        return [child for child in self.children if child.cause is not None]


def refusal(message: str, code: int = BAD_REQUEST) -> StepRefused:
    return StepRefused(message, code // 100, code)


def is_refusal(error: KontikiError) -> bool:
    return error.status in (400, 413) or error.code == STEP_DIFFERS


def in_step_terms(error: KontikiError) -> KontikiError:
    """Gives a broker's answer its class."""
    if error.code in (NOT_HOLDER, STEPS_LOST):
        return LockLost(str(error), error.status, error.code)
    return StepRefused(str(error), error.status, error.code) if is_refusal(error) else error


def step_of(error: BaseException) -> dict[str, str] | None:
    """Names the wait or the call that has raised this error."""
    if isinstance(error, ChildFailed):
        return {"kind": "call", "name": error.step} if error.step else None
    return {"kind": "signal", "name": error.step} if isinstance(error, WaitTimeout) and error.step else None


def is_lasting(error: BaseException | None) -> bool:
    """Each further try would raise it again."""
    return isinstance(error, StepRefused) or (error is not None and step_of(error) is not None)


def with_causes(error: BaseException) -> Iterator[BaseException]:
    """It leaves out `__context__`, which every error of a fallback has."""
    found, seen = [error], {id(error)}
    for one in found:
        yield one
        for cause in (*(one.exceptions if isinstance(one, BaseExceptionGroup) else ()), one.__cause__):
            if cause is not None and id(cause) not in seen:
                seen.add(id(cause))
                found.append(cause)
