"""A mirror's copy of a queue hands out no job, so the console's overview must not miss its workers."""
import json
import unittest

from _mirrors import MirrorTest


class WorkersOfCopies(MirrorTest):
    def has_workers(self):
        return json.loads(self.do("queue describe mail --json"))["has_workers"]

    def test_a_copy_has_no_answer_until_it_is_promoted(self):
        self.start_source()
        self.start_target()
        with self.source():
            self.do("queue create mail")
            self.do("produce mail", stdin="hello\n")
            self.assertIs(self.has_workers(), False)
        self.create_mirror()
        self.await_topic("mail", "copying")
        self.assertIsNone(self.has_workers())
        self.do("mirror promote old")
        self.eventually("the queue misses its workers", lambda: self.has_workers() is False)


if __name__ == "__main__":
    unittest.main()
