"""Clients read the committed offsets from __consumer_offsets."""
import struct
import unittest

import confluent_kafka
from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, CommandTest

TOPIC = "__consumer_offsets"


def offset_key(key: bytes) -> tuple[str, int] | None:
    """Returns the group and the partition, or None for the record of a group."""
    version, size = struct.unpack_from(">hh", key)
    return (key[4:4 + size].decode(), int.from_bytes(key[-4:])) if version == 1 else None


class OffsetRecords(CommandTest):
    def commit(self, group: str, offset: int) -> None:
        line = f"group reset-offsets {group} --topic orders --to-offset {offset}"
        wait_until("the offset is committed", lambda: self.attempt(line)[0] == 0, HANG_SECONDS)

    def fill(self) -> None:
        self.do("topic create orders -p 1")
        self.do("produce orders", stdin="x\n" * 9)

    def test_a_reader_follows_commits_and_deletions_through_a_change_of_leaders(self) -> None:
        brokers = self.use(*self.cluster(1, 2, 3))
        self.fill()
        for group in ("billing", "shipping"):
            self.commit(group, 1)
        self.wait_in_step(brokers, TOPIC, 3)
        reader = confluent_kafka.Consumer({"bootstrap.servers": self.at[1], "group.id": "reader", "log_level": 0,
                                           "enable.auto.commit": False, "auto.offset.reset": "error"})
        self.addCleanup(reader.close)
        reader.assign([confluent_kafka.TopicPartition(TOPIC, number, confluent_kafka.OFFSET_BEGINNING)
                       for number in range(len(self.describe(brokers, TOPIC)))])
        table: dict[str, int] = {}
        places: dict[str, int] = {}  # the partition that has the group's records
        positions: dict[int, int] = {}

        def has(wanted: dict[str, int]) -> bool:
            while (record := reader.poll(0.05)) is not None:
                self.assertIsNone(record.error())
                self.assertGreater(record.offset(), positions.get(record.partition(), -1))
                positions[record.partition()] = record.offset()
                if key := offset_key(record.key()):
                    places[key[0]] = record.partition()
                    table.pop(key[0], None)
                    if record.value() is not None:
                        table[key[0]] = int.from_bytes(record.value()[2:10])
            return table == wanted

        wait_until("the current offsets have come", lambda: has({"billing": 1, "shipping": 1}), HANG_SECONDS)
        self.commit("billing", 2)
        wait_until("the new commit has come", lambda: has({"billing": 2, "shipping": 1}), HANG_SECONDS)
        self.do("group delete shipping")
        self.leader_of(brokers, TOPIC, places["shipping"]).kill()
        self.commit("billing", 3)
        wait_until("the deletion has come", lambda: has({"billing": 3}), HANG_SECONDS)

    def test_the_commands_read_it_and_only_with_the_right(self) -> None:
        self.use_secured_broker()
        self.fill()
        self.commit("billing", 1)
        self.assertEqual(len(self.records(TOPIC)), 1)
        self.assertEqual(len(self.records(f"{TOPIC} --from -5")), 1)
        for user, topic in (("tenant", "shop.*"), ("monitor", TOPIC)):
            self.do(f"user add {user}", stdin="its-secret\n")
            self.do(f"acl allow {user} read --topic {topic}")
        self.log_in("tenant", "its-secret")
        self.fails(f"consume {TOPIC} -e", REFUSED, TOPIC)
        self.log_in("monitor", "its-secret")
        self.assertEqual(len(self.records(TOPIC)), 1)


if __name__ == "__main__":
    unittest.main()
