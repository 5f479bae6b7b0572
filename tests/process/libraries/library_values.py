"""A job gets its own data unchanged, and nothing of another job."""
import asyncio
import contextvars
import enum
import threading
import unittest

from _libraries.python import FakeClient, kontiki
from _node_workers import NodeTest

TENANT = contextvars.ContextVar("tenant", default=None)


class LibraryValues(NodeTest):
    def test_the_values_of_typescript(self):
        self.serve()
        self.run_each("values")

    def test_python_refuses_keys_that_would_become_strings(self):
        for client in FakeClient(), FakeClient(encoder=kontiki.Encoder()):
            queue = client.queue("q")
            for key in 1, -2.5, 1e300, True, False, None, enum.IntEnum("Level", "LOW").LOW:
                self.assertRaisesRegex(TypeError, "arrive as a string", queue.add, "job", [({"a": {key: 1}},)])
            kept = {"1": 2 ** 70, "null": {"line1": 'a 1": b'}}
            queue.add("job", kept)
            self.assertEqual([job.data for job in client.jobs], [kept])

    def test_no_job_of_python_inherits_a_context_variable(self):
        def enter(job):
            seen.append(TENANT.get())
            TENANT.set(job.id)

        def prepare(client):
            client.queue("q").ensure()
            worker = kontiki.Worker(client, "q")
            worker.handle("job", enter)
            return worker, client.queue("q").add_many([{"name": "job"}] * 2)

        self.serve()
        seen, client, fake = [], self.enterContext(kontiki.Client(self.url)), FakeClient()
        worker, added = prepare(client)
        thread = threading.Thread(target=worker.run, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(worker.stop)
        for job in added:
            client.queue("q").wait(job)
        fake.drain(prepare(fake)[0])
        asyncio.run(fake.drain_async(prepare(fake)[0]))
        self.assertEqual(seen, [None] * 6)


if __name__ == "__main__":
    unittest.main()
