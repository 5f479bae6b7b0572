"""Members end, add members, fail and are redriven between the steps of a backup. No follower starts early."""
import unittest

from _flow_site import RULES, FlowTest, follower, members
from _gate import FETCH, GateTest

LIST_OFFSETS, LIST_UNFINISHED, LIST_FACTS = 2, 32022, 32053


def lists_jobs(key, request):
    return key == LIST_UNFINISHED and b"dlq" not in request


# The backup lists the unfinished jobs, looks up the end, and then reads the records, the members and the followers.
STEPS = {"unfinished": lists_jobs,
         "end": lambda key, _: key == LIST_OFFSETS,
         "records": lambda key, _: key == FETCH,
         "followers": lambda key, request: key == LIST_FACTS and b"followers" in request}


class SlowBackup(FlowTest, GateTest):
    def cross(self, before, action, check):
        """Runs the action before each step of a backup. Each backup has a queue of its own."""
        source = self.go_to([self.start_gated()])
        target = self.new_site()
        for step, is_step in STEPS.items():
            with self.subTest(step):
                self.go_to(source)
                self.queue = f"q{list(STEPS).index(step)}"
                self.do(f"queue create {self.queue} {RULES}")
                jobs, pending, listings = before(), [action], []

                def hook(key, request, jobs=jobs, pending=pending, listings=listings, is_step=is_step):
                    if lists_jobs(key, request):
                        listings.append(request)
                    if pending and listings and is_step(key, request):
                        pending.pop()(jobs)
                code, _, err = self.gated(f"backup {self.home / step} --records --topic {self.queue}", hook)
                self.assertEqual((code, pending), (0, []), err)
                self.go_to(target)
                self.do(f"restore {self.home / step} -r 3")
                check(step)

    def begin(self):
        self.add(members("1", "a", "b"), follower("join", "1"), follower("undo", "1", when="failed"))
        jobs = self.take("a", "b")
        self.accept(jobs, "a")
        self.await_finished(unfinished=3)
        return jobs

    def test_the_last_member_ends_and_its_follower_starts(self):
        def action(jobs):
            self.accept(jobs, "b")
            self.take("join")
            self.await_finished(unfinished=1)

        def check(step):
            if step != "unfinished":
                self.await_counts("1", unfinished=1, accepted=1)
                self.work("b")
            self.work("join")
            self.await_counts("1", accepted=2)
            self.assertEqual(self.results("1"), ["a", "b"])
        self.cross(self.begin, action, check)

    def test_a_member_adds_a_member_and_ends(self):
        def action(jobs):
            self.add(members("1", "child"))
            self.accept(jobs, "b")
            self.await_finished(unfinished=3)

        def check(step):
            # A backup without the child has its parent as unfinished.
            ready = {"unfinished": ["child"], "end": ["b", "child"]}.get(step, ["b"])
            jobs = self.take(*ready)
            self.assert_waiting("join", "undo")
            if "child" not in ready:
                self.add(members("1", "child"))
                self.accept(jobs)
                jobs = self.take("child")
            self.accept(jobs)
            self.work("join")
            self.assertEqual(self.results("1"), ["a", "b", "child"])
        self.cross(self.begin, action, check)

    def test_a_member_fails(self):
        def action(jobs):
            self.reject(jobs, "b")
            self.work("undo")
            self.await_letters(2)
            self.await_finished(unfinished=0)

        def check(step):
            if step == "unfinished":
                self.await_counts("1", accepted=1, failed=1)
                self.redrive(2)
            self.work("b", "join")
            self.await_counts("1", accepted=2)
            self.take()
        self.cross(self.begin, action, check)

    def test_a_failed_member_is_redriven_and_ends(self):
        def before():
            self.reject(self.begin(), "b")
            self.work("undo")
            self.await_letters(2)
            self.await_finished(unfinished=0)

        def action(_):
            self.redrive(2)
            self.work("b")
            self.take("join")
            self.await_finished(unfinished=1)

        def check(step):
            if step in ("records", "followers"):
                self.await_counts("1", accepted=1, failed=1)
                self.take()
                self.redrive(2)
            if step != "unfinished":
                self.work("b")
            self.work("join")
            self.await_counts("1", accepted=2)
            self.assertEqual(self.results("1"), ["a", "b"])
        self.cross(before, action, check)


if __name__ == "__main__":
    unittest.main()
