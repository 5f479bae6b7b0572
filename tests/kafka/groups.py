"""Consumer groups: what Kontiki answers to members and administrators is what Kafka answers.

Each test plays the same at both brokers and compares all answers, but for the order of lists, which in Kafka is that of its
hash tables, and for topics without partitions, which Kafka leaves out. What else differs, on purpose or harmlessly, is not
asked for here:
- Which protocol wins with equal votes, and who leads after the leader has left, is chance in Kafka (docs/design/groups.md).
- A static member that comes back with other topics gets its old assignment in Kafka; here the group assigns anew (docs/design/groups.md).
- A group or partition that one request names twice: one of the brokers answers it once, the other twice (docs/reference/limits.md).
- SyncGroup 5 without protocol type and name is refused by Kafka, and served here.
- Kafka never answers a JoinGroup that its member has sent anew meanwhile, nor the waiting SyncGroup of one that leaves.
- A join that is refused leaves an Empty group in Kafka. An OffsetDelete that leaves no offsets deletes the group in Kafka.
- While members join, OffsetDelete also spares the topics of the newcomers; Kafka only those of the last generation.
- Offsets of a deleted topic are gone at once; in Kafka later.
"""
import base64
import struct
import unittest

from _beside import BesideTest, ClientError, wait_until, without

NEWEST, OLDEST = 1, 0
VERSIONS = {"JoinGroup": (0, 9), "SyncGroup": (0, 5), "Heartbeat": (0, 4), "LeaveGroup": (0, 5), "OffsetCommit": (2, 9),
            "OffsetFetch": (1, 9), "DescribeGroups": (0, 5), "ListGroups": (0, 5), "DeleteGroups": (0, 2),
            "OffsetDelete": (0, 0)}
IGNORED = {"throttleTimeMs", "errorMessage", "clientHost", "port"}
STATES = ("nothing", "offsets", "completing", "stable", "preparing", "left")
WITH_MEMBERS = ("completing", "stable", "preparing")
TOPICS = ("t", "u")
HUNG_UP = "EOFException"
METADATA_MAX = 4096  # offset.metadata.max.bytes
SOME_PARTITIONS = [{"name": name, "partitionIndexes": [0, 1, 9]} for name in ("u", "unknown", "t")]
NOT_READY = (14, 15, 16, 51)  # COORDINATOR_LOAD_IN_PROGRESS, ..._NOT_AVAILABLE, NOT_COORDINATOR, CONCURRENT_TRANSACTIONS


def in_json(data):
    return base64.b64encode(data).decode()


def protocols(names="range", topic="t"):
    """As members offer them, the first preferred; each with a consumer's subscription to the topic."""
    subscription = struct.pack(f">hih{len(topic)}si", 0, 1, len(topic), topic.encode(), -1)
    return [{"name": name, "metadata": in_json(subscription)} for name in names.split()]


def partitions(*numbers, topic="t", **fields):
    return [{"name": topic, "partitions": [{"partitionIndex": number} | fields for number in numbers]}]


def translate(value, words):
    """A copy in which these strings are replaced by others, at any depth."""
    if isinstance(value, dict):
        return {key: translate(one, words) for key, one in value.items()}
    if isinstance(value, list):
        return [translate(one, words) for one in value]
    return words.get(value, value) if isinstance(value, str) else value


def in_order(value):
    """A copy with sorted lists and without topics that have no partitions."""
    if isinstance(value, dict):
        return {key: in_order(one) for key, one in value.items()}
    if isinstance(value, list):
        return sorted((in_order(one) for one in value if not isinstance(one, dict) or one.get("partitions") != []), key=str)
    return value


