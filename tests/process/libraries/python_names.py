"""Python's library takes the names that people try first, and warns where a result would surprise."""
import unittest
from datetime import timedelta

from _http import Http
from _libraries.python import PythonTest, kontiki
from kontiki.testing import FakeClient


def fail(job):
    raise kontiki.Reject(f"the bank has answered {job.data}")


class PythonNames(PythonTest):
    def queue(self):
        self.library.queue("q").ensure()
        return self.library.queue("q")

    def run_jobs(self, client, function):
        worker = kontiki.Worker(client, "q", on_error=lambda *_: None, burst=True)
        for name in "pay", "refund":
            worker.handle(name, function)
        while isinstance(client, FakeClient) and client.jobs:
            self.assertRaises(kontiki.Reject, client.drain, worker)
        if not isinstance(client, FakeClient):
            worker.run()

    def both_clients(self):
        self.queue()
        return self.library, FakeClient()

    def test_a_redrive_by_name_and_by_a_part_of_the_error(self):
        for client in self.both_clients():
            queue = client.queue("q")
            queue.add_many([{"name": name, "data": code} for name in ("pay", "refund") for code in (402, 503)])
            self.run_jobs(client, fail)
            self.assertEqual(queue.redrive(reason="503"), 0)
            self.assertEqual(queue.redrive(error_contains="503", name="pay"), 1)
            self.assertEqual(queue.redrive(name="refund"), 2)

    def test_get_and_cancel_take_the_answer_of_add(self):
        for client in self.both_clients():
            queue = client.queue("q")
            first, second = (queue.add("pay", number, id="same") for number in (1, 2))
            self.assertEqual(queue.get(first)["data"], 1)
            self.assertTrue(queue.cancel(first))
            self.assertFalse(queue.cancel(first))
            self.assertEqual((queue.get(first)["outcome"], queue.get(second)["state"]), ("cancelled", "ready"))
            stranger = kontiki.Added(second.partition, second.offset, "other", False)
            self.assertEqual((queue.get(stranger), queue.cancel(stranger)), (None, False))

    def test_a_worker_warns_when_it_deletes_a_schedule(self):
        self.queue().schedule("task.q.tidy", "tidy", every=86400)
        app = kontiki.App(self.library)
        app.task(name="tidy", queue="q")(lambda: None)
        with self.assertLogs("kontiki", "WARNING") as logs:
            app.declare()
        self.assertIn("task.q.tidy is deleted", logs.output[0])

    def test_the_retention_of_a_topic(self):
        self.queue()
        for rules, wanted in (({"retention_ms": 7000}, "7000"), ({"retention": 8}, "8000"),
                              ({"retention_ms": timedelta(seconds=9)}, "9000")):
            self.library.topic("t").ensure(**rules)
            settings = Http(self.broker).get("/api/topics/t/settings")["settings"]
            self.assertEqual([one["value"] for one in settings if one["name"] == "retention.ms"], [wanted])
        self.assertRaises(ValueError, self.library.topic("t").ensure, retention=1, retention_ms=1)

    def test_aborts_have_their_keyword_arguments(self):
        for kind in kontiki.Aborted, kontiki.GraceEnded:
            error = kind(message="late", status=409, code=40903)
            self.assertEqual((str(error), error.status, error.code), ("late", 409, 40903))


if __name__ == "__main__":
    unittest.main()
