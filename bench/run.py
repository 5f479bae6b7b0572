#!/usr/bin/env python3
"""Measures Kontiki on this machine, prints tables, and saves results.json. See README.md.

Without --scenario it also writes figures.md and queue-figures.md.
"""
import argparse
import copy
import datetime
import hashlib
import json
import math
import os
import shlex
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

import figures
import machine
import rig
import table
import ways
from scenarios import (Result, all_ways, buckets, builds, cluster, compaction, costs, depth, erasure, failover, features, flows,
                       go_library, job_libraries, job_priorities, job_rates, kept_results, library_speed, many_queues, outbox, peers,
                       pipelines, python_library, retrying, share_groups, steps, tiering)


def by_name(*scenarios):
    return {one.__name__: one for one in scenarios}


# `peers` comes last, and gets the time that is left.
FOR_PAGES = by_name(job_rates.jobs, job_libraries.libraries, python_library.python_libraries, go_library.go_libraries,
                    library_speed.library_speed, steps.steps, steps.sleepers, pipelines.pipelines, pipelines.waiting_parents,
                    all_ways.ways, costs.costs, peers.peers)
WITHOUT_DOWNLOADS = FOR_PAGES | by_name(
    builds.other_build, failover.failover, cluster.idle, features.tls, features.transactions, compaction.compaction,
    flows.flows, flows.batch_limits, depth.depth, job_priorities.priorities, retrying.retrying, kept_results.kept_results,
    many_queues.many_queues, erasure.erasure)
NAMED = WITHOUT_DOWNLOADS | peers.ROWS | by_name(
    share_groups.share_groups, tiering.tiering, tiering.replay, buckets.bucket, buckets.bucket_memory, outbox.outbox)
TINY_SHARE = 500  # what --tiny divides counts by
TINY_COUNT_MIN = 12
TINY_TRIES = 3  # each twice as long as the last, since a busy machine may answer later than such a run ends


