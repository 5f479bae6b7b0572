"""A project with tenants, a query logger, and set-up in its manage.py."""
import sys
from contextlib import contextmanager
from decimal import Decimal

import kontiki
from django.db import connection
from django.db.backends.signals import connection_created
from django.dispatch import receiver
from django.tasks import task
from django.utils import translation


class Tenants(kontiki.Hook):
    @contextmanager
    def around_add(self, queue, jobs):
        jobs[0].headers["language"] = translation.get_language()
        yield


def log_query(execute, *query):
    return execute(*query)


@receiver(connection_created)
def watch(connection, **_):
    if log_query not in connection.execute_wrappers:
        connection.execute_wrappers.append(log_query)


@task
def surroundings():
    connection.cursor().execute("select 1")
    job = kontiki.current_job()
    return {"is_set_up": hasattr(sys, "is_set_up"), "language": job.headers["language"], "key": job.key,
            "wrappers": [wrapper is log_query for wrapper in connection.execute_wrappers]}


@task
def give(kind):
    return {"bytes": b"done", "decimal": Decimal(1), "long": "x" * 300_000}[kind]
