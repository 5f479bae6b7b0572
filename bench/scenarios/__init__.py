"""The scenarios: each is a function run(bench) that gives rows for the table and the runs behind them.

A scenario is known by the name of its file's function in SCENARIOS below; `make bench ARGS="--scenario name"`.
"""
import statistics
import sys
from dataclasses import asdict, dataclass, field
from typing import Any

Run = dict[str, Any]  # what the load generator printed


@dataclass
class Cell:
    """The place of a row in a table of loads and sides (side_tables.py), and the range of its rounds."""

    load: str
    side: str
    figure: str
    low: float | None = None
    high: float | None = None
    other: str = ""  # If it names a side, the row is the ratio to that one.


@dataclass
class Row:
    """One line of the table: a result, what bounds it, and what it must reach."""

    what: str
    value: float
    unit: str
    limit: float = None  # in the same unit
    limit_is: str = ""
    share: float = None  # value / limit
    at_least: float = None  # target for share if there is a limit, else for the value
    at_most: float = None
    cell: Cell | None = None

    def __post_init__(self):
        if self.limit and self.share is None:
            self.share = self.value / self.limit

    def is_met(self):
        """None: there is no target."""
        judged = self.value if self.limit is None else self.share
        if self.at_least is not None:
            return judged >= self.at_least
        if self.at_most is not None:
            return judged <= self.at_most
        return None

    def as_json(self):
        return {**asdict(self), "is_met": self.is_met()}


@dataclass
class Result:
    rows: list = field(default_factory=list)
    runs: dict = field(default_factory=dict)  # name -> what the load generator printed
    notes: dict = field(default_factory=dict)
    plotted: dict = field(default_factory=dict)  # plot ("latency", "time") -> names of the runs in it; not there: all
    comparison: dict = field(default_factory=dict)  # load -> contender -> its figures; see comparison.py
    noise: list = field(default_factory=list)  # the scenario's own reasons against publishing its figures
    has_turns: bool = False  # the figures are medians of turns or of seconds, so the median one decides about noise

    def leave_out(self, name, why):
        print(f"without {name}: {why}", file=sys.stderr)
        self.notes[name] = f"left out: {why}"

    def as_json(self):
        return {**vars(self), "rows": [row.as_json() for row in self.rows]}


def available(bench, result, peers):
    """Those of the peers that --peer names and that can be measured here; of the others the result says why not."""
    for peer in peers:
        if not any(name in peer.name for name in bench.peers):
            continue
        if why := peer.why_missing(bench.tiny):
            result.leave_out(peer.name, why)
        else:
            yield peer


def checked(run):
    """The run, if everything that was sent was acknowledged; a benchmark of losses would say nothing."""
    produced = run.get("produced")
    if produced and (produced["failed"] or produced["missing"] or not produced["messages"]):
        raise RuntimeError(f"{produced['failed']} messages failed and {produced['missing']} were never answered, of "
                           f"{produced['messages_in_all']}")
    return run


def cpu_us_per_message(run, processes):
    """Microseconds of CPU per message that was acknowledged, of those processes (0: the client; 1...: the servers)."""
    used = sum(run["processes"][i]["cpu_seconds"] for i in processes)
    return used * 1e6 / run["produced"]["messages"]


def median_p99_us(runs):
    """Of the producers."""
    return statistics.median(run["produced"]["latency_us"]["p99"] for run in runs)


def brokers_of(run):
    return range(1, len(run["processes"]))
