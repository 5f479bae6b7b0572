"""Waits end early, and a cancelled handler that runs on is noticed. _node_workers/aborts.mjs has TypeScript's twins."""
import importlib
import threading
import unittest
from unittest.mock import Mock

from _libraries.python import FakeClient, kontiki
from _libraries.scene import LANGUAGES, has, play
from _node_workers import NodeTest

Lease = importlib.import_module("kontiki._engine.lease").Lease
Stop = importlib.import_module("kontiki._engine.stop").Stop
Watchdog = importlib.import_module("kontiki._engine.watchdog").Watchdog
CANCELLED = ("This try no longer counts: the job is cancelled, "
             "or this delivery is over by another verdict, a dead letter or a deletion.")


def cancellations_and_sigterm_are_reported_plainly(scene):
    scene.create()
    scene.add(deaf=["hold"], last=["hold"])
    worker = scene.worker()
    worker.awaits("start", id="deaf")
    scene.http.post(f"/api/queues/{scene.queue}/jobs/cancel", {"ids": ["deaf"]})
    has(worker.awaits("error", id="deaf"), message=CANCELLED, status=409)
    scene.test.assertIn("still runs after its abort", worker.awaits("error", 2, id="deaf")["message"])
    scene.open("deaf")
    worker.awaits("start", id="last")
    worker.process.terminate()
    worker.logs("1 running job(s)")
    scene.test.assertNotIn("Ctrl-C", scene.outputs())


class LibraryAborts(NodeTest):
    def test_workers(self):
        self.serve()
        self.urls = [self.url]
        play(self, [(cancellations_and_sigterm_are_reported_plainly, language) for language in LANGUAGES], at_once=2)
        self.run_each("aborts")


class PythonRules(unittest.TestCase):
    def test_an_event_ends_a_wait(self):
        queue, event = FakeClient().queue("waits"), threading.Event()
        added = queue.add("job")
        self.assertRaises(kontiki.WaitTimeout, queue.wait, added, 0.05, aborted=event)
        threading.Timer(0.1, event.set).start()
        self.assertRaisesRegex(kontiki.Aborted, "the wait is aborted", queue.wait, added, aborted=event)

    def test_a_cancelled_handler_is_stuck_after_five_minutes(self):
        lease, reporter = Lease(Mock(), {}, 0, 0, has_begun=True), Mock()
        watchdog = Watchdog(None, Mock(abort_seconds=2), reporter, Stop(1))
        watchdog.on_lost(lease, kontiki.LockLost("cancelled"), 0)
        for now, *expected in ((9, False, 1), (10, False, 2), (69, False, 2), (300, False, 3), (302, True, 3)):
            watchdog.tick([lease], now)
            self.assertEqual([lease.is_stuck, reporter.report.call_count], expected)


if __name__ == "__main__":
    unittest.main()
