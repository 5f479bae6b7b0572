"""The application's functions."""
import inspect
from collections.abc import Callable
from typing import Any, NamedTuple

from .._job import Job


class Handler(NamedTuple):
    function: Callable[[Job[Any]], object]
    tries: int | None
    timeout: float

    def is_last_try(self, job: Job[Any]) -> bool:
        return self.tries is not None and job.attempt >= self.tries


class Handlers:
    """The handlers of one worker, by name."""

    def __init__(self) -> None:
        self._by_name: dict[str | None, Handler] = {}

    def __len__(self) -> int:
        return len(self._by_name)

    def add(self, name: str, handler: Handler) -> None:
        if not isinstance(name, str) or not callable(handler.function):
            raise TypeError("handle() takes the name of the jobs, and then a function.")
        if inspect.isgeneratorfunction(handler.function) or inspect.isasyncgenfunction(handler.function):
            raise TypeError(f"The handler of {name!r} is a generator, so a call would not run it. Remove its yield.")
        if name in self._by_name:
            raise ValueError(f"The name {name!r} has a handler already.")
        self._by_name[name] = handler

    def __contains__(self, name: str | None) -> bool:
        return name in self._by_name or "*" in self._by_name

    def __getitem__(self, name: str | None) -> Handler:
        return self._by_name.get(name) or self._by_name["*"]
