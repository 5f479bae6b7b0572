"""The wait and the tries that a program asks for are obeyed."""
import math
import threading
import time
import unittest

from _cluster import HANG_SECONDS, wait_until
from _libraries.python import kontiki
from _node_workers import NodeTest

HOUR = 3600


class LibraryAsked(NodeTest):
    def run_worker(self, worker):
        thread = threading.Thread(target=worker.run, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(worker.stop)

    def test_the_waits_of_python(self):
        self.serve()
        client = kontiki.Client([self.url])
        queue = client.queue("q")
        queue.ensure()
        raised = {"retry": kontiki.Retry(72 * HOUR), "snooze": kontiki.Snooze(720 * HOUR), "fail": ValueError()}
        self.assertRaisesRegex(ValueError, "at most 11574 days", kontiki.Snooze, math.inf)

        def handler(job):
            raise raised[job.data]

        def outcome_of(name):
            added = queue.add("job", name)
            due_ms = wait_until("the job waits", lambda: queue.get(added.id)["due_ms"], HANG_SECONDS)
            return round((due_ms / 1000 - time.time()) / HOUR)

        worker = kontiki.Worker(client, "q", on_error=lambda *_: None)
        worker.handle("job", handler, backoff=48 * HOUR)
        self.run_worker(worker)
        self.assertEqual([outcome_of(name) for name in ("retry", "snooze", "fail")], [72, 720, 48])

    def test_a_long_wait_names_the_level_that_it_needs(self):
        self.serve("--feature-level", "12")
        self.http.post("/api/queues", {"name": "q"})
        self.http.post("/queues/q/add", {"jobs": [{"value": "job"}]})
        held, = self.http.post("/queues/q/q/take?wait=20s")["messages"]
        status, answer = self.http.ask("POST", "/queues/q/q/give-back?wait=30d", {"receipts": [held["receipt"]]})
        self.assertEqual(status, 400)
        self.assertIn("feature level 13", str(answer))

    def test_the_waits_of_typescript(self):
        self.serve()
        self.run_each("waits_asked")

    def test_the_job_of_a_task_gets_its_own_tries_and_leaves_the_queue_as_it_is(self):
        self.serve()
        app = kontiki.App(kontiki.Client([self.url]), rules={"bounded": {"tries": 3}})

        @app.task(name="send")
        def send():
            if (attempt := kontiki.current_job().attempt) < 10:
                raise ConnectionError
            return attempt

        app.declare()
        self.run_worker(app.worker(on_error=lambda *_: None))
        self.assertEqual(send.queue.wait(send.using(tries=10, backoff=0).add(), HANG_SECONDS), 10)
        send.using(tries=10, queue="bounded").add()
        self.assertEqual(self.http.get("/api/queues/bounded")["tries"], 3)


if __name__ == "__main__":
    unittest.main()
