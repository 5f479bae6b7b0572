#!/usr/bin/python3 -B
"""Writes figures.md and queue-figures.md from the results of one build on one machine.

If several runs have a scenario, the last one that did not fail counts. A section that no run has measured stays,
and names its own version and machine.
"""
import argparse
import json
import math
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import cells
import plots
import table
import ways.page
from scenarios import Line, lines_of

Report = dict[str, Any]
MARK = "†"
NO_FIGURE = "no figure"
NOT_MEASURED = "This run has not measured it."
SUBJECT, OLDER = "These are the figures of ", "This section is from an earlier run, of "
PLOT = "peers.svg"
BUILDS = {"tuned": "the packages' [tuned build](../docs/develop/hacking.md#the-tuned-build)",
          "release": "the build of `make run`"}
HOW_TO_READ = (
    "A figure is the median of several turns, and brackets have the lowest and the highest one. "
    "The bold number is Kontiki's figure divided by the peer's, as the median of the rounds in which both ran. "
    "So it can differ from the ratio of the two medians.")


@dataclass
class Section:
    title: str
    scenarios: tuple[str, ...]
    text: str
    is_optional: bool = True


@dataclass
class Page:
    name: str
    title: str
    other_page: str
    sections: list[Section]


PAGES = [
    Page("figures.md", "Figures of the log", "[Queues](queue-figures.md) have their own page.", [
        Section("Beside Kafka, Redis, Valkey and NATS", ("peers",),
                "Each product has three servers. Kontiki flushes each write, and Kafka's default does not, so a slower "
                "disk favours Kafka. [The peers](peers/README.md) has the loads, and what each setting promises. "
                "With other clients, Kafka can be faster at reading the last seconds. With one message at a time, "
                "Valkey can wait for a timer of one second, so compare with Redis there.",
                is_optional=False),
        Section("Tiered topics", ("tiering", "replay"), "The S3 server runs on the same machine."),
        Section("Failover", ("failover",), "One of three brokers is killed under load."),
        Section("Many partitions", ("idle",), "No client uses these partitions."),
        Section("TLS", ("tls",), "Clients and brokers use TLS, and clients log in."),
        Section("Transactions", ("transactions",), "Messages have 1 KiB, and go to three brokers."),
        Section("Compaction", ("compaction",), "Producers send 1,000 messages a second to another topic."),
        Section("Backups", ("bucket", "bucket_memory"), "The S3 server runs on the same machine.")]),
    Page("queue-figures.md", "Figures of queues", "[The log](figures.md) has its own page.", [
        Section("The TypeScript library", ("libraries",),
                "Each side has one server and one client process, with default settings apart from the concurrency. "
                "Jobs have 100 bytes and a handler that does nothing, unless the load says otherwise. "
                "Kontiki flushes each add, lock and verdict. BullMQ runs on Redis unless its column says otherwise. "
                "It keeps every finished job, which is its default.",
                is_optional=False),
        Section("The Python library", ("python_libraries",),
                "The jobs are the same. Celery acknowledges a job after its handler, as the others do.",
                is_optional=False),
        Section("The Go library", ("go_libraries",),
                "The jobs are the same. Kontiki and asynq have their default settings, and River has "
                "[its fastest ones](peers/README.md#job-libraries). River flushes its locks, and stores its verdicts "
                "later in bulk.",
                is_optional=False),
        Section("Results, and the option prefetch", ("library_speed",),
                "These are loads of the TypeScript library. Only Kontiki's worker has that option.",
                is_optional=False),
        Section("Batches", ("flows",), "A rate counts members and followers. BullMQ runs them as flows."),
        Section("Steps", ("steps", "sleepers"),
                "One Node process has 64 callers and the worker. A caller adds a job, and waits for its result. "
                "Kontiki and DBOS flush each step. Temporal keeps its state in memory here, and stores local "
                "activities only when the job ends. [The peers](peers/README.md#steps) has their settings.",
                is_optional=False),
        Section("Pipelines", ("pipelines", "waiting_parents"),
                "One Node process has 64 callers, and a worker for each of two queues. A caller adds a parent, and "
                "waits for its result. A rate counts only the parents. BullMQ runs them as flows.",
                is_optional=False),
        Section("Each way to use a queue", ("ways",),
                "One caller makes one call after another at one server. A cell has the jobs a second, with their "
                "ratio to BullMQ's in bold. Below that is the CPU time of client and server for each job, with its "
                "ratio to the least one among Kontiki's cells of that row. BullMQ's Redis does not flush. "
                "[The method](README.md#the-table-of-all-ways) explains the rows.",
                is_optional=False),
        Section("HTTP and SQS", ("jobs",),
                "Workers without a library empty a backlog of jobs of 100 bytes at one server. `next` accepts a job "
                "and takes the next one in one request. BullMQ keeps no finished job here, and checks no locks.",
                is_optional=False),
        Section("What a server costs", ("costs",),
                "Each product has one server. The disk's bytes are those that reach the device while jobs of 100 bytes "
                "are added and finished, with the file system's journal. Later rewrites do not count. Kontiki moves "
                "each job into a segment, which adds 100 to 200 bytes, and Redis rewrites its file. "
                "Kafka has a share group, and does not flush.",
                is_optional=False),
        Section("Beside Kafka's share groups", ("share_groups",),
                "Kafka's Java client works on three brokers of each side. Kafka does not flush."),
        Section("Large queues", ("depth", "priorities", "retrying", "kept_results", "batch_limits", "many_queues"),
                "These loads come near [the limits](../docs/reference/limits.md)."),
        Section("Erasure", ("erasure",), "A broker rewrites files, so that finished jobs leave its disk."),
        Section("Django's outbox", ("outbox",), "One relay empties a table of PostgreSQL.")])]


