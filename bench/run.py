#!/usr/bin/env python3
"""Measures Kontiki on this machine and writes what came out: a table, one JSON file, plots. See README.md.

Usage: run.py [--scenario NAME]... [--seconds N] [--tiny] [--figures] [--out FOLDER] [--folder FOLDER] [--list]
"""
import argparse
import copy
import datetime
import json
import math
import os
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

import figures
import machine
import plots
import rig
import table
from scenarios import builds, by_id, cluster, depth, failover, features, healing, in_turn, job_limits, job_rates, jobs, many_queues, mirror_checks, mirroring, nearest, over_http, peers, producing, queues, quotas, reading, schedules, schemas, scrubbing, shards, steady
from scenarios import buckets
from scenarios import backups, compacted, compressing, job_cores, job_libraries, job_priorities, kept_results, mirror_links, outbox
from scenarios.erasure import erasure
from scenarios.flows import flows
from scenarios.library_speed import library_speed
from scenarios.retrying import retrying
from scenarios.share_groups import share_groups
from scenarios.tiering import replay, tiering

SCENARIOS = {one.__name__: one for one in (producing.latency, producing.throughput, producing.small, producing.partitions,
                                            features.transactions, features.tls, reading.catch_up, reading.cold,
                                            reading.compaction, compacted.compacted_size, nearest.nearest, cluster.idle, failover.failover, failover.clean_stop,
                                            healing.healing, healing.planning, healing.idle_beside,
                                            queues.workers, queues.rounds, queues.waiting, queues.due,
                                            jobs.ordered, jobs.backlog, jobs.http_rounds, jobs.idle_worker, jobs.sqs, job_rates.jobs, depth.depth,
                                            by_id.jobs_by_id, retrying, kept_results.kept_results, job_limits.limits, job_priorities.priorities,
                                            job_cores.job_cores, job_libraries.libraries, library_speed, flows, outbox.outbox, mirror_links.mirror_links,
                                            over_http.http_produce, over_http.listeners, peers.peers, compressing.compression, in_turn.in_turn,
                                            steady.retention, steady.returning, steady.own_disk, shards.shards, quotas.quota, backups.backup,
                                            scrubbing.scrub, mirroring.mirror, mirror_checks.mirror_check, schedules.schedules, many_queues.many_queues, schemas.schemas, builds.other_build)}
NAMED = {**SCENARIOS, **peers.ROWS}  # a run of everything has these rows in `peers`
NAMED["library_targets"] = job_libraries.library_targets  # a part of `libraries`
NAMED["erasure"] = erasure  # only by name: it takes half an hour
NAMED["share_groups"] = share_groups  # only by name: even a tiny run downloads and starts Kafka
# Only by name, since they download an S3 server.
NAMED |= {one.__name__: one for one in (buckets.bucket, buckets.scheduled_backup, buckets.bucket_memory, tiering, replay)}
TINY_SHARE = 500  # what --tiny divides counts by
TINY_COUNT_MIN = 12
TINY_TRIES = 3  # each twice as long as the last, since a busy machine may answer later than such a run ends


class Bench:
    """What a scenario gets: how long to measure, how much to take, and the limits of the machine."""

    def __init__(self, options):
        self.seconds = options.seconds
        self.minutes = options.minutes
        self.tiny = options.tiny
        # A client that yields starves on a machine that runs other tests, and its connections time out.
        self.clients_yield = not options.tiny
        self.peers = options.peer or [""]  # parts of their names
        self.cores = len(os.sched_getaffinity(0))
        self.limits = {}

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


def parse():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--scenario", action="append", choices=list(NAMED), help="only this one; may be given again")
    parser.add_argument("--seconds", type=float, default=10, help="of each measurement (default 10)")
    parser.add_argument("--minutes", type=float, default=15, help="of the scenario peers, with its warm-up (default 15)")
    parser.add_argument("--figures", action="store_true", help="write the results into the pages of figures")
    parser.add_argument("--tries", type=int, default=1, help="a noisy scenario is repeated until it has had so many (default 1)")
    parser.add_argument("--limit-seconds", type=float, default=0.5, help="of each measurement of the machine's limits")
    parser.add_argument("--peer", action="append", metavar="NAME", help="only those with this in their name; may be given again")
    parser.add_argument("--tiny", action="store_true", help="small counts: only to see that everything runs")
    parser.add_argument("--folder", default=str(rig.ROOT / "build/bench-data"),
                        help="on the file system to measure; brokers keep their data in it")
    parser.add_argument("--out", default=str(rig.ROOT / "build/bench"), help="where results.json and the plots go")
    parser.add_argument("--plots", action=argparse.BooleanOptionalAction, default=True, help="draw them (default)")
    parser.add_argument("--list", action="store_true", help="show the scenarios")
    return parser.parse_args()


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
            result = {"rows": [], "runs": {}, "notes": {}, "error": f"{type(error).__name__}: {error}"}
            bench.seconds *= 2
    result["took_seconds"] = time.monotonic() - begin
    return result


def main():
    options = parse()
    if options.list:
        for name, scenario in NAMED.items():
            print(f"{name:14} {scenario.__doc__.splitlines()[0]}")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # by way of everything that cleans up
    out = Path(options.out)
    out.mkdir(parents=True, exist_ok=True)
    rig.use_folder(options.folder)
    scratch = tempfile.mkdtemp(prefix="run-")
    rig.use_folder(scratch)
    try:
        return run_all(options, out, scratch)
    finally:
        shutil.rmtree(scratch, ignore_errors=True)


def run_all(options, out, scratch):
    bench = Bench(options)
    report = {"command": " ".join(["bench/run.py", *sys.argv[1:]]), "commit": machine.commit(rig.ROOT),
              "date": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds"),
              "version": rig.broker_version(), "build": Path(os.environ["KONTIKI"]).parent.name,
              "machine": machine.describe(scratch), "tiny": options.tiny, "scenarios": {}}
    bench.limits = report["limits"] = rig.call("limits", "--folder", scratch, "--seconds", options.limit_seconds)
    print("\n".join(table.limit_lines(bench.limits)), flush=True)
    for name in options.scenario or SCENARIOS:
        for _ in range(max(1, options.tries)):
            result = report["scenarios"][name] = measure(bench, name)
            print("\n".join(["", *table.lines(name, result, bench.cores)]), flush=True)
            if not any(table.noise(result, bench.cores)):
                break
        (out / "results.json").write_text(json.dumps(report, indent=1) + "\n")
    if options.tiny:
        print("\ntiny counts: these numbers show that everything runs, and nothing else")
    for name in report["scenarios"]:
        (out / f"{name}.svg").unlink(missing_ok=True)  # figures.py must not take the plot of an earlier run
    drawn = plots.draw(report, out) if options.plots else []
    print(f"\n{out / 'results.json'}" + "".join(f"\n{path}" for path in drawn))
    failed = [name for name, result in report["scenarios"].items() if "error" in result]
    if failed:
        print(f"failed: {', '.join(failed)}", file=sys.stderr)
    if options.figures:
        figures.update_pages(report, out)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
