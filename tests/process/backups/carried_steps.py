"""A job keeps its steps on each way into another cluster, or becomes a dead letter that says that they are lost."""
import json
import unittest
from contextlib import closing

from kafka.record.default_records import DefaultRecordBatchBuilder

from _cluster import HANG_SECONDS
from _commands import DAMAGED
from _gate import FETCH, PRODUCE, GateTest
from _login_wire import Wire, array, numbers, text
from _step_sites import Job, StepSites

LIST_UNFINISHED, LIST_FACTS = 32022, 32053
LOCK_LOST, STEPS_LOST = 40904, 40907
EPOCH_OF_RESTORES, TOPIC_AUTHORIZATION_FAILED = 32767, 29
FORGED = "__dlq.redrive.steps"
# A job's steps have 1 MiB at most. Its record has almost as much, so together they exceed max.message.bytes.
LARGE_STEPS = {f"page-{number}": str(number) * 250_000 for number in range(4)}
LARGE = "large" + "." * 900_000
SAVED = {"plain": {}, "retried": {"charge": "größe", "": "2"}, "early": {"go": "now"}, "waits": {"charge": "paid"},
         LARGE: LARGE_STEPS, "redriven": {"charge": "before its letter"}}


class CarriedSteps(StepSites, GateTest):
    def save(self, job: Job, steps: dict[str, str]) -> None:
        for name, value in steps.items():
            self.act("jobs", job, "save", name=name, value=value)

    def kill_with(self, name: str, steps: dict[str, str]) -> None:
        self.http.post("/queues/jobs/add", {"jobs": [{"value": name, "id": name[:20]}]})
        job, = self.take("jobs", name)
        self.save(job, steps)
        self.settle("jobs", "reject", [job])
        self.eventually("the letter is there", lambda: self.counts("jobs")[3] == 1)

    def fill(self) -> None:
        """A finished job lies between the others, and a transaction's marker lets a restore move them all."""
        self.do("queue create jobs --backoff 0")
        self.kill_with("redriven", SAVED["redriven"])
        self.do("dlq redrive dlq.jobs")
        self.add("jobs", "plain", "finished", "retried")
        self.begin_transaction("hole", "jobs", "aborted").abort_transaction(HANG_SECONDS)
        self.add("jobs", "early", "waits")
        self.http.post("/queues/jobs/add", {"jobs": [{"value": LARGE}]})
        finished, retried, waits, large = self.take("jobs", "finished", "retried", "waits", LARGE)
        self.save(finished, {"charge": "secret of a finished job"})
        self.settle("jobs", "accept", [finished])
        self.save(retried, {"charge": "größe"})
        for cursor in "12":
            self.act("jobs", retried, "save_cursor", value=cursor)
        self.save(large, LARGE_STEPS)
        self.settle("jobs", "release", [retried, large])
        self.save(waits, SAVED["waits"])
        self.wait_for("jobs", waits, "signal", "go", time="20d")
        self.until_ms = self.http.get("/api/queues/jobs/job?id=waits")["steps"][-1]["until_ms"]
        self.http.post("/api/queues/jobs/jobs/signal", {"id": "early", "name": "go", "value": "now"})
        self.kill_with("dead" + LARGE, LARGE_STEPS)

    def assert_carried(self, queue: str = "jobs") -> None:
        jobs = dict(zip(SAVED, self.take(queue, *SAVED)))
        for value, job in jobs.items():
            self.assertTrue(self.saved(queue, job) == SAVED[value], f"{value[:20]} has other steps")
        wait = self.steps(queue, jobs["waits"])["go"]
        self.assertEqual((wait["state"], wait["until_ms"]), ("waiting", self.until_ms))
        self.wait_for(queue, jobs.pop("waits"), "signal", "go", time="20d")
        self.settle(queue, "accept", jobs.values())
        self.await_counts(queue, 0, 0, 1, 1)
        self.http.post(f"/api/queues/{queue}/jobs/signal", {"id": "waits", "name": "go", "value": "late"})
        self.do(f"dlq redrive dlq.{queue}")
        woken, redriven = self.take(queue, "waits", "dead" + LARGE)
        self.assertEqual(self.saved(queue, woken), {"charge": "paid", "go": "late"})
        self.assertTrue(self.saved(queue, redriven) == LARGE_STEPS, "the letter has lost its steps")

    def test_a_restore_and_a_copy_with_another_name(self) -> None:
        self.go_to(self.one_broker())
        self.fill()
        self.do(f"backup {self.home}/saved")
        self.assertEqual(json.loads((self.home / "saved/cluster.json").read_text())["version"], 10)
        file = self.home / "saved/steps.jsonl"
        sound = file.read_text()
        self.assertEqual(sum(len(json.loads(line)["rows"]) for line in sound.splitlines()), len(SAVED) - 1)
        self.go_to(*self.cluster(2))
        file.write_text(sound.replace('"first":', '"first": ', 1))
        self.fails(f"restore {self.home}/saved", DAMAGED, "steps.jsonl is damaged")
        file.write_text(sound)
        self.do(f"restore {self.home}/saved")
        self.do(f"restore {self.home}/saved --topic jobs --as copy")
        self.assert_carried()
        self.assert_carried("copy")

    def test_a_merge(self) -> None:
        self.go_to(self.one_broker())
        self.fill()
        self.do(f"backup {self.home}/saved")
        self.do("queue purge jobs")
        self.do("dlq drop dlq.jobs -y")
        self.do(f"restore {self.home}/saved --topic jobs --merge")
        self.assert_carried()

    def test_a_promotion(self) -> None:
        source, = self.start_source()
        target, = self.start_target()
        self.go_to(source)
        self.fill()
        self.go_to(target)
        self.create_mirror()
        self.await_copy("dlq.jobs")
        self.do("mirror promote old")
        self.assert_carried()

    def test_a_job_that_ends_or_returns_during_a_backup(self) -> None:
        """Whatever the backup has of these two jobs, it has their steps."""
        moments = {"steps": lambda key, request: key == LIST_FACTS and b"steps" in request,
                   "unfinished": lambda key, _: key == LIST_UNFINISHED,
                   "records": lambda key, _: key == FETCH}
        source, target = self.start_gated(), self.cluster(2)[0]
        for moment, is_moment in moments.items():
            with self.subTest(moment):
                self.go_to(source)
                self.do("queue create jobs")
                self.kill_with("returns", {"charge": "returns"})
                self.add("jobs", "ends")
                held = self.take("jobs", "ends")
                self.save(held[0], {"charge": "ends"})

                def hook(key, request, held=held, is_moment=is_moment):
                    if held and is_moment(key, request):
                        self.settle("jobs", "accept", [held.pop()])
                        self.http.post("/api/topics/dlq.jobs/dead-letters/redrive", {})
                        self.await_counts("jobs", 1, 0, 0, 0)
                code, _, err = self.gated(f"backup {self.home / moment}", hook)
                self.assertEqual((code, held), (0, []), err)
                self.do("queue delete jobs --force")
                self.go_to(target)
                self.do(f"restore {self.home / moment}")
                self.do("dlq redrive dlq.jobs")
                jobs = self.take_ready("jobs", "20s")
                self.assertIn("returns", [job["value"] for job in jobs])
                for job in jobs:
                    self.assertEqual(self.saved("jobs", job), {"charge": job["value"]})
                self.do("queue delete jobs --force")

    def test_a_copied_header_gives_no_steps(self) -> None:
        self.go_to(self.one_broker())
        self.do("queue create jobs")
        self.kill_with("redriven", {"charge": "paid"})
        self.do("dlq redrive dlq.jobs")
        headers = [one for one in self.records("jobs")[-1]["headers"] if one["name"] == FORGED]
        self.assertEqual(len(headers), 1)
        self.send("jobs", {"value": "copy", "headers": headers})
        self.do(f"backup {self.home}/saved")
        self.do(f"restore {self.home}/saved --topic jobs --as again")
        for queue in "jobs", "again":
            self.assertEqual([self.saved(queue, job) for job in self.take(queue, "redriven", "copy")],
                             [{"charge": "paid"}, {}])

    def test_only_a_user_who_may_restore_adds_a_job_with_steps(self) -> None:
        self.use_secured_broker()
        self.do("queue create jobs")
        self.do("user add producer", stdin="secret")
        self.do("acl allow producer write --topic jobs")
        builder = DefaultRecordBatchBuilder(2, 0, False, 1, EPOCH_OF_RESTORES, 0, 1 << 20)
        builder.append(0, None, None, b"job", [(FORGED, b"")])
        batch = bytes(builder.build())
        request = numbers("hhi", -1, -1, 5000) + array(text("jobs") + array(numbers("ii", 0, len(batch)) + batch))
        for user, error in ("producer", TOPIC_AUTHORIZATION_FAILED), ("admin", 0):
            with closing(Wire(self.brokers[0]).as_user(user, "secret")) as wire:
                wanted = array(text("jobs") + array(numbers("ih", 0, error)))
                self.assertEqual(wire.call(PRODUCE, 3, request)[:len(wanted)], wanted)

    def assert_lost(self) -> None:
        """The job reaches no handler without its step, until an operator has read its letter and sends it back."""
        def is_dead() -> bool:
            for job in self.take_ready("jobs"):
                self.assertTrue(job["has_steps"] and "steps" not in job, job)
                code = self.http.code("POST", "/queues/jobs/steps", {"receipt": job["receipt"], "action": "read"})
                self.assertIn(code, (LOCK_LOST, STEPS_LOST))
            return self.counts("jobs") == [0, 0, 0, 1]
        self.eventually("the job is dead", is_dead)
        self.assertRegex(self.do("dlq show dlq.jobs"), "may have lost steps or signals")
        self.do("dlq redrive dlq.jobs")
        self.assertEqual(self.saved("jobs", *self.take("jobs", "job")), {"ship": "sent"})

    def lose_the_charge(self, steps: dict[str, str]) -> None:
        broker = self.one_broker("--shards", "1")
        self.go_to(broker)
        self.do("queue create jobs --backoff 0")
        self.add("jobs", "job")
        job, = self.take("jobs", "job")
        self.save(job, steps)
        self.settle("jobs", "release", [job])
        broker.kill()
        for path in broker.files():
            path.write_bytes(path.read_bytes().replace(b"<paid>", b"=paid>"))
        self.assertIn("may have lost steps become dead letters",
                      self.kontiki("recover", "--data", str(broker.data), "--yes"))
        broker.start()
        broker.wait_ready()

    def test_the_newest_step_in_a_hole_of_the_log(self) -> None:
        self.lose_the_charge({"ship": "sent", "charge": "<paid>"})
        self.assert_lost()

    def test_a_step_in_a_hole_of_the_log(self) -> None:
        self.lose_the_charge({"charge": "<paid>", "ship": "sent"})
        self.do(f"backup {self.home}/saved")
        self.assert_lost()
        self.go_to(*self.cluster(2))
        self.do(f"restore {self.home}/saved")
        self.assert_lost()


if __name__ == "__main__":
    unittest.main()
