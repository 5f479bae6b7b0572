"""Scenarios: producing, and consuming without a group."""
from _cluster import wait_until
from _run import b64, equal, scenario

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
TIME = 1_700_000_000_000
LARGEST = 1_000_000  # bytes of a value; the broker's default limit, 1 MiB, is that of a whole batch
STREAMED = 3000
PER_SECOND = 1000


def round_trip(run, records, **options):
    """Produces records to partition 0 of a new topic and reads them back with the same client."""
    topic = run.topic(partitions=1)
    client = run.adapter()
    places = client.call("produce", topic=topic, records=[{"partition": 0, **one} for one in records], **options)["places"]
    if places is not None:
        equal(places, [[0, i] for i in range(len(records))], "places that were acknowledged")
    found = client.call("read", topic=topic, partition=0, start="earliest", count=len(records))["records"]
    equal([one[:2] for one in found], [[0, i] for i in range(len(records))], "places that were read")
    return topic, client, found


def codec_scenario(codec):
    @scenario(f"codec_{codec}", "Records", f"compression `{codec}`" if codec != "none" else "produce and consume, uncompressed",
              quick=codec in ("none", "zstd"))
    def check(run):
        records = [{"key": b64(b"key %d" % i), "value": b64(b"value %d " % i + b"paddle " * 30)} for i in range(300)]
        topic, _, found = round_trip(run, records, codec=codec)
        equal([(one[2], one[3]) for one in found], [(one["key"], one["value"]) for one in records], "keys and values")
        # Another client, too, reads what this one wrote.
        out = run.cluster.kcat(run.addresses, "-C", "-t", topic, "-e", "-o", "beginning", "-f", "%k\n").decode()
        equal(out.splitlines(), [f"key {i}" for i in range(300)], "what kcat reads")
    return check


for each in CODECS:
    codec_scenario(each)


@scenario("content", "Records", "keys, headers, timestamps, tombstones, empty keys and values", quick=True)
def content(run):
    binary = b"text" if "binary headers" in run.client.content_without else b"\x00\xff binary"
    headers = [["trace", b64(binary)], ["trace", b64(b"again")], ["empty", b64(b"")]]
    records = [
        {"key": b64(b"k"), "value": b64(b"v"), "timestamp": TIME, "headers": headers},
        {"key": b64(b"k"), "value": None, "timestamp": TIME + 1, "headers": []},
        {"key": b64(b"k"), "value": b64(b""), "timestamp": TIME + 2, "headers": []},
        {"key": None, "value": b64(b"no key"), "timestamp": TIME + 3, "headers": []},
        {"key": b64("ключ".encode()), "value": b64("значение".encode()), "timestamp": TIME + 4, "headers": []},
    ]
    without = run.client.content_without
    if "empty values" in without:
        records.pop(2)
    for one in records:
        if "timestamp" in without:
            one.pop("timestamp")
    _, _, found = round_trip(run, records)
    for one, got in zip(records, found):
        expected = [one["key"], one["value"], one.get("headers", []), one.get("timestamp", got[5])]
        equal(got[2:], expected, "key, value, headers, timestamp")


@scenario("transactions", "Records", "transactions: committed, aborted, and left open by a program that was killed", quick=True)
def transactions(run):
    topic, name = run.topic(partitions=2), run.name("transactions")
    client = run.adapter()
    client.call("transact", topic=topic, transactional=name, parts=[
        {"values": ["first", "first"], "end": "commit"},
        {"values": ["not this", "nor this"], "end": "abort"},
        {"values": ["second", "second"], "end": "commit"}])
    killed = run.adapter()
    killed.call("transact", topic=topic, transactional=name, parts=[{"values": ["half", "half"], "end": "leave"}])
    killed.kill()
    run.adapter().call("transact", topic=topic, transactional=name, parts=[{"values": ["third", "third"], "end": "commit"}])
    for partition in (0, 1):
        found = client.call("read", topic=topic, partition=partition, start="earliest", count=3)["records"]
        equal([one[3] for one in found], [b64(b"first"), b64(b"second"), b64(b"third")], "values that were committed")


@scenario("transaction_offsets", "Records", "a group's offsets committed with what was made of the records", quick=True)
def transaction_offsets(run):
    topic, group, name = run.topic(partitions=1), run.name("group"), run.name("transactions")
    run.produce_ids(topic, range(20))
    client = run.adapter()

    def committed():
        return client.call("group_offsets", group=group, topic=topic, partitions=[0])["offsets"]
    client.call("transact", topic=topic, transactional=name, parts=[{"values": ["made of 7"], "group": group, "offset": 7, "end": "commit"}])
    equal(committed(), [7], "the offset, committed")
    client.call("transact", topic=topic, transactional=name, parts=[{"values": ["made of 9"], "group": group, "offset": 9, "end": "abort"}])
    equal(committed(), [7], "the offset, after an aborted one")


