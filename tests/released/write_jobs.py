#!/usr/bin/env python3
"""Writes the data folder of a broker with ordered, delayed, unique and SQS queues in it.

    KONTIKI=build/released/ca227f1/kontiki /usr/bin/python3 -B tests/released/write_jobs.py ca227f1

makes tests/released/jobs/ca227f1-stopped.tar.xz and ca227f1-killed.tar.xz.
tests/process/releases/released_jobs.py opens them.
"""
import sys
import urllib.parse

from write import HERE, pack
from write_queues import YEAR_2100_MS, records
from _cluster import Brokers, wait_until
from _http import Http
from _sqs import JsonSqs, arn

QUEUES = ("ordered", "delayed", "unique", "standard", "standard-dead", "steps.fifo")
STANDARD = {"VisibilityTimeout": "2",
            "RedrivePolicy": f'{{"deadLetterTargetArn":"{arn("standard-dead")}","maxReceiveCount":3}}'}
FIFO = {"FifoQueue": "true", "ContentBasedDeduplication": "true", "VisibilityTimeout": "2"}
COLOUR = {"colour": {"DataType": "String", "StringValue": "red"}}


def take(broker, queue, query="max=9&wait=10s"):
    return Http(broker).post(f"/queues/{queue}/{queue}/take?{query}")["messages"]


def settle(broker, verdict, job, query=""):
    path = f"/queues/{job['topic']}/{job['topic']}/{verdict}?receipt={urllib.parse.quote(job['receipt'])}&{query}"
    assert Http(broker).post(path)["done"] == 1


def fill_queues(brokers, broker):
    def kontiki(line, stdin=""):
        return brokers.kontiki(*line.split(), "-b", broker.kafka, stdin=stdin)

    kontiki("queue create ordered --ordered --partitions 2 --lock 2s --backoff 1ms --tries 7 --keep forever")
    kontiki("produce ordered --key-delimiter :", "".join(f"{key}:{key}{step}\n" for step in "123" for key in "abcd"))
    first = {}
    wait_until("each key's first job is taken", lambda: first.update(
        (job["value"], job) for job in take(broker, "ordered", "max=9&wait=1s&lock=10s")) or len(first) == 4)
    settle(broker, "accept", first["a1"])
    settle(broker, "release", first["b1"])
    settle(broker, "reject", first["c1"], "reason=broken")  # d1 stays locked
    wait_until("the dead letter is written", lambda: records(brokers, broker, "dlq.ordered"))

    kontiki("queue create delayed --keep forever")
    for name in ("waits", "cancelled"):
        brokers.kcat(broker, "-P", "-t", "delayed", "-H", f"x-opt-delivery-time={YEAR_2100_MS}", "-H",
                     f"x-opt-delivery-id={name}", stdin=name.encode())
    kontiki("produce delayed", "done\n")
    settle(broker, "accept", *take(broker, "delayed"))
    kontiki("topic delayed delayed --cancel cancelled")
    kontiki("produce delayed", "ready\n")

    kontiki("queue create unique --unique-for 12h --keep forever")
    for value in ("first", "repeat"):
        kontiki("produce unique --id one", value + "\n")


def fill_sqs(brokers, broker):
    sqs = JsonSqs(broker.http)
    sqs("CreateQueue", QueueName="standard-dead")
    url = sqs("CreateQueue", QueueName="standard", Attributes=STANDARD, tags={"team": "mail"})["QueueUrl"]
    sqs("SendMessage", QueueUrl=url, MessageBody="received", MessageAttributes=COLOUR)
    sqs("ReceiveMessage", QueueUrl=url, WaitTimeSeconds=10)
    sqs("SendMessage", QueueUrl=url, MessageBody="new")
    url = sqs("CreateQueue", QueueName="steps.fifo", Attributes=FIFO)["QueueUrl"]
    for body in ("one", "two", "two", "three"):
        sqs("SendMessage", QueueUrl=url, MessageBody=body, MessageGroupId="order")
    for queue in ("standard", "steps.fifo"):  # the test reads them for years
        brokers.kontiki("topic", "alter", queue, "--set", "retention.ms=-1", "-b", broker.kafka)


def contents(brokers, broker):
    """The records of all queues."""
    return {topic: records(brokers, broker, topic) for topic in (*QUEUES, "dlq.ordered")}


def main():
    (HERE / "jobs").mkdir(exist_ok=True)
    for end in ("stopped", "killed"):
        brokers = Brokers()
        try:
            broker = brokers.one_broker("--shards", "1")
            fill_queues(brokers, broker)
            fill_sqs(brokers, broker)
            found = contents(brokers, broker)
            if end == "stopped":
                broker.stop()
            else:
                broker.kill()
            pack(broker, found, HERE / "jobs" / f"{sys.argv[1]}-{end}.tar.xz")
        finally:
            brokers.remove()


if __name__ == "__main__":
    main()
