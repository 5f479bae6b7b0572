"""The OPTIONS of one backend."""
import inspect
from collections.abc import Iterable, Mapping
from dataclasses import fields
from functools import cached_property
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.utils.module_loading import import_string

from .._client import Client
from .._tasks.queues import DAY_MS, Queues, default_urls
from .._tasks.spec import TaskSpec
from .._types import Priority

OF_CLIENT = tuple(inspect.signature(Client).parameters)
OF_TASK = tuple(field.name for field in fields(TaskSpec) if field.name not in ("name", "queue", "priority"))
MODES = "outbox", "on_commit", "immediately"
COMMIT_SECONDS = 3  # the timeout of a relay after a commit, which holds up a request


class Options:
    """Django makes a backend for each thread. They all share this object, and so one client."""

    def __init__(self, alias: str, given: Mapping[str, Any]) -> None:
        self.alias, self.given = alias, given
        self.enqueue: str = given.get("enqueue", "outbox")
        self.database: str = given.get("database", "default")
        self.imports: list[str] = given.get("imports", [])
        self.tasks: Mapping[str, Mapping[str, Any]] = given.get("tasks", {})
        self.max_bytes = int(given.get("max_bytes", 1_000_000))  # a queue accepts about 1 MiB by default
        self.check("option", given, (*OF_CLIENT, "enqueue", "database", "imports", "tasks", "rules", "max_bytes"))
        self.check("value of enqueue", [self.enqueue], MODES)
        self.check("database", [self.database], {"default", *settings.DATABASES})
        for options in self.tasks.values():
            self.check("option of a task", options, OF_TASK)

    def check(self, what: str, names: Iterable[str], known: Iterable[str]) -> None:
        if unknown := set(names) - set(known):
            raise ImproperlyConfigured(f"TASKS[{self.alias!r}] has the unknown {what} {min(unknown)!r}. "
                                       f"Use one of: {', '.join(sorted(known))}.")

    @cached_property
    def queues(self) -> Queues:
        """It is made late, because hooks may import models. A result needs its job's arguments, so both stay a day."""
        return self._queues_with(encoder=_made(self.given.get("encoder")),
                                 hooks=[_made(hook) for hook in self.given.get("hooks", ())])

    @cached_property
    def queues_at_commit(self) -> Queues:
        """The jobs of the outbox have passed the encoder and the hooks already."""
        return self._queues_with(encoder=None, hooks=(),
                                 timeout=min(self.queues.client._transport.timeout, COMMIT_SECONDS))

    def _queues_with(self, **changes: Any) -> Queues:
        options = {"urls": default_urls(), **{name: self.given[name] for name in OF_CLIENT if name in self.given}}
        return Queues(Client(**options | changes), self.given.get("rules", {}), keep_ms=DAY_MS)

    def spec_of(self, name: str, queue: str, priority: Priority | None = None) -> TaskSpec:
        options = {**self.tasks.get("*", {}), **self.tasks.get(name, {})}
        if "cron" in options:
            options.setdefault("zone", settings.TIME_ZONE)
        return TaskSpec(name, queue, priority=priority, **options)


_by_alias: dict[str, Options] = {}


def options_of(alias: str, given: Mapping[str, Any]) -> Options:
    if alias not in _by_alias or _by_alias[alias].given != given:  # a test may override the settings
        _by_alias[alias] = Options(alias, given)
    return _by_alias[alias]


def _made(value: Any) -> Any:
    return import_string(value)() if isinstance(value, str) else value
