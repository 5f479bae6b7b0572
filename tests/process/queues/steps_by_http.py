"""Steps, sleeps and signals over plain HTTP and by the commands."""
import json
import random
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import wait_until
from _commands import NOT_FOUND as EXIT_NOT_FOUND
from _commands import REFUSED, USAGE
from _http import Http
from _http_steps import (
    BAD_REQUEST,
    LOCK_LOST,
    NO_STEPS,
    NOT_FOUND,
    OLD_BROKER,
    OTHER_STEP,
    SIGNAL_REFUSED,
    STEPS_TOO_LARGE,
    HttpStepsTest,
    Json,
    call,
    signal,
    sleep,
    states,
)

VALUE_BYTES_MAX = 256 << 10


class Steps(HttpStepsTest):
    def setUp(self) -> None:
        super().setUp()
        self.serve("jobs")

    def test_a_later_try_gets_the_saved_steps(self) -> None:
        self.add("a")
        taken = self.http.post("/queues/jobs/jobs/take?wait=20s")
        job, = taken["messages"]
        self.assertEqual((taken["keeps_steps"], "has_steps" in job), (True, False))
        self.assertEqual(self.save(job, "charge", '"ü\n"'), {"is_repeat": False})
        self.assertEqual(self.save(job, "charge", "other"), {"is_repeat": True, "value": '"ü\n"'})
        for value in "1", "2":
            self.act(job, "save_cursor", value=value)
        self.settle("release", job, wait="0s")
        job, = self.take()
        self.assertEqual([(one["kind"], one["name"], one["value"]) for one in job["steps"]],
                         [("step", "charge", '"ü\n"'), ("cursor", "", "2")])
        self.assertEqual(self.act(job, "read")["steps"], job["steps"])
        self.assertEqual(self.show("a")["steps"], job["steps"])
        self.assertRegex(self.do("queue job show jobs a"), r'charge +step +done +\S+ +"ü\?"')
        self.settle("accept", job)
        self.assertEqual(self.show("a")["steps"], [])

    def test_each_job_of_a_large_take_gets_its_own_steps(self) -> None:
        self.add(*map(str, range(30)))
        jobs = self.take(count=30)
        for job in jobs[::2]:
            self.save(job, "own", job["value"])
        self.settle("give-back", *jobs)
        for job in self.take(count=30):
            wanted = [job["value"]] if int(job["value"]) % 2 == 0 else []
            self.assertEqual([one["value"] for one in self.steps(job)], wanted)

    def test_a_frozen_worker_can_neither_save_nor_settle_a_sleeping_job(self) -> None:
        self.add("a")
        frozen, = self.take(lock="100ms")
        job, = self.take()
        self.wait(job, sleep("nap", "30d"))
        self.wait(job, sleep("nap", "30d"))
        for late in frozen, job:
            self.assertEqual(self.refusal(late, "save", name="late", value="1"), LOCK_LOST)
            self.assertEqual(self.refusal(late, "read"), LOCK_LOST)
            for verdict in "accept", "reject":
                status, _ = self.http.ask("POST", f"/queues/jobs/jobs/{verdict}?receipt={late['receipt']}")
                self.assertEqual(status, 409)
        self.assertEqual(self.refused_wait(frozen, sleep("other", "1s")), LOCK_LOST)
        shown = self.show("a")
        self.assertEqual((shown["why"], states(shown["steps"])), ("sleep", {"nap": "waiting"}))
        self.assertAlmostEqual(shown["due_ms"] / 1000, time.time() + 30 * 86_400, delta=600)

    def test_a_wait_costs_no_try_and_its_first_request_sets_its_end(self) -> None:
        self.add("a")
        self.wait(*self.take(), sleep("short", "50ms"), sleep("long", "1h"))
        job, = self.take()
        first = self.steps(job)
        self.assertEqual((job["delivery_count"], states(first)), (1, {"short": "done", "long": "waiting"}))
        self.wait(job, sleep("long", "1ms"))
        self.assertEqual(self.poll(), [])
        self.assertEqual(self.show("a")["steps"], first)

    def test_a_signal_counts_once_and_may_come_early(self) -> None:
        self.add("a")
        self.assertEqual(self.do("queue job signal jobs a --name early"), "sent signal early\n")
        job, = self.take()
        self.save(job, "approval", "a step")
        self.wait(job, signal("approval"))
        self.assertEqual((self.show("a")["why"], self.show("a")["due_ms"]), ("signal", None))
        self.assertEqual(self.send_signal("a", "approval"), (200, {"partition": 0, "offset": 0, "is_repeat": False}))
        self.assertTrue(self.ask("queue job signal jobs --offset 0 --name approval --value 1")["is_repeat"])
        self.assertEqual(self.send_signal("a", "approval", "2")[1]["error_code"], SIGNAL_REFUSED)
        job, = self.take()
        self.assertEqual([(one["kind"], one["value"]) for one in self.steps(job)],
                         [("signal", "null"), ("step", "a step"), ("signal", "1")])
        self.settle("accept", job)
        self.assertEqual(self.send_signal("a", "late")[1]["error_code"], SIGNAL_REFUSED)
        self.assertEqual(self.send_signal("b", "approval")[1]["error_code"], NOT_FOUND)
        self.fails("queue job signal jobs a --name late", REFUSED, "has ended")
        self.fails("queue job signal jobs b --name late", EXIT_NOT_FOUND, "has no job with the id 'b'")
        self.fails("queue job signal jobs a", USAGE, "--name")

    def test_a_signal_finds_its_job_in_any_partition(self) -> None:
        self.do("queue alter jobs --partitions 3")
        for id in "abcdef":
            self.add(id, key=id)
        jobs = self.take(count=6)
        self.assertGreater(len({job["partition"] for job in jobs}), 1)
        for job in jobs:
            self.assertEqual(self.send_signal(job["value"], "go")[1]["partition"], job["partition"])

    def test_only_a_named_run_ends_a_wait(self) -> None:
        self.add("sleeps", "listens", "retries")
        sleeps, listens, retries = self.take(count=3)
        self.wait(sleeps, sleep("nap", "30d"))
        self.wait(listens, signal("go"))
        self.settle("release", retries, wait="1h")
        self.assertEqual(self.counts("jobs", "waiting", "sleeping", "awaiting_signal", "retrying", "delayed"),
                         [3, 1, 1, 1, 0])
        self.assertIn("--why signal", self.do("queue describe jobs"))
        self.assertEqual([one["id"] for one in self.ask("queue job list jobs --why sleep")["jobs"]], ["sleeps"])
        self.assertEqual(self.ask("queue job run-all jobs --state waiting --yes")["count"], 1)
        self.assertEqual([job["value"] for job in self.take() + self.poll()], ["retries"])
        self.assertEqual(self.ask("queue job run-all jobs --why sleep --yes")["count"], 1)
        self.assertEqual(states(self.steps(*self.take())), {"nap": "done"})
        self.do("queue job run jobs listens")
        self.assertEqual(states(self.steps(*self.take())), {"go": "timed_out"})
        self.assertEqual(self.send_signal("listens", "go")[1]["error_code"], SIGNAL_REFUSED)

    def test_a_redrive_continues_at_the_failed_step(self) -> None:
        self.add("a")
        job, = self.take()
        values = {name: random.Random(name).randbytes(VALUE_BYTES_MAX // 2).hex() for name in "abcd"}
        for name, value in values.items():
            self.save(job, name, value)
        self.wait(job, signal("handled", "0s"), signal("fatal", "0s"))
        self.settle("reject", *self.take(), reason="no approval", failed_step={"kind": "signal", "name": "fatal"})
        dead = self.show("a")
        self.assertEqual([one["name"] for one in dead["steps"] if one.get("is_failed")], ["fatal"])
        self.assertNotIn("__dlq.errors.steps", [header["name"] for header in dead["headers"]])
        self.assertLess(len(self.do("queue job show jobs a")), 5000)
        self.assertEqual(self.send_signal("a", "go")[1]["error_code"], SIGNAL_REFUSED)
        copy = self.do("dlq show jobs --json")
        self.do("dlq redrive jobs")
        job, = self.take()
        self.assertEqual({one["name"]: one.get("value", one["state"]) for one in self.steps(job)},
                         {**values, "handled": "timed_out"})
        self.assertLess(len(str(job["headers"])), 5000)
        self.settle("reject", job)
        self.assertEqual(self.http.post("/api/topics/dlq.jobs/dead-letters/redrive", {"from_start": True})["count"], 1)
        job, = self.take()
        self.assertEqual(self.act(job, "read")["steps"], [])
        self.save(job, "again")
        self.settle("reject", job)
        self.do("dlq redrive jobs --from-start")
        self.assertEqual(self.act(*self.take(), "read")["steps"], [])
        self.do("topic alter jobs -c max.message.bytes=4MiB")
        self.do("produce jobs --input json", stdin=copy)
        self.assertEqual(self.act(*self.take(), "read")["steps"], [])

    def test_a_letter_with_unreadable_steps_says_so(self) -> None:
        self.add("a")
        self.settle("reject", *self.take())
        letter = json.loads(self.do("dlq show jobs --json"))
        self.send("dlq.jobs", {"value": "a", "headers": [
            *letter["headers"], {"name": "__dlq.errors.steps", "value": "damaged"}]})
        self.assertEqual(self.show("a")["lost_steps"], 1)
        self.assertIn("steps (some are lost)", self.do("queue job show jobs a"))

    def test_limits(self) -> None:
        self.add("large", "many")
        large, many = self.take(count=2)
        for name in "", "n" * 257, "n" * 40_000:
            self.assertEqual(self.refusal(large, "save", name=name, value="1"), BAD_REQUEST)
            self.assertEqual(self.refused_wait(large, signal(name)), BAD_REQUEST)
            self.assertEqual(self.send_signal("large", name)[1]["error_code"], BAD_REQUEST)
        self.assertEqual(self.refused_wait(large, sleep("nap", "367d")), BAD_REQUEST)
        too_long = "v" * (VALUE_BYTES_MAX + 1)
        self.assertEqual(self.refusal(large, "save", name="a", value=too_long), STEPS_TOO_LARGE)
        self.assertEqual(self.refusal(large, "save_cursor", value=too_long), STEPS_TOO_LARGE)
        self.assertEqual(self.send_signal("large", "go", too_long)[1]["error_code"], STEPS_TOO_LARGE)
        for name in "a", "b", "c", "n" * 256:
            self.save(large, name, "\n" * VALUE_BYTES_MAX)
        self.assertEqual(self.refusal(large, "save", name="e", value="1"), STEPS_TOO_LARGE)
        self.assertEqual(self.refused_wait(large, sleep("a", "1s")), OTHER_STEP)
        self.wait(large, sleep("nap", "366d"))
        self.wait(many, *(sleep(str(number), "0s") for number in range(1000)))
        many, = self.take()
        self.assertEqual(self.refusal(many, "save", name="a", value="1"), STEPS_TOO_LARGE)
        self.do("topic alter jobs -c retention.unfinished=false -c retention.ms=1d")
        self.add("brief")
        self.assertEqual(self.refused_wait(*self.take(), sleep("nap", "2d")), BAD_REQUEST)

    def test_a_wrong_body_changes_nothing(self) -> None:
        self.add("a")
        job, = self.take()
        wrong: list[Json] = [
            {"action": "jump"}, {"action": "save", "name": "a"}, {"action": "save", "name": "a", "value": 1},
            {"action": "read", "name": "a"}, {"action": "save", "name": "a", "value": "1", "vaule": "1"},
            {"action": "read", "receipt": "none"}, {"action": "read", "receipt": None}, {"action": "wait"},
            *({"action": "wait", "for": waits} for waits in (
                [], [7], [{"kind": "sleep", "name": "a"}], [sleep("a", "10")], [sleep("a", "-1s")],
                [{"kind": "step", "name": "a"}], [call("never made")], [{**signal("a"), "timeout": "1s"}]))]
        for body in wrong:
            code = self.http.code("POST", "/queues/jobs/steps", {"receipt": job["receipt"], **body})
            self.assertEqual(code, BAD_REQUEST, body)
        for step in "a", {"kind": "sleep", "name": "a"}, {"kind": "call", "name": ""}:
            body = {"receipts": [{"receipt": job["receipt"], "failed_step": step}]}
            self.assertEqual(self.http.code("POST", "/queues/jobs/jobs/reject", body), BAD_REQUEST)
        for body in {"name": "a"}, {"id": "a"}, {"offset": 0, "name": "a"}, {"id": "a", "name": "a", "value": {}}:
            self.assertEqual(self.http.code("POST", "/api/queues/jobs/jobs/signal", body), BAD_REQUEST, body)
        self.assertEqual(self.act(job, "read")["steps"], [])

    def test_only_the_own_group_of_a_queue_has_steps(self) -> None:
        self.do("topic create events -p 1")
        self.http.produce("events", ["event"])
        for group in "workers", "events":
            taken = self.http.post(f"/queues/events/{group}/take?wait=20s")
            self.assertNotIn("keeps_steps", taken)
            self.assertEqual(self.refusal(taken["messages"][0], "save", name="a", value="1"), NO_STEPS)
        self.assertEqual(self.refusal({**taken["messages"][0], "topic": "jobs"}, "read"), LOCK_LOST)

    def test_each_taken_signal_reaches_its_handler(self) -> None:
        """The signals race with the workers' waits and with their timeouts."""
        ids = [str(number) for number in range(1000)]
        statuses, seen = {}, {}

        def send(id: str) -> None:
            time.sleep(int(id) % 25 / 1000)
            statuses[id] = self.send_signal(id, "go", id)[0]
        with ThreadPoolExecutor(32) as pool:
            for start in range(0, len(ids), 10):
                self.add(*ids[start:start + 10])
                jobs = self.take(count=10)
                running = [pool.submit(send, job["value"]) for job in jobs]
                running += [pool.submit(self.wait, job, signal("go", "5ms")) for job in jobs]
                jobs = self.take(count=10)
                seen.update({job["value"]: self.steps(job)[0].get("value") for job in jobs})
                self.settle("accept", *jobs)
                for one in running:
                    one.result()
        self.assertLessEqual(set(statuses.values()), {200, 409})
        self.assertEqual(seen, {id: id if statuses[id] == 200 else None for id in ids})


class OldLevel(HttpStepsTest):
    def test_the_level_before_refuses_steps(self) -> None:
        self.broker, = self.use(self.one_broker("--feature-level", "12"))
        self.http = Http(self.broker)
        wait_until("the queue is made", lambda: self.attempt("queue create jobs")[0] == 0)
        self.add("a")
        taken = self.http.post("/queues/jobs/jobs/take?wait=20s")
        job, = taken["messages"]
        self.assertNotIn("keeps_steps", taken)
        self.assertEqual(self.refusal(job, "save", name="a", value="1"), OLD_BROKER)
        self.assertEqual(self.refused_call(job, "a", []), OLD_BROKER)
        self.assertEqual(self.send_signal("a", "go")[1]["error_code"], OLD_BROKER)
        self.fails("queue job signal jobs a --name go", REFUSED, "need the feature level 13")
        self.assertEqual(self.show("a")["steps"], [])


if __name__ == "__main__":
    unittest.main()
