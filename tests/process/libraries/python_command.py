"""Python's worker command in deploys, in scripts and in development."""
import unittest

from _http import Http
from _libraries.python import PythonTest, kontiki

TASKS = """
import time, kontiki
app = kontiki.App()

@app.task(queue="mail")
def newsletter(waits):
    job = kontiki.current_job()
    try:
        print("begun", flush=True)
        newsletter.queue.wait(job.id, 600, aborted=job.aborted) if waits else time.sleep(600)
    except Exception:
        print("failed", flush=True)
    except kontiki.Aborted as error:
        print("cut off by", type(error).__name__, flush=True)
"""


class PythonCommand(PythonTest):
    def command(self, *words):
        return self.program("-m", "kontiki", "worker", "tasks:app", *words)

    def test_the_end_of_the_grace_is_no_exception(self):
        self.save("tasks.py", TASKS)
        queue = self.library.queue("mail")
        queue.ensure()
        for slots, waits in (("--processes", False), ("--threads", True)):
            added = queue.add("tasks.newsletter", {"args": [waits]})
            worker = self.command(slots, "1", "--grace", "0")
            worker.logs("begun")
            worker.terminate()
            self.assertIn("cut off by GraceEnded", worker.ends())
            self.assertEqual(queue.get(added.id)["delivery_count"], 0)
            queue.cancel(added.id)
        for kind in (kontiki.HandlerTimeout, kontiki.LockLost):
            self.assertTrue(issubclass(kind, kontiki.Aborted) and issubclass(kind, kontiki.KontikiError))

    def test_a_misspelled_queue_is_not_created(self):
        self.save("tasks.py", TASKS)
        self.assertIn("names only mail", self.command("--queues", "mial").ends(2))
        self.assertEqual(Http(self.broker).get("/api/queues")["queues"], [])
        self.library.queue("bulk").ensure()
        self.command("--queues", "bulk", "--threads", "1").logs("has started")


if __name__ == "__main__":
    unittest.main()
