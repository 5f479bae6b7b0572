"""The headers that the route `add` gives a job, and the facts that a taken job tells."""
import time
import unittest

from _levels import LevelTest

HEADERS = {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "größe": '"<ü>\n' * 900, "no": ""}


class JobHeaders(LevelTest):
    def taken(self):
        job, = self.take()
        own = {one["name"]: one["value"] for one in job["headers"] if not one["name"].startswith(("x-opt-", "__"))}
        self.assertEqual((job["value"], own), ("job", HEADERS))
        return job

    def test_headers_and_the_time_of_adding_stay_with_the_job(self):
        self.start("--tries 2 --backoff 100ms")
        before_ms = int(time.time() * 1000)
        self.add("job", headers=HEADERS, delay="1s", token="t")
        after_ms = time.time() * 1000
        for verdict, is_last in (("give-back?wait=100ms", False), ("release", False), ("release", True)):
            job = self.taken()
            self.assertTrue(before_ms <= job["timestamp_ms"] <= after_ms + 1)
            self.assertIs(job["is_last_try"], is_last)
            self.settle(verdict, [job])
        self.do("queue alter jobs --tries unlimited")
        self.do("dlq redrive dlq.jobs")
        self.assertIs(self.taken()["is_last_try"], False)

    def test_bad_headers_are_refused_and_nothing_is_stored(self):
        self.start("")
        for wrong in ([], "a=b", {"a": 1}, {"a": None}, {str(number): "" for number in range(65)}):
            self.refuses_job("an object of up to 64 strings", headers=wrong)
        for name in ("", "ü" * 128):
            self.refuses_job("1 to 255 bytes", headers={name: "v"})
        for name in ("ttl", "x-opt-priority", "x-opt-add-token", "__dlq.redrive.group"):
            self.refuses_job(f'"{name}" needs another name', headers={name: "1"})
        self.refuses_job("16384 bytes", headers={"a": "v" * 16384})
        self.assertEqual(self.add("largest", headers={f"{number:255}": "v" for number in range(64)})["offset"], 0)


if __name__ == "__main__":
    unittest.main()