def rounded(value: float) -> str:
    """Turns differ too much for more than three digits."""
    if value == 0:
        return "0"
    value = float(f"{value:.3g}")
    return f"{value:,.{max(0, 2 - math.floor(math.log10(abs(value))))}f}"


def row(texts: list[str]) -> str:
    return "| " + " | ".join(texts) + " |"


def head(names: list[str]) -> Iterator[str]:
    yield row(names)
    yield "|---" * len(names) + "|"


@dataclass
class Marks:
    """Collects the reasons for the marks of one section."""

    reasons: dict[str, None] = field(default_factory=dict)

    def of(self, reasons: list[str]) -> str:
        self.reasons |= dict.fromkeys(reasons)
        return f" {MARK}" if reasons else ""

    def note(self) -> str:
        return f"{MARK} Do not rely on this figure: {'; or '.join(self.reasons)}.\n" if self.reasons else ""


def spread_text(spread: cells.Spread | None, stress: str = "") -> str:
    if not spread:
        return NO_FIGURE
    span = "one turn" if spread.rounds == 1 else f"{rounded(spread.low)} to {rounded(spread.high)}"
    return f"{stress}{rounded(spread.median)}{stress} ({span})"


def cell(line: Line, name: str, noise: list[str], marks: Marks) -> str:
    """`noise` is that of the line's whole scenario."""
    if name not in line.sides:
        return ""
    ours, its = next(iter(line.sides.values())), line.sides[name]
    figure = cells.figure(its)
    if its is ours or not figure:
        return spread_text(figure) + marks.of(noise + cells.noise(its))
    return (f"{rounded(figure.median)}<br>{spread_text(cells.ratio(ours, its), '**')}"
            + marks.of(noise + cells.ratio_noise(ours, its)))


def tables(lines: list[tuple[Line, list[str]]], marks: Marks) -> Iterator[str]:
    for title in dict.fromkeys(line.table for line, _ in lines):
        its = [(line, noise) for line, noise in lines if line.table == title]
        names = list(dict.fromkeys(name for line, _ in its for name in line.sides))
        yield from head([title, *names])
        for line, noise in its:
            yield row([line.load, *(cell(line, name, noise, marks) for name in names)])
        yield ""


def listed(report: Report, name: str, marks: Marks) -> Iterator[str]:
    """The rows of a scenario without peers. A comparison with another build is left to the terminal."""
    result = report["scenarios"][name]
    noise = list(table.noise(result, report["machine"]["cores"]))
    for one in result["rows"]:
        if one["limit_is"] == report["other_build"]:
            continue
        if not all(math.isfinite(one[key] or 0) for key in ("value", "limit", "share")):
            yield row([one["what"].strip(), NO_FIGURE + marks.of([cells.INCOMPLETE]), ""])
            continue
        beside = "" if one["share"] is None else (
            f"**{rounded(one['share'])}** times {rounded(one['limit'])} ({one['limit_is']})")
        value = f"{rounded(one['value'])} {one['unit']}{marks.of(noise)}"
        yield row([one["what"].strip(), value, beside])


def kept_section(part: Section, old_page: str) -> str:
    """The section as the old page has it, with the version and the machine of its figures. Empty if there is none."""
    found = re.search(rf"^## {re.escape(part.title)}\n\n(.*?)^## ", old_page, re.MULTILINE | re.DOTALL)
    subject = re.search(rf"^{SUBJECT}(.*? of memory\.)", old_page, re.MULTILINE)
    if not found or not subject or NOT_MEASURED in found[1]:
        return ""
    origin = "" if found[1].startswith(OLDER) else f"{OLDER}{subject[1]}\n\n"
    return f"## {part.title}\n\n{origin}{found[1].rstrip()}\n"


