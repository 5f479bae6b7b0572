"""Writing and reading over HTTP: the REST Proxy's requests, streams and searches, held against Kafka clients."""
import json
import socket
import subprocess
import threading
import time
import unittest

from confluent_kafka import Producer

from _cluster import ProcessTest, wait_until
from _http import Http, b64, v2_type


class OneBrokerTest(ProcessTest):
    def setUp(self):
        super().setUp()
        self.broker = self.one_broker("--http-open", "true")  # for HTTP/1.0
        self.http = Http(self.broker)

    def topic(self, name, partitions=1, **settings):
        self.http.post("/api/topics", {"name": name, "partitions": partitions, "settings": settings})


class Producing(OneBrokerTest):
    def test_each_format_reaches_a_kafka_consumer_as_it_was_sent(self):
        self.http.post("/topics/new", {"records": [{"key": b64("k"), "value": b64(b"\x00\xff")}, {"value": "YQ"}]},
                       Content_Type=v2_type("binary"))
        body = '{"records": [{"key": "k", "value": {"a b": [1.50, 12345678901234567890123, "\\u00e4 ,]"]}}]}'
        self.http.post("/topics/new", body, Content_Type=v2_type("json") + "; charset=utf-8")
        places = self.http.post("/topics/new/partitions/0", {"records": [{"value": "ä"}, {"key": "gone"}]},
                                Content_Type=v2_type("text"))
        self.assertEqual(places, {"key_schema_id": None, "value_schema_id": None, "offsets": [
            {"partition": 0, "offset": offset, "error_code": None, "error": None} for offset in (3, 4)]})
        self.assertEqual(self.kcat(self.broker, "-C", "-t", "new", "-e", "-Z", "-f", "%k=%s\n").splitlines(), [
            b"k=\x00\xff", b"NULL=a", b'"k"={"a b":[1.50,12345678901234567890123,"\\u00e4 ,]"]}', "NULL=ä".encode(),
            b"gone=NULL"])

    def test_a_key_goes_to_the_partition_that_javas_producer_chooses(self):
        self.topic("ours", 7)
        self.topic("theirs", 7)
        keys = ["k" * size + "é" * (size % 3) for size in range(1, 30)]
        self.http.post("/topics/ours", {"records": [{"key": key, "value": ""} for key in keys]},
                       Content_Type=v2_type("text"))
        self.kcat(self.broker, "-P", "-t", "theirs", "-K:", "-X", "partitioner=murmur2",
                  stdin="".join(f"{key}:v\n" for key in keys).encode())
        ours, theirs = ({one["key"]: one["partition"] for one in self.http.messages(name)}
                        for name in ("ours", "theirs"))
        self.assertEqual(len(ours), len(keys))
        self.assertEqual(ours, theirs)

    def test_a_body_of_many_batches_keeps_its_order_and_an_oversized_message_stops_all(self):
        self.topic("t", **{"max.message.bytes": "100KB"})
        values = [f"{i:01000}" for i in range(3000)]
        status, report = self.http.ask("POST", "/topics/t", {"records": [{"value": value} for value in (
            values[:1500] + ["x" * 200_000] + values[1500:])]}, Content_Type=v2_type("text"))
        self.assertEqual((status, report["error_code"]), (413, 41301))
        self.assertEqual([one["offset"] for one in report["offsets"]], [None] * 3001)
        self.assertIn("Record 1500 ", report["message"])
        self.assertEqual([one["offset"] for one in self.http.produce("t", values)], [*range(3000)])
        self.assertEqual(self.http.values("t"), values)

    def test_a_wrong_request_writes_nothing_and_says_why(self):
        self.topic("t")
        for body, embedded, code in [("{", "json", 40001), ({"records": []}, "json", 42206), ([], "json", 42206),
                                     ({"records": [{"value": "YQ=="}, {"value": "%%%%"}]}, "binary", 42206),
                                     ({"records": [{"value": 1}]}, "text", 42206), ({"records": [7]}, "json", 42206),
                                     ({"records": [{"value": 1}, {"value": 1, "partition": 1}]}, "json", 40402),
                                     ({"records": [{"value": 1}]}, "avro", 41501)]:
            text = body if isinstance(body, str) else json.dumps(body)
            self.assertEqual(self.http.code("POST", "/topics/t", text, Content_Type=v2_type(embedded)), code, body)
        self.assertEqual(self.http.code("POST", "/topics/t", Content_Type=v2_type("json"), Content_Length=2**30), 41301)
        self.assertEqual(self.http.code("POST", "/topics/a%20b", "{}", Content_Type=v2_type("json")), 40001)
        self.assertEqual(self.http.code("PUT", "/topics/t"), 40501)
        self.assertEqual(self.http.values("t"), [])

    def test_v3_reports_each_record_before_the_body_ends(self):
        cluster = self.http.get("/v3/clusters")["data"][0]["cluster_id"]
        topics = f"/v3/clusters/{cluster}/topics"
        self.assertEqual(self.http.ask("POST", topics, {"topic_name": "t", "partitions_count": 2})[0], 201)
        self.assertEqual([one["topic_name"] for one in self.http.get(topics)["data"]], ["t"])
        connection = self.http.connect()
        self.addCleanup(connection.close)
        connection.putrequest("POST", topics + "/t/records")
        connection.putheader("Transfer-Encoding", "chunked")
        connection.endheaders()

        def send(text):
            connection.send(b"%x\r\n%s\r\n" % (len(text), text.encode()))
        send('{"partition_id":1,"timestamp":"2026-01-02T03:04:05.006Z","headers":[{"name":"h","value":"dg=="}],')
        send('"key":{"type":"BINARY","data":"aw=="},"value":{"type":"JSON","data":{"n": 1.5}}} {"value":')
        answer = connection.getresponse()
        self.assertEqual(json.loads(answer.readline()), {
            "error_code": 200, "cluster_id": cluster, "topic_name": "t", "partition_id": 1, "offset": 0,
            "timestamp": "2026-01-02T03:04:05.006Z", "key": {"type": "BINARY", "size": 1},
            "value": {"type": "JSON", "size": 9}})
        send('{"type":"AVRO","data":1}}\n{"partition_id":1,"value":{"type":"STRING","data":"}"}}')
        send("")
        self.assertEqual([json.loads(line)["error_code"] for line in answer.read().splitlines()], [400, 200])
        self.assertEqual(self.kcat(self.broker, "-C", "-t", "t", "-e", "-f", "%h %k %s\n"), b'h=v k {"n":1.5}\n  }\n')
        self.assertEqual(self.http.ask("DELETE", topics + "/t")[0], 204)
        self.assertEqual(self.http.code("GET", topics + "/t"), 40401)

    def test_curl_sends_a_large_body_after_100_continue(self):
        body = json.dumps({"records": [{"value": "x" * 500_000}] * 4}).encode()
        done = subprocess.run(["curl", "-sSf", "--expect100-timeout", "100", "-m", "50", "--data-binary", "@-", "-H",
                               "Content-Type: " + v2_type("text"), f"http://{self.broker.http}/topics/t"],
                              input=body, capture_output=True, check=True)
        self.assertEqual(len(json.loads(done.stdout)["offsets"]), 4)
        self.assertEqual(self.http.get("/topics/t/partitions/0/offsets"), {"beginning_offset": 0, "end_offset": 4})
        self.assertEqual(self.http.get("/topics"), ["t"])
        self.assertEqual(self.http.get("/topics/t")["partitions"], [self.http.get("/topics/t/partitions/0")])


