"""A subscription has the guards of a queue. Its workers are plain HTTP requests here."""
import threading
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, CommandTest
from _http import Http
from _metrics import series

BILLING = "orders.billing"


def until(what, condition):
    return wait_until(what, condition, HANG_SECONDS, every=0.2)


class SubscriptionTest(CommandTest):
    def start(self, flags="-p 1", brokers=None):
        self.http = Http(self.use(*brokers or [self.one_broker()])[0])
        self.do(f"topic create orders {flags}")

    def subscribe(self, name="billing", **rules):
        self.http.must("PUT", f"/api/topics/orders/subscriptions/{name}", {"backoff_ms": 0, **rules})

    def publish(self, *values):
        self.do("produce orders", stdin="".join(f"{value}\n" for value in values))

    def take(self, count, query="", group=BILLING):
        taken = []

        def has_all():
            taken.extend(self.http.post(f"/queues/orders/{group}/take?max={count}&wait=1s{query}")["messages"])
            return len(taken) >= count
        until(f"{group} has got {count} events", has_all)
        return taken

    def settle(self, verdict, events, group=BILLING, topic="orders"):
        self.http.post(f"/queues/{topic}/{group}/{verdict}", {"receipts": [one["receipt"] for one in events]})

    def drain(self, group, topic="orders"):
        values = []
        while events := self.http.post(f"/queues/{topic}/{group}/take?max=100&wait=1s")["messages"]:
            values += [one["value"] for one in events]
            self.settle("accept", events, group, topic)
        return values

    def figures(self):
        return self.http.get(f"/api/group?name={BILLING}")["subscription"]

    def kill_events(self, count):
        self.settle("reject", self.take(count))

    def stderr_of(self, line):
        code, _, err = self.attempt(line)
        self.assertEqual(code, 0, err)
        return err


class Deletion(SubscriptionTest):
    def test_workers_keep_it_and_cannot_recreate_it(self):
        self.start("-p 3", self.cluster(1, 2, 3))
        self.subscribe()
        self.publish("a")
        held = self.take(1, "&worker=web-1&lock=1h")
        self.assertRegex(self.do("group list"), rf"{BILLING} +Working +share +1 worker")
        self.assertRegex(self.do(f"group describe {BILLING}"), r"web-1 +1")
        self.fails(f"group delete --force {BILLING}", REFUSED, "workers")
        self.settle("accept", held)

        # One long take without a name keeps it, too.
        got = []
        waiting = threading.Thread(target=lambda: got.extend(self.take_long()))
        waiting.start()
        until("the take waits", lambda: {"id": "http", "locked": 0} in self.figures()["workers"])
        self.fails(f"group delete --force {BILLING}", REFUSED, "workers")
        self.publish("b")
        waiting.join()
        self.settle("accept", got)

        self.do(f"group delete {BILLING}")
        for broker in self.brokers:
            status, answer = Http(broker).ask("POST", f"/queues/orders/{BILLING}/take")
            self.assertEqual((status, answer["error_code"]), (404, 40405))
        self.assertNotIn(BILLING, self.do("group list"))
        self.subscribe()
        self.assertEqual(sorted(self.drain(BILLING)), ["a", "b"])

    def take_long(self):
        while not (events := self.http.post(f"/queues/orders/{BILLING}/take?wait=20s")["messages"]):
            pass
        return events

    def test_a_group_that_its_takes_have_made_comes_back(self):
        self.start()
        self.publish("a")
        self.assertEqual(self.drain("orders.own"), ["a"])
        self.do("group delete orders.own")
        self.assertEqual(self.drain("orders.own"), ["a"])

    def test_it_goes_with_its_topic(self):
        self.start()
        self.subscribe()
        self.publish("old")
        self.do("topic delete orders --force")
        self.do("topic create orders -p 1")
        self.publish("new")
        status, answer = self.http.ask("POST", f"/queues/orders/{BILLING}/take")
        self.assertEqual((status, answer["error_code"]), (404, 40405))
        self.subscribe()
        self.fails("topic alter orders --set retention.unfinished=false", REFUSED, "has subscriptions")
        self.assertEqual(self.drain(BILLING), ["new"])

    def test_a_restart_with_another_default_does_not_compact_its_topic(self):
        self.start()
        self.do("topic create plain")
        self.subscribe()
        broker, = self.brokers
        broker.stop()
        broker.options += ["--log.cleanup.policy", "compact"]
        broker.start()
        broker.wait_ready()

        def policy(topic):
            shown = self.http.get(f"/api/topics/{topic}/settings")["settings"]
            return next(one["value"] for one in shown if one["name"] == "cleanup.policy")
        until("the default applies", lambda: policy("plain") == "compact")
        self.assertEqual(policy("orders"), "delete")

    def test_the_last_one_frees_only_the_hold_of_a_subscription(self):
        def holds():
            shown = self.http.get("/api/topics/orders/settings")["settings"]
            return next(one["value"] for one in shown if one["name"] == "retention.unfinished")

        self.start()
        self.subscribe()
        self.subscribe("shipping")
        self.do(f"group delete {BILLING}")
        self.assertEqual(holds(), "true")
        self.assertEqual(self.stderr_of("group delete orders.shipping"), "")
        self.assertEqual(holds(), "false")

        self.do("topic alter orders --set retention.unfinished=true")
        self.subscribe()
        self.assertIn("deletes nothing", self.stderr_of(f"group delete {BILLING}"))
        self.assertEqual(holds(), "true")


