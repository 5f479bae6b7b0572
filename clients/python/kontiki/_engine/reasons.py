"""Turns an exception into the reason of a failure: one line with its class and causes, and then the trace."""
import json
import traceback
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from .._job import Reject, Retry

CAUSES_MAX = 8  # which also ends a cycle


def reason_of(error: BaseException) -> str:
    if isinstance(error, (Reject, Retry)) and _cause_of(error) is None:
        return error.reason if isinstance(error, Reject) else "The handler asked for a retry."
    return f"{line_of(error)}\n{trace_of(error)}"


def line_of(error: BaseException) -> str:
    """Returns "Class: message: causes | further lines". A Reject has the handler's own words, and so no class."""
    line = details = ""
    for separator, one in islice(_with_causes(error, ""), CAUSES_MAX):
        if isinstance(one, Retry):
            continue
        first, _, further = _message_of(one).partition("\n")
        details = details or _details_in(further)
        if not line:
            kind = type(one).__name__
            line = first if isinstance(one, Reject) or first.startswith(f"{kind}: ") else f"{kind}: {first}"
            line = line if first else kind
        elif (message := summary_of(one)) not in line:
            line += separator + message
    return f"{line} | {details}" if details else line or type(error).__name__


def trace_of(error: BaseException) -> str:
    return "".join(traceback.format_exception(error))


def summary_of(error: BaseException) -> str:
    kind = type(error).__name__
    message = _message_of(error).partition("\n")[0]
    if message and isinstance(error, (KeyError, SystemExit)):  # their message is only a key or a code
        message += f" ({kind})"
    return message or kind


def _message_of(error: BaseException) -> str:
    try:
        message = str(error).strip().replace("\r\n", "\n")
    except Exception:  # the trace says that __str__ has failed
        return ""
    if message.startswith("[\n"):
        # A JSON list of issues, as Zod writes it, becomes one line. Any other list stays as it is.
        with suppress(ValueError, LookupError, TypeError, AttributeError, RecursionError):
            issues = [(".".join(map(str, issue.get("path", []))), issue["message"]) for issue in json.loads(message)]
            return "; ".join(f"{path}: {text}" if path else text for path, text in issues).replace("\n", " ")
    return message


def _details_in(further_lines: str) -> str:
    """Pydantic and SQLAlchemy add the input and a link. PostgreSQL marks a column with a line of its own."""
    telling = []
    for whole in further_lines.splitlines():
        line = whole.partition(" [type=")[0].strip()
        if line.startswith(("[SQL: ", "(Background on this error")):
            break
        if line not in ("", "^") and not line.startswith("For further information"):
            telling.append(line)
    return " ".join(telling)


def _cause_of(error: BaseException) -> BaseException | None:
    return error.__cause__ if error.__suppress_context__ else error.__context__


def _with_causes(error: BaseException, separator: str) -> Iterator[tuple[str, BaseException]]:
    yield separator, error
    if isinstance(error, BaseExceptionGroup):
        for place, member in enumerate(error.exceptions):
            yield from _with_causes(member, "; " if place else ": ")
    if (cause := _cause_of(error)) is not None:
        yield from _with_causes(cause, ": ")
