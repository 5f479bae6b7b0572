"""Bodies that other threads parse record by record: their results, their errors, and clients that leave."""
import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from _cluster import ProcessTest, wait_until
from _http import Http, b64, v2_type

VALUES = [f"{number:04} " * 40 for number in range(1000)]
RECORDS = ",".join(json.dumps({"value": value}) for value in VALUES)


class LargeBodies(ProcessTest):
    def setUp(self) -> None:
        super().setUp()
        self.broker = self.one_broker()
        self.http = Http(self.broker)
        self.http.post("/api/topics", {"name": "t"})

    def send(self, body: str, embedded: str = "text") -> Any:
        return self.http.ask("POST", "/topics/t", body, Content_Type=v2_type(embedded))

    def test_bodies_that_come_together_keep_their_own_records_in_order(self) -> None:
        def send_as(name: str) -> list[int]:
            records = [{"value": b64(name + value)} for value in VALUES]
            return [one["offset"] for one in self.send(json.dumps({"records": records}), "binary")[1]["offsets"]]

        with ThreadPoolExecutor(4) as pool:
            offsets = dict(zip("abcd", pool.map(send_as, "abcd")))
        stored = self.http.values("t")
        for name, places in offsets.items():
            self.assertEqual([stored[place] for place in places], [name + value for value in VALUES])

    def test_other_fields_may_stand_before_and_behind_the_records(self) -> None:
        for body in ('{"note":[1],"records":[%s]}', '{"records":[%s],"note":[{"value":"no"}]}',
                     '{"rec\\u006frds":[%s]}', ' {\n"records" : [ %s ]\r\n} '):
            status, answer = self.send(body % RECORDS)
            self.assertEqual((status, len(answer["offsets"])), (200, len(VALUES)), body)

    def test_an_error_after_good_records_keeps_all_of_them_out(self) -> None:
        for end, status, words in ((",]}", 400, "not JSON"), ("]", 400, "not JSON"), ("]}}", 400, "not JSON"),
                                   ('{"value":"a"}]}', 400, "not JSON"), (',{"value":}]}', 400, "not JSON"),
                                   (',{"value":1},nothing]}', 400, "not JSON"), (",1]}", 422, "in record 1000"),
                                   (',{"value":1}]}', 422, "in record 1000"), ('],"dry_run":true}', 422, "dry_run"),
                                   ('],"records":[]}', 422, "more than once")):
            found, answer = self.send('{"records":[' + RECORDS + end)
            self.assertEqual(found, status, (end, answer))
            self.assertIn(words, answer["message"], end)
        self.assertEqual(self.http.values("t"), [])

    def test_a_binary_record_is_the_same_in_every_spelling(self) -> None:
        spellings = ('{"key":"Pz8/","value":"Pz8/YQ=="}', '{ "key" : "Pz8/" , "value" : "Pz8/YQ==" }',
                     '{"value":"Pz8/YQ==","key":"Pz8/"}', r'{"key":"Pz8\/","value":"Pz8/YQ=="}',
                     '{"key":"Pz8/","value":"Pz8/YQ"}', '{"key":"Pz8/","value":"Pz8/YQ==","partition":0}')
        self.assertEqual(self.send('{"records":[%s,{"value":""}]}' % ",".join(spellings), "binary")[0], 200)
        self.assertEqual([(one["key"], one["value"]) for one in self.http.messages("t")],
                         [("???", "???a")] * len(spellings) + [(None, "")])
        for wrong in ('{"key":"!!!!","value":"YQ=="}', '{"value":"YQ==","value":"YQ=="}', '{"value":"Y\\"Q="}'):
            self.assertEqual(self.send('{"records":[%s]}' % wrong, "binary")[0], 422, wrong)

    def test_headers_of_a_large_record_keep_their_names(self) -> None:
        names = [f"the-long-name-of-header-{number}" for number in range(3)]
        self.http.produce("t", ["x" * 100_000], headers=[{"key": name, "value": b64("v")} for name in names])
        stored = json.dumps(self.http.messages("t")[0]["headers"])
        self.assertEqual([name for name in names if name in stored], names)

    def test_the_log_names_an_unknown_field_once(self) -> None:
        for _ in range(2):
            self.assertEqual(self.send('{"records":[' + RECORDS + ',{"value":"a","colour":1}]}')[0], 200)
        wait_until("the log names it", lambda: 'The field "colour"' in self.broker.log_text())
        self.assertEqual(self.broker.log_text().count('The field "colour"'), 1)

    def test_clients_leave_and_the_broker_stops_while_their_bodies_are_parsed(self) -> None:
        body = '{"records":[' + ",".join([RECORDS] * 8) + "]}"
        for number in range(8):
            client = self.http.connect()
            self.addCleanup(client.close)
            client.request("POST", "/topics/t", body, {"Content-Type": v2_type("text")})
            if number < 6:
                client.close()
        self.assertEqual(self.broker.stop(), 0)


if __name__ == "__main__":
    unittest.main()
