"""Transactions, and the administration of logins and rules: what Kontiki answers is what Kafka answers.

A scenario is a list of steps; `do` has them as _Producer does them. Where the two may differ, but() says how and why.
"""
import itertools
import re
import struct
import time
import unittest
from dataclasses import dataclass

from _batches import CONTROL, TRANSACTIONAL, batch, record, text, whole_batches
from _beside import BesideTest, without
from _cluster import wait_until

GROUP, TRANSACTION = 0, 1  # what a coordinator is for
# Come again, says the broker: it begins to lead or to coordinate, or is busy with the last transaction.
PASSING = {6, 14, 15, 16, 51}
NONE, UNKNOWN_TOPIC, INVALID_STATE, UNKNOWN_MAPPING, NOT_ATTEMPTED, FENCED, ABORTABLE = 0, 3, 48, 49, 55, 90, 120
DAY_MS = 86_400_000
TIMEOUT_MS = 5000  # long enough for what is done before it ends
PATIENCE_SECONDS = 40  # Kafka looks every 10 s for transactions that took too long
MARKER_TYPE = struct.Struct(">5x2xh")  # of a record whose lengths take a byte each; 0: aborted


def codes(answer):
    """All error codes in it."""
    return {int(code) for code in re.findall(r"[eE]rrorCode': (-?\d+)", str(answer))}


@dataclass
class Step:
    """A call of a _Producer."""

    name: str
    words: tuple
    named: dict
    differs: tuple = ()

    def but(self, kafka, kontiki, why):
        """What the two return instead of the same."""
        self.differs = kafka, kontiki, why
        return self

    def take(self, producer):
        return getattr(producer, self.name)(*self.words, **self.named)

    def __str__(self):
        return f"{self.name}({', '.join([*map(str, self.words), *(f'{key}={one}' for key, one in self.named.items())])})"


class Do:
    def __getattr__(self, name):
        return lambda *words, **named: Step(name, words, named)


do = Do()


