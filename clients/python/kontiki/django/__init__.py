"""A backend for the tasks of Django 6.1. As an installed app, it brings `manage.py kontiki_worker` and the outbox."""
from ._backend import Backend
from ._calls import call, call_async
from ._flows import TaskCall, TaskFlow, add_flow, job
from ._using import using

__all__ = ["Backend", "TaskCall", "TaskFlow", "add_flow", "call", "call_async", "job", "using"]
