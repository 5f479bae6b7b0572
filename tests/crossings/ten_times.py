"""Ten times the messages in ten times the partitions arrive whole, and at most twenty times the bytes are fetched."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _metrics import series


class TenTimes(Column):
    def fetched_bytes(self, way, times):
        way.create(partitions=2 * times)
        way.write(way.records("message", 300 * times, padding=100))
        way.verify()
        way.stop()
        by_topic = series(self.nodes, "kontiki_topic_fetched_bytes_total")
        return sum(by_topic.get(f'topic="{topic}"', 0) for topic in way.topics)

    def cell(self, way):
        small = self.fetched_bytes(self.way(way.name, way.name + "-small"), 1)
        self.assertGreater(small, 300 * 100)
        self.assertLessEqual(self.fetched_bytes(way, 10), 20 * small)

    def test_messages_and_partitions(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
