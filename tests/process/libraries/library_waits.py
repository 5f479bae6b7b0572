"""A drain for a last try is bounded, and repeats have jitter. _node_workers/waits.mjs has the twins of PythonRules."""
import importlib
import math
import sys
import unittest
from unittest.mock import Mock

from _libraries import WITH_PYTHON_LIBRARY
from _libraries.scene import LANGUAGES, play, same
from _node_workers import NodeTest

sys.path.insert(0, WITH_PYTHON_LIBRARY["PYTHONPATH"])
Unavailable = importlib.import_module("kontiki").Unavailable
Backoff = importlib.import_module("kontiki._backoff").Backoff
Lease = importlib.import_module("kontiki._engine.lease").Lease
Suspects = importlib.import_module("kontiki._engine.suspects").Suspects


def a_suspect_and_a_long_job_leave_no_slot_idle(scene):
    scene.create(tries=2)
    scene.add(crashed=None)
    path = f"/queues/{scene.queue}/{scene.queue}"
    [crashed] = scene.http.post(f"{path}/take?wait=20s")["messages"]
    scene.add(long=["hold"])
    worker = scene.worker(concurrency=4)
    worker.awaits("start")
    scene.http.post(f"{path}/extend?lock=1s", {"receipts": [crashed["receipt"]]})
    worker.logs("has its last try after a crash")
    scene.job("crashed", state="waiting", delivery_count=1)
    scene.add(**dict.fromkeys("abc", ["hold"]))
    worker.awaits("start", 4)
    same(sorted(worker.started()), [*"abc", "long"])
    scene.open(*"abc", "long")
    worker.awaits("start", id="crashed", attempt=2)
    scene.counts()


class LibraryWaits(NodeTest):
    def test_workers(self):
        self.serve()
        self.urls = [self.url]
        play(self, [(a_suspect_and_a_long_job_leave_no_slot_idle, language) for language in LANGUAGES], at_once=2)
        self.run_each("waits")


class PythonRules(unittest.TestCase):
    def setUp(self):
        self.suspects, self.job = Suspects(), Mock()

    def deliver(self):
        return Lease(self.job, {}, 0, 0, is_suspect=True)

    def fate(self, lease, busy_since, now, is_alone=False):
        self.suspects.tick(busy_since, now)
        step = self.suspects.judge(lease, busy_since, now, is_alone=is_alone)
        if not isinstance(step, str):
            self.assertEqual(step.kind, "give_back")
            lease.is_decided = True
            step = "later" if step.wait else "back"
        return step, self.suspects.is_draining

    def test_the_limit_of_a_drain_grows_up_to_a_minute(self):
        self.assertEqual(self.fate(self.deliver(), -6, 0), ("later", False))
        for began, limit in ((20, 10), (120, 35), (9000, 60)):
            self.assertEqual(self.fate(self.deliver(), began, began), ("back", True))
            self.suspects.tick(began, began + limit - 1)
            self.assertTrue(self.suspects.is_draining)
            self.suspects.tick(began + 2, began + limit)
            self.assertFalse(self.suspects.is_draining)

    def test_a_running_suspect_is_alone_for_a_while_and_the_single_takes_after_it_end(self):
        lease = self.deliver()
        lease.started_at = 0
        for steps in (((True, 0, 4, True), (False, 5, 8, True), (False, 5, 9, False)), ((True, 0, 5, False),)):
            lease.is_running = False
            self.assertEqual(self.fate(lease, math.inf, 0, is_alone=True), ("start", True))
            for is_running, busy_since, now, limits in steps:
                lease.is_running = is_running
                self.suspects.tick(busy_since, now)
                self.assertEqual(self.suspects.is_draining, limits)

    def test_pauses_spread_over_their_range(self):
        backoffs, error = [Backoff(1) for _ in range(200)], Unavailable("busy", 429)
        for retry_after, least, most in [(None, most / 2, most) for most in (0.1, 0.2, 0.4, 0.8, 1, 1)] + [(8, 8, 10)]:
            error.retry_after = retry_after
            quarters = {(backoff.after(error) - least) / (most - least) * 4 // 1 for backoff in backoffs}
            self.assertEqual(quarters, {0, 1, 2, 3})


if __name__ == "__main__":
    unittest.main()
