"""Calls of SQS on a job thread see each change at once, and obey the access rules."""
import http.client
import json
import time

from _cluster import HANG_SECONDS
from _commands import CommandTest
from _sqs import ANY_KEY, JsonSqs, main_in_own_network

URL = "http://localhost/000000000000/q"


class SqsOnJobThreads(CommandTest):
    def connection(self, broker, key=ANY_KEY):
        """Returns a function that makes calls for the queue on one connection."""
        link = http.client.HTTPConnection(broker.http, timeout=HANG_SECONDS)
        self.addCleanup(link.close)
        signer = JsonSqs(broker.http, key)

        def call(action, status=200, **arguments):
            body = json.dumps({"QueueUrl": URL, **arguments}).encode()
            link.request("POST", "/", body, signer.signed(action, body))
            answer = link.getresponse()
            parsed = json.loads(answer.read())
            self.assertEqual(answer.status, status, parsed)
            return parsed
        return call

    def test_the_next_receive_obeys_a_new_waiting_time(self):
        broker, = self.use(self.one_broker("--shards", "3"))
        self.do("queue create q")
        worker, administrator = self.connection(broker), self.connection(broker)
        for _ in range(4):
            administrator("SetQueueAttributes", Attributes={"ReceiveMessageWaitTimeSeconds": "0"})
            for _ in range(5):
                worker("ReceiveMessage")
            administrator("SetQueueAttributes", Attributes={"ReceiveMessageWaitTimeSeconds": "1"})
            began = time.monotonic()
            self.assertEqual(worker("ReceiveMessage"), {})
            self.assertGreater(time.monotonic() - began, 0.9)

    def test_a_reader_who_sends_is_told_the_topic(self):
        (self.home / "users").write_text("admin:secret\n")
        broker, = self.use(self.one_broker("--shards", "3", "--users", str(self.home / "users"), "--acls", "true"))
        self.log_in("admin", "secret")
        self.do("queue create q")
        self.do("user add reader", stdin="one")
        self.do("acl allow reader read --topic q --group q")
        reader = self.connection(broker, self.ask("user key add reader"))
        for _ in range(6):
            refusal = reader("SendMessage", 403, MessageBody="x")["message"]
            self.assertIn("write to the topic 'q'", refusal)
            self.assertNotIn("cluster", refusal)


if __name__ == "__main__":
    main_in_own_network()
