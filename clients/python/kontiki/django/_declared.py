"""The tasks that the project declares. The name in a job never causes an import."""
import sys
from collections.abc import Iterable
from importlib import import_module
from typing import Any

from django.conf import settings
from django.tasks import Task
from django.utils.module_loading import autodiscover_modules

TASKS: "dict[str, Task[..., Any]]" = {}


def note(task: "Task[..., Any]") -> None:
    """The first of a name is the declaration. Later ones are the copies of `using`."""
    TASKS.setdefault(task.module_path, task)


def discover(modules: Iterable[str]) -> None:
    autodiscover_modules("tasks")
    for name in filter(None, (getattr(settings, "ROOT_URLCONF", None), *modules)):
        import_module(name)
    # A task of another backend can come here by `using`. isinstance would evaluate lazy objects.
    for module in list(sys.modules.values()):
        for value in list(getattr(module, "__dict__", {}).values()):
            if issubclass(type(value), Task):
                note(value)
