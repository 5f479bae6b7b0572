"""In the TypeScript library, a bad job harms no other, and no job starts after the end of its lock."""
import json
import signal
import unittest

from _cluster import HANG_SECONDS, pause_process, wait_until
from _libraries.proxy import Proxy
from _node_workers import NodeTest


class NodeJobs(NodeTest):
    def test_jobs(self):
        self.serve()
        self.run_each("jobs")

    def test_steps(self):
        self.serve()
        self.run_each("steps")

    def test_a_thawed_worker_starts_no_job_that_another_has_finished(self):
        self.serve()
        self.http.post("/api/queues", {"name": "frozen", "lock_ms": 1000, "backoff_ms": 0, "backoff_max_ms": 0})
        self.http.post("/queues/frozen/add", {"jobs": [{"value": "old"}]})
        proxy = self.enterContext(Proxy(self.brokers[0]))
        self.addCleanup(proxy.shutdown)

        def take():
            answer = self.http.post("/queues/frozen/frozen/take?wait=20s")
            return answer["messages"] and answer

        def freeze_during_the_first_take(path):
            if "/take" not in path or proxy.seen("/take"):
                return None
            pause_process(worker)
            late, second = (wait_until("the job comes", take, HANG_SECONDS) for _ in range(2))
            self.http.post("/queues/frozen/frozen/accept", {"receipts": [second["messages"][0]["receipt"]]})
            worker.send_signal(signal.SIGCONT)
            return b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(late).encode()
        proxy.fate = freeze_during_the_first_take
        worker = self.start("driven", "frozen", proxy.url)
        self.assertEqual(worker.ends().said(), [])


if __name__ == "__main__":
    unittest.main()
