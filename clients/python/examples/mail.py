"""Adds three mails to the queue "mail", works on them, and ends.

    python3 mail.py [http://localhost:9094]
"""
import logging
import sys
import threading
from typing import TypedDict

import kontiki


class Mail(TypedDict):
    to: str


def send_welcome(job: kontiki.Job[Mail]) -> None:
    if job.data["to"].startswith("busy@") and job.attempt == 1:
        raise kontiki.Retry(0.5)
    logging.info("Welcome, %s (try %d)", job.data["to"], job.attempt)


def main(url: str = "http://localhost:9094") -> None:
    logging.basicConfig(level=logging.INFO, format="%(message)s", stream=sys.stdout)
    client = kontiki.Client([url])
    queue = client.queue("mail")
    queue.ensure(tries=3)
    jobs = [queue.add("welcome", Mail(to=f"{user}@example.org")) for user in ("ada", "busy", "grace")]

    worker = kontiki.Worker(client, ["mail"], concurrency=20)
    worker.handle("welcome", send_welcome, timeout=60)
    threading.Thread(target=worker.run).start()
    try:
        for added in jobs:
            queue.wait(added)
    finally:
        worker.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
