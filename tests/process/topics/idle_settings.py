"""No command takes a setting that will have no effect without saying so. The page of topic settings is current."""
import unittest
from pathlib import Path

from _commands import CommandTest
from _http import Http

# A setting, the others beside which it has no effect, and those beside which it has one.
OF_TOPICS = (
    ("min.compaction.lag.ms=5", "", "cleanup.policy=compact"),
    ("retention.ms=5", "cleanup.policy=compact", ""),
    ("retention.bytes=5", "cleanup.policy=compact", "cleanup.policy=compact,delete"),
    ("retention.ms=5", "queue.enable=true", "queue.enable=true retention.unfinished=false"),
    ("retention.bytes=5", "queue.enable=true", "queue.enable=true retention.unfinished=false"),
    ("retention.finished.ms=9", "retention.ms=5", ""),
    ("message.timestamp.before.max.ms=5", "message.timestamp.type=LogAppendTime", ""),
    ("record.ttl.enable=false", "queue.enable=true", ""),
    ("queue.backoff.max.ms=5000", "queue.enable=true queue.backoff.ms=0", "queue.enable=true"),
    ("sqs.delay.seconds=5", "", "queue.enable=true"),
    ("queue.partitioners=murmur2", "queue.enable=true", "queue.enable=true queue.ordered=true"),
    ("queue.partitioners=crc32", "queue.enable=true", ""),  # an ordered subscription obeys it
    ("compression.zstd.level=5", "compression.type=gzip", "compression.type=zstd"),
    ("segment.jitter.ms=5", "", None),
    ("segment.bytes=1000", "", None),
    ("max.message.bytes=2147483647", "", None),
)
OF_GROUPS = (
    ("share.release.backoff.ms=30000", "", "share.release.backoff.mode=fixed"),
    ("share.release.backoff.max.ms=30000", "", "share.release.backoff.mode=exponential"),
    ("share.release.backoff.mode=fixed", "share.release.backoff.ms=0", ""),
    ("errors.deadletterqueue.copy.record.enable=true", "", "errors.deadletterqueue.topic.name=dlq.g"),
    ("share.assignment.interval.ms=5", "", None),
)


class IdleSettings(CommandTest):
    def warns(self, line, setting, others=""):
        code, _, err = self.attempt(line, *(f"--set={one}" for one in (setting, *others.split())))
        self.assertEqual(code, 0, err)
        return f"{setting} has no effect" in err

    def test_of_topics_and_queues(self):
        self.use(self.one_broker())
        for number, (setting, idle, active) in enumerate(OF_TOPICS):
            with self.subTest(setting=setting):
                self.assertTrue(self.warns(f"topic create idle{number}", setting, idle))
                self.assertTrue(self.warns(f"topic alter idle{number}", setting))
                if active is not None:
                    self.assertFalse(self.warns(f"topic create active{number}", setting, active))
        self.assertTrue(self.warns("topic alter active1 --dry-run", "retention.ms=5", "cleanup.policy=compact"))
        self.assertTrue(self.warns("queue create q", "flush.ms=5"))
        self.assertTrue(self.warns("queue alter q", "delete.retention.ms=5"))
        self.assertEqual(self.attempt("queue alter q --tries 3 --keep 1d")[2], "")

    def test_a_new_topic_says_what_its_retention_deletes(self):
        self.use(self.one_broker())
        for number, (settings, deleted) in enumerate((
                ("", "messages"), ("-c queue.enable=true", "unfinished jobs stay, and finished jobs"),
                ("-c queue.enable=true -c retention.unfinished=false", "messages"),
                ("-c retention.unfinished=true", "messages that a share group still needs stay, and the others"))):
            self.assertIn(f"\n{deleted} are deleted after 1s",
                          self.do(f"topic create t{number} -c retention.ms=1000 {settings}"))

    def test_the_end_of_fifo_is_told(self):
        self.use(self.one_broker())
        self.do("queue create f.fifo")
        for line in ("queue alter f.fifo --unordered", "topic alter f.fifo --set queue.ordered=false",
                     "topic alter f.fifo --unset queue.ordered"):
            self.assertEqual(self.attempt("queue alter f.fifo --ordered")[2], "")
            self.assertIn("no FIFO queue", self.attempt(line)[2])
            self.assertEqual(self.attempt(line)[2], "")
        self.do("queue alter f.fifo --ordered")
        answer = Http(self.brokers[0]).must("PATCH", "/api/queues/f.fifo", {"ordered": False})
        self.assertIn("no FIFO queue", answer["warning"])

    def test_of_groups(self):
        self.use(self.one_broker("--group.initial.rebalance.delay.ms", "0", "--offsets.topic.num.partitions", "1"))
        self.do("topic create dlq.g -c errors.deadletterqueue.group.enable=true")
        for number, (setting, idle, active) in enumerate(OF_GROUPS):
            with self.subTest(setting=setting):
                self.assertTrue(self.warns(f"group alter idle{number}", setting, idle))
                if active is not None:
                    self.assertFalse(self.warns(f"group alter active{number}", setting, active))
                    self.assertFalse(self.warns(f"group alter active{number}", setting))
        self.do("produce t", stdin="a\n")
        self.values("t --group readers")
        self.assertTrue(self.warns("group alter readers", "share.delivery.count.limit=3"))

    def test_the_page_of_topic_settings_is_current(self):
        page = (Path(__file__).resolve().parents[3] / "docs/reference/topic-settings.md").read_text()
        self.assertTrue(page.endswith(self.kontiki("topic", "settings", "--markdown")), "run `make settings-page`")
        self.assertEqual(page.count("\n| `"), len(self.ask("topic settings")))


if __name__ == "__main__":
    unittest.main()
