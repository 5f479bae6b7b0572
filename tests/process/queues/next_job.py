"""The call that settles jobs and takes the next, and concurrent workers whose calls share their requests."""
import json
import threading
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from _cluster import wait_until
from _commands import CommandTest
from _http import Http
from _jobs import JobCalls

WORKERS = 16


def values(answer):
    return [one["value"] for one in answer["messages"]]


class NextJob(JobCalls, CommandTest):
    def start(self, brokers, flags="", jobs=0, login=None):
        self.use(*brokers)
        self.http = Http(brokers[0], login)
        self.do(f"queue create jobs {flags}")
        if jobs:
            self.do("produce jobs", stdin="".join(f"{number}\n" for number in range(jobs)))

    def next(self, query="", body=None):
        return self.http.post(f"/queues/jobs/jobs/next?{query}", body)

    def test_every_verdict_counts_and_the_take_sees_them(self):
        self.start([self.one_broker()], "--lock 1h --backoff 1h", jobs=7)
        first = self.next("max=6&accept=")
        self.assertEqual((first["done"], first["failed"], first["lock_ms"]), (0, [], 3_600_000))
        accepted, released, soon, given, rejected, extended = (one["receipt"] for one in first["messages"])
        answer = self.next("max=9&lock=1m", {
            "accept": [accepted, accepted], "release": [released, {"receipt": soon, "wait": "0s", "reason": "busy"}],
            "give_back": [given], "reject": [{"receipt": rejected, "reason": "broken"}],
            "extend": [{"receipt": extended, "lock": "2h"}]})
        self.assertEqual((answer["done"], answer["failed"], answer["lock_ms"]), (6, [], 60_000))
        again = answer["messages"] + self.next("max=9")["messages"]
        self.assertEqual({one["value"]: one["delivery_count"] for one in again}, {"2": 2, "3": 1, "6": 1})
        self.assertEqual(self.next(f"reject={extended}&reason=late")["done"], 1)
        wait_until("the letters are written", lambda: len(self.http.messages("dlq.jobs")) == 2)
        for letter, reason in zip(self.http.messages("dlq.jobs"), ("broken", "late")):
            self.assertIn(reason, [header.get("value") for header in letter["headers"]])
        self.assertEqual(self.counts(), [0, 3, 1, 2])

    def test_the_lock_of_the_query_applies_to_extensions(self):
        self.start([self.one_broker()], "--lock 1h", jobs=1)
        held = self.next("wait=30s")["messages"][0]["receipt"]
        for query, body, hours in ((f"extend={held}&lock=3h", None, 3), ("lock=4h", {"extend": [held]}, 4),
                                   ("lock=5h", {"extend": [{"receipt": held}]}, 5),
                                   ("lock=6h", {"extend": [{"receipt": held, "lock": "2h"}]}, 2),
                                   (f"extend={held}", None, 1)):
            self.assertEqual(self.next(query, body)["done"], 1)
            ends_ms = self.ask("queue job show jobs --offset 0")["lock_ends_ms"]
            self.assertAlmostEqual(ends_ms / 1000, time.time() + hours * 3600, delta=600, msg=(query, body))

    def test_a_failed_verdict_keeps_no_job_back_and_bad_input_changes_nothing(self):
        self.start([self.one_broker()], "--lock 1h", jobs=4)
        self.do("queue create mails")
        self.do("produce mails", stdin="mail\n")
        foreign = self.http.post("/queues/mails/mails/next?wait=5s")["messages"][0]["receipt"]
        held = self.next()["messages"][0]["receipt"]
        for query, body in ((f"accept={held}&reject={held}", None), (f"accept={held}&max=0", None),
                            (f"accept={held}&reason=x", None), (f"accept={held}&release=x", None),
                            (f"receipt={held}", None), ("", {"receipts": [held]}), ("", {"accept": held}),
                            ("", {"accept": [held, 1]}), ("", {"accept": [{"receipt": held, "wait": "1s"}]}),
                            ("", {"release": [{"receipt": held, "wait": "11575d"}]}), ("", {"release": [{}]}),
                            ("", {"extend": [{"receipt": held, "lock": 5}]}), ("", {"accept": [held] * 1001})):
            self.assertEqual(self.http.code("POST", f"/queues/jobs/jobs/next?{query}", body), 40001, (query, body))
        self.assertEqual(self.http.code("POST", f"/queues/none/none/next?accept={held}"), 40401)
        self.assertEqual(self.counts(), [3, 1, 0, 0])

        answer = self.next("", {"accept": [held, foreign]})
        self.assertEqual((values(answer), answer["done"], answer["failed"]), (["1"], 1, [foreign]))
        self.assertEqual(self.next(f"accept={held}")["done"], 1, "a repeat is done")
        answer = self.next(f"release={held}")
        self.assertEqual((values(answer), [one["error_code"] for one in answer["problems"]]), (["3"], [40903]))

    def test_a_verdict_counts_while_its_take_waits_and_frees_its_key(self):
        self.start([self.one_broker()], "--ordered")
        self.http.produce("jobs", ["a", "b"], key="k")
        first, = self.next("max=2&wait=10s")["messages"]
        second, = self.next(f"accept={first['receipt']}")["messages"]
        with ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(self.next, f"wait=30s&accept={second['receipt']}")
            wait_until("the job is done", lambda: self.counts() == [0, 0, 0, 0])
            self.http.produce("jobs", ["c"])
            self.assertEqual((values(waiting.result()), waiting.result()["done"]), (["c"], 1))

    def flushes_for(self, work):
        before = self.http.metric("kontiki_wal_flushes_total")
        work()
        return self.http.metric("kontiki_wal_flushes_total") - before

    def test_a_job_costs_one_flush_by_http_and_in_queue_work(self):
        self.start([self.one_broker()], jobs=200)

        def work():
            receipt = ""
            for _ in range(100):
                receipt = self.next(f"accept={receipt}")["messages"][0]["receipt"]
            self.http.post(f"/queues/jobs/jobs/accept?receipt={receipt}")
        self.assertIn(self.flushes_for(work), range(101, 130))
        self.assertIn(self.flushes_for(lambda: self.do("queue work jobs -n 99 --exec true")), range(100, 150))
        self.assertEqual(self.counts(), [1, 0, 0, 0])

    def test_rights_are_those_of_each_user(self):
        self.use_secured_broker("--audit-log", str(self.home / "audit"))
        broker = self.brokers[0]
        self.do("queue create jobs")
        self.do("produce jobs", stdin="job\n" * 100)
        self.do("user add guest", stdin="guessed\n")
        self.do("acl allow guest describe --topic jobs")
        admin, guest = Http(broker, "admin:secret"), Http(broker, "guest:guessed")
        held = admin.post("/queues/jobs/jobs/next")["messages"][0]["receipt"]
        with ThreadPoolExecutor(WORKERS) as pool:
            answers = list(pool.map(lambda http: http.ask("POST", "/queues/jobs/jobs/next"), [admin, guest] * 8))
        self.assertEqual([status for status, _ in answers], [200, 403] * 8)

        def denials():
            events = map(json.loads, (self.home / "audit").read_text().split("\n")[:-1])
            return sum(one["user"] == "guest" and one.get("request") == "TakeJobs" for one in events)
        wait_until("each denial has its line", lambda: denials() >= 8)
        self.assertEqual(denials(), 8)
        status, answer = guest.ask("POST", f"/queues/jobs/jobs/next?accept={held}")
        self.assertEqual((status, answer["done"], answer["failed"]), (403, 0, [held]))
        self.assertEqual(self.counts(), [91, 9, 0, 0])

    def drain(self, count, disturb):
        """Workers at the first broker do all jobs. Returns each job's deliveries, and the accepted ones."""
        deliveries, accepted, is_over = Counter(), [], threading.Event()

        def work(number):
            held = {}
            while not is_over.is_set():
                if number % 2 and held:
                    status, answer = self.http.ask("POST", "/queues/jobs/jobs/accept", {"receipts": list(held)})
                else:
                    status, answer = self.http.ask("POST", "/queues/jobs/jobs/next?wait=200ms", {"accept": list(held)})
                self.assertIn(status, (200, 409, 503), answer)
                problems = dict(zip(answer.get("failed", []), answer.get("problems", [])))
                if "done" in answer:
                    accepted.extend(value for receipt, value in held.items() if receipt not in problems)
                held = {receipt: value for receipt, value in held.items()
                        if "done" not in answer or problems.get(receipt, {}).get("error_code") == 50302}
                held |= {one["receipt"]: one["value"] for one in answer.get("messages", [])}
                deliveries.update(values(answer) if "messages" in answer else [])

        with ThreadPoolExecutor(WORKERS) as pool:
            workers = [pool.submit(work, number) for number in range(WORKERS)]
            try:
                wait_until("jobs are done", lambda: len(accepted) >= count // 4 or any(one.done() for one in workers))
                disturb()
                wait_until("all jobs are done",
                           lambda: len(set(accepted)) == count or any(one.done() for one in workers), 120)
            finally:
                is_over.set()
            for one in workers:
                one.result()
        self.assertEqual(Counter(accepted), Counter(map(str, range(count))))
        self.assertEqual(self.counts(), [0, 0, 0, 0])
        return deliveries

    def test_concurrent_workers_get_each_compressed_job_once_also_with_one_try(self):
        self.start([self.one_broker()], "--tries 1 --lock 1h --partitions 2")
        self.do("produce jobs --compression gzip", stdin="".join(f"{number}\n" for number in range(600)))
        self.assertEqual(set(self.drain(600, lambda: None).values()), {1})

    def test_each_job_is_accepted_once_while_its_leader_dies(self):
        brokers = self.cluster(1, 2, 3)
        self.start(brokers, "--partitions 3 --lock 5s --backoff 1ms --tries 100", jobs=600)
        leader = self.leader_of(brokers, "jobs")
        self.http = Http(self.use(*(one for one in brokers if one is not leader))[0])
        self.drain(600, leader.kill)


if __name__ == "__main__":
    unittest.main()
