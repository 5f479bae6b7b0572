"""The gateway's producers lose no message when their topic is deleted and created again."""
import time
import unittest

from _commands import CommandTest
from _http import Http

TOPIC_CACHE_SECONDS = 1


class TopicMadeAnew(CommandTest):
    def test_every_acknowledged_message_is_in_the_new_topic(self):
        broker, = self.use(self.one_broker())
        http = Http(broker)
        self.do("topic create t -p 2")
        sent = []

        def send(partition):
            sent.append(str(len(sent)))
            http.produce("t", sent[-1:], partition=partition)
        send(0)
        self.do("topic delete t")
        self.do("topic create t -p 2")
        until = time.monotonic() + 1.5 * TOPIC_CACHE_SECONDS
        while time.monotonic() < until:
            send(1)
        self.assertEqual(self.values("t --from beginning"), sent[1:])


if __name__ == "__main__":
    unittest.main()
