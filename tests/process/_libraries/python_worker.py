"""The worker of the tests python_*.py: WAY PLAN. WAY is threads, asyncio, or a start method of child processes.

A job's name chooses one of the functions here. The plan and the events are those of application.py.
"""
import asyncio
import ctypes
import gc
import json
import logging
import multiprocessing
import os
import signal
import subprocess
import sys
import threading
import time
import weakref
from pathlib import Path

import kontiki
from kontiki._engine import suspects

LEAKED = []
PICTURES = weakref.WeakSet()


class Picture:
    pass


class Unpicklable(Exception):
    def __init__(self, first, second):
        super().__init__(f"{first} {second}")


def say(event, **fields):
    os.write(1, json.dumps({"event": event, **fields}).encode() + b"\n")


def quick(job, **fields):
    say("start", id=job.id, attempt=job.attempt, pid=os.getpid(), thread=threading.get_ident(), **fields)


def hold(job):
    quick(job)
    try:
        while not Path(f"open-{job.id}").exists():
            time.sleep(0.05)
    finally:
        say("finally", id=job.id, reason=type(job.abort_reason).__name__)


def crash(job):
    if job.data == "exit":
        os._exit(3)
    if os.fork() == 0:  # it keeps the child's pipes open
        time.sleep(600)
    os.kill(os.getpid(), signal.SIGKILL)


def hang_in_c(job):
    signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    quick(job, helper=subprocess.Popen(["sleep", "600"]).pid)
    ctypes.PyDLL(None).sleep(600)  # with the interpreter's lock


def leak(job):
    LEAKED.append(b"x" * 80_000_000)
    quick(job)


def use_pool(job):
    with multiprocessing.get_context("fork").Pool(1) as pool:
        pool.apply_async(time.sleep, [600])
        time.sleep(0.2)


def fail(job):
    cause = ConnectionError("the bank is closed")
    if job.data == "group":
        raise ExceptionGroup("both", [cause, KeyError("iban")])
    errors = {"chain": ValueError("no charge"), "retry": kontiki.Retry(0), "reject": kontiki.Reject("stolen"),
              "odd": Unpicklable("two", "words")}
    raise errors[job.data] from cause


def stop(job):
    worker.stop()


async def sleep(job):
    quick(job, loop=id(asyncio.get_running_loop()))
    try:
        await asyncio.sleep(job.data)
    except asyncio.CancelledError:
        await asyncio.sleep(0.1)
        say("cancelled", id=job.id, reason=type(job.abort_reason).__name__)
        raise


async def block(job):
    hold(job)


async def exit_with_picture(job):
    gc.disable()
    PICTURES.add(picture := Picture())
    quick(job, pictures=len(PICTURES))
    sys.exit(str(picture))


def answer(job):
    quick(job)
    return object() if job.data == "object" else job.data


async def answer_async(job):
    return answer(job)


def report(job):
    for rows in range(1000):
        job.progress({"rows": rows})
    hold(job) if way == "threads" else hang_in_c(job)


async def report_async(job):
    job.progress({"rows": 999})
    await asyncio.Event().wait()


def facts(job):
    quick(job, priority=job.priority, headers=job.headers, is_last_try=job.is_last_try,
          added_ms=round(job.added_at.timestamp() * 1000))
    raise kontiki.Retry(0)


def on_error(error, job):
    say("error", id=job and job.id, kind=type(error).__name__, notes=getattr(error, "__notes__", None))


async def serve():
    say("serving", loop=id(asyncio.get_running_loop()))
    running = asyncio.create_task(worker.run_async())
    while not running.done():
        if Path("open-main").exists():
            return
        await asyncio.sleep(0.05)
    running.result()


way, plan = sys.argv[1], json.loads(sys.argv[2])
options = plan["worker"]
has_server = options.pop("has_server", False)
second_queue = options.pop("second_queue", None)  # of another worker in this process
if options.pop("has_endless_drain", False):
    suspects.DRAIN_SECONDS_FIRST = suspects.DRAIN_SECONDS_MAX = 3600
if way not in ("threads", "asyncio"):
    options.update(processes=options.pop("concurrency", 1), start_method=way)
worker = kontiki.Worker(kontiki.Client(plan["urls"]), plan["queues"], **{"on_error": on_error, **options})

if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    for function in (quick, hold, crash, hang_in_c, leak, use_pool, fail, stop, sleep, block, exit_with_picture,
                     answer, answer_async, report, report_async, facts):
        worker.handle(function.__name__, function, **plan["handlers"].get(function.__name__, {}))
    if "lambda" in plan["handlers"]:
        worker.handle("lambda", lambda job: quick(job))
    if second_queue:
        second = kontiki.Worker(kontiki.Client(plan["urls"]), [second_queue], concurrency=2, signals=False)
        second.handle("hold", hold)
        threading.Thread(target=second.run, daemon=True).start()
    if has_server:
        threading.Thread(target=time.sleep, args=[600]).start()
    try:
        asyncio.run(serve()) if way == "asyncio" else worker.run()
        say("end")
    except kontiki.KontikiError as failure:
        say("end", kind=type(failure).__name__, message=str(failure))
elif Path("open-broken-import").exists():
    sys.exit(7)
