"""Tasks for flows, and the checks that run in the project's shell."""
import unittest
from datetime import timedelta

import kontiki
from django.contrib.auth.models import User
from django.db import transaction
from django.tasks import default_task_backend as backend
from django.tasks import signals, task, task_backends
from django.utils import timezone
from kontiki.django import add_flow, job, using

from .checks import once as ended
from .tasks import count_users, welcome
from .work import echo, find_nobody, note

check = unittest.TestCase()


@task
def collect():
    return list(kontiki.current_job().results().values())


@task
async def collect_async():
    return list((await kontiki.current_job().results_async()).values())


@task
def spread(count):
    for number in range(count):
        using(echo, batch=kontiki.current_job().batch).enqueue(number)


@task
def give_an_object():
    return object()


def queue():
    return backend.client.queue("default")


def beside_a_worker(page):
    with transaction.atomic():
        lost = add_flow([job(echo, 0), job(collect)])
        transaction.set_rollback(True)
    with transaction.atomic():
        flow = add_flow([[job(echo, {"value": 1}), job(spread, 2)], [job(collect), job(collect_async)]], job(echo, 9))
        check.assertIsNone(queue().batch(flow.batches[0]))
    check.assertEqual([ended(one).return_value for one in flow.jobs[2:]], [[{"value": 1}, None, 0, 1]] * 2)
    check.assertEqual(ended(flow.on_failure).status, "FAILED")
    check.assertIsNone(queue().batch(lost.batches[0]))

    flow = add_flow([job(find_nobody), job(echo, 1)], on_failure=job(echo, "undone"))
    check.assertEqual(ended(flow.on_failure).return_value, "undone")
    check.assertEqual(ended(flow.jobs[1]).errors[0].traceback, "a member of its batch has failed")
    check.assertIn("cannot be stored", ended(add_flow([job(give_an_object), job(collect)]).jobs[1]).errors[0].traceback)

    User.objects.get_or_create(username="ada")
    names = {"User": User, "welcome": welcome, "count_users": count_users}
    exec(page, names)
    check.assertEqual([ended(one).return_value for one in names["flow"].jobs], ["Welcome, ada", 1])


def mistakes():
    later = echo.using(run_after=timezone.now() + timedelta(hours=1))
    for pattern, step in (("Step 2 must come from", echo), ("cannot have a delay", job(later, 1)),
                          ("one queue", job(using(echo, queue="bulk"), 1)), ("batch", job(using(echo, batch="b"), 1)),
                          ("Unsupported type", job(echo, object()))):
        check.assertRaisesRegex((TypeError, ValueError), pattern, add_flow, [job(echo, 1), step])
    check.assertRaisesRegex(ValueError, "cannot have a delay", using(later, after="b").enqueue, 1)


def with_other_backends():
    def statuses(flow):
        return [one.status for one in (*flow.jobs, flow.on_failure)]
    # This receiver needs Kontiki's job.
    for signal in (signals.task_started, signals.task_finished):
        signal.disconnect(note)
    good, bad = job(echo.using(backend="inline"), 1), job(find_nobody.using(backend="inline"))
    check.assertEqual(statuses(add_flow([good, good], good)), ["SUCCESSFUL", "SUCCESSFUL", "FAILED"])
    check.assertEqual(statuses(add_flow([[bad, good], good, good], good)),
                      ["FAILED", "SUCCESSFUL", "FAILED", "FAILED", "SUCCESSFUL"])
    recorded = echo.using(backend="dummy")
    add_flow([job(recorded, 1), job(recorded, 2)], job(recorded, 3))
    check.assertEqual([one.args for one in task_backends["dummy"].results], [[1], [2], [3]])
    check.assertRaisesRegex(ValueError, "after needs", using, good.task, after="b")
    check.assertRaisesRegex(ValueError, "after needs", using(echo, after="b").using, backend="inline")


def stage(name, first):
    flow = add_flow([[job(using(echo, id=f"{name}-{number}"), value) for number, value in enumerate((first, 2))],
                     job(using(echo, id=f"{name}-2"), 3), job(using(echo, id=f"{name}-3"), 4)], name=name)
    check.assertRaisesRegex(kontiki.KontikiError, "still in the outbox", backend.cancel, flow.jobs[0].id)


def click(number):
    def step(name, is_unique=True):
        return job(using(echo, unique_id=name) if is_unique else echo, f"{name} {number}")
    add_flow([step("charge-a"), step("ship-a")])
    add_flow([step("charge-b"), step("ship-b", False)], name="b")
    add_flow([step("charge-c"), step("ship-c")], name="c")
    add_flow([step("charge-d"), step("ship-d", False)])
    add_flow([step("only-e", False)], name="e")


def stray():
    with transaction.atomic():
        using(echo, queue="bulk", batch="split").enqueue(1)
        check.assertRaisesRegex(kontiki.KontikiError, "are in the queue 'bulk'", using(echo, after="split").enqueue, 2)
