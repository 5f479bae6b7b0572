"""Producing by HTTP right after a topic has changed, and while other uploads stall."""
import json
import socket
import unittest

from _cluster import HANG_SECONDS
from _commands import CommandTest
from _http import Http, b64, v2_type

KEYS = [f"key {number}" for number in range(100)]


class Moments(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)
        self.cluster_id = self.http.get("/v3/clusters")["data"][0]["cluster_id"]

    def by_v2(self, topic):
        records = [{"key": b64(key), "value": b64("v")} for key in KEYS]
        answer = self.http.post(f"/topics/{topic}", {"records": records}, Content_Type=v2_type("binary"))
        return [place["partition"] for place in answer["offsets"]]

    def by_v3(self, topic):
        body = "\n".join(json.dumps({"key": {"type": "STRING", "data": key}}) for key in KEYS)
        with self.http.open("POST", f"/v3/clusters/{self.cluster_id}/topics/{topic}/records", body,
                            Content_Type="application/json") as answer:
            return [json.loads(line).get("partition_id") for line in answer.read().splitlines()]

    def test_keys_follow_a_topic_that_is_made_anew_or_gets_partitions(self):
        right = {}
        for count in (2, 4, 7):
            self.do(f"topic create of-{count} -p {count}")
            right[count] = self.by_v2(f"of-{count}")
        for send in (self.by_v2, self.by_v3):
            for count in (2, 7, 4):
                self.do(f"topic create t -p {count}")
                self.assertEqual(send("t"), right[count], (send.__name__, count))
                if count == 4:
                    self.do("topic alter t -p 7")
                    self.assertEqual(send("t"), right[7], send.__name__)
                self.do("topic delete t")

    def test_a_record_may_name_a_partition_that_was_just_added(self):
        self.do("topic create t -p 1")
        self.by_v2("t")
        self.do("topic alter t -p 2")
        self.assertEqual(self.http.produce("t", ["v2"], partition=1)[0]["partition"], 1)
        self.do("topic alter t -p 3")
        record = {"partition_id": 2, "value": {"type": "STRING", "data": "v3"}}
        path = f"/v3/clusters/{self.cluster_id}/topics/t/records"
        self.assertEqual(self.http.post(path, record, Content_Type="application/json")["partition_id"], 2)

    def test_uploads_that_stall_keep_no_large_body_out(self):
        self.do("topic create t")
        length = int(self.http.ask("POST", "/topics/t", "", Content_Type=v2_type("binary"), Expect="100-continue",
                                   Content_Length=str(1 << 40))[1]["message"].split("may have ")[1].split()[0])
        for _ in range(4):
            client = socket.create_connection(self.broker.http.split(":"), HANG_SECONDS)
            self.addCleanup(client.close)
            client.sendall(f"POST /topics/t HTTP/1.1\r\nHost: localhost\r\nContent-Type: {v2_type('binary')}\r\n"
                           f"Expect: 100-continue\r\nContent-Length: {length * 15 // 16}\r\n\r\n".encode())
            self.assertIn(b"100 Continue", client.recv(100))
            client.sendall(b'{"records":[')
        records = [{"value": b64("v" * 3000)}] * (length // 4 // 4000)
        answer = self.http.post("/topics/t", {"records": records}, Content_Type=v2_type("binary"))
        self.assertEqual([place["offset"] for place in answer["offsets"]], list(range(len(records))))


if __name__ == "__main__":
    unittest.main()
