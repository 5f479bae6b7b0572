"""Waits, prefetch and priorities of the TypeScript library, beside BullMQ. Each side has one server."""
import subprocess
import tempfile
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from peers import bullmq
from rig import ROOT, Kontiki, kontiki
from scenarios import OURS, Result, Run
from scenarios.job_libraries import FLAGS
from scenarios.job_rates import DEFAULT, FLUSHING, ROUNDS, Load, Workers, p50_ms, p99_ms, rate, run_node, server_us
from turns import Turn, take_turns

PREFETCHING = "Kontiki with prefetch"
RIVALS = (DEFAULT, FLUSHING)
WARMUP_SECONDS = 1


@dataclass
class Sides:
    """Without BullMQ there are no rivals, and only Kontiki takes turns."""

    bench: Any
    result: Result
    ours: Kontiki
    rivals: dict[str, bullmq.SingleRedis]
    queues: int = 0

    def places(self, sides: tuple[str, ...], rules: tuple[str, ...]) -> dict[str, dict[str, Any]]:
        """Each side gets a new queue."""
        places: dict[str, dict[str, Any]] = {}
        for side in sides:
            self.queues += 1
            place: dict[str, Any] = {"queue": f"jobs-{self.queues}", **dict.fromkeys(rules, True)}
            if side in (OURS, PREFETCHING):
                self.ours.create_queue(place["queue"], *(flag for rule in rules for flag in FLAGS[rule]))
                places[side] = dict(place, store="kontiki", server=self.ours.brokers[0].http, watch=self.ours.pids)
            elif rival := self.rivals.get(side):
                places[side] = dict(place, store="redis", server=rival.servers, watch=rival.pids)
        return places

    def measure(self, name: str, sides: dict[str, Turn]) -> Load:
        turns = take_turns(self.bench, ROUNDS, {f"{name}, {side}": turn for side, turn in sides.items()})
        turns.add_to(self.result)
        return Load(name, turns)

    def waits(self, name: str, callers: int, job_ms: tuple[int, int], seconds: float) -> None:
        """The figures are the time from an add to its result, without the time of the handler."""
        def turn(place: dict[str, Any]) -> Run:
            return run_node(kind="wait", workers=callers, jobMs=(0, 0) if self.bench.tiny else job_ms, backlog=1e9,
                            warmup=self.bench.warmup(WARMUP_SECONDS), seconds=min(seconds, self.bench.seconds), **place)
        places = self.places((OURS, FLUSHING), ("results",))
        load = self.measure(name, {side: partial(turn, place) for side, place in places.items()})
        self.result.rows += load.ratio(OURS, FLUSHING, p50_ms, at_most=1)
        for side in places:
            self.result.rows += load.rows_of(side, (p50_ms, p99_ms))
        self.result.lines += [load.line(OURS, RIVALS, figure) for figure in (p50_ms, p99_ms)]

    def rates(self, name: str, slots: int, prefetch: int, sides: tuple[str, ...], rules: tuple[str, ...] = ()) -> Load:
        turns: dict[str, Turn] = {}
        for side, place in self.places(sides, rules).items():
            backlog = 4000 if self.bench.tiny or (slots == 1 and side != PREFETCHING) else 20_000
            place["prefetch"] = prefetch if side == PREFETCHING else 0
            workers = Workers("work", place["server"], place.pop("watch"), place["queue"], slots, 1, backlog,
                              more=place)
            turns[side] = partial(workers.turn, self.bench)
        load = self.measure(name, turns)
        for side in turns:
            self.result.rows += load.rows_of(side, (rate, server_us))
        return load


def library_speed(bench: Any) -> Result:
    """The TypeScript library beside BullMQ: the time until a result, and the rates with prefetch and priorities."""
    result = Result()
    subprocess.run([str(ROOT / "tools/libraries.sh"), "compile"], check=True)
    with ExitStack() as running:
        sides = Sides(bench, result, running.enter_context(kontiki(1)), {})
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        if why := bullmq.why_missing(not bench.tiny):
            result.leave_out("BullMQ", why)
        else:
            result.peers |= bullmq.versions()
            sides.rivals = {FLUSHING: running.enter_context(bullmq.SingleRedis(folder / "1", True)),
                            DEFAULT: running.enter_context(bullmq.SingleRedis(folder / "2", False))}
        sides.waits("from an add to its result", 1, (0, 0), seconds=2)
        sides.waits("the same for 50 callers, beyond jobs of 1 to 3 s", 50, (1000, 3000), seconds=4)
        load = sides.rates("concurrency 1, prefetch 32", 1, 32, (OURS, PREFETCHING, DEFAULT, FLUSHING))
        result.rows += load.ratio(PREFETCHING, DEFAULT, at_least=2)
        result.rows += load.ratio(OURS, DEFAULT, at_least=0.24) + load.ratio(OURS, FLUSHING)
        result.lines += [load.line(OURS, RIVALS, load="concurrency 1"), load.line(PREFETCHING, RIVALS)]
        load = sides.rates("concurrency 64, prefetch 256", 64, 256, (OURS, PREFETCHING, DEFAULT))
        result.rows += load.ratio(OURS, DEFAULT, at_least=2.5) + load.ratio(PREFETCHING, DEFAULT, at_least=4)
        # The page has the side without prefetch from `libraries`.
        result.lines.append(load.line(PREFETCHING, RIVALS))
        load = sides.rates("results and five levels", 64, 256, (OURS, PREFETCHING, DEFAULT), ("results", "priorities"))
        result.rows += load.ratio(OURS, DEFAULT, at_least=2) + load.ratio(PREFETCHING, DEFAULT, at_least=2)
        result.lines += [load.line(OURS, RIVALS, load="concurrency 64 with results and five priorities"),
                         load.line(PREFETCHING, RIVALS, load="the same with prefetch 256")]
    return result
