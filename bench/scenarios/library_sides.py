"""The servers of a comparison between libraries, and their turns. Each side has one server."""
import os
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from peers import bullmq, postgres
from rig import ROOT, Kontiki, compile_library, kontiki
from scenarios import OURS, Result, Run
from scenarios.job_rates import DEFAULT, FLUSHING, ROUNDS, Load, Workers, machine_us, rate, run_node
from turns import Turn, take_turns

POSTGRES = "BullMQ on PostgreSQL"
RIVALS = (DEFAULT, FLUSHING, POSTGRES)
OTHER = os.environ.get("KONTIKI_TEST_OTHER_NAME", "the other build")
FLAGS = {"results": ("--results", "1d"), "priorities": ("--priorities",), "batches": ("--batches",)}
WARMUP_SECONDS = 1
TURN_SECONDS = 1.5
KEPT_SHARE_MIN = 0.95  # of the other build's speed

Figure = Callable[[Run], float]
Place = dict[str, Any]  # options of job_meter.js


@dataclass
class Sides:
    """Kontiki, BullMQ, and the broker $KONTIKI_TEST_OTHER with the libraries of $KONTIKI_TEST_OTHER_TREE."""

    bench: Any
    result: Result
    servers: dict[str, Place] = field(default_factory=dict)
    brokers: dict[str, Kontiki] = field(default_factory=dict)
    queues: int = 0

    def new_queue(self, side: str, rules: tuple[str, ...] = ()) -> str:
        self.queues += 1
        name = f"jobs-{self.queues}"
        if side in self.brokers:
            self.brokers[side].create_queue(name, *(flag for rule in rules for flag in FLAGS[rule]))
        return name

    def places(self, rivals: tuple[str, ...], rules: tuple[str, ...] = ()) -> dict[str, Place]:
        """Each side that runs gets a new queue."""
        return {side: {**server, "queue": self.new_queue(side, rules), **dict.fromkeys(rules, True)}
                for side, server in self.servers.items() if side in (OURS, OTHER, *rivals)}

    def measure(self, name: str, sides: dict[str, Turn], figure: Figure, **target: float) -> Load:
        """The target is for the ratio to the first rival."""
        turns = take_turns(self.bench, ROUNDS, {f"{name}, {side}": turn for side, turn in sides.items()})
        turns.add_to(self.result)
        load, rivals = Load(name, turns), tuple(side for side in sides if side not in (OURS, OTHER))
        for rival in rivals:
            self.result.rows += load.ratio(OURS, rival, figure, **(target if rival == rivals[0] else {}))
        kept = {"at_least": KEPT_SHARE_MIN} if figure is rate else {"at_most": 1 / KEPT_SHARE_MIN}
        self.result.rows += load.ratio(OURS, OTHER, figure, **kept)
        for side in sides:
            self.result.rows += load.rows_of(side, (figure, machine_us))
        self.result.lines.append(load.line(OURS, rivals, figure))
        return load

    def backlogs(self, name: str, slots: int, rivals: tuple[str, ...], rules: tuple[str, ...] = (), *,
                 at_least: float | None = None, **options: Any) -> None:
        """A worker with so many slots empties a backlog."""
        turns: dict[str, Turn] = {}
        for side, place in self.places(rivals, rules).items():
            backlog = 4000 if self.bench.tiny or side == POSTGRES or "jobMs" in options else 20_000
            workers = Workers("work", place["server"], place.pop("watch"), place["queue"], slots, 1, backlog,
                              more=place | options)
            turns[side] = partial(workers.turn, self.bench)
        self.measure(name, turns, rate, **({"at_least": at_least} if at_least else {}))

    def endless_turn(self, seconds: float = TURN_SECONDS, warmup: float = WARMUP_SECONDS, **options: Any) -> Run:
        return run_node(backlog=1e9, warmup=self.bench.warmup(warmup), seconds=min(seconds, self.bench.seconds),
                        **options)

    def endless(self, rivals: tuple[str, ...], rules: tuple[str, ...] = (), **options: Any) -> dict[str, Turn]:
        """The turns of a load that adds its own jobs."""
        return {side: partial(self.endless_turn, **place, **options)
                for side, place in self.places(rivals, rules).items()}


@contextmanager
def library_sides(bench: Any, rivals: tuple[str, ...], with_other: bool = True) -> Iterator[Sides]:
    sides = Sides(bench, Result())
    builds: dict[str, tuple[str | None, Path]] = {OURS: (None, ROOT)}
    if with_other and (tree := os.environ.get("KONTIKI_TEST_OTHER_TREE")):
        builds[OTHER] = os.environ["KONTIKI_TEST_OTHER"], Path(tree).resolve()
    with ExitStack() as running:
        for side, (binary, source) in builds.items():
            compile_library(source)
            its = sides.brokers[side] = running.enter_context(kontiki(1, binary=binary))
            sides.servers[side] = dict(store="kontiki", server=its.brokers[0].http, watch=its.pids, tree=str(source))
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        rivals = tuple(side for side in rivals if any(name in side for name in bench.peers))
        if rivals and (why := "this run is tiny" if bench.tiny else bullmq.why_missing(True)):
            sides.result.leave_out("BullMQ", why)
            rivals = ()
        for number, side in enumerate(rivals):
            peer = running.enter_context(postgres.Postgres(folder / str(number)) if side == POSTGRES else
                                         bullmq.SingleRedis(folder / str(number), side == FLUSHING))
            sides.servers[side] = dict(store="postgres" if side == POSTGRES else "redis", server=peer.servers,
                                       watch=peer.pids)
            sides.result.peers |= bullmq.versions()
        yield sides
