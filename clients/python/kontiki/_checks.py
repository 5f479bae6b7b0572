"""Checks of arguments. Each returns the value that it has checked."""
import math
import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import get_args

from ._time import Duration, Wait
from ._types import PRIORITIES, Priority, When

BATCH_NAME_BYTES_MAX = 256
WAIT_DAYS_MAX = 11_574


def seconds(name: str, value: Duration, *, may_be_zero: bool = True) -> float:
    if isinstance(value, timedelta):
        value = value.total_seconds()
    if not isinstance(value, (int, float)):
        raise TypeError(f"{name} must be a number of seconds or a timedelta, not {value!r}.")
    if not (value >= 0 if may_be_zero else value > 0):
        raise ValueError(f"{name} must be {'at least' if may_be_zero else 'above'} 0 seconds, not {value!r}.")
    return value


def wait(name: str, value: Wait) -> float:
    """A time in the past means now. A datetime without a zone is local time."""
    if isinstance(value, datetime):
        value = value.timestamp() - datetime.now().timestamp()
    elif isinstance(value, timedelta):
        value = value.total_seconds()
    return seconds(name, 0 if isinstance(value, (int, float)) and value < 0 else value)


def wait_of_verdict(value: Wait) -> float:
    if (wait_seconds := wait("wait", value)) > WAIT_DAYS_MAX * 86_400:
        raise ValueError(f"wait must be at most {WAIT_DAYS_MAX} days, not {value!r}.")
    return wait_seconds


def seconds_as_ms(name: str, duration: Duration) -> int:
    if not math.isfinite(value := seconds(name, duration)):
        raise ValueError(f"{name} must be a finite number of seconds.")
    return round(value * 1000)


def text(name: str, value: str) -> str:
    if not isinstance(value, str):
        raise TypeError(f"{name} must be a string, not {type(value).__name__}.")
    if not value:
        raise ValueError(f"{name} must not be empty.")
    return value


def flag(name: str, value: bool) -> bool:
    if not isinstance(value, bool):
        raise TypeError(f"{name} must be True or False, not {value!r}.")
    return value


def count(name: str, value: int, least: int = 1) -> int:
    if not isinstance(value, int) or value < least:
        raise ValueError(f"{name} must be a whole number of at least {least}, not {value!r}.")
    return value


def priority(value: Priority) -> Priority:
    if value not in PRIORITIES:
        raise ValueError(f"priority must be {', '.join(PRIORITIES[:-1])} or {PRIORITIES[-1]}, not {value!r}.")
    return value


def batch_name(name: str, value: str) -> str:
    if not isinstance(value, str):
        raise TypeError(f"{name} must be a string, not {type(value).__name__}.")
    if re.search(r"[\ud800-\udfff]", value) or not 1 <= len(value.encode()) <= BATCH_NAME_BYTES_MAX:
        raise ValueError(f"{name} must have 1 to {BATCH_NAME_BYTES_MAX} bytes of UTF-8, unlike {value[:300]!r}.")
    return value


def batch_fields(batch: str | None, after: str | None, when: When | None, has_delay: bool) -> dict[str, str]:
    """Returns those that are given. A broker refuses the same, but only after the earlier requests of a call."""
    names = {"batch": batch, "after": after}
    fields = {field: batch_name(field, name) for field, name in names.items() if name is not None}
    if when is not None:
        if when not in get_args(When):
            raise ValueError(f"when must be accepted, failed or ended, not {when!r}.")
        if after is None:
            raise ValueError("when needs after, which names the batch to follow.")
        fields["when"] = when
    if after is not None and after == batch:
        raise ValueError("after and batch name the same batch, so the job would wait for itself.")
    if after is not None and has_delay:
        raise ValueError("A job with after cannot have a delay. Let it raise Snooze, or let it add a delayed job.")
    if batch is not None and when == "failed":
        raise ValueError('A job with when="failed" cannot have batch, because it is cancelled if no member fails.')
    return fields


def headers(given: Mapping[str, str]) -> dict[str, str]:
    if not isinstance(given, Mapping) or not all(isinstance(value, str) for value in given.values()):
        raise TypeError("headers must be a dictionary of strings.")
    for name in given:
        if is_reserved_header(text("The name of a header", name)):
            raise ValueError(f"The header {name!r} is reserved, like ttl, x-opt-*, kafka_* and __*.")
    return dict(given)


def is_reserved_header(name: str) -> bool:
    return name.startswith(("x-opt-", "__", "kafka_")) or name == "ttl"


def prefix(value: str) -> str:
    if not isinstance(value, str) or not re.fullmatch(r"[A-Za-z0-9._-]*", value):
        raise ValueError(f"prefix must be a string of letters, digits, '.', '_' and '-', unlike {value!r}.")
    return value


def queue_name(name: str, kind: str = "queue") -> str:
    if not re.fullmatch(r"[A-Za-z0-9._-]+", text(f"The name of a {kind}", name)):
        raise ValueError(f"{name!r} is not the name of a {kind}. Use letters, digits, '.', '_' and '-'.")
    return name
