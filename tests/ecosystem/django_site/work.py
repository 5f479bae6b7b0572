"""Tasks beyond the manual's."""
import asyncio
import os

import kontiki
from django.contrib.auth.models import Group, User
from django.db import connection, transaction
from django.dispatch import receiver
from django.tasks import signals, task
from django.utils import timezone, translation


@task
def echo(value):
    return value


@task(takes_context=True)
def flaky(context, failures):
    if context.attempt <= failures:
        raise LookupError("not yet")
    return context.attempt


@task
async def has_user(name):
    return await User.objects.filter(username=name).aexists()


@task
async def hang():
    await asyncio.Event().wait()


@task
def crash():
    os._exit(3)


@task
def slow_query():
    kontiki.current_job().progress("querying")
    connection.cursor().execute("select pg_sleep(600)")


@task
def find_nobody():
    User.objects.get(id=-1)


@receiver([signals.task_started, signals.task_finished])
def note(task_result, **_):
    if task_result.task.func is not echo.func:
        Group.objects.create(name=f"{task_result.id} {kontiki.current_job().attempt} {task_result.status}")


def sign_up(prefix, count):
    """Each third transaction is rolled back."""
    for number in range(count):
        with transaction.atomic():
            echo.enqueue(User.objects.create(username=f"{prefix}{number}").username)
            transaction.set_rollback(number % 3 == 2)


@task
def settle_in_tokyo():
    found = [translation.get_language(), timezone.get_current_timezone_name()]
    translation.activate("ja")
    timezone.activate("Asia/Tokyo")
    return found
