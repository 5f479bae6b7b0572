"""HTTP workers: their own lock times, several queues, and takes that wait at all leaders."""
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from _cluster import ProcessTest, wait_until
from _http import Http


def tell(http, verdict, *messages, queue="jobs/jobs", **fields):
    return http.ask("POST", f"/queues/{queue}/{verdict}", {"receipts": [one["receipt"] for one in messages], **fields})


def requests_of(http, api):
    """The answered ones."""
    name = f'kontiki_requests_total{{api="{api}"}} '
    return sum(float(line.split()[1]) for line in http.get("/metrics").splitlines() if line.startswith(name))


class Workers(ProcessTest):
    def start(self, brokers, *topics, partitions=1):
        self.http = Http(brokers[0])
        for topic in topics:
            self.create_topic(brokers, topic, partitions, len(brokers))
            path = f"/queues/take?from={topic}&lock=1s"
            wait_until("takes are served", lambda: self.http.ask("POST", path)[0] == 200)

    def take(self, query="", queues="jobs"):
        return self.http.post(f"/queues/take?from={queues}&{query}")["messages"]

    def test_each_receipt_counts_by_itself_and_only_in_its_queue(self):
        self.start([self.one_broker()], "jobs", "mails")
        self.http.produce("jobs", ["a", "b", "c"])
        late, = self.take("lock=0")
        other = wait_until("the lock ends", lambda: next(
            (one for one in self.take("max=3&lock=1h") if one["value"] == "a"), None))
        status, report = tell(self.http, "accept", late, other)
        self.assertEqual((status, report["done"], report["failed"]), (409, 1, [late["receipt"]]))
        self.assertEqual([one["error_code"] for one in report["problems"]], [40903])
        self.assertEqual(tell(self.http, "accept", other), (200, {"done": 1, "failed": []}))
        self.assertEqual(tell(self.http, "extend", other)[0], 409)

        self.http.produce("mails", ["m"])
        mail, = self.take(queues="mails")
        for queue in ("jobs/jobs", "mails/jobs"):
            self.assertEqual(tell(self.http, "accept", mail, queue=queue)[0], 409, queue)
        self.assertEqual(tell(self.http, "give-back", mail, queue="mails/mails")[0], 200)
        mail, = self.take(queues="mails")
        self.assertEqual(mail["delivery_count"], 1)
        self.assertEqual(tell(self.http, "release?wait=1h", mail, queue="mails/mails", reason="later")[0], 200)
        self.assertEqual(self.take(queues="mails"), [])
        for path in ("take", "take?from=jobs:1,mails", "take?from=jobs:0", "take?from=jobs,jobs", "take?from=,",
                     "take?from=jobs&lock=13h", f"mails/mails/accept?receipt={mail['receipt']}&reason=x"):
            self.assertEqual(self.http.code("POST", f"/queues/{path}"), 40001, path)

    def test_queues_are_served_in_order_or_by_weight(self):
        self.start([self.one_broker()], "high", "low")
        self.http.produce("low", ["l"] * 101)
        self.http.produce("high", ["h"] * 2)
        self.assertEqual([self.take(queues="high,low")[0]["topic"] for _ in range(3)], ["high", "high", "low"])
        self.http.produce("high", ["h"] * 100)
        served = Counter(self.take(queues="low:1,high:3")[0]["topic"] for _ in range(100))
        self.assertTrue(3 <= served["low"] <= 49, served)
        self.assertEqual(self.http.code("POST", "/queues/take?from=high,none"), 40401)

    def test_waiting_takes_share_one_watch_and_get_the_jobs_of_any_leader(self):
        brokers = self.cluster(1, 2, 3)
        self.start(brokers, "jobs", partitions=6)
        ports = [Http(broker) for broker in brokers]

        def asked():
            return sum(requests_of(port, "TakeJobs") for port in ports)
        leaders = len({self.leader_of(brokers, "jobs", partition) for partition in range(6)})
        before = asked()
        with ThreadPoolExecutor(25) as pool:
            waiting = [pool.submit(self.http.ask, "POST", "/queues/jobs/jobs/take?wait=30s") for _ in range(25)]
            wait_until("takes wait", lambda: asked() >= before + leaders)
            self.assertEqual(self.take("wait=1s"), [])
            before = asked()
            for partition in range(6):
                self.http.produce("jobs", [f"{partition}-{i}" for i in range(4)], partition=partition)
            wait_until("24 takes have a job", lambda: sum(one.done() for one in waiting) == 24)
            self.assertLess(asked() - before, 24 * 4)
            jobs = [one.result()[1]["messages"][0] for one in waiting if one.done()]
            self.assertEqual(len({one["value"] for one in jobs if one["delivery_count"] == 1}), 24)
            self.assertEqual(self.take("wait=1s"), [])
            before = asked()
            joined = list(pool.map(self.http.post, ["/queues/jobs/jobs/take?wait=1s"] * 20))
            self.assertEqual(joined, [{"messages": [], "lock_ms": 30000}] * 20)
            self.assertLess(asked() - before, 20)
            self.http.must("DELETE", "/api/topics/jobs?force=true")
            self.assertEqual(Counter(one.result()[0] for one in waiting), {200: 24, 404: 1})

    def test_a_waiting_take_follows_the_leader(self):
        brokers = self.cluster(1, 2, 3)
        self.start(brokers, "jobs")
        leader = self.leader_of(brokers, "jobs")
        self.http = Http(next(broker for broker in brokers if broker is not leader))
        before = requests_of(Http(leader), "TakeJobs")
        with ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(self.take, "wait=30s")
            wait_until("the take waits", lambda: requests_of(Http(leader), "TakeJobs") > before)
            leader.kill()
            self.http.produce("jobs", ["after"])
            self.assertEqual([one["value"] for one in waiting.result()], ["after"])


if __name__ == "__main__":
    unittest.main()
