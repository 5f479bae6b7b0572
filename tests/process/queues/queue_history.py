"""A queue's figures over time and by name, the search in the values of jobs, and the order of ready jobs."""
import json
import time
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http
from _jobs import JobCalls


def named(name, data=None):
    return json.dumps({"name": name, "data": data})


class QueueHistory(JobCalls, CommandTest):
    def start(self, flags=""):
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)
        self.do(f"queue create jobs --backoff 1h --keep 1h {flags}")

    def add(self, values, flags=""):
        self.do(f"produce jobs {flags}", stdin="".join(value + "\n" for value in values))

    def history(self, span="hour"):
        def complete():
            answer = self.http.get(f"/api/queues/jobs/history?span={span}")
            return answer["is_complete"] and answer
        return wait_until("the queue has a leader", complete)

    def by_name(self, span="hour"):
        return {one["name"]: (one["succeeded"], one["failed"]) for one in self.history(span)["names"]}

    def search(self, query):
        """The offsets of all pages, and the number of jobs that were searched for them."""
        offsets, searched, cursor = [], 0, ""
        while cursor is not None:
            page = self.http.get(f"/api/queues/jobs/jobs?{query}&cursor={cursor}")
            offsets += [job["offset"] for job in page["jobs"]]
            searched, cursor = searched + page.get("searched", 0), page["cursor"]
        return offsets, searched

    def test_figures_outlive_a_restart_and_damage_but_not_their_queue(self):
        self.start()
        began = time.monotonic()
        self.add([named("grüße"), '{"data":{"name":"inner"},"name":"grüße"}', named("bill"), "plain"])
        self.add([named("bill", "x" * 500)] * 2, "--compression zstd")
        time.sleep(0.2)
        jobs = self.take(6)
        time.sleep(0.4)
        self.settle("accept", jobs[:4])
        self.settle("release", jobs[4:5])
        self.settle("reject", jobs[5:])
        spent_ms = 1000 * (time.monotonic() - began)
        total = self.history()["total"]
        self.assertTrue(370 <= total["run_p50_ms"] <= total["run_p95_ms"] <= 1.07 * spent_ms, total)
        self.assertTrue(180 <= total["wait_p50_ms"] <= total["wait_p95_ms"] <= 1.07 * spent_ms, total)
        self.assertEqual(self.http.metric('kontiki_queue_run_seconds_count{queue="jobs"}'), 6)
        self.assertEqual(self.http.metric('kontiki_queue_run_seconds_bucket{queue="jobs",le="0.25"}'), 0)
        self.assertEqual(self.http.ask("GET", "/api/queues/jobs/history?span=year")[0], 400)

        # No request has collected this try before the stop.
        self.add([named("last")])
        self.settle("accept", self.take(1))
        self.broker.stop()
        for file in (self.broker.data / "history").glob("day-*"):
            file.write_bytes(file.read_bytes().replace(b"bill", b"pill").replace(b"last", b"lost"))
        self.broker.start()
        self.broker.wait_ready()
        for span in ("hour", "week"):
            self.assertEqual(self.by_name(span), {"grüße": (2, 0), "bill": (1, 2), "last": (1, 0), None: (1, 0)})
        self.assertEqual(self.by_name("day"), {})
        self.assertLessEqual(len(self.history("week")["periods"]), 2)
        self.http.must("DELETE", "/api/queues/jobs?force=true")
        self.do("queue create jobs")
        self.assertEqual(self.by_name(), {})

    def test_a_returned_job_has_one_wait_and_its_try_outlives_a_kill(self):
        self.start()
        self.add([named("poll")])
        self.take(1)
        first = self.history()["total"]["wait_p95_ms"]
        time.sleep(0.5 + first / 4000)
        self.do("queue job release jobs --offset 0")
        jobs = self.take(1)
        self.assertEqual(self.history()["total"]["wait_p95_ms"], first)
        self.settle("accept", jobs)
        wait_until("the try is saved", lambda: any(b"poll" in file.read_bytes()
                                                   for file in self.broker.data.glob("history/hour-*")), HANG_SECONDS)
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        self.assertEqual(self.by_name(), {"poll": (1, 0)})

    def test_a_search_finds_json_as_the_console_shows_it(self):
        self.start()
        self.add(['{"who":"Müller"}', json.dumps({"who": "Müller"}), '{"boss":"Müller"}'])
        self.assertEqual(self.search("state=ready&value_contains=%22who%22:%20%22M%C3%BCller%22"), ([0, 1], 3))

    def test_many_names_stay_bounded_and_count_in_the_sum(self):
        self.start()
        self.add([named("usual" if number % 5 == 0 else f"job-{number}") for number in range(500)])
        for _ in range(5):
            self.settle("accept", self.take(100))
        names = self.by_name()
        self.assertEqual((len(names), names["usual"]), (101, (100, 0)))
        self.assertEqual(sum(succeeded for succeeded, _ in names.values()), 500)

    def test_names_need_the_right_to_read(self):
        self.use_secured_broker()
        self.do("queue create jobs")
        self.add([named("secret")])
        self.do("consume jobs --at-most-once --share jobs -n 1")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob describe --topic jobs --group jobs")
        self.http = Http(self.brokers[0], login="bob:builder")
        history = self.history()
        self.assertEqual((history["total"]["succeeded"], history["names"]), (1, None))
        self.do("acl allow bob read --topic jobs")
        wait_until("bob sees names", lambda: self.history()["names"])
        self.assertEqual(self.by_name(), {"secret": (1, 0)})

    def test_a_search_reads_whole_values_in_each_state(self):
        self.start()
        self.add([named("mail", "x" * 3000 + ("Müller" if number % 2 else "Meier")) for number in range(12)])
        self.add(["other"] * 1500)
        for verdict in ("accept", "release", "reject"):
            self.settle(verdict, self.take(2))
        query = "value_contains=M%C3%BCller&limit=2&state="
        self.assertEqual(self.search(query + "finished"), ([1], 2))
        self.assertEqual(self.search(query + "retrying&sort=due"), ([3], 2))
        self.assertEqual(self.search(query + "dead"), ([5], 2))
        self.assertEqual(self.search(query + "ready"), ([7, 9, 11], 1506))
        self.assertEqual(self.search(query + "unfinished"), ([3, 7, 9, 11], 1508))
        self.assertEqual(self.http.ask("GET", "/api/queues/jobs/jobs?value_contains=")[0], 400)
        dropped = self.http.post("/api/topics/dlq.jobs/dead-letters/drop", {"value_contains": "Meier"})
        self.assertEqual(dropped["count"], 1)
        self.do("queue job cancel-all jobs --value-contains Meier --yes")
        self.assertEqual(self.search(query + "unfinished"), ([3, 7, 9, 11], 1504))

    def test_ready_jobs_are_listed_as_they_will_run(self):
        """So many jobs are parked in part."""
        self.start("--priorities")
        for count, level in ((3, "lowest"), (20_000, "low"), (2, "normal"), (2, "highest")):
            self.add(["job"] * count, f"-H x-opt-priority={level}")
        wanted = [20_005, 20_006, 20_003, 20_004, *range(3, 20_003), 0, 1, 2]
        first = self.ask("queue job list jobs --sort priority -n 6")["jobs"]
        self.assertEqual([job["offset"] for job in first], wanted[:6])
        self.assertEqual(self.http.ask("GET", "/api/queues/jobs/jobs?state=dead&sort=priority")[0], 400)
        self.assertTrue(self.search("state=ready&sort=priority&limit=1000")[0] == wanted)
        self.assertEqual(self.ask("queue job list jobs -n 1")["jobs"][0]["offset"], 0)


if __name__ == "__main__":
    unittest.main()
