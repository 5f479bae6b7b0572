"""Child jobs over plain HTTP and by the commands."""
import base64
import struct
import unittest

from _cluster import HANG_SECONDS, wait_until
from _http import Http
from _http_steps import (
    BAD_REQUEST,
    FORBIDDEN,
    LOCK_LOST,
    NO_QUEUE,
    NOT_FOUND,
    OTHER_STEP,
    STEPS_TOO_LARGE,
    TOO_LARGE,
    HttpStepsTest,
    Json,
    call,
    states,
)


def parts(*values: object, queue: str = "parts", **fields: str) -> list[Json]:
    return [{"queue": queue, "value": str(value), "id": str(value), **fields} for value in values]


class Children(HttpStepsTest):
    def parent(self, *queues: str) -> Json:
        self.serve(*queues)
        self.add("parent")
        return self.take()[0]

    def answer(self, jobs: list[Json]) -> None:
        """Each child's result is its value."""
        for at in range(0, len(jobs), 1000):
            entries = [{"receipt": job["receipt"], "result": job["value"]} for job in jobs[at:at + 1000]]
            self.http.post("/queues/parts/parts/accept", {"receipts": entries})

    def children(self, query: str) -> Json:
        return self.http.get(f"/api/queues/jobs/job/children?id=parent&{query}")

    def test_ten_thousand_children_are_stored_once_and_can_be_paged(self) -> None:
        parent = self.parent("jobs", "parts --partitions 3 --results 0s")
        self.assertEqual(self.refused_call(parent, "all", parts(*range(10_001))), STEPS_TOO_LARGE)
        self.call(parent, "all", parts(*range(10_000)))
        self.call_and_wait(parent, "all", parts(*range(10_000)))
        self.assertEqual(self.counts("parts", "written"), [10_000])
        self.assertEqual(self.counts("jobs", "awaiting_children", "retrying", "delayed"), [1, 0, 0])
        page = self.children("step=all&skip=9900&limit=500")
        self.assertEqual((page["total"], [one["index"] for one in page["children"]]), (10_000, [*range(9900, 10_000)]))
        self.assertEqual({one["partition"] for one in page["children"]}, {0, 1, 2})
        last = page["children"][-1]
        child = self.http.get(f"/api/queues/parts/job?partition={last['partition']}&offset={last['offset']}")
        self.assertEqual(child["parent"], {"queue": "jobs", "partition": 0, "offset": 0, "step": "all", "index": 9999})
        self.assertIn("jobs --partition 0 --offset 0 (child 9999", self.do("queue job show parts 9999"))
        self.assertIn("--skip 2 shows the next ones of 10000",
                      self.do("queue job children jobs parent --step all -n 2"))
        self.assertIn("has no call 'al'. Its calls are 'all'.",
                      self.http.ask("GET", "/api/queues/jobs/job/children?id=parent&step=al")[1]["message"])
        for _ in range(9):
            self.answer(self.take("parts", 1000))
        wait_until("the ends are reported", lambda: self.show("parent")["steps"][0]["accepted"] == 9000, HANG_SECONDS)
        self.assertEqual((self.show("parent")["why"], self.children("step=all&state=unfinished")["total"]),
                         ("children", 1000))
        self.answer(self.take("parts", 1000))
        parent, = self.take()
        step, = self.steps(parent)
        self.assertEqual([one["result"] for one in step["children"]], [str(number) for number in range(10_000)])
        self.assertEqual((step["state"], parent["delivery_count"]), ("done", 1))
        self.assertEqual(self.call(parent, "all", parts(*range(10_000))), step)
        self.assertEqual(self.counts("parts", "written"), [10_000])

    def test_each_end_but_an_acceptance_fails_the_call(self) -> None:
        parent = self.parent("jobs", "parts --tries 1", "purged", "expired")
        self.call_and_wait(parent, "all", [*parts("accepts", "rejects", "crashes", "cancelled"),
                                           *parts("old", queue="expired", ttl="1ms"), *parts("gone", queue="purged")])
        accepts, rejects = self.take("parts", 2)
        self.answer([accepts])
        self.settle("reject", rejects, reason="Broken: page 2")
        self.take("parts", lock="100ms")
        self.do("queue job cancel parts cancelled")
        self.do("queue purge purged")
        step, = self.steps(*self.take())
        self.assertEqual([one.get("cause") for one in step["children"]],
                         [None, "rejected", "tries", "cancelled", "expired", "purged"])
        self.assertEqual((step["state"], step["error"]),
                         ("failed", "The call 'all' has failed in 5 of 6 children: parts: Broken: page 2"))
        self.assertTrue(all(one["error"] for one in step["children"][1:]))
        self.assertEqual([self.counts(queue, "dead") for queue in ("parts", "expired")], [[0], [0]])

    def test_a_timeout_cancels_the_unfinished_children(self) -> None:
        # A call that times out before its own commit adds no child.
        self.call_and_wait(self.parent("jobs", "parts"), "all", parts("slow"), timeout="10s")
        step, = self.steps(*self.take())
        self.assertEqual((step["state"], step["children"][0]["cause"]), ("failed", "timeout"))
        wait_until("the child is cancelled", lambda: self.show("slow", "parts")["outcome"] == "cancelled", HANG_SECONDS)

    def test_one_letter_has_the_failed_tree_and_its_redrive_runs_only_that(self) -> None:
        middles = parts("middle", queue="middles")
        self.call_and_wait(self.parent("jobs", "middles", "parts"), "outer", middles)
        middle, = self.take("middles")
        self.save(middle, "first", "saved")
        self.call_and_wait(middle, "inner", parts("good", "bad"))
        good, bad = self.take("parts", 2)
        self.answer([good])
        self.settle("reject", bad, reason="out of paper")
        self.settle("reject", *self.take("middles"), failed_step=call("inner"))
        self.settle("reject", *self.take(), failed_step=call("outer"))
        self.assertEqual([self.counts(queue, "dead")[0] for queue in ("jobs", "middles", "parts")], [1, 0, 0])
        failed, = self.children("step=outer")["children"]
        self.assertEqual(states(failed["steps"]), {"first": "done", "inner": "failed"})
        leaf, = self.children(f"step=inner&within={failed['within']}&state=failed")["children"]
        self.assertEqual((leaf["index"], leaf["error"]), (1, "out of paper"))
        self.assertIn("out of paper", self.do("queue job children jobs parent --step inner --within", failed["within"]))
        for query in "step=inner", "step=inner&within=0", "step=inner&within=9.0", "step=inner&within=x.-1":
            self.assertEqual(self.http.code("GET", f"/api/queues/jobs/job/children?id=parent&{query}"), NOT_FOUND)

        self.do("dlq redrive jobs")
        self.call_and_wait(*self.take(), "outer", middles)
        middle, = self.take("middles")
        self.assertEqual(states(self.steps(middle)), {"first": "done", "inner": "waiting"})
        self.call_and_wait(middle, "inner", parts("good", "bad"))
        self.answer(self.take("parts"))
        self.assertEqual([one["result"] for one in self.steps(*self.take("middles"))[1]["children"]], ["good", "bad"])
        self.assertEqual(self.counts("parts", "written"), [3])

    def test_a_shell_worker_can_run_a_child(self) -> None:
        self.call_and_wait(self.parent("jobs", "parts"), "shout", parts("word"))
        self.do("queue work parts --result -n 1 --exec", "tr a-z A-Z")
        self.assertEqual(self.steps(*self.take())[0]["children"][0]["result"].strip(), "WORD")

    def test_a_parent_and_its_child_finish_with_a_concurrency_of_one(self) -> None:
        self.call_and_wait(self.parent("jobs --concurrency 1"), "own", parts("child", queue="jobs"))
        self.settle("accept", *self.take())
        parent, = self.take()
        self.assertEqual(self.steps(parent)[0]["children"][0]["result"], None)
        self.settle("accept", parent)

    def test_ordered_keys_cannot_deadlock(self) -> None:
        self.serve("jobs --ordered", "parts --ordered --partitions 3")
        self.add("parent", key="ada")
        parent, = self.take()
        self.assertEqual(self.refused_call(parent, "a", parts(1, queue="jobs", key="ada"), timeout="1h"), BAD_REQUEST)
        self.assertEqual(self.refused_call(parent, "a", parts(1, key="bob")), BAD_REQUEST)
        self.call(parent, "a", [*parts(1, key="ada"), *parts(2, key="bob"), *parts(3, key="eve")], timeout="1h")
        for child in self.take("parts", 3):
            plain = self.http.post("/queues/parts/add", {"jobs": [{"value": "v", "key": child["key"]}]})["jobs"][0]
            self.assertEqual(plain["partition"], child["partition"])

    def test_the_depth_is_bounded(self) -> None:
        job = self.parent("jobs")
        for depth in range(16):
            self.call_and_wait(job, "deeper", parts(depth, queue="jobs"))
            job, = self.take()
        self.assertEqual(self.refused_call(job, "deeper", parts(16, queue="jobs")), BAD_REQUEST)

    def test_results_that_the_parent_cannot_keep_fail_the_call(self) -> None:
        self.call_and_wait(self.parent("jobs", "parts"), "all", parts(*range(5)))
        self.settle("accept", *self.take("parts", 5), result="r" * (250 << 10))
        step, = self.steps(*self.take())
        self.assertEqual((step["state"], {one.get("cause") for one in step["children"]}), ("failed", {None, "result"}))

    def test_a_refused_call_stores_nothing(self) -> None:
        parent = self.parent("jobs", "parts", "wide --partitions 2")
        self.do("topic create events")
        for code, child in [(NO_QUEUE, {"queue": "missing"}), (NO_QUEUE, {"queue": "events"}),
                            (BAD_REQUEST, {"queue": ""}), (BAD_REQUEST, {"value": 1}),
                            (BAD_REQUEST, {"unique_id": "u"}), (BAD_REQUEST, {"batch": "b"}),
                            (BAD_REQUEST, {"after": "b"}), (BAD_REQUEST, {"headers": {"x-opt-call": "x"}}),
                            (BAD_REQUEST, {"queue": "wide", "priority": "high"}),
                            (TOO_LARGE, {"value": "v" * (2 << 20)})]:
            self.assertEqual(self.refused_call(parent, "a", [*parts(0), {**parts(1)[0], **child}]), code, [*child])
        self.assertEqual(self.refused_call(parent, "", parts(0)), BAD_REQUEST)
        self.assertEqual(self.refused_call(parent, "a", parts(0), timeout="367d"), BAD_REQUEST)
        self.assertEqual((self.act(parent, "read")["steps"], self.counts("parts", "written")), ([], [0]))
        self.assertEqual(self.call(parent, "none", [])["children"], [])
        self.save(parent, "step")
        self.call(parent, "a", parts(0, priority="high"))
        for name, children in ("step", parts(0)), ("a", parts(0, 1)), ("a", parts(0, queue="wide")):
            self.assertEqual(self.refused_call(parent, name, children), OTHER_STEP)
        self.wait(parent, call("a"))
        self.assertEqual(self.refused_call(parent, "b", parts(0)), LOCK_LOST)
        self.assertEqual([job["priority"] for job in self.take("parts") + self.poll("parts")], ["high"])

    def test_a_forged_header_changes_no_step(self) -> None:
        self.call_and_wait(self.parent("jobs", "parts"), "real", parts("real"))
        real, = self.take("parts")
        self.assertNotIn("x-opt-call", [header["name"] for header in real["headers"]])
        forged = struct.pack("<B16sHBBqI4si", 1, b"0123456789abcdef", 0, 1, 0, 0, 4, b"jobs", 0)
        self.send("parts", {"value": "copy", "headers": real["headers"]})
        self.answer(self.take("parts"))
        self.send("parts", {"value": "forged", "headers": [
            {"name": "x-opt-delivery-id", "value": "forged"},
            {"name": "x-opt-call", "value_base64": base64.b64encode(forged).decode()}]})
        wait_until("the forged child is cancelled", lambda: self.show("forged", "parts")["outcome"] == "cancelled",
                   HANG_SECONDS)
        self.assertEqual(self.show("parent")["steps"][0]["unfinished"], 1)
        self.answer([real])
        self.assertEqual(self.steps(*self.take())[0]["children"][0]["result"], "real")

    def test_permissions(self) -> None:
        (self.home / "users").write_text("admin:secret\n")
        broker, = self.use(self.one_broker("--users", str(self.home / "users"), "--acls", "true"))
        self.log_in("admin", "secret")
        for line in "queue create jobs", "queue create parts":
            self.do(line)
        for user in "worker", "sender":
            self.do(f"user add {user}", stdin="secret\n")
        self.do("acl allow worker read --topic jobs --group jobs")
        self.do("acl allow worker describe --topic parts")
        self.do("acl allow sender write --topic jobs")
        admin, worker, sender = (Http(broker, f"{user}:secret") for user in ("admin", "worker", "sender"))
        self.http = sender
        self.add("parent")
        self.assertEqual(self.send_signal("parent", "go")[0], 200)
        self.assertEqual(self.send_signal("other", "go")[1]["error_code"], NOT_FOUND)
        self.http = worker
        parent, = self.take()
        self.save(parent, "secret")
        self.assertEqual(self.send_signal("parent", "other")[1]["error_code"], FORBIDDEN)
        self.assertEqual(self.refused_call(parent, "a", parts(0)), FORBIDDEN)
        self.assertEqual(states(self.act(parent, "read")["steps"]), {"go": "done", "secret": "done"})
        self.http = sender
        self.assertEqual(self.refusal(parent, "read"), FORBIDDEN)
        self.assertEqual(self.refusal(parent, "save", name="a", value="1"), FORBIDDEN)
        self.assertEqual(sender.code("GET", "/api/queues/jobs/job/children?id=parent&step=a"), FORBIDDEN)
        self.do("acl allow worker write --topic parts")
        self.http = worker
        self.call_and_wait(parent, "a", parts("child"))
        self.assertNotIn("offset", self.children("step=a")["children"][0])
        self.http = admin
        self.answer(self.take("parts"))
        self.http = worker
        self.assertEqual(self.steps(*self.take())[2]["children"][0]["result"], "child")


if __name__ == "__main__":
    unittest.main()
