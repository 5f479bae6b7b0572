"""Backups of groups' settings, delayed messages and dead letters; restores of some topics, and interrupted ones."""
import json
import signal
import time
import unittest

from _cluster import HANG_SECONDS, pause_process, wait_until
from _commands import NOT_DELIVERED, NOT_FOUND, REFUSED, USAGE, CommandTest, hours_ago

LOADING = ("--set retention.ms=-1 --set retention.bytes=-1 --set max.message.bytes=104857600 "
           "--set message.timestamp.after.max.ms=9223372036854775807")


def with_headers(value, **headers):
    return {"value": value, "headers": [{"name": name, "value": text} for name, text in headers.items()]}


def pointer(offset, **more):
    """A dead letter without content and without a topic id, as Kafka writes it."""
    place = {"topic": "jobs", "partition": "0", "offset": str(offset)}
    return {**with_headers(None, **{f"__dlq.errors.{name}": text for name, text in place.items()}), **more}


class BackupTest(CommandTest):
    def setUp(self):
        super().setUp()
        self.saved = self.home / "saved"

    def start(self, *node_ids):
        return self.use(*self.cluster(*node_ids))

    def move(self):
        """Saves the cluster, and goes on with an empty one."""
        self.do(f"backup {self.saved} --records")
        self.start(len(self.brokers) + 1)

    def manifest(self):
        return json.loads((self.saved / "cluster.json").read_text())

    def use_dead_letters(self):
        self.do("topic create jobs")
        self.do("topic create dlq.jobs -c errors.deadletterqueue.group.enable=true")
        self.do("group alter workers --set errors.deadletterqueue.topic.name=dlq.jobs "
                "--set errors.deadletterqueue.copy.record.enable=false --set share.auto.offset.reset=earliest")

    def reject(self, pattern, letters):
        self.do("consume jobs --share workers -e --exec", f"grep -qE '{pattern}' && exit 65; exit 0")
        wait_until("the letters are written", lambda: len(self.records("dlq.jobs")) == letters)


