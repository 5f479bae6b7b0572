"""Retention and compaction over time: Kafka 4 and Kontiki get the same writes, and keep the same records.

They remove records at different times, so each has to keep its own bound. The cases wait side by side, each in a
thread. Words on the command line choose cases by their names.
"""
import struct
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing

from _batches import crc32c
from _beside import START_SECONDS, start_kafka
from _cluster import Brokers, wait_until
from _twins import KAFKA, KONTIKI, LOOK_SECONDS, Twins, now_ms
from kafka import NEWEST

KAFKA_SETTINGS = {"log_retention_check_interval_ms": 1000, "log_initial_task_delay_ms": 1000,
                  "log_cleaner_backoff_ms": 1000, "log_cleaner_dedupe_buffer_size": 8 << 20,
                  "log_segment_delete_delay_ms": 1000, "offsets_topic_num_partitions": 1,
                  "transaction_state_log_num_partitions": 1, "transaction_state_log_min_isr": 1}
# The time for a broker's check. Kontiki promises its own. Kafka checks each second here, on a machine that may be busy.
CHECK_SECONDS = {KAFKA: 60, KONTIKI: 180}
HOUR_MS = 3_600_000
WEEK_SECONDS = 7 * 86_400
RETENTION_SECONDS, SEGMENT_SECONDS, LAG_SECONDS, TOMBSTONE_SECONDS = 20, 10, 20, 10
WATCHED_SECONDS = 2 * RETENTION_SECONDS + CHECK_SECONDS[KONTIKI] + 20
COMPACTED = {"cleanup_policy": "compact", "segment_ms": SEGMENT_SECONDS * 1000, "min_cleanable_dirty_ratio": 0}
# A record in a batch of its own takes at most so much more than its key and value.
HEADER_BYTES = 150
# This covers the headers of files, and the last batch of each producer.
SPARE_BYTES = 8192
BUSY_VALUE = bytes(900_000)

check = unittest.TestCase()


def after(seconds):
    """The bounds of both brokers for something that is due in so many seconds."""
    return {broker: seconds + checking for broker, checking in CHECK_SECONDS.items()}


def updates(count, keys):
    return [(f"key-{number % keys}", b"%0100d" % number) for number in range(count)]


def newest(records, with_tombstones=True):
    """What compaction leaves."""
    last = {record.key: record for record in records}
    return [one for one in records if last[one.key] is one and (with_tombstones or one.value is not None)]


def difference(got, wanted):
    """It is empty if the lists are equal."""
    if got == wanted:
        return ""
    extra, missing = (sorted(set(some) - set(others), key=lambda record: record.offset)
                      for some, others in ((got, wanted), (wanted, got)))
    return f"{len(got)} records for {len(wanted)}; too many: {extra[:5]}; missing: {missing[:5]}"


def bytes_of(records):
    return sum(HEADER_BYTES + len(record.key) + len(record.value or b"") for record in records)


def both_have(twins, records, earliest):
    for topic in twins.topics:
        check.assertEqual(difference(topic.read(), records), "", topic.broker)
        check.assertEqual(topic.offsets(), (earliest, twins.end), f"{topic.broker}: the earliest and the latest offset")
    twins.note(", ".join(f"{topic.broker} has {topic.size():,} bytes" for topic in twins.topics))


def both_come_to(twins, seconds, what, left, earliest=0, between=None):
    """Within its bound, each has only the records of left(), and at most twice their bytes. It loses none."""
    def lacks(topic):
        got, wanted = topic.read("read_uncommitted"), left()
        check.assertFalse(set(wanted) - set(got), f"{topic.broker} has lost records")
        if got != wanted:
            return difference(got, wanted)
        size = topic.size()
        return size > 2 * bytes_of(wanted) + SPARE_BYTES and f"{size} bytes for {len(wanted)} records"
    twins.within(after(seconds), what, lacks, between)
    both_have(twins, left(), earliest)


def both_compact(twins, seconds, left):
    both_come_to(twins, seconds, "it is compacted", left, between=twins.trickle)


