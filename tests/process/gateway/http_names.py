"""A field, parameter or cluster id that would change the result is obeyed or refused. A harmless one is taken."""
import json
import unittest
from typing import Any

from confluent_kafka import Producer

from _cluster import ProcessTest, wait_until
from _http import Http, b64, v2_type

TEXT = v2_type("text")
PLACE = {"topic": "t", "partition": 0}


class NamesTest(ProcessTest):
    def setUp(self) -> None:
        super().setUp()
        self.broker = self.one_broker()
        self.http = Http(self.broker)
        self.http.post("/api/topics", {"name": "t", "partitions": 2})
        self.v3 = f"/v3/clusters/{self.http.get('/v3/clusters')['data'][0]['cluster_id']}/topics"

    def refuses(self, name: str, method: str, path: str, body: Any = None) -> None:
        status, answer = self.http.ask(method, path, body, Content_Type=TEXT)
        self.assertIn(status, (400, 422), (path, body, answer))
        self.assertIn(f'"{name}"', answer["message"])

    def consumer(self, settings: dict[str, Any]) -> str:
        made = self.http.post("/consumers/g", {"format": "text", "auto.offset.reset": "earliest", **settings})
        path = f"/consumers/g/instances/{made['instance_id']}"
        self.http.post(path + "/assignments", {"partitions": [PLACE]})
        return path

    def poll(self, path: str) -> list[str]:
        return [one["value"] for one in self.http.get(path + "/records?timeout=30000&_=1")]

    def test_a_v2_record_keeps_its_headers_and_its_time(self) -> None:
        self.http.produce("t", ["v"], timestamp=1_700_000_000_000, headers=[{"key": "h", "value": b64("x")}])
        message, = self.http.messages("t")
        self.assertEqual(message["timestamp_ms"], 1_700_000_000_000)
        self.assertEqual(message["headers"], [{"name": "h", "value": "x"}])

    def test_a_v2_request_that_would_lose_a_field_writes_nothing(self) -> None:
        records: list[tuple[str, dict[str, Any]]] = [
            ("Value", {"key": "k", "Value": "v"}), ("order", {"order": 1}), ("kye", {"kye": "k", "value": "v"}),
            ("partition_id", {"value": "v", "partition_id": 0}), ("partition", {"value": "v", "partition": 1}),
            ("headers", {"value": "v", "headers": {"h": "x"}}), ("delay", {"value": "v", "delay": "1h"}),
            ("data", {"value": "v", "headers": [{"key": "h", "data": "eA=="}]})]
        for name, record in records:
            self.refuses(name, "POST", "/topics/t/partitions/0", {"records": [{"value": "good"}, record]})
        self.refuses("key", "POST", "/topics/t", {"key": "k", "records": [{"value": "v"}]})
        for name in ("partition", "dry_run"):
            self.refuses(name, "POST", f"/topics/t?{name}=1", {"records": [{"value": "v"}]})
        self.assertEqual(self.http.values("t"), [])

    def test_harmless_names_are_taken_and_the_log_has_each_unknown_one_once(self) -> None:
        record = {"value": "v", "topic": "old", "offset": 7, "partition": 0, "source": "till", "Key": None}
        self.http.post("/topics/t/partitions/0?async=true&dry_run=false&api_token=1",
                       {"value_schema_id": 1, "records": [record, record]}, Content_Type=TEXT)
        path = self.consumer({"fetch.min.bytes": 1, "session.timeout.ms": 9000, "note": "x", "group.id": "g"})
        self.assertEqual(self.poll(path), ["v", "v"])
        self.http.must("DELETE", path, {"reason": "done"})
        wait_until("the log has the last name", lambda: '"reason"' in self.broker.log_text())
        self.assertEqual(self.broker.log_text().count('"source"'), 1)
        self.assertNotIn("fetch.min.bytes", self.broker.log_text())

    def test_a_v3_record_that_would_lose_a_field_is_refused_alone(self) -> None:
        data = {"type": "STRING", "data": "v"}
        records = [{"order": 1}, {"value": {"type": "STRING", "text": "v"}}, {"value": data, "partition": 1},
                   {"value": {**data, "schema_id": 1}}, {"value": data, "headers": [{"name": "h", "Value": "eA=="}]},
                   {"value": {**data, "schema": None}, "comment": "harmless"}]
        with self.http.open("POST", self.v3 + "/t/records", "".join(map(json.dumps, records))) as answer:
            self.assertEqual([json.loads(line)["error_code"] for line in answer], [400] * 5 + [200])
        self.assertEqual(self.http.values("t"), ["v"])

    def test_a_request_for_another_cluster_changes_nothing(self) -> None:
        other = "/v3/clusters/other"
        for method, path, body in [("GET", "", None), ("GET", "/topics", None), ("GET", "/topics/t", None),
                                   ("DELETE", "/topics/t", None), ("POST", "/topics", {"topic_name": "new"}),
                                   ("POST", "/topics/new/records", {"value": {"type": "STRING", "data": "v"}})]:
            self.assertEqual(self.http.code(method, other + path, body), 40406, (method, path))
        self.assertEqual(self.http.get("/topics"), ["t"])

    def test_a_change_with_a_name_that_it_would_pass_over_is_refused(self) -> None:
        self.refuses("partitions", "POST", self.v3, {"topic_name": "new", "partitions": 3})
        self.refuses("val", "POST", self.v3, {"topic_name": "new", "configs": [{"name": "retention.ms", "val": "1"}]})
        self.refuses("validate_only", "POST", self.v3 + "?validate_only=true", {"topic_name": "new"})
        self.refuses("validate_only", "DELETE", self.v3 + "/t?validate_only=true")
        self.refuses("dry_run", "DELETE", "/api/topics/t", {"dry_run": True})
        self.refuses("partition", "GET", "/topics/t/messages?partition=0&partition=1")
        self.refuses("value", "POST", "/api/topics/t/messages", {"value": "v", "headers": [{"name": "h", "val": "x"}]})
        self.assertEqual(self.http.get("/topics"), ["t"])

    def test_a_consumer_obeys_the_settings_of_kafka(self) -> None:
        self.http.produce("t", list("abc"), partition=0)
        for _ in range(2):
            path = self.consumer({"enable.auto.commit": False, "max.poll.records": 2})
            self.assertEqual([self.poll(path), self.poll(path)], [["a", "b"], ["c"]])
            self.http.must("DELETE", path)

        producer = Producer({"bootstrap.servers": self.broker.kafka, "transactional.id": "x"})
        producer.init_transactions(30)
        producer.begin_transaction()
        producer.produce("t", "open", partition=0)
        self.assertEqual(producer.flush(30), 0)
        self.assertEqual(self.poll(self.consumer({})), list("abc"))
        self.assertEqual(self.poll(self.consumer({"isolation.level": "read_uncommitted"})), [*"abc", "open"])

    def test_a_consumer_refuses_what_it_would_not_obey(self) -> None:
        for name, value in [("auto_offset_reset", "earliest"), ("autoCommit", False), ("group.id", "other"),
                            ("isolation.level", "none"), ("auto.commit.enable", True)]:
            self.refuses(name, "POST", "/consumers/g", {"enable.auto.commit": False, name: value})
        self.http.produce("t", ["a"], partition=0)
        path = self.consumer({"enable.auto.commit": False})
        self.assertEqual(self.poll(path), ["a"])
        self.refuses("offset", "POST", path + "/assignments", {"partitions": [{**PLACE, "offset": 1}]})
        self.refuses("commits", "POST", path + "/offsets", {"commits": [{**PLACE, "offset": 0}]})
        self.refuses("partition", "POST", path + "/subscription", {"topics": ["t"], "partition": 1})
        self.refuses("maxRecords", "GET", path + "/records?maxRecords=1")
        self.assertEqual(self.http.must("GET", path + "/offsets", {"partitions": [PLACE]}), {"offsets": []})


if __name__ == "__main__":
    unittest.main()