class Bench:
    """What a scenario gets: how long to measure, and how much to take."""

    def __init__(self, options):
        self.seconds = options.seconds
        self.minutes = options.minutes
        self.began = time.monotonic()
        self.tiny = options.tiny
        # A client that yields starves on a machine that runs other tests, and its connections time out.
        self.clients_yield = not options.tiny
        self.peers = options.peer or [""]  # parts of their names
        self.cells = options.cell or []
        self.cores = len(os.sched_getaffinity(0))

    def seconds_left(self):
        """Of --minutes; at least half of them, whatever the earlier scenarios took."""
        return max(self.began + 60 * self.minutes - time.monotonic(), 30 * self.minutes)

    def warmup(self, seconds):
        """Time before the time that counts."""
        return 0.2 if self.tiny else seconds

    def settle(self, seconds=5):
        """Lets leaders be chosen, and what creating partitions left to be done be done."""
        time.sleep(self.warmup(seconds))

    def repeats(self, number):
        """So many runs, of which the median counts."""
        return 1 if self.tiny else number

    def count(self, number):
        """So many partitions or messages; few if only the working of it is to be seen."""
        return max(TINY_COUNT_MIN, number // TINY_SHARE) if self.tiny else number


def cell_choice(text: str) -> str:
    if not any(ways.cells([text])):
        names = "; ".join(", ".join(axis) for axis in ways.AXES)
        raise argparse.ArgumentTypeError(f"no cell has all of '{text}'. Give at most one name of each group: {names}")
    return text


def parse():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--scenario", action="append", choices=list(NAMED), help="only this one; may be given again")
    parser.add_argument("--seconds", type=float, default=10, help="of each measurement (default 10)")
    parser.add_argument("--minutes", type=float, default=24, help="peers takes rounds until then, and for half as long at least (default 24)")
    parser.add_argument("--tries", type=int, default=1, help="a noisy scenario is repeated until it has had so many (default 1)")
    parser.add_argument("--limit-seconds", type=float, default=0.5, help="of each measurement of the machine's limits")
    parser.add_argument("--peer", action="append", metavar="NAME", help="only those with this in their name; may be given again")
    parser.add_argument("--cell", action="append", type=cell_choice, metavar="NAMES",
                        help="only these cells of the scenario ways, such as bulk,python,100KB; may be given again")
    parser.add_argument("--tiny", action="store_true", help="small counts: only to see that everything runs")
    parser.add_argument("--folder", default=str(rig.ROOT / "build/bench-data"),
                        help="on the file system to measure; brokers keep their data in it")
    parser.add_argument("--out", help="the folder of results.json (default: build/bench/pages, or with --scenario build/bench)")
    parser.add_argument("--plots", action=argparse.BooleanOptionalAction, default=True, help="draw the plot of figures.md (default)")
    parser.add_argument("--list", action="store_true", help="show the scenarios")
    options = parser.parse_args()
    if options.cell and not options.scenario:
        options.scenario = ["ways"]
    return options


def check_complete(result):
    """Raises if something was never over, or if no message came through."""
    endless = [row["what"] for row in result["rows"] if not math.isfinite(row["value"])]
    empty = [name for name, run in result["runs"].items() for kind in ("produced", "consumed")
             if kind in run and not run[kind]["messages"]]
    # A message that was sent before the time that counts has no latency.
    empty += [name for name, run in result["runs"].items()
              if "produced" in run and not run["produced"]["latency_us"]["count"]]
    if endless or empty:
        raise RuntimeError(f"never over: {endless}; without messages: {empty}")


def measure(bench, name):
    """The scenario's JSON; what went wrong instead, if it did."""
    begin = time.monotonic()
    bench = copy.copy(bench)
    for _ in range(TINY_TRIES if bench.tiny else 1):
        try:
            result = NAMED[name](bench).as_json()
            if bench.tiny:
                check_complete(result)
            break
        except Exception as error:  # the other scenarios are still worth their time
            traceback.print_exc()
            result = {**Result().as_json(), "error": f"{type(error).__name__}: {error}"}
            bench.seconds *= 2
    result["took_seconds"] = time.monotonic() - begin
    return result


def main():
    options = parse()
    if options.list:
        for name, scenario in NAMED.items():
            print(f"{name:17} {scenario.__doc__.splitlines()[0]}")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # by way of everything that cleans up
    out = Path(options.out or rig.ROOT / ("build/bench" if options.scenario else "build/bench/pages"))
    out.mkdir(parents=True, exist_ok=True)
    rig.use_folder(options.folder)
    scratch = tempfile.mkdtemp(prefix="run-")
    rig.use_folder(scratch)
    try:
        return run_all(options, out, scratch)
    finally:
        shutil.rmtree(scratch, ignore_errors=True)


def command_of(build):
    """As a user gives it. Where the files go does not change a figure."""
    words = [word for before, word in zip(sys.argv, sys.argv[1:]) if not {before, word} & {"--out", "--folder"}]
    return " ".join(["make bench", *(["BUILD=release"] if build == "release" else []),
                     *([f"ARGS={shlex.quote(shlex.join(words))}"] if words else [])])


def save(report, out):
    """An interrupt leaves the results of the scenarios before."""
    (out / "results.new").write_text(json.dumps(report, indent=1) + "\n")
    (out / "results.new").replace(out / "results.json")


def run_all(options, out, scratch):
    bench = Bench(options)
    broker = Path(os.environ["KONTIKI"])
    report = {"command": command_of(broker.parent.name), "commit": machine.commit(rig.ROOT),
              "date": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds"),
              "version": rig.broker_version(), "build": broker.parent.name,
              "binary": hashlib.sha256(broker.read_bytes()).hexdigest(),
              "other_build": os.environ.get("KONTIKI_TEST_OTHER_NAME", "the other build"),
              "machine": machine.describe(scratch), "tiny": options.tiny, "scenarios": {}}
    report["limits"] = rig.call("limits", "--folder", scratch, "--seconds", options.limit_seconds)
    print("\n".join(table.limit_lines(report["limits"])), flush=True)
    for name in options.scenario or FOR_PAGES:
        for _ in range(max(1, options.tries)):
            result = report["scenarios"][name] = measure(bench, name)
            print("\n".join(["", *table.lines(name, result, bench.cores)]), flush=True)
            if not any(table.noise(result, bench.cores)):
                break
        save(report, out)
    if options.tiny:
        print("\ntiny counts: these numbers show that everything runs, and nothing else")
    print(f"\n{out / 'results.json'}")
    failed = [name for name, result in report["scenarios"].items() if "error" in result]
    if failed:
        print(f"failed: {', '.join(failed)}", file=sys.stderr)
    if not options.scenario:
        figures.write_pages([report], out if options.tiny else rig.ROOT / "bench", options.plots)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
