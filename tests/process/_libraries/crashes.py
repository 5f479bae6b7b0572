"""Situations in which a worker dies during a last try."""
from .scene import SHORT_LOCK_MS, same


def take(scene, query=""):
    [taken] = scene.http.post(f"/queues/{scene.queue}/{scene.queue}/take?wait=20s{query}")["messages"]
    return taken["receipt"]


def fail_once(scene):
    scene.http.post(f"/queues/{scene.queue}/{scene.queue}/release", {"receipts": [take(scene)], "reason": "no stamp"})


def a_crash_costs_no_last_try_after_an_ordinary_failure(scene):
    scene.create(tries=2, lock_ms=SHORT_LOCK_MS)
    scene.add(sound=["hold"])
    fail_once(scene)
    first = scene.worker(concurrency=4)
    first.awaits("start", attempt=2)
    first.process.kill()
    scene.job("sound", state="ready", delivery_count=1, last_error="the lock ended without a verdict")
    scene.worker(concurrency=4).awaits("start", attempt=2)
    scene.open("sound")
    scene.counts()


def a_job_that_crashes_its_spare_try_is_dead(scene):
    scene.create(tries=2, lock_ms=SHORT_LOCK_MS)
    scene.add(bad=["hold"])
    fail_once(scene)
    for _ in range(2):
        worker = scene.worker(concurrency=4)
        worker.awaits("start", attempt=2)
        worker.process.kill()
    scene.counts(dead=1)


def only_a_take_that_asks_gets_a_spare_try(scene):
    scene.create(tries=2)
    scene.add(plain=None)
    fail_once(scene)
    take(scene, "&lock=1s")
    scene.counts(dead=1)
    same(scene.http.ask("POST", f"/queues/{scene.queue}/{scene.queue}/take?spare=perhaps")[0], 400)
