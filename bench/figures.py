#!/usr/bin/env python3
"""Prints the table of current figures from the results of `make bench`.

Usage: bench/figures.py build/bench/results.json > bench/figures.md
"""
import json
import sys
from pathlib import Path
from typing import Any, Iterator

from table import lines, number, target


def page(report: dict[str, Any]) -> Iterator[str]:
    machine = report["machine"]
    yield "# Current figures\n"
    yield f"Brokers and client share one machine: {machine['cores']} cores of {machine['processor']}, " \
        f"{machine['memory_bytes'] / 2**30:.0f} GiB. The [README](README.md) explains the limits.\n"
    yield f"    {report['command']}"
    yield "    bench/figures.py build/bench/results.json > bench/figures.md\n"
    yield "| scenario | what | result | share of the limit | target |"
    yield "|---|---|---|---|---|"
    for name, result in report["scenarios"].items():
        for row in result["rows"]:
            share = "" if row["share"] is None else f"{row['share']:.2f} of {number(row['limit'])}"
            share += f" ({row['limit_is']})" if share and row["limit_is"] else ""
            met = {None: "", True: ", met", False: ", **not met**"}[row["is_met"]]
            value = f"{number(row['value'])} {row['unit']}"
            yield f"| `{name}` | {row['what'].strip()} | {value} | {share} | {target(row)}{met} |"
    noise = [f"- `{name}`: {line.split(': ', 1)[1]}" for name, result in report["scenarios"].items()
             for line in lines(name, result, machine["cores"]) if line.startswith("  noise: ")]
    if noise:
        yield "\n**The machine was not quiet in this run:**"
        yield from noise


def main() -> None:
    if len(sys.argv) != 2 or not Path(sys.argv[1]).is_file():
        sys.exit(__doc__)
    report = json.loads(Path(sys.argv[1]).read_text())
    failed = [name for name, result in report["scenarios"].items() if "error" in result]
    if failed:
        sys.exit(f"{sys.argv[1]}: these scenarios failed: {', '.join(failed)}. Run them again.")
    print("\n".join(page(report)))


if __name__ == "__main__":
    main()
