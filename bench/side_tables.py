"""Tables for the page of figures, with one row for each load and one column for each side.

They show the rows of a result that have a `cell`. A cell with an `other` side is a ratio.
"""
from typing import Any, Iterator

from table import number, target

Row = dict[str, Any]


def line(cells: list[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def head(names: list[str]) -> Iterator[str]:
    yield line(names)
    yield "|---" * len(names) + "|"


def verdict(row: Row) -> str:
    return target(row) + {None: "", True: ", met", False: ", **not met**"}[row["is_met"]]


def distinct(rows: list[Row], name: str) -> list[str]:
    return list(dict.fromkeys(row["cell"][name] for row in rows))


def sharing_sides(rows: list[Row]) -> list[list[Row]]:
    """Loads stand in one table if they have a side in common. That keeps most of its cells filled."""
    tables: list[list[Row]] = []
    for load in distinct(rows, "load"):
        its = [row for row in rows if row["cell"]["load"] == load]
        sides = set(distinct(its, "side"))
        if shared := next((one for one in tables if sides & set(distinct(one, "side"))), None):
            shared.extend(its)
        else:
            tables.append(its)
    return tables


def measured(row: Row) -> str:
    cell = row["cell"]
    spread = "" if cell["low"] is None else f" ({number(cell['low'])} to {number(cell['high'])})"
    return number(row["value"]) + spread


def figure_table(rows: list[Row]) -> Iterator[str]:
    sides = distinct(rows, "side")
    texts = {(row["cell"]["load"], row["cell"]["side"]): measured(row) for row in rows}
    yield from head([f"{rows[0]['cell']['figure']}, {rows[0]['unit']}", *sides])
    for load in distinct(rows, "load"):
        yield line([load, *(texts.get((load, side), "") for side in sides)])


def ratio_table(rows: list[Row]) -> Iterator[str]:
    yield from head(["load", "figure", "of", "divided by that of", "ratio", "target"])
    for row in rows:
        cell = row["cell"]
        yield line([cell["load"], cell["figure"], cell["side"], cell["other"],
                    f"{row['share']:.2f} ({cell['low']:.2f} to {cell['high']:.2f})", verdict(row)])


def markdown(rows: list[Row]) -> Iterator[str]:
    """An empty line follows each table."""
    for table in sharing_sides([row for row in rows if not row["cell"]["other"]]):
        for figure in distinct(table, "figure"):
            yield from figure_table([row for row in table if row["cell"]["figure"] == figure])
            yield ""
    if ratios := [row for row in rows if row["cell"]["other"]]:
        yield from ratio_table(ratios)
        yield ""
