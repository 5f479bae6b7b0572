"""compression.type and the broker's defaults for topics are obeyed. `mirror check` names the settings that are not."""
import json
import socket
import struct
import time
import unittest

from confluent_kafka import Producer
from kafka.record.default_records import DefaultRecordBatchBuilder

from _cluster import HANG_SECONDS
from _commands import REFUSED
from _edits import BROKER, DELETE, SET, TOPIC, Tool, text
from _http import Http
from _mirrors import MirrorTest

CODECS = ("uncompressed", "gzip", "snappy", "lz4", "zstd")
APPEND = 2
LINES = [json.dumps({"user": number, "agent": "a browser with a long name " * 4}) for number in range(2000)]


def about_partition_0(broker, key, version, head, topic, rest):
    """Returns the answer behind the partition's number."""
    request = struct.pack(">hhi", key, version, 1) + text("test") + head
    request += struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, 0) + rest
    host, port = broker.kafka.rsplit(":", 1)
    with socket.create_connection((host, int(port)), HANG_SECONDS) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        answer = stream.read(struct.unpack(">i", stream.read(4))[0])
    return answer[answer.index(text(topic)) + len(text(topic)) + 8:]


def stored_codecs(broker, topic, offset=0):
    """Of the batches with messages, in their order, each run of them once."""
    answer = about_partition_0(broker, 1, 4, struct.pack(">iiiib", -1, 0, 0, 50 << 20, 0), topic,
                               struct.pack(">qi", offset, 50 << 20))
    error, _, _, aborted = struct.unpack_from(">hqqi", answer)
    batches, found = answer[26 + 16 * max(aborted, 0):], []
    while batches and not error:
        size, attributes = struct.unpack_from(">8xi9xh", batches)
        if not attributes & 32 and found[-1:] != [CODECS[attributes & 7]]:
            found.append(CODECS[attributes & 7])
        batches = batches[12 + size:]
    return found


