"""Matches the children of a replayed call with the saved ones, by the broker's rule."""
import json
import re
import time
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from ._steps.errors import STEP_DIFFERS, refusal

# These say what it means if a field has only new values: other members, perhaps other members, or nothing.
PLAIN, MAY_BE_RANDOM, INCIDENTAL = range(3)
PRESENT_SECONDS = 2 * 86_400
RANDOM_NUMBER_MIN = 10**9
RANDOM_TEXT_MIN = 8
MEMBERS_MAX = 32

Contents = dict[str, tuple[str, int]]


def contents_of(job: dict[str, Any]) -> Contents:
    """Gives the value and the kind of each field, by its path."""
    given_id = {} if job["id"] == job["token"] else {"id": job["id"]}
    fields = dict(_fields("", {"value": json.loads(job["value"]), "key": job.get("key"), **given_id}))
    incidental = {f"headers {name}": value for name, value in job.get("headers", {}).items()}
    return fields | {"queue": (job["queue"], PLAIN)} | {path: (value, INCIDENTAL) for path, value in incidental.items()}


def saved_numbers(name: str, saved: list[Contents], asked: list[Contents]) -> list[int]:
    """Gives the number of the saved child for each asked one."""
    def refuse(problem: str) -> Exception:
        return refusal(f"The call '{name}' {problem}: make the list of children in a step, so that each delivery gets "
                       "the same.", STEP_DIFFERS)
    if len(saved) != len(asked):
        raise refuse("had another number of children before")
    lasting, renewed = _divided_paths(saved, asked)
    numbers, variants = defaultdict(list), defaultdict(set)
    for side, children in enumerate((saved, asked)):
        for child in children:
            variants[side, _values(child, lasting)].add(_values(child, renewed))
    for number, child in reversed(list(enumerate(saved))):
        numbers[_values(child, lasting)].append(number)
    found = [left.pop() for child in asked if (left := numbers[_values(child, lasting)])]
    if len(found) != len(asked):
        raise refuse("had other children before")
    if any(len(values) > 1 for values in variants.values()):
        raise refuse("has children that differ only in values that have changed, so their results cannot be told apart")
    return found


def _divided_paths(saved: list[Contents], asked: list[Contents]) -> tuple[list[str], list[str]]:
    """Gives the fields that must stay the same, and those whose new values may be random."""
    columns: dict[str, tuple[list[tuple[str, int]], ...]] = defaultdict(lambda: ([], []))
    for side, children in enumerate((saved, asked)):
        for child in children:
            for path, field in child.items():
                columns[path][side].append(field)
    lasting, renewed = [], []
    for path, (before, now) in columns.items():
        varying = [field for side in (before, now) if len(side) < len(saved) or len(set(side)) > 1 for field in side]
        kind = min((kind for _, kind in varying), default=INCIDENTAL)
        is_new = set(before).isdisjoint(now) and (len(before) == len(now) or {len(before), len(now)} == {0, len(saved)})
        if not is_new or path == "queue" or (kind == PLAIN and before and now):
            lasting.append(path)
        elif kind != INCIDENTAL:
            renewed.append(path)
    return lasting, renewed


def _values(child: Contents, paths: list[str]) -> tuple[object, ...]:
    return tuple(map(child.get, paths))


def _fields(path: str, value: Any, least: int = PLAIN) -> Iterator[tuple[str, tuple[str, int]]]:
    if value and isinstance(value, (dict, list)):
        least = MAY_BE_RANDOM if len(value) > MEMBERS_MAX else least
        for name, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _fields(f"{path} {name!r}", member, least)
    else:
        yield path, (json.dumps(value), max(least, _kind_of(value)))


def _kind_of(value: object) -> int:
    if isinstance(value, str):
        if day := re.match(r"(\d{4}-\d\d-\d\d).\d\d:\d\d:\d\d", value):
            days = {time.strftime("%F", time.gmtime(time.time() + shift * 86_400)) for shift in (-1, 0, 1)}
            return INCIDENTAL if day[1] in days else MAY_BE_RANDOM
        return PLAIN if len(value.encode()) < RANDOM_TEXT_MIN else MAY_BE_RANDOM
    if value is None or (isinstance(value, int) and abs(value) < RANDOM_NUMBER_MIN):
        return PLAIN
    is_now = isinstance(value, (int, float)) and any(
        abs(value - round(time.time()) * unit) < PRESENT_SECONDS * unit for unit in (1, 10**3, 10**6, 10**9))
    return INCIDENTAL if is_now else MAY_BE_RANDOM