def section(part: Section, sources: dict[str, Report], plot: str, old_page: str) -> Iterator[str]:
    # The scenario `replay` is a part of `tiering`.
    names = [name for name in part.scenarios if name in sources and (name != "replay" or "tiering" not in sources)]
    if not names and (kept := kept_section(part, old_page)):
        yield kept
        return
    if part.is_optional and not names:
        return
    yield f"## {part.title}\n\n{part.text}\n"
    yield from (f"    {command}" for command in dict.fromkeys(sources[name]["command"] for name in names))
    yield "" if names else f"{NOT_MEASURED}\n"
    if plot and "peers" in names:
        yield f"![Messages a second of each product]({plot})\n"
    marks, lines, notes = Marks(), [], {}
    rows: list[str] = []
    for name in names:
        report = sources[name]
        result = report["scenarios"][name]
        if "error" in result:
            notes[f"`{name}`"] = "it has failed in this run"
        elif name == "ways":
            yield from (row(texts) if texts else "" for texts in ways.page.rows(lines_of(result), rounded, marks.of))
        elif result["lines"]:
            noise = list(table.crowding(result, report["machine"]["cores"]))
            lines += [(line, noise) for line in lines_of(result)]
        else:
            rows += listed(report, name, marks)
        notes |= result["peers"]
    if names and not part.is_optional:
        notes |= {f"`{name}`": "this run has left it out" for name in part.scenarios if name not in names}
    yield from tables(lines, marks)
    if rows:
        yield from [*head(["load", "Kontiki", "beside"]), *rows, ""]
    if note := marks.note():
        yield note
    if notes:
        yield from [*(f"- {name}: {note}" for name, note in notes.items()), ""]


def machine_section(report: Report) -> Iterator[str]:
    limits = report["limits"]
    flush = next(one for one in limits["flush"] if (one["placement"], one["bytes"]) == ("overwrite", 1024))
    appends = max(one["bytes_per_second"] for one in limits["bandwidth"] if one["placement"] == "append")
    yield "## The machine's limits\n\nBare programs have measured them at the start of the run.\n"
    yield from head(["limit", "figure"])
    for name, value, unit in (
            ("writing and flushing 1 KiB", flush["latency_us"]["p50"], "us"),
            ("the same in three logs, with a leader and two followers",
             limits["replicated"]["one_at_a_time_us"]["p50"], "us"),
            ("appending and flushing large pieces through the page cache", appends / 1e6, "MB/s"),
            ("a round trip over the loopback", limits["loopback"]["round_trip_us"]["p50"], "us"),
            ("one stream over the loopback", limits["loopback"]["bytes_per_second"] / 1e6, "MB/s")):
        yield row([name, f"{rounded(value)} {unit}"])


def page_text(page: Page, reports: list[Report], sources: dict[str, Report], plot: str, old_page: str) -> str:
    first = reports[0]
    machine = first["machine"]
    lines = [f"# {page.title}\n",
             f"{SUBJECT}Kontiki {first['version']}, in {BUILDS.get(first['build'], 'a custom build')}. "
             f"Servers and clients share one machine: {machine['cores']} cores of {machine['processor']}, and "
             f"{machine['memory_bytes'] / 2**30:.0f} GiB of memory. [Measure your own](README.md). {page.other_page}\n",
             *(["**This run had tiny counts, so its figures mean nothing.**\n"] if first["tiny"] else []),
             f"{HOW_TO_READ}\n",
             *(line for part in page.sections for line in section(part, sources, plot, old_page)),
             *machine_section(first)]
    return "\n".join(lines) + "\n"


def subject_of(report: Report) -> tuple[Any, ...]:
    return (report["binary"], report["tiny"], *(report["machine"][key] for key in ("processor", "cores", "kernel")))


def write_pages(reports: list[Report], folder: Path, with_plot: bool = True) -> None:
    if len(set(map(subject_of, reports))) > 1:
        sys.exit("The pages stay as they are, because the runs differ in their broker, their machine or --tiny.")
    sources: dict[str, Report] = {}
    for report in reports:
        sources |= {name: report for name, result in report["scenarios"].items()
                    if name not in sources or "error" not in result}
    if "peers" in sources:
        (folder / PLOT).unlink(missing_ok=True)
    peers = lines_of(sources["peers"]["scenarios"]["peers"]) if "peers" in sources else []
    has_plot = with_plot and peers and plots.draw([one for one in peers if one.table == peers[0].table], folder / PLOT)
    for page in PAGES:
        path = folder / page.name
        old_page = path.read_text() if path.exists() else ""
        if not old_page or any(name in sources for part in page.sections for name in part.scenarios):
            path.write_text(page_text(page, reports, sources, PLOT if has_plot else "", old_page))
            print(path)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("results", nargs="+", type=argparse.FileType(), help="the results.json of each run")
    parser.add_argument("--into", type=Path, help="the folder for the pages (default: bench)")
    options = parser.parse_args()
    reports = [json.load(file) for file in options.results]
    if not options.into and any(report["tiny"] for report in reports):
        parser.error("a run with --tiny needs --into, since its figures mean nothing")
    write_pages(reports, options.into or Path(__file__).parent)


if __name__ == "__main__":
    main()
