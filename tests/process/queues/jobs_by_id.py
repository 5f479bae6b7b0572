"""Single jobs are listed, shown, cancelled and run, by commands and over HTTP."""
import json
import time
import unittest

from _cluster import wait_until
from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _http import Http
from _jobs import JobCalls

STATES = ("ready", "locked", "waiting", "dead", "finished")


class JobsById(JobCalls, CommandTest):
    def start(self, *options):
        self.broker, = self.use(self.one_broker(*options))
        self.http = Http(self.broker)

    def add(self, job_id, *flags, key=None):
        line = json.dumps({"key": key, "value": f"value of {job_id}"})
        self.do(f"produce jobs --input json -H x-opt-delivery-id={job_id}", *flags, stdin=line + "\n")

    def settle(self, verdict, job, **more):
        return self.http.ask("POST", f"/queues/jobs/jobs/{verdict}", {"receipts": [job["receipt"]], **more})[0]

    def assert_none_is_ready(self):
        self.assertEqual(self.http.post("/queues/jobs/jobs/take?wait=200ms")["messages"], [])

    def show(self, name, *fields):
        job = self.ask(f"queue job show jobs {name}")
        return [job[field] for field in fields]

    def listed(self, state, field="id"):
        return [job[field] for job in self.ask(f"queue job list jobs --state {state}")["jobs"]]

    def test_each_state(self):
        self.start()
        self.do("queue create jobs --ordered --backoff 1h --keep 1h")
        for job_id in ("accepted", "failing", "rejected"):
            self.add(job_id)
        self.add("locked", key="k")
        accepted, failing, rejected, _ = self.take(4)
        self.settle("accept", accepted)
        self.settle("release", failing, reason="no route to host")
        self.settle("reject", rejected, reason="bad address")
        self.add("behind", key="k")
        self.add("delayed", "--delay", "5h")
        self.do("produce jobs", stdin="no id\n")

        self.assertEqual({state: self.listed(state) for state in STATES},
                         {"ready": [None], "locked": ["locked"], "waiting": ["failing", "behind", "delayed"],
                          "dead": ["rejected"], "finished": ["accepted"]})
        self.assertEqual(self.listed("waiting", "why"), ["backoff", "key", "delay"])
        fields = ("state", "delivery_count", "last_error")
        self.assertEqual(self.show("accepted", *fields, "outcome"), ["finished", 1, None, "accepted"])
        self.assertEqual(self.show("failing", *fields), ["waiting", 1, "no route to host"])
        self.assertEqual(self.show("rejected", *fields, "offset"), ["dead", 1, "bad address", 2])
        self.assertEqual(self.show("--offset 2", "state", "letter"),
                         ["dead", {"topic": "dlq.jobs", "partition": 0, "offset": 0}])
        self.assertEqual(self.show("-p 0 --offset 6", "state", "value", "due_ms"), ["ready", "no id", None])
        self.assertAlmostEqual(self.show("delayed", "due_ms")[0] / 1000, time.time() + 5 * 3600, delta=600)
        self.assertIn("no route to host", self.do("queue job show jobs failing"))
        self.assertIn("value of behind", self.do("queue job list jobs --state waiting"))
        self.assertEqual(self.http.get("/api/queues/jobs/job?id=behind")["why"], "key")

        for verb in ("show", "cancel", "run"):
            self.fails(f"queue job {verb} jobs unknown", NOT_FOUND, "no job with the id 'unknown'")
        self.fails("queue job show other accepted", NOT_FOUND, "does not exist")
        self.fails("queue job show jobs", USAGE, "name the job")
        self.fails("queue job list jobs --cursor x", USAGE, "cursor")
        self.fails("queue job cancel jobs accepted", REFUSED, "is finished")
        self.fails("queue job cancel jobs rejected", REFUSED, "is dead")
        self.fails("queue job run jobs behind", REFUSED, "earlier job of its key")
        self.assertEqual(self.http.code("GET", "/api/queues/jobs/jobs?state=busy"), 40001)
        self.assertEqual(self.http.code("POST", "/api/queues/jobs/jobs/run", {"ids": ["locked"]}), 40903)

        stats = self.ask("queue stats jobs")
        self.assertEqual([stats[field] for field in ("succeeded", "failed", "finished", "keys", "is_estimate")],
                         [1, 2, 1, [{"key": "k", "jobs": 2}], False])
        self.assertEqual([(worker["id"], worker["locked"]) for worker in stats["workers"]], [("http", 1)])
        self.assertIsNotNone(stats["wait_p50_ms"])
        self.assertIs(self.ask("queue describe jobs")["has_workers"], True)
        self.assertEqual(self.http.metric('kontiki_queue_tries_total{queue="jobs",result="failed"}'), 2)

        self.do("dlq redrive dlq.jobs")
        self.assertEqual(self.show("rejected", "state", "offset"), ["ready", 7])
        self.assertEqual(self.show("--offset 2", "state", "outcome"), ["finished", "redriven-or-dropped"])

    def test_a_cancellation_frees_key_and_unique_id(self):
        self.start()
        self.do("queue create jobs --ordered --unique-for 1h --backoff 0")
        self.assertIs(self.ask("queue describe jobs")["has_workers"], False)
        for job_id in "abc":
            self.do(f"produce jobs -K : --id {job_id}", stdin=f"k:{job_id}\n")
        held, = self.take()
        self.assertEqual(self.ask("queue job cancel jobs a b"), {"found": 2, "count": 2})
        self.fails("queue job cancel jobs a", REFUSED, "cancelled already")
        self.assertEqual(self.settle("extend", held), 409)
        self.assert_none_is_ready()
        self.assertEqual(self.settle("reject", held), 200)
        self.do("produce jobs -K : --id a", stdin="k:a again\n")
        for value in ("c", "a again"):
            job, = self.take()
            self.assertEqual(job["value"], value)
            self.settle("accept", job)
        self.assertEqual(self.listed("finished", "outcome"), ["accepted", "accepted", "cancelled", "cancelled"])
        self.assertEqual((self.listed("dead"), self.http.metric("kontiki_jobs_cancelled_total")), ([], 2))

    def test_unknown_jobs_are_named_and_the_others_change(self):
        self.start()
        self.do("queue create jobs")
        for job_id in "abcdefg":
            self.add(job_id, "--delay", "1h")
        self.fails("queue job cancel jobs x a y", NOT_FOUND, "no job with the id 'x', and none with the id 'y'.")
        self.fails("queue job cancel jobs a x", NOT_FOUND, "no job with the id 'x'.")
        self.fails("queue job run jobs b x", NOT_FOUND, "no job with the id 'x'.")
        self.assertEqual(self.ask("queue job cancel jobs --offset 2 3"), {"found": 2, "count": 2})
        self.fails("queue job cancel jobs --offset 4 99", NOT_FOUND, "no job at offset 99 of partition 0.")
        self.fails("queue job cancel jobs g --offset 5", USAGE, "not by both")
        self.assertEqual(self.http.post("/api/queues/jobs/jobs/cancel", {"ids": ["x", "f"]}),
                         {"found": 1, "count": 1, "not_found": {"ids": ["x"], "jobs": []}})
        self.assertEqual((self.listed("ready"), self.listed("waiting")), (["b"], ["g"]))
        for verb in ("show", "cancel"):
            self.fails(f"queue job {verb} jobs 01a2b3c4-d5e6-7f00-8000-0123456789ab", NOT_FOUND, "MessageId of SQS")

    def test_a_refused_extension_names_its_reason(self):
        self.start()
        self.do("queue create jobs --concurrency 1 --backoff 1h")
        for job_id in "ab":
            self.add(job_id)
        late, = self.take()
        self.http.post(f"/queues/jobs/jobs/extend?lock=1ms&receipt={late['receipt']}")
        held, = self.take()
        self.do("queue job cancel jobs b")
        for job, reason in ((late, "concurrency limit"), (held, "cancelled")):
            answer = self.http.post(f"/queues/jobs/jobs/next?extend={job['receipt']}")
            self.assertIn(reason, answer["problems"][0]["message"])

    def test_one_id_in_several_partitions(self):
        self.start()
        self.do("queue create jobs --partitions 3")
        for partition in (2, 0, 1, 0):
            self.add("same", "-p", str(partition), "--delay", "1h")
        self.assertEqual(self.show("same", "partition", "offset"), [0, 1])
        self.fails("queue job show jobs --offset 0", USAGE, "--partition")
        places, cursor = [], ""
        while cursor is not None:
            page = self.http.get("/api/queues/jobs/jobs?state=waiting&limit=1" + (cursor and f"&cursor={cursor}"))
            places += [(job["partition"], job["offset"]) for job in page["jobs"]]
            cursor = page["cursor"]
        self.assertEqual(places, [(0, 0), (0, 1), (1, 0), (2, 0)])
        selection = {"jobs": [{"partition": 1, "offset": 0}, {"partition": 2, "offset": 9}]}
        self.assertEqual(self.http.post("/api/queues/jobs/jobs/cancel", selection),
                         {"found": 1, "count": 1, "not_found": {"ids": [], "jobs": selection["jobs"][1:]}})
        self.assertEqual(self.ask("queue job run jobs same"), {"found": 4, "count": 3})
        self.assertEqual(len(self.take(3)), 3)

    def test_all_outlives_a_leader_and_a_backup(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do("queue create jobs --backoff 1h")
        self.http = Http(brokers[0])
        for job_id in ("held", "failing"):
            self.add(job_id)
        _, failing = self.take(2)
        self.settle("release", failing, reason="too busy")
        self.add("cancelled")
        self.add("run", "--delay", "5h")
        self.add("delayed", "--delay", "5h")
        self.do("queue job cancel jobs held cancelled")
        self.do("queue job run jobs run")
        self.leader_of(brokers, "jobs").kill()

        def check():
            self.assertEqual((self.listed("ready"), self.listed("waiting")), (["run"], ["failing", "delayed"]))
            self.assertEqual(self.show("held", "state") + self.show("cancelled", "state"), ["finished"] * 2)
        check()
        self.assertEqual(self.show("failing", "last_error"), ["too busy"])
        self.do(f"backup {self.home}/backup --records")
        for broker in brokers:
            broker.kill()
            broker.data.rename(self.home / f"old-{broker.node_id}")
        self.start()
        self.do(f"restore {self.home}/backup --replication-factor 1")
        check()
        self.assertEqual(self.take()[0]["value"], "value of run")
        self.assert_none_is_ready()

    def test_rights_and_audit_lines(self):
        self.use_secured_broker("--audit-log", str(self.home / "audit"))
        self.do("queue create jobs")
        self.add("a", "--delay", "1h")
        rights = {"reader": "read", "writer": "write", "remover": "delete"}
        for user, right in rights.items():
            self.do(f"user add {user}", stdin="secret\n")
            self.do(f"acl allow {user} {right} --topic jobs")
        for allowed, verb in zip(rights, ("show", "run", "cancel")):
            for user in sorted(rights, key=lambda name: name == allowed):
                self.log_in(user, "secret")
                code, _, error = self.attempt(f"queue job {verb} jobs a")
                self.assertEqual(code, 0 if user == allowed else REFUSED, f"{user} {verb}: {error}")

        def changes():
            events = map(json.loads, (self.home / "audit").read_text().split("\n")[:-1])
            return [(event["user"], *map(event["details"]["request"].get, ("id", "cancels")))
                    for event in events if event.get("request") == "SteerJobs" and event["event"] == "change"]
        wait_until("both have lines", lambda: {("writer", "a", False), ("remover", "a", True)} <= set(changes()))


if __name__ == "__main__":
    unittest.main()