class Failures(SubscriptionTest):
    def test_figures_and_metrics_count_them(self):
        self.start()
        self.subscribe(backoff_ms=600_000)
        self.publish(*range(10))
        self.kill_events(4)
        self.settle("release", self.take(3))
        self.settle("accept", self.take(1))
        self.take(1, "&lock=1h")
        expected = {"ready": 1, "locked": 1, "retrying": 3, "dead": 4}
        until("the figures are right", lambda: expected.items() <= self.figures().items())
        self.assertEqual((self.figures()["succeeded"], self.figures()["failed"]), (1, 7))
        label = f'subscription="{BILLING}"'
        for state, count in expected.items():
            self.assertEqual(series(self.brokers, f"kontiki_subscription_{state}_events"), {label: count})
        self.assertEqual(series(self.brokers, "kontiki_subscription_tries_total"),
                         {f'{label},result="succeeded"': 1, f'{label},result="failed"': 7})

    def test_a_lost_try_makes_a_suspect_and_a_failed_one_earns_a_spare_try(self):
        self.start()
        self.subscribe(tries=2)
        self.publish("sound")
        self.settle("release", self.take(1))
        for is_suspect in False, True:
            last, = self.take(1, "&spare=true&lock=1s")
            self.assertEqual((last["is_last_try"], last["is_suspect"]), (True, is_suspect))
        until("the second lost try was the last", lambda: self.figures()["dead"] == 1)

    def test_a_redrive_names_other_readers_and_keeps_letters_for_nobody(self):
        self.start()
        self.subscribe()
        self.publish("a", "b", "c")
        self.kill_events(3)
        self.do("consume orders -n 3 -g audit --from beginning")
        self.assertIn("audit", self.stderr_of(f"dlq redrive dlq.{BILLING} -n 1"))
        first = {"ranges": [{"partition": 0, "first": 1, "last": 1}]}
        self.assertIn("audit", self.http.post(f"/api/topics/dlq.{BILLING}/dead-letters/redrive", first)["warning"])
        self.assertIn("has dead letters", self.stderr_of(f"group delete --force {BILLING}"))
        self.fails(f"dlq redrive dlq.{BILLING}", REFUSED, "nobody would get it")
        self.subscribe("invoicing", start="latest")
        self.do(f"dlq redrive dlq.{BILLING} --to orders")
        self.assertEqual(self.drain("orders.invoicing"), ["c"])