class Consuming(OneBrokerTest):
    def consumer(self, name, **settings):
        made = self.http.post("/consumers/g", {"name": name, "format": "text", "auto.offset.reset": "earliest",
                                               **settings}, Host="localhost:1")
        self.assertEqual(made, {"instance_id": name, "base_uri": f"http://localhost:1/consumers/g/instances/{name}"})
        return f"/consumers/g/instances/{name}"

    def poll(self, path, count, query=""):
        found = []
        wait_until(f"{count} records", lambda: found.extend(self.http.get(f"{path}/records?{query}")) or (
            len(found) >= count))
        return [one["value"] for one in found]

    def test_two_consumers_share_a_topic_and_a_third_goes_on_where_they_ended(self):
        self.topic("t", 2)
        first, second = self.consumer("a"), self.consumer("b")
        self.assertEqual(self.http.code("POST", "/consumers/g", {"name": "a"}), 40902)
        self.http.post(first + "/subscription", {"topics": ["t"]})
        for partition in (0, 1):
            self.http.produce("t", [f"old {partition}"], partition=partition)
        self.assertCountEqual(self.poll(first, 2), ["old 0", "old 1"])
        self.http.post(second + "/subscription", {"topic_pattern": "t.*"})
        wait_until("each has a partition", lambda: [
            len(self.http.get(one + "/assignments")["partitions"]) for one in (first, second)] == [1, 1])
        for partition in (0, 1):
            self.http.produce("t", [f"new {partition}"], partition=partition)
        self.assertCountEqual(self.poll(first, 1) + self.poll(second, 1), ["new 0", "new 1"])
        for one in (first, second):
            self.assertEqual(self.http.ask("DELETE", one)[0], 204)
        self.assertEqual(self.http.code("GET", first + "/records"), 40403)

        self.http.produce("t", ["last"])
        third = self.consumer("c")
        self.http.post(third + "/subscription", {"topics": ["t"]})
        self.assertEqual(self.poll(third, 1), ["last"])

    def test_assignments_seeks_and_commits_by_hand(self):
        self.http.produce("t", list("abcde"))
        path = self.consumer("a", **{"auto.commit.enable": "false"})
        place = {"topic": "t", "partition": 0}
        self.assertEqual(self.http.code("POST", path + "/positions", {"offsets": [{**place, "offset": 1}]}), 40903)
        self.http.post(path + "/assignments", {"partitions": [place]})
        self.assertEqual(self.poll(path, 1, "max_bytes=2"), ["a", "b"])
        self.assertEqual(self.poll(path, 1), ["c", "d", "e"])
        self.http.post(path + "/positions", {"offsets": [{**place, "offset": 3}]})
        self.assertEqual(self.poll(path, 1), ["d", "e"])
        self.http.post(path + "/positions/beginning", {"partitions": [place]})
        self.assertEqual(self.poll(path, 1, "max_bytes=1"), ["a"])

        def committed():
            answer = self.http.must("GET", path + "/offsets", {"partitions": [place]})
            return [one["offset"] for one in answer["offsets"]]
        self.assertEqual(committed(), [])
        self.http.post(path + "/offsets")
        self.assertEqual(committed(), [1])
        self.http.post(path + "/offsets", {"offsets": [{**place, "offset": 3}]})
        self.assertEqual(committed(), [4])
        self.assertEqual(self.http.code("GET", path + "/records", Accept=v2_type("json")), 40601)

    def test_a_consumer_of_json_stops_at_a_message_that_is_none_and_loses_nothing(self):
        self.http.produce("t", ['{"a": 1}', "}", "2"])
        path = self.consumer("a", format="json")
        self.http.post(path + "/subscription", {"topics": ["t"]})
        self.assertEqual(self.poll(path, 1), [{"a": 1}])
        self.assertEqual(self.http.code("GET", path + "/records?timeout=20000"), 50002)
        self.http.post(path + "/positions", {"offsets": [{"topic": "t", "partition": 0, "offset": 2}]})
        self.assertEqual(self.poll(path, 1), [2])


