"""The table of the scenario `ways`, as the page has it."""
from collections.abc import Callable, Iterator

import cells
from scenarios import Line
from ways import BULLMQ, COLUMNS, USES, Cell

CPU = ", CPU"  # ends the table's name in the lines that have CPU times


def title_of(cell: Cell) -> str:
    return f"{cell.size.replace('100B', '100 bytes').replace('100KB', '100 KB')}, beside a {cell.backlog}"


def medians(line: Line) -> dict[str, float]:
    return {column: spread.median for column, side in line.sides.items() if (spread := cells.figure(side))}


def rows(lines: list[Line], rounded: Callable[[float], str], mark: Callable[[list[str]], str]) -> Iterator[list[str]]:
    """Gives the texts of each row. A table begins with its head, and ends with an empty row."""
    by_place = {(line.table, line.load): line for line in lines}
    for table in dict.fromkeys(line.table for line in lines if not line.table.endswith(CPU)):
        yield [table, *COLUMNS]
        yield ["---"] * (1 + len(COLUMNS))
        for load in sorted(use.title for use in USES.values() if (table, use.title) in by_place):
            line = by_place[table, load]
            rates, costs = medians(line), medians(by_place[table + CPU, load])
            best = min((cost for column, cost in costs.items() if column != BULLMQ), default=0)
            texts = dict.fromkeys(COLUMNS, "")
            for column, rate in rates.items():
                parts = [f"{rounded(rate)}/s", f"{rounded(costs[column])} us"]
                if column != BULLMQ:
                    parts[0] += f" (**{rounded(rate / rates[BULLMQ])}**)" if BULLMQ in rates else ""
                    parts[1] += f" ({rounded(costs[column] / best)})"
                texts[column] = "<br>".join(parts) + mark(cells.noise(line.sides[column]))
            yield [load, *texts.values()]
        yield []
