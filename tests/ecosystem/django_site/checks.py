"""Runs in the project's shell, beside a worker with one process."""
import asyncio
import time
import unittest
from datetime import timedelta
from decimal import Decimal
from uuid import uuid4

import kontiki
from django.contrib.auth.models import Group, User
from django.db import transaction
from django.tasks import default_task_backend, signals
from django.tasks.exceptions import TaskResultDoesNotExist
from django.utils import timezone

from .work import crash, echo, flaky, hang, has_user, settle_in_tokyo

QUEUE = default_task_backend.client.queue("default")


def once(result, condition=lambda result: result.is_finished):
    deadline = time.monotonic() + 120
    while result.refresh() or not condition(result):
        assert time.monotonic() < deadline, result
        time.sleep(0.1)
    return result


def signals_of(result):
    return [one.name.partition(" ")[2] for one in Group.objects.filter(name__startswith=result.id).order_by("id")]


class Checks(unittest.TestCase):
    def test_only_a_commit_adds_a_job(self):
        sent, value = [], [uuid4(), Decimal("1.10"), "Zoë"]
        signals.task_enqueued.connect(lambda task_result, **_: sent.append(task_result.id), weak=False)
        with transaction.atomic():
            kept = echo.enqueue(value)
            value.append("later")
            self.assertRaises(TypeError, echo.enqueue, object())
            with transaction.atomic():
                undone = echo.enqueue(0)
                transaction.set_rollback(True)
            self.assertIsNone(QUEUE.get(kept.id.partition(":")[2]))
        self.assertEqual((once(kept).return_value, kept.attempts, sent), (value[:3], 1, [kept.id]))
        self.assertTrue(kept.enqueued_at <= kept.started_at <= kept.finished_at)
        for id in (undone.id, "", "other:1", "default:ü"):
            self.assertRaises(TaskResultDoesNotExist, echo.get_result, id)

    def test_retries_errors_and_signals(self):
        good, bad = once(flaky.enqueue(1)), once(flaky.enqueue(failures=9))
        self.assertEqual((good.return_value, signals_of(good)), (2, ["1 RUNNING", "2 RUNNING", "2 SUCCESSFUL"]))
        self.assertEqual((bad.status, bad.attempts, signals_of(bad)[2:]), ("FAILED", 2, ["2 FAILED"]))
        self.assertIs(bad.errors[-1].exception_class, LookupError)

    def test_a_crash_and_a_timeout(self):
        self.assertIn("exited with 3", once(crash.enqueue()).errors[0].traceback)
        hung = once(hang.enqueue())
        self.assertEqual((hung.errors[0].exception_class, signals_of(hung)[-1]), (kontiki.HandlerTimeout, "1 FAILED"))

    def test_no_task_inherits_a_language_or_a_time_zone(self):
        for _ in range(2):
            self.assertEqual(once(settle_in_tokyo.enqueue()).return_value, ["en-us", "UTC"])

    def test_async(self):
        name = User.objects.create(username=uuid4().hex).username
        self.assertIs(once(asyncio.run(has_user.aenqueue(name))).return_value, True)

    def test_priorities_and_run_after(self):
        QUEUE.pause()
        results = [once(echo.using(priority=priority).enqueue(priority), lambda result: result.enqueued_at)
                   for priority in (-51, -50, 0, 50, 51)]
        QUEUE.resume()
        self.assertEqual(sorted(map(once, results), key=lambda result: result.started_at), results[::-1])
        self.assertEqual(echo.get_result(results[0].id).task.priority, -51)
        for seconds in (-60, 2):
            due = timezone.now() + timedelta(seconds=seconds)
            self.assertGreater(once(echo.using(run_after=due).enqueue(0)).started_at, due - timedelta(seconds=0.01))