class _Producer:
    """A transactional id of one broker, with a topic and a group of its own. Its methods return what matters of the answer.

    Epochs, generations and ids that a step names are relative to the own ones.
    """

    def __init__(self, broker, name, transactional_id=None, timeout_ms=60_000):
        self.broker, self.name, self.timeout_ms = broker, name, timeout_ms
        self.transactional_id = transactional_id or name
        self.id, self.epoch, self.first_id = -1, -1, None
        self.generation, self.member = -1, ""
        self.second = None
        for kind, key in ((TRANSACTION, self.transactional_id), (GROUP, name)):
            self.ask("FindCoordinator", 4, keyType=kind, coordinatorKeys=[key])

    def other(self, name, *words, **named):
        """What another producer is told, with the same topic and group."""
        self.second = self.second or _Producer(self.broker, self.name, f"{self.name}-other")
        return getattr(self.second, name)(*words, **named)

    def ask(self, api, version, **body):
        """The answer, once it is more than to come again."""
        def answer():
            found = self.broker.ask(api, version, **body)
            return not codes(found) & PASSING and found
        return wait_until(f"{self.broker.name} answers {api}", answer)

    def about(self, epoch, producer, of):
        """The fields by which a request says who asks."""
        return {"transactionalId": of or self.transactional_id, "producerId": self.id + producer,
                "producerEpoch": self.epoch + epoch}

    def topic(self, **fields):
        return [{"name": self.name, **fields}]

    def init(self, again=None, version=4, **who):
        """Error, or (whether it has its first id, its epoch). again: relative, the epoch that it names; None: it is new."""
        if again is not None:
            who = {"producerId": self.id, "producerEpoch": self.epoch + again}
        answer = self.ask("InitProducerId", version, transactionalId=self.transactional_id,
                          transactionTimeoutMs=self.timeout_ms, **who)
        self.settle()
        if answer["errorCode"]:
            return answer["errorCode"]
        self.id, self.epoch = answer["producerId"], answer["producerEpoch"]
        self.first_id = self.id if self.first_id is None else self.first_id
        return self.id == self.first_id, self.epoch

    def add(self, *partitions, epoch=0, producer=0, of=None, version=3, **others):
        """others: partitions of other topics. Errors by partition."""
        who = {f"v3AndBelow{key[0].upper()}{key[1:]}": one for key, one in self.about(epoch, producer, of).items()}
        topics = {self.name: partitions, **others}
        answer = self.ask("AddPartitionsToTxn", version, **who, v3AndBelowTopics=[
            {"name": name, "partitions": list(numbers)} for name, numbers in topics.items() if numbers])
        return {one["partitionIndex"]: one["partitionErrorCode"]
                for topic in answer["resultsByTopicV3AndBelow"] for one in topic["resultsByPartition"]}

    def add_group(self, epoch=0, producer=0, of=None, version=3):
        return self.ask("AddOffsetsToTxn", version, **self.about(epoch, producer, of), groupId=self.name)["errorCode"]

    def end(self, commits, epoch=0, producer=0, of=None, version=3):
        error = self.ask("EndTxn", version, **self.about(epoch, producer, of), committed=commits)["errorCode"]
        self.settle()
        return error

    def settle(self):
        """Kafka answers before all partitions know of an end."""
        wait_until("no end is under way", lambda: not str(self.describe()).count("Prepare"))

    def send(self, sequence, partition=0, epoch=0, producer=0, attributes=TRANSACTIONAL, count=1, version=9):
        """(error, base offset)"""
        made = batch(*(record(delta) for delta in range(count)), time=int(time.time() * 1000), attributes=attributes,
                     producer=(self.id + producer, self.epoch + epoch, sequence))
        answer = self.ask("Produce", version, acks=-1, timeoutMs=30_000,
                          transactionalId=self.transactional_id if attributes & TRANSACTIONAL else None,
                          topicData=self.topic(partitionData=[{"index": partition, "records": text(made)}]))
        found, = answer["responses"][0]["partitionResponses"]
        return found["errorCode"], found["baseOffset"]

    def send_plain(self, sequence, **named):
        return self.send(sequence, attributes=0, **named)

    def delete_topic(self):
        return codes(self.ask("DeleteTopics", 5, timeoutMs=30_000, topicNames=[self.name]))

    # ---- a group's offsets

    def join(self):
        who = {"groupId": self.name, "protocolType": "consumer"}
        joins = {**who, "sessionTimeoutMs": 45_000, "protocols": [{"name": "p", "metadata": ""}]}
        self.member = self.ask("JoinGroup", 7, **joins)["memberId"]
        self.generation = self.ask("JoinGroup", 7, **joins, memberId=self.member)["generationId"]
        return self.ask("SyncGroup", 5, **who, protocolName="p", memberId=self.member, generationId=self.generation,
                        assignments=[{"memberId": self.member, "assignment": ""}])["errorCode"]

    def stage(self, offset, epoch=0, producer=0, generation=0, member=None, version=3):
        """TxnOffsetCommit: an offset that counts from the end of the transaction on."""
        answer = self.ask("TxnOffsetCommit", version, **self.about(epoch, producer, None), groupId=self.name,
                          generationId=self.generation + generation, memberId=self.member if member is None else member,
                          topics=self.topic(partitions=[{"partitionIndex": 0, "committedOffset": offset}]))
        return answer["topics"][0]["partitions"][0]["errorCode"]

    def commit(self, offset):
        """Without a transaction."""
        answer = self.ask("OffsetCommit", 8, groupId=self.name, topics=self.topic(
            partitions=[{"partitionIndex": 0, "committedOffset": offset}]))
        return answer["topics"][0]["partitions"][0]["errorCode"]

    def committed(self):
        """(error, offset) for who wants no offset that may change with a transaction."""
        answer = self.ask("OffsetFetch", 8, requireStable=True, groups=[
            {"groupId": self.name, "topics": self.topic(partitionIndexes=[0])}])
        found, = answer["groups"][0]["topics"][0]["partitions"]
        return found["errorCode"], found["committedOffset"]

    # ---- what others see

    def fetch(self, offset=0, partition=0, isolation=1):
        want = {"partition": partition, "fetchOffset": offset, "partitionMaxBytes": 1 << 20}
        answer = self.ask("Fetch", 11, replicaId=-1, maxWaitMs=0, isolationLevel=isolation, sessionEpoch=-1,
                          topics=[{"topic": self.name, "partitions": [want]}])
        return answer["responses"][0]["partitions"][0]

    def seen(self, offset=0, partition=0):
        """(high watermark, last stable offset, offsets that a consumer reads that leaves out what was aborted)"""
        answer = self.fetch(offset, partition)
        aborted = sorted((one["firstOffset"], one["producerId"]) for one in answer["abortedTransactions"])
        left_out, offsets = set(), []
        for base, covered in whole_batches(answer["records"]):
            covered = bytes.fromhex(covered)
            attributes, last_delta, producer = struct.unpack_from(">hi16xq", covered)
            while aborted and aborted[0][0] <= base + last_delta:
                left_out.add(aborted.pop(0)[1])
            if attributes & CONTROL:
                if MARKER_TYPE.unpack_from(covered, 40)[0] == 0:
                    left_out.discard(producer)
            elif not attributes & TRANSACTIONAL or producer not in left_out:
                offsets += range(base, base + last_delta + 1)
        return answer["highWatermark"], answer["lastStableOffset"], offsets

    def named_aborted(self, isolation):
        return self.fetch(isolation=isolation)["abortedTransactions"]

    def look_up(self, timestamp, isolation=1):
        """ListOffsets: -1 is the end, -2 the beginning, -3 the newest timestamp."""
        partitions = [{"partitionIndex": 0, "timestamp": timestamp, "currentLeaderEpoch": -1}]
        answer = self.ask("ListOffsets", 7, replicaId=-1, isolationLevel=isolation, topics=self.topic(partitions=partitions))
        found, = answer["topics"][0]["partitions"]
        return found["errorCode"], found["offset"]

    def describe(self):
        """(error, state, timeout in ms, epoch, whether it has begun, partitions) of the transactional id"""
        found, = self.broker.ask("DescribeTransactions", 0, transactionalIds=[self.transactional_id])["transactionStates"]
        partitions = [sorted(one["partitions"]) for one in found["topics"] if one["topic"] == self.name]
        return (found["errorCode"], found["transactionState"], found["transactionTimeoutMs"], found["producerEpoch"],
                found["transactionStartTimeMs"] > 0, partitions)

    def is_listed(self, producer=None, **filters):
        """Its state in the list of all, or None; and the filters that are not known. producer: relative, to filter by."""
        if producer is not None:
            filters["producerIdFilters"] = [self.id + producer]
        answer = self.ask("ListTransactions", 1, **filters)
        states = {one["transactionalId"]: one["transactionState"] for one in answer["transactionStates"]}
        return states.get(self.transactional_id), answer["unknownStateFilters"]

    def producers(self, partition=0):
        """Error, and of each producer that the partition knows: epoch, last sequence, first offset of its transaction."""
        answer = self.ask("DescribeProducers", 0, topics=self.topic(partitionIndexes=[partition]))
        found, = answer["topics"][0]["partitions"]
        return found["errorCode"], [(one["producerEpoch"], one["lastSequence"], one["currentTxnStartOffset"])
                                    for one in found["activeProducers"]]


