#!/usr/bin/env python3
"""Writes the data folder, bucket and backup of a broker with flows, subscriptions, histories and a tiered topic.

    KONTIKI=build/released/898ab7b0/kontiki /usr/bin/python3 -B tests/released/write_flows.py 898ab7b0

makes tests/released/flows/898ab7b0.tar.xz. tests/process/releases/released_flows.py opens it.
"""
import json
import os
import sys
import tarfile
from pathlib import Path

from write import HERE
from write_jobs import settle, take
from write_limits import FILLER, run
from write_results import report, show
from _bucket import KEY, SECRET, Bucket
from _cluster import HANG_SECONDS, Brokers, wait_until
from _http import Http
from _tiers import REST_SECONDS, TIER, TIERED

QUEUES = ("saved", "replayed")  # only the first has a snapshot
RULES = "--batches --results 3650d --keep forever --backoff 0 --tries 3"
WITH_HISTORIES = ("A", "B", "charge")
EVENTS = [f"event-{number}" for number in range(6)]
UPLOADED = [f"{number}:".ljust(1000, "x") for number in range(3000)]
NOT_UPLOADED = ["only", "here"]


def job(name, **links):
    return {"value": json.dumps({"name": "step", "data": name}), "id": name, **links}


def fill_queue(brokers, broker, queue):
    """The flow `order` has failed. The flow `book` waits for its member B, which has had one try."""
    run(brokers, broker, f"queue create {queue} {RULES}")
    run(brokers, broker, f"topic alter dlq.{queue} --set retention.ms=-1")
    http = Http(broker)
    http.post(f"/queues/{queue}/add", {"jobs": [job("charge", batch="order/1"),
                                                job("ship", batch="order/2", after="order/1")]})
    settle(broker, "reject", *take(broker, queue), "reason=declined")
    wait_until("both steps have letters", lambda: len(http.values(f"dlq.{queue}")) == 2)
    http.post(f"/queues/{queue}/add", {"jobs": [
        *(job(page, batch="book/1") for page in "ABC"), job("join", batch="book/2", after="book/1"),
        job("undo", after="book/2", when="failed")]})
    first, second, third = take(broker, queue, "max=9&wait=10s&worker=released")
    report(broker, "accept", third, result='"c"')
    report(broker, "accept", first, result='"a"')
    settle(broker, "release", second, "reason=busy")
    wait_until("the results are written", lambda: len(http.values(f"results.{queue}")) == 2)


def force_snapshot(brokers, broker):
    """A log saves its state after 64 MiB."""
    before = len(list(broker.data.rglob("snapshot")))
    run(brokers, broker, "produce saved -H x-opt-delivery-id=filler", stdin=f"{FILLER}\n" * 2200)
    wait_until("the queue has a snapshot", lambda: len(list(broker.data.rglob("snapshot"))) > before, HANG_SECONDS)
    run(brokers, broker, "queue job cancel saved filler")


def fill_subscriptions(brokers, broker):
    """Billing has rejected the first event, and accepted the next two. Shipping is ordered, and has got none."""
    http = Http(broker)
    run(brokers, broker, "topic create orders -p 1 -c retention.ms=-1")
    http.must("PUT", "/api/topics/orders/subscriptions/billing", {})
    http.must("PUT", "/api/topics/orders/subscriptions/shipping", {"ordered": True})
    run(brokers, broker, "topic alter dlq.orders.billing --set retention.ms=-1")
    http.produce("orders", [job(one)["value"] for one in EVENTS], key="order-1")
    path = "/queues/orders/orders.billing"
    first, *others = http.post(f"{path}/take?max=3&wait=10s")["messages"]
    http.post(f"{path}/reject", {"receipts": [first["receipt"]]})
    assert http.post(f"{path}/accept", {"receipts": [one["receipt"] for one in others]})["done"] == 2
    wait_until("the event has a letter", lambda: http.values("dlq.orders.billing"))


def fill_tiered_topic(brokers, broker):
    """Only the bucket has the oldest messages, and only the folder has the newest."""
    def shown():
        return brokers.describe([broker], "t")[0]
    run(brokers, broker, f"topic create t -p 1 {TIERED} --set retention.ms=-1")
    brokers.kcat(broker, "-P", "-t", "t", "-p", "0", "-X", "batch.size=50000", "-X", "enable.idempotence=true",
                 stdin="\n".join(UPLOADED).encode())
    wait_until("all messages are uploaded", lambda: shown()["upload_lag_messages"] == 0, HANG_SECONDS, 0.5)
    broker.stop()
    broker.start()
    broker.wait_ready()
    wait_until("the disk lacks the old messages", lambda: shown()["local_bytes"] < 1_500_000, REST_SECONDS, 0.5)


def main():
    (HERE / "flows").mkdir(exist_ok=True)
    brokers, bucket = Brokers(), Bucket()
    os.environ.update(AWS_ENDPOINT_URL=bucket.url, AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET)
    try:
        home = Path(brokers.folder)
        broker = brokers.one_broker("--shards", "1", "--bucket", TIER, "--bucket-upload-every", "1s",
                                    "--bucket-object-size", "256KiB")
        fill_tiered_topic(brokers, broker)
        for queue in QUEUES:
            fill_queue(brokers, broker, queue)
        fill_subscriptions(brokers, broker)
        bucket.trouble = lambda request, serve: None if request.command == "PUT" else serve()
        Http(broker).produce("t", NOT_UPLOADED)
        run(brokers, broker, f"backup {home}/backup --records")
        histories = {queue: {name: show(broker, queue, name)["history"] for name in WITH_HISTORIES} for queue in QUEUES}
        (home / "histories.json").write_text(json.dumps(histories), encoding="utf-8")
        force_snapshot(brokers, broker)
        broker.kill()
        for name, content in bucket.objects.items():
            (home / "bucket" / name).parent.mkdir(parents=True, exist_ok=True)
            (home / "bucket" / name).write_bytes(content)
        with tarfile.open(HERE / "flows" / f"{sys.argv[1]}.tar.xz", "w:xz") as archive:
            archive.add(broker.data, "data")
            for name in ("bucket", "backup", "histories.json"):
                archive.add(home / name, name)
    finally:
        brokers.remove()
        bucket.close()


if __name__ == "__main__":
    main()
