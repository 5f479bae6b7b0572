"""An adder or a worker of library_ledger.py: ROLE CONCURRENCY URL... The .mjs file does the same.

ROLE is add or work. Only here, it may also name a queue with bad jobs.
"""
import os
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import kontiki

role, concurrency, *urls = sys.argv[1:]
client = kontiki.Client(urls, timeout=100)
leaked = []


def say(*words):
    os.write(1, " ".join(map(str, words)).encode() + b"\n")


def add(number):
    added = client.queue("ledger").add("job", number)
    say("added", number, added.partition, added.offset)


def on_error(error, job):
    if job and getattr(error, "status", None) == 409:
        say("lost", job.data, job.attempt)


def work(job):
    if job.name == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    elif job.name == "leak":
        leaked.append(b"x" * 20_000_000)
    elif job.name == "compute":
        sum(range(3_000_000))
    time.sleep(0.05)
    say("ran", job.data, job.attempt)


if role == "add":
    with ThreadPoolExecutor(int(concurrency)) as pool:
        for line in sys.stdin:
            list(pool.map(add, range(*map(int, line.split()))))
elif role == "work":
    worker = kontiki.Worker(client, ["ledger"], int(concurrency), on_error=on_error)
    worker.handle("job", lambda job: say("ran", job.data, job.attempt))
    worker.run()
else:
    children = {"processes": 3, "max_memory": 50_000_000, "start_method": "fork"}
    worker = kontiki.Worker(client, [role], on_error=on_error,
                            **(children if role == "processes" else {"concurrency": int(concurrency)}))
    worker.handle("hang", lambda job: time.sleep(3600), timeout=0.5)
    worker.handle("*", work)
    worker.run()
