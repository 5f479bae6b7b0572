"""The advice of a mirror can be followed, and does no harm."""
import re
import select
import unittest

from _cluster import HANG_SECONDS
from _commands import REFUSED
from _mirrors import MirrorTest


class MirrorAdvice(MirrorTest):
    def test_advice_keeps_the_excluded_topics_and_is_given_once(self):
        self.start_source()
        self.start_target()
        self.assertIn("The source shows no topic", self.create_mirror())
        self.do("mirror delete old")
        for topic in ("a", "b"):
            self.do(f"topic create {topic} -p 1")
        with self.source():
            for topic in ("a", "b", "orders", "tmp-1"):
                self.do(f"topic create {topic} -p 1")
        self.create_mirror("--exclude", "tmp.*")
        self.await_topic("b", "name_taken")
        said = self.attempt("mirror status old")[1]
        self.assertIn("with trouble: 2 of 3 topics", said)
        self.assertIn("a, b: This cluster has", said)
        advised, = re.findall(r"kontiki mirror alter old --exclude '(.*?)'", said)
        self.assertEqual(advised, "tmp.*|a|b")
        self.do("mirror alter old --exclude", advised)
        code, _, refusal = self.attempt("mirror promote old --topics order")
        self.assertEqual(code, REFUSED)
        self.assertNotIn("forced", refusal)
        self.assertEqual([one["name"] for one in self.ask("mirror promote old")["topics"]], ["orders"])

    def test_a_worker_on_a_copy_says_why_it_waits(self):
        self.start_source()
        self.start_target()
        with self.source():
            self.do("queue create jobs")
            self.do("produce jobs", stdin="one\n")
        self.create_mirror()
        self.await_copy("jobs")
        worker = self.spawn("queue work jobs --exec true --count 1")
        self.assertTrue(select.select([worker.stderr], [], [], HANG_SECONDS)[0])
        self.assertIn("hands out no job", str(worker.stderr.readline()))
        self.do("mirror promote old")
        self.assertEqual(worker.wait(HANG_SECONDS), 0)


if __name__ == "__main__":
    unittest.main()
