"""Receipts and ids of events belong to one topic, and not to a later one of the same name."""
import json
import unittest

from _cluster import ProcessTest
from _http import Http


class Pointers(ProcessTest):
    def setUp(self):
        super().setUp()
        self.broker = self.one_broker()
        self.http = Http(self.broker)
        self.create_topic([self.broker], "t")
        self.http.produce("t", ["old"])

    def create_again(self, *values):
        self.http.must("DELETE", "/api/topics/t?force=true")
        self.create_topic([self.broker], "t")
        self.http.produce("t", values)

    def take(self):
        return self.http.post("/queues/t/g/take?wait=20s")["messages"][0]["receipt"]

    def first_field(self, name, **headers):
        with self.http.open("GET", "/topics/t/messages?follow=true", Accept="text/event-stream", **headers) as stream:
            self.assertEqual(stream.status, 200)
            return next(line.decode().split(": ", 1)[1].strip() for line in stream if line.startswith(name))

    def test_a_receipt_of_an_earlier_topic_is_refused(self):
        earlier = self.take()
        self.create_again("new")
        self.assertEqual(self.http.post(f"/queues/t/g/accept?receipt={self.take()}")["done"], 1)
        status, report = self.http.ask("POST", f"/queues/t/g/accept?receipt={earlier}")
        self.assertEqual((status, report["failed"]), (409, [earlier]))
        self.assertIn("created again", report["message"])

    def test_an_event_id_of_an_earlier_topic_is_refused(self):
        earlier = self.first_field(b"id")
        self.http.produce("t", ["missed"])
        for event_id in earlier, "0:1":  # older brokers wrote the second form
            self.assertEqual(json.loads(self.first_field(b"data", Last_Event_ID=event_id))["value"], "missed")
        self.create_again("a", "b")
        self.assertEqual(self.http.code("GET", "/topics/t/messages?follow=true", Last_Event_ID=earlier), 40903)


if __name__ == "__main__":
    unittest.main()
