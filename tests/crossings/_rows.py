"""The rows of the table: each way to write, read and work, as its users drive it."""
import itertools
import json
import tempfile
import zlib
from collections import Counter
from pathlib import Path

from _clients import Refused, Running, by_http_v2, by_librdkafka
from _cluster import HANG_SECONDS, wait_until
from _fifo_row import SqsFifo
from _kafka_rows import CompactDelete, KafkaProtocol, Tiered
from _library_rows import Flow, OrderedSubscription, Subscription
from _queue_rows import HttpQueue, NamedQueue, is_served
from _sqs_row import Sqs
from _step_rows import Pipeline, Steps
from _way import POLL_SECONDS, Way, values_of


class Commands(Way):
    """`kontiki produce` and `kontiki consume --group`."""
    fetches_by_name = keeps_order = True
    flags = "--group {}"
    variables = ()
    running = None

    def read(self):
        self.running = self.running or self.user.spawn(f"consume {self.topic} {self.flags.format(self.group)}",
                                                       *self.variables)
        lines, has_ended = self.running.take(b"\n")
        if has_ended and not lines:
            ended, self.running = self.running, None
            raise Refused(f"exit code {ended.process.returncode}: {ended.last_words()}")
        return lines

    def notice_deletion(self):
        """The command ends, or says that it waits for a new topic."""
        def has_noticed():
            return self.refusal_of(self.step) or f"topic '{self.topic}'" in self.running.last_words()
        wait_until("the command names the deleted topic", has_noticed, HANG_SECONDS, POLL_SECONDS)
        self.stop()

    def stop(self):
        if self.running is not None:
            self.running.stop()
            self.running = None


class Follower(Commands):
    """`kontiki consume` without a group. It starts at the beginning each time, so its user skips what it knows."""
    flags = ""

    def read(self):
        if self.running is None:
            self.known = Counter(self.got)
        lines = Counter(super().read())
        new, self.known = lines - self.known, self.known - lines
        return list(new.elements())

    def notice_deletion(self):
        """The command waits, and ends once there is a new topic."""

    def is_settled(self):
        return True


class ShareSession(Commands):
    """`kontiki consume --share`, made to keep one share session with each leader as Kafka's clients do."""
    writer = staticmethod(by_librdkafka)
    fetches_by_name = keeps_order = False
    is_queue = True
    flags = "--at-most-once --share {}"
    variables = ("KONTIKI_SHARE_SESSIONS=1",)

    def fail(self, records):
        self.stop()
        handler = Path(self.user.folder, "fail.sh")
        handler.write_text('#!/bin/sh\necho "$(cat)"\nexit 1\n')
        handler.chmod(0o755)
        self.running = self.user.spawn(f"consume {self.topic} --share {self.group} --exec {handler}", *self.variables)
        letters = super().fail(records)
        self.stop()
        return letters

    def fail_some(self):
        return self.read()


class HttpConsumer(Way):
    """The REST Proxy's v2 requests. The script makes its consumer again if the broker has forgotten it."""
    writer = staticmethod(by_http_v2)
    lives_in_broker = keeps_order = True
    waits_for_assignment = True
    path = None

    def read(self):
        if self.path is None:
            made = self.user.request("POST", f"/consumers/{self.group}",
                                     {"format": "text", "auto.offset.reset": "earliest"})
            self.path = f"/consumers/{self.group}/instances/{made['instance_id']}"
            self.user.request("POST", self.path + "/subscription", {"topics": [self.topic]})
        status, answer = self.user.http.ask("GET", self.path + "/records?timeout=200")
        if status == 404 and answer["error_code"] == 40403:
            self.path = None
            return []
        if not is_served(self, status, answer):
            return []
        if answer:
            self.user.request("POST", self.path + "/offsets")
        return values_of(answer)

    def notice_deletion(self):
        """The consumer waits for a new topic, as in Kafka."""

    def stop(self):
        if self.path is not None:
            self.user.http.ask("DELETE", self.path)  # the consumer ends even if its last commit is refused
            self.path = None


