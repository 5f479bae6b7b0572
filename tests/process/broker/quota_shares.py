"""A quota slows clients down. It makes none of them fail or repeat, and each kind of client gets a share."""
import json
import time
import unittest
from collections import Counter

import confluent_kafka

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http, v2_type

KB = 1000
SIGNED = "AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"


class QuotaShares(CommandTest):
    def setUp(self):
        super().setUp()
        self.http = Http(*self.use(self.one_broker()))
        self.do("queue create jobs -p 1")
        self.cluster_id = self.http.get("/v3/clusters")["data"][0]["cluster_id"]

    def producer(self, topic, **settings):
        made = confluent_kafka.Producer({"bootstrap.servers": self.at[1], "log_level": 0,
                                         **{name.replace("_", "."): value for name, value in settings.items()}})
        made.list_topics(topic, HANG_SECONDS)
        return made

    def sqs(self, action, **arguments):
        return self.http.open("POST", "/", {"QueueUrl": "http://any/000000000000/jobs", **arguments},
                              Authorization=SIGNED, Content_Type="application/x-amz-json-1.0",
                              X_Amz_Target=f"AmazonSQS.{action}")

    def v3(self, *values):
        body = "".join(json.dumps({"value": {"type": "STRING", "data": value}}) for value in values)
        return self.http.open("POST", f"/v3/clusters/{self.cluster_id}/topics/jobs/records", body)

    def senders(self):
        """Each route that writes, with the status of its refusal."""
        def v2(path):
            return lambda value: self.http.open("POST", path, {"records": [{"value": value}]},
                                                Content_Type=v2_type("text"))
        return {
            "v2": (429, v2("/topics/jobs")),
            "v2-partition": (429, v2("/topics/jobs/partitions/0")),
            "v3": (429, self.v3),
            "api": (429, lambda value: self.http.open("POST", "/api/topics/jobs/messages", {"value": value},
                                                      Content_Type="application/json")),
            "sqs": (503, lambda value: self.sqs("SendMessage", MessageBody=value)),
            "sqs-batch": (503, lambda value: self.sqs("SendMessageBatch", Entries=[{"Id": "a", "MessageBody": value}])),
        }

    def test_sixty_producers_neither_fail_nor_repeat(self):
        """Their messages are a minute of the quota, and a request may take eight seconds."""
        self.do("topic create t")
        self.do("quota set --default-user --produce 20KB")
        kinds = [{"enable_idempotence": is_idempotent, "max_in_flight": in_flight}
                 for is_idempotent in (False, True) for in_flight in (1, 5)]
        producers = [self.producer("t", **kinds[number % 4], batch_num_messages=1, retries=1, request_timeout_ms=3000,
                                   socket_timeout_ms=8000, message_timeout_ms=HANG_SECONDS * 1000)
                     for number in range(60)]
        reports = []
        for number, producer in enumerate(producers):
            for part in range(2):
                producer.produce("t", "x" * 10 * KB, f"{number}-{part}",
                                 on_delivery=lambda error, _: reports.append(error))
        for producer in producers:
            producer.flush(HANG_SECONDS)
        self.assertEqual(reports, [None] * 120)
        self.assertEqual(Counter(Counter(one["key"] for one in self.records("t")).values()), {1: 120})

    def test_a_producer_that_fills_its_socket_neither_times_out_nor_repeats(self):
        """Its messages are twelve seconds of the quota, and a request may take six."""
        self.do("topic create t")
        self.do("quota set --default-user --produce 20KB")
        reports = []
        producer = self.producer("t", batch_num_messages=1, request_timeout_ms=2000, socket_timeout_ms=6000)
        keys = [str(number) for number in range(48)]
        for key in keys:
            producer.produce("t", "x" * 5 * KB, key, on_delivery=lambda error, _: reports.append(error))
        began = time.monotonic()
        producer.flush(HANG_SECONDS)
        self.assertEqual(reports, [None] * len(keys))
        self.assertGreater(time.monotonic() - began, 9, "the quota holds")
        self.assertCountEqual([one["key"] for one in self.records("t")], keys)

    def test_each_route_gets_a_share_beside_a_greedy_producer(self):
        self.do("topic create t")
        self.do("quota set --default-user --produce 20KB")
        greedy = self.producer("t")
        for _ in range(3):
            greedy.produce("t", "x" * 900 * KB)
        wait_until("the producer is throttled", lambda: self.http.metric("kontiki_connections_throttled"))
        for name, (_, send) in self.senders().items():
            with self.subTest(name), send(name) as answer:
                self.assertEqual(answer.status, 200, answer.read())
        self.assertEqual(self.values("jobs"), list(self.senders()))

    def test_small_messages_pass_large_ones_and_a_refusal_says_when_to_come_again(self):
        self.do("quota set --default-user --produce 10KB")
        self.http.produce("jobs", ["x" * 500 * KB])
        for name, (status, send) in self.senders().items():
            with self.subTest(name):
                with send("y" * 5 * KB) as answer:
                    self.assertEqual(answer.status, status, answer.read())
                    self.assertIn(int(answer.headers["Retry-After"]), range(3, 51))
                with send(name) as answer:
                    self.assertEqual(answer.status, 200, answer.read())
        self.assertEqual(self.values("jobs")[1:], list(self.senders()))

    def test_a_v3_stream_that_has_begun_is_slowed_and_not_refused(self):
        self.do("quota set --default-user --produce 100KB")
        with self.v3("x" * 350 * KB, "y" * 300 * KB) as answer:
            self.assertEqual([json.loads(line)["error_code"] for line in answer.read().splitlines()], [200, 200])

    def test_takes_and_receives_get_a_share_beside_a_greedy_consumer(self):
        self.do("topic create t")
        for _ in range(30):
            self.http.produce("t", ["x" * 150 * KB])
        self.http.produce("jobs", ["a", "b"])
        self.do("quota set --default-user --consume 100KB")
        self.spawn("consume t --from beginning -f x")
        wait_until("the consumer is throttled", lambda: self.http.metric("kontiki_connections_throttled"))
        self.assertEqual(len(self.http.post("/queues/take?from=jobs&max=1&wait=20s&lock=1m")["messages"]), 1)
        with self.sqs("ReceiveMessage", WaitTimeSeconds=20) as answer:
            self.assertEqual(len(json.load(answer)["Messages"]), 1)


if __name__ == "__main__":
    unittest.main()
