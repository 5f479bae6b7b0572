"""Runs in the project's shell, beside a worker with one process."""
import unittest
from datetime import timedelta
from uuid import uuid4

from django.db import transaction
from django.tasks import default_task_backend
from django.utils import timezone, translation
from kontiki.django import using

from . import checks
from .project import give, surroundings
from .work import echo, flaky

once = checks.once


class Checks(unittest.TestCase):
    def test_a_task_has_the_set_up_the_wrappers_and_the_headers_of_its_caller(self):
        with transaction.atomic():
            results = {language: translation.override(language)(surroundings.enqueue)() for language in ("de", "ja")}
        for language, result in results.items():
            self.assertEqual(once(result).return_value,
                             {"is_set_up": True, "language": language, "key": None, "wrappers": [False, True]})

    def test_each_ended_task_has_a_result(self):
        self.assertEqual(once(give.enqueue("bytes")).return_value, "done")
        for kind, error in (("decimal", TypeError), ("long", ValueError), ("unknown", KeyError)):
            result = once(give.enqueue(kind), lambda result: result.finished_at)
            self.assertEqual((result.status, result.errors[-1].exception_class), ("FAILED", error))
            self.assertLessEqual(result.enqueued_at, result.finished_at)

    def test_a_job_has_options(self):
        id = f"Zoë {uuid4()}"
        result = using(surroundings, key="ada", id=id, queue="bulk").using(priority=1).enqueue()
        self.assertEqual((result.id, once(result).return_value["key"]), (f"bulk:{id}", "ada"))
        self.assertEqual(once(using(flaky, tries=2, backoff=0).enqueue(9)).attempts, 2)
        self.assertRaisesRegex(TypeError, "no option 'expires'", using, echo, expires=1)
        # The first try fails, and the second one would be late.
        self.assertEqual(once(using(flaky, tries=2, backoff=1, ttl=0.5).enqueue(1)).status, "FAILED")

    def test_an_id_names_its_newest_job_and_a_unique_id_drops_repeats(self):
        named = using(echo, id=uuid4().hex)
        self.assertEqual([once(named.enqueue(number)).return_value for number in (1, 2)], [1, 2])
        unique = using(echo, unique_id=uuid4().hex).using(run_after=timezone.now() + timedelta(hours=1))
        with transaction.atomic():
            first, second = unique.enqueue("first"), unique.enqueue("second")
        self.assertEqual(once(second, lambda result: echo.get_result(result.id).args == ["first"]).status, "READY")
        self.assertTrue(default_task_backend.cancel(first.id))
