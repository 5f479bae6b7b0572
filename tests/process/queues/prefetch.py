"""Takes over HTTP that ask for jobs which may wait in the worker."""
import time
import unittest
from typing import Any

from _commands import CommandTest
from _http import Http
from _jobs import JobCalls

HELD_SECONDS = 0.1
BAD_REQUEST = 40001


def tries(answer: dict[str, Any]) -> list[str]:
    return [f"{one['value']}:{one['delivery_count']}" for one in answer["messages"]]


class Prefetch(JobCalls, CommandTest):
    def setUp(self) -> None:
        super().setUp()
        self.http = Http(self.use(self.one_broker())[0])

    def fill(self, queue: str, flags: str, values: str) -> None:
        self.do(f"queue create {queue} --lock 1h {flags}")
        self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": value, "key": value} for value in values]})

    def ask_for(self, query: str, queue: str = "jobs", body: dict[str, Any] | None = None) -> dict[str, Any]:
        answer: dict[str, Any] = self.http.post(f"/queues/{queue}/{queue}/next?{query}", body)
        return answer

    def fail_now(self, job: dict[str, Any]) -> None:
        self.http.post(f"/queues/{job['topic']}/{job['topic']}/release?wait=0s&receipt={job['receipt']}")

    def test_first_tries_follow_the_slots_and_a_retry_needs_a_slot(self) -> None:
        self.fill("jobs", "", "abcdefgh")
        first = self.ask_for("max=1&prefetch=3")
        self.assertEqual((tries(first), first["allows_prefetch"]), (["a:1", "b:1", "c:1", "d:1"], True))
        a, b, c, d = (one["receipt"] for one in first["messages"])
        given = [{"receipt": receipt, "keep_place": True} for receipt in (c, d)]
        self.assertEqual(tries(self.ask_for("max=0&prefetch=3", body={"give_back": given})), ["c:1", "d:1", "e:1"])

        verdicts = {"accept": [a], "release": [{"receipt": b, "wait": "0s"}]}
        blocked = self.ask_for("max=0&prefetch=9&wait=30s", body=verdicts)
        self.assertEqual((blocked["messages"], blocked["done"], "allows_prefetch" in blocked), ([], 2, False))
        self.assertEqual(self.http.post("/queues/jobs/jobs/take?max=0&prefetch=9&wait=30s")["messages"], [])
        self.assertEqual(tries(self.ask_for("max=1&prefetch=2")), ["b:2", "f:1", "g:1"])
        for query in ("max=0", "prefetch=-1", "max=1&prefetch=1000", "prefetch=many"):
            self.assertEqual(self.http.code("POST", f"/queues/jobs/jobs/take?{query}"), BAD_REQUEST, query)

    def test_only_queues_without_limits_and_with_three_tries_allow_it(self) -> None:
        refusing = ("--tries 1", "--tries 2", "--rate 100/s", "--concurrency 9", "--key-rate 100/s",
                    "--key-concurrency 9", "--fair")
        for number, flags in enumerate((*refusing, "--tries 3", "--priorities", "--ordered")):
            with self.subTest(flags):
                queue, allows = f"q{number}", flags not in refusing
                self.fill(queue, flags, "abcd")
                answer = self.ask_for("max=1&prefetch=2&wait=30s", queue)
                self.assertEqual((len(answer["messages"]), "allows_prefetch" in answer), (3 if allows else 1, allows))
                self.assertEqual(len(self.ask_for("max=0&prefetch=2", queue)["messages"]), int(allows))

    def test_a_job_with_two_own_tries_needs_a_slot(self) -> None:
        for before in 2, 50:  # The leader reads short and long batches in different ways.
            with self.subTest(before):
                queue = f"q{before}"
                self.do(f"queue create {queue} --lock 1h")
                own = [{"value": count, "headers": {"kontiki-tries": count}} for count in "321"]
                self.http.post(f"/queues/{queue}/add", {"jobs": [*[{"value": "a"}] * before, *own, {"value": "z"}]})
                self.assertEqual(tries(self.ask_for("max=1&prefetch=99", queue)), ["a:1"] * before + ["3:1"])
                for job in "2:1", "1:1":
                    self.assertEqual(tries(self.ask_for("max=0&prefetch=99", queue)), [])
                    self.assertEqual(tries(self.ask_for("max=1&prefetch=99", queue)), [job])
                self.assertEqual(tries(self.ask_for("max=0&prefetch=99", queue)), ["z:1"])

    def test_an_ordered_queue_gives_one_job_of_each_key(self) -> None:
        self.fill("jobs", "--ordered", "aabbc")
        self.assertEqual(tries(self.ask_for("max=1&prefetch=9&wait=30s")), ["a:1", "b:1", "c:1"])

    def test_a_retry_is_passed_by_no_other_partition_or_queue(self) -> None:
        self.do("queue create jobs --lock 1h --partitions 6")
        self.http.produce("jobs", ["retry"], partition=4)
        self.fail_now(self.take_one())
        for partition in range(6):
            self.http.produce("jobs", ["new"] * 20, partition=partition)
        self.fill("bulk", "", "x" * 100)
        for queues in ("jobs,bulk", "jobs:1,bulk:1"):
            with self.subTest(queues):
                path = f"/queues/take?from={queues}&max=0&prefetch=2"
                sizes = [len(self.http.post(path)["messages"]) for _ in range(40)]
                self.assertEqual(set(sizes[sizes.index(0):]), {0}, "the retry keeps its turn")
        self.assertEqual(tries(self.ask_for("max=1&prefetch=99"))[0], "retry:2")

    def test_the_jobs_for_the_slots_come_first_from_any_partition(self) -> None:
        self.do("queue create jobs --lock 1h --partitions 6 --tries 100")
        for turn in range(12):
            self.http.produce("jobs", ["retry"], partition=turn // 2)
            self.fail_now(self.take_one())
            for partition in range(6):
                self.http.produce("jobs", ["new"], partition=partition)
            jobs = self.ask_for("max=3&prefetch=9")["messages"]
            self.assertEqual({one["delivery_count"] for one in jobs[3:]} - {1}, set())
            self.settle("accept", jobs + self.take(7 - len(jobs)) if len(jobs) < 7 else jobs)

    def test_a_pause_a_purge_and_the_cancelling_of_a_locked_job_outwait_held_jobs(self) -> None:
        self.fill("jobs", "", "abcd")
        self.ask_for("max=1&prefetch=3")
        for path, body in (("jobs/cancel", {"jobs": [{"partition": 0, "offset": 1}]}), ("pause", {}), ("purge", {})):
            began = time.monotonic()
            self.http.post(f"/api/queues/jobs/{path}", body)
            self.assertGreaterEqual(time.monotonic() - began, HELD_SECONDS, path)


if __name__ == "__main__":
    unittest.main()
