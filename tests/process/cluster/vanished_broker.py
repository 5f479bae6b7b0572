"""A broker stops without closing its connections. Requests that wait for it go to the new leader, once."""
import http.client
import json
import time
import unittest

from _cluster import ProcessTest

TIMEOUT_SECONDS = 10  # after which an unanswered Produce request of Kontiki's own client ends by itself


class VanishedBroker(ProcessTest):
    def setUp(self):
        super().setUp()
        self.cluster(1, 2, 3)

    def leader_and_other(self):
        self.wait_in_step(self.brokers, "t", 3)
        leader = self.leader_of(self.brokers, "t")
        return leader, next(broker for broker in self.brokers if broker is not leader)

    def post(self, broker, value):
        connection = http.client.HTTPConnection(broker.http, timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", "/topics/t", json.dumps({"records": [{"value": value}]}),
                           {"Content-Type": "application/vnd.kafka.json.v2+json"})
        return connection.getresponse().status

    def test_a_request_by_http_is_written_once_by_the_new_leader(self):
        self.create_topic(self.brokers, "t", replication_factor=3)
        leader, other = self.leader_and_other()
        self.assertEqual(self.post(other, 1), 200)
        leader.pause()
        began = time.monotonic()
        self.assertEqual(self.post(other, 2), 200)
        self.assertLess(time.monotonic() - began, TIMEOUT_SECONDS)
        leader.resume()
        self.wait_in_step(self.brokers, "t", 3)
        self.assertEqual(self.kcat(other, "-C", "-t", "t", "-e"), b"1\n2\n")

    def test_a_command_gets_its_answer_from_the_new_leader(self):
        self.create_topic(self.brokers, "t", replication_factor=3)
        leader, other = self.leader_and_other()
        self.assertEqual(self.post(other, 1), 200)
        leader.pause()
        self.assertEqual(self.ends([other], "t"), [1])


if __name__ == "__main__":
    unittest.main()
