"""Administration: what Kontiki answers is what Kafka answers.

Each API is asked in its newest and its oldest version that both serve. The order of topics, partitions and settings in an
answer is of no interest. Where the two differ on purpose, a row of DIFFERENT says why.
"""
import socket
import struct
import unittest

from _beside import BesideTest, wait_until

WAIT = 30_000  # ms; without it some requests say 0, and Kafka does nothing in that time
NO_ID, OTHER_ID = "AAAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAg"
NAMES = ("name", "topic", "topicName", "resourceName", "partitionIndex", "partitionId")  # of the elements of a list
TOPIC, BROKER = 2, 4  # types of resources
SET, DELETE, APPEND, SUBTRACT = range(4)


def new_topic(name, partitions=1, replicas=1, **more):
    return {"name": name, "numPartitions": partitions, "replicationFactor": replicas, **more}


def placed(*replicas, **more):
    """A topic whose replicas the client chose: (partition, brokers) of each partition."""
    chosen = [{"partitionIndex": number, "brokerIds": brokers} for number, brokers in replicas]
    return new_topic("placed", -1, -1, assignments=chosen, **more)


def with_settings(name, **values):
    """Setting names have _ for a dot."""
    return new_topic(name, configs=[{"name": key.replace("_", "."), "value": value} for key, value in values.items()])


def partitions_of(topic, *numbers, **more):
    return {"name": topic, "partitions": [{"partitionIndex": number, **more} for number in numbers]}


def resource(kind, name, *configs):
    """configs: (name, operation, value)."""
    return {"resourceType": kind, "resourceName": name,
            "configs": [{"name": key, "configOperation": operation, "value": value} for key, operation, value in configs]}


def change(*configs):
    return {"resources": [resource(TOPIC, "settings", *configs)], "validateOnly": True}


def described(kind, name, *keys):
    return {"resources": [{"resourceType": kind, "resourceName": name, "configurationKeys": list(keys) or None}]}


def in_order(value):
    """Lists of named things sorted by their names, at any depth."""
    if isinstance(value, dict):
        return {key: in_order(one) for key, one in value.items()}
    if isinstance(value, list) and value and isinstance(value[0], dict):
        return sorted(map(in_order, value), key=lambda one: [str(one.get(name)) for name in NAMES])
    return value


def codes(answer):
    """All error codes in it."""
    if isinstance(answer, dict):
        return [code for key, value in answer.items() for code in ([value] if key == "errorCode" else codes(value))]
    return [code for one in answer for code in codes(one)] if isinstance(answer, list) else []


def fate(address, key, version):
    """What becomes of a request without a body: the error code of the answer, or "closed"."""
    host, port = address.rsplit(":", 1)
    frame = struct.pack(">hhih3sb", key, version, 7, 3, b"ask", 0)  # the last one: no tagged fields
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        connection.sendall(struct.pack(">i", len(frame)) + frame)
        answer = connection.makefile("rb").read(10)
    return struct.unpack(">h", answer[8:])[0] if answer else "closed"


# Values of settings, good and bad.
VALUES = {
    "cleanup.policy": ("compact", "compact, delete", "delete,compact", "x", "Compact", "delete,"),
    "compression.type": ("gzip", "GZIP", "x", "none", "producer", "uncompressed", ""),
    "delete.retention.ms": ("-1", "0"),
    "flush.messages": ("0", "1"),
    "max.compaction.lag.ms": ("0", "1"),
    "max.message.bytes": ("0", "-1", "2147483648", "52428800"),
    "message.timestamp.before.max.ms": ("-1", "0"),
    "message.timestamp.type": ("LogAppendTime", "logappendtime", "x"),
    "min.cleanable.dirty.ratio": ("0", "1", "1.1", "-0.1", "x", "5e-1"),
    "min.compaction.lag.ms": ("-1", "0"),
    "min.insync.replicas": ("0", "1"),
    "no.such": ("1",),
    "preallocate": ("true", "x"),
    "retention.bytes": ("-1", "0"),
    "retention.ms": ("-1", "-2", "0", "x", "", "1.5", " 5 ", "9223372036854775808", "1e3", "0x10", None),
    "segment.bytes": ("13", "1048576", "2147483647"),
    "segment.ms": ("0", "1"),
    "unclean.leader.election.enable": ("false", "x"),
}

