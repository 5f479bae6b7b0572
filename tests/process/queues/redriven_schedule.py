"""A redriven job of a schedule that skips does not take the place of the schedule's last job."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http


class RedrivenSchedule(CommandTest):
    def take(self) -> list[str]:
        return [self.http.post("/queues/q/q/take?wait=30s")["messages"][0]["receipt"]]

    def assert_skips(self) -> None:
        def skips() -> float:
            return self.http.metric("kontiki_schedule_skips_total")
        before = skips()
        wait_until("times are skipped", lambda: skips() > before + 2, HANG_SECONDS)
        self.assertEqual(self.http.post("/queues/q/q/take")["messages"], [])

    def test_times_are_skipped_until_the_last_job_ends(self) -> None:
        self.http = Http(*self.use(self.one_broker()))
        self.do("queue create q --lock 1h")
        self.do("schedule create s --queue q --every 100ms --value go --skip-unfinished")
        self.http.post("/queues/q/q/reject", {"receipts": self.take()})
        last = self.take()
        self.do("dlq redrive dlq.q")
        redriven = self.take()
        self.assert_skips()
        self.http.post("/queues/q/q/accept", {"receipts": redriven})
        self.assert_skips()
        self.http.post("/queues/q/q/accept", {"receipts": last})
        self.assertNotEqual(self.take(), last)


if __name__ == "__main__":
    unittest.main()
