"""The comparison with the peers as a table and as a plot.

A scenario's `comparison` has, for each load and contender: rate, rate_min, rate_max, p99_ms, cpu_us, turns, is_quiet,
ratio_min and ratio_max. A ratio is Kontiki's rate divided by the contender's, within one round.
"""
from typing import Any, Iterator

from peers.contenders import KONTIKI
from table import number, target

OURS = KONTIKI.name


def contenders(comparison: dict[str, Any]) -> list[str]:
    return list(dict.fromkeys(name for figures in comparison.values() for name in figures))


def rounded(rate: float) -> str:
    """Turns differ too much for more than three digits."""
    return number(float(f"{rate:.3g}"))


def cell(figures: dict[str, Any], name: str) -> str:
    if name not in figures:
        return ""
    its = figures[name]
    ratio = "" if name == OURS else f"**{figures[OURS]['rate'] / its['rate']:.2f}** "
    if its["turns"] == 1:
        span = "one turn"
    elif name == OURS:
        span = f"{rounded(its['rate_min'])} to {rounded(its['rate_max'])}"
    else:
        span = f"{its['ratio_min']:.2f} to {its['ratio_max']:.2f}"
    return (f"{rounded(its['rate'])}{'' if its['is_quiet'] else ' †'}<br>{ratio}({span})<br>"
            f"{number(its['p99_ms'])} ms, {number(its['cpu_us'])} us")


def targets_by_load(result: dict[str, Any]) -> dict[str, list[str]]:
    """The rows of a load follow the row with its title."""
    targets: dict[str, list[str]] = {}
    for row in result["rows"]:
        if row["what"] in result["comparison"]:
            of_load = targets.setdefault(row["what"], [])
        elif row["is_met"] is not None:
            of_load.append(f"{row['what'].strip()} {target(row)}, {'met' if row['is_met'] else '**not met**'}")
        elif row["what"].removeprefix("  to ") not in contenders(result["comparison"]):
            of_load.append(f"{row['what'].strip()} ({rounded(row['limit'])}): {row['share']:.2f}")
    return targets


def peers_ahead(comparison: dict[str, Any]) -> Iterator[str]:
    for load, figures in comparison.items():
        ours = figures[OURS]
        by_rate = [f"{name} (rate)" for name, its in figures.items() if its["rate"] > ours["rate"]]
        by_p99 = [f"{name} (p99)" for name, its in figures.items() if its["p99_ms"] < ours["p99_ms"]]
        if by_rate or by_p99:
            yield f"- {load}: {', '.join(by_rate + by_p99)}"


def markdown(result: dict[str, Any]) -> Iterator[str]:
    comparison = result["comparison"]
    names = contenders(comparison)
    cells = [its for figures in comparison.values() for its in figures.values()]
    turns = sorted({its["turns"] for its in cells})
    yield ("A cell has messages per second, and in bold Kontiki's rate divided by the peer's. "
           "Its last line has the p99 of a request, and the CPU time of the three servers for a message. "
           "The figures are medians. Brackets have the lowest and the highest round. "
           f"Turns for each cell: {', '.join(map(str, turns))}.\n")
    yield f"| load | {' | '.join(names)} | target |"
    yield "|---" * (len(names) + 2) + "|"
    targets = targets_by_load(result)
    for load, figures in comparison.items():
        yield f"| {load} | {' | '.join(cell(figures, name) for name in names)} | {'<br>'.join(targets[load])} |"
    if not all(its["is_quiet"] for its in cells):
        yield "\n† The hypervisor took too much of the CPU in all turns of this cell."
    ahead = list(peers_ahead(comparison))
    yield "\nA peer is ahead in these cases:" if ahead else "\nNo peer is ahead."
    yield from ahead
    yield "\nThe contenders:"
    yield from (f"- {name}: {note}" for name, note in result["notes"].items())


def plot(pyplot: Any, comparison: dict[str, Any]) -> Any:
    """A figure with a chart of bars for each load. A line on a bar spans the slowest and the fastest turn."""
    figure, charts = pyplot.subplots(len(comparison), 1, squeeze=False, layout="constrained",
                                     height_ratios=[len(figures) for figures in comparison.values()],
                                     figsize=(8, sum(0.5 + 0.25 * len(figures) for figures in comparison.values())))
    for (axes,), (load, figures) in zip(charts, comparison.items()):
        all_its = figures.values()
        bars = axes.barh(list(figures), [its["rate"] for its in all_its],
                         xerr=[[its["rate"] - its["rate_min"] for its in all_its],
                               [its["rate_max"] - its["rate"] for its in all_its]],
                         color=["#1f6feb" if name == OURS else "#afb8c1" for name in figures])
        axes.bar_label(bars, [f"{rounded(its['rate'])}/s" for its in all_its], padding=4)
        axes.set_title(load, loc="left", fontsize="medium", fontweight="bold")
        axes.set_xlim(0, 1.2 * max(its["rate_max"] for its in all_its))
        axes.set_xticks([])
        axes.invert_yaxis()
        axes.spines[["top", "right", "bottom"]].set_visible(False)
    return figure