# Why they differ; API, version, body; the error codes of Kafka, and of Kontiki.
DIFFERENT = (
    ("a client that sends no time to wait means that it should be done",
     "CreateTopics", 7, {"topics": [new_topic("hasty")], "timeoutMs": 0}, [7], [0]),
    ("Kafka looks for names that collide among older topics only",
     "CreateTopics", 7, {"topics": [new_topic("one.request"), new_topic("one_request")]}, [0, 0], [0, 17]),
    ("one request may make more partitions than Kafka's 10,000",
     "CreateTopics", 7, {"topics": [new_topic("wide", 10001)], "validateOnly": True}, [44], [0]),
    ("the coordinators' topics are made by the brokers",
     "CreateTopics", 7, {"topics": [new_topic("__transaction_state")], "validateOnly": True}, [0], [17]),
    ("a topic that is created is waited for", "Metadata", 12, {"topics": [{"name": "asked-for"}]}, [3], [0, 0]),
    ("that it can never be created is said at once", "Metadata", 12, {"topics": [{"name": "dotted_name"}]}, [3], [17]),
    ("a majority has every record, and no more are waited for",
     "IncrementalAlterConfigs", 1, change(("min.insync.replicas", SET, "2")), [0], [40]),
    ("acknowledged records are never given up",
     "IncrementalAlterConfigs", 1, change(("unclean.leader.election.enable", SET, "true")), [0], [40]),
    ("Kafka has no name for it", "IncrementalAlterConfigs", 1, change(("retention.ms", 4, "1")), [-1], [42]),
    ("what is refused is refused once",
     "IncrementalAlterConfigs", 1, {"resources": change()["resources"] * 2}, [42, 42], [42]),
    ("there are no quotas of changes to topics", "AlterClientQuotas", 1,
     {"entries": [{"entity": [{"entityType": "user", "entityName": "ann"}],
                   "ops": [{"key": "controller_mutation_rate", "value": 9.0}]}], "validateOnly": True}, [0], [42]),
    ("each partition is changed once for a request", "AlterPartitionReassignments", 0,
     {"topics": [partitions_of("settings", 0, 0, replicas=[1])], "timeoutMs": WAIT}, [0, 0, 0], [0, 0, 42]),
    ("likewise", "DeleteRecords", 2,
     {"topics": [partitions_of("settings", 0, 0, offset=0)], "timeoutMs": WAIT}, [0], [0, 42]),
)


