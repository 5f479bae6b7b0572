"""After a topic was made, grown or deleted through one broker, the next request may go to any other."""
import unittest

from _commands import CommandTest
from _http import Http, v2_type


class ThreeBrokers(CommandTest):
    def setUp(self):
        super().setUp()
        self.brokers = self.cluster(1, 2, 3, options=("--auto-create-topics", "false"))
        self.use(*self.brokers)
        self.https = [Http(broker) for broker in self.brokers]
        self.topics = f"/v3/clusters/{self.https[0].get('/v3/clusters')['data'][0]['cluster_id']}/topics"

    def create(self, http, partitions):
        body = {"topic_name": "t", "partitions_count": partitions}
        return http.ask("POST", self.topics, body, Content_Type="application/json")[0]

    def produce(self, http, partition):
        body = {"records": [{"value": "v"}]}
        return http.ask("POST", f"/topics/t/partitions/{partition}", body, Content_Type=v2_type("text"))[0]

    def test_each_broker_follows_a_change_at_any_other(self):
        for first in self.https:
            for second in self.https:
                self.assertEqual(self.create(first, 1), 201)
                self.assertEqual(self.produce(second, 0), 200)
                self.assertEqual(first.ask("DELETE", f"{self.topics}/t")[0], 204)
                self.assertEqual(self.create(second, 2), 201)
                self.assertEqual(self.produce(second, 1), 200)
                self.assertEqual(first.ask("DELETE", f"{self.topics}/t")[0], 204)
                self.assertEqual(self.produce(second, 0), 404)

    def test_a_broker_that_hangs_or_is_dead_fails_no_change(self):
        controller = self.ask("cluster")["controller"]
        slow = next(broker for broker in self.brokers if broker.node_id != controller)
        self.use(next(broker for broker in self.brokers if broker is not slow))
        self.do("topic create t -p 1")
        self.do("topic create u -p 1")
        slow.pause()
        self.do("topic delete t")
        slow.kill()
        self.do("topic delete u")


if __name__ == "__main__":
    unittest.main()
