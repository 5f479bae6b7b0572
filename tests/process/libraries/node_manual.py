"""The manual's programs in TypeScript run as they are printed."""
import os
import signal
import unittest

from _cluster import BROKER, HANG_SECONDS, wait_until
from _libraries import link_typescript
from _node_workers import NodeTest, Program, printed

BEFORE_ATTEMPTS = """
import { Client, Worker } from "kontiki";
const client = new Client("http://localhost:9094");
function processor(job) {
  console.log(job.data, job.attempt);
  if (job.data === "fails" || job.attempt < 4) throw new Error("no mailbox");
  if (job.attempt === 4) process.kill(process.pid, "SIGKILL");
}
"""


class NodeManual(NodeTest):
    def setUp(self):
        super().setUp()
        link_typescript(self.folder)
        self.serve()

    def node(self, text):
        return Program(self, "node", "--input-type=module", "-e", text.replace("http://localhost:9094", self.url),
                       env={**os.environ, "KONTIKI": os.path.abspath(BROKER)})

    def test_the_page_of_the_library(self):
        for heading in ("The TypeScript library", "Signals"):
            program = self.node(printed("build/typescript.md", heading)).awaits("has started")
            program.terminate()
            self.assertIn("has stopped", program.ends().log())
        self.node(printed("build/typescript.md", "Test with a real broker")).ends().awaits("pass 1")

    def test_attempts_bound_the_failures_and_survive_a_crash_in_the_last_one(self):
        recipe = BEFORE_ATTEMPTS + printed("learn/from-bullmq-and-sidekiq.md", "Attempts")
        self.http.post("/api/queues", {"name": "emails", "tries": 1, "lock_ms": 6000, "backoff_ms": 0,
                                       "backoff_max_ms": 0})
        first = self.node(recipe).awaits("has started")
        self.http.produce("emails", ["fails"])
        wait_until("the job is dead", lambda: self.http.get("/api/queues/emails")["dead"], HANG_SECONDS, every=0.1)
        self.http.produce("emails", ["crashes"])
        self.assertEqual(first.ends(-signal.SIGKILL).said(),
                         [f"{job} {attempt}" for job in ("fails", "crashes") for attempt in (1, 2, 3, 4)])
        self.node(recipe).awaits("crashes 5")


if __name__ == "__main__":
    unittest.main()
