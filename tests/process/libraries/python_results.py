"""Results, progress, cancelling and priorities in Python's library, on three brokers. ONLY=text chooses situations."""
import asyncio
import time
import unittest

from _cluster import ProcessTest
from _http import Http
from _libraries.python import kontiki
from _libraries.scene import SHORT_LOCK_MS, has, play, same, until

RESULT_BYTES = 256 * 1024


def queue_of(scene, **rules):
    scene.create(**rules)
    return scene.enter_context(kontiki.Client(scene.urls)).queue(scene.queue)


def name_for(scene, name):
    return f"{name}_async" if scene.language in ("asyncio", "spawn") else name


def a_result_is_stored_or_explained(scene):
    queue = queue_of(scene, results_ms=0)
    worker = scene.worker()
    name = name_for(scene, "answer")
    scene.test.assertRaisesRegex(kontiki.KontikiError, "its results_ms was 0", queue.wait, queue.add(name, "object"))
    same(queue.wait(queue.add(name, None)), None)
    same(worker.events("error"), [])
    queue.ensure(results_ms=3_600_000)
    for value in ({"url": "ü"}, "", 0, False, None, "x" * (RESULT_BYTES - 2)):
        same(queue.wait(queue.add(name, value).id), value)
    same(asyncio.run(queue.wait_async(queue.add(name, [1]))), [1])
    for value, text in (("object", "not JSON serializable"), ("ü" * (RESULT_BYTES // 2), "262144 bytes")):
        added = queue.add(name, value)
        scene.test.assertRaisesRegex(kontiki.KontikiError, text, queue.wait, added)
        worker.awaits("error", id=added.id, kind="KontikiError")
        has(queue.get(added.id), outcome="accepted", delivery_count=1)


def large_results_fit_a_proxy_or_are_left_out(scene):
    queue, proxy, large = queue_of(scene, results_ms=3_600_000), scene.proxy(), "x" * 200_000
    added = queue.add_many([{"name": "answer", "data": large}] * 12)
    worker = scene.worker([proxy.url], concurrency=12)
    assert all(queue.wait(one) == large for one in added)
    assert max(len(request.body) for request in proxy.requests) < 1 << 20
    scene.counts()
    fates = iter([413])
    proxy.fate = lambda path: next(fates, None) if "/next" in path or "/accept" in path else None
    scene.test.assertRaisesRegex(kontiki.KontikiError, "413", queue.wait, queue.add("answer", large))
    same(len(worker.started()), 13)


def progress_shows_until_a_cancellation_aborts_the_handler(scene):
    queue, proxy = queue_of(scene), scene.proxy()
    worker = scene.worker([proxy.url])
    added = queue.add(name_for(scene, "report"))
    until("the newest progress shows", lambda: queue.get(added.id)["progress"] == {"rows": 999})
    assert queue.cancel(added.id)
    cancelled_at = time.monotonic()
    worker.awaits("error", kind="LockLost")
    assert time.monotonic() - cancelled_at < 20, "a third of the lock is 100 s"
    scene.test.assertRaisesRegex(kontiki.JobFailed, "cancelled", queue.wait, added)
    assert len(proxy.seen("/extend")) < 20 and b"999" in proxy.seen("/extend")[-1].body
    scene.open(added.id)
    queue.wait(queue.add("quick"))


def a_lock_is_renewed_if_progress_is_refused(scene):
    queue, proxy = queue_of(scene, lock_ms=SHORT_LOCK_MS), scene.proxy()
    proxy.fate = lambda path: 400 if "/extend" in path and not proxy.seen("/extend") else None
    queue.add("report", id="a")
    worker = scene.worker([proxy.url])
    scene.outlasts_its_lock("a")
    same([b"progress" in request.body for request in proxy.seen("/extend")[:3]], [True, False, False])
    same((worker.started(), len(worker.events("error"))), (["a"], 1))


def a_job_knows_its_priority_headers_and_last_try(scene):
    queue = queue_of(scene, priorities=True, tries=2)
    queue.add_many({"name": "facts", "id": level, "priority": level, "headers": {"by": "Zoë"}}
                   for level in ("low", "highest", "normal"))
    worker = scene.worker()
    scene.counts(dead=3)
    same([(event["priority"], event["is_last_try"]) for event in worker.events("start")],
         [(level, is_last) for level in ("highest", "normal", "low") for is_last in (False, True)])
    has(worker.awaits("start", 2), headers={"by": "Zoë"}, added_ms=queue.get("highest")["timestamp_ms"])


def a_spare_try_saves_a_last_try_from_a_crash(scene):
    queue = queue_of(scene, tries=3, lock_ms=SHORT_LOCK_MS)
    added = queue.add("hold", id="a")
    path = f"/queues/{scene.queue}/{scene.queue}"
    [taken] = scene.http.post(f"{path}/take?wait=20s")["messages"]
    scene.http.post(f"{path}/release", {"receipts": [taken["receipt"]]})
    first = scene.worker(concurrency=2, handlers={"hold": {"tries": 2}})
    first.awaits("start", attempt=2)
    first.process.kill()
    scene.worker(concurrency=2, handlers={"hold": {"tries": 2}}).awaits("start", attempt=3)
    scene.open("a")
    queue.wait(added)


WAYS = {
    a_lock_is_renewed_if_progress_is_refused: "threads",
    a_spare_try_saves_a_last_try_from_a_crash: "threads",
    progress_shows_until_a_cancellation_aborts_the_handler: "threads asyncio fork spawn",
    a_result_is_stored_or_explained: "threads asyncio fork spawn",
    large_results_fit_a_proxy_or_are_left_out: "threads",
    a_job_knows_its_priority_headers_and_last_try: "threads fork",
}


class PythonResults(ProcessTest):
    def test_situations(self):
        brokers = self.cluster(1, 2, 3)
        self.http, self.urls = Http(brokers[0]), [f"http://{broker.http}" for broker in brokers]
        play(self, [(situation, way) for situation, ways in WAYS.items() for way in ways.split()], at_once=5)


if __name__ == "__main__":
    unittest.main()