BEGIN = [do.init(), do.add(0, 1), do.add_group()]
SCENARIOS = {
    "committed, aborted, and asked again": [
        *BEGIN, do.send(0), do.send(1, count=2), do.seen(), do.end(True), do.seen(), do.end(True), do.end(False),
        do.add(0), do.send(3), do.send(0, partition=1), do.end(False), do.end(False), do.end(True), do.seen(),
        do.add(0), do.send(4), do.end(True), *(do.seen(offset) for offset in range(8)), do.seen(partition=1)],
    "nothing begun": [
        do.init(), do.end(True), do.end(False).but(INVALID_STATE, NONE, "librdkafka ends what could not begin"),
        do.add(0), do.end(True), do.seen()],
    "somebody else": [
        *BEGIN, *(step(**who) for who in ({"producer": 9999}, {"of": "nobody"}, {"epoch": 1}, {"epoch": 1, "version": 1})
                  for step in (lambda **who: do.add(0, **who), do.add_group, lambda **who: do.end(True, **who))),
        do.send(0, producer=9999).but((UNKNOWN_MAPPING, -1), (INVALID_STATE, -1), "nobody has that id"),
        do.stage(1, producer=9999).but(UNKNOWN_MAPPING, INVALID_STATE, "nobody has that id"), do.end(True)],
    "partitions that are not there": [
        do.init(), do.add(0, 99, nowhere=[7]).but(
            {0: NOT_ATTEMPTED, 99: UNKNOWN_TOPIC, 7: UNKNOWN_TOPIC}, {0: UNKNOWN_TOPIC, 99: UNKNOWN_TOPIC, 7: UNKNOWN_TOPIC},
            "NOT_ATTEMPTED ends librdkafka's transaction"),
        do.add(0, __consumer_offsets=[1]).but({0: NOT_ATTEMPTED, 1: 29}, {0: NOT_ATTEMPTED, 1: 17}, "nobody writes there"),
        do.send(0), do.add(0), do.send(0), do.end(True)],
    "versions": [
        *(do.init(version=version) for version in range(6)), *(do.add(0, version=version) for version in range(4)),
        *(do.add_group(version=version) for version in range(5)), *(do.stage(1, version=version) for version in range(5)),
        *(do.send(version, version=3 + version) for version in range(9)), do.end(True, version=4)],
    "a new instance takes over": [
        *BEGIN, do.send(0), do.stage(5), do.init(), do.send(1, epoch=-2), do.stage(6, epoch=-2), do.add(0, epoch=-2),
        do.add_group(epoch=-2), do.end(True, epoch=-2), do.committed(), do.send(0), do.add(0), do.send(1), do.send(0),
        do.end(True), do.seen()],
    "the same instance wants another epoch": [
        do.init(), do.init(again=0), do.init(again=-1), do.init(again=-2), do.init(again=1), do.add(0), do.send(0),
        do.end(False), do.init(again=0), do.add(0), do.send(1), do.send(0), do.send(1), do.end(True), do.seen()],
    "a new instance that names producer 0": [
        do.init(), do.init(producerId=0, producerEpoch=0).but(FENCED, (True, 1), "@platformatic/kafka does")],
    "another epoch while a transaction is open": [
        do.init(), do.add(0), do.send(0),
        do.init(again=0).but(FENCED, (True, 1), "Kafka aborts it, and fences who asked"), do.init(), do.seen()],
    "an old epoch asked for again": [
        do.init(), do.init(again=0), do.add(0), do.send(0), do.init(again=-1),
        do.end(True).but(FENCED, NONE, "Kafka aborts the transaction of whoever has the new one")],
    "sequences": [
        do.init(), do.add(0, 1), do.send(0), do.send(2), do.send(1, count=3), do.send(1, count=3), do.send(1), do.send(4),
        do.end(False), do.add(0), do.send(6), do.send(5), do.send(5, partition=1), do.end(True),
        do.init(), do.add(0), do.send(6), do.send(0), do.end(True), do.seen()],
    "a batch again after its transaction": [
        do.init(), do.add(0), do.send(0), do.end(False),
        do.send(0).but((INVALID_STATE, -1), (NONE, 0), "Kafka says where it is only while a transaction is open")],
    "partitions that are not in it": [
        do.init(), do.send(0), do.add(0), do.send(0, partition=1), do.send(0), do.end(True), do.send(1),
        do.send(1, version=11).but((ABORTABLE, -1), (INVALID_STATE, -1), "clients add the partition first"),
        do.stage(1), do.stage(1, version=4).but(ABORTABLE, INVALID_STATE, "clients add the group first")],
    "without a transaction": [
        do.init(), do.send_plain(0), do.send_plain(1), do.add(0), do.send(2), do.send_plain(3), do.send(3), do.end(True),
        do.send_plain(4), do.add(1), do.seen(), do.send_plain(0, partition=1)],
    "offsets": [
        do.init(), do.stage(1), do.add_group(), do.stage(5), do.committed(), do.end(True), do.committed(),
        do.add_group(), do.stage(7), do.end(False), do.committed()],
    "offsets of a member": [
        do.init(), do.join(), do.add_group(), do.stage(5), do.stage(6, generation=1), do.stage(6, generation=-1),
        do.stage(6, member="x"), do.end(True), do.committed()],
    "an offset is committed after one that is not decided": [
        do.init(), do.add_group(), do.stage(5), do.commit(9), do.committed(), do.end(True), do.committed()],
    "two commit offsets of a group": [
        do.init(), do.other("init"), do.add_group(), do.other("add_group"), do.stage(5), do.other("stage", 7),
        do.other("end", True), do.committed(), do.end(True), do.committed()],
    "two write to a partition": [
        do.init(), do.other("init"), do.add(0), do.other("add", 0), do.send(0), do.other("send", 0), do.send(1), do.seen(),
        do.end(False), do.seen(), do.add(0), do.send(2), do.other("end", False), do.seen(), do.end(True),
        *(do.seen(offset) for offset in range(8))],
    "its topic is deleted": [do.init(), do.add(0), do.send(0), do.delete_topic(), do.end(True), do.add(0), do.init()],
    "lookups": [
        do.init(), do.send_plain(0), do.add(0), do.send(1),
        *(do.look_up(timestamp, isolation) for timestamp in (-1, -2, -3, 1) for isolation in (0, 1)),
        do.named_aborted(0), do.named_aborted(1), do.end(True), *(do.look_up(timestamp) for timestamp in (-1, -2, -3, 1))],
    "administration": [
        do.describe(), do.init(), do.describe(), do.add(1, 0), do.send(0), do.describe(), do.producers(), do.is_listed(),
        do.is_listed(producer=0), do.is_listed(producer=9999), do.is_listed(durationFilter=DAY_MS),
        *(do.is_listed(stateFilters=states) for states in (["Ongoing"], ["Empty", "Nope"], ["ongoing"])),
        do.end(True), do.describe(), do.producers(), do.producers(99), do.is_listed(), do.add(0), do.end(False),
        do.describe()],
}
# What is next to a transaction that took too long.
TOO_LATE = [
    [do.end(True), do.init(), do.add(0), do.send(0), do.end(True), do.seen()], [do.end(False, version=1)], [do.add(0)],
    [do.add_group()], [do.stage(1)], [do.send(1)], [do.init(again=0)], [do.init(), do.committed()]]

