"""A worker for the queue `jobs`, with confluent-kafka. See docs/build/frameworks.md.

It is not safe for a job that runs longer than the queue's lock.
"""
import logging

from confluent_kafka import AcknowledgeType, ShareConsumer


def work(value: bytes) -> None:
    print(value.decode(), flush=True)


worker = ShareConsumer({
    "bootstrap.servers": "localhost:9092",
    "group.id": "jobs",
    "share.acknowledgement.mode": "explicit",
    "max.poll.records": 1,
})
worker.subscribe(["jobs"])
while True:
    for job in worker.poll(timeout=1):
        if job.error():
            logging.error("%s", job.error())
            continue
        try:
            work(job.value())
        except Exception:
            logging.exception("The job has failed")
            worker.acknowledge(job, AcknowledgeType.RELEASE)
        else:
            worker.acknowledge(job, AcknowledgeType.ACCEPT)
