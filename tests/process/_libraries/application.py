"""An application of the Python library, which scene.py steers. application.mjs does the same with the other library.

Its last argument is JSON. With "queues" it is a worker, and each job's data says what the handler does. Otherwise it
makes the calls that come on standard input. It writes one line of JSON for each event.
The argument `coroutines` or `children` before it chooses how the handlers run.
"""
import asyncio
import itertools
import json
import os
import signal
import sys
import threading
import time
from pathlib import Path

import kontiki
from kontiki._engine import prefetch, settler

PLAN = json.loads(sys.argv[-1])
PROCESS = os.getpid()
TOKENS_GIVEN = itertools.count()
OUTPUT = threading.Lock()


def plain(value):
    return vars(value) if isinstance(value, kontiki.Added) else list(value)


def say(event, **fields):
    with OUTPUT:
        print(json.dumps({"event": event, **fields}, default=plain), flush=True)


def shown(error):
    fields = {name: getattr(error, name, None) for name in ("status", "code", "outcome", "reason")}
    return {"kind": type(error).__name__, "message": str(error), **fields}


def hold(job, obeys):
    is_aborted = False
    while not Path(f"open-{job.id}").exists() and not (obeys and is_aborted):
        if job.aborted.is_set() and not is_aborted:
            is_aborted = True
            say("abort", id=job.id)
        time.sleep(0.05)


async def fail_later(message):
    await asyncio.sleep(0)
    raise ValueError(message)


def work(job):
    say("start", id=job.id, name=job.name, data=job.data, key=job.key, queue=job.queue, attempt=job.attempt,
        headers=job.headers)
    match job.data:
        case ["hold" | "block" | "obey" as how]:
            hold(job, how == "obey")
        case ["sleep", seconds]:
            time.sleep(seconds)
        case ["fail", message]:
            raise ValueError(message)
        case ["fail later", message]:
            return fail_later(message)
        case ["fail oddly"]:
            sys.exit()
        case ["Reject" | "Retry" | "Snooze" as kind, argument]:
            raise getattr(kontiki, kind)(argument)
        case ["group", *kinds]:
            raise ExceptionGroup("all", [kontiki.Reject("blocked") if kind == "Reject" else ValueError(kind)
                                         for kind in kinds])
        case ["await", id]:
            client.queue(job.queue).wait(id, 600)
        case ["hold and stop"]:
            hold(job, False)
            worker.stop()
        case ["crash", times] if job.attempt <= times:
            os.kill(PROCESS, signal.SIGKILL)


async def work_async(job):
    work(job)


def next_token():
    """The file has a first token, and one for all further calls."""
    tokens = Path(token_file).read_text().split()
    say("token")
    return tokens[min(next(TOKENS_GIVEN), 1)]


def on_error(error, job):
    say("error", id=job and job.id, **shown(error))
    raise RuntimeError("on_error fails too")


async def add_at_once(queue, jobs):
    answers = await asyncio.gather(*(client.queue(queue).add_async(**job) for job in jobs), return_exceptions=True)
    return [shown(answer) if isinstance(answer, Exception) else answer for answer in answers]


def wait_in_background(queue, count):
    for offset in range(count):
        threading.Thread(target=client.queue(queue).wait, args=(kontiki.Place(0, offset), 600), daemon=True).start()


def named(name):
    """The forms are QUEUE, TOPIC/ and TOPIC/SUBSCRIPTION."""
    topic, slash, subscription = name.partition("/")
    if not slash:
        return client.queue(name)
    return client.topic(topic).subscription(subscription) if subscription else client.topic(topic)


def call(queue, method, arguments, options):
    if method == "add_at_once":
        return say("answer", value=asyncio.run(add_at_once(queue, *arguments)))
    if method == "wait_in_background":
        return say("answer", value=wait_in_background(queue, *arguments))
    if method == "wait":
        arguments = [kontiki.Place(arguments[0]["partition"], arguments[0]["offset"])]
    try:
        say("answer", value=getattr(named(queue), method)(*arguments, **options))
    except (kontiki.KontikiError, TypeError, ValueError) as error:
        say("answer", **shown(error))


try:
    if token_file := PLAN["client"].pop("token_file", None):
        PLAN["client"]["token"] = next_token
    client = kontiki.Client(PLAN["urls"], **PLAN["client"])
    if "queues" in PLAN:
        sources = [named(name) if "/" in name else name for name in PLAN["queues"]]
        has_listeners = PLAN["worker"].pop("has_listeners", True)
        if PLAN["worker"].pop("is_eager", False):  # it prefetches also on a slow machine
            prefetch.WORK_SECONDS = prefetch.QUICK_SECONDS_MAX = settler.SLOW_SECONDS = 3600
        children = {"processes": 1, "start_method": "fork"} if sys.argv[1] == "children" else {}
        worker = kontiki.Worker(client, sources, on_error=on_error, **PLAN["worker"], **children)
        if has_listeners:
            worker.on("completed", lambda job: say("completed", id=job.id))
            worker.on("failed",
                      lambda job, error, is_dead: say("failed", id=job.id, is_dead=is_dead, message=str(error)))
        for job_name, choices in PLAN["handlers"].items():
            worker.handle(job_name, work_async if sys.argv[1] == "coroutines" else work, **choices)
        worker.run()
    else:
        for line in sys.stdin:
            call(*json.loads(line))
    say("end")
except Exception as failure:
    say("end", **shown(failure))
