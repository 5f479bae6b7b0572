"""Damage on several brokers: health names the command that works, and the survivors fill each other's holes."""
import json
import re
import shutil
import unittest

from confluent_kafka import Producer

from _cluster import HANG_SECONDS, ProcessTest, wait_until

OPTIONS = ("--shards", "1", "--offsets.topic.num.partitions", "1", "--scrub-every", "3s")
SLOW_SECONDS = 90


def value(number, size=10):
    return b"<%03d>" % number + b"x" * size


class RecoverTogether(ProcessTest):
    def filled_cluster(self, count, size=10, **configs):
        brokers = self.cluster(1, 2, 3, options=OPTIONS)
        self.create_topic(brokers, "t", replication_factor=3, **configs)
        self.wait_in_step(brokers, "t", 3)
        producer = Producer({"bootstrap.servers": self.addresses(brokers), "enable.idempotence": True, "log_level": 0})
        for number in range(count):
            producer.produce("t", value(number, size), partition=0)
            self.assertEqual(producer.flush(HANG_SECONDS), 0)
        self.kontiki("cluster", "health", "--wait", "-b", self.addresses(brokers))
        return brokers

    def flip(self, broker, text):
        paths = [path for path in broker.files() if text in path.read_bytes()]
        self.assertTrue(paths, text)
        for path in paths:
            path.write_bytes(path.read_bytes().replace(text, b"=" + text[1:]))

    @staticmethod
    def stop(brokers):
        for broker in brokers:
            broker.stop()

    @staticmethod
    def start(brokers):
        for broker in brokers:
            broker.start()

    def health_with(self, brokers, *texts):
        def says_so():
            out = self.try_kontiki("cluster", "health", "-b", self.addresses(brokers))[1]
            return all(text in out for text in texts) and out
        return wait_until(f"health says {texts}", says_so, SLOW_SECONDS)

    def follow_advice(self, brokers, health):
        command = re.search("`kontiki (recover --data DIR1[^`]+)`", health)[1]
        folders = {f"DIR{broker.node_id}": str(broker.data) for broker in brokers}
        return self.kontiki(*(folders.get(word, word) for word in command.split()), "--yes")

    def numbers(self, brokers, count):
        self.start(brokers)
        self.kontiki("cluster", "health", "--wait", "-b", self.addresses(brokers))
        out = self.kcat(brokers[0], "-C", "-t", "t", "-c", str(count), "-X", "check.crcs=true")
        return [int(line[1:4]) for line in out.split()]

    def test_three_damaged_write_ahead_logs_lose_no_message(self):
        brokers = self.filled_cluster(40)
        self.stop(brokers)
        for broker in brokers:
            self.flip(broker, value(10 * broker.node_id))
        self.start(brokers)
        health = self.health_with(brokers, "Copies on brokers 1, 2, 3 are damaged", "the copy on broker 2 is damaged")
        self.assertNotIn("Start the stopped", health)
        self.stop(brokers)
        report = f"{self.folder}/3.report"
        self.kontiki("recover", "--data", str(brokers[2].data), "--write-report", report)
        plan = self.try_kontiki("recover", "--data", str(brokers[0].data), "--data", str(brokers[1].data),
                                "--report", report, "--json")[1]
        self.assertTrue(json.loads(plan)["folders_may_save_more"])
        self.assertNotRegex(self.follow_advice(brokers, health), r"\d (is|are) lost")
        self.assertEqual(self.numbers(brokers, 40), list(range(40)))

    def test_only_the_offset_without_any_sound_copy_is_lost(self):
        brokers = self.filled_cluster(300, 15_000, segment_bytes=1 << 20)
        self.stop(brokers)
        for broker in brokers:
            self.assertTrue(any(path.suffix == ".seg" and value(9) in path.read_bytes() for path in broker.files()))
            self.flip(broker, value(2))
        self.start(brokers)
        health = self.health_with(brokers, "--data DIR1 --data DIR2 --data DIR3")
        self.assertNotIn("stop this broker", health)
        self.assertFalse("has no leader" in health and "are served" in health, health)
        self.stop(brokers)
        for broker in brokers:
            self.flip(broker, value(3 + 2 * broker.node_id))
        # The write-ahead logs may still have had the message. With a majority of them damaged, the end is unknown.
        is_end_unknown = sum((broker.data / "shard-0.damaged").exists() for broker in brokers) >= 2
        losses = re.findall(r"offsets? \d[^;.]* lost", self.follow_advice(brokers, health))
        self.assertEqual(losses, ["offset 2 is lost"] + ["offset 300 on may be lost"] * is_end_unknown)
        self.assertEqual(self.numbers(brokers, 299), [number for number in range(300) if number != 2])

    def test_damaged_metadata_keeps_every_topic(self):
        brokers = self.filled_cluster(1)
        names = [f"topic-{number}" for number in range(9)]
        for name in names:
            self.create_topic(brokers, name, replication_factor=3)
            self.wait_in_step(brokers, name, 3)
        self.stop(brokers)
        for broker in brokers:
            self.flip(broker, names[2 * broker.node_id].encode())
        folders = [word for one in brokers for word in ("--data", str(one.data))]
        plan = self.kontiki("recover", *folders, "--yes", "--json")
        self.assertEqual(json.loads(plan)["unknown_logs"], [])
        self.assertEqual(self.numbers(brokers, 1), [0])
        listed = self.kontiki("topic", "list", "-b", self.addresses(brokers))
        self.assertEqual(re.findall(r"topic-\d", listed), names)

    def test_an_abandoned_broker_needs_an_empty_folder(self):
        brokers = survivor, *others = self.filled_cluster(1)
        self.health_with(brokers, "healthy", "feature level 13")
        self.stop(brokers)
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        survivor.start()
        health = self.health_with([survivor], "broker 2 was abandoned", "broker 3 was abandoned", "empty folder")
        self.assertNotIn("Start it again", health)
        for broker in others:
            shutil.rmtree(broker.data)
        self.assertEqual(self.numbers(others, 1), [0])
        others[0].stop()
        self.assertNotIn("abandoned", self.health_with([survivor], "broker 2 is down"))


if __name__ == "__main__":
    unittest.main()
