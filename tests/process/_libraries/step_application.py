"""A worker whose jobs are programs of steps: step_application.py WAY PLAN. step_application.mjs is its twin.

A job's data is an instruction: a list of a function's name in `Run`, and its arguments.
Each line of stdin is a call of a queue. A fake client runs its jobs after each.
"""
import asyncio
import json
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import kontiki
from kontiki.testing import FakeClient

WAY, PLAN = sys.argv[1], json.loads(sys.argv[2])
IS_ASYNC = WAY.endswith("asyncio")


class Answer(NamedTuple):
    code: int


class Declined(Exception):
    """Like the errors of aiohttp, it makes its message from an object that JSON cannot hold."""

    def __init__(self, *, code):
        self.code, self.answer = code, Answer(code)

    def __str__(self):
        return f"declined with {self.answer.code}"


def say(event, **fields):
    os.write(1, json.dumps({"event": event, **fields}).encode() + b"\n")


def fields_of(error):
    fields = {"error": type(error).__name__, "message": str(error), "status": getattr(error, "status", None)}
    if isinstance(error, kontiki.ChildFailed):
        fields["children"] = [[child.cause, child.result] for child in error.children]
        fields["errors"] = [child.error for child in error.failed]
    return fields


def finish(coroutine):
    """Runs a coroutine that never waits for an event loop."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise AssertionError("the coroutine waits")


class Run:
    def __init__(self, job):
        self.job, self.began = job, time.time()

    async def do(self, instruction):
        return await getattr(self, instruction[0])(*instruction[1:])

    async def of_job(self, method, *arguments, **options):
        if IS_ASYNC:
            return await getattr(self.job, f"{method}_async")(*arguments, **options)
        return getattr(self.job, method)(*arguments, **options)

    async def step(self, name, instruction):
        async def work():
            say("ran", id=self.job.id, name=name, began=self.began)
            return await self.do(instruction)
        return await self.of_job("step", name, work if IS_ASYNC else lambda: finish(work()))

    async def no_function(self):
        return await self.of_job("step", "a", 1)

    async def sleep(self, name, seconds):
        return await self.of_job("sleep", name, seconds)

    async def wait_for(self, name, timeout=None):
        return await self.of_job("wait_for", name, timeout)

    async def call(self, step, queue, instruction, options=None):
        return await self.of_job("call", step, queue, "run", instruction, **options or {})

    async def call_many(self, step, children, timeout=None):
        return await self.of_job("call_many", step, [{"name": "run", **child} for child in children], timeout=timeout)

    async def call_numbers(self, step, queues, count):
        await self.note("calling")
        return await self.call_many(step, [
            {"queue": queues[number % len(queues)], "data": ["tell", "child", ["value", number]]}
            for number in range(count)])

    async def loop(self, count, gate_at):
        for number in range(self.job.cursor or 0, count):
            say("ran", id=self.job.id, name=f"item {number}")
            if number == gate_at[0]:
                await self.do(gate_at[1])
            await self.of_job("save_cursor", number + 1)
        return self.job.cursor

    async def each(self, *instructions):
        return [await self.do(one) for one in instructions]

    async def together(self, *instructions):
        if IS_ASYNC:
            async with asyncio.TaskGroup() as group:
                tasks = [group.create_task(self.do(one)) for one in instructions]
            return [task.result() for task in tasks]
        with ThreadPoolExecutor(len(instructions)) as pool:
            return list(pool.map(lambda one: finish(self.do(one)), instructions))

    async def race(self, *instructions):
        self.tasks = [asyncio.create_task(self.do(one)) for one in instructions]
        done, _ = await asyncio.wait(self.tasks, return_when=asyncio.FIRST_COMPLETED)
        return next(task for task in self.tasks if task in done).result()

    async def race_of_waits(self, *instructions):
        return await self.race(*instructions)

    async def remind(self, wait, limit, reminder):
        task = asyncio.create_task(self.do(wait))
        self.tasks = [task, asyncio.create_task(self.do(limit))]
        done, _ = await asyncio.wait(self.tasks, return_when=asyncio.FIRST_COMPLETED)
        if task not in done:
            await self.do(reminder)
        return await task

    async def on_thread(self, instruction, is_pooled):
        if is_pooled:
            with ThreadPoolExecutor(1) as pool:
                return pool.submit(lambda: finish(self.do(instruction))).result()
        thread = threading.Thread(target=lambda: finish(self.swallow(instruction)))
        thread.start()
        return thread.join()

    async def decline(self):
        raise Declined(code=51)

    async def unless_declined(self, instruction, then, raises=False):
        try:
            return await self.do(instruction)
        except Declined as error:
            value = [error.code, str(error), await self.do(then)]
            if raises == "snooze":
                raise kontiki.Snooze(0.5) from error
            if raises:
                raise
            return value

    async def stamped(self, step, values):
        return await self.call_many(step, [
            {"queue": "other", "data": ["first", value, time.time(), os.urandom(8).hex()]} for value in values])

    async def first(self, value, *_):
        return value

    async def either(self, gate, opened, closed):
        return await self.do(opened if Path(f"open-{gate}").exists() else closed)

    async def catch(self, instruction, then=("value", None)):
        try:
            return await self.do(instruction)
        except kontiki.KontikiError as error:
            await self.do(then)
            return fields_of(error)

    async def hook(self, instruction, then):
        try:
            return await self.do(instruction)
        except kontiki.ChildFailed:
            await self.do(then)
            raise

    async def wrap(self, instruction):
        try:
            return await self.do(instruction)
        except kontiki.KontikiError as error:
            raise RuntimeError("wrapped") from error

    async def swallow(self, instruction):
        try:
            return await self.do(instruction)
        except BaseException as error:
            return type(error).__name__

    async def tell(self, name, instruction):
        value = await self.do(instruction)
        say("got", id=self.job.id, name=name, value=value, at=time.time())
        return value

    async def note(self, name):
        say("ran", id=self.job.id, name=name, attempt=self.job.attempt)

    async def hold(self, gate):
        while not Path(f"open-{gate}").exists():
            await self.pause(0.02)

    async def pause(self, seconds):
        return await asyncio.sleep(seconds) if IS_ASYNC else time.sleep(seconds)

    async def unlatch(self, gate):
        Path(f"open-{gate}").touch()

    async def value(self, value):
        return value

    async def text(self, size):
        return "x" * size

    async def length(self, instruction):
        return len(await self.do(instruction))

    async def random(self):
        return os.urandom(8).hex()

    async def no_list(self):
        return 1, 2

    async def is_list(self, instruction):
        return isinstance(await self.do(instruction), list)

    async def no_json(self):
        return {1, 2}

    async def fail(self):
        raise RuntimeError("failed on purpose")

    async def reject(self):
        raise kontiki.Reject("rejected on purpose")


def handle(job):
    return finish(Run(job).do(job.data))


async def handle_async(job):
    return await Run(job).do(job.data)


def drain(client, worker):
    while True:
        try:
            return asyncio.run(client.drain_async(worker)) if IS_ASYNC else client.drain(worker)
        except Exception as error:
            say("error", **fields_of(error))


def serve(client, worker, lines):
    for line in lines:
        queue, method, arguments, options = json.loads(line)
        try:
            owner = client if method in ("skip_timeouts", "queues") else client.queue(queue)
            value = getattr(owner, method)(*arguments, **options)
            answer = {"value": list(value) if method == "children" else None if method == "add" else value}
        except kontiki.KontikiError as error:
            answer = fields_of(error)
        if isinstance(client, FakeClient):
            drain(client, worker)
        say("answer", **answer)


def main():
    client = FakeClient() if "fake" in WAY else kontiki.Client(PLAN["urls"], **PLAN["client"])
    options = {"on_error": lambda error, job: say("error", id=job and job.id, **fields_of(error)), **PLAN["worker"]}
    if WAY == "processes":
        options |= {"processes": min(options.pop("concurrency", 1), 3), "start_method": "fork"}
    worker = kontiki.Worker(client, PLAN["queues"], **options)
    worker.handle("run", handle_async if IS_ASYNC else handle)
    if isinstance(client, FakeClient):
        return serve(client, worker, sys.stdin)
    # A child process closes sys.stdin, whose lock a reading thread would hold at the fork.
    lines, sys.stdin = open(os.dup(0)), open(os.devnull)
    threading.Thread(target=serve, args=(client, worker, lines), daemon=True).start()
    worker.run()
    say("end")
    os._exit(0)


if __name__ == "__main__":
    main()
