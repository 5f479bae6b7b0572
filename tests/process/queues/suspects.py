"""A take says whether the try before a last try has ended without a verdict."""
import unittest

from _levels import LevelTest


class Suspects(LevelTest):
    def test_only_a_lost_try_makes_a_suspect(self):
        self.start("--tries 2 --backoff 100ms")
        for has_failed in True, False:
            self.add("job")
            first, = self.eventually("the job is taken", lambda: self.taken("1h" if has_failed else "1s"))
            self.assertNotIn("is_suspect", first)
            if has_failed:
                self.http.post("/queues/jobs/jobs/release", {"receipts": [first["receipt"]], "reason": "no stamp"})
            last, = self.eventually("the job comes again", lambda: self.taken("1h"))
            self.assertEqual((last["is_last_try"], last["is_suspect"]), (True, not has_failed))
            self.settle("accept", [last])

    def taken(self, lock):
        return self.http.post(f"/queues/jobs/jobs/take?wait=1s&lock={lock}")["messages"]


if __name__ == "__main__":
    unittest.main()
