"""Work queues over HTTP: take, accept, release, reject, extend."""
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import ProcessTest, wait_until
from _http import Http

QUEUE = "/queues/jobs/workers"


def take(http, query=""):
    return http.post(f"{QUEUE}/take?{query}")["messages"]


def tell(http, verdict, *messages):
    return http.ask("POST", f"{QUEUE}/{verdict}", {"receipts": [message["receipt"] for message in messages]})


class Queues(ProcessTest):
    def start(self, brokers, partitions=1):
        self.create_topic(brokers, "jobs", partitions, len(brokers))
        http = Http(brokers[0])
        return http

    def test_each_verdict_has_its_effect(self):
        broker = self.one_broker()
        http = self.start([broker])
        http.produce("jobs", ["accept", "release", "reject", "later"])
        accepted, released, rejected = take(http, "max=3")
        self.assertEqual([(one["value"], one["delivery_count"]) for one in (accepted, released, rejected)],
                         [("accept", 1), ("release", 1), ("reject", 1)])
        later, = take(http, "max=3")
        self.assertEqual(take(http), [])
        self.assertEqual(tell(http, "extend", accepted, later), (200, {"done": 2, "failed": []}))
        self.assertEqual(tell(http, "accept", accepted, later), (200, {"done": 2, "failed": []}))
        self.assertEqual(http.post(f"{QUEUE}/reject?receipt={rejected['receipt']}")["done"], 1)
        self.assertEqual(tell(http, "release", released)[0], 200)
        again, = take(http, "max=3&wait=10s")
        self.assertEqual((again["value"], again["delivery_count"]), ("release", 2))

        status, report = tell(http, "accept", released)
        self.assertEqual((status, report["error_code"], report["failed"]), (409, 40903, [released["receipt"]]))
        self.assertEqual(http.get("/api/group?name=workers")["lag_messages"], 1)
        self.assertEqual(tell(http, "accept", again)[0], 200)
        self.assertEqual(http.get("/api/group?name=workers")["lag_messages"], 0)
        for path, code in [(f"{QUEUE}/accept", 40001), (f"{QUEUE}/accept?receipt=x", 40001),
                           (f"{QUEUE}/take?max=0", 40001), (f"{QUEUE}/take?wait=1h", 40001),
                           ("/queues/none/workers/take", 40401)]:
            self.assertEqual(http.code("POST", path), code, path)

    def test_a_message_comes_again_when_its_lock_ends(self):
        broker = self.one_broker()
        http = self.start([broker])
        self.kontiki("group", "alter", "workers", "--set", "share.record.lock.duration.ms=1000", "-b", broker.kafka)
        self.assertEqual(take(http), [])
        http.produce("jobs", ["job"])
        first, = take(http, "wait=10s")
        second, = take(http, "wait=10s")
        self.assertEqual((first["delivery_count"], second["delivery_count"]), (1, 2))
        self.assertEqual(tell(http, "accept", first)[0], 409)

    def test_a_rejected_message_is_listed_and_put_back_once(self):
        broker = self.one_broker()
        http = self.start([broker])
        http.post("/api/topics", {"name": "dlq.jobs", "settings": {"errors.deadletterqueue.group.enable": True}})
        self.kontiki("group", "alter", "workers", "--set", "errors.deadletterqueue.topic.name=dlq.jobs", "-b",
                     broker.kafka)
        http.produce("jobs", ["poison"])
        held, = take(http)
        locks = http.get("/api/group/locks?name=workers&topic=jobs&partition=0")["ranges"]
        self.assertEqual(locks, [{"first": 0, "last": 0, "state": "locked", "deliveries": 1, "member": "http"}])
        tell(http, "reject", held)
        letters = "/api/topics/dlq.jobs/dead-letters"
        reason, = http.get(letters)["reasons"]
        self.assertEqual((reason["reason"], reason["topic"], reason["count"]), ("rejected", "jobs", 1))
        self.assertEqual([http.post(letters + "/redrive")["count"] for _ in range(2)], [1, 0])
        self.assertEqual(http.get(letters)["reasons"], [])
        again, = take(http, "wait=10s")
        self.assertEqual((again["value"], again["offset"]), ("poison", 1))

        tell(http, "accept", again)
        rewind = {"topic": "jobs", "to": "beginning", "dry_run": True}
        preview = http.post("/api/group/rewind?name=workers", rewind)
        self.assertEqual((preview["partitions"], take(http)), ([{"partition": 0, "offset": 2, "new_offset": 0}], []))
        http.post("/api/group/rewind?name=workers", {**rewind, "dry_run": False})
        self.assertEqual(len(take(http, "max=9")), 2)

    def test_a_waiting_message_is_listed_and_cancelled(self):
        http = self.start([self.one_broker()])
        http.post("/api/topics", {"name": "later", "partitions": 2, "settings": {"delivery.topic": "jobs"}})
        for partition, (name, delay) in enumerate((("b", "7200000"), ("a", "3600000"))):
            http.post("/api/topics/later/messages", {"value": "", "partition": partition, "headers": [
                {"name": "x-opt-delivery-id", "value": name}, {"name": "x-opt-delivery-delay", "value": delay}]})

        def waiting():
            return [one["id"] for one in http.get("/api/topics/later/waiting")["messages"]]
        wait_until("both wait", lambda: waiting() == ["a", "b"])
        self.assertEqual([http.post("/api/topics/later/waiting/cancel", {"id": "a"})["was_waiting"] for _ in range(2)],
                         [True, False])
        self.assertEqual(waiting(), ["b"])
        self.assertEqual([one["name"] for one in http.get("/api/topics?kind=waiting")["topics"]], ["later"])

    def test_workers_at_all_brokers_get_each_message_once_and_a_receipt_survives_its_broker(self):
        brokers = self.cluster(1, 2, 3)
        self.start(brokers, partitions=3)
        ports = [Http(broker) for broker in brokers]
        values = [str(i) for i in range(150)]
        for partition in range(3):
            ports[0].produce("jobs", values[partition::3], partition=partition)

        def work(number):
            done = []
            while messages := take(ports[number % 3], "max=4"):
                self.assertLessEqual(len(messages), 4)
                self.assertEqual(tell(ports[(number + 1) % 3], "accept", *messages)[0], 200)
                done += [message["value"] for message in messages]
            return done
        with ThreadPoolExecutor(6) as pool:
            self.assertCountEqual(sum(pool.map(work, range(6)), []), values)

        leader = self.leader_of(brokers, "jobs")
        ports[0].produce("jobs", ["held"], partition=0)
        held, = take(Http(leader), "wait=10s")
        leader.kill()
        other = Http(next(broker for broker in brokers if broker is not leader))
        self.assertEqual(tell(other, "extend", held)[0], 200)
        self.assertEqual(take(other), [])
        self.assertEqual(tell(other, "accept", held)[0], 200)


if __name__ == "__main__":
    unittest.main()
