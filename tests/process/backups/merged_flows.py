"""`restore --merge` undoes a purge or a cancel-all of a flow. The flow goes on, and no follower starts early."""
import unittest

from _commands import REFUSED
from _flow_site import RULES, FlowTest, flow, follower, members
from _gaps import GAP, skip_offsets


class Merged(FlowTest):
    def merge(self, saved, flags=""):
        return self.ask(f"restore {saved} --topic q --merge {flags}")

    def purge(self):
        self.do("queue purge q --yes")
        self.await_finished(unfinished=0)

    def begin(self, count=3, rules=RULES):
        """Saves a flow of which `a` is accepted."""
        self.start(rules, count)
        self.add(flow())
        jobs = self.take("a", "b", "c")
        self.accept(jobs, "a")
        self.settle("release", [jobs[one]["receipt"] for one in "bc"])
        return self.save()

    def finish(self):
        self.await_counts("1", unfinished=2, accepted=1)
        self.work("b c", "join", "last")
        self.assertEqual([self.counts(one) for one in "12"], [(0, 3, 0), (0, 1, 0)])
        self.assertEqual(self.results("1"), ["a", "b", "c"])
        self.await_outcome("undo", "cancelled")
        self.take()

    def test_a_purge_is_undone_twice(self):
        saved = self.begin()
        self.purge()
        self.await_counts("1", accepted=1, failed=2)
        self.assertEqual(self.merge(saved, "--dry-run")["jobs"], 5)
        self.assertEqual(self.counts("1"), (0, 1, 2))
        merged = self.merge(saved)
        self.assertEqual((merged["jobs"], merged["members_without_batch"] + merged["followers_without_batch"]), (5, 0))
        self.assertEqual(self.merge(saved)["jobs"], 0)
        self.assert_waiting("join", "last", "undo")
        self.purge()
        self.assertEqual(self.merge(saved, "--again")["jobs"], 5)
        self.finish()

    def test_a_cancel_all_is_undone_with_the_followers_that_have_died_of_it(self):
        saved = self.begin()
        self.do("queue job cancel-all q --batch 1 --yes")
        self.await_letters(2)
        self.work("undo")
        self.assertEqual(self.merge(saved)["jobs"], 4)
        self.await_letters(0)
        self.work("b c", "join", "last")
        self.await_counts("1", accepted=3)
        self.take()

    def test_a_follower_stays_dead_while_a_member_has_a_letter(self):
        saved = self.begin(count=1)
        self.do("queue job cancel q c")
        self.reject(self.take("b"), "b")
        self.await_letters(3)
        self.work("undo")
        self.assertEqual(self.merge(saved)["jobs"], 1)
        self.work("c")
        self.redrive(3)
        self.work("b", "join", "last")

    def test_a_follower_returns_behind_a_member_that_was_added_later(self):
        self.start(count=1)
        self.add(members("1", "a"), follower("sweep", "1", when="ended"))
        # The member would be in a later record batch.
        for number in range(3):
            self.add([{"value": "x" * 600_000, "id": f"filler-{number}", "delay": "1h"}])
        self.add(members("1", "late"))
        self.accept(self.take("a", "late"), "a")
        saved = self.save()
        self.purge()
        self.merge(saved)
        self.assertGreater(self.job("sweep")["offset"], self.job("late")["offset"])
        self.work("late", "sweep")

    def test_a_queue_whose_restore_has_moved_the_jobs(self):
        self.begin(count=1)
        skip_offsets(self.nodes, "q")
        self.add([{"value": "later", "id": "later", "delay": "1h"}])
        saved = self.save("with-gap")
        self.new_site(1)
        self.do(f"restore {saved}")
        self.assertGreater(self.job("b")["offset"], GAP)
        self.purge()
        self.merge(saved)
        self.finish()

    def test_a_member_that_was_accepted_before_the_purge_does_not_run_again(self):
        saved = self.begin(count=1, rules="--batches --lock 1h")
        self.accept(self.take("b", "c"), "b")
        self.await_counts("1", unfinished=1, accepted=2)
        self.purge()
        self.assertEqual(self.merge(saved)["jobs"], 4)
        self.work("c", "join", "last")

    def test_followers_wait_in_a_queue_that_was_made_anew(self):
        saved = self.begin(count=1)
        self.do("queue delete q --force --yes")
        self.do("queue create q --lock 1h")
        self.fails(f"restore {saved} --topic q --merge", REFUSED, "run `kontiki queue alter q --batches`")
        self.assertEqual(self.values("q"), [])
        self.do("queue alter q --batches")
        self.fails(f"restore {saved} --topic q --merge", 0, "3 followers will wait for `kontiki queue job run`")
        self.work("b c")
        self.take()
        self.assert_waiting("join", "last", "undo")
        self.do("queue job run q join")
        self.work("join")
        self.take()


if __name__ == "__main__":
    unittest.main()
