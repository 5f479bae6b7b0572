"""aiokafka. Its event loop runs during each operation, and while the member polls."""
import asyncio
import contextlib
import sys

import aiokafka
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, ConsumerRebalanceListener, TopicPartition
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
from aiokafka.errors import CommitFailedError, IllegalStateError
from aiokafka.helpers import create_ssl_context

from _base import AdapterBase, decode, emit, encode, settings

LOOP = asyncio.new_event_loop()


def blocking(method):
    return lambda self, **given: LOOP.run_until_complete(method(self, **given))


def with_admin(method):
    @blocking
    async def call(self, **given):
        admin = AIOKafkaAdminClient(**self.common)
        await admin.start()
        try:
            return await method(self, admin, **given)
        finally:
            await admin.close()
    return call


class Assignments(ConsumerRebalanceListener):
    def on_partitions_assigned(self, assigned):
        emit(event="assigned", partitions=sorted(one.partition for one in assigned))

    def on_partitions_revoked(self, revoked):
        emit(event="assigned", partitions=[])


class AioKafka(AdapterBase):
    def __init__(self, brokers):
        super().__init__(brokers)
        self.common = {"bootstrap_servers": brokers}
        if given := settings():
            self.common.update(
                security_protocol=given["security.protocol"], sasl_mechanism=given["sasl.mechanism"],
                ssl_context=create_ssl_context(cafile=given["ssl.ca.location"]),
                sasl_plain_username=given["sasl.username"], sasl_plain_password=given["sasl.password"])
        self.member, self.commits = None, False

    def op_hello(self):
        return {"version": aiokafka.__version__}

    # ---- records

    @blocking
    async def op_produce(self, topic, records, codec="none", idempotent=False):
        async with AIOKafkaProducer(**self.common, acks="all", enable_idempotence=idempotent,
                                    compression_type=None if codec == "none" else codec) as producer:
            sent = [await producer.send(topic, decode(one["value"]), decode(one.get("key")), one["partition"],
                                        one.get("timestamp"),
                                        [(name, decode(value)) for name, value in one.get("headers", [])])
                    for one in records]
            return {"places": [[one.partition, one.offset] for one in await asyncio.gather(*sent)]}

    @blocking
    async def op_stream(self, topic, count, per_second, idempotent):
        async with AIOKafkaProducer(**self.common, acks="all", enable_idempotence=idempotent, linger_ms=5) as producer:
            sent, begin = [], LOOP.time()
            for number in range(count):
                await asyncio.sleep(begin + number / per_second - LOOP.time())
                sent.append(await producer.send(topic, b"%d" % number, b"%d" % (number % 97)))
            await asyncio.wait(sent)
        return {"acknowledged": [number for number, one in enumerate(sent) if not one.exception()],
                "failed": [number for number, one in enumerate(sent) if one.exception()]}

    @blocking
    async def op_transact(self, topic, transactional, parts):
        producer = AIOKafkaProducer(**self.common, transactional_id=transactional)
        await producer.start()
        for part in parts:
            await producer.begin_transaction()
            for partition, value in enumerate(part["values"]):
                await producer.send_and_wait(topic, value.encode(), partition=partition)
            if "group" in part:
                await producer.send_offsets_to_transaction({TopicPartition(topic, 0): part["offset"]}, part["group"])
            if part["end"] == "leave":
                return
            await (producer.commit_transaction if part["end"] == "commit" else producer.abort_transaction)()
        await producer.stop()

    @contextlib.asynccontextmanager
    async def reader(self, place):
        async with AIOKafkaConsumer(**self.common, isolation_level="read_committed",
                                    auto_offset_reset="earliest") as consumer:
            consumer.assign([place])
            yield consumer

    @blocking
    async def op_read(self, topic, partition, start, count):
        place = TopicPartition(topic, partition)
        async with self.reader(place) as consumer:
            if isinstance(start, dict):
                start = (await consumer.offsets_for_times({place: start["timestamp"]}))[place].offset
            if start != "earliest":
                consumer.seek(place, start)
            found = [await consumer.getone() for _ in range(count)]
        return {"records": [[one.partition, one.offset, encode(one.key), encode(one.value),
                             [[name, encode(value)] for name, value in one.headers], one.timestamp] for one in found]}

    @blocking
    async def op_offset(self, topic, partition, at):
        place = TopicPartition(topic, partition)
        async with self.reader(place) as consumer:
            if isinstance(at, int):
                return {"offset": (await consumer.offsets_for_times({place: at}))[place].offset}
            found = await (consumer.beginning_offsets if at == "earliest" else consumer.end_offsets)([place])
            return {"offset": found[place]}

    # ---- a member of a group

    @blocking
    async def op_join(self, group, topic, static=None, reset="earliest", commit="none", session_ms=6000):
        self.commits = commit == "sync"
        self.member = AIOKafkaConsumer(
            **self.common, group_id=group, group_instance_id=static, auto_offset_reset=reset,
            enable_auto_commit=commit == "auto", session_timeout_ms=session_ms, heartbeat_interval_ms=500)
        self.member.subscribe([topic], listener=Assignments())
        await self.member.start()

    @blocking
    async def idle(self):
        if self.member is None:
            return False
        if batches := await self.member.getmany(timeout_ms=20):
            emit(event="records", records=[[one.partition, one.offset, one.value.decode()]
                                           for batch in batches.values() for one in batch])
            try:
                if self.commits:
                    await self.member.commit()
            except (CommitFailedError, IllegalStateError) as error:  # a rebalance: the records are read again
                print("commit:", error, file=sys.stderr)
        return True

    @blocking
    async def op_commit(self, mode="sync"):
        await self.member.commit()

    @blocking
    async def op_seek(self, topic, partition, offset):
        self.member.seek(TopicPartition(topic, partition), offset)

    @blocking
    async def finish(self):
        if self.member is not None:
            await self.member.stop()
            self.member = None

    op_leave = finish

    # ---- administration

    @with_admin
    async def op_create_topic(self, admin, topic, partitions, replication, configs):
        await admin.create_topics([NewTopic(topic, partitions, replication, topic_configs=configs)])

    @with_admin
    async def op_delete_topic(self, admin, topic):
        await admin.delete_topics([topic])

    @with_admin
    async def op_topics(self, admin):
        return {"topics": {one["topic"]: len(one["partitions"]) for one in await admin.describe_topics()}}

    @with_admin
    async def op_create_partitions(self, admin, topic, count):
        await admin.create_partitions({topic: NewPartitions(count)})

    @with_admin
    async def op_describe_configs(self, admin, topic):
        answer, = await admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
        return {"configs": {name: value for name, value, *_ in answer.resources[0][-1]}}

    @with_admin
    async def op_alter_configs(self, admin, topic, configs):
        await admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, configs)])

    @with_admin
    async def op_describe_cluster(self, admin):
        found = await admin.describe_cluster()
        return {"brokers": [one["node_id"] for one in found["brokers"]], "controller": found["controller_id"]}

    @with_admin
    async def op_list_groups(self, admin):
        return {"groups": [one[0] for one in await admin.list_consumer_groups()]}

    @with_admin
    async def op_describe_group(self, admin, group):
        answer, = await admin.describe_consumer_groups([group])
        found, = answer.to_object()["groups"]
        return {"state": found["state"], "members": len(found["members"])}

    @with_admin
    async def op_group_offsets(self, admin, group, topic, partitions):
        found = await admin.list_consumer_group_offsets(group)
        return {"offsets": [found[TopicPartition(topic, one)].offset for one in partitions]}

    @with_admin
    async def op_delete_records(self, admin, topic, partition, before):
        await admin.delete_records({TopicPartition(topic, partition): RecordsToDelete(before)})


AioKafka(sys.argv[1]).run()
