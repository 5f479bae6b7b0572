"""Results keep the order of the first adds, and a redrive continues the flows of its letters."""
import unittest

from _commands import NOT_DELIVERED, REFUSED
from _flow_site import RULES, FlowTest, flow, follower, members
from _gaps import GAP, skip_offsets


class JobBatchRedrives(FlowTest):
    def begin(self, count=1):
        self.start(count=count)

    def fail_b(self):
        self.add(flow())
        jobs = self.take("a", "b", "c")
        self.accept(jobs, "a", "c")
        self.reject(jobs, "b")
        self.work("undo")
        self.await_letters(3)

    def restore(self, saved):
        self.nodes[0].kill()
        self.new_site(1)
        self.do(f"restore {saved} -r 1")

    def test_the_order_outlasts_a_merge_and_a_restore_that_moves_the_jobs(self):
        self.begin()
        self.fail_b()
        skip_offsets(self.nodes, "q")
        self.redrive(3)
        saved = self.save("redriven")
        self.do("queue purge q --yes")
        self.await_finished(unfinished=0)
        self.do(f"restore {saved} --topic q --merge")
        self.work("b", "join", "last")
        self.assertEqual(self.results("1"), ["a", "b", "c"])
        self.restore(self.save("without-the-first-records"))
        self.assertEqual(self.results("1"), ["a", "b", "c"])

        self.restore(saved)
        self.assertGreater(self.job("join")["offset"], 2 * GAP)
        self.work("b", "join", "last")
        self.assertEqual(self.results("1"), ["a", "b", "c"])
        pages = [self.api("batch/results?name=1&limit=1")]
        while pages[-1]["cursor"]:
            pages.append(self.api(f"batch/results?name=1&limit=1&cursor={pages[-1]['cursor']}"))
        self.assertEqual([row["id"] for page in pages for row in page["results"]], ["a", "b", "c"])

    def test_the_order_outlasts_a_promotion_of_a_copy_without_the_records(self):
        self.begin()
        self.fail_b()
        self.redrive(3)
        self.work("b", "join", "last")
        self.do(f"topic trim --force q --before-offset {self.job('last')['offset']} --yes")
        self.source_at = self.at
        self.new_site(1)
        self.create_mirror()
        self.await_copy("q")
        self.await_copy("results.q")
        self.do("mirror promote old")
        self.assertEqual(self.results("1"), ["a", "b", "c"])

    def test_a_follower_goes_to_no_other_queue(self):
        self.begin()
        self.do(f"queue create large {RULES}")
        self.fail_b()
        self.add([{"value": "plain", "id": "plain"}])
        self.reject(self.take("plain"), "plain")
        self.fails("dlq redrive dlq.q --to large", REFUSED, "2 letters stay")
        self.await_letters(2)
        self.assertEqual(self.ask("queue describe large")["ready"], 2)
        answer = self.http.post("/api/topics/dlq.q/dead-letters/redrive", {"to": "large"})
        self.assertEqual((answer["count"], answer["kept"]), (0, 2))
        self.assertIn("would not wait for that in the queue 'large'", answer["warning"])

    def test_one_letter_takes_the_later_steps_of_its_flow_along_and_no_others(self):
        self.begin(3)
        self.fail_b()
        self.add(flow("other-"))
        jobs = self.take("other-a", "other-b", "other-c")
        self.accept(jobs, "other-c")
        self.reject(jobs, "other-a", "other-b")
        self.work("other-undo")
        self.await_letters(7)
        self.assertEqual(self.ask("dlq redrive dlq.q --batch 1 --dry-run")["messages"], 3)
        self.assertEqual(self.ask(f"dlq redrive dlq.q --offset {self.job('b')['letter']['offset']}")["messages"], 3)
        self.work("b", "join", "last")
        # The console sends this for a row.
        for name, count in ("other-a", 1), ("other-b", 3):
            offset = self.job(name)["letter"]["offset"]
            row = {"topic": "q", "ranges": [{"partition": 0, "first": offset, "last": offset}]}
            self.assertEqual(self.http.post("/api/topics/dlq.q/dead-letters/redrive", row),
                             {"count": count, "is_complete": True})
            self.work(name)
        self.work("other-join", "other-last")

    def test_the_member_of_an_earlier_run_says_that_its_later_step_stays(self):
        def add_run(first, second):
            begins = {**members("f/1", first)[0], "headers": {"kontiki-begins-flow": "f"}}
            self.add([begins], follower(second, "f/1", batch="f/2"))

        self.begin()
        add_run("a", "b")
        self.reject(self.take("a"), "a")
        self.await_letters(2)
        add_run("c", "d")
        answer = self.http.post("/api/topics/dlq.q/dead-letters/redrive", {"batch": "f/1"})
        self.assertEqual((answer["count"], answer["kept"]), (1, 1))
        self.assertIn("begun anew", answer["warning"])

    def test_on_failure_waits_for_the_step_before_an_expired_one(self):
        self.begin()
        self.add(members("1", "a"), follower("b", "1", batch="2", ttl="1ms"), follower("undo", "2", when="failed"))
        jobs = self.take("a")
        self.await_counts("2", failed=1)
        self.take()
        self.accept(jobs)
        self.work("undo")

    def test_produce_refuses_an_empty_batch(self):
        self.begin()
        self.add(members("right", "a"))
        jobs = self.home / "jobs"
        jobs.write_text("job\n")
        self.assertEqual(self.attempt(f"produce q --after right --file {jobs}")[::2], (0, ""))
        self.fails(f"produce q --after rihgt --file {jobs}", NOT_DELIVERED, "INVALID_RECORD")
        self.assertIsNone(self.counts("rihgt"))
        self.do(f"produce q --after none --may-be-empty --file {jobs}")


if __name__ == "__main__":
    unittest.main()
