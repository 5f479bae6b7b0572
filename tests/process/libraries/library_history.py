"""Both libraries, their fakes and `queue work` write the same line for an error, and show a job's tries."""
import json
import subprocess
import sys
import threading
import unittest

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _libraries.python import kontiki
from _node_workers import NodeTest
from kontiki.testing import FakeClient

ISSUES = [{"code": "invalid_type", "path": ["to", 0], "message": "Required"}, {"path": [], "message": "Too late"}]
LINES = {"5000": "BankError: 5000",
         "no such column\nLINE 1: select a\n     ^\nHINT: try b":
         "BankError: no such column | LINE 1: select a HINT: try b",
         json.dumps(ISSUES, indent=2): "BankError: to.0: Required; Too late",
         "x" * 5000 + " denied": f"BankError: {'x' * 104} [...] {'x' * 71} denied"}
COMMANDS = (f"{sys.executable} -c 'import sys; raise type(\"BankError\", (Exception,), {{}})(sys.stdin.read())'",
            "node -e 'Error.prototype.name = \"BankError\"; throw new Error(fs.readFileSync(0, \"utf8\"))'")


class BankError(Exception):
    pass


def fail(job):
    raise BankError(job.data)


def story(job):
    return [(one["outcome"], one["error"]) for one in job["history"]]


class LibraryHistory(NodeTest):
    def work(self):
        self.serve()
        client = kontiki.Client([self.url])
        client.queue("q").ensure(tries=1)
        worker = kontiki.Worker(client, "q", on_error=lambda *_: None)
        worker.handle("fail", fail)
        thread = threading.Thread(target=worker.run, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(worker.stop)
        return client.queue("q")

    def test_python(self):
        queue = self.work()
        for message, line in LINES.items():
            added = queue.add("fail", message)
            self.assertRaises(kontiki.JobFailed, queue.wait, added)
            self.assertEqual(story(queue.get(added.id)), [("failed", line)])
        added = queue.add("newer")
        snoozed = "snoozed", "This worker has no handler for the name 'newer'."
        wait_until("the job is snoozed", lambda: snoozed in story(queue.get(added.id)), HANG_SECONDS)

    def test_the_fake_of_python(self):
        client = FakeClient()
        worker = kontiki.Worker(client, "q")
        worker.handle("fail", fail)
        for message, line in LINES.items():
            added = client.queue("q").add("fail", message)
            self.assertEqual(story(client.queue("q").get(added.id)), [])
            self.assertRaises(BankError, client.drain, worker)
            self.assertEqual(story(client.queue("q").get(added.id)), [("failed", line)])

    def test_typescript(self):
        self.serve()
        self.run_each("history")

    def test_queue_work(self):
        self.serve()
        hour_ms = 3_600_000
        self.http.post("/api/queues", {"name": "q", "partitions": 1, "backoff_ms": hour_ms, "backoff_max_ms": hour_ms})
        for command in COMMANDS:
            self.http.post("/queues/q/add", {"jobs": [{"value": message} for message in LINES]})
            subprocess.run([KONTIKI, "queue", "work", "q", "-n", str(len(LINES)), "--exec", command,
                            "--brokers", self.addresses(self.brokers)],
                           capture_output=True, timeout=HANG_SECONDS, check=True)
        jobs = self.http.get("/api/queues/q/jobs?state=waiting")["jobs"]
        self.assertEqual([job["last_error"] for job in jobs], [*LINES.values()] * len(COMMANDS))


if __name__ == "__main__":
    unittest.main()
