"""Takes, settles and counts the jobs of a queue."""
from _cluster import HANG_SECONDS, wait_until

JOBS_AT_ONCE = 1000


class JobCalls:
    """A mixin for a CommandTest. All but `counts` need `self.http`."""

    def take(self, count=1, queue="jobs"):
        """Waits until it has so many jobs. Their locks last an hour."""
        jobs = []

        def has_all():
            query = f"max={min(JOBS_AT_ONCE, count - len(jobs))}&wait=1s&lock=1h"
            jobs.extend(self.http.post(f"/queues/{queue}/{queue}/take?{query}")["messages"])
            return len(jobs) == count
        wait_until(f"{count} jobs are taken", has_all, HANG_SECONDS)
        return jobs

    def take_one(self):
        """The job has the lock of its queue."""
        return self.http.post("/queues/jobs/jobs/take?max=1&wait=30s")["messages"][0]

    def settle(self, verdict, jobs, queue="jobs"):
        for at in range(0, len(jobs), JOBS_AT_ONCE):
            receipts = [job["receipt"] for job in jobs[at:at + JOBS_AT_ONCE]]
            self.http.post(f"/queues/{queue}/{queue}/{verdict}", {"receipts": receipts})

    def counts(self, queue="jobs"):
        described = self.ask(f"queue describe {queue}")
        return [described[state] for state in ("ready", "locked", "waiting", "dead")]
