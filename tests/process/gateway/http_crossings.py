"""Messages over HTTP where a client leaves, a broker stops, rules apply, or records are compressed or compacted."""
import json
import select
import socket
import unittest
from http.client import HTTPResponse
from pathlib import Path
from typing import Any

from confluent_kafka import Producer

from _cluster import ProcessTest, wait_until
from _http import Http, v2_type

EVENTS = "text/event-stream"


def subscribe(http: Http, subscription: dict[str, Any]) -> str:
    http.post("/consumers/g", {"name": "c", "format": "text", "auto.offset.reset": "earliest"})
    http.post("/consumers/g/instances/c/subscription", subscription)
    return "/consumers/g/instances/c"


def poll(http: Http, path: str) -> list[str]:
    return [one["value"] for one in http.get(path + "/records?timeout=20000")]


def event(stream: HTTPResponse) -> dict[str, str]:
    return dict(line.decode().strip().split(": ", 1) for line in iter(stream.readline, b"\n"))


class OneBroker(ProcessTest):
    def setUp(self) -> None:
        super().setUp()
        self.broker = self.one_broker("--http-open", "true")  # for HTTP/1.0
        self.http = Http(self.broker)
        self.http.post("/api/topics", {"name": "t"})

    def test_a_poll_whose_client_has_gone_takes_no_message(self) -> None:
        path = subscribe(self.http, {"topics": ["t"]})
        gone = self.http.connect()
        gone.request("GET", path + "/records?timeout=30000")
        self.http.get("/topics")
        gone.close()
        self.http.get(path + "/assignments")  # it has its turn when the poll has ended
        self.http.produce("t", ["kept"])
        self.assertEqual(poll(self.http, path), ["kept"])

    def test_a_stop_commits_and_takes_consumers_out_of_their_groups(self) -> None:
        self.http.produce("t", ["read"])
        self.assertEqual(poll(self.http, subscribe(self.http, {"topics": ["t"]})), ["read"])
        self.assertEqual(self.broker.stop(), 0)
        self.broker.start()
        self.broker.wait_ready()
        group = self.http.get("/api/group?name=g")
        self.assertEqual((group["members"], group["partitions"][0]["offset"]), ([], 1))

    def test_a_listener_misses_nothing_after_its_first_id_also_in_an_added_partition(self) -> None:
        self.http.produce("t", ["old"])
        path = "/topics/t/messages?follow=true"
        with self.http.open("GET", path, Accept=EVENTS) as stream:
            self.http.produce("t", ["first"])
            self.assertRegex(event(stream)["id"], r"^0:\d+,0:1$")
        self.kontiki("topic", "alter", "t", "--partitions", "2", "-b", self.broker.kafka)
        wait_until("the partition is known", lambda: len(self.http.get("/topics/t/partitions")) == 2)
        self.http.produce("t", ["added"], partition=1)
        with self.http.open("GET", path, Accept=EVENTS, Last_Event_ID="0:1") as stream:
            self.assertRegex(event(stream)["id"], r"^0:\d+,0:1,1:0$")
            self.assertCountEqual([json.loads(event(stream)["data"])["value"] for _ in range(2)], ["first", "added"])
        rest = self.http.get("/topics/t/messages", Accept=EVENTS, Last_Event_ID="0:2,1:0")
        self.assertEqual(rest.count("data: "), 1)
        self.assertRegex(rest.splitlines()[-2], r"^id: 0:\d+,0:2,1:1$")

    def test_until_leaves_out_no_message_that_came_late(self) -> None:
        for time_ms in (2000, 9000, 1000, 3000):
            self.http.produce("t", [str(time_ms)], timestamp=1_700_000_000_000 + time_ms)
        span = "from=@1700000002000&until=@1700000004000"
        self.assertEqual(self.http.values("t", span), ["2000", "3000"])
        first = self.http.get(f"/api/topics/t/messages?{span}&limit=1")
        rest = self.http.get(f"/api/topics/t/messages?cursor={first['cursor']}")
        self.assertEqual([one["value"] for one in first["messages"] + rest["messages"]], ["2000", "3000"])

    def test_json_keeps_its_escapes_and_a_search_finds_their_characters(self) -> None:
        values = [{"city": "Zürich"}, {"cut \ud83d": "\ude00"}]
        self.http.post("/topics/t", {"records": [{"\ud83d": 1, "value": value} for value in values]},
                       Content_Type=v2_type("json"))
        self.assertEqual([json.loads(text) for text in self.http.values("t")], values)
        found = self.http.get("/api/topics/t/messages?text=Z%C3%BCrich")["messages"]
        self.assertEqual([one["value"] for one in found], ['{"city":"Z\\u00fcrich"}'])

    def test_a_record_without_a_key_keeps_the_others_from_a_compacted_topic(self) -> None:
        self.http.post("/api/topics", {"name": "c", "partitions": 2, "settings": {"cleanup.policy": "compact"}})
        records = [{"key": "k", "value": "v", "partition": 0}, {"value": "v", "partition": 1}]
        self.assertEqual(self.http.code("POST", "/topics/c", {"records": records}, Content_Type=v2_type("text")), 40001)
        self.assertEqual(self.http.values("c"), [])

    def test_v3_answers_a_body_of_known_length_after_its_end(self) -> None:
        cluster = self.http.get("/v3/clusters")["data"][0]["cluster_id"]
        record = json.dumps({"value": {"type": "STRING", "data": "v"}}).encode()
        host, port = self.broker.http.split(":")
        with socket.create_connection((host, port)) as sender, sender.makefile("rb") as answer:
            sender.sendall(f"POST /v3/clusters/{cluster}/topics/t/records HTTP/1.0\r\nHost: localhost\r\n"
                           f"Content-Length: {3 * len(record)}\r\n\r\n".encode())
            sender.sendall(record)
            wait_until("the first record is written", lambda: len(self.http.values("t")) == 1)
            sender.sendall(record)
            wait_until("the second record is written", lambda: len(self.http.values("t")) == 2)
            self.assertEqual(select.select([sender], [], [], 0)[0], [])
            sender.sendall(record)
            self.assertEqual(answer.read().count(b'"error_code":200'), 3)

    def test_a_take_hands_out_all_that_it_locks_and_unpacks_it_piece_by_piece(self) -> None:
        producer = Producer({"bootstrap.servers": self.broker.kafka, "compression.type": "zstd"})
        count, size = 300, 500_000
        for number in range(count):
            producer.produce("t", str(number).ljust(size))
        self.assertEqual(producer.flush(60), 0)
        before = self.broker.resident_bytes()
        with self.http.open("POST", "/queues/t/w/take?max=1000&wait=20s") as answer:
            self.assertLess(self.broker.resident_bytes() - before, count * size // 3)
            messages = json.load(answer)["messages"]
        self.assertEqual([(int(one["value"]), one["delivery_count"]) for one in messages],
                         [(number, 1) for number in range(count)])

    def test_workers_finish_a_compacted_topic_without_an_empty_take(self) -> None:
        self.create_topic([self.broker], "c", cleanup_policy="compact", segment_ms=100, min_cleanable_dirty_ratio=0.01)
        self.http.produce("c", [str(number) for number in range(20)], key="k")

        def is_compacted() -> bool:
            self.http.produce("c", ["tick"], key="tick")
            return bool(self.http.values("c")[0] == "19")
        wait_until("the topic is compacted", is_compacted, every=0.2)
        taken = []
        while messages := self.http.post("/queues/c/w/take")["messages"]:
            taken.append(messages[0]["value"])
            self.http.post(f"/queues/c/w/accept?receipt={messages[0]['receipt']}")
        self.assertEqual(taken[:2], ["19", "tick"])
        self.assertEqual(self.http.get("/api/group?name=w")["lag_messages"], 0)


class Clusters(ProcessTest):
    def test_a_pattern_covers_the_topics_that_the_user_may_see(self) -> None:
        users = Path(self.folder, "users")
        users.write_text("admin:secret\n")
        broker = self.one_broker("--users", str(users), "--acls", "true")
        admin, alice = Http(broker, "admin:secret"), Http(broker, "alice:a")
        admin.must("PUT", "/api/user?name=alice", {"password": "a"})
        rule = {"user": "alice", "operation": "read", "allow": True}
        admin.post("/api/rules", {**rule, "resource": "group", "name": "g"})
        for name in ("logs.shop", "logs.payroll"):
            admin.produce(name, [name])
        path = subscribe(alice, {"topic_pattern": r"logs\..*"})
        self.assertEqual(alice.get(path + "/assignments"), {"partitions": []})
        admin.post("/api/rules", {**rule, "resource": "topic", "name": "logs.shop"})
        self.assertEqual(poll(alice, path), ["logs.shop"])
        self.assertEqual([one["partitions"] for one in admin.get("/api/group?name=g")["members"]],
                         [[{"topic": "logs.shop", "partition": 0}]])
        self.assertEqual(alice.code("POST", path + "/subscription", {"topic_pattern": "("}), 40001)

    def test_an_outage_ends_a_stream_of_events_with_the_status_200(self) -> None:
        alone = self.make_brokers(1, 2, 3)[0]
        alone.start()
        wait_until("the broker lives", lambda: alone.get("/live")[0] == 200)
        with Http(alone).open("GET", "/topics/t/messages?follow=true", Accept=EVENTS) as stream:
            failure = event(stream)
            self.assertEqual((stream.status, stream.headers["Content-Type"]), (200, EVENTS))
        self.assertEqual((failure["event"], json.loads(failure["data"])["error_code"]), ("error", 50302))


if __name__ == "__main__":
    unittest.main()
