"""Situations in which a job, a wait or an error must not hold up or hide the others."""
import threading

from _cluster import HANG_SECONDS, free_ports

from .scene import has, same, until


def crash_first_tries(scene, count):
    """The jobs come again as after the death of their worker."""
    path = f"/queues/{scene.queue}/{scene.queue}"
    taken = [scene.http.post(f"{path}/take?wait=20s")["messages"][0]["receipt"] for _ in range(count)]
    return [lambda receipt=receipt: scene.http.post(f"{path}/extend?lock=1s", {"receipts": [receipt]})
            for receipt in taken]


def a_long_rerun_lets_other_jobs_start(scene):
    scene.create(tries=2)
    scene.add(rerun=["hold"])
    [crash] = crash_first_tries(scene, 1)
    crash()
    worker = scene.worker(concurrency=2)
    worker.awaits("start", id="rerun", attempt=2)
    scene.add(other=None)
    scene.job("other", outcome="accepted")
    scene.job("rerun", state="locked")


def a_rerun_starts_beside_another_only_if_the_process_waits_for_it(scene):
    scene.create(tries=2)
    scene.add(parent=["await", "child"], stranger=None, child=None)
    parent, stranger, child = crash_first_tries(scene, 3)
    parent()
    worker = scene.worker(concurrency=3)
    worker.awaits("start", id="parent", attempt=2)
    stranger()
    scene.job("stranger", state="waiting", delivery_count=1)
    same(worker.started(), ["parent"])
    child()
    for id in ("parent", "stranger"):
        scene.job(id, outcome="accepted")
    same(worker.started(), ["parent", "child", "stranger"])


def a_group_of_verdicts_counts_as_its_first(scene):
    scene.create(tries=2)
    scene.add(chosen=["group", "Reject", "Reject"], mixed=["group", "Reject", "no stamp"])
    scene.worker()
    scene.job("chosen", state="dead", delivery_count=1, last_error="blocked")
    scene.job("mixed", state="dead", delivery_count=2)


def waits_hold_up_no_add(scene):
    scene.create()
    proxy, polls, is_over = scene.proxy(), [], threading.Event()
    scene.callback(is_over.set)

    def hold_polls(path):
        if "/job?" in path:
            polls.append(path)
            is_over.wait(HANG_SECONDS)
    proxy.fate = hold_polls
    caller = scene.caller([proxy.url], timeout=600)
    caller.call("wait_in_background", 400)
    until("the polls fill their room", lambda: len(polls) >= 16)
    has(caller.call("add", "job", None)["value"], offset=0)
    # A first attempt gives up after a second, and makes room for the next call in its line.
    assert len(polls) < 400, "the add has stood behind all polls"


def a_client_without_a_broker_says_so(scene):
    [port] = free_ports(1)
    caller = scene.caller([f"http://127.0.0.1:{port}"], timeout=3)
    has(caller.call("ensure"), kind="Unavailable")
    caller.logs("Waiting up to 3 s for a broker.")
    caller.logs(f"http://127.0.0.1:{port} has not answered")
