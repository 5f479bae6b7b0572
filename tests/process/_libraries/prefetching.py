"""Situations of a worker with the option prefetch."""
from .crashes import fail_once, take
from .scene import SHORT_LOCK_MS, same, until


def prefetched_jobs_are_renewed_and_a_stop_costs_them_no_try(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add(running=["hold"], held=None, cancelled=None, third=None, beyond=None)
    worker = scene.worker(prefetch=3)
    worker.awaits("start")
    scene.counts(locked=4, ready=1)
    scene.outlasts_its_lock("held")
    scene.http.post(f"/api/queues/{scene.queue}/jobs/cancel", {"ids": ["cancelled"]})
    scene.job("beyond", state="locked")
    worker.process.terminate()
    for id in ("held", "third", "beyond"):
        scene.job(id, state="ready", delivery_count=0)
    scene.open("running")
    same((worker.ends(), worker.started()), ({}, ["running"]))


def each_prefetched_job_runs_once(scene):
    scene.create()
    ids = [str(number) for number in range(40)]
    scene.add(**dict.fromkeys(ids))
    worker = scene.worker(prefetch=16, burst=True)
    same((worker.ends(), sorted(worker.started(), key=int)), ({}, ids))
    scene.counts()


def a_last_try_is_not_prefetched_and_does_not_starve(scene):
    scene.create(tries=2)
    scene.add(last=None)
    fail_once(scene)
    path, receipt = f"/queues/{scene.queue}/{scene.queue}", take(scene)
    scene.add(running=["hold"])
    proxy = scene.proxy()
    worker = scene.worker([proxy.url], prefetch=4)
    worker.awaits("start")
    scene.http.post(f"{path}/give-back", {"receipts": [{"receipt": receipt, "keep_place": True}]})
    until("the worker gives it back", lambda: any(b"keep_place" in one.body for one in proxy.requests))
    scene.job("last", state="ready", delivery_count=1)
    scene.add(**dict.fromkeys(map(str, range(40))))
    scene.open("running")
    worker.awaits("start", id="last", attempt=2)
    assert worker.started().index("last") < 10, worker.started()
    scene.counts()
