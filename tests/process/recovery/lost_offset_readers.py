"""Each reader at a lost offset gets an error that says how to go on."""
import json
import re
import unittest
import urllib.request

from confluent_kafka import Consumer, KafkaError, TopicPartition

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _wal import empty_wal

GO_ON = "at offset 2: no broker has a sound copy. Go on from offset 4."


class LostOffsetReaders(ProcessTest):
    def lose(self, offsets, size):
        """A clean stop moves large messages to a segment, and leaves small ones in the write-ahead log."""
        self.broker = self.one_broker("--shards", "1", "--offsets.topic.num.partitions", "1", "--scrub-every", "1s",
                                      "--group.initial.rebalance.delay.ms", "0")
        self.create_topic([self.broker], "t")
        self.kcat(self.broker, "-P", "-t", "t", "-X", "batch.num.messages=1",
                  stdin=b"".join(b"<message %d>%s\n" % (number, b"x" * size) for number in range(6)))
        self.broker.stop()
        if size > 0:
            empty_wal(self, self.broker)
        for path in self.broker.files():
            if path.suffix == ".seg" or size == 0:
                path.write_bytes(re.sub(b"<(message [%s])" % offsets, rb"=\1", path.read_bytes()))
        self.broker.start()
        wait_until("health names the loss", lambda: "lost_offsets" in self.command("cluster", "health", "--json")[1])

    def command(self, *words):
        return self.try_kontiki(*words, "-b", self.broker.kafka)

    def consume(self, *words):
        code, out, err = self.command("consume", "t", "-e", "-f", "%o ", *words)
        return code != 0, out.split(), err

    def post(self, path, body):
        request = urllib.request.Request(f"http://{self.broker.http}{path}", json.dumps(body).encode(),
                                         {"Content-Type": "application/vnd.kafka.v2+json"})
        urllib.request.urlopen(request, timeout=HANG_SECONDS).close()

    def test_every_reader_is_told_where_to_go_on(self):
        self.lose(b"23", 60_000)
        for words in (), ("--group", "g"):
            has_failed, offsets, err = self.consume(*words)
            self.assertEqual((has_failed, offsets), (True, ["0", "1"]))
            self.assertIn(GO_ON, err)
        reset = re.search("`kontiki (group reset[^`]+)`", err)[1].replace("GROUP", "g")
        self.assertEqual(self.command(*reset.split())[0], 0)
        for words in ("--from", "4"), ("--group", "g"):
            self.assertEqual(self.consume(*words)[:2], (False, ["4", "5"]))

        consumer = Consumer({"bootstrap.servers": self.broker.kafka, "group.id": "library", "log_level": 0})
        consumer.assign([TopicPartition("t", 0, 2)])
        self.assertEqual(consumer.poll(HANG_SECONDS).error().code(), KafkaError.INVALID_MSG)
        consumer.close()

        instance = "/consumers/web/instances/one"
        self.post("/consumers/web", {"name": "one"})
        self.post(f"{instance}/assignments", {"partitions": [{"topic": "t", "partition": 0}]})
        self.post(f"{instance}/positions", {"offsets": [{"topic": "t", "partition": 0, "offset": 2}]})
        for path in f"{instance}/records", "/topics/t/messages?from=2", "/api/topics/t/messages":
            status, body = self.broker.get(path)
            self.assertEqual(status, 500, body)
            self.assertIn(GO_ON, body)
        self.assertIn(GO_ON, self.broker.get("/topics/t/messages?from=0&follow=true")[1].splitlines()[-1])

    def test_a_partition_that_is_out_of_service_ends_the_command(self):
        self.lose(b"2", 0)  # two messages may lie in two flushes; see damaged_flushes.py
        code, _, err = self.command("consume", "t")
        self.assertNotEqual(code, 0)
        self.assertIn("`kontiki recover --data", err)


if __name__ == "__main__":
    unittest.main()
