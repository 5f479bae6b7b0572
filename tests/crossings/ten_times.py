"""Ten times the messages in ten times the partitions arrive whole, and the fetched bytes grow about as much."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _kafka_rows import KafkaProtocol
from _metrics import series


class TenTimes(Column):
    @staticmethod
    def count(way):
        return 40 if way.is_slow else 300

    def fetched_bytes(self, way, times):
        way.create(partitions=2 * times)
        way.write(way.records("message", self.count(way) * times, padding=100))
        way.verify()
        way.stop()
        by_topic = series(self.nodes, "kontiki_topic_fetched_bytes_total")
        return sum(by_topic.get(f'topic="{topic}"', 0) for topic in way.topics)

    def cell(self, way):
        small = self.fetched_bytes(self.way(way.name, way.name + "-small"), 1)
        self.assertGreater(small, self.count(way) * 100)
        # On a busy machine, librdkafka's consumer fetches the same messages up to three times.
        self.assertLessEqual(self.fetched_bytes(way, 10), (40 if isinstance(way, KafkaProtocol) else 20) * small)

    def test_messages_and_partitions(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
