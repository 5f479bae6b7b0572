"""The automatic prefetch keeps each promise of a queue, in each way to run handlers. ONLY=text chooses situations.

A worker holds jobs only while its machine is quick. So most workers here are eager: every handler and every answer
counts as quick, and only the deadline of held jobs is the real one. A situation plays rounds until jobs were held, and
it checks its promise in every round.
"""
import itertools
import time
import unittest
from collections.abc import Iterator
from typing import Any

from _cluster import HANG_SECONDS, ProcessTest
from _http import Http
from _libraries import compile_typescript
from _libraries.proxy import Proxy
from _libraries.scene import LANGUAGES, PYTHON_WAYS, SHORT_LOCK_MS, Application, Scene, play, same, until

LOCKED_MAX = 129  # for one slot, as the guarantees say
ROUNDS_MIN = 8


def rounds() -> Iterator[int]:
    deadline = time.monotonic() + 2 * HANG_SECONDS
    for number in itertools.count():
        assert number < ROUNDS_MIN or time.monotonic() < deadline, f"the worker has held no job in {number} rounds"
        yield number


def jobs_of(prefix: str, count: int, data: object = None) -> dict[str, object]:
    return {f"{prefix}-{number}": data for number in range(count)}


def around(number: int, data: object) -> dict[str, object]:
    """The job middle-NUMBER has the data, and stands among quick jobs."""
    return {**jobs_of(f"before-{number}", 40), f"middle-{number}": data, **jobs_of(f"behind-{number}", 20)}


def start(scene: Scene, proxy: Proxy, **options: Any) -> Application:
    return scene.worker([proxy.url], **{"has_listeners": False, "is_eager": True, **options})


def has_given_back(proxy: Proxy) -> bool:
    return any(b"keep_place" in request.body for request in proxy.requests)


def attempts_of(*workers: Application) -> set[int]:
    return {event["attempt"] for worker in workers for event in worker.events("start")}


def locked(scene: Scene) -> int:
    return int(scene.http.get(f"/api/queues/{scene.queue}")["locked"])


def one_slot_keeps_the_order(scene: Scene) -> None:
    """The held jobs run out of time at different moments: just before their turn, and long before it."""
    scene.create()
    proxy = scene.proxy()
    worker = start(scene, proxy)
    added: list[str] = []
    for number in rounds():
        jobs = {id: data for place, seconds in enumerate((0.08, 0.1, 0.3))
                for id, data in around(3 * number + place, ["sleep", seconds]).items()}
        scene.add(**jobs)
        added += jobs
        scene.counts()
        same([pair for pair in itertools.zip_longest(worker.started(), added) if pair[0] != pair[1]], [])
        same(attempts_of(worker), {1})
        if has_given_back(proxy):
            break


def short_jobs_do_not_wait_behind_a_long_one(scene: Scene) -> None:
    """The long job blocks the event loop, if the worker has one."""
    scene.create()
    proxy = scene.proxy()
    worker = start(scene, proxy)
    for number in rounds():
        scene.add(**around(number, ["block"]))
        worker.awaits("start", id=f"middle-{number}")
        scene.counts(locked=1, ready=20)
        scene.job(f"behind-{number}-0", state="ready", delivery_count=0)
        scene.open(f"middle-{number}")
        scene.counts()
        if has_given_back(proxy):
            break
    same(attempts_of(worker), {1})


def four_slow_jobs_run_at_four_workers(scene: Scene) -> None:
    """Quick jobs come first, so that a worker with room gets more than one of the slow jobs."""
    scene.create()
    proxy = scene.proxy()
    workers = [start(scene, proxy) for _ in range(4)]
    for number in rounds():
        slow = jobs_of(f"slow-{number}", 4, ["hold"])
        scene.add(**jobs_of(f"quick-{number}", 100), **slow)
        until("each worker runs a slow job", lambda: all(slow.keys() & worker.started() for worker in workers))
        scene.open(*slow)
        scene.counts()
        if has_given_back(proxy):
            break
    same(attempts_of(*workers), {1})


def a_crash_costs_a_held_job_only_its_first_try(scene: Scene) -> None:
    scene.create(tries=3, lock_ms=SHORT_LOCK_MS)
    proxy = scene.proxy()
    for number in rounds():
        scene.add(**around(number, ["crash", 2]))
        first = start(scene, proxy)
        first.process.wait(HANG_SECONDS)
        count = locked(scene)
        assert count <= LOCKED_MAX, count
        if count > 1:
            break
        scene.http.post(f"/api/queues/{scene.queue}/purge")
    second = start(scene, proxy)
    second.process.wait(HANG_SECONDS)
    third = start(scene, proxy)
    scene.counts()
    last_tries = second.events("start", attempt=3) + third.events("start", attempt=3)
    same([event["id"] for event in last_tries], [f"middle-{number}"])
    same({*first.started(), *second.started(), *third.started()}, set(around(number, None)))


def a_stop_gives_held_jobs_back(scene: Scene) -> None:
    scene.create()
    proxy = scene.proxy()
    for number in rounds():
        scene.open(f"middle-{number}")
        scene.add(**around(number, ["hold and stop"]))
        worker = start(scene, proxy)
        same((worker.ends(), worker.started()[-1], attempts_of(worker)), ({}, f"middle-{number}", {1}))
        scene.counts(ready=20)
        for place in (0, 19):
            scene.job(f"behind-{number}-{place}", state="ready", delivery_count=0)
        if has_given_back(proxy):
            break


