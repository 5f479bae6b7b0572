"""Mirrors copy a tiered topic of a real Kafka, whose oldest segments are only in Kafka's remote storage."""
import tempfile
import unittest
from pathlib import Path

from _beside import START_SECONDS, start_kafka
from _cluster import wait_until
from _mirrors import MirrorTest
from _tiers import TierTest
from downloads import jars
from kafka import NEWEST

TIERING = {"local.retention.bytes": "1", "local.retention.ms": "1000", "remote.storage.enable": "true"}


def storage_plugin():
    """Returns the jar with LocalTieredStorage, which keeps Kafka's remote segments in a folder."""
    libs = jars(f"kafka-storage-fixtures-{NEWEST}", f"org.apache.kafka:kafka-storage:{NEWEST}:test-fixtures")
    return Path(libs).parent / f"kafka-storage-{NEWEST}-test-fixtures.jar"


class TieredSource(TierTest, MirrorTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.kafka_home = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        address = start_kafka(
            cls, cls.kafka_home, NEWEST, heap="512M", remote_log_storage_system_enable="true",
            remote_log_storage_manager_class_name="org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
            remote_log_storage_manager_class_path=storage_plugin(), rsm_config_dir=cls.kafka_home / "remote",
            remote_log_metadata_manager_listener_name="PLAINTEXT",
            rlmm_config_remote_log_metadata_topic_replication_factor=1,
            rlmm_config_remote_log_metadata_topic_min_isr=1, rlmm_config_remote_log_metadata_topic_num_partitions=1,
            remote_log_manager_task_interval_ms=500, log_retention_check_interval_ms=500, log_initial_task_delay_ms=0,
            offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, transaction_state_log_min_isr=1)
        cls.source_at = ("-b", address)

    def kafka_local_start(self):
        """Kafka names a segment's file after its first offset."""
        return min((int(one.stem) for one in self.kafka_home.glob("kafka/data-1/t-0/*.log")), default=0)

    def fill_kafka(self):
        """The transactions come first, so that their records and markers go to the remote storage."""
        self.do("topic create t -p 1 -r 1 --set segment.bytes=1048576",
                *(word for name, value in TIERING.items() for word in ("--set", f"{name}={value}")))
        self.begin_transaction("aborts", "t", "aborted").abort_transaction(START_SECONDS)
        self.begin_transaction("commits", "t", "committed").commit_transaction(START_SECONDS)
        self.ledger.append("committed")
        self.write(3500)
        wait_until("Kafka's disk lacks most records", lambda: self.kafka_local_start() > 2000, START_SECONDS, 0.5)
        self.assertEqual(self.ranges("t"), [(0, 3504)])

    def mirror(self):
        """Copies the history, and then what Kafka gets meanwhile. Returns the settings that the copy lacks."""
        self.create_mirror()
        self.await_copy("t")
        with self.source():
            self.write(100)
        self.await_copy("t")
        self.assert_same_messages("t")
        self.assert_whole()
        return self.status()["topics"]["t"]["left_out_settings"]

    def tiering_settings(self):
        return {name: value for name, value in self.settings("t").items() if name in TIERING}

    def check_without_bucket(self):
        self.begin(options=())
        self.assertCountEqual(self.mirror(), TIERING)
        text = self.do("mirror status old")
        for name in TIERING:
            self.assertIn(name, text)
        self.assertEqual(self.tiering_settings(), {})
        self.assertEqual(self.local_start(), 0)
        self.lose_cluster()

    def check_with_bucket(self):
        self.begin()
        self.assertEqual(self.mirror(), [])
        self.assertEqual(self.tiering_settings(), TIERING)
        self.offload()
        spans = [self.offsets_of(name) for name in self.objects()]
        self.assertEqual([(spans[0][0], spans[-1][1])], self.ranges("t"))
        self.do("mirror promote old")
        self.assert_same_messages("t")
        self.write(100)
        self.await_upload()
        self.assert_whole()

    def test_the_history_is_copied_with_and_without_a_bucket(self):
        with self.source():
            wait_until("Kafka answers", lambda: self.attempt("topic list")[0] == 0, START_SECONDS, 1)
            self.fill_kafka()
        self.check_without_bucket()
        self.check_with_bucket()


if __name__ == "__main__":
    unittest.main()
