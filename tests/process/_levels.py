"""A base for tests of a queue with priorities on three brokers. The queue is called jobs."""
from _cluster import HANG_SECONDS, wait_until
from _http import Http
from _jobs import JobCalls
from _mirrors import MirrorTest

LEVELS = ("highest", "high", "normal", "low", "lowest")
ONE_SHARD = ("--shards", "1")
DEEP = 30_000  # in mixed levels, more than a leader keeps in memory


def values(jobs):
    return [job["value"] for job in jobs]


class LevelTest(JobCalls, MirrorTest):
    def start(self, flags="--priorities", brokers=None):
        self.nodes = self.use(*(brokers or self.cluster(1, 2, 3, options=ONE_SHARD)))
        self.http = Http(self.nodes[0])
        self.eventually("the queue is created", lambda: self.attempt(f"queue create jobs --lock 1h {flags}")[0] == 0)

    def launch(self, *brokers):
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)
        return brokers

    def add(self, value, priority=None, **fields):
        job = {"value": value, "id": value, "priority": priority, **fields}
        return self.http.post("/queues/jobs/add", {"jobs": [job]})["jobs"][0]

    def fill(self, count=DEEP, levels=LEVELS[1:], **fields):
        """Returns the values in the order in which they have to come."""
        jobs = [{"value": str(number), "priority": levels[number % len(levels)], **fields} for number in range(count)]
        for first in range(0, count, 1000):
            self.http.post("/queues/jobs/add", {"jobs": jobs[first:first + 1000]})
        return values(sorted(jobs, key=lambda job: LEVELS.index(job["priority"])))

    def take(self, query="max=1000&wait=30s"):
        """It asks again while the queue has no leader."""
        def answer():
            status, body = self.http.ask("POST", f"/queues/jobs/jobs/take?{query}")
            self.assertIn(status, (200, 503), body)
            return status == 200 and body
        jobs = wait_until("a take is answered", answer, HANG_SECONDS)["messages"]
        self.assertLessEqual(len({job.get("priority") for job in jobs}), 1, "a take has one level")
        return jobs

    def work(self, count, at_once=1000):
        done = []
        while len(done) < count:
            jobs = self.take(f"max={min(at_once, count - len(done))}&wait=30s")
            self.assertTrue(jobs, f"only {len(done)} of {count} jobs have come")
            self.settle("accept", jobs)
            done += values(jobs)
        return done

    def expect(self, wanted, at_once=1000):
        """These jobs come next, in this order."""
        for place, (got, value) in enumerate(zip(self.work(len(wanted), at_once), wanted)):
            self.assertEqual(got, value, f"job {place}")

    def show(self, id):
        return self.http.get(f"/api/queues/jobs/job?id={id}")

    def await_counts(self, **wanted):
        self.eventually(f"the counts are {wanted}", lambda: wanted.items() <= self.look_up(
            self.nodes, "queue", "describe", "jobs").items())

    def kill_leader(self):
        leader = self.leader_of(self.nodes, "jobs")
        leader.kill()
        self.http = Http(next(one for one in self.nodes if one is not leader))
        return leader

    def refuses(self, line, text, stdin=""):
        code, _, err = self.attempt(line, stdin=stdin)
        self.assertNotEqual(code, 0, line)
        self.assertIn(text, err)

    def refuses_job(self, text, **fields):
        status, answer = self.http.ask("POST", "/queues/jobs/add", {"jobs": [{"value": "a"}, {"value": "b", **fields}]})
        self.assertEqual(status, 400, answer)
        self.assertIn(text, answer["message"])
