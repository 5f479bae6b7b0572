"""Large bodies of usual binary records, which are decoded straight into their batches and handed to the broker."""
import base64
import gzip
import json
import random
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import ProcessTest, wait_until
from _http import Http, b64, v2_type

COUNT = 600  # records of a body; it then has some hundred kilobytes


def some_records(seed, keyed=False):
    chance = random.Random(seed)
    records = []
    for number in range(COUNT):
        value = f"{seed} {number} ".encode() + chance.randbytes(chance.randrange(900))
        key = {"key": b64(f"key {chance.randrange(50)}")} if keyed else {}
        records.append({**key, "value": b64(value)})
    return records


def send(http, path, records):
    return http.ask("POST", path, {"records": records}, Content_Type=v2_type("binary"))


def part_of(message, name):
    if f"{name}_base64" in message:
        return base64.b64decode(message[f"{name}_base64"])
    return None if message[name] is None else message[name].encode()


class BinaryBodies(ProcessTest):
    def start(self, **settings):
        self.broker = self.one_broker()
        self.http = Http(self.broker)
        self.http.post("/api/topics", {"name": "t", "partitions": 3, "settings": settings})

    def check_stored(self, written, topic="t"):
        """`written` has the records and the answer of each request. The topic must hold these and no others."""
        expected = {}
        for records, (status, answer) in written:
            self.assertEqual((status, len(answer["offsets"])), (200, len(records)), str(answer)[-300:])
            for record, place in zip(records, answer["offsets"]):
                expected[place["partition"], place["offset"]] = [
                    None if record.get(name) is None else base64.b64decode(record[name]) for name in ("key", "value")]
        stored = {(one["partition"], one["offset"]): [part_of(one, "key"), part_of(one, "value")]
                  for one in self.http.messages(topic)}
        self.assertEqual(len(stored), sum(len(records) for records, _ in written))
        self.assertTrue(stored == expected)

    def test_each_record_stands_at_its_reported_place_also_after_a_restart(self):
        self.start()
        short = [{"value": b64(str(number))} for number in range(5000)]
        bodies = [some_records(1), some_records(2, keyed=True), some_records(3, keyed=True),
                  some_records(4) + some_records(5) + some_records(6) + some_records(7),  # more than one batch
                  some_records(8) + short,  # far more values than its start suggests
                  some_records(9) + [{"value": None}, {"value": b64("x"), "partition": 2}] + some_records(10)]
        written = [(records, send(self.http, "/topics/t", records)) for records in bodies]
        written.append((bodies[1], send(self.http, "/topics/t/partitions/1", bodies[1])))
        self.assertEqual({place["partition"] for place in written[-1][1][1]["offsets"]}, {1})
        self.check_stored(written)
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        self.check_stored(written)

    def test_a_key_has_one_partition_and_its_order_in_every_spelling(self):
        self.start()
        records = some_records(1, keyed=True)
        turned = [{"value": one["value"], "key": one["key"]} for one in records]
        mixed = [(records, turned)[number % 2][number] for number in range(COUNT)]
        places = {}
        for body in (turned, records, mixed):
            for record, place in zip(body, send(self.http, "/topics/t", body)[1]["offsets"]):
                places.setdefault(record["key"], []).append((place["partition"], place["offset"]))
        for of_key in places.values():
            self.assertEqual((of_key, of_key[0][0]), (sorted(of_key), of_key[-1][0]))
        self.assertEqual(len({of_key[0][0] for of_key in places.values()}), 3)

    def test_a_body_may_come_packed_in_chunks_or_behind_a_byte_order_mark(self):
        self.start()
        records = some_records(1)
        text = json.dumps({"records": records}).encode()
        ways = ((gzip.compress(text), {"Content_Encoding": "gzip"}), (b"\xef\xbb\xbf" + text, {}),
                ((text[at:at + 777] for at in range(0, len(text), 777)), {}), (text.replace(b"/", b"\\/"), {}))
        self.check_stored([(records, self.http.ask("POST", "/topics/t", body, Content_Type=v2_type("binary"), **fields))
                           for body, fields in ways])

    def test_a_fault_behind_usual_records_keeps_all_of_them_out(self):
        self.start(**{"max.message.bytes": 2000, "cleanup.policy": "compact"})
        send(self.http, "/topics/t", [{"key": b64("k"), "value": b64("first")}])
        for last, status, words in (({"key": b64("k"), "value": "!" * 400}, 422, f"in record {COUNT}"),
                                    ({"key": b64("k"), "value": b64("x" * 2000)}, 413, f"Record {COUNT} exceeds"),
                                    ({"value": b64("x")}, 400, f"Record {COUNT} needs a key")):
            found, answer = send(self.http, "/topics/t", some_records(1, keyed=True) + [last])
            self.assertEqual(found, status, last)
            self.assertIn(words, answer["message"])
        self.assertEqual(send(self.http, "/topics/t/partitions/3", some_records(1, keyed=True))[0], 404)
        self.assertEqual(self.http.values("t"), ["first"])

    def test_too_many_values_behind_a_calm_start_are_refused(self):
        self.start()
        start = json.dumps({"records": some_records(1)})[:-2]
        body = start + ',{"value":""}' * 1_600_000 + "]}"
        self.assertEqual(self.http.code("POST", "/topics/t", body, Content_Type=v2_type("binary")), 41301)
        self.assertEqual(self.http.values("t"), [])

    def test_each_job_of_a_delayed_body_has_the_delay(self):
        self.start()
        self.kontiki("queue", "create", "jobs", "-b", self.addresses([self.broker]))
        records = some_records(1)
        self.check_stored([(records, send(self.http, "/topics/jobs?delay=1h", records))], "jobs")
        self.assertEqual(json.dumps(self.http.messages("jobs")).count('"3600000"'), COUNT)

    def test_a_batch_that_its_first_leader_has_stamped_stands_once(self):
        brokers = self.cluster(1, 2, 3)
        self.create_topic(brokers, "t", replication_factor=3, **{"message.timestamp.type": "LogAppendTime"})
        leader = self.leader_of(brokers, "t")
        self.http = Http(leader)
        bodies = [some_records(seed) for seed in range(3)]
        written = [(bodies[0], send(self.http, "/topics/t", bodies[0]))]
        others = [one for one in brokers if one is not leader]
        for one in others:
            one.pause()
        with ThreadPoolExecutor(1) as pool:
            sending = pool.submit(send, self.http, "/topics/t", bodies[1])
            wait_until("the leader has given up", lambda: self.http.metric("kontiki_partitions_led") == 0)
            for one in others:
                one.resume()
            written.append((bodies[1], sending.result()))
        written.append((bodies[2], send(self.http, "/topics/t", bodies[2])))
        self.check_stored(written)


if __name__ == "__main__":
    unittest.main()
