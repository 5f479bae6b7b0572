"""Turns data, results and progress into JSON, and back."""
import json
import re
from collections.abc import Callable, Mapping
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Any
from uuid import UUID

COMPACT = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
TYPES: dict[str, tuple[type, Callable[[Any], object], Callable[[Any], object]]] = {
    "$uuid": (UUID, str, UUID),
    "$decimal": (Decimal, str, Decimal),
    "$datetime": (datetime, datetime.isoformat, datetime.fromisoformat),  # before date, its base class
    "$date": (date, date.isoformat, date.fromisoformat),
    "$time": (time, time.isoformat, time.fromisoformat),
    "$timedelta": (timedelta, timedelta.total_seconds, lambda seconds: timedelta(seconds=seconds)),
}
ESCAPE = "$dict"
# The end of a key that may have been a number, a bool or None. Searching for it is quicker than a visit of all keys.
CONVERTED_KEY = re.compile(r'":(?:(?<=[0-9]":)|(?<="true":)|(?<="false":)|(?<="null":))')


class Encoder:
    """Carries UUID, Decimal, datetime, date, time and timedelta through JSON, in the form `{"$uuid": "..."}`.

    For another type, override both methods, and call `super()` for all other values. They also get each nested value.
    """

    def encode(self, value: Any) -> Any:
        if isinstance(value, (list, tuple)):
            return [self.encode(one) for one in value]
        if isinstance(value, Mapping):
            fields = {name: self.encode(one) for name, one in value.items()}
            return fields if _tag_of(value) is None else {ESCAPE: fields}
        for tag, (kind, write, _) in TYPES.items():
            if isinstance(value, kind):
                return {tag: write(value)}
        return value

    def decode(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self.decode(one) for one in value]
        if not isinstance(value, dict):
            return value
        tag = _tag_of(value)
        if tag in TYPES:
            return TYPES[tag][2](value[tag])
        return {name: self.decode(one) for name, one in (value[tag] if tag == ESCAPE else value).items()}


class Plain(Encoder):
    """The default, for JSON's own types."""

    def encode(self, value: Any) -> Any:
        return value

    def decode(self, value: Any) -> Any:
        return value


def json_of(encoded: object) -> str:
    text = COMPACT.encode(encoded)
    if CONVERTED_KEY.search(text):
        _check_keys(encoded)
    # Half of a surrogate pair, as in a file's name, stays intact as an escape of JSON.
    return text if text.isascii() else text.encode(errors="backslashreplace").decode()


def bounded_json(what: str, encoded: object, bytes_max: int) -> str:
    text = json_of(encoded)
    if (size := len(text.encode())) > bytes_max:
        raise ValueError(f"{what} may have {bytes_max} bytes as JSON, and this value has {size}.")
    return text


def value_in(text: str | None, encoder: Encoder) -> Any:
    """Text that is not JSON stays as it is."""
    try:
        value = json.loads(text or "", parse_constant=int)  # int refuses NaN and Infinity
    except (ValueError, RecursionError):
        return text
    return encoder.decode(value)


def _check_keys(encoded: object) -> None:
    pending = [encoded]
    for value in pending:
        if isinstance(value, dict):
            for key in value:
                if not isinstance(key, str):
                    raise TypeError(f"The key {key!r} would arrive as a string, because JSON has no other keys. "
                                    "Convert the keys with str(), or send a list of pairs.")
            pending += value.values()
        elif isinstance(value, (list, tuple)):
            pending += value


def _tag_of(fields: Mapping[Any, Any]) -> str | None:
    name = next(iter(fields)) if len(fields) == 1 else None
    return name if isinstance(name, str) and name.startswith("$") else None
