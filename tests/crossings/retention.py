"""Retention removes messages at a reader's position. The reader goes on with the oldest that is left. A queue with
retention.unfinished=true, a delayed message and an open dead letter lose nothing, and a queue gives its room back once
it is done."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _cluster import HANG_SECONDS, wait_until
from _way import values_of

MIB = 1 << 20


class Retention(Column):
    def wait_for_retention(self, way, beyond):
        wait_until(f"retention has removed offset {beyond}",
                   lambda: self.admin.ask(f"topic describe {way.topic}")[0]["partitions"][0]["earliest"] > beyond,
                   3 * HANG_SECONDS, 0.5)

    def limit(self, way, size):
        for topic in way.topics:
            self.admin.do(f"topic alter {topic} --set retention.bytes={size}")

    def cell(self, way):
        way.create(partitions=1, settings=f"segment.bytes={MIB} retention.unfinished={str(way.is_queue).lower()}")
        way.pass_on("before")
        way.stop()
        backlog = way.records("backlog", 32, padding=100_000)
        way.feed(self.admin.producer(batch_size=MIB // 4), backlog)
        wait_until("the topic has the backlog", lambda: way.due <= set(way.stored()), HANG_SECONDS, 0.5)
        if way.needs_original:
            self.limit(way, MIB)  # from now on, the letters are copies
        way.hold(len(backlog))
        yield self.restart_nodes  # that moves the messages to segments; retention spares the WAL for a minute
        self.limit(way, MIB)
        if not way.is_queue:
            self.wait_for_retention(way, beyond=6)
            self.limit(way, -1)
            way.due -= set(values_of(backlog)) - set(way.stored())
        yield self.retention_has_run
        way.finish()
        self.limit(way, MIB)
        self.wait_for_retention(way, beyond=6)
        way.verify()

    def retention_has_run(self):
        """The queues have waited for the other rows, whose messages are gone now."""

    def test_a_limit_of_bytes(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
