"""The requests of Java's share consumer (Kafka 4.2), written from Kafka's schemas: both acquire modes, and renewals."""
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import ProcessTest, wait_until  # noqa: E402
from _flexible import Connection  # noqa: E402

SESSION = {"group": "string", "member": "string", "epoch": "i"}
ERROR = {"error": "h", "message": "string"}
TOPIC = {"id": "uuid", "partitions": ["i"]}
BATCH = {"first": "q", "last": "q", "types": ["b"]}
ACKNOWLEDGED = [{"id": "uuid", "partitions": [{"index": "i", "batches": [BATCH]}]}]
LEADER = {"id": "i", "epoch": "i"}


def answer_of(partition):
    return {"throttle_ms": "i", **ERROR, "lock_ms": "i",
            "topics": [{"id": "uuid", "partitions": [{"index": "i", **ERROR, **partition}]}],
            "endpoints": [{"id": "i", "host": "string", "port": "i", "rack": "string"}]}


FIND_COORDINATOR = (10, 6, {"kind": "b", "keys": ["string"]},
                    {"throttle_ms": "i",
                     "found": [{"key": "string", "id": "i", "host": "string", "port": "i", **ERROR}]})
HEARTBEAT = (76, 1, {**SESSION, "rack": "string", "topics": ["string"]},
             {"throttle_ms": "i", **ERROR, "member": "string", "epoch": "i", "interval_ms": "i",
              "assignment": ({"topics": [TOPIC]},)})
FETCH = (78, 2, {**SESSION, "wait_ms": "i", "min_bytes": "i", "max_bytes": "i", "max_records": "i", "batch_size": "i",
                 "mode": "b", "renews": "?", "topics": ACKNOWLEDGED, "forgotten": [TOPIC]},
         answer_of({"acknowledge_error": "h", "acknowledge_message": "string", "leader": LEADER, "records": "bytes",
                    "acquired": [{"first": "q", "last": "q", "deliveries": "h"}]}))
ACKNOWLEDGE = (79, 2, {**SESSION, "renews": "?", "topics": ACKNOWLEDGED}, answer_of({"leader": LEADER}))

BATCH_OPTIMIZED, RECORD_LIMIT = 0, 1
ACCEPT, RELEASE, REJECT, RENEW = 1, 2, 3, 4
INVALID_RECORD_STATE = 121
LOCK_SECONDS = 2


class Member:
    """Of a group that reads topic `jobs`, which has one partition."""

    def __init__(self, connection, group, name):
        self.connection, self.epoch = connection, 0
        self.names = {"group": group, "member": name}
        self.topic = wait_until(f"{name} has joined", self.join)["topics"][0]["id"]

    def join(self):
        if self.connection.call(FIND_COORDINATOR, kind=0, keys=[self.names["group"]])["found"][0]["error"] != 0:
            return None
        return self.connection.call(HEARTBEAT, **self.names, epoch=0, rack=None, topics=["jobs"])["assignment"]

    def call(self, api, batches, **fields):
        """The answer for the partition, if there is one. A batch is (first, last, type...)."""
        said = [{"first": first, "last": last, "types": types} for first, last, *types in batches]
        answer = self.connection.call(api, **self.names, epoch=self.epoch, **fields,
                                      renews=any(RENEW in one["types"] for one in said),
                                      topics=[{"id": self.topic, "partitions": [{"index": 0, "batches": said}]}])
        assert answer["error"] == 0, answer
        self.epoch += 1
        self.lock_ms = answer["lock_ms"]
        return answer["topics"][0]["partitions"][0] if answer["topics"] else None

    def fetch(self, *batches, count=500, mode=BATCH_OPTIMIZED, wait_ms=500):
        """(first, last, delivery count) of what it acquired. A fetch that renews has zero for all its limits."""
        asks = count > 0
        found = self.call(FETCH, batches, wait_ms=wait_ms * asks, min_bytes=int(asks), max_bytes=asks * (50 << 20),
                          max_records=count, batch_size=count, mode=mode, forgotten=[])
        assert not batches or found is not None, "the answer does not name the partition that was acknowledged"
        assert found is None or (found["error"], found["acknowledge_error"]) == (0, 0), found
        return [tuple(one.values()) for one in found["acquired"]] if found else []

    def acknowledge(self, *batches):
        return self.call(ACKNOWLEDGE, batches)["error"]


class ShareRequests(ProcessTest):
    def setUp(self):
        super().setUp()
        self.one_broker()
        self.at = ("-b", self.addresses(self.brokers))
        self.create_topic(self.brokers, "jobs")
        self.kontiki("produce", "jobs", *self.at, stdin="job\n" * 10)

    def members(self, lock_seconds):
        self.kontiki("group", "alter", "workers", "--set", "share.auto.offset.reset=earliest", "--set",
                     f"share.record.lock.duration.ms={lock_seconds * 1000}", *self.at)
        for name in "first", "second":
            connection = Connection(self.brokers[0].kafka)
            self.addCleanup(connection.close)
            yield Member(connection, "workers", name)

    def test_both_modes_keep_to_max_records_and_each_offset_has_its_own_type(self):
        first, second = self.members(lock_seconds=60)
        self.assertEqual(first.fetch(count=3, mode=RECORD_LIMIT), [(0, 2, 1)])
        self.assertEqual(second.fetch(count=4), [(3, 6, 1)])
        self.assertEqual(second.acknowledge((0, 0, ACCEPT)), INVALID_RECORD_STATE)
        self.assertEqual(first.fetch((0, 2, ACCEPT, RELEASE, REJECT)), [(1, 1, 2), (7, 9, 1)])
        second.epoch = -1  # close(): the other records are released
        self.assertEqual(second.acknowledge((3, 4, ACCEPT)), 0)
        self.assertEqual(first.fetch((1, 1, ACCEPT), (7, 9, ACCEPT), wait_ms=10_000), [(5, 6, 2)])

    def test_renewed_locks_last_and_the_others_end(self):
        holder, other = self.members(LOCK_SECONDS)
        self.assertEqual(holder.fetch(), [(0, 9, 1)])
        taken, deadline = [], time.monotonic() + 10 * LOCK_SECONDS
        while not taken and time.monotonic() < deadline:
            self.assertEqual(holder.fetch((0, 0, RENEW), count=0), [])  # poll()
            self.assertEqual(holder.acknowledge((1, 1, RENEW)), 0)  # commitSync()
            self.assertEqual(holder.lock_ms, LOCK_SECONDS * 1000)
            taken = other.fetch(wait_ms=100)
        self.assertEqual(taken, [(2, 9, 2)])
        self.assertEqual(holder.acknowledge((0, 1, ACCEPT)), 0)
        self.assertEqual(holder.acknowledge((2, 2, RENEW)), INVALID_RECORD_STATE)


if __name__ == "__main__":
    unittest.main()