class ObeyedSettings(MirrorTest):
    def start(self, *options):
        self.broker, = self.start_target(options=("--offsets.topic.num.partitions", "1", *options))

    def feed(self, topic, *words):
        self.kcat(self.broker.kafka, "-P", "-t", topic, *words, stdin="\n".join(LINES).encode())

    def read(self, topic):
        return self.kcat(self.broker.kafka, "-C", "-t", topic, "-e", "-X", "check.crcs=true").decode().splitlines()

    def await_codecs(self, topic, *codecs):
        self.eventually(f"{topic} has {codecs}", lambda: stored_codecs(self.broker, topic) == list(codecs))

    def test_a_topic_stores_each_producers_codec_as_its_own(self):
        self.start()
        for codec in CODECS:
            self.assertNotIn("no effect", self.attempt(f"topic create {codec} -c compression.type={codec}")[2])
            for of_producer in "none", "gzip", "zstd":
                self.feed(codec, "-z", of_producer)
            self.await_codecs(codec, codec)
            self.assertEqual(self.read(codec), LINES * 3)
        sizes = {one["topic"]: one["bytes"] for one in self.ask("topic list --sizes")}
        self.assertLess(sizes["zstd"], sizes["uncompressed"] / 10)

    def test_a_retry_is_stored_once_also_after_a_kill(self):
        self.start()
        self.do("topic create retried -c compression.type=zstd")
        builder = DefaultRecordBatchBuilder(2, 0, False, 7, 0, 0, 1 << 20)
        for number, line in enumerate(LINES):
            builder.append(number, None, None, line.encode(), [])
        batch = bytes(builder.build())

        def send():
            answer = about_partition_0(self.broker, 0, 3, text(None) + struct.pack(">hi", -1, 60_000), "retried",
                                       struct.pack(">i", len(batch)) + batch)
            return struct.unpack_from(">hq", answer)
        self.assertEqual([send(), send()], [(0, 0)] * 2)
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        self.await_codecs("retried", "zstd")
        self.assertEqual(send(), (0, 0))
        self.assertEqual(self.read("retried"), LINES)

    def test_an_aborted_transaction_stays_hidden(self):
        self.start()
        self.do("topic create paid -c compression.type=lz4")
        producer = Producer({"bootstrap.servers": self.broker.kafka, "transactional.id": "pays", "log_level": 0})
        producer.init_transactions(HANG_SECONDS)
        for value, end in ("aborted", producer.abort_transaction), ("committed", producer.commit_transaction):
            producer.begin_transaction()
            producer.produce("paid", value)
            producer.flush(HANG_SECONDS)
            end(HANG_SECONDS)
        self.eventually("only the committed message is read", lambda: self.read("paid") == ["committed"])
        self.await_codecs("paid", "lz4")

    def test_queues_and_delays_work_under_the_brokers_defaults(self):
        self.start("--compression.type", "zstd", "--log.cleanup.policy", "compact")
        self.do("queue create jobs --unique-for 1h --results 1h")
        for name, value in ("a", "good"), ("a", "repeat"), ("b", "bad"):
            self.do(f"produce jobs --id {name} --delay 10ms", stdin=value)
        http, jobs = Http(self.broker), []

        def has_both():
            jobs.extend(http.post("/queues/jobs/jobs/take?max=10&wait=1s")["messages"])
            return len(jobs) == 2
        self.eventually("both jobs are taken", has_both)
        receipts = {job["value"]: job["receipt"] for job in jobs}
        http.post("/queues/jobs/jobs/accept", {"receipts": [{"receipt": receipts["good"], "result": "fine"}]})
        http.post("/queues/jobs/jobs/reject", {"receipts": [receipts["bad"]], "reason": "no"})
        for topic in "jobs", "dlq.jobs", "results.jobs":
            self.await_codecs(topic, "zstd")
            self.assertEqual(Tool(self.broker).describe(TOPIC, topic)[0]["cleanup.policy"], "delete")
        self.eventually("the result is found", lambda: "fine" in json.dumps(http.get("/api/queues/jobs/job?id=a")))
        self.do("dlq redrive dlq.jobs")
        self.assertEqual([job["value"] for job in http.post("/queues/jobs/jobs/take?wait=30s")["messages"]], ["bad"])

        self.do("topic create plain -c compression.type=gzip")
        self.do("topic create later -c delivery.topic=plain")
        self.assertIn("needs a key", self.attempt("produce later --delay 10ms", stdin="v")[2])
        self.do("produce later --delay 10ms --key-delimiter :", stdin="k:v")
        self.await_codecs("plain", "gzip")
        self.fails("topic alter plain --set errors.deadletterqueue.group.enable=true", REFUSED, "Set cleanup.policy")

    def test_stored_defaults_reach_a_topic_that_exists(self):
        self.start()
        tool = Tool(self.broker)
        self.do("topic create old")
        self.do("produce old", stdin="first")
        defaults = {"compression.type": "lz4", "log.roll.ms": "3600000", "log.cleanup.policy": "delete,compact",
                    "log.message.timestamp.type": "LogAppendTime", "min.insync.replicas": "2"}
        self.assertIsNone(tool.replace(BROKER, "", defaults))
        self.assertLessEqual({"compression.type": "lz4", "segment.ms": "3600000", "cleanup.policy": "compact,delete",
                              "message.timestamp.type": "LogAppendTime", "min.insync.replicas": "2"}.items(),
                             tool.describe(TOPIC, "old")[0].items())
        self.assertIn("needs a key", self.attempt("produce old", stdin="second")[2])
        before_ms = time.time() * 1000
        self.send("old", {"key": "k", "value": "third", "timestamp_ms": 1000})
        stamp = self.kcat(self.broker.kafka, "-C", "-t", "old", "-o", "1", "-e", "-f", "%T")
        self.assertGreater(int(stamp), before_ms - 60_000)
        self.await_codecs("old", "uncompressed", "lz4")

        self.assertIsNone(tool.change(BROKER, "", [("log.cleanup.policy", DELETE, None)]))
        self.do("produce old", stdin="fourth")
        self.assertIsNone(tool.change(BROKER, "", [("log.cleanup.policy", APPEND, "compact")]))
        self.assertEqual(tool.describe(BROKER, "")[0]["log.cleanup.policy"], "delete,compact")
        self.assertIn("majority", tool.change(BROKER, "", [("min.insync.replicas", SET, "3")]))
        self.assertIsNone(tool.replace(BROKER, "", {}))
        self.assertEqual(tool.describe(BROKER, "")[0], {})

    def test_the_file_takes_kafkas_spellings(self):
        config = self.home / "kontiki.yaml"
        config.write_text("log.roll.hours: 2\nlog.cleanup.policy: [delete, compact]\nmin.insync.replicas: 2\n"
                          "log.message.timestamp.type: LogAppendTime\n")
        self.start("--config", str(config))
        self.assertLessEqual({"log.roll.ms": "7200000", "log.cleanup.policy": "compact,delete",
                              "min.insync.replicas": "2", "log.message.timestamp.type": "LogAppendTime"}.items(),
                             Tool(self.broker).describe(BROKER, "1")[0].items())
        wrong = {"log.cleanup.policy": "archive", "compression.type": "none", "min.insync.replicas": "3"}
        for name, value in wrong.items():
            code, _, error = self.try_kontiki("server", "--check", f"--{name}", value)
            self.assertNotEqual(code, 0, name)
            self.assertIn(f"{name} must be", error)

    def test_a_restore_compresses_the_messages_that_it_loads(self):
        self.start()
        self.do("topic create saved -c compression.type=zstd")
        self.feed("saved")
        self.do(f"backup {self.home / 'backup'} --records")
        self.do("topic delete saved --yes")
        self.do(f"restore {self.home / 'backup'}")
        self.assertEqual(stored_codecs(self.broker, "saved", self.ranges("saved")[0][0])[0], "zstd")
        self.assertEqual(self.settings("saved"), {"compression.type": "zstd"})

    def test_a_copy_has_the_sources_codec_and_the_check_names_what_is_ignored(self):
        self.start_source()
        self.start("--compression.type", "gzip", "--log.roll.ms", "1h")
        with self.source():
            self.do("topic create clicks -c compression.type=zstd -c segment.jitter.ms=5000")
            self.do("topic create plain")
            self.do("produce plain", stdin="old")
            self.do("group alter readers --set share.assignment.interval.ms=5")
        self.create_mirror()
        self.await_copy("clicks")
        self.await_copy("plain")
        said = self.do("mirror check old")
        self.assertIn("In the copy 'clicks', segment.jitter.ms=5000 has no effect", said)
        self.assertIn("In the group 'readers', share.assignment.interval.ms=5 has no effect", said)
        self.assertEqual(said.count("has no effect"), 2)
        self.do("mirror promote old")
        for topic, codec in ("clicks", "zstd"), ("plain", "uncompressed"):
            self.feed(topic)
            self.await_codecs(topic, codec)
        self.assertEqual(Tool(self.broker).describe(TOPIC, "plain")[0]["segment.ms"], "604800000")


if __name__ == "__main__":
    unittest.main()
