"""100,000 jobs sleep. The cluster is healthy, other jobs pass them, and a purge frees their memory and their disk."""
import os
import unittest

from _cluster import HANG_SECONDS
from _metrics import series
from _step_sites import StepSites
from _stepped_clock import MINUTE, SteppedClock

SLEEPERS = int(os.environ.get("KONTIKI_TEST_SLEEPERS", 100_000))


class ManySleepers(StepSites):
    def sizes(self) -> tuple[float, float]:
        return (series(self.brokers, "kontiki_state_bytes")[""],
                series(self.brokers, "kontiki_topic_size_bytes")['topic="jobs"'])

    def assert_healthy(self) -> None:
        self.await_counts("jobs", 0, 0, SLEEPERS, 0)
        self.assertEqual(self.http.get("/api/queues/jobs")["sleeping"], SLEEPERS)
        self.do("cluster health --wait")
        self.assertEqual({labels for labels, count in series(self.brokers, "kontiki_findings").items()
                          if count and 'severity="note"' not in labels}, set())
        self.add("jobs", "plain")
        job, = self.take_ready("jobs", "20s")
        self.assertEqual((job["value"], job.get("has_steps")), ("plain", None))
        self.settle("jobs", "accept", [job])

    def test_sleep_restart_and_purge(self) -> None:
        clock = SteppedClock(self.folder)
        broker, = self.make_brokers(1, options=("--shards", "1"))
        clock.govern(broker)
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        self.go_to(broker)
        self.do("queue create jobs --lock 1h")
        self.do("produce jobs", stdin="sleeper\n" * SLEEPERS)
        self.let_sleep("jobs", SLEEPERS, "30d")
        self.assert_healthy()
        broker.kill()
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        clock.step(6 * MINUTE, 60 * MINUTE)
        self.assert_healthy()
        memory, disk = self.sizes()
        self.assertGreater(min(memory, disk), 20 * SLEEPERS)

        self.do("queue purge jobs")
        self.await_counts("jobs", 0, 0, 0, 0)
        clock.step(2 * MINUTE, 2 * MINUTE)
        self.eventually("the memory is free", lambda: self.sizes()[0] < memory / 10)
        self.eventually("the disk is free", lambda: self.sizes()[1] < disk / 10)


if __name__ == "__main__":
    unittest.main()
