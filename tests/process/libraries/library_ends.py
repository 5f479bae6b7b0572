"""Both libraries tell the true end of a job, and start no prefetched job after its ttl."""
import time
import unittest

from _http import b64
from _libraries import compile_typescript
from _libraries.scene import LANGUAGES, has, play, same, until
from _node_workers import NodeTest


def a_prefetched_job_expires(scene):
    scene.create()
    scene.add(running=["hold"])
    worker = scene.worker(prefetch=8)
    worker.awaits("start")
    # On a slow machine they expire before the take, with the same end.
    scene.send([{"value": b64("x"), "headers": [{"key": "x-opt-delivery-id", "value": b64(id)},
                                                {"key": "ttl", "value": b64(ttl)}]}
                for id, ttl in (("digits", "2048"), ("binary", "\x08\x00"), ("fresh", "3600000"))])
    ends_ms = scene.job("fresh", state="locked")["timestamp_ms"] + 2048
    until("the ttl has run out", lambda: time.time() * 1000 > ends_ms + 1000)
    scene.open("running")
    worker.awaits("completed", id="fresh")
    same(worker.started(), ["running", "fresh"])
    for id in ("digits", "binary"):
        scene.job(id, state="dead", last_error="expired", delivery_count=0)


def an_outage_ends_a_wait_at_the_timeout_of_the_client(scene):
    proxy = scene.proxy()
    proxy.fate = lambda path: 503
    call = scene.caller([proxy.url], timeout=0.3).call
    has(call("wait", {"partition": 0, "offset": 0}, timeout=600), kind="Unavailable")


def a_cancelled_job_is_not_completed(scene):
    scene.create()
    scene.add(cancelled=["hold"], fine=None)
    proxy = scene.proxy()
    # No renewal tells the worker of the cancellation.
    proxy.fate = lambda path: 503 if "/extend" in path else None
    worker = scene.worker([proxy.url])
    worker.awaits("start")
    scene.http.post(f"/api/queues/{scene.queue}/jobs/cancel", {"ids": ["cancelled"]})
    scene.open("cancelled")
    worker.awaits("completed", id="fine")
    same([one["id"] for one in worker.events("completed")], ["fine"])


def wait_has_the_reason_of_each_expiry(scene):
    scene.create()
    call = scene.caller().call
    for _ in range(6):
        has(call("wait", call("add", "job", None, ttl=0.2)["value"]), kind="JobFailed", reason="expired")


class LibraryEnds(NodeTest):
    def setUp(self):
        super().setUp()
        compile_typescript()
        self.serve()
        self.urls = [self.url]

    def play(self, *situations):
        play(self, [(one, language) for one in situations for language in LANGUAGES], at_once=4)

    def test_expiry_outage_and_logger(self):
        self.play(a_prefetched_job_expires, an_outage_ends_a_wait_at_the_timeout_of_the_client)
        self.run_each("listeners")

    def test_cancellation(self):
        self.play(a_cancelled_job_is_not_completed)

    def test_reasons(self):
        self.play(wait_has_the_reason_of_each_expiry)
        self.http.post("/api/queues", {"name": "mail", "tries": 1, "lock_ms": 600_000, "keep_ms": None})
        for verdict, reason in [("reject", "rejected"), ("release", "delivery limit reached")] * 3:
            self.http.post("/queues/mail/add", {"jobs": [{"value": "x"}]})
            job, = until("a job comes", lambda: self.http.post("/queues/mail/mail/take?wait=1s", None)["messages"])
            self.http.post(f"/queues/mail/mail/{verdict}", {"receipts": [job["receipt"]]})
            with self.subTest(verdict):
                shown = self.http.get(f"/api/queues/mail/job?partition=0&offset={job['offset']}")
                self.assertEqual((shown["state"], shown["last_error"]), ("dead", reason))


if __name__ == "__main__":
    unittest.main()