def watch_expiry(twins, extra_seconds, pairs, reads=True):
    """Writes pairs() all the time. No record goes early, and none stays longer than its broker's `extra_seconds`."""
    def younger_than(seconds):
        since_ms = now_ms() - seconds * 1000
        return [record for record in twins.written if record.time_ms > since_ms]

    oldest_seconds = dict.fromkeys(extra_seconds, 0)
    end = time.monotonic() + WATCHED_SECONDS
    while (began := time.monotonic()) < end:
        twins.write(pairs())
        for topic in twins.topics:
            asked_ms = now_ms()
            allowed = younger_than(RETENTION_SECONDS + extra_seconds[topic.broker] + CHECK_SECONDS[topic.broker])
            earliest, latest = topic.offsets()
            got = topic.read() if reads else twins.written[earliest:]
            needed = younger_than(RETENTION_SECONDS)
            check.assertEqual(latest, twins.end, topic.broker)
            check.assertGreaterEqual(earliest, twins.end - len(allowed), f"{topic.broker}: the earliest offset is late")
            check.assertLessEqual(earliest, twins.end - len(needed), f"{topic.broker}: the earliest offset is early")
            check.assertFalse(set(got) - set(allowed), f"{topic.broker} serves overdue records")
            check.assertFalse(set(needed) - set(got), f"{topic.broker} has lost records")
            if got:
                oldest_seconds[topic.broker] = max(oldest_seconds[topic.broker], (asked_ms - got[0].time_ms) // 1000)
        time.sleep(max(0, began + LOOK_SECONDS - time.monotonic()))
    for topic in twins.topics:
        earliest, size = topic.offsets()[0], topic.size()
        twins.note(f"{topic.broker} served records of up to {oldest_seconds[topic.broker]} s, and has {size:,} bytes")
        check.assertLessEqual(size, bytes_of(twins.written[earliest:]) + SPARE_BYTES, topic.broker)


def a_busy_topic(make):
    """It turns the write-ahead log over, so that the records of the quiet topics get into segments."""
    twins = make(retention_ms=RETENTION_SECONDS * 1000, segment_ms=SEGMENT_SECONDS * 1000)
    watch_expiry(twins, {KAFKA: SEGMENT_SECONDS, KONTIKI: SEGMENT_SECONDS}, lambda: [("busy", BUSY_VALUE)] * 10, False)
    twins.note(f"each broker got {bytes_of(twins.written):,} bytes")


def a_quiet_topic(make):
    twins = make(retention_ms=RETENTION_SECONDS * 1000, segment_ms=SEGMENT_SECONDS * 1000)
    watch_expiry(twins, {KAFKA: SEGMENT_SECONDS, KONTIKI: SEGMENT_SECONDS}, lambda: updates(5, 5))


def a_quiet_topic_with_the_default_segment_ms(make):
    """Kafka keeps the open segment for a week. Kontiki goes by retention.ms if that is smaller."""
    twins = make(retention_ms=RETENTION_SECONDS * 1000)
    watch_expiry(twins, {KAFKA: WEEK_SECONDS, KONTIKI: RETENTION_SECONDS}, lambda: updates(5, 5))


def a_quiet_topic_with_compact_and_delete(make):
    """Kafka has no bound here: its cleaner joins old segments with new ones, and their newest record counts."""
    twins = make(**COMPACTED | {"cleanup_policy": "compact,delete"}, retention_ms=RETENTION_SECONDS * 1000)
    watch_expiry(twins, {KAFKA: WEEK_SECONDS, KONTIKI: SEGMENT_SECONDS}, lambda: [(f"key-{twins.end}", b"only")])


def a_lowered_retention_takes_the_old_records(make):
    twins = make(segment_ms=60_000)
    old = twins.write(updates(500, 500), age_ms=HOUR_MS)
    young = twins.write(updates(100, 100))
    both_have(twins, old + young, 0)
    twins.alter(retention_ms=HOUR_MS // 2)
    both_come_to(twins, 0, "the old records are gone", lambda: young, earliest=len(old))


def a_lowered_retention_takes_all_records(make):
    twins = make()
    both_have(twins, twins.write(updates(500, 500), age_ms=HOUR_MS), 0)
    twins.alter(retention_ms=HOUR_MS // 2)
    both_come_to(twins, 0, "all records are gone", list, earliest=500)
    both_have(twins, twins.write(updates(1, 1)), 500)


def max_compaction_lag(make):
    """Neither the dirty ratio nor segment.ms asks for a compaction. The second round replaces compacted records."""
    twins = make(cleanup_policy="compact", min_cleanable_dirty_ratio=1, max_compaction_lag_ms=LAG_SECONDS * 1000)
    for pairs in (updates(500, 100), updates(3, 3)):
        twins.write(pairs)
        both_compact(twins, LAG_SECONDS, lambda: newest(twins.written))


def write_and_delete(twins):
    """Of ten keys, two end deleted and one comes back."""
    twins.write([*updates(3000, 10), ("key-1", None), ("key-2", None), ("key-3", None), ("key-3", b"back")])


def single_writes_whose_tombstones_stay(make):
    twins = make(**COMPACTED)
    write_and_delete(twins)
    both_compact(twins, SEGMENT_SECONDS, lambda: newest(twins.written))


def single_writes_whose_tombstones_go(make):
    twins = make(**COMPACTED, delete_retention_ms=TOMBSTONE_SECONDS * 1000)
    write_and_delete(twins)
    both_compact(twins, SEGMENT_SECONDS + TOMBSTONE_SECONDS, lambda: newest(twins.written, with_tombstones=False))


def committed_and_aborted_transactions(make):
    """Aborted records and deletions replace nothing. In the end they are gone, and so are the markers' bytes."""
    twins = make(**COMPACTED, delete_retention_ms=TOMBSTONE_SECONDS * 1000)
    producers = twins.transactional_producers()
    aborted = set()
    for number in range(150):
        commits = number % 3 != 2
        records = twins.transact(producers, updates(7, 7), commits)
        aborted.update([] if commits else records)
    twins.transact(producers, [("key-1", None)], commits=True)
    aborted.update(twins.transact(producers, [("key-1", b"back"), ("key-2", None), ("never", b"-")], commits=False))
    twins.wait_for_markers()

    def trickle_and_read():
        twins.trickle()
        for topic in twins.topics:
            got = topic.read()
            check.assertFalse(aborted.intersection(got), f"{topic.broker} serves aborted records as committed")
            check.assertEqual(difference(newest(got, with_tombstones=False), left()), "", topic.broker)

    def left():
        return newest([record for record in twins.written if record not in aborted], with_tombstones=False)
    # Kafka counts the stay of a marker from the compaction that finds its records gone.
    both_come_to(twins, SEGMENT_SECONDS + 2 * TOMBSTONE_SECONDS, "it is compacted", left, between=trickle_and_read)


def a_committed_offset_that_was_compacted_away(make):
    twins = make(**COMPACTED)
    twins.write([*updates(50, 10), ("before", b"-"), *updates(600, 10)])
    for topic in twins.topics:
        topic.commit(500)
    both_compact(twins, SEGMENT_SECONDS, lambda: newest(twins.written))
    for topic in twins.topics:
        check.assertEqual(topic.committed(), 500, topic.broker)
        check.assertEqual(difference(topic.resume(), newest(twins.written[500:])), "", topic.broker)


def compact_and_then_delete(make):
    """Retention also takes the newest record of a key."""
    twins = make(**COMPACTED | {"cleanup_policy": "compact,delete"})
    twins.write(updates(500, 10))
    both_compact(twins, SEGMENT_SECONDS, lambda: newest(twins.written))
    twins.alter(retention_ms=RETENTION_SECONDS * 1000)
    due_seconds = RETENTION_SECONDS + SEGMENT_SECONDS
    both_come_to(twins, due_seconds, "all records are gone", list, earliest=twins.end)


CASES = [a_busy_topic, a_quiet_topic, a_quiet_topic_with_the_default_segment_ms, a_quiet_topic_with_compact_and_delete,
         a_lowered_retention_takes_the_old_records, a_lowered_retention_takes_all_records, max_compaction_lag,
         single_writes_whose_tombstones_stay, single_writes_whose_tombstones_go, committed_and_aborted_transactions,
         a_committed_offset_that_was_compacted_away, compact_and_then_delete]


def start_aged_kontiki(brokers):
    """A new folder lets nothing expire for five minutes. The file `clock` spares that wait (docs/format/age.md)."""
    broker = brokers.one_broker("--shards", "1")
    broker.stop()
    known = b"KTCK" + struct.pack("<Hq", 1, now_ms())
    (broker.data / "clock").write_bytes(known + struct.pack("<I", crc32c(known)))
    broker.start()
    broker.wait_ready()
    return broker.kafka


class OverTime(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        brokers = Brokers()
        cls.addClassCleanup(brokers.remove)
        kafka = start_kafka(cls, brokers.folder, NEWEST, **KAFKA_SETTINGS)
        wait_until("Kafka answers", lambda: brokers.try_kontiki("topic", "list", "-b", kafka)[0] == 0, START_SECONDS)
        cls.addresses = {KAFKA: kafka, KONTIKI: start_aged_kontiki(brokers)}

    def run_case(self, case):
        name = case.__name__.replace("_", "-")
        with ExitStack() as made:
            case(lambda **settings: made.enter_context(closing(Twins(self.addresses, name, **settings))))

    def test_cases(self):
        chosen = [case for case in CASES if any(word in case.__name__ for word in sys.argv[1:] or [""])]
        self.assertTrue(chosen, "no case has such a name")
        with ThreadPoolExecutor(len(chosen)) as pool:
            for case, running in [(case, pool.submit(self.run_case, case)) for case in chosen]:
                with self.subTest(case.__name__):
                    running.result()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
