"""Results, priorities and compacted topics of released versions go on: see tests/released/write_results.py."""
import itertools
import json
import sys
import tarfile
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from compacted_topic import IDEMPOTENT_WRITES, TOPIC, Table, stored  # noqa: E402  (its folder has to be known first)
from write_jobs import take  # noqa: E402
from write_queues import YEAR_2100_MS  # noqa: E402
from write_results import ACCEPTED, BACKLOG, QUEUES, add, report, show  # noqa: E402

PRIORITIES = ("highest", "high", "normal", "low", "lowest")
# What compaction has left of the topic, in order. None is a deletion.
TABLE = [("first", "stays"), ("middle", "stays"), ("deleted-early", None), ("b", "2996"), ("c", "2997"), ("e", None),
         ("d", "again"), ("paid", "committed"), ("booked", "committed"), ("idempotent", "stays"), ("a", "last")]


class ReleasedResults(CommandTest):
    def start(self, data):
        with tarfile.open(RELEASED / "results/3eab2f77.tar.xz") as packed:
            packed.extractall(self.folder)
        self.held = json.loads((self.home / "contents.json").read_text())
        self.broker, = self.use(*self.make_brokers(1))
        self.broker.data = self.home / data
        self.broker.start()
        self.broker.wait_ready(HANG_SECONDS)

    def take(self, queue, count=1):
        return wait_until(f"{queue} hands out a job", lambda: take(self.broker, queue, f"max={count}&wait=1s&lock=1h"),
                          HANG_SECONDS)

    def results_stay(self, queue):
        for name, fields in ACCEPTED.items():
            job = show(self.broker, queue, name)
            self.assertEqual((job["outcome"], job["result"], job["result_error"]),
                             ("accepted", fields.get("result"), fields.get("result_error")))
        self.assertEqual([(one["key"], one["value"]) for one in self.records(f"results.{queue}")],
                         [(name, fields.get("result")) for name, fields in ACCEPTED.items()])

    def backlog_goes_by_priority(self, queue):
        total = sum(count for _, count in BACKLOG)
        wait_until("all jobs are counted", lambda: [(one["ready"], one["waiting"]) for one in self.ask("queue list")
                                                    if one["name"] == queue] == [(total, 1)], HANG_SECONDS)
        done = []
        while len(done) < total:
            jobs = self.take(queue, 1000)
            Http(self.broker).post(f"/queues/{queue}/{queue}/accept", {"receipts": [job["receipt"] for job in jobs]})
            done += jobs
        self.assertEqual([(value, len(list(jobs))) for value, jobs in itertools.groupby(job["value"] for job in done)],
                         [(priority, dict(BACKLOG)[priority]) for priority in PRIORITIES])
        places = [(PRIORITIES.index(job["value"]), job["offset"]) for job in done]
        self.assertTrue(places == sorted(set(places)), "each job comes once, and the oldest of a priority first")

    def waiting_jobs_keep_their_priority(self, queue):
        self.assertEqual(show(self.broker, queue, "delayed")["due_ms"], YEAR_2100_MS)
        add(self.broker, queue, "new", "normal")
        self.do(f"queue job run {queue} delayed")
        self.do(f"dlq redrive dlq.{queue}")
        wait_until("all four jobs are ready", lambda: [one["ready"] for one in self.ask("queue list")
                                                       if one["name"] == queue] == [4], HANG_SECONDS)
        self.assertEqual([job["value"] for _ in range(4) for job in self.take(queue)],
                         ["exhausted", "delayed", "new", "rejected"])

    def running_job_ends(self, delivery_count):
        job, = self.take("running")
        self.assertEqual((job["value"], job["delivery_count"]), ("export", delivery_count))
        self.assertIsNone(show(self.broker, "running", "export")["progress"])
        report(self.broker, "extend", job, progress="80")
        self.assertEqual(show(self.broker, "running", "export")["progress"], "80")
        report(self.broker, "accept", job, result="done")
        self.assertEqual(self.do("queue job wait running export").strip(), "done")

    def queues_go_on(self):
        for queue in QUEUES:
            self.results_stay(queue)
            self.backlog_goes_by_priority(queue)
            self.waiting_jobs_keep_their_priority(queue)

    def assert_table(self, records, end):
        for isolation in ("read_committed", "read_uncommitted"):
            self.assertEqual(stored(self, self.broker, isolation), records)
        self.assertEqual(self.ends([self.broker], TOPIC), [end])

    def test_the_queues_of_the_folder(self):
        self.start("data")
        self.queues_go_on()
        self.running_job_ends(delivery_count=2)

    def test_the_compacted_topic_of_the_folder(self):
        self.start("data")
        records, end, producer = (self.held[name] for name in ("records", "end", "producer"))
        self.assertEqual([(key, value) for _, key, value in records], TABLE)
        self.assert_table(records, end)

        table = Table(self, self.broker, records)
        self.addCleanup(table.wire.close)
        last = IDEMPOTENT_WRITES - 1
        self.assertEqual(table.wire.send("a", str(last), producer, last), (0, self.held["producer_offset"]))
        self.assert_table(records, end)

        self.assertEqual(table.put("middle", "replaced", producer, last + 1), end)
        table.put("paid", None)
        table.put("e", "back")
        # A full segment is compacted at once. By its age it would take minutes.
        self.do(f"topic alter {TOPIC} --set segment.bytes=1048576")
        for key in ("filler", "more-filler"):
            table.put(key, "x" * 600_000)
        wait_until("new records replace those of the release", table.is_compacted, HANG_SECONDS)
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready(HANG_SECONDS)
        self.assert_table(table.records(), end + 5)

    def test_the_backup(self):
        self.start("empty")
        self.do(f"restore {self.home}/backup")
        self.queues_go_on()
        self.running_job_ends(delivery_count=1)
        # The last record keeps its offset, and the others move up to it.
        first = self.held["end"] - len(TABLE)
        self.assertEqual(stored(self, self.broker), [[first + i, *record] for i, record in enumerate(TABLE)])


if __name__ == "__main__":
    unittest.main()
