"""A way back cuts the logs of parents and of their children at different moments. Every parent still ends.

Each pipeline is at one of its stages when its parent's log is cut, and at another when its children's log is cut.
The first cut takes the parents of one pair of queues and the children of the other, so all pairs of stages occur.
"""
import itertools
import unittest
from collections.abc import Callable

from _cluster import HANG_SECONDS, Broker, wait_until
from _step_sites import Job, StepSites
from _stepped_clock import MINUTE, SteppedClock

ADDED, CALLED, WAITS, HAS_ONE_RESULT, HAS_BOTH_RESULTS, ACCEPTED = STAGES = range(6)
# The values are the stages at the first cut and at the second.
PIPELINES = {f"{one}-{two}": (one, two) for one, two in itertools.combinations_with_replacement(STAGES, 2)}
CHILDREN_OF = {"early": "late-children", "late": "early-children"}
CONFLICT = 409
CUTS = ("early", "early-children"), ("late", "late-children")


def children_of(parent: str) -> list[str]:
    return [f"{parent}/a", f"{parent}/b"]


class CutPipelines(StepSites):
    def create(self) -> None:
        for queue in itertools.chain(*CUTS):
            self.do(f"queue create {queue} -p 1")

    def call(self, queue: str, job: Job) -> Job:
        children = [{"queue": CHILDREN_OF[queue], "value": name} for name in children_of(job["value"])]
        step: Job = self.http.post(f"/queues/{queue}/call",
                                   {"receipt": job["receipt"], "name": "parts", "children": children})["step"]
        return step

    def accept_children(self, queue: str, jobs: list[Job]) -> None:
        for job in jobs:
            self.settle(queue, "accept", [job], result=job["value"].upper())

    def has_results(self, queue: str, parent: str, count: int) -> bool:
        call, = self.http.get(f"/api/queues/{queue}/job?id={parent}")["steps"]
        return bool(call.get("accepted") == count)

    def enter(self, stage: int, queue: str, parents: list[str]) -> None:
        if stage in (HAS_ONE_RESULT, HAS_BOTH_RESULTS):
            children = [children_of(parent)[stage - HAS_ONE_RESULT] for parent in parents]
            self.accept_children(CHILDREN_OF[queue], self.take(CHILDREN_OF[queue], *children))
            self.eventually("the parents have the results",
                            lambda: all(self.has_results(queue, parent, stage - WAITS) for parent in parents))
            return
        jobs = self.take(queue, *parents)
        for job in jobs if stage != ACCEPTED else ():
            self.assertEqual(self.call(queue, job)["state"], "waiting")
            if stage == WAITS:
                self.wait_for(queue, job, "call", "parts")
        if stage != WAITS:
            self.settle(queue, "give-back" if stage == CALLED else "accept", jobs)

    def run_until_both_cuts(self, cut: Callable[[int], object]) -> None:
        for queue in CHILDREN_OF:
            first, *others = PIPELINES
            self.add(queue, first)
            # A restore moves the jobs of a queue whose offsets have a hole.
            self.begin_transaction(queue, queue, "aborted").abort_transaction(HANG_SECONDS)
            self.add(queue, *others)
        for number in 0, 1:
            for queue, stage in itertools.product(CHILDREN_OF, STAGES[1:]):
                self.enter(stage, queue, [name for name, stages in PIPELINES.items()
                                          if (ADDED, *stages)[number] < stage <= stages[number]])
            cut(number)

    def assert_every_parent_ends(self, clock: SteppedClock | None = None) -> None:
        """Only a recovery has a clock. It makes dead letters of the parents that have begun, which are redriven."""
        ended: dict[str, list[str]] = {queue: [] for queue in CHILDREN_OF}

        def work() -> bool:
            for queue, children in CHILDREN_OF.items():
                for job in self.take_ready(queue, "20ms"):
                    read = {"receipt": job["receipt"], "action": "read"}
                    if clock and self.http.ask("POST", f"/queues/{queue}/steps", read)[0] == CONFLICT:
                        continue
                    call = self.call(queue, job)
                    if call["state"] == "waiting":
                        self.wait_for(queue, job, "call", "parts")
                        continue
                    self.assertEqual([child.get("result") for child in call["children"]],
                                     [name.upper() for name in children_of(job["value"])], call)
                    self.settle(queue, "accept", [job])
                    ended[queue].append(job["value"])
                if clock and self.counts(queue)[-1] > 0:
                    self.do(f"dlq redrive {queue}")
                for job in self.take_ready(children, "20ms"):
                    # A child whose parent knows nothing of it may be cancelled meanwhile.
                    self.http.ask("POST", f"/queues/{children}/{children}/accept",
                                  {"receipts": [{"receipt": job["receipt"], "result": job["value"].upper()}]})
            counts = [self.counts(queue) for queue in itertools.chain(*CUTS)]
            # Parents and children ask for each other once a minute.
            if clock and not any(ready for ready, *_ in counts):
                clock.step(MINUTE)
            return not any(map(any, counts))
        wait_until("no job is left", work, HANG_SECONDS)
        for number, (queue, _) in enumerate(CUTS):
            self.assertCountEqual(ended[queue],
                                  [name for name, stages in PIPELINES.items() if stages[number] < ACCEPTED])

    def chosen(self, number: int) -> str:
        return " ".join(f"--topic {queue}" for queue in CUTS[number])

    def back_up_twice(self) -> None:
        self.go_to(self.one_broker())
        self.create()
        self.run_until_both_cuts(lambda number: self.do(f"backup {self.home}/{number} {self.chosen(number)}"))

    def test_a_restore(self) -> None:
        self.back_up_twice()
        self.go_to(*self.cluster(2))
        for number in 0, 1:
            self.do(f"restore {self.home}/{number}")
        self.assert_every_parent_ends()

    def test_a_merge(self) -> None:
        self.back_up_twice()
        self.go_to(*self.cluster(2))
        self.create()
        for number, queues in enumerate(CUTS):
            for queue in queues:
                self.do(f"restore {self.home}/{number} --topic {queue} --merge")
        self.assert_every_parent_ends()

    def test_a_promotion(self) -> None:
        source, = self.start_source()
        target, = self.start_target()
        self.go_to(source)
        self.create()
        self.go_to(target)
        self.create_mirror()

        def promote(number: int) -> None:
            self.go_to(target)
            for queue in CUTS[number]:
                self.await_copy(queue)
            self.do("mirror promote old --topics", f"(dlq[.]|results[.])?{CUTS[number][0]}(-children)?")
            self.go_to(source)
        self.go_to(source)
        self.run_until_both_cuts(promote)
        self.go_to(target)
        self.assert_every_parent_ends()

    @staticmethod
    def start(brokers: list[Broker]) -> None:
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)

    def test_a_recovery(self) -> None:
        """Brokers 3 and 4 stop one after the other, and the cluster goes on from their folders."""
        clock = SteppedClock(self.folder)
        brokers = self.make_brokers(1, 2, 3, 4, options=("--shards", "1", "--offsets.topic.num.partitions", "1",
                                                         "--heal-after", "0"))
        for broker in brokers:
            clock.govern(broker)
        self.start(brokers)
        self.wait_for_brokers(brokers, len(brokers))
        self.go_to(*brokers)
        self.create()
        survivors = brokers[2:]
        for survivor, queues in zip(survivors, CUTS):
            for topic in *queues, *(f"dlq.{queue}" for queue in queues):
                self.do(f"topic reassign {topic} -p 0 --replicas 1,2,{survivor.node_id}")
        self.do("cluster health --wait")
        self.go_to(*brokers[:2])

        def stop(number: int) -> None:
            for queue in CUTS[number]:
                self.wait_in_step(brokers[:2], queue, 3)
            self.assertEqual(survivors[number].stop(), 0)
        self.run_until_both_cuts(stop)
        for broker in brokers[:2]:
            broker.kill()
        self.kontiki("recover", *(f"--data={one.data}" for one in survivors), "--abandon", "--yes")
        self.start(survivors)
        self.go_to(*survivors)
        self.assert_every_parent_ends(clock)


if __name__ == "__main__":
    unittest.main()