class Topics(BesideTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for broker in (cls.kafka, cls.kontiki):
            broker.ask("CreateTopics", 7, topics=[new_topic("settings"), new_topic("two", 2), new_topic("dotted.name")])

    def both(self, api, version, connection="", **body):
        return [in_order(answer) for answer in super().both(api, version, connection, **body)]

    def check(self, api, versions, cases, but=(), **common):
        """cases: what is asked for, and the request's body; `common` goes into each."""
        for version in versions:
            for what, body in cases.items():
                with self.subTest(api=api, version=version, what=what):
                    self.same(api, version, but=but, **common, **body)

    def test_what_differs_on_purpose(self):
        for why, api, version, body, kafka, kontiki in DIFFERENT:
            with self.subTest(why=why, api=api):
                self.assertEqual([codes(answer) for answer in self.both(api, version, **body)], [kafka, kontiki])

    def test_metadata(self):
        names = ["two", "missing", "two", "bad/name", "", "x" * 250, "missing"]
        self.check("Metadata", (12, 4), {
            "topics": {"topics": [{"name": name} for name in names]},
            "none": {"topics": []},
            "what one may do": {"topics": [{"name": "two"}], "includeTopicAuthorizedOperations": True,
                                "includeClusterAuthorizedOperations": True},
        }, allowAutoTopicCreation=False)
        self.check("Metadata", (12,), {
            "an unknown id": {"topics": [{"topicId": OTHER_ID, "name": None}]},
            "an id and a name": {"topics": [{"topicId": OTHER_ID, "name": "two"}]},
        })
        self.check("Metadata", (0,), {name: {"topics": [{"name": name}]} for name in ("two", "bad/name")})

    def test_metadata_of_internal_topics(self):
        self.same("Metadata", 12, topics=[{"name": "__transaction_state"}], allowAutoTopicCreation=False)

    def test_the_groups_topic(self):
        """Tools that make it themselves take it for done when it exists; monitors warn unless it is compacted."""
        topic = "__consumer_offsets"
        asked = {"topics": [{"name": topic}], "allowAutoTopicCreation": False}
        for broker in (self.kafka, self.kontiki):
            broker.ask("FindCoordinator", 4, coordinatorKeys=["any"])  # makes it
            wait_until(f"{broker.name} has it", lambda broker=broker: codes(broker.ask("Metadata", 12, **asked))[0] == 0)
        self.check("Metadata", (12, 4), {"it": asked}, but={"partitions"})
        self.check("CreateTopics", (7, 2), {"it": {"topics": [new_topic(topic)]}}, validateOnly=True)
        self.check("DescribeConfigs", (4, 1), {"it": described(TOPIC, topic, "cleanup.policy")})

    def test_create_topics(self):
        first = (0, [1])
        names = ("", ".", "..", "bad/name", "a b", "x" * 249, "x" * 250, "é")
        asked = {
            "one that exists": new_topic("two"), "one that collides": new_topic("dotted_name"),
            "the default numbers": new_topic("new", -1, -1),
            **{f"the name {name[:9]!r}{len(name)}": new_topic(name) for name in names},
            **{f"{count} partitions": new_topic("new", count) for count in (0, -2)},
            **{f"{count} replicas": new_topic("new", 1, count) for count in (0, -2, 2, 100)},
            "lists": placed((1, [1]), first), "a gap": placed(first, (2, [1])), "partition -1": placed((-1, [1])),
            "a partition twice": placed(first, first), "an unknown broker": placed((0, [9])),
            "a broker twice": placed((0, [1, 1])), "no broker": placed((0, [])),
            "unequal lists": placed(first, (1, [1, 9])),
            "lists and a count": {**placed(first), "numPartitions": 1},
            "lists and a factor": {**placed(first), "replicationFactor": 1},
            "an unknown setting": with_settings("new", no_such="1"), "a bad value": with_settings("new", retention_ms="x"),
            "no value": with_settings("new", retention_ms=None),
        }
        self.check("CreateTopics", (7, 2), {what: {"topics": [topic]} for what, topic in asked.items()},
                   but={"configs"}, validateOnly=True)
        repeated = {"topics": [new_topic("again"), new_topic("once"), new_topic("again", 2)]}
        self.check("CreateTopics", (7, 2), {"nothing": {"topics": []}, "one twice": repeated}, but={"configs"},
                   validateOnly=True)
        self.same("Metadata", 12, topics=[{"name": "new"}, {"name": "once"}], allowAutoTopicCreation=False)

    def test_the_metadata_is_no_topic(self):
        self.same("CreateTopics", 7, but={"configs"}, topics=[new_topic("__cluster_metadata")], validateOnly=True)

    def test_a_topic_is_copied_from_kafka(self):
        """With all its settings, as tools do: what means nothing here does no harm while it has its default."""
        kafka = self.kafka.ask("DescribeConfigs", 4, **described(TOPIC, "settings"))["results"][0]["configs"]
        for setting in kafka:
            with self.subTest(setting=setting["name"]):
                copy = new_topic("copy", configs=[{"name": setting["name"], "value": setting["value"]}])
                self.assertEqual(codes(self.kontiki.ask("CreateTopics", 7, topics=[copy], validateOnly=True)), [0])

    def test_delete_topics(self):
        self.check("DeleteTopics", (6,), {
            "unknown ones": {"topics": [{"name": "missing"}, {"name": "bad/name"}, {"name": ""}]},
            "an unknown id": {"topics": [{"name": None, "topicId": OTHER_ID}]},
            "neither": {"topics": [{"name": None, "topicId": NO_ID}]},
            "both": {"topics": [{"name": "two", "topicId": OTHER_ID}]},
            "nothing": {"topics": []},
        }, timeoutMs=WAIT)
        self.check("DeleteTopics", (5, 1), {"unknown ones": {"topicNames": ["missing", "bad/name"]}}, timeoutMs=WAIT)

    def test_a_topic_named_twice_is_not_deleted(self):
        self.both("CreateTopics", 7, topics=[new_topic("kept")])
        self.check("DeleteTopics", (1,), {"by name": {"topicNames": ["kept", "kept", "missing"]}}, timeoutMs=WAIT)
        self.same("Metadata", 12, topics=[{"name": "kept"}], allowAutoTopicCreation=False)

    def test_create_partitions(self):
        asked = {f"{count} in all": {"name": "two", "count": count, "assignments": None}
                 for count in (-1, 0, 1, 2, 3, 10_001)}
        for what, lists in {"a list": [[1]], "no list": [], "too many": [[1], [1]], "an unknown broker": [[9]],
                            "no broker": [[]], "a broker twice": [[1, 1]]}.items():
            asked[what] = {"name": "two", "count": 3, "assignments": [{"brokerIds": brokers} for brokers in lists]}
        for name in ("missing", "bad/name", ""):
            asked[f"the topic {name!r}"] = {"name": name, "count": 3, "assignments": None}
        cases = {what: {"topics": [topic]} for what, topic in asked.items()}
        cases["one twice"] = {"topics": [asked["3 in all"], asked["2 in all"]]}
        self.check("CreatePartitions", (3, 0), cases, validateOnly=True, timeoutMs=WAIT)

    def test_values_of_settings(self):
        cases = {f"{name}={value!r}": change((name, SET, value)) for name, values in VALUES.items() for value in values}
        self.check("IncrementalAlterConfigs", (1, 0), cases)

    def test_changes_of_settings(self):
        items = (("cleanup.policy", "compact"), ("cleanup.policy", None), ("retention.ms", "1"), ("no.such", "1"))
        self.check("IncrementalAlterConfigs", (1, 0), {
            **{f"operation {operation} on {name} with {value!r}": change((name, operation, value))
               for operation in (APPEND, SUBTRACT) for name, value in items},
            "one that is not set": change(("retention.ms", DELETE, None)),
            "one twice": change(("retention.ms", SET, "1"), ("retention.ms", SET, "2")),
            "a good and a bad one": change(("retention.ms", SET, "1"), ("no.such", SET, "1")),
            "nothing": change(),
            **{f"type {kind}": {"resources": [resource(kind, "x")], "validateOnly": True} for kind in (0, 1, 3, 64)},
        })
        self.check("AlterConfigs", (2, 0), {
            f"{configs}": change(*((name, SET, value) for name, value in configs))
            for configs in ([("retention.ms", "5")], [("retention.ms", None)], [], [("retention.ms", "x")],
                            [("no.such", "1")], [("retention.ms", "1"), ("retention.ms", "2")])})

    def test_settings_of_a_broker_that_is_not_there(self):
        self.check("IncrementalAlterConfigs", (1, 0), {
            f"broker {name!r}": {"resources": [resource(BROKER, name, ("log.retention.ms", DELETE, None))]}
            for name in ("2", "-1", "x")}, validateOnly=True)

    def test_settings_are_shown_as_they_were_set(self):
        shown = described(TOPIC, "shown", "cleanup.policy", "max.message.bytes", "preallocate")
        self.both("CreateTopics", 7, topics=[with_settings("shown", cleanup_policy="compact, delete", preallocate="TRUE")])
        for configs in ([], [("cleanup.policy", SUBTRACT, "compact"), ("max.message.bytes", SET, " 1000 ")],
                        [("cleanup.policy", APPEND, "compact")], [("cleanup.policy", DELETE, None)]):
            self.same("IncrementalAlterConfigs", 1, resources=[resource(TOPIC, "shown", *configs)])
            self.check("DescribeConfigs", (4, 1), {f"after {configs}": shown}, includeSynonyms=True)
        self.same("AlterConfigs", 2, resources=[resource(TOPIC, "shown", ("preallocate", SET, "true"))])
        self.same("DescribeConfigs", 4, includeSynonyms=True, **shown)

    def test_describe_configs(self):
        # Kafka 4 has another default of message.timestamp.after.max.ms; the others have no default of the broker in Kafka.
        alike = ("compression.type", "min.insync.replicas", "retention.bytes", "retention.ms", "segment.bytes", "segment.ms")
        self.check("DescribeConfigs", (4, 1), {
            "a topic": described(TOPIC, "settings", *alike), "an unknown setting": described(TOPIC, "settings", "no.such"),
            **{f"topic {name!r}": described(TOPIC, name) for name in ("missing", "bad/name", "")},
            **{f"broker {name!r}": described(BROKER, name) for name in ("", "2", "x", "-1")},
            **{f"type {kind}": described(kind, "x") for kind in (0, 1, 3, 64, -1)},
            "nothing": {"resources": []},
        })

    def test_settings_of_a_broker(self):
        """Which of them the operator chose, and which are defaults."""
        names = ("auto.create.topics.enable", "default.replication.factor", "node.id", "num.partitions", "log.segment.bytes")
        self.check("DescribeConfigs", (4, 1), {name: described(BROKER, "1", name) for name in names}, but={"readOnly"})

    def test_the_cluster(self):
        self.check("DescribeCluster", (1, 0), {"plain": {}, "what one may do": {"includeClusterAuthorizedOperations": True}})
        self.check("DescribeCluster", (1,), {f"endpoints of type {kind}": {"endpointType": kind} for kind in (0, 2, 3)},
                   but={"endpointType"})
        self.check("UnregisterBroker", (0,), {f"broker {broker}": {"brokerId": broker} for broker in (99, -1)})
        progress = {"highWatermark", "logEndOffset", "lastFetchTimestamp", "lastCaughtUpTimestamp", "replicaDirectoryId"}
        self.check("DescribeQuorum", (2, 0), {
            topic: {"topics": [{"topicName": topic, "partitions": [{"partitionIndex": 0}]}]}
            for topic in ("__cluster_metadata", "two")}, but={"nodes", *progress})

    def test_partitions(self):
        two = {"topic": "two", "partitions": [0, 1]}
        unknown = [{"topic": "missing", "partitions": [0]}, {"topic": "two", "partitions": [99, 0]}]
        self.check("DescribeLogDirs", (4, 1), {
            "known": {"topics": [two]}, "unknown": {"topics": unknown}, "none": {"topics": []}},
            but={"logDir", "totalBytes", "usableBytes"})
        self.check("ElectLeaders", (2, 0), {"known": {"topicPartitions": [two]}, "unknown": {"topicPartitions": unknown}},
                   timeoutMs=WAIT)
        self.check("DeleteRecords", (2, 0), {
            what: {"topics": [partitions_of(topic, *numbers, offset=offset)]}
            for what, topic, numbers, offset in (
                ("nothing", "two", (0, 1), 0), ("all", "two", (0,), -1), ("beyond", "two", (0,), 5), ("-2", "two", (0,), -2),
                ("unknown", "missing", (0,), 0), ("others", "two", (99, -1), 0))}, timeoutMs=WAIT)

    def test_reassignments(self):
        self.check("AlterPartitionReassignments", (0,), {
            what: {"topics": [partitions_of(topic, number, replicas=replicas)]}
            for what, topic, number, replicas in (
                ("as it is", "two", 0, [1]), ("none to withdraw", "two", 0, None), ("no replicas", "two", 0, []),
                ("an unknown broker", "two", 0, [9]), ("a broker twice", "two", 0, [1, 1]), ("broker -1", "two", 0, [-1]),
                ("no such topic", "missing", 0, [1]), ("no such partition", "two", 99, None))}, timeoutMs=WAIT)
        self.check("ListPartitionReassignments", (0,), {
            "all": {"topics": None}, "none": {"topics": []},
            "unknown": {"topics": [{"name": "missing", "partitionIndexes": [0]}]}})

    def test_quotas(self):
        asked = {"all": [], "any user": [("user", 2, None)], "one user": [("user", 0, "ann")], "nobody": [("user", 0, None)],
                 "any and a name": [("user", 2, "ann")], "no type": [("", 2, None)], "match 3": [("user", 3, None)],
                 "a type twice": [("user", 2, None)] * 2}
        self.check("DescribeClientQuotas", (1, 0), {
            what: {"components": [{"entityType": kind, "matchType": match, "match": name} for kind, match, name in filters]}
            for what, filters in asked.items()})

    def test_pages_of_topics(self):
        two = [{"name": "two"}]
        self.check("DescribeTopicPartitions", (0,), {
            "twice": {"topics": two * 2}, "one partition": {"topics": two, "responsePartitionLimit": 1},
            **{f"from partition {number}": {"topics": two, "cursor": {"topicName": "two", "partitionIndex": number}}
               for number in (-1, 1, 77)}})
        self.check("DescribeTopicPartitions", (0,), {name: {"topics": [{"name": name}]} for name in ("missing", "bad/name")},
                   but={"topicAuthorizedOperations"})

    def test_unknown_versions(self):
        for key, version in ((18, 5), (18, 99), (18, -1), (3, 99), (3, -1), (19, 8), (7, 0), (999, 0), (-1, 0)):
            with self.subTest(key=key, version=version):
                self.assertEqual(fate(self.kontiki.address, key, version), fate(self.kafka.address, key, version))


if __name__ == "__main__":
    unittest.main()
