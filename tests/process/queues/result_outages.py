"""Results while brokers are down, while the rule changes, and under the limits of memory and disk."""
import os
import unittest
from unittest import mock

from _http import Http
from _metrics import series
from _results import LARGEST, WORK, ResultTest


def largest(name):
    return name.ljust(LARGEST, ".")


class ResultOutages(ResultTest):
    def test_results_wait_for_their_topic_within_a_bound_and_survive_a_kill_of_all(self):
        holder = self.start_without_results_leader("--tries 1")
        ids = [f"j{number}" for number in range(60)]
        self.add("dead", *ids, "behind")
        held = self.take(61)
        dead = held.pop("dead")
        refused = next(name for name in ids if self.verdict("accept", held[name], result=largest(name)) == 503)
        self.assertIn(ids.index(refused), range(48, 54))
        self.assertEqual(self.job(refused)["state"], "locked")
        for name in ("j0", "j40"):  # in a plan, and in the window
            self.assertEqual(self.job(name)["result"], largest(name))
        self.assertEqual(self.http.post(WORK + "take")["messages"], [])
        counts = self.http.get("/api/queues/q")
        self.assertEqual((counts["ready"], counts["dead"]), (1, 0))
        self.verdict("reject", dead)
        self.eventually("the dead letter passes the results", lambda: self.http.values("dlq.q"))

        next(one for one in self.brokers if one is not holder).stop()  # it saves a snapshot
        for broker in self.brokers:
            broker.kill()
        for broker in self.brokers:
            broker.start()
        for broker in self.brokers:
            broker.wait_ready()
        self.accept(self.take(), largest)
        self.accept({name: held[name] for name in ids[ids.index(refused):]}, largest)
        self.assertTrue(sorted(self.stored(61)) == sorted((name, largest(name)) for name in (*ids, "behind")))

    def test_the_rule_begins_and_ends_over_a_backlog(self):
        self.start("--ordered --results 0")
        self.add("before", "held", "shared", "off", "again", key="k")
        self.accept(self.take())
        held = self.take()
        self.do("queue alter q --results 400d")
        self.assertEqual(self.http.get("/api/queues/q")["results_ms"], 400 * 86_400_000)
        self.accept(held)
        self.assertIn("has dropped", self.job("before")["result_error"])
        with mock.patch.dict(os.environ, {"KONTIKI_SHARE_SESSIONS": "1"}):  # as a client of Kafka
            self.do("consume q --at-most-once --share q -n 1")
        self.do("consume q --at-most-once --share audit -n 5")
        self.do("queue alter q --results 0")
        self.accept(self.take())
        self.do("queue alter q --results 1h")
        self.accept(self.take())
        self.assertEqual(self.stored(3), [("held", "HELD"), ("shared", None), ("again", "AGAIN")])
        self.assert_results("held", "again")
        self.assertEqual(self.settings("results.q")["retention.ms"], "3600000")

    def test_either_topic_is_recreated_or_grows(self):
        self.start()
        self.finish("a", "b", result=lambda _: "of the first queue")
        self.stored(2)
        self.do("topic delete --force q")
        self.do("queue create q --results 0s")
        self.finish("a")
        self.do("queue alter q --results 1h")
        self.assertIsNone(self.job("a")["result"])
        self.assertEqual(self.look("b")[0], 404)

        self.do("topic delete results.q")
        self.finish("c")
        self.assertEqual(self.stored(1), [("c", "C")])
        self.do("topic alter results.q --partitions 7")
        self.do("queue alter q --partitions 3")
        for name in "defghi":
            self.finish(name)
        self.stored(7)
        self.assert_results(*"cdefghi")

    def test_only_readers_need_a_permission(self):
        (self.home / "users").write_text("admin:secret\n")
        brokers = self.use(*self.make_brokers(1, 2, 3, options=("--users", str(self.home / "users"), "--acls", "true")))
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.log_in("admin", "secret")
        self.do("user add ada", stdin="pw")
        self.do("acl allow ada all --topic q --topic dlq.q --group q")
        self.http = Http(brokers[0], "ada:pw")
        status, refusal = self.http.ask("POST", "/api/queues", {"name": "q", "results_ms": 1000})
        self.assertEqual(status, 403)
        self.assertIn("results.q", refusal["message"])
        self.do("topic create results.q -p 1 -r 1 -c queue.takes.results=true")
        self.do("queue create q --results 1h")
        self.finish("stored")
        self.stored(1)
        self.do("acl allow ada read --topic results.q")
        self.assert_results("stored")
        self.do("acl remove ada read --topic results.q")
        self.assertIn("permission to read the topic 'results.q'", self.job("stored")["result_error"])

        holder = brokers[self.ask("topic describe results.q")[0]["partitions"][0]["leader"] - 1]
        holder.kill()
        self.http = Http(next(one for one in brokers if one is not holder), "ada:pw")
        self.finish("moving")
        self.assertEqual(self.ask("queue job show q moving")["result"], "MOVING")
        self.assertIsNone(self.job("moving")["result"])

    def test_a_full_disk_drains_and_says_which_results_it_has_left_out(self):
        disk_bytes = 256 << 20
        self.mount(self.home / "disk", "-t", "tmpfs", "-o", f"size={disk_bytes}", "none")
        broker, = self.use(*self.make_brokers(1, options=("--shards", "1")))
        broker.data = self.home / "disk/data"
        broker.start()
        broker.wait_ready()
        self.http = Http(broker)
        self.do("queue create q --results 1h --ordered")
        ids = [f"j{number}" for number in range(200)]  # their results exceed the free room
        self.add(*ids, "short", key="k")
        disk = os.statvfs(broker.data)
        with open(self.home / "disk/filler", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - disk_bytes * 3 // 16)
        self.eventually("the disk is full", lambda: self.http.metric("kontiki_disk_full"))
        for _ in ids:
            self.accept(self.take(), largest)
        self.accept(self.take())
        self.assertEqual([key for key, _ in self.stored(201)], [*ids, "short"])
        self.assertEqual(self.job("j0")["result"], largest("j0"))
        self.assertIn("disk was nearly full", self.job("j199")["result_error"])
        self.assert_results("short")

    def test_the_index_keeps_its_budget_by_forgetting_the_oldest_results(self):
        self.http = Http(self.use(self.one_broker("--shards", "2", "--state.memory.bytes", "1MiB"))[0])
        self.do("queue create q --results 1h")
        self.finish("oldest")
        self.do("produce q", stdin="x\n" * 132_000)
        self.do("consume q --at-most-once --share q -e")
        self.finish("newest")
        self.eventually("the index is cut", lambda: "no longer looked up" in self.logs())
        self.assertLess(series(self.brokers, "kontiki_result_index_bytes")[""], 512 << 10)
        self.assert_results("newest")
        self.assertIsNotNone(self.job("oldest")["result_error"])


if __name__ == "__main__":
    unittest.main()
