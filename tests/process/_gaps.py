"""Gaps of offsets, as a restore leaves them, for any test of queues."""
import json
from contextlib import closing

from _cluster import HANG_SECONDS, Brokers, wait_until
from _login_wire import Wire, compact, numbers

GAP = 1 << 30
SKIP_OFFSETS = 32070
# A case takes a broker a few seconds at most. A loop over the offsets of these gaps takes it minutes.
LONG_GAP = 64 * GAP
CPU_SECONDS_MAX = 30


def skip_offsets(brokers, topic, count=GAP):
    """Leaves a gap at the end of each partition. Returns False if a client without a login sees no such topic."""
    code, out, _ = Brokers.try_kontiki("topic", "describe", topic, "--json", "-b", Brokers.addresses(brokers))
    if code != 0:
        return False
    for number, partition in enumerate(json.loads(out)[0]["partitions"]):
        request = compact(topic) + numbers("iqi", number, (partition["latest"] or 0) + count, 4000)

        def skips(broker, request=request):
            with closing(Wire(broker)) as wire:
                return wire.call(SKIP_OFFSETS, 0, request, flexible=True)[1:3] == b"\0\0"
        wait_until(f"{topic}-{number} skips offsets", lambda: any(map(skips, brokers)), HANG_SECONDS)
    return True


class AfterGap:
    """Put it before a ProcessTest among the bases of a class.

    `kontiki queue create` then leaves a gap in the queue, its letters and its results. The first `kontiki produce` to
    the queue leaves another one behind its jobs. The case fails if a broker has computed for too long."""

    def setUp(self):
        self.gaps = 0
        self.empty_queues = set()
        self.cpu_seconds = 0
        super().setUp()

    def tearDown(self):
        super().tearDown()
        for broker in self.brokers:
            self.note_cpu(broker)
        self.assertLess(self.cpu_seconds, CPU_SECONDS_MAX, "the CPU time of a broker")
        if self.gaps == 0:
            self.skipTest("it got no gap")

    def note_cpu(self, broker):
        if broker.process is not None and broker.process.poll() is None:
            self.cpu_seconds = max(self.cpu_seconds, broker.cpu_seconds())

    def make_brokers(self, *node_ids, options=()):
        def noting(broker, end):
            def note_and_end(*arguments, **named):
                self.note_cpu(broker)
                return end(*arguments, **named)
            return note_and_end
        made = super().make_brokers(*node_ids, options=options)
        for broker in made:
            broker.kill, broker.stop = noting(broker, broker.kill), noting(broker, broker.stop)
        return made

    def try_kontiki(self, *words, stdin=""):
        result = super().try_kontiki(*words, stdin=stdin)
        if result[0] != 0 or "-b" not in words or "-F" in words:
            return result
        topics = []
        if words[:2] == ("queue", "create"):
            self.empty_queues.add(words[2])
            topics = [words[2], f"dlq.{words[2]}", f"results.{words[2]}"]
        elif words[0] == "produce" and words[1] in self.empty_queues:
            self.empty_queues.remove(words[1])
            topics = [words[1]]
        asked = words[words.index("-b") + 1].split(",")
        seeds = {broker.seeds for broker in self.brokers if broker.kafka in asked}
        cluster = [broker for broker in self.brokers if broker.seeds in seeds and broker.process is not None]
        self.gaps += sum(skip_offsets(cluster, topic, LONG_GAP) for topic in topics)
        return result
