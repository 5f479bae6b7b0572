"""No command or route loses unfinished work by default: it refuses, and says how to go on."""
import subprocess
import unittest

from _cluster import KONTIKI, wait_until
from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _http import Http


class SparedWork(CommandTest):
    def setUp(self):
        super().setUp()
        broker, = self.use(self.one_broker())
        self.http = Http(broker)
        self.do("queue create invoices")
        self.do("produce invoices", stdin="a\nb\nc\n")

    def ready(self):
        return self.ask("queue describe invoices")["ready"]

    def test_each_deletion_of_unfinished_work_needs_force(self):
        self.do("queue work invoices -n 1 --exec", "exit 65")
        wait_until("the letter has arrived", lambda: self.values("dlq.invoices") == ["a"])
        for topic in "orders", "plain":
            self.do(f"produce {topic}", stdin="placed\n")
        self.http.must("PUT", "/api/topics/orders/subscriptions/billing", {})
        self.do("topic create later -c delivery.topic=plain")
        self.do("produce later --delay 1h", stdin="reminder\n")
        cluster = self.http.get("/v3/clusters")["data"][0]["cluster_id"]
        losses = {"invoices": "unfinished jobs: 2", "dlq.invoices": "open dead letters: 1",
                  "orders": "group 'orders.billing': 1", "later": "not yet delivered: 1"}
        for topic, loss in losses.items():
            with self.subTest(topic=topic):
                self.fails(f"topic delete plain {topic}", REFUSED, loss)
                self.fails(f"topic trim {topic} --all", REFUSED, loss.replace(": ", ": up to "))
                self.fails(f"topic trim {topic} --all --dry-run", 0, "would delete")
                for path in f"/api/topics/{topic}", f"/v3/clusters/{cluster}/topics/{topic}":
                    status, answer = self.http.ask("DELETE", path)
                    self.assertEqual(status, 409, answer)
                    self.assertIn(loss, answer["message"])
        self.fails("topic trim invoices --before-offset 2", REFUSED, "unfinished jobs: up to 1")
        self.fails("group delete orders.billing", REFUSED, "not finished its events (1)")
        self.assertEqual(self.http.ask("DELETE", "/api/group?name=orders.billing")[0], 409)
        self.assertEqual((self.ready(), self.values("plain")), (2, ["placed"]))

        self.do("dlq drop dlq.invoices")
        self.do("topic trim invoices --all --force")
        self.do("topic delete invoices dlq.invoices plain")
        self.do("topic delete later --force")
        self.http.must("DELETE", "/api/topics/orders?force=true")
        self.assertFalse(losses.keys() & self.do("topic list --names").split())

    def test_a_queue_and_its_dead_letters_are_parted_only_by_force(self):
        self.fails("topic delete dlq.invoices", REFUSED, "takes the dead letters of 'invoices'")
        self.assertEqual(self.http.ask("DELETE", "/api/topics/dlq.invoices")[0], 409)
        self.do("topic delete dlq.invoices --force")
        for job in self.http.post("/queues/invoices/invoices/take?max=3&wait=5s")["messages"]:
            self.http.post("/queues/invoices/invoices/reject", {"receipts": [job["receipt"]], "reason": "no"})
        self.assertIn("`kontiki topic create dlq.invoices`", self.attempt("dlq list dlq.invoices")[2])
        self.do("topic create dlq.invoices")
        wait_until("the letters have arrived", lambda: self.values("dlq.invoices") == ["a", "b", "c"])
        wait_until("only letters are left",
                   lambda: "in 'dlq.invoices' (open dead letters: 3)" in self.attempt("topic delete invoices")[2])
        self.assertEqual(self.http.ask("DELETE", "/api/topics/invoices")[0], 409)
        self.do("topic delete invoices --force")
        self.fails("dlq redrive dlq.invoices", REFUSED, "again, or name another one with --to")

    def test_a_user_is_not_said_to_need_a_login_on_an_open_broker(self):
        self.assertIn("to brokers that run with --users", self.do("user add bob", stdin="wonderland\n"))

    def test_a_delayed_message_stops_only_a_trim_that_takes_it(self):
        self.do("queue work invoices -e --exec true")
        self.do("topic create later -c delivery.topic=invoices")
        self.do("produce later", stdin="d\ne\nf\n")
        wait_until("they are delivered", lambda: self.ready() == 3)
        for topic in "invoices", "later":
            with self.subTest(topic=topic):
                self.do(f"produce {topic} --delay 30d", stdin="reminder\n")
                line = f"topic trim {topic} --before-offset 3"
                wait_until("only finished messages go", lambda line=line: self.attempt(line)[0] == 0)
        self.do("queue work invoices -e --exec true")
        for topic in "invoices", "later":
            self.fails(f"topic trim {topic} --all", REFUSED, "up to 1")

    def test_the_topic_of_a_subscription_keeps_its_events(self):
        self.do("topic create orders")
        self.http.must("PUT", "/api/topics/orders/subscriptions/billing", {})
        for line in ("topic alter orders --set cleanup.policy=compact", "topic alter orders -u retention.unfinished",
                     "queue create orders --adopt", "queue create orders.billing"):
            with self.subTest(line=line):
                self.fails(line, REFUSED, "subscription")
        self.do("produce orders", stdin="placed\n")
        self.do("group delete orders.billing --force")
        self.do("topic alter orders --set cleanup.policy=compact")

    def test_a_misspelled_queue_becomes_no_topic(self):
        (self.home / "librdkafka").write_text("batch.size=1000\n")
        for flags in "", f"-F {self.home}/librdkafka":
            self.fails(f"produce invoice {flags}", NOT_FOUND, "the queue 'invoices'", stdin="job\n")
        status, answer = self.http.ask("POST", "/api/topics/invoice/messages", {"value": "job"})
        self.assertEqual(status, 404, answer)
        self.assertNotIn("invoice", self.do("topic list --names").split())
        self.fails("produce invoices-2", 0, "created the ordinary topic 'invoices-2'", stdin="job\n")
        self.do("topic create invoice")
        self.assertEqual(self.attempt("produce invoice", stdin="meant\n"), (0, "", ""))

    def test_one_unique_id_for_several_lines_is_refused(self):
        self.fails("produce invoices --unique-id order-17", USAGE, "line 2 of the input", stdin="bill\nreminder\n")

    def test_a_pipe_finishes_jobs_only_if_asked(self):
        self.fails("consume invoices --share invoices -e", USAGE, "--at-most-once")
        self.assertEqual(self.ready(), 3)
        self.assertEqual(self.do("consume invoices --share invoices -n 1 --at-most-once"), "a\n")
        with (self.home / "jobs").open("w") as file:
            subprocess.run([KONTIKI, "consume", "invoices", "--share", "invoices", "-e", *self.at], stdout=file,
                           check=True, timeout=60)
        self.assertEqual(((self.home / "jobs").read_text(), self.ready()), ("b\nc\n", 0))


class WithFewPermissions(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.do("user add bob", stdin="builder\n")
        self.do("produce orders", stdin="placed\n")

    def test_work_that_the_user_cannot_see_is_not_taken_for_none(self):
        self.do("acl allow bob delete --topic orders")
        self.log_in("bob", "builder")
        self.fails("topic delete orders", REFUSED, "describe-configs")
        self.do("topic delete orders --force")

    def test_a_command_that_may_only_read_begins_a_group_whose_settings_name_dead_letters(self):
        self.do("acl allow bob read --topic orders --group packers --group others")
        self.do("topic create dlq.packers -c errors.deadletterqueue.group.enable=true")
        self.do("group alter packers --set errors.deadletterqueue.topic.name=dlq.packers")
        self.log_in("bob", "builder")
        self.fails("consume orders --share others -e --exec cat", REFUSED, "kontiki group create others")
        self.assertEqual(self.do("consume orders --share packers -e --exec cat"), "placed\n")


if __name__ == "__main__":
    unittest.main()
