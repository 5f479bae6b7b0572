"""Filters, changes of many jobs, traces, named workers, and schedules that are replaced, run or skipped.

KONTIKI_TEST_DELAYED_JOBS=1000000 makes the crowd of delayed jobs larger.
"""
import os
import unittest
from urllib.parse import urlencode

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _http import Http
from _metrics import series

JOBS = "/api/queues/q/jobs"
ERROR = "ValueError: 找不到客户"
TRACE = "Traceback (most recent call last):\n" + '  File "shop.py", line 7, in total\n    total()\n' * 250 + ERROR
WORKER = "a-1" + "._:@" * 9 + "d"
CROWD = int(os.environ.get("KONTIKI_TEST_DELAYED_JOBS", 20_000))


class Incidents(CommandTest):
    def start(self, rules=""):
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)
        self.do(f"queue create q --backoff 1h --lock 1h {rules}")

    def take(self, worker="w"):
        return self.http.post(f"/queues/q/q/take?wait=30s&worker={worker}")["messages"][0]["receipt"]

    def settle(self, verb, reason):
        self.http.post(f"/queues/q/q/{verb}", {"receipts": [self.take()], "reason": reason})

    def listed(self, **query):
        values, cursor = [], ""
        while cursor is not None:
            page = self.http.get(f"{JOBS}?{urlencode({'limit': 4, 'cursor': cursor, **query})}")
            values += [job["value"] for job in page["jobs"]]
            cursor = page["cursor"]
        return values

    def test_ready_jobs_are_cancelled_without_listing_the_crowd(self):
        def lists():
            return series([self.broker], "kontiki_requests_total").get('api="ListJobs"', 0)

        self.start()
        self.do("produce q --delay 1d", stdin="later\n" * CROWD)
        self.send("q", *({"key": "a" if n < 3 else "b", "value": str(n)} for n in range(1500)))
        before = lists()
        self.assertEqual(self.ask("queue job count q --state ready")["count"], 1500)
        self.assertEqual(lists() - before, 2)
        self.assertEqual(self.ask("queue job cancel-all q --state ready --key a")["count"], 3)
        before = lists()
        self.assertEqual(self.http.post(f"{JOBS}/cancel-all", {"where": {"state": "ready"}})["count"], 1497)
        self.assertEqual(lists() - before, 2)
        counts = self.ask("queue describe q")
        self.assertEqual((counts["ready"], counts["waiting"]), (0, CROWD))

    def test_retries_behind_a_crowd(self):
        self.start()
        self.do("produce q --delay 1d", stdin="later\n" * CROWD)
        self.send("q", *({"key": "söhne & co" if n < 2 else "", "value": str(n)} for n in range(4)))
        for reason in TRACE, "full", TRACE, "":
            self.settle("release", reason)
        counts = self.ask("queue describe q")
        self.assertEqual((counts["waiting"], counts["retrying"]), (CROWD + 4, 4))
        self.assertIn('kontiki_queue_retrying_jobs{queue="q"} 4', self.http.get("/metrics"))
        self.assertEqual([tuple(one.values()) for one in self.ask("queue job count q --state retrying")["errors"]],
                         [(ERROR, 2), (None, 1), ("full", 1)])
        self.assertEqual(self.ask("queue job count q --why delay")["count"], CROWD)
        self.assertEqual(self.listed(key="söhne & co"), ["0", "1"])
        self.assertEqual(self.listed(state="retrying", key="", error=ERROR), ["2"])
        self.assertEqual(self.listed(state="retrying", error=""), ["3"])
        self.assertEqual(self.attempt("queue job run-all q --error full")[1:],
                         ("made 1 job due now\n", "kontiki: run 1 job of queue q\nkontiki: left out 1 job whose error "
                          "is not known; choose by --name or --state to include them\n"))

        # A job that fails again during the action does not run twice.
        body = {"where": {"state": "retrying"}}
        first = self.http.post(f"{JOBS}/run-all", {**body, "limit": 2})
        self.settle("release", "again")
        rest = self.http.post(f"{JOBS}/run-all", {**body, "cursor": first["cursor"]})
        self.assertEqual((first["count"], rest["count"], rest["cursor"]), (2, 1, None))

        code, out, err = self.attempt("queue job cancel-all q --why delay")
        self.assertEqual((code, out), (0, f"cancelled {CROWD} jobs\n"), err)
        self.assertIn(f" of {CROWD} jobs done", err)
        self.take()
        self.take()
        self.assertEqual(self.do("queue job cancel-all q --key", "söhne & co"), "cancelled 2 jobs\n")
        self.assertEqual(self.listed(state="unfinished"), ["2", "3"])
        self.assertEqual(self.do("queue job cancel-all q --key", ""), "cancelled 2 jobs\n")

    def test_due_times_of_all_partitions_and_bad_filters(self):
        self.start("--partitions 3")
        jobs = [(n * 7 % 5, n % 3, n) for n in range(30)]
        for minute, partition, n in jobs:
            headers = [{"name": "x-opt-delivery-time", "value": str(4_000_000_000_000 + minute * 60_000)}]
            self.http.post("/api/topics/q/messages", {"partition": partition, "value": str(n), "headers": headers})
        for query in ("", "state=ready&key=a", "state=dead&sort=due", "why=rain", "sort=age",
                      "state=retrying&why=delay", "state=retrying&cursor=1_2", "error=" + "x" * 201):
            self.assertEqual(self.http.ask("GET", f"{JOBS}?{query}")[0], 400, query)
        for where in None, {}, "a", {"state": "waiting", "key": None}, {"state": "waiting", "kye": "a"}:
            self.assertEqual(self.http.ask("POST", f"{JOBS}/cancel-all", {"where": where})[0], 400, where)
        self.fails("queue job cancel-all q", USAGE, "choose the jobs")
        expected = [str(n) for _, _, n in sorted(jobs)]
        self.assertEqual(self.listed(sort="due"), expected)
        self.assertEqual([job["value"] for job in self.ask("queue job list q --sort due")["jobs"]], expected)
        self.assertEqual(self.ask("queue job run-all q --why delay")["count"], 30)

    def test_large_jobs_and_transactions(self):
        self.start()
        self.send("q", *({"value": str(n), "headers": [{"name": "x-opt-delivery-delay", "value": str(10**(9 - n))},
                                                       {"name": "large", "value": "x" * 400_000}]} for n in range(4)))
        self.begin_transaction("first", "q", "aborted").abort_transaction()
        producer = self.begin_transaction("second", "q", "open")
        self.assertEqual(self.listed(sort="due"), ["3", "2", "1", "0", "open"])
        self.assertEqual(self.ask("queue job count q")["count"], 5)
        self.assertEqual(self.ask("queue job cancel-all q --why transaction")["count"], 1)
        producer.commit_transaction()
        self.assertEqual(self.listed(state="unfinished"), ["0", "1", "2", "3"])

    def test_traces_and_names_outlast_a_restart(self):
        self.start()
        self.do("produce q", stdin='{"name": "a\\"ö", "data": 1}\nb\nc\n')
        self.settle("release", TRACE)
        self.settle("reject", TRACE)
        receipt = self.take(WORKER)
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        shown = [self.ask(f"queue job show q --offset {n}") for n in range(3)]
        self.assertEqual([(job["name"], job["last_error"], job["trace"], job["worker"]) for job in shown],
                         [('a"ö', ERROR, TRACE, None), (None, ERROR, TRACE, None), (None, None, None, WORKER)])
        self.assertIn(TRACE.replace("\n", "\n  "), self.do("queue job show q --offset 0"))
        self.assertEqual(self.http.get("/api/topics/dlq.q/dead-letters")["reasons"][0]["reason"], ERROR)
        self.http.post("/queues/take?from=q&worker=idle")
        self.http.post("/queues/q/q/next?worker=next")
        self.assertEqual({one["id"]: one["locked"] for one in self.ask("queue stats q")["workers"]},
                         {WORKER: 1, "idle": 0, "next": 0})
        self.assertEqual(self.http.post(f"/queues/q/q/accept?receipt={receipt}")["done"], 1)
        for name in "%C3%A4", "a~b", WORKER + "x":
            self.assertEqual(self.http.ask("POST", f"/queues/q/q/take?worker={name}")[0], 400)

    def test_a_schedule_is_replaced_and_run(self):
        self.start()
        self.do("queue create other")
        body = {"queue": "q", "every": "7d", "value": "a"}
        first, same, new = (self.http.must("PUT", "/api/schedules/s", {**body, "value": value}) for value in "aab")
        self.assertEqual([one["changed"] for one in (first, same, new)], [True, False, True])
        self.assertEqual(new["next_ms"], first["next_ms"])
        self.assertEqual(self.http.ask("PUT", "/api/schedules/s", {**body, "queue": "other"})[0], 409)
        self.do("schedule pause s")
        self.do("schedule create s --replace --queue q --value c --zone asia/TOKYO --cron", "0 0 L * ?")
        ran = self.http.post("/api/schedules/s/run")
        self.assertEqual((ran["paused"], ran["zone"], ran["last_ms"]), (True, "Asia/Tokyo", None))
        self.assertGreater(ran["created_ms"], first["created_ms"])
        self.do("schedule run s")
        self.assertEqual(self.listed(key="s"), ["c", "c"])
        self.fails("schedule run none", NOT_FOUND, "no schedule")

    def test_a_schedule_skips_also_after_a_restore(self):
        def check_skips():
            wait_until("times are skipped", lambda: self.http.metric("kontiki_schedule_skips_total") > 1, HANG_SECONDS)
            self.assertEqual(self.listed(key="s"), ["go"])
        self.start()
        self.do("schedule create s --queue q --every 100ms --value go --skip-unfinished")
        check_skips()
        self.do(f"backup {self.home}/saved --records")
        self.broker.kill()
        self.broker.data.rename(self.home / "old")
        self.http = Http(*self.use(self.one_broker()))
        self.do(f"restore {self.home}/saved")
        check_skips()
        self.settle("reject", "no")
        self.take()

    def test_each_change_needs_its_right(self):
        self.use_secured_broker()
        self.do("queue create q")
        self.do("produce q --delay 1d", stdin="a\n")
        self.do("schedule create s --queue q --every 7d --value a")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob read --topic q")
        self.log_in("bob", "builder")
        for line in ("queue job run-all q --why delay", "queue job cancel-all q --why delay", "schedule run s",
                     "schedule create s --replace --queue q --every 1d --value b"):
            self.fails(line, REFUSED, "lacks the permission")
        self.assertEqual(self.ask("queue job count q --why delay")["count"], 1)


if __name__ == "__main__":
    unittest.main()
