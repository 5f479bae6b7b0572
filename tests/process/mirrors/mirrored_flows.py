"""After a promotion no follower starts early, and the counts, results and redrives of batches work."""
import unittest

from _flow_site import FlowTest, follower, members


class Mirrored(FlowTest):
    def start_mirror(self, count=3):
        """The commands then go to the source."""
        self.old = self.nodes
        self.source_at = self.at
        self.new = self.new_site(count)
        self.eventually("the cluster offers mirrors", lambda: self.attempt("mirror list")[0] == 0)
        self.create_mirror()
        self.go_to(self.old)

    def await_batches(self, batches):
        self.go_to(self.new)
        self.await_equal("the copy has the batches", lambda: self.api("batches") and self.batches(), batches)

    def test_a_planned_promotion(self):
        self.start()
        self.start_mirror()
        batches = self.fill()
        self.go_to(self.new)
        self.await_copy("q")
        self.assertIn("gets the state of its jobs and batches", self.attempt("mirror check old")[1])
        self.do("mirror promote old")
        self.finish_filled(batches)

    def test_a_forced_promotion_of_a_copy_that_never_had_the_first_members(self):
        self.start(count=1)
        batches = self.fill()
        self.do(f"topic trim --force q --before-offset {self.offsets_of_flow['b']} --yes")
        self.start_mirror()
        self.await_batches(batches)
        self.await_letters(3)
        self.await_copy("results.q")
        # A copy gets the followers after the members. A round that has begun later shows that it has both.
        self.go_to(self.old)
        self.add(members("mark", "mark"))
        self.work("mark")
        self.await_counts("mark", accepted=1)
        batches = self.batches()
        self.await_batches(batches)
        self.old[0].kill()
        self.do("mirror promote old --force")
        self.finish_filled(batches)

    def test_a_copy_that_lacks_an_added_member_keeps_its_parent_unfinished(self):
        self.start(count=1)
        self.add(members("1", "parent"), follower("join", "1"))
        jobs = self.take("parent")
        batches = self.batches()
        self.start_mirror(1)
        self.await_batches(batches)
        self.go_to(self.old)
        # A mirror reads nothing behind an open transaction.
        self.producer = self.begin_transaction("open", "q", "uncommitted")
        self.add(members("1", "child"))
        self.accept(jobs)
        self.await_counts("1", unfinished=1, accepted=1)
        self.go_to(self.new)
        self.await_status("the mirror names the wait", lambda status: "may lack members of batches" in str(status))
        self.old[0].kill()
        self.do("mirror promote old --force")
        self.await_counts("1", unfinished=1)
        self.work("parent", "join")


if __name__ == "__main__":
    unittest.main()
