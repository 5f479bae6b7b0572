"""A mirror's copy refuses the writes of every kind of client at once, and says why."""
import json

from confluent_kafka import KafkaError, Producer

from _cluster import HANG_SECONDS, Brokers, wait_until
from _commands import CommandTest
from _http import Http, v2_type
from _sqs import JsonSqs, main_in_own_network
from _sqs_queues import refusal_of

HINT = "mirror promote"


class CopyRefusals(CommandTest):
    def test_each_client_gets_an_error_that_it_does_not_retry(self):
        elsewhere = Brokers()
        self.addCleanup(elsewhere.remove)
        source, target = elsewhere.one_broker(), self.one_broker()
        self.use(source)
        self.do("queue create jobs")
        self.do("produce jobs", stdin="old\n")
        self.use(target)
        self.do(f"mirror create old --from {source.kafka}")
        wait_until("the job is copied", lambda: self.attempt("consume jobs -e")[1] == "old\n")

        for is_idempotent in (False, True):
            errors = []
            producer = Producer({"bootstrap.servers": target.kafka, "enable.idempotence": is_idempotent})
            producer.produce("jobs", b"new", on_delivery=lambda error, _, into=errors: into.append(error.code()))
            producer.flush(HANG_SECONDS)
            self.assertEqual(errors, [KafkaError.POLICY_VIOLATION])
        for line in ("produce jobs", "queue purge jobs --yes", "topic trim jobs --before-offset 1 --yes",
                     "topic alter jobs --partitions 2 --yes", "topic alter jobs --set retention.ms=1d --yes",
                     "queue pause jobs", "group reset-offsets jobs -t jobs --to-latest --yes"):
            code, _, err = self.attempt(line, stdin="new\n")
            with self.subTest(line):
                self.assertNotEqual(code, 0)
                self.assertIn("mirror's copy", err)

        http, sqs = Http(target), JsonSqs(target.http)
        status, answer = http.ask("POST", "/topics/jobs", {"records": [{"value": "new"}]}, Content_Type=v2_type("text"))
        with self.subTest("HTTP"):
            self.assertEqual(status, 400, answer)
            self.assertIn(HINT, json.dumps(answer))
        for action, arguments in (("SendMessage", {"MessageBody": "new"}), ("PurgeQueue", {})):
            refusal = refusal_of(sqs, action, QueueUrl="jobs", **arguments)
            with self.subTest(action):
                self.assertEqual(refusal.status, 400, refusal)
                self.assertRegex(str(refusal), "mirror.*copy")
        self.assertEqual(sqs("ReceiveMessage", QueueUrl="jobs").get("Messages", []), [])
        self.assertEqual(http.post("/queues/jobs/jobs/take")["messages"], [])

        self.do("mirror promote old")
        sqs("SendMessage", QueueUrl="jobs", MessageBody="new")
        self.assertEqual(self.values("jobs"), ["old", "new"])


if __name__ == "__main__":
    main_in_own_network()
