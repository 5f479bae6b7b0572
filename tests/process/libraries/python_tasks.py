"""Python's worker command, and the calls that steer workers and queues."""
import io
import os
import threading
import time
import unittest
from contextlib import redirect_stdout

from _cluster import HANG_SECONDS
from _http import Http
from _libraries.proxy import CUT_ANSWER, Proxy
from _libraries.python import PythonTest, kontiki, recipe
from _libraries.scene import until

CRASHING = """
import os
@app.task(queue="sums", tries=2, backoff=lambda job, error: 0)
def crash():
    os._exit(3)
"""


def meet(job):
    time.sleep(0.3)
    return os.getpid()


class PythonTasks(PythonTest):
    def work(self, function, client=None, options=None, **choices):
        worker = kontiki.Worker(client or self.library, "q", on_error=lambda *_: None, **options or {})
        worker.handle("job", function, **choices)
        thread = threading.Thread(target=worker.run, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(worker.stop)
        return worker

    def queue(self, **rules):
        self.library.queue("q").ensure(**rules)
        return self.library.queue("q")

    def command(self, *words):
        return self.program("-m", "kontiki", "worker", *words)

    def test_the_command_runs_the_page(self):
        def schedules():
            return [one["name"] for one in Http(self.broker).get("/api/schedules")["schedules"]
                    if one["skip_unfinished"]]
        page = recipe("python-tasks.md", "App")
        self.save("tasks.py", page + CRASHING)
        self.broker.kill()
        worker = self.command("tasks:app", "--processes", "1")
        worker.logs("Declaring")
        self.broker.start()
        worker.logs("has started")
        queue = self.library.queue("sums")
        self.assertRaisesRegex(kontiki.JobFailed, "exited with 3", queue.wait, queue.add("tasks.crash"))
        self.assertEqual((queue.describe()["tries"], schedules()), (8, ["task.sums.tasks.clean_up"]))
        Http(self.broker).post(f"/api/schedules/{schedules()[0]}/run")
        worker.logs("('tasks.clean_up') of the queue 'sums' has succeeded")
        worker.terminate()
        worker.ends()
        self.save("tasks.py", page.replace(', cron="30 2 * * *", zone="Europe/Berlin", skip_unfinished=True', ""))
        self.command("tasks:app", "--threads", "2").logs("has started")
        self.assertEqual(schedules(), [])
        self.assertEqual(self.program("tasks.py").ends(), "6\n")

    def test_a_removed_cron_ends_behind_a_page_of_other_schedules(self):
        queue = self.queue()
        for id in (*map(str, range(100)), "task.q.tidy"):
            queue.schedule(id, "tidy", every=86400)
        app = kontiki.App(self.library)
        app.task(name="tidy", queue="q")(lambda: None)
        app.declare()
        self.assertEqual(Http(self.broker).ask("GET", "/api/schedules/task.q.tidy")[0], 404)

    def test_the_command_refuses_slips(self):
        self.save("tasks.py", recipe("python-tasks.md", "App").replace("App()", "App(rules={'sums': {'tries': 3}})"))
        for words, code, text in (("task:app", 2, "no module"), ("tasks:ap", 2, "no kontiki.App"),
                                  ("tasks:app --processes 0", 2, "at least 1"), ("tasks:app", 1, "allows only 3")):
            self.assertIn(text, self.command(*words.split()).ends(code))

    def test_the_page_about_hooks(self):
        queue = self.queue()
        exec(recipe("hooks.md", "Timing").replace("http://localhost:9094", self.url), names := {})
        self.work(lambda job: None, self.enterContext(names["client"]))
        with redirect_stdout(io.StringIO()) as output:
            queue.wait(names["client"].queue("q").add("job"))
        self.assertRegex(output.getvalue(), "^job v42 ")

    def test_a_handler_has_its_own_backoff(self):
        queue = self.queue(backoff_ms=600_000, backoff_max_ms=600_000)
        self.work(lambda job: {}[job.data], backoff=lambda job, error: error.args[0])
        with self.assertLogs("kontiki", "ERROR"):
            for wait, hours in ((7200, 2), (None, 0), ("nonsense", 0)):
                id = queue.add("job", wait).id
                seconds = until("it waits", lambda: queue.get(id)["due_ms"]) / 1000 - time.time()
                self.assertEqual((round(seconds / 3600), seconds > 100), (hours, True))
        self.assertEqual([job["id"] for job in queue.jobs("retrying", error="KeyError: 'nonsense'")], [id])

    def test_the_concurrency_changes_during_a_run(self):
        queue, permits, started = self.queue(), threading.Semaphore(0), []
        queue.add_many([{"name": "job"}] * 6)
        worker = self.work(lambda job: started.append(job) or permits.acquire(timeout=HANG_SECONDS))
        until("one job runs", lambda: len(started) == 1)
        worker.concurrency = 3
        until("three jobs run", lambda: len(started) == 3)
        worker.concurrency = 1
        permits.release(3)
        until("only the fourth job runs", lambda: [queue.describe()[state] for state in ("locked", "ready")] == [1, 2])
        permits.release(3)
        self.assertFalse(any(job.aborted.is_set() for job in started))

    def test_the_number_of_children_follows_the_concurrency(self):
        queue = self.queue(results_ms=600_000)
        worker = self.work(meet, options={"processes": 1, "start_method": "fork"})
        queue.wait(queue.add("job"))
        worker.concurrency = 2
        children = set(map(queue.wait, queue.add_many([{"name": "job"}] * 8)))
        worker.concurrency = 1
        queue.wait(queue.add("job"))
        self.assertEqual(sorted(os.path.exists(f"/proc/{child}") for child in children), [False, True])

    def test_list_redrive_and_purge(self):
        def reject(job):
            raise kontiki.Reject(job.data)
        queue = self.queue()
        self.work(reject)
        queue.add_many({"name": "job", "data": reason} for reason in ("a & ü", "b", "b"))
        until("all are dead", lambda: queue.describe()["dead"] == 3)
        queue.pause()
        self.assertCountEqual([job["last_error"] for job in queue.jobs("dead")], ["a & ü", "b", "b"])
        self.assertEqual((queue.redrive(reason="b"), queue.redrive()), (2, 1))
        added = queue.add_many([{"name": "job", "key": "k +"}] * 600)
        self.assertEqual([job["id"] for job in queue.jobs("unfinished", key="k +")], [one.id for one in added])
        self.assertEqual(queue.purge(), 603)
        proxy = self.enterContext(Proxy(self.broker))
        self.addCleanup(proxy.shutdown)
        proxy.fate = lambda path: CUT_ANSWER
        self.assertRaises(kontiki.Unavailable, kontiki.Client(proxy.url).queue("q").purge)
        self.assertEqual(len(proxy.requests), 1)


if __name__ == "__main__":
    unittest.main()
