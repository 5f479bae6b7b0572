"""Runs in the shell of a project with an outbox."""
import unittest

from django.core.exceptions import ObjectDoesNotExist
from django.db import connection
from django.tasks import default_task_backend as backend

from .checks import once
from .work import echo, find_nobody, slow_query

check = unittest.TestCase()


def is_querying():
    with connection.cursor() as cursor:
        cursor.execute("select count(*) from pg_stat_activity where wait_event = 'PgSleep'")
        return cursor.fetchone()[0] > 0


def without_a_worker():
    check.assertRaisesRegex(ValueError, "max_bytes", echo.enqueue, "x" * 2_000_000)
    result = echo.enqueue(1)
    check.assertIsNone(backend.get_progress(result.id))
    check.assertEqual([backend.cancel(result.id), backend.cancel(result.id)], [True, False])


def beside_a_worker():
    result = once(slow_query.enqueue(), lambda one: is_querying() and backend.get_progress(one.id) == "querying")
    check.assertTrue(backend.cancel(result.id))
    check.assertEqual(once(result, lambda _: not is_querying()).status, "FAILED")
    check.assertIs(once(find_nobody.enqueue()).errors[0].exception_class, ObjectDoesNotExist)
