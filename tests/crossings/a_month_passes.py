"""Work is half done on a Friday. A weekend passes, and then 40 days, with restarts. Each reader goes on where it
stopped, a follower gets Friday's results, and only expired messages and finished jobs are gone. The tiered topic is
read from its bucket."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _stepped_clock import DAY, MINUTE
from _way import values_of

EXPIRED = 6


class AMonthPasses(Column):
    def pass_days(self, days):
        """Some things are looked after only every ten minutes."""
        self.clock.step(6 * MINUTE, days * DAY, 11 * MINUTE, 11 * MINUTE)
        self.restart_nodes()
        self.clock.step(6 * MINUTE)
        self.pass_time()

    def the_weekend_passes(self):
        self.pass_days(3)

    def forty_days_pass(self):
        self.pass_days(40)

    def cell(self, way):
        def has_expired():
            # A delayed message counts as new when it is copied.
            return way.inlet != way.topic or sum(self.admin.first_offsets(way.topic)) >= EXPIRED

        def is_offloaded():
            return not way.is_tiered or way.local_bytes() == 0
        way.create(settings="" if way.is_named_queue else "retention.ms=50d")
        way.feed(self.admin.producer(), self.admin.dated(way.records("expires", EXPIRED), 20 * DAY))
        way.finish()
        *first, last = way.records("friday")
        way.write(first)
        way.finish()
        way.stop()
        yield self.the_weekend_passes
        way.days_have_passed()
        way.write([last])
        way.finish()
        way.stop()
        way.begin(way.records("monday"))
        way.stop()
        self.awaited += [has_expired, is_offloaded]
        yield self.forty_days_pass
        self.assertTrue(has_expired(), "expired messages stay")
        self.assertTrue(is_offloaded(), "the disk keeps uploaded messages")
        if not way.is_named_queue:
            self.assertLessEqual(set(values_of([*first, last])), set(way.stored()), "messages are deleted early")
        way.verify()

    def test_days(self):
        self.start_with_clock()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
