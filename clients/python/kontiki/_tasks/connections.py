"""Cares for Django's database connections around a task, as Django does around a request. It needs Django 4.2."""
import sys
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import ExitStack, asynccontextmanager, contextmanager
from functools import partial
from typing import Any

from .._job import Job
from .._steps.errors import refusal


def has_django() -> bool:
    """It imports nothing."""
    registry = sys.modules.get("django.apps")
    return registry is not None and bool(registry.apps.ready)


def check_pools() -> None:
    """A pool hands out the connections that a restart of the database has ended, unless it checks them."""
    from django.db import connections
    for connection in connections.all():
        close_pool = getattr(connection, "close_pool", None)
        given = connection.settings_dict
        if close_pool and given["OPTIONS"].get("pool") and not given["CONN_HEALTH_CHECKS"]:
            given["CONN_HEALTH_CHECKS"] = True
            connection.close()
            # The next pool has the check.
            close_pool()


@contextmanager
def fresh_connections(job: Job[Any]) -> Iterator[None]:
    from django.db import close_old_connections, connections, reset_queries
    job._hold.check = _refuse_step_in_transaction
    close_old_connections()
    # Without CONN_HEALTH_CHECKS, Django notices a restart of the database only by a failed query.
    for connection in connections.all(initialized_only=True):
        if connection.connection is not None and not connection.is_usable():
            connection.close()
    try:
        with ExitStack() as wrappers:
            for connection in connections.all():
                if connection.vendor == "postgresql":
                    # Django's `execute_wrapper` removes the last wrapper, which may be the application's by then.
                    connection.execute_wrappers.insert(0, wrapper := partial(_execute, job))
                    wrappers.callback(_unwrap, connection, wrapper)
            yield
    finally:
        close_old_connections()
        reset_queries()


@asynccontextmanager
async def own_connections(job: Job[Any]) -> AsyncIterator[None]:
    """Like a request under ASGI, each coroutine has its own thread for the database."""
    from asgiref.sync import ThreadSensitiveContext, sync_to_async
    from django.db import connections
    job._hold.check = _refuse_step_in_transaction
    async with ThreadSensitiveContext():
        try:
            yield
        finally:
            await sync_to_async(connections.close_all)()


def _refuse_step_in_transaction() -> None:
    from django.db import connections
    if any(connection.in_atomic_block for connection in connections.all(initialized_only=True)):
        raise refusal("A step is inside transaction.atomic(). A rollback would undo its work, and the step would stay "
                      "saved. Put the transaction inside the step's function.")


def _unwrap(connection: Any, wrapper: object) -> None:
    connection.execute_wrappers[:] = [one for one in connection.execute_wrappers if one is not wrapper]


def _execute(job: Job[Any], execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
    """An abort interrupts only the client. PostgreSQL would finish the statement, and commit it."""
    try:
        return execute(sql, params, many, context)
    except BaseException as error:
        if error is job.abort_reason:
            context["connection"].connection.cancel()
        raise