class Queues(BackupTest):
    def test_a_group_that_has_only_settings_keeps_them(self):
        self.start(1)
        self.use_dead_letters()
        self.do("produce jobs", stdin="poison\n")
        self.move()
        self.assertEqual(self.ask(f"restore {self.saved}")["groups"], 1)
        self.reject("poison", 1)

    def test_letters_and_the_position_of_a_redrive_name_the_same_messages(self):
        self.start(1)
        self.use_dead_letters()
        self.do("produce jobs", stdin="old\nold\nold\n")
        self.do("topic trim --force jobs -p 0 --before-offset 3")
        self.begin_transaction("x", "jobs", "bad-1", "good", "bad-2").commit_transaction()
        self.do("produce jobs -z zstd", stdin="good\nbad-3\nbad-4\n" + "good\n" * 5)
        self.reject("bad", 4)
        self.do("dlq drop dlq.jobs -n 2")
        self.do("topic trim --force dlq.jobs -p 0 --before-offset 1")
        self.move()
        self.do(f"restore {self.saved}")
        self.assertEqual(self.ask("dlq redrive dlq.jobs")["messages"], 2)
        self.assertEqual(self.values("jobs --share workers"), ["bad-3", "bad-4"])

    def test_a_letter_of_an_earlier_topic_stays_refused(self):
        self.start(1)
        self.use_dead_letters()
        self.do("produce jobs", stdin="bad\n")
        self.reject("bad", 1)
        self.do("topic delete --force jobs")
        self.do("topic create jobs")
        self.send("jobs", {"value": "payment", "timestamp_ms": int(time.time() - 3600) * 1000})
        self.fails("dlq redrive dlq.jobs", REFUSED, "an earlier topic named 'jobs'")
        self.assertIn("an earlier topic", self.do("dlq show dlq.jobs"))
        self.move()
        self.fails(f"restore {self.saved}", 0, "1 dead letter without content whose original is not restored")
        self.fails("dlq redrive dlq.jobs", REFUSED, "an earlier topic named 'jobs'")
        self.assertEqual(self.values("jobs"), ["payment"])

    def test_letters_without_an_id_in_a_backup_of_format_1(self):
        self.start(1)
        self.do("produce jobs", stdin="trimmed\na\nb\nc\n")
        self.do("topic trim --force jobs -p 0 --before-offset 1")
        self.send("dlq", pointer(1), pointer(0), pointer(2, timestamp_ms=int(time.time() - 3600) * 1000))
        self.move()
        manifest = self.manifest()
        for topic in manifest["topics"]:
            del topic["topic_id"], topic["only_waiting"]
        (self.saved / "cluster.json").write_text(json.dumps({**manifest, "version": 1}))
        self.fails(f"restore {self.saved}", 0, "2 dead letters without content")
        self.fails("dlq redrive dlq", REFUSED, "2 letters stay")
        self.assertEqual(self.values("jobs"), ["a", "b", "c", "a"])

    def test_only_waiting_messages_return_and_keep_their_time(self):
        self.start(1)
        self.do("topic create due")
        self.do("topic create later -c delivery.topic=due")
        self.send("later", with_headers("delivered"),
                  *(with_headers(name, **{"x-opt-delivery-delay": "3600000", "x-opt-delivery-id": name})
                    for name in ("cancelled", "waits")))
        wait_until("one is delivered", lambda: self.values("due") == ["delivered"])
        wait_until("two wait", lambda: self.ask("topic delayed later")["waiting"] == 2)
        self.do("topic delayed later --cancel cancelled")
        before = self.ask("topic delayed later")
        self.move()
        self.fails(f"restore {self.saved} --topic later", USAGE, "add --topic due")
        self.do(f"restore {self.saved}")
        after, = wait_until("it is scheduled", lambda: self.ask("topic delayed later")["messages"])
        self.assertEqual((after["id"], after["due_ms"]), ("waits", before["messages"][0]["due_ms"]))
        self.assertEqual((self.values("later"), self.values("due")), (["waits"], ["delivered"]))
        self.fails(f"topic delayed later --cancel-offset 2 --topic-id={before['topic_id']}", NOT_FOUND, "created again")
        self.do(f"topic delayed later --cancel-offset 2 --topic-id={self.ask('topic delayed later')['topic_id']}")

    def test_a_share_group_gets_the_backlog_of_an_added_partition(self):
        self.start(1)
        self.do("produce jobs", stdin="before\n")
        self.assertEqual(self.values("jobs --share workers --from end"), [])
        self.do("topic alter jobs -p 2")
        self.do("produce jobs -p 1", stdin="added\n")
        self.move()
        self.do(f"restore {self.saved}")
        self.assertEqual(self.values("jobs --share workers --from end"), ["added"])

    def test_a_partition_without_a_leader_is_not_left_out(self):
        brokers = self.start(1, 2, 3)
        self.do("topic create jobs -p 3 -r 1")
        self.assertEqual(self.values("jobs --share workers"), [])
        wait_until("the group has begun everywhere", lambda: self.offsets("workers") == [0, 0, 0])
        brokers[2].kill()
        self.use(brokers[0])
        backup = self.spawn(f"backup {self.saved} --no-records")
        wait_until("a partition has no leader",
                   lambda: any(one["leader"] < 0 for one in self.describe(brokers[:1], "jobs")))
        brokers[2].start()
        _, err = backup.communicate(timeout=HANG_SECONDS)
        self.assertEqual(backup.returncode, 0, err)
        self.assertEqual([len(group["offsets"]) for group in self.manifest()["groups"]], [3])

    def test_messages_on_their_way_to_another_topic_are_saved(self):
        brokers = self.start(1, 2, 3)
        for topic in "due", "dlq.jobs":
            self.do(f"topic create {topic} -p 3 -r 1 -c errors.deadletterqueue.group.enable=true")
        self.do("topic create jobs -p 3 -r 3")
        self.do("topic create later -p 3 -r 3 -c delivery.topic=due")
        self.do("group alter workers --set errors.deadletterqueue.topic.name=dlq.jobs")
        self.assertEqual(self.values("jobs --share workers"), [])
        due, letters = (next(one["partition"] for one in self.describe(brokers, topic) if one["replicas"] == [3])
                        for topic in ("due", "dlq.jobs"))
        brokers[2].kill()
        self.use(*brokers[:2])
        self.do(f"produce later -p {due}", stdin="due\n")
        self.do(f"produce jobs -p {letters}", stdin="poison\n")
        self.do("consume jobs --share workers -n 1 --exec", "exit 65")
        wait_until("the letter is on its way", lambda: sum(self.offsets("workers")) == 1)
        wait_until("the due message is on its way",
                   lambda: not any(self.ask("topic delayed later")[count] for count in ("waiting", "unread")))
        self.do(f"backup {self.saved} --records -t jobs -t later")
        self.assertEqual([topic["records"] for topic in self.manifest()["topics"]], [1, 1])
        self.assertEqual([one["offset"] for one in self.manifest()["groups"][0]["offsets"]], [0, 0, 0])


