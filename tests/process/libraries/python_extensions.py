"""Python's hooks, encoder, FakeClient and App, without a broker."""
import asyncio
import threading
import unittest
from contextlib import contextmanager, suppress
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from uuid import uuid4

from _libraries.python import FakeClient, kontiki, recipe


def worker_of(client, **handlers):
    worker = kontiki.Worker(client, "q")
    for name, function in handlers.items():
        worker.handle(name, function)
    return worker


class PythonExtensions(unittest.TestCase):
    def test_the_page_about_testing(self):
        exec(recipe("testing.md", "FakeClient"), {})

    def test_drain_obeys_priorities_and_runs_follow_ups_on_this_thread(self):
        client, ran = FakeClient(), []
        queue = client.queue("q")
        queue.ensure(tries=3)
        queue.schedule("nightly", "note", every=60)
        worker = worker_of(client, note=lambda job: ran.append((job.data, threading.get_ident())),
                           first=lambda job: queue.add("note", "follow-up"), fail=lambda job: 1 / 0)
        queue.add("first")
        self.assertEqual([queue.add("note", (1,), unique_id="a", delay=9).is_repeat for _ in "ab"], [False, True])
        queue.add("note", "urgent", priority="high")
        self.assertTrue(queue.cancel(queue.add("note", "cancelled").id))
        client.queue("other").add("note", delay=timedelta(minutes=1))
        self.assertEqual(client.drain(worker), 4)
        self.assertEqual(ran, [(data, threading.get_ident()) for data in ("urgent", [1], "follow-up")])
        self.assertEqual([(job.queue, job.delay) for job in client.jobs], [("other", 60)])
        for name, error in (("fail", ZeroDivisionError), ("misspelled", kontiki.UnknownName)):
            added = queue.add(name)
            self.assertRaises(error, client.drain, worker)
            self.assertRaises(kontiki.JobFailed, queue.wait, added)
        for call in (queue.describe, worker.run):
            self.assertRaisesRegex(kontiki.KontikiError, "start_broker", call)

    def test_hooks_nest_and_cover_a_whole_coroutine(self):
        events = []

        class Noting(kontiki.Hook, str):
            @contextmanager
            def around_run(self, job):
                events.append(self)
                yield
                events.append(self.upper())

            def around_add(self, queue, jobs):
                jobs[0].headers[str(self)] = queue
                return suppress(TypeError)

        async def work(job):
            await asyncio.sleep(0)
            events.append(kontiki.current_job().headers)

        client, given = FakeClient(hooks=[Noting("a"), Noting("b")]), {"own": "1"}
        worker = worker_of(client, work=work)
        for drain in (client.drain, lambda worker: asyncio.run(client.drain_async(worker))):
            client.queue("q").add("work", headers=given)
            drain(worker)
        self.assertEqual(events, ["a", "b", {"own": "1", "a": "q", "b": "q"}, "B", "A"] * 2)
        self.assertEqual((given, kontiki.current_job()), ({"own": "1"}, None))
        self.assertRaises(TypeError, client.queue("q").add, "work", object())

    def test_the_encoder_keeps_types_and_leaves_lookalikes_alone(self):
        exec(recipe("python.md", "Encoder"), names := {"kontiki": kontiki})
        client = FakeClient(encoder=names["WithSets"]())
        data = [uuid4(), {"price": Decimal("0.10")}, datetime.now(timezone.utc), date.today(), time(3), timedelta(1),
                {uuid4()}, {"$uuid": "text"}, {"$dict": {"$set": 1}}, "ü\udc80"]
        added = client.queue("q").add("echo", data)
        client.drain(worker_of(client, echo=lambda job: job.data))
        self.assertEqual(client.queue("q").wait(added.id), data)

    def test_bad_options_store_nothing(self):
        client = FakeClient()
        for text, options in (("highest, high", {"priority": 1}), ("reserved", {"headers": {"x-opt-priority": "a"}}),
                              ("strings", {"headers": {"a": 1}}), ("either", {"id": "a", "unique_id": "b"})):
            with self.assertRaisesRegex((TypeError, ValueError), text):
                client.queue("q").add_many([{"name": "good"}, {"name": "bad", **options}])
        self.assertEqual(client.jobs, [])
        self.assertRaisesRegex(TypeError, "instances", FakeClient, hooks=[kontiki.Hook])
        self.assertRaisesRegex(ValueError, "1024 bytes", kontiki.Job("a", "b", None, None, "q", 1).progress, "ü" * 512)

    def test_each_subscription_gets_each_event(self):
        client, seen = FakeClient(), []
        orders = client.topic("orders")
        orders.ensure()
        id = asyncio.run(orders.publish_async("placed", 17, headers={"to": "é"})).id
        client.topic("other").publish("placed")
        self.assertEqual(([(one.queue, one.data) for one in client.events], client.jobs),
                         ([("orders", 17), ("other", None)], []))
        for name in ("billing", "shipping"):
            orders.subscription(name).ensure()
            worker = kontiki.Worker(client, [orders.subscription(name)])
            worker.handle("placed", lambda job: seen.append((job.id, job.data, job.headers)))
            self.assertEqual([client.drain(worker), client.drain(worker)], [1, 0])
        self.assertEqual(seen, [(id, 17, {"to": "é"})] * 2)

    def test_a_late_subscription_a_repeat_and_listeners(self):
        client, ends = FakeClient(), []
        orders = client.topic("orders")
        orders.publish("placed", 2)
        orders.subscription("late").ensure(start="latest")
        for number in (1, 1, 0):
            orders.publish("placed", number, token=str(number))
        worker = kontiki.Worker(client, [orders.subscription("late")])
        worker.handle("placed", lambda job: 1 / job.data)
        worker.on("completed", lambda job: ends.append(job.data))
        worker.on("failed", lambda job, error, is_dead: ends.append((job.data, is_dead)))
        self.assertRaises(ZeroDivisionError, client.drain, worker)
        self.assertEqual(ends, [1, (0, True)])

    def test_only_ready_jobs_are_cancelled(self):
        app = kontiki.App(FakeClient())
        task = app.task(name="code")(lambda: None)
        task.add()
        task.using(delay=60, ttl=5, id="later").add()
        self.assertEqual((task.queue.cancel_ready(), [job.ttl for job in app.client.jobs]), (1, [5]))
        self.assertEqual(task.queue.get("later")["data"], {"args": [], "kwargs": {}})

    def test_a_staged_job_keeps_the_headers_of_its_caller(self):
        class Counting(kontiki.Hook, list):
            def around_add(self, queue, jobs):
                jobs[0].headers["number"] = str(len(self))
                self.append(queue)
                return suppress()

        client = FakeClient(hooks=[Counting()])
        with client.queue("q").staging({"name": "job"}) as staged:
            self.assertEqual(client.jobs, [])
        client.queue("q").add_staged([staged])
        self.assertEqual(client.jobs[0].headers, {"number": "0"})

    def test_tasks(self):
        app = kontiki.App()
        app.client = FakeClient()

        @app.task(priority="low")
        def times(self, by=2):
            return self * by

        added = times.using(key="k").add(self=3, by=4)
        times.add(1)
        self.assertEqual([(job.key, job.priority) for job in app.client.jobs], [("k", "low"), (None, "low")])
        app.declare()
        app.client.drain(app.worker())
        self.assertEqual((times(3), times.queue.wait(added)), (6, 12))
        self.assertRaisesRegex(TypeError, "wrong arguments", times.add)
        self.assertRaisesRegex(TypeError, "no option 'countdown'", times.using, countdown=1)
        self.assertRaisesRegex(TypeError, "wrong arguments", app.task(cron="@daily"), lambda needed: None)
        self.assertRaisesRegex(ValueError, "Two tasks", app.task, times.__wrapped__)
        times.queue.add(times.name, {"by": 1})
        self.assertRaises(kontiki.Reject, app.client.drain, app.worker())


if __name__ == "__main__":
    unittest.main()
