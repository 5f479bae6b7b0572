"""The plot of the comparison with the peers. It needs matplotlib (python3-matplotlib)."""
import re
import sys
from pathlib import Path

import cells
from scenarios import Line


def draw(lines: list[Line], path: Path) -> bool:
    """Draws a chart of bars for each load. A line on a bar spans the slowest and the fastest turn."""
    try:
        import matplotlib
    except ImportError:
        print("no plot: matplotlib is not installed for this Python (Debian: python3-matplotlib)", file=sys.stderr)
        return False
    matplotlib.use("svg")
    from matplotlib import pyplot
    figure, charts = pyplot.subplots(len(lines), 1, squeeze=False, layout="constrained",
                                     height_ratios=[len(line.sides) for line in lines],
                                     figsize=(8, sum(0.5 + 0.25 * len(line.sides) for line in lines)))
    for (axes,), line in zip(charts, lines):
        spreads = {name: spread for name, side in line.sides.items() if (spread := cells.figure(side))}
        every = spreads.values()
        bars = axes.barh(list(spreads), [one.median for one in every],
                         xerr=[[one.median - one.low for one in every], [one.high - one.median for one in every]],
                         color=["#1f6feb" if name == next(iter(line.sides)) else "#afb8c1" for name in spreads])
        axes.bar_label(bars, [f"{float(f'{one.median:.3g}'):,.0f}/s{' †' if cells.noise(line.sides[name]) else ''}"
                              for name, one in spreads.items()], padding=4)
        axes.set_title(line.load, loc="left", fontsize="medium", fontweight="bold")
        axes.set_xlim(0, 1.2 * max((one.high for one in every), default=1))
        axes.set_xticks([])
        axes.invert_yaxis()
        axes.spines[["top", "right", "bottom"]].set_visible(False)
    # Text stays text, which keeps the file small.
    with pyplot.rc_context({"svg.fonttype": "none"}):
        figure.savefig(path, metadata={"Date": None, "Creator": None})
    pyplot.close(figure)
    # Matplotlib ends lines with spaces, which the house rules refuse.
    path.write_text(re.sub(r" +\n", "\n", path.read_text()))
    return True