class Group:
    """A consumer group at one of the brokers, and its members, which have names. In requests "@name" is a member's id."""

    def __init__(self, broker, name, age):
        self.broker = broker
        self.name = name
        self.age = age
        self.ids = {}
        self.generations = {}
        self.log = []  # (request, answer)

    def body(self, api, version, who):
        """What a member says that behaves."""
        group = {"groupId": self.name}
        member = group | {"memberId": self.ids.get(who, "")}
        generation = self.generations.get(who, -1)
        bodies = {
            "JoinGroup": member | {"sessionTimeoutMs": 30_000, "rebalanceTimeoutMs": 60_000, "protocolType": "consumer",
                                   "protocols": protocols()},
            "SyncGroup": member | {"generationId": generation, "protocolType": "consumer", "protocolName": "range",
                                   "assignments": [{"memberId": one, "assignment": in_json(name.encode())}
                                                   for name, one in self.ids.items()]},
            "Heartbeat": member | {"generationId": generation},
            "LeaveGroup": member if version < 3 else group | {"members": [{"memberId": member["memberId"]}]},
            "OffsetCommit": member | {"generationIdOrMemberEpoch": generation,
                                      "topics": partitions(0, committedOffset=5, committedMetadata="m")},
            "OffsetFetch": {"groups": [group | {"topics": None}]} if version >= 8 else group | {"topics": SOME_PARTITIONS},
            "DescribeGroups": {"groups": [self.name]},
            "DeleteGroups": {"groupsNames": [self.name]},
            "OffsetDelete": group | {"topics": partitions(0) + partitions(0, topic="u") + partitions(0, topic="unknown")},
        }
        return bodies.get(api, {})

    def begin(self, api, who="", **fields):
        """Of a request that may wait; with fields other than a member has them that behaves."""
        version = fields.pop("version", VERSIONS[api][self.age])
        body = self.body(api, version, who) | translate(fields, {f"@{name}": one for name, one in self.ids.items()})
        number = self.broker.begin(api, version, f"{self.name} {api} {who}", **body)
        return number, who, f"{api} {version} {who} {fields}"

    def end(self, call):
        number, who, request = call
        try:
            answer = self.broker.end(number)
        except ClientError as error:
            if HUNG_UP not in f"{error}":
                raise
            answer = HUNG_UP
        if answer and "generationId" in answer and answer["errorCode"] in (0, 79):  # 79: MEMBER_ID_REQUIRED
            self.ids[who] = answer["memberId"]
            self.generations[who] = answer["generationId"]
        self.log.append((request, answer))
        return answer

    def ask(self, api, who="", **fields):
        return self.end(self.begin(api, who, **fields))

    def enter(self, who, **fields):
        """A new member begins to join; its request has arrived when this returns."""
        if self.age == NEWEST and "groupInstanceId" not in fields:
            self.ask("JoinGroup", who, **fields)
        before = self.member_ids()
        call = self.begin("JoinGroup", who, **fields)
        self.ids[who], = wait_until(f"{who} is in the group", lambda: self.member_ids() - before)
        return call

    def assign(self, *members, **fields):
        """All of them bring their SyncGroup, the leader, which is the first, as the last."""
        for call in [self.begin("SyncGroup", who, **fields) for who in reversed(members)]:
            self.end(call)

    def reach(self, state):
        """One of STATES. a leads, b joins."""
        if state == "offsets":
            self.ask("OffsetCommit")
        if state in ("completing", "stable", "preparing", "left"):
            self.end(self.enter("a"))
        if state in ("stable", "preparing", "left"):
            self.assign("a")
        if state == "preparing":
            self.enter("b")
        if state == "left":
            self.ask("LeaveGroup", "a")

    def describe(self):
        """As it is now; not for the log."""
        return self.broker.ask("DescribeGroups", 5, groups=[self.name])["groups"][0]

    def member_ids(self):
        return {member["memberId"] for member in self.describe()["members"]}

    def answers(self):
        names = {one: name for name, one in self.ids.items()}
        return [(request, in_order(translate(without(answer, IGNORED), names))) for request, answer in self.log]