class Restores(BackupTest):
    def test_one_topic_returns_beside_the_others(self):
        self.start(1)
        for topic in "a", "b":
            self.do(f"produce {topic}", stdin="1\n2\n")
            self.do(f"consume {topic} --at-most-once --share workers -n 1")
        self.do("group alter workers --set share.delivery.count.limit=3")
        self.do(f"backup {self.saved} --records")
        self.do("group alter workers --set share.delivery.count.limit=4")
        self.assertEqual(self.values("b --share workers"), ["2"])
        self.do("topic delete --force a")
        self.fails(f"restore {self.saved}", REFUSED, "'b' exists already")
        self.fails(f"restore {self.saved} -t c", NOT_FOUND, "has no topic 'c'")
        self.do(f"restore {self.saved} -t a")
        self.assertEqual([self.values(f"{topic} --share workers") for topic in "ab"], [["2"], []])
        self.do(f"backup {self.home}/again")
        group, = json.loads((self.home / "again/cluster.json").read_text())["groups"]
        self.assertEqual(group["settings"]["share.delivery.count.limit"], "4")

    def test_keys_stay_in_their_partitions(self):
        self.start(1)
        self.do("topic create new -p 7")
        self.do("topic create old -p 7 -c key.partitioner=per-writer")
        for is_restored in False, True:
            if is_restored:
                self.move()
                self.do(f"restore {self.saved}")
            for topic in "new", "old":
                self.do(f"produce {topic} -K :", stdin="".join(f"{key}:v\n" for key in range(20)))
        for topic in "new", "old":
            self.assertEqual(len({(one["key"], one["partition"]) for one in self.records(topic)}), 20)

    def test_an_interrupted_restore_says_so_and_is_continued(self):
        self.start(1)
        self.do("topic create big -p 2 -c cleanup.policy=compact")
        self.do("produce big -K :", stdin="".join(f"{i}:{i}\n" for i in range(50_000)))
        values = sorted(self.values("big"))
        self.move()
        restore = self.spawn(f"restore {self.saved}")

        def has_begun():
            """The restore runs only for moments, so that it cannot end before the signal."""
            pause_process(restore)
            exists = self.attempt("topic describe big")[0] == 0
            if exists:
                restore.terminate()
            restore.send_signal(signal.SIGCONT)
            return exists
        wait_until("the topic exists", has_begun, HANG_SECONDS, every=0.02)
        _, err = restore.communicate(timeout=HANG_SECONDS)
        self.assertEqual(restore.returncode, NOT_DELIVERED, err)
        self.assertIn("interrupted; the restore is incomplete", err)
        self.fails(f"restore {self.saved}", 0, "an interrupted restore is continued")
        self.assertEqual((sorted(self.values("big")), self.settings("big")), (values, {"cleanup.policy": "compact"}))

    def test_a_refused_message_leaves_no_gap(self):
        self.start(1)
        self.do("topic create t -p 1")
        values = [letter * 600_000 for letter in "abc"]  # each makes a batch
        self.send("t", {"value": values[0]}, {"value": values[1], "timestamp_ms": hours_ago(2)}, {"value": values[2]})
        self.move()
        self.do(f"topic create t -p 1 {LOADING} --set message.timestamp.before.max.ms=3600000")
        self.fails(f"restore {self.saved}", NOT_DELIVERED, "INVALID_TIMESTAMP")
        self.assertEqual([value[0] for value in self.values("t")], ["a"])
        self.do("topic alter t --set message.timestamp.before.max.ms=86400000")
        self.do(f"restore {self.saved}")
        self.assertTrue(self.values("t") == values)

    def test_a_restore_continues_only_what_the_backup_has(self):
        self.start(1)
        for topic in "a", "b":
            self.do(f"topic create {topic} -c retention.ms=30d")
            self.do(f"produce {topic}", stdin="1\n2\n3\n")
        saved = self.records("b")
        self.move()
        self.do(f"topic create b {LOADING}")
        self.send("b", saved[1])
        self.fails(f"restore {self.saved}", REFUSED, "differs from this backup")
        self.do("topic delete --force b")
        self.do(f"topic create b {LOADING}")
        self.send("b", *saved[:2])
        self.do(f"restore {self.saved}")
        self.assertEqual(self.records("b"), saved)
        # As if an older version, which sets no mark, had ended between the settings of the two topics.
        self.do("topic delete --force b")
        self.do(f"topic create b {LOADING}")
        self.send("b", *saved)
        self.do(f"restore {self.saved}")
        self.assertEqual((self.records("b"), self.settings("b")), (saved, self.settings("a")))
        self.assertEqual(self.values("a"), ["1", "2", "3"])


if __name__ == "__main__":
    unittest.main()
