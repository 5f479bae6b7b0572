"""A share group whose members and brokers are killed, for CHAOS_SECONDS (default 4; at least the leader, then all).

Every message reaches a member. A message whose acceptance was confirmed never comes again.
"""
import collections
import os
import subprocess
import time
from pathlib import Path

from _chaos import PARTITIONS, REPAIR_SECONDS_MAX, SEED, ChaosTest, main
from _cluster import HANG_SECONDS, VERIFIER, die_with_parent, wait_until

SECONDS = float(os.environ.get("CHAOS_SECONDS", "4"))
MEMBERS = 2 * PARTITIONS  # a dead member keeps its partitions until its session ends
SETTINGS = ("share.auto.offset.reset=earliest", "share.record.lock.duration.ms=2000", "share.delivery.count.limit=10",
            "share.heartbeat.interval.ms=1000", "share.session.timeout.ms=6000")

# A line of `kontiki_verifier work`.
Event = collections.namedtuple("Event", "partition offset id deliveries time_ns")


class Workers(ChaosTest):
    def setUp(self):
        super().setUp()
        self.logs = []
        self.events = {"taken": [], "confirmed": []}
        words = ["group", "alter", "workers", "-b", self.addresses(self.brokers)]
        words += [word for setting in SETTINGS for word in ("--set", setting)]
        self.kontiki(*words)
        self.members = [self.start_member() for _ in range(MEMBERS)]

    def start_member(self):
        path = Path(self.folder) / f"member-{len(self.logs)}.log"
        with open(path, "wb") as log:
            process = subprocess.Popen([VERIFIER, "work", "--brokers", self.addresses(self.brokers), "--topic", "t",
                                        "--group", "workers"], stdout=log, preexec_fn=die_with_parent)
        self.addCleanup(lambda: (process.kill(), process.wait()))
        self.logs.append(self.enterContext(open(path, "rb")))
        return process

    def read_logs(self):
        """Takes the new lines. A line that is not complete stays for the next time."""
        for member in self.members:
            self.assertIn(member.poll(), (None, 0), f"a member has failed (seed {SEED})")
        for log in self.logs:
            *lines, rest = log.read().split(b"\n")
            log.seek(-len(rest), os.SEEK_CUR)
            for kind, *numbers in map(bytes.split, lines):
                self.events[kind.decode()].append(Event(*map(int, numbers)))

    def wait_confirmations(self, when):
        """Until acceptances are confirmed in every partition, later than now."""
        self.read_logs()
        first, began = len(self.events["confirmed"]), time.monotonic_ns()

        def holds():
            self.read_logs()
            later = {one.partition for one in self.events["confirmed"][first:] if one.time_ns > began}
            return len(later) == PARTITIONS
        wait_until(f"the group gets on {when} (seed {SEED})", holds, REPAIR_SECONDS_MAX)
        self.tell(f"the group gets on {when} after {(time.monotonic_ns() - began) / 1e9:.2f} s")

    def kill_member(self):
        victim = self.members.pop(self.random.randrange(MEMBERS))
        victim.kill()
        victim.wait()
        self.members.append(self.start_member())

    def wait_finished(self):
        """Until the brokers say that the group has finished every record."""
        ends = self.ends(self.brokers, "t")

        def holds():
            offsets = self.look_up(self.brokers, "group", "describe", "workers")[0]["partitions"]
            return [one["committed"] for one in sorted(offsets, key=lambda one: one["partition"])] == ends
        wait_until(f"the group has finished all records (seed {SEED})", holds, REPAIR_SECONDS_MAX)

    def check_deliveries(self):
        taken, confirmed = self.events["taken"], self.events["confirmed"]
        sent = {int(line.split()[2]) for line in self.acknowledged.read_text().splitlines()}
        self.assertEqual(sorted(sent ^ {one.id for one in taken})[:10], [], f"lost or made up (seed {SEED})")
        confirmed_ns = {one.id: one.time_ns for one in sorted(confirmed, key=lambda one: -one.time_ns)}
        again = [one for one in taken if one.time_ns > confirmed_ns.get(one.id, one.time_ns)]
        self.assertEqual(again[:10], [], f"delivered after the confirmation (seed {SEED})")
        counts = collections.Counter((one.id, one.deliveries) for one in taken)
        self.assertEqual([key for key, count in counts.items() if count > 1][:10], [],
                         f"delivered twice with the same count (seed {SEED})")
        self.tell(f"{len(sent)} messages, {len(confirmed_ns)} confirmed, {len(taken) - len(sent)} delivered again")

    def test_nothing_is_lost_and_nothing_confirmed_comes_again(self):
        print(f"CHAOS_SEED={SEED}", flush=True)
        self.wait_confirmations("at the start")
        deadline = time.monotonic() + SECONDS
        victims = [[self.leader()], self.brokers]
        while victims or time.monotonic() < deadline:
            chosen = victims.pop(0) if victims else self.random.sample(self.brokers, self.random.choice((1, 1, 2, 3)))
            self.tell(f"killed a member and brokers {[one.node_id for one in chosen]}")
            for broker in chosen:
                broker.kill()
            if len(chosen) == 1:
                self.kill_member()
                self.wait_confirmations("meanwhile")
            for broker in chosen:
                broker.start()
            for broker in chosen:
                broker.wait_ready(REPAIR_SECONDS_MAX)
            self.kill_member()
            self.wait_confirmations("when all are back")
        self.check_all()
        self.wait_finished()
        for member in self.members:
            member.terminate()
        for member in self.members:
            member.wait(HANG_SECONDS)
        self.read_logs()
        self.check_deliveries()


if __name__ == "__main__":
    main()