# What changes nothing, in whatever state the group is.
BAD_REQUESTS = [
    *[(api, who, fields) for api in ("SyncGroup", "Heartbeat") for who, fields in [
        ("a", {}), ("b", {}), ("a", {"groupId": ""}), ("a", {"memberId": "nobody"}), ("a", {"memberId": ""}),
        ("a", {"generationId": 0}), ("a", {"generationId": -1}), ("a", {"generationId": 99}),
        ("a", {"groupInstanceId": "i"})]
      if (api, fields) != ("SyncGroup", {})],
    ("SyncGroup", "a", {"protocolType": "connect"}), ("SyncGroup", "a", {"protocolName": "sticky"}),
    *[("OffsetCommit", who, fields) for who, fields in [
        ("a", {"generationIdOrMemberEpoch": 0}), ("a", {"generationIdOrMemberEpoch": 99}), ("a", {"memberId": "nobody"}),
        ("b", {}), ("a", {"groupInstanceId": "i"}), ("a", {"topics": partitions(0, topic="unknown")}),
        ("a", {"topics": []})]],
    ("OffsetFetch", "", {}), ("DescribeGroups", "", {}),
    *[("JoinGroup", "new", fields) for fields in [
        {"groupId": ""}, {"memberId": "nobody"}, {"sessionTimeoutMs": 5_999}, {"sessionTimeoutMs": 1_800_001},
        {"sessionTimeoutMs": -1}, {"protocols": []}, {"protocolType": ""}]],
]
# What a group with members refuses as well.
INCONSISTENT = [("JoinGroup", "new", {"protocols": protocols("sticky")}),
                *[("JoinGroup", who, {"protocolType": "connect"}) for who in ("new", "a")]]