def next_event(stream):
    """The next message of server-sent events, and the id that follows its data."""
    fields = {}
    while "data" not in fields:
        fields = dict(line.decode().rstrip("\n").split(": ", 1) for line in iter(stream.readline, b"\n"))
    return json.loads(fields["data"]), fields.get("id")


class Reading(OneBrokerTest):
    def write_at(self, topic, messages):
        """(partition, timestamp, value) each, compressed."""
        producer = Producer({"bootstrap.servers": self.broker.kafka, "compression.type": "zstd"})
        for partition, timestamp, value in messages:
            producer.produce(topic, value, key=f"key-{value}", partition=partition, timestamp=timestamp)
        self.assertEqual(producer.flush(30), 0)

    def test_a_stream_has_the_times_that_were_asked_for_and_no_aborted_message(self):
        self.topic("t")
        now = int(time.time() * 1000)
        self.write_at("t", [(0, now - hours * 3_600_000, f"{hours}h") for hours in (5, 3, 1)])
        producer = Producer({"bootstrap.servers": self.broker.kafka, "transactional.id": "x"})
        producer.init_transactions(30)
        for value, end in (("aborted", producer.abort_transaction), ("committed", producer.commit_transaction)):
            producer.begin_transaction()
            producer.produce("t", value)
            producer.flush(30)
            end(30)
        wait_until("the commit is seen", lambda: self.http.values("t") == ["5h", "3h", "1h", "committed"])
        self.assertEqual(self.http.values("t", "from=-4h&until=-30m"), ["3h", "1h"])
        self.assertEqual(self.http.values("t", "from=2&partition=0"), ["1h", "committed"])
        self.assertEqual(self.http.values("t", "from=end"), [])
        for query in ("from=yesterday", "folow=true", "follow=yes", "follow=true&until=now", "from=%zz"):
            self.assertEqual(self.http.code("GET", "/topics/t/messages?" + query), 40001, query)
        self.assertEqual(self.http.code("GET", "/topics/none/messages"), 40401)

    def test_listeners_share_their_fetches_and_one_that_comes_again_misses_nothing(self):
        self.topic("t", 2)
        path = "/topics/t/messages?follow=true"
        streams = [self.http.open("GET", path, Accept="text/event-stream") for _ in range(100)]
        for value in ("one\ndata: two", "three"):
            self.http.produce("t", [value])
            events = [next_event(stream) for stream in streams]
            self.assertEqual({message["value"] for message, _ in events}, {value})
        self.assertLess(self.http.metric("kontiki_fetched_bytes_total"), 1000)
        for stream in streams:
            stream.close()

        self.http.produce("t", ["missed"])
        with self.http.open("GET", path, Accept="text/event-stream", Last_Event_ID=events[0][1]) as again:
            self.assertEqual(next_event(again)[0]["value"], "missed")
            self.http.must("DELETE", "/api/topics/t")
            self.assertEqual(next_event(again)[0]["error_code"], 40401)

    def test_a_listener_that_does_not_read_costs_little_and_holds_up_no_other(self):
        self.topic("t")
        host, port = self.broker.http.split(":")
        values = [f"{i:0100000}" for i in range(300)]
        with socket.create_connection((host, port)) as stalled, \
                self.http.open("GET", "/topics/t/messages?follow=true") as stream:
            stalled.sendall(b"GET /topics/t/messages?follow=true&from=beginning HTTP/1.0\r\nHost: localhost\r\n\r\n")
            with self.background(lambda: self.http.produce("t", values)):
                lines = filter(bytes.strip, stream)
                self.assertEqual([json.loads(next(lines))["value"] for _ in values], values)
            with stalled.makefile("rb") as late:
                lines = (line for line in late if line.startswith(b"{"))
                self.assertEqual([json.loads(next(lines))["value"] for _ in values], values)

    def pages(self, query):
        found, cursor = [], ""
        while cursor is not None:
            page = self.http.get(f"/api/topics/t/messages?{query}&cursor={cursor}")
            found += [message["value"] for message in page["messages"]]
            cursor = page["cursor"]
        return found

    def test_pages_of_a_search_have_each_match_once_in_the_order_of_time(self):
        self.topic("t", 3)
        start = int(time.time() * 1000) - 10_000
        values = [str(i) for i in range(2000)]
        self.write_at("t", [(i * i % 7 % 3, start + i, value) for i, value in enumerate(values)])
        self.assertEqual(self.pages("limit=170"), values[::-1])
        self.assertEqual(self.pages("limit=170&from=beginning"), values)
        self.assertEqual(self.pages("limit=3&text=77"), [value for value in values[::-1] if "77" in value])
        self.assertEqual(self.pages(f"limit=3&key=key-19&from=@{start + 1000}"), values[1900:])
        self.assertEqual(self.http.get("/api/topics/t/messages?text=none")["read"]["messages"], len(values))

        self.http.produce("t", ["ä" * 50_000])
        cut, whole = (self.http.get(f"/api/topics/t/messages?limit=1&whole={word}")["messages"][0]
                      for word in ("false", "true"))
        self.assertEqual((cut["is_cut"], len(cut["value"]), cut["size_bytes"]), (True, 32768, 100_000))
        self.assertEqual((whole["is_cut"], len(whole["value"])), (False, 50_000))


