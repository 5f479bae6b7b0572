"""The errors of steps that a handler has caught. Later deliveries get them again, so a fallback stays chosen."""
import json
import math
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import cache
from types import SimpleNamespace
from typing import Any

from .._encoder import json_of
from .burst import FailedStep
from .errors import with_causes

TEXT_MAX = 1000
MEMBERS_MAX = 32
DEPTH_MAX = 3
FIELDS_MAX = 8000  # characters of JSON
OBJECT = "__object__"


class CaughtErrors:
    """An error is saved only when the handler goes on behind it. Threads may share this."""

    def __init__(self) -> None:
        self._unsaved: dict[str, tuple[Exception, int]] = {}
        self._saved: dict[str, Exception] = {}
        self._saving = threading.Lock()

    def __bool__(self) -> bool:
        return bool(self._unsaved)

    def note(self, name: str, error: Exception) -> None:
        self._unsaved[name] = error, threading.get_ident()

    def replay(self, name: str, text: str) -> Exception:
        self._saved[name] = _restored(json.loads(text))
        return self._saved[name]

    def seen(self, may_have_seen: Callable[[BaseException, int], bool]) -> list[str]:
        return [name for name, raised in self._unsaved.copy().items() if may_have_seen(*raised)]

    def save(self, names: list[str], send: Callable[[str, str], object]) -> None:
        """It blocks until the broker has them, also if another thread sends them."""
        with self._saving:
            for name in filter(self._unsaved.__contains__, names):
                error = self._saved[name] = self._unsaved[name][0]
                send(name, json_of(_described(error)))
                del self._unsaved[name]

    def behind(self, error: BaseException) -> list[FailedStep]:
        """These saved errors have ended the delivery after all, so the next one runs their steps again."""
        causes = set(map(id, with_causes(error)))
        return [{"kind": "step", "name": name} for name, own in self._saved.copy().items() if id(own) in causes]


def _message_of(error: Exception) -> str | None:
    try:
        return str(error)[:TEXT_MAX]
    except Exception:
        return None


def _described(error: Exception) -> dict[str, object]:
    if (message := _message_of(error)) is None:
        message = type(error).__name__
    members = vars(error) | {"args": error.args}
    if isinstance(error, OSError):
        members |= {name: value for name in ("errno", "strerror", "filename") if (value := getattr(error, name))}
    fields, room = {}, FIELDS_MAX
    for name, value in members.items():
        copy = _copy(value, DEPTH_MAX)
        if (size := len(name) + len(json.dumps(copy))) <= room:
            fields[name], room = copy, room - size
    return {"type": type(error).__name__, "message": message, "classes": list(map(_name_of, type(error).__mro__[:-2])),
            "fields": fields}


def _copy(value: object, depth: int) -> object:
    """Keeps the part of a value that JSON can hold. Of another object, it keeps the public attributes."""
    if isinstance(value, str):
        return value[:TEXT_MAX]
    if isinstance(value, int) or (isinstance(value, float) and math.isfinite(value)):
        return value
    if depth == 0 or callable(value):
        return None
    if isinstance(value, (list, tuple)):
        return [_copy(one, depth - 1) for one in value[:MEMBERS_MAX]]
    if isinstance(value, dict):
        return {str(name): _copy(one, depth - 1) for name, one in list(value.items())[:MEMBERS_MAX]}
    members = {name: one for name, one in getattr(value, "__dict__", {}).items() if not name.startswith("_")}
    return {OBJECT: _copy(members, depth)} if members else None


def _from_copy(value: Any) -> Any:
    if isinstance(value, list):
        return list(map(_from_copy, value))
    if not isinstance(value, dict):
        return value
    members = {name: _from_copy(one) for name, one in value.items()}
    return SimpleNamespace(members[OBJECT]) if OBJECT in members else members


def _restored(described: dict[str, Any]) -> Exception:
    """It imports nothing and calls no `__init__`. The error gets the nearest of its classes that this process has."""
    known = {_name_of(one): one for one in _with_subclasses(Exception) if not issubclass(one, _SavedMessage)}
    fields, message = _from_copy(described.get("fields", {})), described.get("message")
    fields["args"] = fields.get("args", [message])
    for name in described.get("classes", ()):
        with suppress(KeyError, TypeError):
            error = known[name].__new__(known[name])
            break
    else:
        error = Exception()
    _fill(error, fields)
    if isinstance(message, str) and _message_of(error) != message:
        with suppress(Exception):  # a class may refuse subclasses
            kind: Any = type(error)
            error = _fill(kind.__new__(_with_saved_message(kind)), fields | {"_saved_message": message})
    return error


def _fill(error: Exception, fields: dict[str, Any]) -> Exception:
    for name, value in fields.items():
        with suppress(AttributeError, TypeError):
            object.__setattr__(error, name, value)
    return error


class _SavedMessage:
    """For a class that makes its message from objects that the copy lacks."""

    _saved_message = ""

    def __str__(self) -> str:
        return self._saved_message


@cache
def _with_saved_message(kind: type[Exception]) -> type[Exception]:
    names = {"__module__": kind.__module__, "__qualname__": kind.__qualname__}
    return type(kind.__name__, (_SavedMessage, kind), names)


def _with_subclasses(kind: type[Exception]) -> Iterator[type[Exception]]:
    yield kind
    for one in kind.__subclasses__():
        yield from _with_subclasses(one)


def _name_of(kind: type) -> str:
    """A child process knows the main module under another name."""
    return f"{kind.__module__.replace('__mp_main__', '__main__')}.{kind.__qualname__}"
