"""The routes for events and subscriptions, a job's ttl, and the cancellation of all ready jobs."""
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import HANG_SECONDS, wait_until
from _commands import USAGE, CommandTest
from _http import Http

PUBLISH, BILLING = "/topics/orders/publish", "/api/topics/orders/subscriptions/billing"


def events(count, **fields):
    return {"jobs": [{"value": str(n), "token": f"t{n}", "key": f"k{n}", **fields} for n in range(count)]}


class HttpEvents(CommandTest):
    def start(self):
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)
        self.do("topic create orders --partitions 2")
        self.do("queue create q --lock 1h")

    def answers(self, status, text, *request):
        code, answer = self.http.ask(*request)
        self.assertEqual(code, status, answer)
        self.assertIn(text, answer.get("message", ""))

    def publish(self, body):
        """A leader that has not learnt of a change yet answers with 503."""
        def places():
            status, answer = self.http.ask("POST", PUBLISH, body)
            self.assertIn(status, (200, 503), answer)
            return answer.get("jobs")
        return wait_until("the events are stored", places, HANG_SECONDS)

    def test_a_repeat_stores_nothing_after_a_change_of_the_topic(self):
        self.start()
        first = self.publish(events(20))
        for change in ("--set compression.type=zstd", "--partitions 5", "--set key.partitioner=crc32"):
            self.do(f"topic alter orders {change}")
            self.assertEqual(self.publish(events(20)), first, change)
        self.assertEqual([one["headers"] for one in self.http.messages("orders")], [[]] * 20)

    def test_many_callers_declare_a_subscription_whose_failed_events_wait(self):
        self.start()
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(lambda _: self.answers(200, "", "PUT", BILLING, {"start": "latest"}), range(6)))
        self.answers(200, "", "PUT", BILLING, {"backoff_ms": 3_600_000, "lock_ms": 600_000})
        self.answers(200, "", "PUT", BILLING, {})
        self.publish(events(1))
        path = "/queues/orders/orders.billing"
        taken = self.http.post(f"{path}/take?wait=30s")
        self.assertEqual(taken["lock_ms"], 600_000)
        self.http.post(f"{path}/release", {"receipts": [taken["messages"][0]["receipt"]]})
        self.assertEqual(self.http.post(f"{path}/take")["messages"], [])

    def test_mistakes_are_refused_and_change_nothing(self):
        self.start()
        for field, value in (("token", None), ("delay", "1s"), ("ttl", "1s"), ("priority", "high"), ("unique_id", "a")):
            self.answers(400, field, "POST", PUBLISH, events(1, **{field: value}))
        for ttl in ("0", "5", 5, "-1s"):
            self.answers(400, "ttl", "POST", "/queues/q/add", events(1, ttl=ttl))
        for field, value in (("tries", 11), ("tries", None), ("start", "now"), ("ordered", 1), ("backoff_max_ms", 1)):
            self.answers(400, field, "PUT", BILLING, {"backoff_ms": 2, field: value})
        self.answers(400, "not the name", "PUT", f"{BILLING}.eu", {})
        self.do("topic create table -c cleanup.policy=compact")
        self.do("queue create orders.billing")
        self.answers(400, "needs a key", "POST", "/topics/table/publish", events(1, key=None))
        for topic, text in (("q", "is a queue"), ("table", "compacted"), ("orders", "A queue uses")):
            self.answers(409, text, "PUT", BILLING.replace("orders", topic), {})
        self.assertEqual(self.http.messages("orders"), [])

    def test_a_subscription_names_each_missing_right(self):
        self.use_secured_broker()
        self.do("topic create orders")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob describe --topic orders")
        self.http = Http(self.brokers[0], "bob:builder")
        for text, mend in (("retention.unfinished", "topic alter orders --set retention.unfinished=true"),
                           ("orders.billing", "acl allow bob all --group orders.billing"),
                           ("dlq.orders.billing", "acl allow bob all --topic dlq.orders.billing"),
                           ("read", "acl allow bob read --topic orders")):
            self.answers(403, text, "PUT", BILLING, {})
            self.do(mend)
        self.answers(200, "", "PUT", BILLING, {})
        self.answers(403, "write", "POST", PUBLISH, events(1))

    def test_each_job_is_either_taken_or_cancelled(self):
        def take_all():
            count = 0
            while self.http.post("/queues/q/q/take")["messages"]:
                count += 1
            return count

        self.start()
        self.do("produce q --delay 1h", stdin="later\n")
        self.do("produce q", stdin="job\n" * 2000)
        self.assertEqual(len(self.http.post("/queues/q/q/take?wait=30s")["messages"]), 1)
        self.assertEqual(self.ask("queue job count q --state ready")["count"], 1999)
        self.fails("queue job run-all q --state ready", USAGE, "only a job that waits")
        with ThreadPoolExecutor(3) as pool:
            takers = [pool.submit(take_all) for _ in range(3)]
            cancelled = self.ask("queue job cancel-all q --state ready")["count"]
        self.assertEqual(cancelled + sum(taker.result() for taker in takers), 1999)
        self.assertEqual(self.ask("queue job count q --state waiting")["count"], 1)


if __name__ == "__main__":
    unittest.main()
