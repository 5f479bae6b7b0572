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
SITE = """
import kontiki
app = kontiki.App(prefix="shop.", rules={"bulk": {}})

@app.task(cron="30 2 * * *")
def greet():
    print("hello from", kontiki.current_job().queue, flush=True)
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

    def test_a_burst_runs_the_jobs_of_its_prefix(self):
        self.save("tasks.py", SITE)
        self.program("-c", "import tasks; tasks.greet.using(queue='bulk').add()").ends()
        self.assertIn("hello from bulk", self.command("--burst", "--processes", "1").ends())
        http = Http(self.broker)
        self.assertCountEqual([one["name"] for one in http.get("/api/queues")["queues"]], ["shop.bulk", "shop.default"])
        self.assertEqual(http.get("/api/schedules/shop.task.default.tasks.greet")["queue"], "shop.default")
        self.save("tasks.py", SITE.replace('cron="30 2 * * *"', ""))
        self.command("--burst", "--threads", "1").ends()
        self.assertEqual(http.get("/api/schedules")["schedules"], [])

    def test_a_reload_survives_a_syntax_error(self):
        self.save("tasks.py", SITE)
        worker = self.command("--reload", "--threads", "1")
        self.addCleanup(worker.wait)
        self.addCleanup(worker.terminate)
        worker.logs("has started")
        self.save("tasks.py", "def", "a")
        worker.logs("SyntaxError")
        self.save("tasks.py", SITE.replace("hello", "welcome"))
        self.library.queue("shop.bulk").add("tasks.greet")
        worker.logs("welcome from bulk")
        worker.terminate()
        self.assertTrue(worker.ends().endswith("has stopped.\n"))


if __name__ == "__main__":
    unittest.main()