CREDENTIAL = {"mechanism": 1, "iterations": 4096, "salt": text(b"salt"), "saltedPassword": text(bytes(32))}
RULE = {"resourceType": 2, "resourceName": "t", "resourcePatternType": 3, "principal": "User:a", "host": "*", "operation": 3,
        "permissionType": 3}
FILTER = {"resourceTypeFilter": 1, "patternTypeFilter": 1, "operation": 1, "permissionType": 1}
# In this order: users come and go.
SECURITY = [
    ("SaslHandshake", 1, {"mechanism": "PLAIN"}),
    ("SaslAuthenticate", 2, {"authBytes": text(b"\0user\0password")}),
    ("DescribeAcls", 3, FILTER),
    ("CreateAcls", 3, {"creations": [RULE, RULE]}),
    ("DeleteAcls", 3, {"filters": [FILTER]}),
    *(("AlterUserScramCredentials", 0, {"upsertions": [{"name": "a", **CREDENTIAL, **wrong}]})
      for wrong in ({}, {"name": ""}, {"mechanism": 0}, {"mechanism": 3}, {"iterations": 100}, {"iterations": 10**8})),
    ("AlterUserScramCredentials", 0, {"upsertions": [{"name": "b", **CREDENTIAL}] * 2}),
    *(("DescribeUserScramCredentials", 0, {"users": users}) for users in (None, [], [{"name": "a"}], [{"name": "b"}] * 2)),
    *[("AlterUserScramCredentials", 0, {"deletions": [{"name": "a", "mechanism": 1}]})] * 2,
    ("DescribeUserScramCredentials", 0, {"users": None}),
]


