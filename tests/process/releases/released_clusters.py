"""Clusters of released versions that were killed under load serve all that they acknowledged: see write_cluster.py.

The folders know their brokers' ports, so each case has a network namespace of its own. Arguments choose cases:

    released_clusters.py Level6 Level10.test_one_broker_is_missing
"""
import json
import os
import subprocess
import sys
import tarfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Producer

from _cluster import HANG_SECONDS, Broker, die_with_parent, wait_until
from _commands import CommandTest
from _going_on import RELEASED, Groups, Jobs
from _http import Http
from cluster_load import BUSY, TOPIC
from compacted_topic import TOPIC as TABLE, Table, stored
from write_cluster import CARRIED, CLUSTERS, LEVEL_OF_QUEUES, SET_ASIDE, contents
from write_jobs import take
from write_queues import YEAR_2100_MS, records

LEVEL_MIN, LEVEL_MAX = 12, 13
OPTIONS = ("--offsets.retention.minutes", "52560000")  # the commits are old by now
CASES_AT_ONCE = 6  # they mostly wait
INSIDE = "KONTIKI_TEST_INSIDE"
SKIPPED = 77  # as cmake/KontikiModule.cmake tells ctest


class Frozen(Groups, Jobs):
    name = None

    def unpack(self):
        with tarfile.open(RELEASED / "clusters" / f"{self.name}.tar.xz") as packed:
            packed.extractall(self.folder)
        self.ledger = json.loads((self.home / "ledger.json").read_text())
        self.brokers += [Broker(self.folder, node_id, ports, OPTIONS)
                         for node_id, ports in enumerate(self.ledger["ports"], 1)]
        for broker in self.brokers:
            broker.seeds = ",".join(seed.peer for seed in self.brokers[:3])
            broker.joins = broker.node_id > 3
        return self.brokers

    def start(self, *brokers):
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)
        self.serve_by([one for one in self.brokers if one.process])

    def serve_by(self, brokers):
        self.nodes = self.use(*brokers)
        self.broker = brokers[-1]

    def await_level(self, level):
        wait_until(f"all brokers have level {level}", lambda: all(
            Http(one).metric("kontiki_feature_level") == level for one in self.nodes), HANG_SECONDS, 0.2)

    def await_replicas(self, count):
        """Until each partition has a leader that runs, and so many replicas in step."""
        running = {one.node_id for one in self.nodes}
        names = [topic["topic"] for topic in self.look_up(self.nodes, "topic", "list")]
        wait_until(f"each partition has {count} replicas in step", lambda: all(
            one["leader"] in running and len(running.intersection(one["in_step"])) >= count
            for topic in self.look_up(self.nodes, "topic", "describe", *names) for one in topic["partitions"]),
            HANG_SECONDS, 0.5)

    def assert_messages(self):
        """Each acknowledged message is at its place. No message is there twice."""
        found = {(one["partition"], one["offset"], int(one["value"])) for one in records(self, self.broker, TOPIC)}
        self.assertEqual(set(map(tuple, self.ledger["messages"])) - found, set())
        self.assertEqual(len({number for *_, number in found}), len(found))
        self.assertLess(max(number for *_, number in found), self.ledger["sent"])

    def messages_go_on(self):
        self.assert_messages()
        for partition in range(4):
            place, = Http(self.broker).produce(TOPIC, [str(self.ledger["sent"])], partition=partition)
            self.ledger["messages"].append([partition, place["offset"], self.ledger["sent"]])
            self.ledger["sent"] += 1
        self.assert_messages()

    def group_goes_on(self):
        committed = dict(self.ledger["contents"]["committed"])
        unread = [one["value"] for one in self.ledger["contents"]["plain"]
                  if one["offset"] >= committed.get(one["partition"], 0)]
        self.assertCountEqual(self.do("consume plain --group readers -e").splitlines(), unread)

    def open_transaction_ends(self):
        producer = Producer({"bootstrap.servers": self.at[1], "transactional.id": "till", "log_level": 0})
        producer.list_topics("paid")
        producer.init_transactions(HANG_SECONDS)
        producer.begin_transaction()
        producer.produce("paid", "new", partition=0)
        producer.commit_transaction(HANG_SECONDS)
        wanted = [one["value"] for one in self.ledger["contents"]["paid"]] + ["new"]
        wait_until("only committed messages are read", lambda: self.do("consume paid -e").splitlines() == wanted)

    def busy_jobs_go_on(self):
        """Each unfinished job comes once, and no accepted one. A job whose request got no answer may come."""
        added, accepted, in_doubt = (set(self.ledger[name]) for name in ("added", "accepted", "in_doubt"))
        unfinished = added - accepted - in_doubt
        taken = []

        def has_all():
            jobs = take(self.broker, BUSY, "max=1000&wait=1s&lock=1m")
            if jobs:
                Http(self.broker).post(f"/queues/{BUSY}/{BUSY}/accept", {"receipts": [job["receipt"] for job in jobs]})
            taken.extend(int(job["value"]) for job in jobs)
            return not jobs and unfinished.issubset(taken)
        wait_until("all unfinished jobs have come", has_all, HANG_SECONDS)
        self.assertCountEqual([number for number in taken if number not in in_doubt], unfinished)

    def transitions_end(self):
        """A subclass checks here what only its level has stored."""

    def all_goes_on(self):
        level = CLUSTERS[self.name].level
        self.assertEqual(contents(self, self.broker, level), self.ledger["contents"])
        self.messages_go_on()
        self.open_transaction_ends()
        self.groups_go_on(self.broker)
        self.busy_jobs_go_on()
        if level >= LEVEL_OF_QUEUES:
            self.jobs_go_on()
        self.transitions_end()
        self.group_goes_on()

    def test_all_brokers(self):
        self.start(*self.unpack())
        self.await_level(LEVEL_MAX)
        self.await_replicas(3)
        self.all_goes_on()

    def test_one_broker_is_missing(self):
        missing, other, *rest = self.unpack()
        self.start(other, *rest)
        self.await_level(LEVEL_MIN)
        self.await_replicas(2)
        self.all_goes_on()
        self.await_level(LEVEL_MIN)

        self.start(missing)
        self.await_level(LEVEL_MAX)
        self.await_replicas(3)
        other.kill()  # so the late broker belongs to the majorities
        self.serve_by([*rest, missing])
        self.await_replicas(2)
        self.messages_go_on()


