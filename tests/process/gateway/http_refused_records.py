"""One record that the topic cannot take: a v2 request writes nothing, and a v3 stream writes the others."""
import json
import unittest
from typing import Any

from _cluster import ProcessTest
from _http import Http, v2_type

YEAR_2200_MS = 7_258_118_400_000
DATA = {"type": "STRING", "data": "x" * 500}


class RefusedRecords(ProcessTest):
    def setUp(self) -> None:
        super().setUp()
        broker = self.one_broker()
        self.http = Http(broker)
        self.kontiki("topic", "create", "t", "-c", "cleanup.policy=compact",
                     "-c", "message.timestamp.before.max.ms=86400000", "-b", broker.kafka)

    def stream(self, records: list[dict[str, Any]]) -> list[dict[str, Any]]:
        cluster = self.http.get("/v3/clusters")["data"][0]["cluster_id"]
        body = "".join(json.dumps(record) for record in records)
        with self.http.open("POST", f"/v3/clusters/{cluster}/topics/t/records", body,
                            Content_Type="application/json") as answer:
            return [json.loads(line) for line in answer]

    def test_a_large_v2_request_with_one_wrong_timestamp_writes_nothing(self) -> None:
        good = [{"key": "k", "value": DATA["data"]}] * 5000
        for time_ms, words in ((YEAR_2200_MS, "future"), (1, "past")):
            body = {"records": [*good, {**good[0], "timestamp": time_ms}]}
            status, answer = self.http.ask("POST", "/topics/t", body, Content_Type=v2_type("text"))
            self.assertEqual(status, 400)
            self.assertIn(f"Record 5000 has a timestamp too far in the {words}", answer["message"])
        self.assertEqual(self.http.values("t"), [])

    def test_json_that_is_not_utf8_is_refused(self) -> None:
        body = b'{"records":[{"key":1,"value":"good"},{"key":2,"value":{"name":"caf\xe9"}}]}'
        status, answer = self.http.ask("POST", "/topics/t", body, Content_Type=v2_type("json"))
        self.assertEqual(status, 422)
        self.assertIn('in record 1, "value" must be UTF-8', answer["message"])
        self.assertEqual(self.http.values("t"), [])

    def test_a_v3_record_fails_alone(self) -> None:
        good = {"key": DATA, "value": DATA}
        reports = self.stream([good, {**good, "timestamp": YEAR_2200_MS}, good, {"value": DATA}, good])
        self.assertEqual([one["error_code"] for one in reports], [200, 400, 200, 400, 200])
        self.assertEqual(len(self.http.values("t")), 3)

    def test_the_error_of_a_huge_v3_record_names_its_limit(self) -> None:
        reports = self.stream([{"key": DATA, "value": DATA}, {"value": {"type": "STRING", "data": "x" * (17 << 20)}}])
        self.assertEqual(reports[0]["error_code"], 200)
        self.assertIn("A record is too large", reports[1]["message"])


if __name__ == "__main__":
    unittest.main()