class Order(SubscriptionTest):
    def findings(self):
        return [one for one in self.http.get("/api/cluster")["problems"] if one["kind"] == "split_keys"]

    def send_keys(self):
        self.send("orders", *({"key": f"order-{number}", "value": "x"} for number in range(30)))

    def test_a_second_partitioner_is_refused(self):
        self.start("-p 3 -c key.partitioner=crc32")
        self.subscribe(ordered=True)
        self.send_keys()
        keys = "".join(f"order-{number}:x\n" for number in range(30))
        self.assertIn("ordered subscription", self.attempt("produce orders -K: -p 0", stdin=keys)[2])
        self.assertIn("set both", self.attempt("topic alter orders --set key.partitioner=murmur2")[2])
        both = "topic alter orders --set key.partitioner=murmur2 --set queue.partitioners=murmur2"
        self.fails(both, REFUSED, "unfinished events")
        self.drain(BILLING)
        self.do(both)

    def test_older_events_of_two_partitioners_are_a_finding(self):
        self.start("-p 3 -c key.partitioner=crc32")
        self.send_keys()
        self.do("topic alter orders --set key.partitioner=murmur2")
        self.send_keys()
        self.subscribe(ordered=True)
        self.assertEqual(len(self.drain(BILLING)), 60)
        self.assertIn(BILLING, until("the keys are split", self.findings)[0]["what"])
        self.assertEqual(self.stderr_of("topic alter orders --set queue.partitioners=any"), "")
        until("the finding ends", lambda: not self.findings())

    def test_partitions_are_added_only_without_unfinished_events(self):
        self.start("-p 2")
        self.subscribe(ordered=True)
        self.send_keys()
        self.assertIn("unfinished events (30)", self.attempt("topic alter orders --partitions 3")[2])
        self.drain(BILLING)
        self.assertEqual(self.ask("topic describe orders")[0]["partitions"][-1]["partition"], 1)
        self.do("topic alter orders --partitions 3")
        self.send_keys()
        self.assertEqual((len(self.drain(BILLING)), self.findings()), (30, []))


class Backups(SubscriptionTest):
    def test_a_topic_has_its_letters_and_the_marks_of_its_redrives(self):
        self.start()
        self.subscribe()
        self.publish("a", "b", "c")
        self.kill_events(3)
        self.do(f"dlq redrive dlq.{BILLING} -n 2")
        passed_on = [{"name": "__dlq.redrive.group", "value": BILLING}, {"name": "trace", "value": "7"}]
        self.send("orders", {"value": "d", "headers": passed_on})
        self.do(f"backup {self.home}/saved --records --topic orders")

        fresh, = self.use(*self.make_brokers(2))
        fresh.start()
        fresh.wait_ready()
        self.http = Http(fresh)
        self.do(f"restore {self.home}/saved --topic orders")
        self.assertEqual(self.figures()["dead"], 1)
        self.assertEqual(self.drain(BILLING), ["a", "b", "d"])
        for name, is_ordered in ("shipping", False), ("packing", True):
            self.subscribe(name, ordered=is_ordered)
            self.assertEqual(self.drain(f"orders.{name}"), ["a", "b", "c", "d"])
        self.do(f"restore {self.home}/saved --topic orders --as copy")
        self.assertEqual([name for name in self.do("topic list --names").split() if "copy" in name], ["copy"])
        self.http.must("PUT", "/api/topics/copy/subscriptions/audit", {})
        self.assertEqual(self.drain("copy.audit", "copy"), ["a", "b", "c", "d"])


class Rights(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.do("user add worker", stdin="secret\n")
        self.admin, self.worker = (Http(self.brokers[0], f"{user}:secret") for user in ("admin", "worker"))

    def test_a_reader_gets_a_message_only_from_a_group_with_dead_letters(self):
        self.do("produce orders", stdin="old\n")
        self.do("acl allow worker read --topic orders --group packers")
        for _ in range(2):
            status, answer = self.worker.ask("POST", "/queues/orders/packers/take?wait=20s")
            self.assertEqual(status, 403, answer)
            self.assertIn("kontiki group create packers --topic orders", answer["message"])
        self.assertIn("dlq.packers", self.do("group create packers --topic orders"))
        taken, = self.worker.post("/queues/orders/packers/take?wait=20s")["messages"]
        self.worker.post("/queues/orders/packers/reject", {"receipts": [taken["receipt"]]})
        wait_until("the letter has arrived", lambda: self.values("dlq.packers") == ["old"])

    def test_a_reader_may_only_confirm_a_schedule(self):
        self.do("queue create mail")
        self.do("acl allow worker read --topic mail --group mail")
        wanted = {"queue": "mail", "cron": "30 2 * * *", "value": "go"}
        self.assertEqual(self.worker.ask("PUT", "/api/schedules/nightly", wanted)[0], 403)
        self.admin.must("PUT", "/api/schedules/nightly", wanted)
        self.worker.must("PUT", "/api/schedules/nightly", wanted)
        for change in {"value": "other"}, {"cron": "0 * * * *"}, {"paused": True}:
            self.assertEqual(self.worker.ask("PUT", "/api/schedules/nightly", wanted | change)[0], 403)
        self.assertLessEqual(wanted.items(), self.admin.get("/api/schedules/nightly").items())


if __name__ == "__main__":
    unittest.main()