class ThreeBrokers(ProcessTest):
    def test_each_acknowledged_message_is_there_once_after_a_leader_is_killed(self):
        brokers = self.cluster(1, 2, 3)
        self.create_topic(brokers, "t", partitions=3, replication_factor=3)
        victim = self.leader_of(brokers, "t")
        http = Http(next(broker for broker in brokers if broker is not victim))
        acknowledged, done = [], threading.Event()

        def produce():
            while not done.is_set():
                values = [str(len(acknowledged) + i) for i in range(6)]
                http.post("/topics/t", {"records": [{"value": value, "partition": int(value) % 3} for value in values]},
                          Content_Type=v2_type("text"))
                acknowledged.extend(values)
        with http.open("GET", "/topics/t/messages?follow=true") as stream:
            with self.background(produce):
                try:
                    wait_until("messages flow", lambda: len(acknowledged) > 300)
                    victim.kill()
                    before = len(acknowledged)
                    wait_until("messages flow again", lambda: len(acknowledged) > before + 300)
                finally:
                    done.set()
            lines = filter(bytes.strip, stream)
            self.assertCountEqual([json.loads(next(lines))["value"] for _ in acknowledged], acknowledged)
        self.assertCountEqual(http.values("t"), acknowledged)
        self.assertEqual(http.values("t", "partition=0"), acknowledged[::3])
        problems = http.get("/api/cluster")["problems"]
        self.assertIn(f"Broker {victim.node_id} is down.", [one["what"] for one in problems])

        next(broker for broker in brokers if broker.process and broker.http != http.address).kill()
        wait_until("the last broker says that it is alone", lambda: "no majority" in http.get("/api/cluster")[
            "problems"][0]["what"])


if __name__ == "__main__":
    unittest.main()
