"""Situations of a worker in a healthy cluster."""
import json
import re
import signal
import time

from _http import b64

from .scene import SHORT_LOCK_MS, has, same

HOUR = 3600


def numbered(count, data=None):
    return {f"job{number}": data for number in range(count)}


def long_jobs_share_renewals_and_run_once(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    jobs = numbered(8, ["hold"])
    scene.add(**jobs)
    proxy = scene.proxy()
    worker = scene.worker([proxy.url], concurrency=8)
    worker.awaits("start", 8)
    scene.outlasts_its_lock("job0")
    same(len(json.loads(proxy.seen("/extend")[-1].body)["receipts"]), 8)
    scene.http.post(f"/api/queues/{scene.queue}/pause")
    scene.open(*jobs)
    scene.counts()
    same(sorted(worker.started()), list(jobs))


def a_blocking_handler_stops_neither_renewals_nor_verdicts(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add(quick=None, slow=["block"])
    worker = scene.worker(concurrency=2)
    scene.job("quick", outcome="accepted")
    scene.http.post(f"/api/queues/{scene.queue}/pause")
    scene.outlasts_its_lock("slow")
    scene.open("slow")
    scene.counts()
    same(sorted(worker.started()), ["quick", "slow"])


def a_backlog_longer_than_the_lock_runs_once(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    jobs = numbered(80, ["sleep", 0.5])
    scene.add(**jobs)
    worker = scene.worker(concurrency=6)
    worker.awaits("start", 80)
    scene.counts()
    same(sorted(worker.started()), sorted(jobs))


def a_backlog_shares_requests(scene):
    scene.create(partitions=3)
    jobs = numbered(600, "x" * 3000)  # a take of 64 comes in chunks
    scene.add(**jobs)
    proxy = scene.proxy()
    proxy.fate = lambda path: time.sleep(0.05)  # a slow link, so that handlers are quicker than requests
    worker = scene.worker([proxy.url], concurrency=64)
    scene.counts()
    same(sorted(worker.started()), sorted(jobs))
    assert len(proxy.requests) < len(jobs) / 2, len(proxy.requests)


def only_free_slots_are_filled_and_each_at_once(scene):
    scene.create()
    scene.add(**numbered(10, ["hold"]))
    worker = scene.worker(concurrency=3)
    worker.awaits("start", 3)
    scene.counts(locked=3, ready=7)
    scene.open(worker.started()[1])
    worker.awaits("start", 4)
    scene.counts(locked=3, ready=6)


def last_tries_fill_all_slots(scene):
    scene.create(tries=1)
    scene.add(**numbered(5, ["hold"]))
    scene.worker(concurrency=5).awaits("start", 5)


def a_killed_worker_repeats_only_running_jobs(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add(done=None, running=["hold"])
    first = scene.worker()
    first.awaits("start", id="running")
    scene.job("done", outcome="accepted")
    first.process.kill()
    first.process.wait()
    scene.open("running")
    second = scene.worker()
    scene.counts()
    same(second.started(), ["running"])


def sigterm_lets_running_jobs_end(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add(running=["hold"])
    worker = scene.worker(grace=HOUR)
    worker.awaits("start")
    scene.add(later=None)
    worker.process.terminate()
    scene.outlasts_its_lock("running")
    scene.open("running")
    same(worker.ends(), {})
    has(scene.job("running"), outcome="accepted")
    has(scene.job("later"), state="ready", delivery_count=0)


def the_end_of_the_grace_costs_no_try(scene):
    scene.create(tries=1)
    scene.add(obeys=["obey"], deaf=["hold"])
    worker = scene.worker([scene.proxy().url], concurrency=2, grace=0.2)  # the proxy passes on a verdict that is slow
    worker.awaits("start", 2)
    worker.process.send_signal(signal.SIGINT)
    same(worker.ends(), {})
    scene.counts(ready=2)
    same({event["id"] for event in worker.events("error")} - {None}, {"obeys", "deaf"})


def the_last_take_is_given_back(scene):
    scene.create(tries=1)
    scene.add(first=["hold and stop"])
    proxy = scene.proxy()

    def fate(path):
        if "max=1&wait" in path:  # the take for the second slot
            scene.open("first")
            scene.job("first", outcome="accepted")
            scene.add(late=None)
    proxy.fate = fate
    worker = scene.worker([proxy.url], concurrency=2, grace=HOUR)
    same(worker.ends(), {})
    same(worker.started(), ["first"])
    assert proxy.seen("/give-back")
    scene.counts(ready=1)


def a_lost_lock_aborts_one_job_and_frees_its_key(scene):
    scene.create(lock_ms=2 * SHORT_LOCK_MS, ordered=True)
    scene.add(key="a", cancelled=["hold"], behind=None)
    scene.add(key="b", other=["obey"])
    proxy = scene.proxy()
    worker = scene.worker([proxy.url], concurrency=2)
    worker.awaits("start", 2)
    has(scene.caller().call("cancel", "cancelled"), value=True)
    worker.awaits("abort", id="cancelled")
    worker.awaits("error", id="cancelled", status=409)
    same(proxy.seen("/next") + proxy.seen("/give-back"), [])
    scene.open("cancelled")
    worker.awaits("start", id="behind")
    same(list(json.loads(proxy.seen("/next")[0].body)), ["give_back"])
    scene.open("other")
    scene.counts()
    same(worker.events("abort", id="other"), [])


def a_timeout_fails_the_try_and_keeps_the_slot(scene):
    scene.create(backoff_ms=HOUR * 1000, backoff_max_ms=HOUR * 1000)
    scene.add("once", obeys=["obey"])
    scene.add("often", deaf=["block"])
    scene.add(later=None)
    worker = scene.worker(handlers={"once": {"timeout": 0.2, "tries": 1}, "often": {"timeout": 0.2}, "job": {}})
    scene.job("obeys", state="dead", last_error="timeout")
    worker.awaits("start", id="deaf")
    time.sleep(3)  # beyond the time for an aborted handler
    has(scene.job("deaf"), state="locked")
    scene.open("deaf")
    scene.job("deaf", state="waiting", last_error="timeout")
    scene.counts(dead=1, waiting=1)
    same(worker.started(), ["obeys", "deaf", "later"])


def each_end_of_a_handler_has_its_verdict(scene, queues=None):
    scene.create(tries=3)
    scene.add(fine=None, failed=["fail", "no mailbox"], later=["fail later", "no stamp"], odd=["fail oddly"],
              rejected=["Reject", "spam"], retried=["Retry", 100 * HOUR], snoozed=["Snooze", HOUR],
              long=["fail", "€" * 20_000], half=["Reject", "a\ud800"])
    scene.add("twice", limited=["fail", "again"], insisting=["Retry", 0])
    scene.add("newer", unknown=None)
    worker = scene.worker(queues=queues, handlers={"job": {}, "twice": {"tries": 2}}, concurrency=12,
                          unknown_name_wait=0)
    scene.counts(dead=9, waiting=2)
    has(scene.job("fine"), outcome="accepted")
    for id, tries, reason in (("failed", 3, "no mailbox"), ("later", 3, "no stamp"), ("odd", 3, ""), ("long", 3, "€€"),
                              ("rejected", 1, "spam"), ("half", 1, "a"), ("limited", 2, "again"), ("insisting", 2, ""),
                              ("unknown", 3, "This worker has no handler for the name 'newer'")):
        job = scene.job(id)
        has(job, state="dead", delivery_count=tries)
        assert re.split("Error: |panic: ", job["last_error"], maxsplit=1)[-1].startswith(reason), job
    traced = "later" if scene.is_go else "failed"  # in Go, only a panic has a trace
    assert "application." in json.dumps(scene.job(traced)["headers"]), "the letter has no trace"
    for id, tries, hours in (("retried", 1, 100), ("snoozed", 0, 1)):
        job = scene.job(id)
        same((job["delivery_count"], round((job["due_ms"] / 1000 - time.time()) / HOUR)), (tries, hours))
    same([event["attempt"] for event in worker.events("start", id="failed")], [1, 2, 3])
    same(len(worker.events("error", id="failed", message="no mailbox")), 3)


def several_queues_have_the_same_verdicts(scene):
    scene.create(f"{scene.queue}-2")
    each_end_of_a_handler_has_its_verdict(scene, [f"{scene.queue}-2:3", f"{scene.queue}:1"])


def the_first_queue_comes_first(scene):
    urgent = f"{scene.queue}-2"
    for queue in (scene.queue, urgent):
        scene.create(queue)
        scene.add(queue=queue, **numbered(2))
    proxy = scene.proxy()
    worker = scene.worker([proxy.url], [urgent, scene.queue])
    for queue in (urgent, scene.queue):
        worker.awaits("start", 2, queue=queue)
    # The order of the jobs is no proof: a take passes over a queue whose leader changes.
    same(proxy.seen("max="), proxy.seen(f"from={urgent},{scene.queue}&"))


def the_star_gets_any_value(scene):
    scene.create(unique_ms=60_000)
    texts = ["grüß dich", "", "[" * 5000, '{"name":"Ada","age":36}', '{"name":1,"data":2}']
    scene.send([*({"value": b64(text)} for text in texts), {"value": None},
                {"value": b64(b"\xff\x00"), "key": b64(b"\xfe"), "unique_id": "bytes"}])
    scene.add("名前", key="ключ", named={"to": ["ü"]})
    worker = scene.worker()
    for offset, text in enumerate([*texts, None]):
        has(worker.awaits("start", id=f"0-{offset}"), name=None, data=text, key=None)
    has(worker.awaits("start", id="bytes"), name=None, data=[255, 0], key="0xfe")
    has(worker.awaits("start", id="named"), name="名前", data={"to": ["ü"]}, key="ключ", queue=scene.queue, attempt=1)


def run_needs_a_queue(scene):
    has(scene.worker().ends(), kind="KontikiError", status=404, code=40401)
    scene.http.post("/api/topics", {"name": scene.queue})
    assert "is not a queue" in scene.worker().ends()["message"]
    assert re.search(r"ensure\(.*adopt|Ensure with Adopt", scene.caller().call("ensure")["message"])


def a_deleted_queue_ends_the_worker(scene):
    scene.create()
    scene.add(first=None)
    worker = scene.worker()
    scene.counts()
    scene.http.must("DELETE", f"/api/queues/{scene.queue}?force=true")
    has(worker.ends(), status=404)
