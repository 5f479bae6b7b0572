"""The gateway packs the records of a request into batches: each keeps its partition, its order and its fields."""
import json
import time
import unittest

from _cluster import ProcessTest
from _http import Http, b64, v2_type


class Batches(ProcessTest):
    def setUp(self):
        super().setUp()
        self.broker = self.one_broker()
        self.http = Http(self.broker)

    def send(self, records):
        """The stored message of each record, by the place that the answer names."""
        answer = self.http.post("/topics/t", json.dumps({"records": records}), Content_Type=v2_type("text"))
        places = [(one["partition"], one["offset"]) for one in answer["offsets"]]
        for partition in {partition for partition, _ in places}:
            offsets = [offset for its, offset in places if its == partition]
            self.assertEqual(offsets, list(range(offsets[0], offsets[0] + len(offsets))))
        stored = {(one["partition"], one["offset"]): one for one in self.http.messages("t")}
        found = [stored[place] for place in places]
        for message, record in zip(found, records, strict=True):
            self.assertEqual(message["value"], record["value"])
        return found

    def test_records_with_keys_and_with_partitions_keep_their_order_before_and_after_the_partitioner_is_known(self):
        self.http.post("/api/topics", {"name": "t", "partitions": 3})
        kinds = (lambda n: {}, lambda n: {"key": f"k{n % 7}"}, lambda n: {"partition": n % 3}, lambda n: {"key": "one"})
        records = [{"value": f"{n} " * 200, **kinds[n % 4](n)} for n in range(5000)]
        first, second = ({one["key"]: one["partition"] for one in self.send(records) if one["key"]} for _ in range(2))
        self.assertEqual(first, second)
        self.assertGreater(len(set(first.values())), 1)

    def test_batches_that_are_too_large_for_the_topic_are_split(self):
        self.http.post("/api/topics", {"name": "t", "partitions": 1, "settings": {"max.message.bytes": "20000"}})
        now_ms = int(time.time() * 1000)
        records = [{"value": f"{n:04}" * (4000 if n == 2500 else 200), "timestamp": now_ms - n * 7919 % 1000,
                    "headers": [{"key": "n", "value": b64(str(n))}]} for n in range(3000)]
        for n, message in enumerate(self.send(records)):
            self.assertEqual((message["timestamp_ms"], message["headers"]),
                             (records[n]["timestamp"], [{"name": "n", "value": str(n)}]))


if __name__ == "__main__":
    unittest.main()
