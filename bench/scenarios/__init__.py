"""The scenarios: each is a function run(bench) that gives rows for the table and the runs behind them.

A scenario is known by the name of its function in run.py; `make bench ARGS="--scenario name"`.
"""
import statistics
import sys
from dataclasses import asdict, dataclass, field
from typing import Any

Run = dict[str, Any]  # what the load generator printed
KIB = 1024
MIB = 1024 * KIB
OURS = "Kontiki"


@dataclass
class Side:
    """One product under one load: its value in each round, and whether the hypervisor left that turn alone."""

    values: list[float] = field(default_factory=list)
    quiet: list[bool] = field(default_factory=list)
    noise: str = ""  # a further reason to doubt the values

    def add(self, value: float, is_quiet: bool = True) -> None:
        self.values.append(value)
        self.quiet.append(is_quiet)


@dataclass
class Line:
    """One load in a table of a page. The first side is Kontiki, and the others are peers or limits."""

    table: str  # the figure and its unit
    load: str
    sides: dict[str, Side]


def lines_of(result: dict[str, Any]) -> list[Line]:
    """Reads them from a scenario's JSON."""
    return [Line(line["table"], line["load"], {name: Side(**side) for name, side in line["sides"].items()})
            for line in result["lines"]]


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
    lines: list = field(default_factory=list)  # if there are any, the page has them in place of the rows
    peers: dict = field(default_factory=dict)  # name -> what the page says about it, such as its version
    has_turns: bool = False  # the figures are medians of turns or of seconds, so the median one decides about noise

    def leave_out(self, name, why):
        print(f"without {name}: {why}", file=sys.stderr)
        self.peers[name] = f"left out: {why}"

    def add_line(self, line, unit):
        """The terminal gets a row for each side."""
        self.lines.append(line)
        self.rows += [Row(f"{line.load}: {name}", statistics.median(side.values), unit) for name, side in line.sides.items()]

    def as_json(self):
        return {**vars(self), "rows": [row.as_json() for row in self.rows], "lines": list(map(asdict, self.lines))}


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


def brokers_of(run):
    return range(1, len(run["processes"]))
