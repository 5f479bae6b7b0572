"""Steps and children while workers, gateways and leaders die. KONTIKI_TEST_JOBS replaces the sizes."""
import os
import time
import unittest
from collections import Counter, defaultdict

from _cluster import ProcessTest, wait_until
from _http import Http
from _libraries import compile_typescript
from _libraries.python import kontiki
from _libraries.stage import Stage

JOBS = int(os.getenv("KONTIKI_TEST_JOBS", 5000))
CHILDREN = int(os.getenv("KONTIKI_TEST_JOBS", 10_000))
STEPS = "reserve", "charge", "ship"
FAULTS = 4
SECONDS = 400


class StepFaults(ProcessTest):
    def setUp(self):
        super().setUp()
        compile_typescript()
        self.all = self.cluster(1, 2, 3)
        self.http, self.urls = Http(self.all[0]), [f"http://{broker.http}" for broker in self.all]
        self.client = self.enterContext(kontiki.Client(self.urls, timeout=90))

    def stage(self, way):
        stage = self.enterContext(Stage(self, "faults", f"steps-{way}"))
        stage.prefix = ""
        return stage

    def restart(self, broker):
        broker.kill()
        broker.start()
        broker.wait_ready()

    def events(self, stages, event):
        return [one for stage in stages for app in stage.apps for one in app.events(event)]

    def awaits(self, stages, event, count):
        wait_until(f"{count} events {event}", lambda: len(self.events(stages, event)) >= count, SECONDS, every=0.1)

    def test_no_committed_step_runs_again(self):
        stages = [self.stage(way) for way in ("threads", "asyncio", "typescript")]
        stages[0].declare("orders", lock_ms=3000, tries=None)
        first, second, third = (["tell", name, ["step", name, ["random"]]] for name in STEPS)
        queue = self.client.queue("orders")
        added = queue.add_many([{"name": "run", "data": ["each", first, second, ["sleep", "nap", 0.1], third]}] * JOBS)
        for stage in stages:
            stage.serve("orders", concurrency=16)
        for fault in range(FAULTS):
            self.awaits(stages, "ran", len(STEPS) * JOBS * (fault + 1) // (FAULTS + 2))
            stage = stages[fault % len(stages)]
            stage.apps[-1].process.kill()
            stage.serve("orders", concurrency=16)
            self.restart(self.leader_of(self.all, "orders"))
        wait_until("all jobs have ended", lambda: {"ready": 0, "locked": 0, "waiting": 0}.items()
                   <= queue.describe().items(), SECONDS, every=0.5)
        self.assertEqual(queue.describe()["dead"], 0)

        values, committed_at = defaultdict(set), {}
        for got in self.events(stages, "got"):
            step = got["id"], got["name"]
            values[step].add(got["value"])
            committed_at[step] = min(committed_at.get(step, time.time()), got["at"])
        self.assertEqual(values.keys(), {(job.id, name) for job in added for name in STEPS})
        self.assertEqual([step for step, all in values.items() if len(all) > 1], [])
        self.assertEqual([ran for ran in self.events(stages, "ran")
                          if ran["began"] > committed_at[ran["id"], ran["name"]]], [])

    def test_each_child_is_stored_once_and_the_results_are_in_order(self):
        python, typescript = self.stage("threads"), self.stage("typescript")
        python.declare("parents", lock_ms=5000, tries=None)
        python.declare("pages", lock_ms=3000, tries=None, partitions=3)
        # A rate needs a queue of one partition.
        python.declare("rated", lock_ms=3000, tries=None, rate=f"{max(CHILDREN // 40, 3)}/s")
        # The first address is the gateway that gets the call.
        parent = python.serve("parents")
        typescript.serve("pages:1", "rated:1", concurrency=32)
        added = self.client.queue("parents").add("run", ["call_numbers", "pages", ["pages", "rated"], CHILDREN])
        parent.awaits("ran", name="calling")
        self.restart(self.all[0])
        for fault in range(FAULTS):
            self.awaits([typescript], "got", CHILDREN * (fault + 1) // (FAULTS + 2))
            self.restart(self.leader_of(self.all, *(("pages", fault) if fault < 3 else ("parents",))))
        self.assertEqual(self.client.queue("parents").wait(added, timeout=SECONDS), list(range(CHILDREN)))
        self.assertEqual(sum(self.client.queue(name).describe()["written"] for name in ("pages", "rated")), CHILDREN)
        ids = Counter(id for id, _ in {(got["id"], got["value"]) for got in self.events([typescript], "got")})
        self.assertEqual((len(ids), max(ids.values())), (CHILDREN, 1))


if __name__ == "__main__":
    unittest.main()
