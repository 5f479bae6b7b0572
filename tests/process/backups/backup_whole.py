"""A backup has the keys, messages and schemas that change under it, or it says what it lacks."""
import itertools
import json
import signal
import unittest
from typing import Any

from _cluster import HANG_SECONDS, pause_process, wait_until
from _commands import NOT_DELIVERED, CommandTest, hours_ago
from _gate import FETCH, GateTest, Hook, at_first_fetch
from _schemas import Registry, record


def lacks_in(result: Any) -> list[tuple[str, str]]:
    return [(one["kind"], one["topic"]) for one in result["lacks"]]


class Whole(GateTest):
    def setUp(self) -> None:
        super().setUp()
        self.broker = self.start_gated()
        self.numbers = itertools.count()

    def back_up(self, hook: Hook = lambda *_: None, flags: str = "", lacks: tuple[str, Any] | None = None) -> Any:
        self.saved = self.home / f"saved-{next(self.numbers)}"
        code, out, err = self.gated(f"backup {self.saved} --records --json {flags}", hook)
        self.assertEqual(code, NOT_DELIVERED if lacks else 0, err)
        self.assertEqual(lacks_in(json.loads(out)), [lacks] if lacks else [])
        return json.loads(out)

    def restore(self, flags: str = "") -> Any:
        self.broker = self.start_gated()
        return self.ask(f"restore {self.saved} {flags}")

    def test_keys_that_compaction_takes_have_their_newer_values(self) -> None:
        def write(version: str) -> None:
            self.do("produce users -K :", stdin="".join(f"{key}:{version * 20_000}\n" for key in range(60)))

        def update() -> None:
            pause_process(self.process)
            for version in "bcd":
                write(version)
            wait_until("old values are gone", lambda: "a" not in self.do("consume users -n 1"), HANG_SECONDS, 0.3)
            self.process.send_signal(signal.SIGCONT)
        self.do("topic create users -p 1 -c cleanup.policy=compact -c segment.bytes=1MiB")
        write("a")
        self.back_up(at_first_fetch(update))
        self.restore()
        self.assertEqual({one["key"]: one["value"][0] for one in self.records("users")},
                         {str(key): "d" for key in range(60)})

    def test_only_old_messages_may_be_deleted_before_their_turn(self) -> None:
        self.do("produce a", stdin="read first\n")
        for hours in 160, 0, 0:
            self.send("z", {"value": "v", "timestamp_ms": hours_ago(hours)})
        result = self.back_up(at_first_fetch(lambda: self.do("topic trim z --before-offset 1 --yes")))
        self.assertEqual((result["messages"], result["expired"]), (3, 1))
        self.back_up(at_first_fetch(lambda: self.do("topic trim z --before-offset 2 --yes")), lacks=("deleted", "z"))
        self.broker = self.start_gated()
        code, out, err = self.attempt(f"restore {self.saved} --json")
        self.assertEqual((code, lacks_in(json.loads(out))), (NOT_DELIVERED, [("deleted", "z")]), err)
        self.assertEqual([one["value"] for one in self.records("a")], ["read first"])

    def test_a_job_that_a_handler_adds_to_a_new_partition_is_saved(self) -> None:
        def work() -> None:
            self.do("topic alter jobs -p 2")
            self.do("produce jobs -p 1", stdin="child\n")
            self.do("topic trim --force jobs -p 0 --before-offset 1 --yes")
        self.do("queue create jobs")
        self.do("produce jobs", stdin="parent\n")
        self.back_up(at_first_fetch(work))
        self.restore()
        self.assertEqual(self.values("jobs --share jobs"), ["child"])

    def test_a_queue_without_its_letters_lacks_only_jobs_that_failed(self) -> None:
        def work(code: int, end: int) -> None:
            self.do("consume jobs --share jobs -n 1 --exec", f"exit {code}")
            self.do(f"topic trim --force jobs --before-offset {end} --yes")
        self.do("queue create jobs")
        self.do("produce jobs", stdin="bad\ngood\n")
        self.back_up(at_first_fetch(lambda: work(65, 1)), "-t jobs --only-named", ("dead_letters", "jobs"))
        self.back_up(at_first_fetch(lambda: work(0, 2)), "-t jobs --only-named")

    def test_a_backup_that_never_catches_up_ends(self) -> None:
        ends = itertools.count(1)

        def overtake(key: int, _: bytes) -> None:
            if key == FETCH:
                self.do("produce jobs", stdin="next\n")
                self.do(f"topic trim --force jobs --before-offset {next(ends)} --yes")
        self.do("queue create jobs")
        self.do("produce jobs", stdin="first\n")
        self.back_up(overtake, lacks=("too_slow", "jobs"))

    def test_it_waits_only_for_messages_behind_an_open_transaction(self) -> None:
        self.do("topic create t -p 1")
        producer = self.begin_transaction("x", "t", "open")
        self.assertEqual(self.back_up(flags="--wait 1h")["messages"], 0)
        self.do("produce t", stdin="acknowledged\n")
        self.back_up(flags="--wait 0", lacks=("open_transaction", "t"))
        self.assertEqual(self.back_up(at_first_fetch(producer.abort_transaction))["messages"], 1)

    def test_each_record_has_its_schema(self) -> None:
        def delete(subject: str) -> None:
            registry.delete(f"/subjects/{subject}")
            registry.delete(f"/subjects/{subject}?permanent=true")

        def add_and_delete() -> None:
            registry.add("brief-value", record("Brief", a="int"))
            delete("brief-value")
        registry = Registry(self.broker)
        used = registry.add("jobs-value", record(a="int"))
        registry.add("other-value", record("Other", a="int"))
        self.do("produce letters", stdin=b"\0" + used.to_bytes(4) + b"\2\n")
        self.back_up(at_first_fetch(add_and_delete), lacks=("schemas", None))
        self.back_up(at_first_fetch(lambda: delete("jobs-value")), "-t letters")
        self.restore("-t letters")
        self.assertEqual([one["id"] for one in Registry(self.broker).everything()], [used])


