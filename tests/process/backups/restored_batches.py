"""A restored topic has batches that the consumers of its source can read, and the defaults of its old brokers."""
import struct
import time
import unittest

from confluent_kafka import Producer

from _cluster import HANG_SECONDS
from _gate import FETCH, PRODUCE, GateTest
from _mirrors import MirrorTest
from _unfinished import call

CODEC, APPEND_TIME, CONTROL = 7, 8, 32
LINES = "".join(f"{number}{'x' * 100}\n" for number in range(200))


class Batches(GateTest):
    def setUp(self):
        super().setUp()
        self.start_gated()
        self.saved = self.home / "saved"

    def call(self, request):
        return call(self.brokers[-1], request)

    def batches(self, topic):
        """The size and the attributes of each batch with messages."""
        name = len(topic).to_bytes(2) + topic.encode()
        answer = self.call(struct.pack(">hhihiiiibi", FETCH, 4, 1, 0, -1, 30_000, 1, 1 << 20, 0, 1) + name +
                           struct.pack(">iiqi", 1, 0, 0, 1 << 20))
        rest, found = answer[answer.index(name) + len(name) + 34:], []
        while rest:
            size, attributes, records = struct.unpack_from(">8xi9xh34xi", rest)
            found += [(12 + size, attributes)] * (records > 0 and not attributes & CONTROL)
            rest = rest[12 + size:]
        return found

    def test_the_codec_and_the_size_stay(self):
        self.do("topic create small -p 1 -c compression.type=uncompressed -c max.message.bytes=5000")
        for topic, codec in ("plain", "none"), ("packed", "gzip"), ("small", "gzip"):
            self.do(f"produce {topic} -p 0 -z {codec}", stdin=LINES)
        self.do(f"backup {self.saved} --records")
        self.start_gated()
        self.do(f"restore {self.saved}")
        for topic, codec in ("plain", 0), ("packed", 1), ("small", 0):
            self.assertEqual({attributes & CODEC for _, attributes in self.batches(topic)}, {codec})
            self.assertEqual(self.values(topic), LINES.split())
        self.assertLessEqual(max(self.batches("small"))[0], 5000)

    def test_a_missing_timestamp_stays_missing(self):
        self.do("topic create t -p 1 -c retention.ms=-1")
        producer = Producer({"bootstrap.servers": self.at[1]})
        for timestamp in -1, 5000, -1:
            producer.produce("t", "value", timestamp=timestamp)
        self.assertEqual(producer.flush(HANG_SECONDS), 0)
        self.do(f"backup {self.saved} --records")
        self.do(f"restore {self.saved} -t t --as copy")
        self.assertEqual([one["timestamp_ms"] for one in self.records("copy")], [-1, 5000, -1])

    def test_append_times_stay_through_a_repeated_request_and_a_kill(self):
        def trouble(key, request):
            if key != PRODUCE:
                return
            requests.append(request)
            if len(requests) == 1:
                self.call(request)
            if len(requests) == 2:
                self.process.kill()
                self.process.wait()
        requests, since_ms = [], int(time.time() * 1000) - 3_600_000
        self.send("times -p 0", *({"value": str(n), "timestamp_ms": since_ms + n // 2} for n in range(2100)))
        self.do("topic alter times --set message.timestamp.type=LogAppendTime")
        self.do("produce times -p 0", stdin="stamped\n")
        self.do(f"backup {self.saved} --records")
        line = f"restore {self.saved} -t times --as copy"
        code, _, err = self.gated(line, trouble)
        self.assertLess(code, 0, err)
        self.do(line)
        self.assertTrue(self.records("copy") == self.records("times"))
        self.assertEqual({attributes for _, attributes in self.batches("copy")}, {APPEND_TIME})
        self.send("copy -p 0", {"value": "new", "timestamp_ms": since_ms})
        new, = (one for one in self.records("copy") if one["value"] == "new")
        self.assertGreater(new["timestamp_ms"], since_ms)


class InSyncReplicas(MirrorTest):
    def setUp(self):
        super().setUp()
        self.start_source(options=("--min.insync.replicas", "2"))
        with self.source():
            self.do("topic create t -p 1")
            self.do(f"backup {self.home}/saved")

    def test_three_replicas_keep_the_default_of_the_old_brokers(self):
        self.start_target(3)
        self.do(f"restore {self.home}/saved -r 3")
        self.assertEqual(self.settings("t")["min.insync.replicas"], "2")

    def test_one_replica_cannot_keep_it_and_says_so(self):
        self.start_target()
        self.fails(f"restore {self.home}/saved -t t --as one", 0, "min.insync.replicas=2 cannot be kept")
        self.create_mirror()
        self.await_status("the setting is named", lambda status:
                          status["topics"].get("t", {}).get("left_out_settings") == ["min.insync.replicas"])


if __name__ == "__main__":
    unittest.main()
