"""Python's worker beside bad jobs, in deploys, and inside an application. ONLY=text chooses situations."""
import signal
import time
import unittest

from _cluster import HANG_SECONDS, ProcessTest, pause_process
from _http import Http
from _libraries.scene import SHORT_LOCK_MS, has, play, same, until


def take(scene, lock="5m"):
    return scene.http.post(f"/queues/{scene.queue}/{scene.queue}/take?wait=20s&lock={lock}")["messages"][0]["receipt"]


def settle(scene, verdict, receipt, **fields):
    scene.http.post(f"/queues/{scene.queue}/{scene.queue}/{verdict}", {"receipts": [receipt], **fields})


def only_a_last_try_after_a_crash_runs_alone(scene):
    scene.create(tries=2)
    scene.add("hold", failed=None, crashed=None, running=None)
    failed, crashed = take(scene), take(scene)
    worker = scene.worker(concurrency=4, has_endless_drain=True)
    worker.awaits("start", id="running")
    settle(scene, "release", failed, reason="no stamp")
    worker.awaits("start", id="failed", attempt=2)
    settle(scene, "extend?lock=1s", crashed)
    worker.logs("has its last try after a crash")
    scene.job("crashed", state="ready", delivery_count=1)
    scene.open("running", "failed")
    worker.awaits("start", id="crashed", attempt=2)
    scene.add("hold", **dict.fromkeys("abcdefg"))
    time.sleep(1)
    same(worker.started(), ["running", "failed", "crashed"])
    scene.open("crashed", *"abc")
    worker.awaits("start", id="g")


def a_last_try_after_a_crash_runs_alone_among_all_workers_of_the_process(scene):
    other = f"{scene.queue}-other"
    scene.create(tries=2)
    scene.create(other)
    scene.add("hold", crashed=None)
    crashed = take(scene)
    scene.add("hold", queue=other, running=None)
    worker = scene.worker(second_queue=other, has_endless_drain=True)
    worker.awaits("start", id="running")
    settle(scene, "extend?lock=1s", crashed)
    worker.logs("has its last try after a crash")
    scene.job("crashed", state="ready", delivery_count=1)
    same(worker.started(), ["running"])
    scene.open("running")
    worker.awaits("start", id="crashed", attempt=2)
    scene.add("hold", queue=other, later=None)
    time.sleep(1)
    same(worker.started(), ["running", "crashed"])
    scene.open("crashed")
    worker.awaits("start", id="later")


def a_last_try_after_a_crash_waits_in_the_queue_and_keeps_its_place(scene):
    scene.create(tries=2)
    scene.add("quick", crashed=None)
    crashed = take(scene)
    scene.add("hold", first=None)
    worker = scene.worker(concurrency=2, has_endless_drain=True)
    worker.awaits("start")
    scene.http.post(f"/api/queues/{scene.queue}/pause")
    settle(scene, "extend?lock=1s", crashed)
    scene.job("crashed", state="ready")
    scene.add("quick", **dict.fromkeys("abcdefgh"))
    scene.add("hold", last=None)
    scene.http.post(f"/api/queues/{scene.queue}/resume")
    worker.logs("has its last try after a crash")
    scene.job("crashed", state="ready")
    scene.open("first")
    worker.awaits("start", id="last")
    assert "crashed" in worker.started()[:5], worker.started()
    scene.open("last")
    scene.counts()


def a_stuck_handler_keeps_its_key_until_all_are_stuck(scene):
    scene.create(ordered=True, lock_ms=SHORT_LOCK_MS)
    scene.add("hold", key="a", stuck=None)
    scene.add("quick", key="a", behind=None)
    worker = scene.worker(concurrency=2, handlers={"hold": {"timeout": 0.2}})
    for kind in ("HandlerTimeout", "HandlerStuck"):
        worker.awaits("error", id="stuck", kind=kind)
    scene.add("quick", key="b", sound=None)
    scene.add("hold", key="b", second=None)
    has(worker.ends(), kind="WorkerStuck")
    same(worker.started(), ["stuck", "sound", "second"])
    has(scene.job("stuck"), last_error="timeout", delivery_count=1)


