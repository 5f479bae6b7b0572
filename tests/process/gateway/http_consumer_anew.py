"""A v2 consumer's positions belong to one topic, and not to a later one of the same name."""
import unittest

from _cluster import ProcessTest, wait_until
from _http import Http


class TopicMadeAnew(ProcessTest):
    def test_a_consumer_with_an_assignment_reads_the_new_topic_from_its_beginning(self):
        broker = self.one_broker()
        http = Http(broker)
        self.create_topic([broker], "t")
        http.produce("t", ["old"])
        http.post("/consumers/g", {"name": "a", "format": "text", "auto.offset.reset": "earliest"})
        path = "/consumers/g/instances/a"
        http.post(path + "/assignments", {"partitions": [{"topic": "t", "partition": 0}]})

        def poll():
            return [one["value"] for one in wait_until("records come", lambda: http.get(path + "/records"))]
        self.assertEqual(poll(), ["old"])
        self.kontiki("topic", "delete", "t", "-b", broker.kafka)
        self.create_topic([broker], "t")
        http.produce("t", ["first", "second"])
        http.post(path + "/offsets")
        self.assertEqual(poll(), ["first", "second"])


if __name__ == "__main__":
    unittest.main()
