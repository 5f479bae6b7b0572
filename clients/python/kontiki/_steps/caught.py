"""The errors of steps that a handler has caught. Later deliveries get them again, so a fallback stays chosen."""
import asyncio
import json
import math
import re
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from types import SimpleNamespace
from typing import Any

from .._encoder import json_of
from .burst import FailedStep
from .errors import with_causes

TEXT_MAX = 1000
MEMBERS_MAX = 32
GROUP_CLASSES_MAX = 8
DEPTH_MAX = 3
FIELDS_MAX = 8000  # characters of JSON
OBJECT = "__object__"
# The errors of HTTP clients hold their requests. Everyone who may read the queue can see a saved error.
SECRET_NAME = re.compile("authorization|^auth$|token|secret|passw|cookie|credential|api.?key", re.I)
SECRET_TEXT = re.compile(r'(token|secret|passw|api.?key)\w{0,8}(=|" ?:)|://[^/@]{1,200}@', re.I)


@dataclass(frozen=True)
class _Raised:
    """A step's function has raised this error, or was cancelled."""

    error: Exception | asyncio.CancelledError
    thread: int = 0
    task: asyncio.Task[Any] | None = None

    @property
    def counts(self) -> bool:
        """A cancellation counts once a timeout has taken it back, so that its task goes on."""
        return isinstance(self.error, Exception) or (self.task is not None and not self.task.cancelling())

    @property
    def has_ended_its_task(self) -> bool:
        task = self.task
        end = task.exception() if task is not None and task.done() and not task.cancelled() else None
        return end is not None and self.is_behind(end)

    def is_behind(self, error: BaseException) -> bool:
        return any(cause is self.error for cause in with_causes(error))


class CaughtErrors:
    """An error is saved only when the handler goes on behind it. Threads may share this."""

    def __init__(self) -> None:
        self._unsaved: dict[str, _Raised] = {}
        self._saved: dict[str, _Raised] = {}  # in the order of the errors
        self._saving = threading.Lock()

    def __bool__(self) -> bool:
        return bool(self._unsaved)

    def note(self, name: str, error: Exception | asyncio.CancelledError) -> None:
        task = None
        with suppress(RuntimeError):  # this thread has no event loop
            task = asyncio.current_task()
        self._unsaved[name] = _Raised(error, threading.get_ident(), task)

    def replay(self, name: str, text: str) -> Exception:
        error = _restored(json.loads(text))
        self._saved[name] = _Raised(error)
        return error

    def seen(self, may_have_seen: Callable[[BaseException, int], bool]) -> list[str]:
        return [name for name, one in self._unsaved.copy().items()
                if one.counts and may_have_seen(one.error, one.thread)]

    def save(self, names: list[str], send: Callable[[str, str], object]) -> None:
        """It blocks until the broker has them, also if another thread sends them."""
        with self._saving:
            for name in filter(self._unsaved.__contains__, names):
                raised = self._saved[name] = self._unsaved[name]
                error = raised.error if isinstance(raised.error, Exception) else TimeoutError()
                send(name, json_of(_described(error)))
                del self._unsaved[name]

    def behind(self, error: BaseException) -> list[FailedStep]:
        """These saved errors have ended the delivery after all, so the next one runs their steps again.

        `gather` raises only the first error of its tasks. Nobody has handled the later ones, so they count too.
        """
        names: list[str] = []
        for name, one in self._saved.copy().items():
            if one.is_behind(error) or (names and one.has_ended_its_task):
                names.append(name)
        return [{"kind": "step", "name": name} for name in names]


def _message_of(error: Exception) -> str | None:
    try:
        return str(error)[:TEXT_MAX]
    except Exception:
        return None


def _described(error: Exception) -> dict[str, object]:
    if (message := _message_of(error)) is None:
        message = type(error).__name__
    if isinstance(error, ExceptionGroup):
        leaves = {type(one): one for one in _leaves_of(error)}
        return {"type": type(error).__name__, "message": error.message[:TEXT_MAX],
                "group": list(map(_described, list(leaves.values())[:GROUP_CLASSES_MAX]))}
    members = vars(error) | {"args": error.args}
    if isinstance(error, OSError):
        members |= {name: value for name in ("errno", "strerror", "filename") if (value := getattr(error, name))}
    fields, room = {}, FIELDS_MAX
    for name, value in members.items():
        copy = _copy(value, DEPTH_MAX, name)
        if (size := len(name) + len(json.dumps(copy))) <= room:
            fields[name], room = copy, room - size
    return {"type": type(error).__name__, "message": message, "classes": list(map(_name_of, type(error).__mro__[:-2])),
            "fields": fields}


def _leaves_of(error: Exception) -> list[Exception]:
    if not isinstance(error, ExceptionGroup):
        return [error]
    return [leaf for one in error.exceptions for leaf in _leaves_of(one)]


def _copy(value: object, depth: int, field: str = "") -> object:
    """Keeps the part of a value that JSON can hold, apart from secrets. Of an object it keeps the public attributes."""
    if isinstance(value, str):
        text = value[:TEXT_MAX]
        return "[hidden]" if SECRET_NAME.search(field) or SECRET_TEXT.search(text) else text
    if isinstance(value, int) or (isinstance(value, float) and math.isfinite(value)):
        return value
    if depth == 0 or callable(value):
        return None
    if isinstance(value, (list, tuple)):
        return [_copy(one, depth - 1, field) for one in value[:MEMBERS_MAX]]
    if isinstance(value, dict):
        return {str(name): _copy(one, depth - 1, str(name)) for name, one in list(value.items())[:MEMBERS_MAX]}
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
    if "group" in described:
        return ExceptionGroup(described["message"], list(map(_restored, described["group"])))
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
