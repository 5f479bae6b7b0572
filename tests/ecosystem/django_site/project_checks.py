"""Runs in the project's shell, beside a worker with one process."""
import unittest

from django.db import transaction
from django.utils import translation

from . import checks
from .project import give, surroundings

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
            result = once(give.enqueue(kind))
            self.assertEqual((result.status, result.errors[-1].exception_class), ("FAILED", error))
            self.assertLessEqual(result.enqueued_at, result.finished_at)
