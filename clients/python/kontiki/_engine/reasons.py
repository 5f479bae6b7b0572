"""Turns an exception into the reason of a failure: one line with all causes, and then the trace."""
import traceback
from collections.abc import Iterator
from itertools import islice

from .._job import Reject, Retry

CAUSES_MAX = 8  # which also ends a cycle


def reason_of(error: BaseException) -> str:
    if isinstance(error, (Reject, Retry)) and _cause_of(error) is None:
        return error.reason if isinstance(error, Reject) else "The handler asked for a retry."
    line = ""
    for separator, one in islice(_with_causes(error, ""), CAUSES_MAX):
        if not isinstance(one, Retry) and (message := summary_of(one)) not in line:
            line += separator + message if line else message
    return f"{line or type(error).__name__}\n{trace_of(error)}"


def trace_of(error: BaseException) -> str:
    return "".join(traceback.format_exception(error))


def summary_of(error: BaseException) -> str:
    kind = type(error).__name__
    try:
        message = str(error).strip().partition("\n")[0]
    except Exception:  # the trace says that __str__ has failed
        return kind
    if message and isinstance(error, (KeyError, SystemExit)):  # their message is only a key or a code
        message += f" ({kind})"
    return message or kind


def _cause_of(error: BaseException) -> BaseException | None:
    return error.__cause__ if error.__suppress_context__ else error.__context__


def _with_causes(error: BaseException, separator: str) -> Iterator[tuple[str, BaseException]]:
    yield separator, error
    if isinstance(error, BaseExceptionGroup):
        for place, member in enumerate(error.exceptions):
            yield from _with_causes(member, "; " if place else ": ")
    if (cause := _cause_of(error)) is not None:
        yield from _with_causes(cause, ": ")
