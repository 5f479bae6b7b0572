"""A base for tests in which batches meet backups, mirrors and other operations. The queue is called q.

A job's value is its id, and its result is that in upper case.
"""
import itertools
from urllib.parse import quote

from _cluster import HANG_SECONDS, wait_until
from _http import Http
from _mirrors import MirrorTest

SMALL = ("--shards", "1", "--offsets.topic.num.partitions", "1")
RULES = "--batches --results 1h --lock 1h"
MEMBER_FAILED = "a member of its batch has failed"


def members(batch, *ids):
    return [{"value": one, "id": one, "batch": batch} for one in ids]


def follower(name, after, **fields):
    return [{"value": name, "id": name, "after": after, **fields}]


def flow(name=""):
    """Three parts, then `join`, then `last`. `undo` runs if one of them fails."""
    return [*members(f"{name}1", f"{name}a", f"{name}b", f"{name}c"),
            *follower(f"{name}join", f"{name}1", batch=f"{name}2"),
            *follower(f"{name}last", f"{name}2", batch=f"{name}3"),
            *follower(f"{name}undo", f"{name}3", when="failed")]


class FlowTest(MirrorTest):
    queue = "q"
    probes = itertools.count()

    def go_to(self, brokers):
        self.nodes = self.use(*brokers)
        self.http = Http(self.nodes[0])
        return self.nodes

    def new_site(self, count=3, options=()):
        first = len(self.brokers) + 1
        self.go_to(self.cluster(*range(first, first + count), options=(*SMALL, *options)))
        return self.nodes

    def start(self, rules=RULES, count=3, options=()):
        self.new_site(count, options)
        self.do(f"queue create {self.queue} {rules}")

    def patiently(self, method, path, body=None):
        """It asks again while the queue has no leader."""
        def answer():
            found = self.http.ask(method, path, body)
            return found[0] != 503 and found
        return wait_until(f"{path} is answered", answer, HANG_SECONDS)

    def api(self, path):
        status, body = self.patiently("GET", f"/api/queues/{self.queue}/{path}")
        self.assertIn(status, (200, 404), body)
        return body if status == 200 else None

    def add(self, *lists):
        """Returns the offsets by id."""
        jobs = [job for some in lists for job in some]
        added = self.http.post(f"/queues/{self.queue}/add", {"jobs": jobs})["jobs"]
        return {job["id"]: one["offset"] for job, one in zip(jobs, added)}

    def take(self, *ids):
        """Exactly these jobs are ready. Returns them by id.

        A follower of an empty batch is added behind them. So a wrongly released follower has its chance to come."""
        probe = f"probe-{next(self.probes)}"
        self.add(follower(probe, probe, may_be_empty=True))
        jobs = self.take_until(probe, *ids)
        # A slow backup may bring earlier ones back.
        probes = {one for one in jobs if one.startswith("probe-")}
        self.accept(jobs, *probes)
        self.assertCountEqual(jobs.keys() - probes, ids)
        return {one: jobs[one] for one in ids}

    def take_until(self, *ids):
        jobs = {}

        def has_all():
            status, body = self.patiently("POST", f"/queues/{self.queue}/{self.queue}/take?max=1000&wait=1s")
            self.assertEqual(status, 200, body)
            for job in body["messages"]:
                self.assertNotIn(job["value"], jobs, "a job has come twice")
                jobs[job["value"]] = job
            return jobs.keys() >= set(ids)
        try:
            wait_until("all jobs have come", has_all, HANG_SECONDS)
        except AssertionError as error:
            raise AssertionError(f"{error}; wanted {ids}, got {list(jobs)}") from None
        return jobs

    def settle(self, verdict, entries):
        answer = self.http.post(f"/queues/{self.queue}/{self.queue}/{verdict}", {"receipts": entries})
        self.assertFalse(answer and answer.get("failed"), answer)

    def accept(self, jobs, *ids):
        self.settle("accept", [{"receipt": jobs[one]["receipt"], "result": one.upper()} for one in ids or jobs])

    def reject(self, jobs, *ids):
        self.settle("reject", [jobs[one]["receipt"] for one in ids])

    def work(self, *steps):
        """Each step has the ids of the jobs that are ready together, with blanks between them."""
        for step in steps:
            self.accept(self.take(*step.split()))

    def counts(self, batch):
        """The unfinished, accepted and failed members."""
        found = self.api(f"batch?name={quote(batch)}")
        return found and (found["unfinished"], found["accepted"], found["failed"])

    def await_equal(self, what, look, wanted):
        try:
            self.eventually(what, lambda: look() == wanted)
        except AssertionError:
            self.assertEqual(look(), wanted, what)

    def await_counts(self, batch, unfinished=0, accepted=0, failed=0):
        self.await_equal(f"the counts of batch {batch}", lambda: self.counts(batch), (unfinished, accepted, failed))

    def batches(self):
        return [one for one in self.api("batches?limit=1000")["batches"] if not one["name"].startswith("probe-")]

    def results(self, batch):
        rows = self.api(f"batch/results?name={quote(batch)}")["results"]
        self.assertEqual([row["result_error"] for row in rows], [None] * len(rows))
        self.assertEqual([row["result"] for row in rows], [row["id"].upper() for row in rows])
        return [row["id"] for row in rows]

    def job(self, name):
        return self.api(f"job?id={quote(name)}")

    def assert_waiting(self, *ids):
        self.await_equal("the followers wait", lambda: [(self.job(one) or {}).get("why") for one in ids],
                         ["batch"] * len(ids))

    def await_outcome(self, name, outcome):
        self.await_equal(f"the outcome of {name}", lambda: (self.job(name) or {}).get("outcome"), outcome)

    def await_letters(self, count):
        self.await_equal("the open letters", lambda: sum(
            one["messages"] for one in self.ask(f"dlq list dlq.{self.queue}")), count)

    def redrive(self, count):
        self.await_letters(count)
        self.do(f"dlq redrive dlq.{self.queue} --rate 100000")

    def await_finished(self, unfinished):
        """A job counts as unfinished until its letter or its result is stored."""
        def look():
            pending = sum(Http(one).metric("kontiki_results_pending") for one in self.nodes)
            queue = self.ask(f"queue describe {self.queue}")
            return pending, queue["ready"] + queue["locked"] + queue["waiting"]
        self.await_equal("the unfinished jobs", look, (0, unfinished))

    def save(self, name="saved"):
        self.do(f"backup {self.home / name} --records")
        return self.home / name

    def fill(self):
        """Leaves one flow that has ended, one that is under way, and one that has failed. Returns the batches."""
        self.add(flow("done-"))
        self.work("done-a done-b done-c", "done-join", "done-last")
        self.await_outcome("done-undo", "cancelled")
        self.add(flow("bad-"))
        jobs = self.take("bad-a", "bad-b", "bad-c")
        self.accept(jobs, "bad-a", "bad-c")
        self.reject(jobs, "bad-b")
        self.work("bad-undo")
        self.await_letters(3)
        self.offsets_of_flow = self.add(flow())
        self.accept(self.take("a", "b", "c"), "a")
        self.await_counts("1", unfinished=2, accepted=1)
        self.await_finished(unfinished=5)
        return self.batches()

    def finish_filled(self, batches):
        """The queue has the state that fill() has left, without its locks."""
        self.assertEqual(self.batches(), batches)
        self.assertEqual(self.results("done-1"), ["done-a", "done-b", "done-c"])
        jobs = self.take("b", "c")
        self.accept(jobs, "c")
        self.take()
        self.assert_waiting("join", "last", "undo")
        self.accept(jobs, "b")
        jobs = self.take("join")
        self.assertEqual(self.results("1"), ["a", "b", "c"])
        self.accept(jobs)
        self.work("last")
        self.await_outcome("undo", "cancelled")

        self.redrive(3)
        self.work("bad-b", "bad-join", "bad-last")
        self.await_counts("bad-1", accepted=3)
        self.assertEqual(self.results("bad-1"), ["bad-a", "bad-b", "bad-c"])
        self.take()