class Transactions(BesideTest):
    names = (f"transactions-{number}" for number in itertools.count())

    def begin(self, **named):
        """One of each broker, with the same new name."""
        name = next(self.names)
        self.same("CreateTopics", 4, timeoutMs=10_000, topics=[
            {"name": name, "numPartitions": 2, "replicationFactor": 1}])
        return [_Producer(broker, name, **named) for broker in (self.kafka, self.kontiki)]

    def compare(self, steps, producers):
        done = []
        for step in steps:
            kafka, kontiki = (step.take(producer) for producer in producers)
            done.append(f"{step}: {kafka}")
            if step.differs:
                self.assertEqual((kafka, kontiki), step.differs[:2], f"Kafka, Kontiki; {done}")
            else:
                self.assertEqual(kontiki, kafka, f"Kontiki, then Kafka; {done}")

    def test_scenarios(self):
        for name, steps in SCENARIOS.items():
            with self.subTest(name):
                self.compare(steps, self.begin())

    def test_producer_ids(self):
        """Whose id is not known, and what is no id."""
        for named in ({}, {"transactionalId": ""}, {"transactionalId": "new"}):
            for other in ({}, {"transactionTimeoutMs": 0}, {"transactionTimeoutMs": 900_001}, {"producerId": 5},
                          {"producerEpoch": 5}, {"producerId": -2}, {"producerId": 12345, "producerEpoch": 3}):
                with self.subTest(**named, **other):
                    fields = {"transactionalId": None, "transactionTimeoutMs": 900_000, **named, **other}
                    kafka, kontiki = (_Producer(broker, "new").ask("InitProducerId", 4, **fields)
                                      for broker in (self.kafka, self.kontiki))
                    self.assertEqual(without(kontiki, {"producerId"}), without(kafka, {"producerId"}))

    def test_producers_of_an_internal_topic(self):
        """Kontiki has none there."""
        self.begin()  # makes the topic
        answers = self.both("DescribeProducers", 0, topics=[{"name": "__consumer_offsets", "partitionIndexes": [0]}])
        self.assertEqual([codes(answer) for answer in answers], [{NONE}, {NONE}])

    def test_transactions_that_take_too_long(self):
        begun = [self.begin(timeout_ms=TIMEOUT_MS) for _ in TOO_LATE]
        for producers in begun:
            self.compare([*BEGIN, do.send(0), do.stage(5)], producers)
        for producer in itertools.chain(*begun):
            wait_until("it is aborted", lambda late=producer: "CompleteAbort" in late.describe(), PATIENCE_SECONDS)
        for steps, producers in zip(TOO_LATE, begun):
            with self.subTest(str(steps[0])):
                self.compare(steps, producers)

    def test_logins_and_rules(self):
        for api, version, body in SECURITY:
            with self.subTest(api, **body):
                self.same(api, version, **body)


if __name__ == "__main__":
    unittest.main()
