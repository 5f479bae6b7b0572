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
# BullMQ has no time limit, and reruns a stalled job beside all others. The clock jumps by a day in the rerun.
CLOCK = "const now = performance.now.bind(performance); performance.now = () => now() + (globalThis.jumpMs ?? 0);"
BEFORE_A_LONG_JOB = """
import { Client, Worker } from "kontiki";
const client = new Client("http://localhost:9094");
const pages = client.queue("pages");
await pages.ensure();
const second = new Worker(client, ["pages"]).handle("*", () => {});
void second.run();
async function processor(job) {
  if (job.attempt < 4) throw new Error("no mailbox");
  if (job.attempt === 4) process.kill(process.pid, "SIGKILL");
  await pages.wait(await pages.add("page"), { timeoutMs: Infinity });
  globalThis.jumpMs = 86_400_000;
  second.concurrency = 2;
  await pages.wait(await pages.add("page", null, { delayMs: 1000 }), { timeoutMs: Infinity });
  console.log("aborted:", job.signal.aborted);
}
"""


class NodeManual(NodeTest):
    def setUp(self):
        super().setUp()
        link_typescript(self.folder)
        self.serve()

    def node(self, text, *flags):
        return Program(self, "node", *flags, "--input-type=module", "-e",
                       text.replace("http://localhost:9094", self.url),
                       env={**os.environ, "KONTIKI": os.path.abspath(BROKER)})

    def test_the_page_of_the_library(self):
        for page, heading in (("libraries", "Libraries for Python and TypeScript"), ("typescript", "Signals")):
            text = printed(f"build/{page}.md", heading).replace("<{ to: string }>", "")
            program = self.node(text).awaits("has started")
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
        self.assertNotIn("last try after a crash", self.node(recipe).awaits("crashes 5").log())

    def test_a_rerun_may_wait_for_another_job_and_has_no_time_limit(self):
        recipe = BEFORE_A_LONG_JOB + printed("learn/from-bullmq-and-sidekiq.md", "Attempts")
        self.http.post("/api/queues", {"name": "emails", "lock_ms": 6000, "backoff_ms": 0, "backoff_max_ms": 0})
        self.http.produce("emails", ["long"])
        self.save("clock.cjs", CLOCK)
        self.node(recipe).ends(-signal.SIGKILL)
        self.node(recipe, "--require", "./clock.cjs").awaits("aborted: false")


if __name__ == "__main__":
    unittest.main()
