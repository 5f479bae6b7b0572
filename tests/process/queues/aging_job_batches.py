"""Days pass for batches. A batch that the queue forgets for room gives no short list of results."""
import unittest

from _commands import REFUSED
from _flow_site import SMALL, FlowTest, follower, members
from _stepped_clock import DAY, MINUTE, SteppedClock

BATCHES_MAX = 100_000
JOBS_OF_REQUEST = 1000


class AgingJobBatches(FlowTest):
    def begin(self):
        self.clock = SteppedClock(self.folder)
        broker, = self.make_brokers(1, options=SMALL)
        self.clock.govern(broker)
        broker.start()
        broker.wait_ready()
        self.go_to([broker])
        self.do("queue create q --batches --results 30d --lock 1h")

    def finish(self, *jobs):
        """Runs the jobs in this order. The queue notes the end of a batch within a minute."""
        self.add(*jobs)
        for one, in jobs:
            self.accept(self.take_until(one["id"]))
        self.await_finished(unfinished=0)
        self.clock.step(2 * MINUTE, 2 * MINUTE)

    def test_only_a_followed_batch_begins_anew_after_a_day(self):
        self.begin()
        self.finish(members("weekend", "friday"))
        self.finish(members("weekly", "first"), follower("sum", "weekly"))
        self.clock.step(3 * DAY)
        self.assertEqual(self.results("weekly"), ["first"])
        self.finish(members("weekend", "monday"))
        self.finish(members("weekly", "second"))
        self.assertEqual([self.results("weekend"), self.results("weekly")], [["friday", "monday"], ["second"]])

    def test_a_batch_that_is_forced_out_gives_no_results(self):
        self.begin()
        self.finish(members("old", "a"))
        self.finish(members("spare", "s"))
        self.clock.step(3 * MINUTE)
        names = range(BATCHES_MAX - 1)
        for first in names[::JOBS_OF_REQUEST]:
            jobs = [{"value": "", "batch": str(name), "delay": "1h"} for name in names[first:first + JOBS_OF_REQUEST]]
            self.assertEqual(self.patiently("POST", "/queues/q/add", {"jobs": jobs})[0], 200)
        self.assertEqual([self.counts("old"), self.counts("spare")], [None, (0, 1, 0)])

        self.add(follower("sum", "old", may_be_empty=True))
        status, body = self.patiently("GET", "/api/queues/q/batch/results?name=old")
        self.assertEqual(status, 409, body)
        self.assertIn("has forgotten earlier members of 'old'", body["message"])
        self.fails("queue batch q old --results", REFUSED, "its results are not complete")


if __name__ == "__main__":
    unittest.main()