class Permissions(CommandTest):
    def test_the_permissions_of_the_manual_give_a_whole_backup(self) -> None:
        self.use_secured_broker()
        Registry(self.brokers[0], "admin:secret").add("shop.Order", record(a="int"))
        self.do("queue create jobs")
        self.do("produce jobs", stdin="job\n")
        self.do("schedule create one --queue jobs --every 300d --value v")
        self.do("group alter readers --set share.delivery.count.limit=3")
        self.do("user add backup", stdin="nightly\n")
        self.do("acl allow backup read,describe-configs --topic *")
        self.do("acl allow backup describe,describe-configs --group * --cluster")
        whole = self.ask(f"backup {self.home}/admin --records")
        self.log_in("backup", "nightly")
        self.assertEqual(self.ask(f"backup {self.home}/whole --records"), whole)
        self.log_in("admin", "secret")
        self.do("acl deny backup describe-configs --cluster")
        self.log_in("backup", "nightly")
        self.fails(f"backup {self.home}/part", NOT_DELIVERED, "the backup has no quotas")
        self.assertEqual(self.ask(f"backup {self.home}/one --records -t jobs")["messages"], 1)


class Redrives(CommandTest):
    def test_a_letter_on_its_way_back_is_saved_or_named(self) -> None:
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do("queue create failed")
        self.do("queue create a --dead-letters failed")
        self.do("queue create b")
        self.do("topic create target -p 1 -r 1")
        for queue, letters in ("a", "failed"), ("b", "dlq.b"):
            self.do(f"produce {queue}", stdin="job\n")
            self.do(f"consume {queue} --share {queue} -n 1 --exec", "exit 65")
            wait_until("the letter is written", lambda: self.values(letters))
        gone = self.leader_of(brokers, "target")
        gone.kill()
        self.use(*(one for one in brokers if one is not gone))
        for letters in "failed", "dlq.b":
            self.spawn(f"dlq redrive {letters} --to target")
            wait_until("the letter has left", lambda: self.attempt(f"dlq show {letters} --json")[:2] == (0, ""))
        self.do(f"backup {self.home}/whole --records -t failed -t dlq.failed -t dlq.b")
        self.do("topic trim --force dlq.b --before-offset 1 --yes")
        self.fails(f"backup {self.home}/part --records -t dlq.b --wait 0", NOT_DELIVERED, "has not delivered yet")
        self.use(*self.cluster(4))
        self.do(f"restore {self.home}/whole -r 1")
        self.assertNotIn("kontiki-dlq.failed", self.do("group list"))
        self.assertEqual(self.values("failed --share failed"), ["job"])
        self.assertEqual(self.ask("dlq drop dlq.b")["messages"], 1)


if __name__ == "__main__":
    unittest.main()
