"""An application with flows, which flows.py steers. flow_application.mjs does the same with the other library.

Its argument is JSON. It makes the calls that come on standard input, with a real client or with the fake.
A job's data says what its handler does. The call `work` runs so many tries, and returns what each has seen.
"""
import asyncio
import json
import sys
from dataclasses import asdict, is_dataclass
from pathlib import Path

import kontiki
from kontiki.testing import FakeClient

PLAN = json.loads(sys.argv[1])
OPTIONS = PLAN["client"]
IS_FAKE, IS_ASYNC, START_METHOD = (OPTIONS.pop(name, None) for name in ("is_fake", "is_async", "start_method"))
client = FakeClient() if IS_FAKE else kontiki.Client(PLAN["urls"], **OPTIONS)


def plain(value):
    return asdict(value) if is_dataclass(value) else list(value)


def say(**fields):
    print(json.dumps({"event": "answer", **fields}, default=plain), flush=True)


def shown(error):
    return {"kind": type(error).__name__, "message": str(error), "status": getattr(error, "status", None)}


def handle(job, read_results=None):
    seen = {"id": job.id, "batch": job.batch, "after": job.after}
    try:
        match job.data:
            case ["fail"] if not Path("mended").exists():
                raise ValueError("broken")
            case ["return", value]:
                return value
            case ["results"]:
                seen["results"] = list((read_results or job.results)().items())
            case ["fail until", file] if not Path(file).exists():
                raise ValueError(f"no {file}")
            case ["failure"]:
                seen.update(failure=asdict(job.failure()), results=list(job.results().items()))
            case ["add", jobs]:
                client.queue(job.queue).add_many([{**one, "batch": job.batch} for one in jobs])
    except Exception as error:
        seen["error"] = shown(error)
        raise
    finally:
        with open("tries", "a") as tries:
            print(json.dumps(seen), file=tries)


async def handle_async(job):
    results = await job.results_async() if job.data == ["results"] else {}
    return handle(job, lambda: results)


def work(queue, count, concurrency=1, burst=False):
    Path("tries").write_text("")
    processes = {"processes": 1, "start_method": START_METHOD} if START_METHOD else {}
    worker = kontiki.Worker(client, [queue], concurrency, on_error=lambda *_: None, burst=burst, **processes)
    worker.handle("*", handle_async if IS_ASYNC else handle, tries=1)
    ends = []

    def on_end(*_):
        ends.append(None)
        if len(ends) >= count:
            worker.stop()
    worker.on("completed", on_end)
    worker.on("failed", on_end)
    while IS_FAKE:
        try:
            client.drain(worker)
            break
        except (ValueError, kontiki.KontikiError):
            pass
    if count and not IS_FAKE:
        worker.run()
    return [json.loads(line) for line in Path("tries").read_text().splitlines()]


def call(name, method, arguments, options):
    queue = client.queue(name)
    if method == "work":
        return work(name, *arguments)
    if method == "batch_results":
        return list(queue.batch_results(*arguments).items())
    if IS_ASYNC and method.startswith("add"):
        return asyncio.run(getattr(queue, f"{method}_async")(*arguments, **options))
    return getattr(queue, method)(*arguments, **options)


if __name__ == "__main__":
    for order in map(json.loads, sys.stdin):
        try:
            say(value=call(*order))
        except (kontiki.KontikiError, TypeError, ValueError) as failure:
            say(**shown(failure))
