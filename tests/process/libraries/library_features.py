"""A queue that nobody has configured gives a job what it asks for, and FakeClient accepts and refuses the same."""
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS
from _http import Http
from _libraries.python import FakeClient, kontiki
from _node_workers import NodeTest

# The rules of a queue, the options of a job that it refuses, and the advice.
REFUSED = (({"priorities": False}, {"priority": "high"}, r"ensure\(priorities=True\)"),
           ({"batches": False}, {"batch": "b"}, r"ensure\(batches=True\)"),
           ({"unique_until": None}, {"unique_id": "u"}, r'ensure\(unique_until="finished"\)'),
           ({"unique_ms": 0}, {"unique_id": "u"}, "turned off"),
           ({"partitions": 2}, {"unique_id": "u"}, "one partition"),
           ({"ordered": True}, {"priority": "low"}, "ordered queue"),
           ({"ordered": True}, {"batch": "b"}, "ordered queue"),
           ({"tries": 1}, {"tries": 2}, r"ensure\(tries=\.\.\.\)"),
           ({}, {"tries": 1001}, r"ensure\(tries=None\)"))


def run(client, queue, handler):
    worker = kontiki.Worker(client, queue.name, concurrency=1, burst=True, signals=False, on_error=lambda *_: None)
    worker.handle("job", handler)
    if isinstance(client, FakeClient):
        client.drain(worker)
    else:
        worker.run()


def declared(client, name, **rules):
    queue = client.queue(name)
    queue.ensure()
    queue.ensure(**rules)
    return queue


class LibraryFeatures(NodeTest):
    def both_clients(self):
        self.serve()
        return kontiki.Client([self.url]), FakeClient()

    def use_each_feature(self, producer, reader):
        queue = producer.queue("q")
        low, high = queue.add("job", 1, priority="low"), queue.add("job", 2, priority="high")
        self.assertEqual([queue.add("job", 3, unique_id="u").is_repeat for _ in range(2)], [False, True])
        flow = queue.add_flow([[{"name": "job", "data": 4}, {"name": "job"}], {"name": "job", "data": "sum"}])
        order = []

        def handle(job):
            order.append(job.data)
            return sum(filter(None, job.results().values())) if job.data == "sum" else job.data

        run(reader, queue, handle)
        self.assertEqual((order[0], order.count(3)), (2, 1))
        self.assertEqual([reader.queue("q").wait(one) for one in (low, high, *flow.jobs)], [1, 2, 4, None, 4])
        return high

    def test_each_feature_works_at_its_first_use(self):
        for client in self.both_clients():
            queue = declared(client, "q")
            self.use_each_feature(client, client)
            self.assertRaisesRegex(kontiki.KontikiError, "exclude each other", queue.ensure, ordered=True)
            queue.ensure(unique_ms=60_000)

    def test_a_refusal_stores_nothing_and_advises_a_call(self):
        for client in self.both_clients():
            for number, (rules, options, advice) in enumerate(REFUSED):
                with self.subTest(client=type(client).__name__, rules=rules):
                    queue = declared(client, f"q{number}", **rules)
                    with self.assertRaisesRegex(kontiki.KontikiError, advice) as refusal:
                        queue.add_many([{"name": "job", "priority": "normal"}, {"name": "job", **options}])
                    self.assertEqual((refusal.exception.status, queue.purge()), (400, 0))

    def test_wait_gives_the_result_or_raises(self):
        for client in self.both_clients():
            for queue in declared(client, "new"), declared(client, "old", results_ms=0):
                added = queue.add_many([{"name": "job", "data": data} for data in (["virus"], None)])
                run(client, queue, lambda job: job.data)
                if queue.name == "new":
                    self.assertEqual(queue.wait(added[0]), ["virus"])
                else:
                    self.assertRaisesRegex(kontiki.KontikiError, "results_ms was 0. With a", queue.wait, added[0])
                self.assertIsNone(queue.wait(added[1]))

    def test_a_plain_queue_gets_no_setting_and_no_topic(self):
        client, _ = self.both_clients()
        queue = declared(client, "q")
        added = queue.add("job")
        run(client, queue, lambda job: None)
        self.assertIsNone(queue.wait(added))
        self.assertEqual(queue.describe()["unset"], ["batches", "unique_ms", "unique_until", "priorities"])
        self.assertEqual(sorted(self.http.get("/topics")), ["dlq.q", "q"])
        self.http.post("/api/topics", {"name": "events"})
        self.assertRaisesRegex(kontiki.KontikiError, r"ensure\(adopt=True\)", client.queue("events").ensure)
        client.queue("events").ensure(adopt=True)

    def test_a_job_gets_its_own_tries_and_the_others_get_five(self):
        client, _ = self.both_clients()
        queue = declared(client, "q", backoff_ms=0)
        queue.add_many([{"name": "job", "id": "own", "tries": 10}, {"name": "job", "id": "plain"}])
        tries = {"own": [], "plain": []}

        def fail(job):
            tries[job.id].append(job.is_last_try)
            raise ConnectionError

        run(client, queue, fail)
        self.assertEqual(tries, {"own": [False] * 9 + [True], "plain": [False] * 4 + [True]})
        self.assertRaises(kontiki.JobFailed, queue.wait, "own", HANG_SECONDS)

    def test_the_rights_on_the_queue_are_enough(self):
        users = Path(self.folder, "users")
        users.write_text("admin:secret\n")
        broker = self.one_broker("--users", str(users), "--acls", "true")
        admin, url = Http(broker, "admin:secret"), f"http://{broker.http}"
        admin.post("/api/queues", {"name": "q"})
        for user, operation, resources in ("producer", "write", ["topic"]), ("reader", "read", ["topic", "group"]):
            admin.must("PUT", f"/api/user?name={user}", {"password": f"secret-of-{user}"})
            for resource in resources:
                admin.post("/api/rules", {"user": user, "host": "*", "resource": resource, "name": "q",
                                          "is_prefix": False, "operation": operation, "allow": True})
        producer, reader = (kontiki.Client([url], user=user, password=f"secret-of-{user}")
                            for user in ("producer", "reader"))
        with self.assertLogs("kontiki", "WARNING") as logs:
            reader.queue("q").ensure(priorities=False)
        self.assertIn("may still turn on priorities", logs.output[0])
        valued = self.use_each_feature(producer, reader)
        admin.post("/api/rules", {"user": "reader", "host": "*", "resource": "topic", "name": "results.q",
                                  "is_prefix": False, "operation": "read", "allow": False})
        self.assertRaisesRegex(kontiki.KontikiError, "permission", reader.queue("q").wait, valued)
        self.assertIn("would then show null", admin.ask("DELETE", "/api/topics/results.q")[1]["message"])
        shorter = {"settings": {"retention.ms": "1000"}}
        self.assertIn("decides how long", admin.ask("PATCH", "/api/topics/results.q/settings", shorter)[1]["message"])

    def test_typescript(self):
        self.serve()
        self.run_each("features")


if __name__ == "__main__":
    unittest.main()