class Groups(BesideTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for broker in (cls.kafka, cls.kontiki):
            broker.ask("CreateTopics", 7, topics=[{"name": name, "numPartitions": 3, "replicationFactor": 1}
                                                  for name in TOPICS])
            wait_until("there are coordinators", lambda broker=broker: cls.is_ready(broker))

    @classmethod
    def is_ready(cls, broker):
        found = broker.ask("FindCoordinator", 5, keyType=0, coordinatorKeys=["any"])["coordinators"][0]
        return found["errorCode"] == 0 and broker.ask("Heartbeat", 4, groupId="any")["errorCode"] not in NOT_READY

    def play(self, what, scenario, ages=(OLDEST, NEWEST)):
        for age in ages:
            with self.subTest(what, age=("oldest", "newest")[age]):
                answers = []
                for broker in (self.kafka, self.kontiki):
                    group = Group(broker, f"{self.id()} {what} {age}", age)
                    scenario(group)
                    answers.append(group.answers())
                for kafka, kontiki in zip(*answers):
                    self.assertEqual(kontiki, kafka, "Kontiki, then Kafka")

    def test_coordinators(self):
        for version, kind in ((0, 0), (1, 0), (1, 2), (5, 0), (5, 3), (5, -1)):
            keys = {"coordinatorKeys": ["g", "", "a b/ü"]} if version > 3 else {"key": "g"}
            with self.subTest(version=version, kind=kind):
                self.same("FindCoordinator", version, keyType=kind, **keys)

    def test_a_round_of_two_members(self):
        def scenario(group):
            group.reach("stable")
            joining = group.enter("b")
            for who in ("a", "b"):
                group.ask("Heartbeat", who)
            group.ask("JoinGroup", "a")
            group.end(joining)
            group.ask("JoinGroup", "b")  # again, as if the answer was lost
            group.assign("a", "b")
            for api in ("JoinGroup", "SyncGroup", "Heartbeat", "OffsetCommit", "OffsetFetch", "DescribeGroups"):
                group.ask(api, "b")
            joining = group.begin("JoinGroup", "b", protocols=protocols("range", "u"))
            wait_until("it is asked to join", lambda: group.describe()["groupState"] == "PreparingRebalance")
            group.ask("JoinGroup", "a")
            group.end(joining)
            group.ask("LeaveGroup", "b")
            group.ask("Heartbeat", "a")
            group.ask("JoinGroup", "a")
            group.ask("SyncGroup", "a", assignments=[{"memberId": "nobody", "assignment": ""}])
            for api in ("LeaveGroup", "LeaveGroup", "JoinGroup", "DescribeGroups", "DeleteGroups", "DescribeGroups",
                        "OffsetFetch"):
                group.ask(api, "a")
        self.play("round", scenario)

    def test_bad_requests_in_each_state(self):
        for state in STATES:
            def scenario(group, state=state):
                group.reach(state)
                for api, who, fields in BAD_REQUESTS + INCONSISTENT * (state in WITH_MEMBERS):
                    if group.age == NEWEST or "groupInstanceId" not in fields:
                        group.ask(api, who, **fields)
            self.play(state, scenario)

    def test_which_protocol_is_chosen(self):
        for votes in (["x y z", "y x z", "y z x"], ["x y", "y x", "y x"], ["x y", "y x z", "y z"],
                      ["x y z", "z y x", "z x y"]):
            def scenario(group, votes=votes):
                first, *others = (protocols(names) for names in votes)
                group.end(group.enter("a", protocols=first))
                waiting = [group.enter(f"{i}", protocols=offered) for i, offered in enumerate(others)]
                group.ask("JoinGroup", "a", protocols=first)
                for call in waiting:
                    group.end(call)
            self.play(f"{votes}", scenario, [NEWEST])

    def test_static_members(self):
        one, other, unknown = ({"groupInstanceId": name} for name in ("i", "k", "unknown"))

        def scenario(group):
            group.ask("JoinGroup", "a", **one)
            group.ask("SyncGroup", "a", **one)
            joining = group.enter("b", **other)
            group.ask("JoinGroup", "a", **one)
            group.end(joining)
            group.assign("a", "b")
            for who, fields in (("a", one), ("a", {}), ("a", other), ("a", unknown), ("b", one), ("b", other)):
                for api in ("Heartbeat", "SyncGroup", "OffsetCommit"):
                    group.ask(api, who, **fields)
            group.ask("JoinGroup", "c", **other)  # in place of b, without a rebalance
            for who in ("b", "c"):
                for api in ("Heartbeat", "SyncGroup", "OffsetCommit", "JoinGroup"):
                    group.ask(api, who, **other)
            group.ask("LeaveGroup", members=[{"memberId": "@b"} | other])
            group.ask("JoinGroup", "d", **one)  # in place of a: leads, and is not to assign
            group.ask("SyncGroup", "d", **one)
            group.ask("JoinGroup", "e", version=5, **one)  # must not know that it leads
            group.ask("Heartbeat", "c", **other)
            group.ask("DescribeGroups")
            joining = group.begin("JoinGroup", "e", protocols=protocols("range", "u"), **one)
            wait_until("it is asked to join", lambda: group.describe()["groupState"] == "PreparingRebalance")
            again = group.begin("JoinGroup", "f", **one)
            group.end(joining)  # fenced
            group.ask("JoinGroup", "c", **other)
            group.end(again)
            group.ask("LeaveGroup", members=[{"memberId": ""} | one, {"memberId": ""} | one, {"memberId": "@c"} | unknown,
                                             {"memberId": "@b"} | other, {"memberId": "@c"}, {"memberId": ""}])
            group.ask("DescribeGroups")
        self.play("static", scenario, [NEWEST])

    def test_members_that_are_late(self):
        hurried = {"rebalanceTimeoutMs": 2_000}

        def scenario(group):
            group.end(group.enter("a", **hurried))
            group.assign("a")
            group.end(group.enter("b", **hurried))  # a does not join again
            for api in ("Heartbeat", "JoinGroup"):
                group.ask(api, "a")
            wait_until("b is out, which brings no SyncGroup", lambda: not group.describe()["members"])
            for api in ("Heartbeat", "DescribeGroups"):
                group.ask(api, "b")
        self.play("late", scenario, [NEWEST])

    def test_leaving(self):
        def scenario(group, state):
            group.reach(state)
            for members in ([], ["nobody", "nobody"], ["@a", "@a", "@b", ""]):
                if group.age == NEWEST:
                    group.ask("LeaveGroup", members=[{"memberId": one} for one in members])
            for who in ("b", "a", "a"):
                group.ask("LeaveGroup", who)
        for state in STATES[1:]:
            self.play(state, lambda group, state=state: scenario(group, state))

    def test_groups_that_are_not_there(self):
        for api, fields in (("LeaveGroup", {}), ("OffsetDelete", {}), ("OffsetDelete", {"groupId": ""}),
                            ("DeleteGroups", {})):
            self.play(f"{api} {fields}", lambda group, api=api, fields=fields: group.ask(api, **fields))

    def test_offsets(self):
        def commit(number, offset=5, metadata="m", epoch=-1):
            return partitions(number, committedOffset=offset, committedMetadata=metadata, committedLeaderEpoch=epoch)

        def scenario(group):
            longest = "x" * METADATA_MAX
            group.ask("OffsetFetch")
            for topics in (commit(0, 7, longest, 3), commit(0, 8, longest + "x"), commit(1, 2**62, None), commit(2, -1, ""),
                           commit(9), commit(-1), partitions(0, topic="unknown"), [], partitions(1, topic="u"),
                           partitions(*range(5), committedOffset=3)):
                group.ask("OffsetCommit", topics=topics)
                group.ask("OffsetFetch")
            group.ask("OffsetFetch", version=2, topics=None)
            for fields in ({"groupId": ""}, {"memberId": "nobody"}, {"generationIdOrMemberEpoch": 0}):
                group.ask("OffsetCommit", **fields)
            group.ask("OffsetFetch", version=9, requireStable=True, groups=[
                {"groupId": name, "topics": topics}
                for name, topics in ((group.name, SOME_PARTITIONS), ("unknown", SOME_PARTITIONS), ("none", None))])
            group.ask("DescribeGroups")
        self.play("offsets", scenario)

    def test_offsets_of_an_open_transaction(self):
        def scenario(group):
            def ask(api, version, **fields):
                """When the coordinator is there, and ready for it."""
                def answer():
                    given = group.broker.ask(api, version, **fields)
                    return given if given.get("errorCode") not in NOT_READY else None
                return wait_until(api, answer)
            name = group.name
            ask("FindCoordinator", 3, keyType=1, key=name)
            producer = ask("InitProducerId", 4, transactionalId=name, transactionTimeoutMs=60_000)
            transaction = {"transactionalId": name} | {key: producer[key] for key in ("producerId", "producerEpoch")}
            group.ask("OffsetCommit")
            ask("AddOffsetsToTxn", 3, groupId=name, **transaction)
            ask("TxnOffsetCommit", 3, groupId=name, topics=partitions(0, 1, committedOffset=9), **transaction)
            fetches = [{"version": version, "requireStable": stable} for version in (7, 9) for stable in (True, False)]
            for fields in fetches:
                group.ask("OffsetFetch", **fields)
            ask("EndTxn", 3, committed=True, **transaction)
            wait_until("the transaction's offsets count", lambda: not group.broker.ask(
                "OffsetFetch", 7, groupId=name, topics=None, requireStable=True)["topics"][0]["partitions"][0]["errorCode"])
            for fields in fetches:
                group.ask("OffsetFetch", **fields)
        self.play("transaction", scenario, [NEWEST])

    def test_deletion_of_groups_and_offsets(self):
        def scenario(group, state):
            group.reach(state)
            for who in ("a", ""):  # one of them may
                group.ask("OffsetCommit", who, topics=partitions(0, 1, committedOffset=1))
            for api in ("OffsetDelete", "OffsetFetch", "DeleteGroups", "OffsetFetch", "DeleteGroups", "OffsetDelete"):
                group.ask(api)
            group.ask("DeleteGroups", groupsNames=["", "unknown", group.name])
        for state in STATES:
            self.play(state, lambda group, state=state: scenario(group, state))

    def test_lists_of_groups(self):
        filters = [{"version": version} for version in range(6)] + [{"statesFilter": names} for names in (
            ["Stable"], ["stable"], ["Empty", "unknown"], ["Dead"], ["unknown"], [""],
            ["PreparingRebalance", "completingrebalance"])]
        filters += [{"typesFilter": names} for names in (["classic"], ["Classic", "unknown"], ["consumer"], ["unknown"])]

        def scenario(group):
            for state in STATES:
                Group(group.broker, f"{group.name} {state}", NEWEST).reach(state)
            for fields in filters:
                answer = group.ask("ListGroups", **fields)
                answer["groups"] = [one for one in answer["groups"] if one["groupId"].startswith(group.name)]
        self.play("lists", scenario, [NEWEST])


if __name__ == "__main__":
    unittest.main()
