"""A loss hides no sound message, and leaves no reader waiting."""
import json
import shutil
import unittest
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, OFFSET_END, Consumer, KafkaError, TopicPartition

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _http import Http
from _wal import empty_wal

OPTIONS = ("--shards", "1", "--offsets.topic.num.partitions", "1", "--scrub-every", "1s")


class PastALoss(ProcessTest):
    def fill(self, size, count=1):
        self.all = self.cluster(1, 2, 3, options=OPTIONS) if count == 3 else [self.one_broker(*OPTIONS)]
        self.create_topic(self.all, "t", replication_factor=count)
        for number in range(6):
            self.kcat(self.all[0], "-P", "-t", "t", stdin=b"<message %d>%s\n" % (number, b"x" * size))
        self.command("cluster", "health", "--wait")
        for broker in self.all:
            broker.stop()
        return self.all[0]

    def start_with_damage(self, suffix, damaged):
        for path in (path for broker in damaged for path in broker.files() if path.suffix == suffix):
            path.write_bytes(path.read_bytes().replace(b"<message 2", b"=message 2"))
        for broker in self.all:
            broker.start()

    def command(self, *words):
        return self.try_kontiki(*words, "-b", self.addresses(self.all))

    def test_backups_and_dead_letters_name_the_loss_and_go_on(self):
        broker = self.fill(60_000)
        empty_wal(self, broker)
        self.start_with_damage(".seg", self.all)
        wait_until("health names the loss", lambda: "lost_offsets" in self.command("cluster", "health", "--json")[1])
        for words, result in ((("backup", f"{self.folder}/saved", "--records", "-t", "t"), "5 messages"),
                              (("dlq", "list", "t"), "left out 5 messages"), (("dlq", "show", "t"), "offset 5,")):
            code, out, err = self.command(*words)
            self.assertEqual(code, 6 if words[0] == "backup" else 0, err)
            self.assertRegex(out + err, result)
            self.assertIn("skipped offset 2 of partition 0 in topic 't'", err)
        self.assertEqual(json.loads(broker.get("/api/topics/t/dead-letters")[1])["lost_offsets"], 1)

    def check_readers_get_errors(self):
        broker = self.all[-1]
        for start in 1, OFFSET_BEGINNING, OFFSET_END:
            consumer = Consumer({"bootstrap.servers": broker.kafka, "group.id": "library", "log_level": 0})
            consumer.assign([TopicPartition("t", 0, start)])
            wanted = KafkaError.UNKNOWN if start == OFFSET_END else KafkaError.INVALID_MSG
            self.assertEqual(consumer.poll(HANG_SECONDS).error().code(), wanted, start)
            consumer.close()
        http, instance = Http(broker), "/consumers/web/instances/one"
        http.post("/consumers/web", {"name": "one"})
        http.post(f"{instance}/assignments", {"partitions": [{"topic": "t", "partition": 0}]})
        http.post(f"{instance}/positions", {"offsets": [{"topic": "t", "partition": 0, "offset": 0}]})
        for path in f"{instance}/records?timeout=10", "/topics/t/messages?from=0":
            status, body = broker.get(path)
            self.assertEqual(status, 500, body)
            self.assertIn("kontiki recover", body)
        self.assertEqual(http.get("/topics/t/partitions/0")["leader"], -1)
        self.assertIn("has no leader", self.command("cluster", "health")[1])

    def test_readers_of_an_only_copy_without_a_vote_get_errors(self):
        self.fill(0)
        self.start_with_damage(".wal", self.all)
        self.check_readers_get_errors()

    def test_readers_of_a_damaged_majority_get_errors(self):
        self.fill(0, 3)
        self.start_with_damage(".wal", self.all[:2])
        self.check_readers_get_errors()

    def test_health_does_not_blame_the_network_for_a_doubt(self):
        broker = self.fill(0, 3)
        self.all.pop()
        (Path(broker.data) / "shard-0/store").unlink()
        self.start_with_damage("", [])
        wait_until("health names the damage", lambda: "damaged" in "".join(self.command("cluster", "health")[1:]))
        self.assertNotIn("network", "".join(self.command("cluster", "health")[1:]))

    def test_segments_come_back_without_any_metadata(self):
        broker = self.fill(60_000)
        data = Path(broker.data)
        shutil.rmtree(data / "shard-0/wal")
        shutil.rmtree(data / "shard-0/groups/0", ignore_errors=True)
        (data / "cluster").unlink()
        plan = self.kontiki("recover", "--data", str(data), "--yes")
        self.assertIn("come back as topic recovered-1\n", plan)
        self.assertIn("access rules", plan)
        broker.start()
        self.assertEqual(self.command("cluster", "health", "--wait")[0], 0)
        self.assertEqual(self.command("consume", "recovered-1", "-e", "-f", "%o")[1], "012345")


if __name__ == "__main__":
    unittest.main()
