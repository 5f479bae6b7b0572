"""Redrives, keyed delays, schedules and lists do the same with a broker and with a FakeClient, in both libraries."""
import logging
import time
import unittest

from _commands import CommandTest
from _libraries.python import FakeClient, kontiki
from _libraries.scene import until
from _node_workers import NodeTest

MINUTE = 60


def work(client, name, handler):
    """Runs the jobs that are there. The handler's Reject makes a dead letter."""
    worker = kontiki.Worker(client, name, burst=True, on_error=lambda *_: None)
    worker.handle("*", handler)
    if not isinstance(client, FakeClient):
        return worker.run()
    while client.jobs:
        try:
            client.drain(worker)
        except kontiki.Reject:
            continue


def reject(job):
    raise kontiki.Reject


def bury(client, queue, name, **options):
    added = queue.add(name, **options)
    work(client, queue.name, reject)
    until("the letter is there", lambda: queue.get(added)["letter"])
    return added


class Python(NodeTest):
    def clients(self):
        self.serve()
        logging.disable(logging.WARNING)
        self.addCleanup(logging.disable, logging.NOTSET)
        return FakeClient(), kontiki.Client([self.url], prefix="shop.")

    def test_a_redrive_leaves_expired_jobs_and_twins(self):
        for client in self.clients():
            with self.subTest(type(client).__name__):
                queue, ran = client.queue("q"), []
                queue.ensure()
                offer = bury(client, queue, "offer", ttl=2)
                ends = time.time() + 2
                for name in ("sync", "sync again"):
                    bury(client, queue, name, unique_id="ada")
                until("the ttl is over", lambda: time.time() > ends)
                self.assertFalse(queue.redrive_job(offer))
                self.assertEqual(queue.redrive(), 1)
                self.assertTrue(queue.add("sync", unique_id="ada").is_repeat)
                self.assertEqual(queue.redrive(with_expired=True), 1)
                work(client, "q", lambda job: ran.append(job.name))
                self.assertCountEqual(ran, ["sync", "offer"])
                self.assertEqual(queue.redrive(), 1)

    def test_an_id_for_a_time_keeps_a_letter_too(self):
        for client in self.clients():
            with self.subTest(type(client).__name__):
                queue = client.queue("q")
                queue.ensure(unique_ms=1000)
                bury(client, queue, "sync", unique_id="ada")
                until("the id is free", lambda: not queue.add("sync", unique_id="ada").is_repeat)
                queue.ensure(unique_ms=3_600_000)
                self.assertEqual(queue.redrive(), 0)
                work(client, "q", lambda job: None)
                self.assertEqual(queue.redrive(), 1)

    def test_an_ordered_queue_refuses_a_long_delay_that_keeps_its_place(self):
        for client in self.clients():
            with self.subTest(type(client).__name__):
                queue = client.queue("q")
                queue.ensure(ordered=True)
                with self.assertRaisesRegex(kontiki.KontikiError, "keeps_place=False") as refused:
                    queue.add("pay", key="ada", delay=16 * MINUTE)
                self.assertEqual(refused.exception.status, 400)
                queue.add("remind", key="ada", delay=16 * MINUTE, keeps_place=False)
                queue.add("pay", key="eve", delay=15 * MINUTE)
                self.assertEqual([(one["name"], one["waiting"]) for one in client.queues()], [("q", 2)])

    def test_schedules_and_backlogs_are_listed(self):
        for client in self.clients():
            with self.subTest(type(client).__name__):
                queue, steps = client.queue("q"), client.queue("steps")
                queue.ensure()
                steps.ensure(ordered=True)
                queue.schedule("bill", "invoice", {"days": 7}, cron="@yearly", key="acme", priority="high")
                with self.assertRaisesRegex(kontiki.KontikiError, "ordered queue"):
                    steps.schedule("sweep", "sweep", every=3600, priority="high")
                steps.schedule("sweep", "sweep", every=3600)
                fields = "id", "queue", "name", "data", "key", "priority"
                self.assertEqual([[one[field] for field in fields] for one in client.schedules()],
                                 [["bill", "q", "invoice", {"days": 7}, "acme", "high"],
                                  ["sweep", "steps", "sweep", None, None, "normal"]])
                steps.unschedule("sweep")
                self.assertEqual((len(queue.schedules()), steps.schedules()), (1, []))

                orders = client.topic("orders")
                orders.ensure()
                billing = orders.subscription("billing")
                self.assertRaisesRegex(kontiki.KontikiError, "no subscription", billing.describe)
                billing.ensure(ordered=True)
                for _ in range(3):
                    orders.publish("placed", key="ada")
                self.assertEqual(billing.describe()["backlog"], 3)

    def test_a_snoozing_job_lets_the_fresh_jobs_of_its_key_pass(self):
        self.serve()
        client, ran = kontiki.Client([self.url]), []
        queue = client.queue("q")
        queue.ensure(key_rate="20/s")
        queue.add_many([{"name": name, "key": "acme"} for name in ["parent"] * 30 + ["child"] * 3])

        def handler(job):
            ran.append(job.name)
            if ran.count("child") == 3 or len(ran) > 200:
                worker.stop()
            if job.name == "parent":
                raise kontiki.Snooze(0.01)

        worker = kontiki.Worker(client, "q", signals=False)
        worker.handle("*", handler)
        worker.run()
        self.assertEqual(ran.count("child"), 3)


class TypeScript(NodeTest):
    def test_the_same(self):
        self.serve()
        self.run_each("obeyed")


class Roles(CommandTest):
    def declare(self, user, **crons):
        app = kontiki.App(kontiki.Client([f"http://{self.brokers[0].http}"], user=user, password="secret"))
        for name, cron in crons.items():
            app.task(name=name, cron=cron, priority="low")(lambda: None)
        app.declare()

    def crons(self):
        return {one["name"]: (one["cron"], one["priority"]) for one in self.ask("schedule list")}

    def test_a_worker_changes_its_own_schedules_and_confirms_those_of_others(self):
        self.use_secured_broker()
        self.do("queue create default --tries 10 --keep 1d")
        for user, rights in ("blue", "read write"), ("green", "read write"), ("reader", "read"):
            self.do(f"user add {user}", stdin="secret\n")
            self.do(f"acl allow {user} {rights} --topic default --group default")
        self.declare("blue", bill="@daily", sweep="@daily")
        self.declare("blue", bill="@weekly", sweep=None)
        wanted = {"task.default.bill": ("@weekly", "low")}
        self.assertEqual(self.crons(), wanted)
        # As an older version leaves it, it has no lease.
        self.do("schedule create task.default.bill --queue default --cron @weekly --priority low --value x --replace")
        for user in ("green", "reader"):
            self.declare(user, bill="@weekly")
        with self.assertLogs("kontiki", "WARNING"):
            self.declare("green", bill=None)
        with self.assertRaisesRegex(kontiki.KontikiError, "has not created the schedule"):
            self.declare("green", bill="@daily")
        self.assertEqual(self.crons(), wanted)


if __name__ == "__main__":
    unittest.main()