class Level2(Frozen, CommandTest):
    name = "1b495fe"


class Level6(Frozen, CommandTest):
    name = "ca227f1"

    def transitions_end(self):
        self.assertEqual(self.drain("aside", len(SET_ASIDE)), [(value, 1) for value in SET_ASIDE])
        self.carry_ends()

    def waiting(self):
        listed = self.ask(f"topic delayed carried --count {2 * len(CARRIED)}")["messages"]
        return sorted((job["id"], job["due_ms"]) for job in listed)

    def carry_ends(self):
        """Each job waits once: at its old offset, or as a copy."""
        wanted = sorted((name, YEAR_2100_MS) for name in CARRIED)
        wait_until("all carried jobs wait", lambda: self.waiting() == wanted, HANG_SECONDS, 0.5)
        self.do("produce carried", stdin="new\n")
        self.assertEqual(self.drain("carried", 1), [("new", 1)])
        self.do(f"topic delayed carried --cancel {wanted[0][0]}")
        self.assertEqual(self.waiting(), wanted[1:])


class Level8(Frozen, CommandTest):
    name = "c83893a"


class Level10(Frozen, CommandTest):
    name = "898ab7b0-level10"

    def transitions_end(self):
        """Compaction goes on over the old segments, and keeps their deletions."""
        held = self.ledger["table"]
        self.assertEqual(stored(self, self.broker), held["records"])
        table = Table(self, self.leader_of(self.nodes, TABLE), held["records"])
        self.addCleanup(lambda: table.wire.close())
        self.assertEqual(table.put("middle", "replaced"), held["end"])
        table.put("paid", None)
        table.put("e", "back")
        # A full segment is compacted at once. By its age it would take minutes.
        self.do(f"topic alter {TABLE} --set segment.bytes=1048576")
        for key in ("filler", "more-filler"):
            table.put(key, "x" * 600_000)
        wait_until("new records replace those of the release", table.is_compacted, HANG_SECONDS, 0.5)


class Level11(Frozen, CommandTest):
    name = "898ab7b0"


class Level12(Frozen, CommandTest):
    name = "44df9351"


def in_own_network(*words):
    mapping = [] if os.geteuid() == 0 else ["--map-root-user"]
    return subprocess.run(["unshare", "--net", *mapping, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *words],
                          env={**os.environ, INSIDE: "1"}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          preexec_fn=die_with_parent, check=False)


def run_case(case):
    done = in_own_network(sys.executable, "-B", __file__, case)
    print(f"{case}\n{done.stdout}", flush=True)
    return done.returncode == 0


def main():
    probe = in_own_network("true")
    if probe.returncode != 0:
        print(f"SKIPPED, nothing was tested: network namespaces are not possible here: {probe.stdout.strip()}")
        return SKIPPED
    cases = [f"{cluster.__name__}.{test}" for test in ("test_one_broker_is_missing", "test_all_brokers")
             for cluster in Frozen.__subclasses__()]
    chosen = [case for case in cases if not sys.argv[1:] or {case, case.split(".")[0]}.intersection(sys.argv[1:])]
    if not chosen:
        return f"No case has such a name. Choose from: {', '.join(cases)}"
    with ThreadPoolExecutor(CASES_AT_ONCE) as pool:
        return 0 if all(list(pool.map(run_case, chosen))) else 1


if __name__ == "__main__":
    if os.environ.get(INSIDE):
        unittest.main()
    sys.exit(main())
