"""Clients that note what the brokers have confirmed, and later name each part of it that is gone.

Each has step(), which does one confirmed piece of work or raises an error, and losses(). The client of a step that
failed does not know its result, so both results are right.
"""
import http.client
import itertools
import urllib.parse

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from _cluster import HANG_SECONDS, wait_until
from _http import Http

PARTITIONS = 3
STEP_SECONDS = 20
QUIET = {"log_level": 0}
FAILURES = (KafkaException, AssertionError, OSError, http.client.HTTPException)


class Ledger:
    def __init__(self, test, brokers):
        self.test, self.brokers = test, brokers
        self.address = test.addresses(brokers)
        self.numbers = itertools.count()
        self.steps = 0
        self.may_fail = False  # set just before the power is cut
        self.is_cut = False  # set just after it

    def work(self, steps_max):
        """Runs until the power is cut. An earlier failure is the test's."""
        try:
            self.connect()
            for _ in range(steps_max):
                if self.is_cut:
                    break
                self.step()
                self.steps += 1
        except FAILURES:
            if not self.may_fail:
                raise

    def connect(self):
        """Makes the clients of one run of the brokers."""

    def flush(self, producer):
        wait_until("the messages are answered", lambda: self.is_cut or producer.flush(0.05) == 0, STEP_SECONDS, 0)
        assert len(producer) == 0, "the power was cut"


class Messages(Ledger):
    """Each acknowledged message stays at its offset. Large ones take another way to the disk."""

    def __init__(self, test, brokers):
        super().__init__(test, brokers)
        test.create_topic(brokers, "messages", PARTITIONS, len(brokers))
        self.acknowledged = {}

    def connect(self):
        self.producer = Producer({"bootstrap.servers": self.address, "enable.idempotence": True, **QUIET})

    def note(self, error, message):
        if error is None:
            self.acknowledged[message.partition(), message.offset()] = message.value().decode()

    def step(self):
        for number in itertools.islice(self.numbers, 5):
            value = f"{number}-" * (20_000 if number % 97 == 0 else 3)
            self.producer.produce("messages", value, partition=number % PARTITIONS, on_delivery=self.note)
        self.flush(self.producer)

    def losses(self):
        found = {(one["partition"], one["offset"]): one["value"] for one in self.test.read("messages")}
        return [f"the message at {place}" for place, value in self.acknowledged.items() if found.get(place) != value]


class Verdicts(Ledger):
    """An accepted job never comes again. Each other job comes."""

    def __init__(self, test, brokers):
        super().__init__(test, brokers)
        test.kontiki("queue", "create", "jobs", "--lock", "1s", "--backoff", "1ms", "--tries", "unlimited",
                     "--keep", "forever", "-b", self.address)
        self.http = Http(brokers[0])
        self.open, self.accepted = set(), set()

    def take(self, query):
        return self.http.post(f"/queues/jobs/jobs/take?{query}")["messages"]

    def accept(self, job):
        self.open.discard(job["value"])
        self.http.post(f"/queues/jobs/jobs/accept?receipt={urllib.parse.quote(job['receipt'])}")
        self.accepted.add(job["value"])

    def step(self):
        values = [str(number) for number in itertools.islice(self.numbers, 2)]
        places = self.http.produce("jobs", values)
        self.open.update(value for value, place in zip(values, places) if place["offset"] is not None)
        for job in self.take("max=1&wait=5s"):
            self.accept(job)

    def losses(self):
        lost = []

        def is_drained():
            for job in self.take("max=1000&lock=1m"):
                if job["value"] in self.accepted:
                    lost.append(f"the verdict on job {job['value']}")
                self.accept(job)
            counts, = self.test.look_up(self.brokers, "queue", "list")
            return counts["ready"] == counts["locked"] == counts["waiting"] == 0
        wait_until("the queue is drained", is_drained, HANG_SECONDS)
        return lost + [f"job {value}" for value in self.open]


class Offsets(Ledger):
    """A committed offset never goes back.

    The partitions take turns. A commit that the client repeats after the restart would else hide a loss.
    """

    def __init__(self, test, brokers):
        super().__init__(test, brokers)
        test.create_topic(brokers, "read", PARTITIONS, len(brokers))
        self.committed = {}

    def connect(self):
        self.consumer = Consumer({"bootstrap.servers": self.address, "group.id": "readers", "enable.auto.commit": False,
                                  "session.timeout.ms": 6000, "socket.timeout.ms": 5000, **QUIET})

    def step(self):
        offset = next(self.numbers)
        place = TopicPartition("read", offset % PARTITIONS, offset)
        answer, = self.consumer.commit(offsets=[place], asynchronous=False)
        assert answer.error is None, answer.error
        self.committed[place.partition] = offset

    def losses(self):
        self.connect()
        found = self.consumer.committed([TopicPartition("read", one) for one in self.committed], HANG_SECONDS)
        return [f"offset {self.committed[one.partition]}, which is now {one.offset}"
                for one in found if one.offset < self.committed[one.partition]]


class Transactions(Ledger):
    """A committed transaction is whole, an aborted one is invisible, and an open one is either."""

    def __init__(self, test, brokers):
        super().__init__(test, brokers)
        test.create_topic(brokers, "transactions", PARTITIONS, len(brokers))
        self.committed, self.meant = set(), set()

    def connect(self):
        """Also ends the transaction that the producer before has left open."""
        self.producer = Producer({"bootstrap.servers": self.address, "transactional.id": "writer", **QUIET})
        self.producer.list_topics("transactions", HANG_SECONDS)
        self.producer.init_transactions(HANG_SECONDS)

    def step(self):
        number = next(self.numbers)
        self.producer.begin_transaction()
        for partition in range(PARTITIONS):
            self.producer.produce("transactions", str(number), partition=partition)
        self.flush(self.producer)
        if number % 3 == 2:
            self.producer.abort_transaction(STEP_SECONDS)
            return
        self.meant.add(number)
        self.producer.commit_transaction(STEP_SECONDS)
        self.committed.add(number)

    def losses(self):
        self.connect()
        found = [int(one["value"]) for one in self.test.read("transactions")]
        return [f"transaction {number}, of which {found.count(number)} messages show"
                for number in sorted({*found, *self.committed})
                if found.count(number) != PARTITIONS or number not in self.meant]
