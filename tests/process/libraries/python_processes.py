"""Python's child processes: a bad job harms no other, and no process stays behind. ONLY=text chooses situations."""
import json
import os
import signal
import unittest
from pathlib import Path

from _cluster import ProcessTest
from _http import Http
from _libraries.scene import SHORT_LOCK_MS, has, play, same, until


def is_gone(pid):
    try:
        return ") Z " in Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True


def a_crash_fails_only_its_job(scene):
    scene.create(tries=1)
    scene.add("hold", sound=None)
    scene.add("crash", killed="kill", exited="exit")
    worker = scene.worker(concurrency=2)
    scene.job("killed", state="dead", last_error="The handler's process was killed by SIGKILL.")
    scene.job("exited", state="dead", last_error="The handler's process exited with 3.")
    worker.awaits("error", 2, kind="HandlerCrashed")
    scene.open("sound")
    scene.job("sound", outcome="accepted")
    scene.add("stop", last=None)
    same(worker.ends(), {})


def a_timeout_ends_the_group_before_the_verdict(scene):
    scene.create(tries=1)
    scene.add("hang_in_c", deaf=None)
    scene.add("hold", plain=None)
    proxy = scene.proxy()
    were_gone = []
    proxy.fate = lambda path: were_gone.append(is_gone(worker.awaits("start")["pid"])) if "/next" in path else None
    worker = scene.worker([proxy.url], handlers={"hang_in_c": {"timeout": 2}, "hold": {"timeout": 2}})
    for id in ("deaf", "plain"):
        scene.job(id, state="dead", last_error="timeout")
    same(set(were_gone), {True})
    until("the helper is gone", lambda: is_gone(worker.awaits("start")["helper"]))
    has(worker.awaits("finally"), reason="HandlerTimeout")


def c_code_keeps_its_lock_and_ends_with_the_parent(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add("hang_in_c", first=None, second=None)
    worker = scene.worker(concurrency=2)
    worker.awaits("start", 2)
    scene.outlasts_its_lock("first")
    worker.process.kill()
    for event in worker.events("start"):
        until("the group is gone", lambda: is_gone(event["pid"]) and is_gone(event["helper"]))


def children_are_replaced(scene):
    scene.create(tries=1)
    scene.add("quick", a=None, b=None, c=None)
    scene.add("leak", d=None)
    scene.add("quick", e=None)
    worker = scene.worker(max_jobs=3, max_memory=80_000_000)
    scene.counts()
    idle = worker.awaits("start", id="e")["pid"]
    os.kill(idle, signal.SIGKILL)
    until("the idle child is gone", lambda: is_gone(idle))
    scene.add("quick", f=None)
    scene.job("f", outcome="accepted")
    pids = [event["pid"] for event in worker.events("start")]
    same([pids.index(pid) for pid in pids], [0, 0, 0, 3, 4, 5])
    assert all(map(is_gone, pids[:-1])) and worker.process.pid not in pids


def sigterm_to_all_processes_lets_jobs_end(scene):
    scene.create(tries=1)
    scene.add("use_pool", pool=None)
    scene.add("hold", held=None)
    worker = scene.worker(grace=3600)
    child = worker.awaits("start")["pid"]
    os.kill(child, signal.SIGTERM)
    worker.process.terminate()
    worker.logs("is stopping")
    scene.open("held")
    same((worker.ends(), is_gone(child)), ({}, True))
    scene.counts()


def errors_and_deep_data_cross_the_pipe(scene):
    scene.create(tries=1)
    scene.add("quick", deep=json.loads("[" * 700 + "]" * 700))
    scene.add("fail", chain="chain", odd="odd")
    worker = scene.worker()
    for id, kind in (("chain", "ValueError"), ("odd", "RuntimeError")):
        assert "in fail" in worker.awaits("error", id=id, kind=kind)["notes"][0]
    scene.counts(dead=2)


def a_child_that_cannot_start_costs_no_try(scene):
    scene.create(tries=1)
    scene.add("quick", first=None)
    assert "function of a module" in scene.worker(handlers={"lambda": {}}).ends()["message"]
    worker = scene.worker(max_jobs=1)
    scene.counts()
    scene.open("broken-import")
    scene.add("quick", second=None)
    assert "exited with 7 at its start" in worker.ends()["message"]
    scene.counts(ready=1)


WAYS = {
    c_code_keeps_its_lock_and_ends_with_the_parent: "fork spawn forkserver",
    a_timeout_ends_the_group_before_the_verdict: "fork spawn forkserver",
    a_crash_fails_only_its_job: "fork spawn forkserver",
    children_are_replaced: "fork spawn forkserver",
    sigterm_to_all_processes_lets_jobs_end: "fork spawn forkserver",
    errors_and_deep_data_cross_the_pipe: "fork",
    a_child_that_cannot_start_costs_no_try: "spawn",
}


class PythonProcesses(ProcessTest):
    def test_situations(self):
        [broker] = self.cluster(1)
        self.http, self.urls = Http(broker), [f"http://{broker.http}"]
        play(self, [(situation, way) for situation, ways in WAYS.items() for way in ways.split()], at_once=5)


if __name__ == "__main__":
    unittest.main()
