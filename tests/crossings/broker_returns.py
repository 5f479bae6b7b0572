"""One broker of three is down while a queue is purged, or while a lowered retention empties a topic and is put back.
It returns and leads. The deleted messages stay deleted, and those of its absence arrive."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _cluster import HANG_SECONDS, wait_until
from _way import values_of


class BrokerReturns(Column):
    def the_broker_stops(self):
        for way in self.ways:
            self.wait_in_step(self.nodes, way.topic, 3, HANG_SECONDS)
        self.assertEqual(self.nodes[2].stop(), 0)

    def the_broker_returns(self):
        self.start_nodes(self.nodes[2])
        self.elect_last_broker(self.ways)

    def cell(self, way):
        way.create(partitions=1)
        self.prefer_last_broker(way)
        way.pass_on("finished")
        way.stop()
        if way.is_named_queue:
            way.write(backlog := way.records("purged"))
            way.withdraw(values_of(backlog))
        deleted = set(way.stored())
        yield self.the_broker_stops

        end, = self.ends(self.nodes[:2], way.topic)
        if way.is_named_queue:
            self.admin.do(f"queue purge {way.topic}")
        else:
            self.admin.do(f"topic alter {way.topic} --set retention.ms=1000")
        self.awaited.append(lambda: self.admin.first_offsets(way.topic) == [end])
        yield self.pass_time
        # A step of the clocks may have begun an election.
        wait_until("the topic is emptied", lambda: self.admin.first_offsets(way.topic) == [end], HANG_SECONDS, 0.5)
        if not way.is_named_queue:
            self.admin.do(f"topic alter {way.topic} --unset retention.ms")
        way.begin(way.records("meanwhile"))
        way.stop()
        yield self.the_broker_returns

        self.assertEqual(len(deleted & set(way.stored())), 0, "deleted messages are back")
        way.verify()

    def test_it_leads(self):
        self.start_with_clock(3)
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