def a_cancelled_job_is_not_stuck(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add("hold", cancelled=None)
    scene.add("quick", **dict.fromkeys("abcdef"))
    worker = scene.worker()
    worker.awaits("start")
    scene.http.post(f"/api/queues/{scene.queue}/jobs/cancel", {"ids": ["cancelled"]})
    worker.awaits("error", kind="LockLost")
    time.sleep(3)  # beyond the time for an aborted handler, in which no event may come
    scene.open("cancelled")
    scene.counts()
    same(worker.events("error", kind="HandlerStuck"), [])
    same(len({event["thread"] for event in worker.events("start")}), 1)


def a_thawed_worker_starts_no_stale_job(scene):
    scene.create(lock_ms=3000)
    scene.add("quick", stale=None)
    proxy = scene.proxy()

    def freeze(path):
        if "/take" in path and not proxy.seen("/take"):
            pause_process(worker.process)
    proxy.fate = freeze
    worker = scene.worker([proxy.url])
    scene.job("stale", delivery_count=1)
    settle(scene, "accept", take(scene))
    worker.process.send_signal(signal.SIGCONT)
    scene.add("quick", fresh=None)
    has(worker.awaits("start"), id="fresh")


def an_unknown_name_waits_for_another_worker(scene):
    scene.create(tries=1)
    scene.add("lambda", new=None)
    proxy = scene.proxy()
    old = scene.worker([proxy.url])
    until("the job is given back twice", lambda: len(proxy.seen("/next")) >= 2)
    old.process.terminate()
    same((old.ends(), len(old.events("error", kind="UnknownName"))), ({}, 1))
    scene.add("lamda", misspelled=None)
    scene.worker(handlers={"lambda": {}})
    scene.job("new", outcome="accepted")
    scene.job("misspelled", state="waiting")
    scene.worker(handlers={"lambda": {}}, unknown_name_wait=0)
    scene.job("misspelled", state="dead", last_error="This worker has no handler for the name 'lamda'.")


def coroutines_share_a_loop_and_are_cancelled(scene):
    scene.create(tries=1)
    scene.add("sleep", first=0)
    scene.add("exit_with_picture", a=None, b=None, c=None)
    scene.add("sleep", slow=3600)
    worker = scene.worker(handlers={"sleep": {"timeout": 3}})
    scene.job("slow", state="dead", last_error="timeout")
    same(len(worker.events("cancelled", id="slow", reason="HandlerTimeout")), 1)
    same(len({event["loop"] for event in worker.events("start") + worker.events("serving") if "loop" in event}), 1)
    has(worker.awaits("start", id="c"), pictures=1)


def a_blocked_loop_keeps_locks_and_starts_nothing_after_a_stop(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add("block", a=None, b=None, c=None)
    worker = scene.worker(concurrency=3, grace=3600)
    scene.open(first := worker.awaits("start")["id"])
    scene.job(first, outcome="accepted")
    scene.outlasts_its_lock(second := worker.awaits("start", 2)["id"])
    worker.process.terminate()
    worker.logs("is stopping")
    scene.open(second)
    same((worker.ends(), worker.started()), ({}, [first, second]))
    scene.counts(ready=1)


def the_end_of_the_loop_costs_no_try(scene):
    scene.create(tries=1)
    scene.add("sleep", slow=3600)
    worker = scene.worker()
    worker.awaits("start")
    scene.open("main")
    same(worker.ends(), {})
    scene.counts(ready=1)


def failures_show_their_causes(scene):
    scene.create(tries=2)
    reasons = {"chain": "ValueError: no charge: the bank is closed", "retry": "ConnectionError: the bank is closed",
               "reject": "stolen: the bank is closed",
               "group": "ExceptionGroup: both (2 sub-exceptions): the bank is closed; 'iban' (KeyError)"}
    scene.add("fail", **{id: id for id in reasons})
    worker = scene.worker(on_error=None, name="w")
    worker.logs(f"The worker w has started: queues {scene.queue}; concurrency 1.")
    worker.logs("has failed in try 1: 'ConnectionError: the bank is closed'")
    for id, reason in reasons.items():
        tries = scene.job(id, state="dead", last_error=reason)["delivery_count"]
        worker.logs(f"The job '{id}' ('fail') of the queue '{scene.queue}' is dead after try {tries}: {reason!r}")


def a_second_ctrl_c_gives_jobs_back(scene):
    scene.create(tries=1)
    scene.add("hold", held=None)
    worker = scene.worker(grace=3600)
    worker.awaits("start")
    worker.process.send_signal(signal.SIGINT)
    worker.logs("Press Ctrl-C again")
    time.sleep(0.6)
    worker.process.send_signal(signal.SIGINT)
    same(worker.ends(), {})
    worker.awaits("error", kind="GraceEnded")
    worker.logs("has stopped.")
    scene.counts(ready=1)


def a_program_with_a_server_ends_at_sigterm(scene):
    scene.create()
    for signals in (True, False):
        worker = scene.worker(has_server=True, grace=0, signals=signals)
        worker.logs("has started")
        worker.process.terminate()
        same((worker.process.wait(HANG_SECONDS), bool(worker.events("end"))), (-signal.SIGTERM, signals))


WAYS = {
    a_stuck_handler_keeps_its_key_until_all_are_stuck: "threads",
    a_blocked_loop_keeps_locks_and_starts_nothing_after_a_stop: "threads asyncio",
    a_program_with_a_server_ends_at_sigterm: "threads asyncio",
    only_a_last_try_after_a_crash_runs_alone: "threads",
    a_last_try_after_a_crash_runs_alone_among_all_workers_of_the_process: "threads",
    a_last_try_after_a_crash_waits_in_the_queue_and_keeps_its_place: "threads",
    a_cancelled_job_is_not_stuck: "threads",
    a_thawed_worker_starts_no_stale_job: "threads",
    an_unknown_name_waits_for_another_worker: "threads",
    coroutines_share_a_loop_and_are_cancelled: "threads asyncio fork",
    the_end_of_the_loop_costs_no_try: "asyncio",
    failures_show_their_causes: "threads fork",
    a_second_ctrl_c_gives_jobs_back: "threads fork",
}


class PythonWorkers(ProcessTest):
    def test_situations(self):
        [broker] = self.cluster(1)
        self.http, self.urls = Http(broker), [f"http://{broker.http}"]
        play(self, [(situation, way) for situation, ways in WAYS.items() for way in ways.split()], at_once=6)


if __name__ == "__main__":
    unittest.main()
