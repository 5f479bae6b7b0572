"""A sleep of 30 days ends at its time, whatever happens meanwhile. Steps stay on disk as long as their job."""
import unittest
from contextlib import suppress

from _cluster import HANG_SECONDS, Broker
from _step_sites import StepSites
from _stepped_clock import DAY, HOUR, MINUTE, SteppedClock

# A leader keeps 16,384 waiting jobs in memory, and parks those that are due last.
NEIGHBOURS = 18_000


class LongSleeps(StepSites):
    def start(self, node: int) -> Broker:
        broker, = self.make_brokers(node, options=("--shards", "1", "--heal-after", "0"))
        self.clock.govern(broker)
        self.restart(broker)
        return broker

    def restart(self, broker: Broker) -> None:
        if broker.process:
            self.assertEqual(broker.stop(), 0)
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        self.go_to(broker)

    def setUp(self) -> None:
        super().setUp()
        self.clock = SteppedClock(self.folder)
        self.first = self.start(1)
        self.clock.step(6 * MINUTE)
        self.do("queue create jobs --keep 1m --lock 1h")

    def put_to_sleep(self, name: str) -> None:
        self.add("jobs", name)
        job, = self.take("jobs", name)
        self.act("jobs", job, "save", name="charge", value=f"secret of {name}")
        self.wait_for("jobs", job, "sleep", "nap", time="30d")

    def secrets(self, *names: str) -> set[str]:
        def read_all() -> list[bytes]:
            with suppress(FileNotFoundError):
                return [path.read_bytes() for path in self.first.files()]
            return []
        contents = self.eventually("no file goes while all are read", read_all)
        return {name for name in names if any(f"secret of {name}".encode() in one for one in contents)}

    def await_erasure(self, gone: set[str], kept: set[str]) -> None:
        """The guarantee is a day and an hour, beside waiting jobs. Short steps leave time for a slow disk."""
        self.clock.step(11 * MINUTE, DAY)
        for _ in range(33):
            if not self.secrets(*gone):
                break
            self.clock.step(4 * MINUTE)
        self.assertEqual(self.secrets(*gone, *kept), kept)

    def replay(self, until_ms: int) -> None:
        """A carried job comes once. Its handler finds its sleep, which keeps its end."""
        job, = self.take("jobs", "sleeper")
        steps = self.steps("jobs", job)
        self.assertEqual((steps["charge"]["value"], steps["nap"]["state"], steps["nap"]["until_ms"]),
                         ("secret of sleeper", "waiting", until_ms))
        self.wait_for("jobs", job, "sleep", "nap", time="30d")

    def test_cleaning_parking_a_restore_and_a_promotion(self) -> None:
        self.put_to_sleep("sleeper")
        until_ms = self.http.get("/api/queues/jobs/job?id=sleeper")["steps"][-1]["until_ms"]
        self.do("produce jobs", stdin="neighbour\n" * NEIGHBOURS)
        for _ in range(NEIGHBOURS // 1000):
            self.settle("jobs", "release?wait=20d", self.take_ready("jobs", "20s"))
        self.await_counts("jobs", 0, 0, NEIGHBOURS + 1, 0)
        self.add("jobs", "finished")
        job, = self.take("jobs", "finished")
        self.act("jobs", job, "save", name="charge", value="secret of finished")
        self.settle("jobs", "accept", [job])
        self.await_erasure({"finished"}, {"sleeper"})
        self.restart(self.first)
        self.do(f"backup {self.home}/saved")

        restored, promoted = self.start(2), self.start(3)
        self.do(f"mirror create old --from {self.first.kafka}")
        self.source_at = ("-b", self.first.kafka)
        self.await_copy("dlq.jobs")
        self.do("mirror promote old")
        self.replay(until_ms)
        self.go_to(restored)
        self.do(f"restore {self.home}/saved")
        self.replay(until_ms)

        sites = self.first, restored, promoted
        self.clock.step((until_ms - self.clock.now_ms()) // 1000 - HOUR)
        for site in sites:
            self.go_to(site)
            for _ in range(NEIGHBOURS // 1000):
                jobs = self.take_ready("jobs", "20s")
                self.assertEqual({job["value"] for job in jobs}, {"neighbour"})
                self.settle("jobs", "accept", jobs)
            self.eventually("only the sleeper is left", lambda: self.accept_neighbours() == [0, 0, 1, 0])
        self.clock.step(HOUR + 1)
        for site in sites:
            self.go_to(site)
            job, = self.take("jobs", "sleeper")
            steps = self.steps("jobs", job)
            self.assertEqual((steps["charge"]["value"], steps["nap"]["state"], job["delivery_count"]),
                             ("secret of sleeper", "done", 1))

    def test_a_restart_neither_ends_nor_renews_the_wait_for_a_signal(self) -> None:
        def send(name: str) -> int:
            return self.http.ask("POST", "/api/queues/jobs/jobs/signal", {"id": name, "name": "go", "value": "1"})[0]

        def state_of_wait(name: str) -> tuple[str, int]:
            job, = self.take("jobs", name)
            return self.steps("jobs", job)["go"]["state"], job["delivery_count"]

        for name in "answered", "unanswered", "missed":
            self.add("jobs", name)
            self.wait_for("jobs", *self.take("jobs", name), "signal", "go", time="36h" if name == "missed" else "1d")
        self.clock.step(12 * HOUR)
        self.restart(self.first)
        self.clock.step(11 * HOUR)
        self.assertEqual((self.take_ready("jobs"), send("answered")), ([], 200))
        job, = self.take("jobs", "answered")
        self.assertEqual(self.saved("jobs", job), {"go": "1"})
        self.settle("jobs", "accept", [job])
        self.clock.step(HOUR + 1)
        self.assertEqual((state_of_wait("unanswered"), send("unanswered")), (("timed_out", 1), 409))
        self.do("queue job cancel jobs unanswered")

        self.assertEqual(self.first.stop(), 0)
        self.clock.step(12 * HOUR)
        self.first.start()
        self.first.wait_ready(HANG_SECONDS)
        self.go_to(self.first)
        self.assertEqual((state_of_wait("missed"), send("missed")), (("timed_out", 1), 409))

    def accept_neighbours(self) -> list[int]:
        jobs = self.take_ready("jobs")
        self.assertLessEqual({job["value"] for job in jobs}, {"neighbour"})
        self.settle("jobs", "accept", jobs)
        return self.counts("jobs")

    def test_steps_leave_the_disk_with_their_jobs(self) -> None:
        names = "purged", "cancelled", "sleeper"
        self.put_to_sleep("purged")
        self.do("queue purge jobs")
        for name in names[1:]:
            self.put_to_sleep(name)
        self.assertEqual(self.secrets(*names[1:]), set(names[1:]))
        self.do("queue job cancel jobs cancelled")
        self.await_erasure({"purged", "cancelled"}, {"sleeper"})
        self.restart(self.first)
        self.assertEqual(self.http.get("/api/queues/jobs/job?id=sleeper")["steps"][0]["value"], "secret of sleeper")
        self.do("queue purge jobs")
        self.await_erasure({"sleeper"}, set())


if __name__ == "__main__":
    unittest.main()
