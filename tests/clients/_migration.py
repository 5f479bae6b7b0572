"""A running group moves from group.protocol=classic to consumer and back, member by member, with Kafka's Java client
and npm's librdkafka in one group. Its coordinator is killed (`kill -9`) on each way. Only `make clients` runs it.
"""
import itertools
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

import _clients  # noqa: E402
from _cluster import ProcessTest, wait_until  # noqa: E402
from _groups import LONG_SESSION_MS, join, wait_read, wait_shared  # noqa: E402
from _run import IDS, Run, now  # noqa: E402

CLIENTS = (_clients.CONFLUENT_JAVASCRIPT, _clients.JAVA, _clients.CONFLUENT_JAVASCRIPT)
OPTIONS = ("--group.initial.rebalance.delay.ms", "500", "--group.consumer.heartbeat.interval.ms", "500")
SKEW_SECONDS = 0.1  # the events of two members come through two pipes
GROUP = "moving"
ASSIGNORS = {"broker": "uniform", "eager": "range", "cooperative": "cooperative-sticky"}


def holdings(member, ended):
    """(partition, from, until) for each stretch of time in which the member said that it had the partition."""
    events = [*member.assignments, (ended, ())]
    return [(partition, since, min(until, ended)) for (since, partitions), (until, _) in zip(events, events[1:])
            for partition in partitions]


class Migration(ProcessTest):
    def setUp(self):
        super().setUp()
        for client in CLIENTS:
            self.assertEqual(client.why_not_here(), "")
        self.cluster(*IDS, options=OPTIONS)
        self.runs = [Run(self, client) for client in CLIENTS]
        for run in self.runs:
            self.addCleanup(run.close)
        self.topic = self.runs[0].topic()
        self.ended = {}  # member -> when
        self.sent = 0

    def start(self, place, strategy, is_static):
        static = {"static": f"instance-{place}"} if is_static else {}
        return join(self.runs[place], GROUP, self.topic, strategy=strategy, commit="sync", session_ms=LONG_SESSION_MS,
                    **static)

    def end(self, member):
        self.ended[member] = now()  # not every client tells that it gives up its partitions when it leaves
        member.call("leave")
        member.kill()

    def check_reads(self, members):
        wait_shared(members)
        self.runs[0].produce_ids(self.topic, range(self.sent, self.sent + 100))
        self.sent += 100
        wait_read([*members, *self.ended], range(self.sent))

    def described(self):
        return self.look_up(self.brokers, "group", "describe", GROUP)[0]

    def wait_for_assignor(self, strategy):
        name = ASSIGNORS[strategy]
        wait_until(f"the assignor is {name}", lambda: self.described()["protocol"] == name)

    def kill_coordinator(self):
        coordinator = self.described()["coordinator"]
        self.runs[0].kill_and_restart(next(one for one in self.brokers if one.node_id == coordinator), self.topic)

    def check_one_reader_each(self):
        held = [(member, *one) for member, ended in self.ended.items() for one in holdings(member, ended)]
        for (first, partition, since, until), (second, other, start, end) in itertools.combinations(held, 2):
            if first is not second and partition == other:
                self.assertLess(min(until, end) - max(since, start), SKEW_SECONDS,
                                f"{first.log.name} and {second.log.name} both had partition {partition}")

    def move_there_and_back(self, classic, is_static=False):
        members = [self.start(place, classic, is_static) for place in range(len(CLIENTS))]
        self.check_reads(members)
        for strategy in ("broker", classic):
            for place in range(len(CLIENTS)):
                self.end(members[place])
                members[place] = self.start(place, strategy, is_static)
                self.check_reads(members)
                if place == 1:
                    self.wait_for_assignor("broker")
                    self.kill_coordinator()
                    self.check_reads(members)
            self.wait_for_assignor(strategy)
        for member in members:
            self.end(member)
        self.check_one_reader_each()

    def test_eager_members(self):
        self.move_there_and_back("eager")

    def test_cooperative_members(self):
        self.move_there_and_back("cooperative")

    def test_static_members(self):
        self.move_there_and_back("eager", is_static=True)


if __name__ == "__main__":
    sys.exit(unittest.main())