@scenario("largest", "Records", "the largest message that the broker takes by default")
def largest(run):
    value = b64((b"0123456789abcdef" * (LARGEST // 16 + 1))[:LARGEST])
    _, _, found = round_trip(run, [{"key": None, "value": value}])
    assert all(one[3] == value for one in found), "the value is not what was sent"


@scenario("offsets", "Records", "start at earliest, at an offset, at a timestamp; earliest, latest and timestamp asked for")
def offsets(run):
    topic = run.topic(partitions=2)
    client = run.adapter()
    records = [{"key": None, "value": b64(b"%d" % i), "partition": 1, "timestamp": TIME + 1000 * i} for i in range(20)]
    if "timestamp" in run.client.content_without:
        lines = "".join(f"{i}\n" for i in range(20)).encode()
        run.cluster.kcat(run.addresses, "-P", "-t", topic, "-p", "1", stdin=lines)
        stamps = [one[5] for one in client.call("read", topic=topic, partition=1, start="earliest", count=20)["records"]]
    else:
        client.call("produce", topic=topic, records=records)
        stamps = [one["timestamp"] for one in records]
    first_at = next(i for i in range(20) if stamps[i] >= stamps[13])
    for start, first in (("earliest", 0), (7, 7), ({"timestamp": stamps[13]}, first_at)):
        found = client.call("read", topic=topic, partition=1, start=start, count=20 - first)["records"]
        equal([one[1] for one in found], list(range(first, 20)), f"offsets read from {start}")
    for at, expected in (("earliest", 0), ("latest", 20), (stamps[13], first_at)):
        equal(client.call("offset", topic=topic, partition=1, at=at)["offset"], expected, f"offset of {at}")


@scenario("idempotent", "Records", "idempotent producer")
def idempotent(run):
    topic = run.topic(partitions=1)
    client = run.adapter()
    for begin in (0, 100):  # the second time with another producer id
        records = [{"key": None, "value": b64(b"%d" % i), "partition": 0} for i in range(begin, begin + 100)]
        client.call("produce", topic=topic, records=records, idempotent=True)
    equal(run.stored_ids(topic), [(0, i) for i in range(200)], "what is stored")


@scenario("broker_killed", "Records", "a broker killed (`kill -9`) and restarted while producing", quick=True)
def broker_killed(run):
    topic = run.topic()
    client = run.adapter()
    can_be_idempotent = "idempotent" not in run.client.lacks and not run.client.resends
    sending = client.begin("stream", topic=topic, count=STREAMED, per_second=PER_SECOND, idempotent=can_be_idempotent)
    client.wait("some messages are there", lambda: sum(run.ends(topic)) > STREAMED / 6)
    run.kill_and_restart(run.cluster.leader_of(run.brokers, topic), topic)
    answer = client.end(sending, seconds=120)
    stored = run.stored_ids(topic)
    lost = set(answer["acknowledged"]) - {one for _, one in stored}
    assert not lost, f"{len(lost)} acknowledged messages are not there"
    equal(answer["failed"], [], "messages that failed")
    if can_be_idempotent:
        equal(sorted(one for _, one in stored), list(range(STREAMED)), "what is stored, each once")
        for partition in range(6):
            ids = [one for place, one in stored if place == partition]
            equal(ids, sorted(ids), f"order in partition {partition}")


@scenario("compacted", "Records", "a compacted topic: the newest record of each key, and on to the end")
def compacted(run):
    keys = 20
    topic = run.topic(partitions=1, cleanup_policy="compact", segment_ms=1000, min_cleanable_dirty_ratio=0.01)
    run.produce_ids(topic, range(97 * keys))
    newest = [(0, one) for one in range(97 * (keys - 1), 97 * keys)]
    wait_until("the log is compacted", lambda: run.stored_ids(topic) == newest, seconds=90)
    # What is written now stands behind thousands of records that are gone.
    run.produce_ids(topic, [97 * keys])
    found = run.adapter().call("read", topic=topic, partition=0, start="earliest", count=98)["records"]
    equal([one[1] for one in found], [*range(97 * (keys - 1), 97 * keys), 97 * keys], "offsets that were read")