def no_held_job_starts_after(scene: Scene, action: str) -> None:
    """One job may still start: the one for the free slot, as without prefetch."""
    scene.create()
    proxy = scene.proxy()
    worker = start(scene, proxy)
    route = f"/api/queues/{scene.queue}"
    for number in rounds():
        jobs, before = jobs_of(f"job-{number}", 100, ["sleep", 0.003]), len(worker.started())
        scene.add(**jobs)
        worker.awaits("start", before + 10)
        was_holding = any("prefetch=" in request.path for request in proxy.requests[-3:])
        scene.http.post(f"{route}/{action}", {"ids": list(jobs)} if action == "jobs/cancel" else None)
        started = len(worker.started())
        if action == "pause":
            until("the worker has no job", lambda: locked(scene) == 0)
            assert len(worker.started()) <= started + 1, worker.started()[started:]
            scene.http.post(f"{route}/purge")
            scene.http.post(f"{route}/resume")
        scene.add(**{f"last-{number}": None})
        worker.awaits("start", id=f"last-{number}")
        assert len(worker.started()) <= started + 2, worker.started()[started:]
        if was_holding and started < before + len(jobs):
            break


def no_held_job_starts_after_a_pause(scene: Scene) -> None:
    no_held_job_starts_after(scene, "pause")


def no_held_job_starts_after_a_purge(scene: Scene) -> None:
    no_held_job_starts_after(scene, "purge")


def no_held_job_starts_after_its_cancellation(scene: Scene) -> None:
    no_held_job_starts_after(scene, "jobs/cancel")


def quick_jobs_are_prefetched_by_default(scene: Scene) -> None:
    scene.create()
    proxy = scene.proxy()
    start(scene, proxy, is_eager=False)
    for number in rounds():
        scene.add(**jobs_of(f"job-{number}", 20))
        scene.counts()
        if proxy.seen("prefetch="):
            break


def holds_nothing(scene: Scene, data: object = None, delay: float = 0, **options: Any) -> None:
    jobs = jobs_of("job", 12, data)
    scene.add(**jobs)
    proxy = scene.proxy()
    proxy.fate = lambda path: time.sleep(delay)
    worker = start(scene, proxy, **options)
    scene.counts()
    same(worker.started(), list(jobs))
    # Before the first verdict is answered, the worker cannot know that answers are slow.
    same([request.path for request in proxy.seen("/next")[1 if delay else 0:] if "prefetch=" in request.path], [])


def the_option_0_turns_it_off(scene: Scene) -> None:
    scene.create()
    holds_nothing(scene, prefetch=0)


def slow_jobs_are_not_held(scene: Scene) -> None:
    scene.create()
    holds_nothing(scene, ["sleep", 0.03], is_eager=False)


def a_slow_link_closes_the_room(scene: Scene) -> None:
    scene.create()
    holds_nothing(scene, delay=0.06, is_eager=False)


def a_queue_with_two_tries_holds_nothing(scene: Scene) -> None:
    scene.create(tries=2)
    holds_nothing(scene)


def a_handler_with_two_tries_holds_nothing(scene: Scene) -> None:
    scene.create(tries=5)
    holds_nothing(scene, handlers={"job": {"tries": 2}})


def a_job_with_two_own_tries_keeps_its_place(scene: Scene) -> None:
    """The leader gives it only to a free slot, so the worker must first run the jobs that it holds."""
    scene.create(tries=5)
    before, behind = jobs_of("before", 40), jobs_of("behind", 20)
    scene.add(**before)
    scene.caller().call("add", "job", None, id="middle", tries=2)
    scene.add(**behind)
    worker = start(scene, scene.proxy())
    scene.counts()
    same(worker.started(), [*before, "middle", *behind])


ALL_WAYS = [one_slot_keeps_the_order, short_jobs_do_not_wait_behind_a_long_one, a_stop_gives_held_jobs_back,
            no_held_job_starts_after_a_pause]
BOTH_LANGUAGES = [a_crash_costs_a_held_job_only_its_first_try, four_slow_jobs_run_at_four_workers,
                  no_held_job_starts_after_a_purge, no_held_job_starts_after_its_cancellation,
                  the_option_0_turns_it_off, slow_jobs_are_not_held, a_slow_link_closes_the_room,
                  a_queue_with_two_tries_holds_nothing, a_handler_with_two_tries_holds_nothing,
                  a_job_with_two_own_tries_keeps_its_place, quick_jobs_are_prefetched_by_default]


class LibraryQuickJobs(ProcessTest):
    def test_situations(self) -> None:
        compile_typescript()
        [broker] = self.cluster(1)
        self.http, self.urls = Http(broker), [f"http://{broker.http}"]
        rows = [*itertools.product(BOTH_LANGUAGES, LANGUAGES), *itertools.product(ALL_WAYS, LANGUAGES | PYTHON_WAYS)]
        play(self, rows, at_once=3)


if __name__ == "__main__":
    unittest.main()
