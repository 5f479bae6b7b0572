"""An adder or a worker of library_ledger.py: ROLE CONCURRENCY URL... The .mjs file does the same."""
import os
import sys
from concurrent.futures import ThreadPoolExecutor

import kontiki

role, concurrency, *urls = sys.argv[1:]
client = kontiki.Client(urls, timeout=100)


def say(*words):
    os.write(1, " ".join(map(str, words)).encode() + b"\n")


def add(number):
    added = client.queue("ledger").add("job", number)
    say("added", number, added.partition, added.offset)


def on_error(error, job):
    if job and error.status == 409:
        say("lost", job.data, job.attempt)


if role == "add":
    with ThreadPoolExecutor(int(concurrency)) as pool:
        for line in sys.stdin:
            list(pool.map(add, range(*map(int, line.split()))))
else:
    worker = kontiki.Worker(client, ["ledger"], int(concurrency), on_error=on_error)
    worker.handle("job", lambda job: say("ran", job.data, job.attempt))
    worker.run()
