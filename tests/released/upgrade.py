#!/usr/bin/env python3
"""Three brokers of the release before get this version, one after the other, while clients write and read.

    RELEASED=build/released/44df9351/kontiki KONTIKI=build/release/kontiki /usr/bin/python3 -B tests/released/upgrade.py

A cluster that is older than that release is refused. The release plays such a cluster, with --feature-level.
"""
import os
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import HANG_SECONDS, KONTIKI, wait_until  # noqa: E402  (its folder has to be known first)
from _commands import NOT_FOUND, REFUSED, CommandTest  # noqa: E402
from _http import Http  # noqa: E402

RELEASED = os.environ.get("RELEASED", "build/released/44df9351/kontiki")
RELEASED_VERSION, RELEASED_LEVEL, LEVEL = "0.7.0", 12, 13
HELD = ("--feature-level", str(RELEASED_LEVEL))


def released_commands():
    """In this block, the tests run the commands of the release."""
    return mock.patch("_cluster.KONTIKI", RELEASED)


class ReleasedCluster(CommandTest):
    """Three brokers of the release. A replacement waits for the replicas of `topic`."""
    topic = "t"
    options = ()

    def setUp(self):
        super().setUp()
        self.binary = RELEASED
        with released_commands():
            self.all = self.use(*self.cluster(1, 2, 3, options=self.options))
        self.binary = KONTIKI

    def replace(self, broker, binary, options=()):
        self.assertEqual(broker.stop(), 0)
        broker.binary, broker.options = binary, list(options)
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        self.wait_in_step(self.all, self.topic, 3, seconds=HANG_SECONDS)

    def levels(self):
        return [Http(broker).metric("kontiki_feature_level") for broker in self.all]

    def assert_old_level(self):
        self.assertEqual(self.levels(), [RELEASED_LEVEL] * 3)

    def await_new_level(self):
        wait_until("all brokers have the new level", lambda: self.levels() == [LEVEL] * 3, HANG_SECONDS)
        self.assertEqual(self.ask("cluster health --wait")["level_held_back_by"], [])


class Upgrade(ReleasedCluster):
    def setUp(self):
        super().setUp()
        self.create_topic(self.all, "t", partitions=6, replication_factor=3)
        self.create_topic(self.all, "newest", replication_factor=3, cleanup_policy="compact")
        self.wait_in_step(self.all, "t", 3)
        self.do("produce newest --key-delimiter :", stdin="key:value\n")
        self.do("consume newest --group readers --count 1")
        self.verifier = self.start_producing(self.all, "t", "--per-second", "2000")

    def assert_whole(self):
        counts = self.finish_producing(self.verifier)
        self.assertEqual((counts["failed"], counts["fatal"]), (0, ""), counts)
        self.assertEqual(self.offsets("readers"), [1])
        self.check_acknowledged(self.all, "t", counts)
        print(counts, flush=True)

    def test_nothing_is_lost(self):
        for broker in self.all:
            self.assert_old_level()
            self.replace(broker, KONTIKI)
        self.await_new_level()
        self.assert_whole()

    def test_a_cluster_that_holds_its_level_goes_back(self):
        for binary, options in (KONTIKI, HELD), (RELEASED, ()):
            for broker in self.all:
                self.replace(broker, binary, options)
                self.assert_old_level()
        self.assert_whole()


class TooOld(ReleasedCluster):
    options = ("--feature-level", str(RELEASED_LEVEL - 1))

    def test_a_new_broker_ends_and_leaves_its_folder_to_the_old_version(self):
        broker, other, third = self.all
        values = [str(number) for number in range(100)]
        self.kcat(broker, "-P", "-t", "t", "-p", "0", stdin="\n".join(values).encode())
        broker.stop()
        broker.log.unlink()
        broker.binary, broker.options = KONTIKI, []
        broker.start()
        self.assertGreater(broker.process.wait(HANG_SECONDS), 0)
        broker.kill()
        refusal, = (line for line in broker.log_text().splitlines() if "stop all brokers" in line.lower())
        self.assertIn(RELEASED_VERSION, refusal)
        self.assertEqual(Http(other).metric("kontiki_feature_level"), RELEASED_LEVEL - 1)

        for one in other, third:
            one.stop()
        third.options = broker.options = list(self.options)
        broker.binary = RELEASED
        for one in broker, third:
            one.start()
        for one in broker, third:
            one.wait_ready(HANG_SECONDS)
        self.assertEqual(self.kcat(broker, "-C", "-t", "t", "-p", "0", "-e").decode().split(), values)
        self.assertEqual(Http(broker).metric("kontiki_feature_level"), RELEASED_LEVEL - 1)

    def test_commands_name_the_upgrade_and_write_nothing(self):
        saved = self.home / "saved"
        self.fails(f"backup {saved} --records", REFUSED, "Upgrade all brokers")
        self.assertEqual(list(saved.glob("*")), [])
        self.use(*self.cluster(4))
        self.fails(f"mirror create old --from {self.addresses(self.all)}", REFUSED, "Upgrade all brokers")
        self.fails("mirror status old", NOT_FOUND, "old")


if __name__ == "__main__":
    unittest.main()
