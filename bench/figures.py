#!/usr/bin/env python3
"""Writes results of `make bench` into figures.md and queue-figures.md. The sections of other scenarios stay.

Usage: bench/figures.py build/bench/results.json [build/compare/results.json...]
"""
import json
import re
import sys
from pathlib import Path
from typing import Any, Iterator

import comparison
import side_tables
from table import noise, number

PAGE = Path(__file__).with_name("figures.md")
QUEUE_PAGE = PAGE.with_name("queue-figures.md")
OF_QUEUES = {"kept_results",
             "workers", "rounds", "waiting", "due", "ordered", "backlog", "http_rounds", "idle_worker", "sqs", "jobs",
             "depth", "jobs_by_id", "limits", "job_cores", "libraries", "outbox", "schedules", "many_queues",
             "share_groups", "priorities", "library_speed", "retrying", "flows"}


def rows(result: dict[str, Any]) -> Iterator[str]:
    yield from side_tables.markdown([row for row in result["rows"] if row.get("cell")])
    others = [row for row in result["rows"] if not row.get("cell")]
    if others:
        yield from side_tables.head(["what", "result", "share of the limit", "target"])
    for row in others:
        share = "" if row["share"] is None else f"{row['share']:.2f} of {number(row['limit'])}"
        share += f" ({row['limit_is']})" if share and row["limit_is"] else ""
        yield f"| {row['what'].strip()} | {number(row['value'])} {row['unit']} | {share} | {side_tables.verdict(row)} |"


def section(report: dict[str, Any], name: str, has_plot: bool) -> Iterator[str]:
    machine, result = report["machine"], report["scenarios"][name]
    yield f"## {name}\n"
    build = " The brokers are the tuned build." if report.get("build") == "tuned" else ""
    yield f"Version {report['version']} ({report['commit'][:7] or 'no commit'}). " \
        f"Brokers and client share one machine: {machine['cores']} cores of {machine['processor']}, " \
        f"{machine['memory_bytes'] / 2**30:.0f} GiB.{build}\n"
    yield f"    {report['command']}\n"
    if has_plot:
        yield f"![Messages per second of each contender]({name}.svg)\n"
    yield from comparison.markdown(result) if result.get("comparison") else rows(result)


def update(page: Path, report: dict[str, Any], folder: Path) -> None:
    """Replaces the sections of the report's quiet scenarios. Plots are in `folder`. A new comparison comes first."""
    failed = [name for name, result in report["scenarios"].items() if "error" in result]
    if failed or report["tiny"]:
        why = f"these scenarios failed: {', '.join(failed)}" if failed else "the run had --tiny"
        sys.exit(f"{page} stays as it is, because {why}.")
    head, *old = re.split(r"^(?=## )", page.read_text(), flags=re.MULTILINE)
    sections = {text.split("\n", 1)[0].removeprefix("## "): text for text in old}
    for name, result in report["scenarios"].items():
        if why := next(noise(result, report["machine"]["cores"]), "" if result["rows"] else "it was left out"):
            print(f"{page.name} does not get this run of {name}: {why}.", file=sys.stderr)
            continue
        plot = folder / f"{name}.svg"
        if plot.exists():
            # Matplotlib ends lines with spaces, which the house rules refuse.
            page.with_name(plot.name).write_text(re.sub(r" +\n", "\n", plot.read_text()))
        if result.get("comparison") and name not in sections:
            sections = {name: "", **sections}
        sections[name] = "\n".join(section(report, name, plot.exists()))
    page.write_text("\n\n".join(text.strip() for text in (head, *sections.values())) + "\n")


def update_pages(report: dict[str, Any], folder: Path) -> None:
    for page in PAGE, QUEUE_PAGE:
        its = {name: one for name, one in report["scenarios"].items() if (name in OF_QUEUES) == (page == QUEUE_PAGE)}
        if its:
            update(page, {**report, "scenarios": its}, folder)
            print(page)


def main() -> None:
    paths = [Path(word) for word in sys.argv[1:]]
    if not paths or not all(path.is_file() for path in paths):
        sys.exit(__doc__)
    for path in paths:
        update_pages(json.loads(path.read_text()), path.parent)


if __name__ == "__main__":
    main()