class OrderedQueue(NamedQueue):
    """An ordered queue, whose producer places keys as librdkafka does. Every second job has a short delay, so the
    broker rewrites the batches."""
    writer = staticmethod(by_librdkafka)
    keeps_order = True

    def create_topic(self, name, settings=""):
        super().create_topic(name, settings + " queue.ordered=true")

    def line_of(self, record):
        return self.key_for(record)

    def key_for(self, record):
        """Of four successive jobs of a partition, the first and the third share a key, and so do the others."""
        label, _, place = record["key"].rpartition("-")
        turn = int(place) // self.partitions
        keys = (f"{label}-{turn // 4}-{turn % 2}-{number}" for number in itertools.count())
        return next(one for one in keys if zlib.crc32(one.encode()) % self.partitions == record["partition"])

    def stamp(self, records):
        delay = [{"name": "x-opt-delivery-delay", "value": "1"}]
        return [{**one, "key": self.key_for(one), "headers": delay if place // self.partitions % 2 else []}
                for place, one in enumerate(records)]


class PriorityQueue(NamedQueue):
    """A queue with priorities, and so with one partition. A job's value chooses its level."""
    writer = staticmethod(by_librdkafka)

    def create(self, partitions=1, settings=""):
        super().create(1, settings)

    def create_topic(self, name, settings=""):
        self.partitions = 1
        super().create_topic(name, settings + " queue.priorities=true")

    @staticmethod
    def level_of(record):
        return ("high", "normal", "low")[zlib.crc32(record["value"].encode()) % 3]

    def stamp(self, records):
        return [{**one, "headers": [{"name": "x-opt-priority", "value": self.level_of(one)}]} for one in records]

    def take(self):
        jobs = super().take()
        assert all(self.level_of(one) == jobs[0]["priority"] for one in jobs), "a take has jobs of another level"
        return jobs


class BatchQueue(NamedQueue):
    """A queue with batches, and so with one partition. The last job of each label follows the others."""
    writer = staticmethod(by_librdkafka)

    def create(self, partitions=1, settings=""):
        self.members_of = {}
        super().create(1, settings)

    def create_topic(self, name, settings=""):
        self.partitions = 1
        super().create_topic(name, settings + " queue.batches=true")

    def records(self, label, count=6, padding=0):
        *members, follower = records = super().records(label, count, padding)
        self.members_of[follower["value"]] = set(values_of(members))
        return records

    def stamp(self, records):
        return [{**one, "headers": [{"name": "x-opt-after" if one["value"] in self.members_of else "x-opt-batch",
                                     "value": one["key"].rpartition("-")[0]},
                                    {"name": "x-opt-may-be-empty", "value": "true"}]} for one in records]

    def fail(self, records):
        """The follower dies of its members, without a try."""
        self.write(records)
        self.use_tries(values_of(records[:-1]))
        wait_until("the follower is dead", lambda: self.admin.ask(f"queue describe {self.topic}")["waiting"] == 0,
                   HANG_SECONDS, POLL_SECONDS)
        return len(records)

    def take(self):
        jobs = super().take()
        for value in values_of(jobs):
            assert self.members_of.get(value, set()) <= self.got.keys(), f"{value[:20]} has overtaken a member"
        return jobs


class Stream(Way):
    """Server-sent events. Like a browser, the reader connects again with the last id when its connection ends."""
    writer = staticmethod(by_http_v2)
    keeps_position = keeps_order = True
    running = last_id = None

    def read(self):
        headers = {**self.user.http.headers, "Accept": "text/event-stream", "Last-Event-ID": self.last_id}
        self.running = self.running or Running(self.user.folder, [
            "curl", "-sSN", "--noproxy", "*", "--fail-with-body",
            *(f"-H{name}: {value}" for name, value in headers.items() if value),
            f"http://{self.user.http.address}/topics/{self.topic}/messages?follow=true&from=beginning"])
        events, has_ended = self.running.take(b"\n\n")
        values, error = [], None
        for event in events:
            fields = dict(line.split(": ", 1) for line in event.splitlines() if ": " in line)
            self.last_id = fields.get("id", self.last_id)
            if fields.get("event") == "error":
                error = fields["data"]
            elif "data" in fields:
                values.append(json.loads(fields["data"])["value"])
        if error:
            print(f"{self.name} connects again after: {error}")
        if has_ended and not values:
            ended, self.running = self.running, None
            if ended.process.returncode == 22:  # the status was not 200, after which a browser gives up
                if "40903" in ended.last_words():  # the id is one of an earlier topic, so its user starts again
                    self.last_id = None
                raise Refused(ended.last_words())
        return values

    def stop(self):
        if self.running is not None:
            self.running.stop()
            self.running = None

    def is_settled(self):
        return True


class Delay(Stream):
    """Delayed messages, read from their target. One more waits throughout, and one more is cancelled."""
    writer = staticmethod(Way.writer)
    keeps_copies = True
    keeps_order = False
    delay_ms = 200
    left = ("waits",)

    def create(self, partitions=2, settings=""):
        super().create(partitions, settings)
        self.inlet = self.name + "-later"
        self.topics.append(self.inlet)
        self.create_topic(self.inlet, f"{settings} delivery.topic={self.topic}")
        for name in "waits", "cancelled":
            self.admin.do(f"produce {self.inlet} -p 0 -K : -H x-opt-delivery-delay=86400000 "
                          f"-H x-opt-delivery-id={name}", f"{name}:{name}")
        wait_until("both wait", lambda: len(self.waiting()) == 2, HANG_SECONDS, POLL_SECONDS)
        self.admin.do(f"topic delayed {self.inlet} --cancel cancelled")

    def waiting(self):
        return [one["id"] for one in self.admin.ask(f"topic delayed {self.inlet}")["messages"]]

    def stamp(self, records):
        return [{**one, "headers": [{"name": "x-opt-delivery-delay", "value": str(self.delay_ms)}]} for one in records]

    def begin(self, records):
        self.delay_ms = 3000
        self.write(records)
        del self.delay_ms

    def days_have_passed(self):
        self.due.update(self.left)
        self.left = ()

    def is_settled(self):
        return self.waiting() == list(self.left)


class DeadLetters(HttpQueue):
    """A worker rejects each message once, `kontiki dlq redrive` sends it back, and the worker accepts it then."""
    writer = staticmethod(Way.writer)
    keeps_copies = True

    def create(self, partitions=2, settings=""):
        super().create(partitions, settings)
        self.letters = "dlq." + self.name
        self.topics.append(self.letters)
        self.rejected, self.sent_back = set(), 0
        self.create_topic(self.letters, "errors.deadletterqueue.group.enable=true segment.bytes=1048576")
        self.set_group(f"errors.deadletterqueue.topic.name={self.letters}",
                       f"errors.deadletterqueue.copy.record.enable={str(self.keeps_copies).lower()}")

    def work(self):
        messages = self.take()
        back = [one for one in messages if one["value"] in self.rejected]
        self.rejected.update(self.answer("reject", [one for one in messages if one["value"] not in self.rejected]))
        return self.answer("accept", back)

    def fail(self, records):
        self.rejected.update(values_of(records))
        return super().fail(records)

    def redrive(self):
        """Each read does that."""

    def begin(self, records):
        self.write(records)
        self.hold(len(records))

    def hold(self, count):
        wait_until("all have a letter", lambda: self.got.update(self.work()) or self.open_letters() == count,
                   HANG_SECONDS, POLL_SECONDS)

    def read(self):
        if self.sent_back < len(self.rejected):
            self.sent_back += self.user.ask(f"dlq redrive {self.letters} --rate 100000")["messages"]
        return self.work()

    def drop_letters(self):
        self.sent_back += self.admin.ask(f"dlq drop {self.letters}")["messages"]

    def is_settled(self):
        return super().is_settled() and self.open_letters() == 0


class PointingLetters(DeadLetters):
    """The same with letters that only point to their records."""
    keeps_copies = False
    needs_original = True


class SecondLetters(DeadLetters):
    """A second group reads the letters and rejects them, too. The first letters are dropped then, so a job returns
    from its second letter, by two redrives."""

    def create(self, partitions=2, settings=""):
        super().create(partitions, settings)
        self.second, self.last_letters = f"/queues/{self.letters}/{self.name}-retry", self.letters + "-again"
        self.topics.append(self.last_letters)
        self.taken_letters, self.failed_again = [], 0
        self.create_topic(self.last_letters, "errors.deadletterqueue.group.enable=true")
        self.admin.do(f"group alter {self.name}-retry --set share.auto.offset.reset=earliest --set "
                      f"share.record.lock.duration.ms=10m --set errors.deadletterqueue.topic.name={self.last_letters}")

    def finish_letters(self, command, verdict, letters):
        for partition in {one["partition"] for one in letters}:
            offsets = " ".join(f"--offset {one['offset']}" for one in letters if one["partition"] == partition)
            self.user.do(f"dlq {command} {self.letters} -p {partition} {offsets}")
        if letters:
            self.user.request("POST", f"{self.second}/{verdict}", {"receipts": [one["receipt"] for one in letters]})

    def read(self):
        if not self.taken_letters:
            status, answer = self.user.http.ask("POST", self.second + "/take?max=1000&wait=200ms")
            self.taken_letters = answer["messages"] if is_served(self, status, answer) else []
        back = [one for one in self.taken_letters if any(h["name"] == "__dlq.redrives" for h in one["headers"])]
        new = [one for one in self.taken_letters if one not in back]
        self.finish_letters("redrive --rate 100000", "accept", back)
        self.finish_letters("drop", "reject", new)
        self.taken_letters = []
        self.failed_again += len(new)
        if self.sent_back < self.failed_again:
            self.sent_back += self.user.ask(f"dlq redrive {self.last_letters} --rate 100000")["messages"]
        return self.work()


class Backup(Way):
    """Saves the topic, restores it on a spare broker, and reads there what no earlier backup had."""
    keeps_order = True
    spare = None  # the user of that broker

    def read(self):
        folder = tempfile.mkdtemp(dir=self.user.folder)
        self.user.do(f"backup {folder} --records --topic {self.topic} --only-named")
        self.spare.do(f"restore {folder} --replication-factor 1")
        restored = Counter(self.spare.values(self.topic))
        self.spare.do(f"topic delete --force {self.topic}")
        return list((restored - self.got).elements())

    def is_settled(self):
        return True

    def finish(self, settles=True):
        """One backup must have all that was acknowledged before it."""
        self.step()
        missing = self.due - self.got.keys()
        assert not missing, f"the backup lacks {sorted(value[:20] for value in missing)}"


ROWS = {"kafka": KafkaProtocol, "share-session": ShareSession, "commands": Commands, "follower": Follower,
        "http-consumer": HttpConsumer, "http-queue": HttpQueue, "queue": NamedQueue, "sqs": Sqs, "fifo": SqsFifo,
        "stream": Stream, "delay": Delay,
        "dead-letters": DeadLetters, "pointing-letters": PointingLetters, "second-letters": SecondLetters,
        "backup": Backup, "ordered-queue": OrderedQueue, "priority-queue": PriorityQueue,
        "batch-queue": BatchQueue, "subscription": Subscription, "ordered-subscription": OrderedSubscription,
        "flow": Flow, "steps": Steps, "pipeline": Pipeline, "tiered": Tiered, "compact-delete": CompactDelete}


def rows_with(trait):
    return {name for name, row in ROWS.items() if getattr(row, trait)}


# The reasons for which some columns leave these rows out.
WITHOUT_TRIES = dict.fromkeys(("kafka", "commands", "follower", "http-consumer", "stream", "delay", "backup", "tiered",
                               "compact-delete"), "its reader has no tries and no dead letters")
WITHOUT_GROUP = dict.fromkeys(("follower", "stream", "delay", "backup"), "its reader has no group")
