"""A job shows its tries, also after failures of brokers, and a broker remembers them within one budget."""
import json
import re
import unittest
from contextlib import suppress
from urllib.parse import quote

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http

FRAMES = "Traceback (most recent call last):\n" + '  File "shop.py", line 7, in total\n    total()\n' * 80


def story(job):
    return [(one["attempt"], one["worker"], one["outcome"], one["error"]) for one in job["history"]]


class JobHistory(CommandTest):
    def start(self, rules, count, *brokers):
        brokers = self.use(*brokers or [self.one_broker()])
        self.http = Http(brokers[0])
        self.do(f"queue create q --partitions 1 --lock 1h --keep 1h {rules}")
        self.do("produce q", stdin="job\n" * count)

    def take(self, worker="w", more="", queue="q"):
        def answer():
            status, body = self.http.ask("POST", f"/queues/{queue}/{queue}/take?wait=5s&worker={worker}{more}")
            return status == 200 and body["messages"]
        return wait_until("a job comes", answer, HANG_SECONDS)

    def settle(self, verb, jobs, queue="q", **body):
        body["receipts"] = [job["receipt"] for job in jobs]
        path = f"/queues/{queue}/{queue}/{verb}"
        wait_until("the verdict counts", lambda: self.http.ask("POST", path, body)[0] == 200, HANG_SECONDS)

    def show(self, offset=0, queue="q"):
        return self.ask(f"queue job show {queue} --offset {offset}")

    def restart_from_a_snapshot(self, broker):
        """A replica saves one after 64 MiB."""
        for _ in range(76):
            self.http.post("/api/topics/q/messages", {"value": "x" * 900_000})

        def has_tries(path):
            with suppress(FileNotFoundError):
                # Version 14 has the tries. With a lock's taker, its number stands behind version 18.
                return path.stat().st_size < 100_000 and re.search(rb"KPSP(\x12\x00)?\x0e", path.read_bytes())
        wait_until("a snapshot has the tries", lambda: any(map(has_tries, broker.files())), HANG_SECONDS, every=0.2)
        broker.stop()
        broker.start()
        broker.wait_ready()

    def test_each_end_of_a_try_has_its_outcome(self):
        self.start("--backoff 0 --tries 20", 1)
        self.assertEqual([self.show()[name] for name in ("history", "history_incomplete", "run_ms")], [[], False, None])
        self.settle("release", self.take("a"), reason='Oops: "one"\t\\\n' + FRAMES)
        self.settle("give-back?wait=1ms", self.take("b"), reason="not yet")
        self.take("c")
        self.do("queue job release q --offset 0")
        self.take("d", "&lock=1s")
        held = self.take("e")
        started_ms = self.show()["started_ms"]
        self.restart_from_a_snapshot(self.brokers[0])
        self.settle("extend", held)
        self.assertRegex(self.do("queue job show q --offset 0"), r"(?s)e, running for .*lock ends in.*snoozed +not yet")
        self.settle("accept", held)
        job = self.show()
        self.assertEqual(story(job), [(1, "a", "failed", 'Oops: "one"\t\\'), (2, "b", "snoozed", "not yet"),
                                      (2, "c", "returned", None), (2, "d", "lost", "the lock ended without a verdict"),
                                      (3, "e", "accepted", None)])
        times = [one[name] for one in job["history"] for name in ("started_ms", "ended_ms")]
        self.assertEqual(times, sorted(times))
        self.assertEqual((job["run_ms"], job["history_incomplete"]), (times[-1] - started_ms, False))

    def test_tries_outlast_the_leader_and_stay_with_the_letter(self):
        brokers = self.cluster(1, 2, 3)
        self.start("--backoff 0 --tries 12", 2, *brokers)
        self.settle("accept", self.take())
        for number in range(11):
            self.settle("release", self.take(), reason=f"error {number + 1}")
        held = self.take()
        before = [self.show(offset)["history"] for offset in (0, 1)]
        self.assertEqual([tries[-1]["outcome"] for tries in before], ["accepted", "running"])
        leader = self.leader_of(brokers, "q")
        leader.kill()
        others = self.use(*(one for one in brokers if one is not leader))
        self.assertEqual([self.show(offset)["history"] for offset in (0, 1)], before)
        for broker in others:
            broker.stop()
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.assertEqual([self.show(offset)["history"] for offset in (0, 1)], before)
        self.settle("release", held, reason="error 12")
        job = self.show(1)
        self.assertEqual([error for *_, error in story(job)], [f"error {number}" for number in range(3, 13)])
        header, = (one["value"] for one in job["headers"] if one["name"] == "__dlq.errors.history")
        self.assertEqual(json.loads(header), {"history": job["history"], "history_incomplete": False})

    def test_an_outage_stays_within_the_budget_and_spares_other_queues(self):
        count = 2000
        self.start("--backoff 1h", count, self.one_broker("--state.memory.bytes", "2MiB", "--shards", "1"))
        self.do("queue create quiet --partitions 1 --backoff 1h")
        self.do("produce quiet", stdin="job\n")
        self.settle("release", self.take(queue="quiet"), "quiet", reason=FRAMES + "Rare: once")
        failed = 0
        while failed < count:
            jobs = self.take(more="&max=200")
            self.settle("release", jobs, reason=FRAMES + "Down: again")
            if failed < 200 <= failed + len(jobs):
                self.assertEqual((self.show()["trace"], len(self.show()["history"])), (None, 1))
            failed += len(jobs)
        wait_until("the metric shows a full budget",
                   lambda: 256 << 10 < self.http.metric("kontiki_job_memory_bytes") <= 512 << 10, HANG_SECONDS)
        self.assertEqual((self.show()["history"], self.show()["history_incomplete"]), ([], True))
        self.assertIn("no longer known", self.do("queue job show q --offset 0"))
        for job in self.show(count - 1), self.show(queue="quiet"):
            self.assertEqual((bool(job["trace"]), len(job["history"]), job["history_incomplete"]), (True, 1, False))

    def test_errors_of_one_place_are_one_group(self):
        names = "ada bob cy dora eve finn gus hal ivy jo".split()
        reasons = [f"{FRAMES}NoSuchUser: {name}" for name in names] + ["Declined: no funds | try later"]
        self.start("--backoff 1h", len(reasons))
        for reason in reasons:
            self.settle("release", self.take(), reason=reason)
        path = "/api/queues/q/jobs/count?state=retrying"
        groups = [(group["pattern"], group["jobs"]) for group in self.http.get(path)["groups"]]
        self.assertEqual(groups, [("NoSuchUser: <...>", 10), (reasons[-1], 1)])
        for name, text, count in ("error_like", *groups[0]), ("error", reasons[-1], 1), ("error_like", "no funds", 0):
            self.assertEqual(self.http.get(f"{path}&{name}={quote(text)}")["count"], count)


if __name__ == "__main__":
    unittest.main()
