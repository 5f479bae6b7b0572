#!/usr/bin/env python3
"""Compares two commits on this machine, as ratios: their scenarios run alternately (A B B A ...), so that whatever else the
machine does meets both. The load generator is that of this tree for both; only the broker differs.
build/compare/results.json has the ratios.

Without --scenario, both run at the same time and take six loads in turns of a second, which shows smaller differences.

Usage: compare.py A B [--scenario NAME [--rounds N] [--seconds N]]      A, B: commits; "." is the tree as it is
"""
import argparse
import json
import os
import statistics
import subprocess
import sys
from pathlib import Path

from scenarios import Result, Row

ROOT = Path(__file__).resolve().parent.parent
BUILD = ROOT / "build/compare"
ROUNDS_TO_AGREE = 5  # by chance, one row in sixteen would


def parse():
    parser = argparse.ArgumentParser(description="Compares two commits by ratio.")
    parser.add_argument("commits", nargs=2, metavar="COMMIT", help="'.' is the tree as it is, changes included")
    parser.add_argument("--scenario", action="append", help="see run.py --list; may be given again")
    parser.add_argument("--rounds", type=int, default=5, help="of both (default 5)")
    parser.add_argument("--seconds", type=float, default=5, help="of each measurement (default 5)")
    parser.add_argument("--tiny", action="store_true", help="small counts: only to see that everything runs")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    return parser.parse_args()


def build(commit, jobs):
    """The broker of a commit; its sources lie in a folder of their own under build/compare."""
    if commit == ".":
        compile_in(ROOT, ROOT / "build/release", ["kontiki"], jobs)
        return ROOT / "build/release/kontiki"
    full = subprocess.run(["git", "-C", ROOT, "rev-parse", "--verify", f"{commit}^{{commit}}"], capture_output=True, text=True,
                          check=True).stdout.strip()
    folder = BUILD / full[:12]
    if not (folder / "CMakeLists.txt").exists():
        folder.mkdir(parents=True, exist_ok=True)
        archive = subprocess.Popen(["git", "-C", ROOT, "archive", full], stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x", "-C", folder], stdin=archive.stdout, check=True)
        archive.wait()
    # Where a preset builds: ccache then finds what was compiled in any other checkout.
    compile_in(folder, folder / "build/release", ["kontiki"], jobs)
    return folder / "build/release/kontiki"


def compile_in(tree, folder, targets, jobs):
    print(f"building {tree} ...", file=sys.stderr, flush=True)
    subprocess.run(["cmake", "--preset", "release", "-B", folder, "--log-level=WARNING"], cwd=tree, check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", folder, "-j", str(jobs), "--target", *targets], cwd=tree, check=True,
                   stdout=subprocess.DEVNULL)


def measure(options, broker, out):
    """The report of one run of the scenarios."""
    words = [*(word for name in options.scenario for word in ("--scenario", name)), "--seconds", str(options.seconds),
             "--limit-seconds", "0.05", "--out", str(out), "--no-plots", *(["--tiny"] if options.tiny else [])]
    subprocess.run([sys.executable, "-B", ROOT / "bench/run.py", *words], check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, "KONTIKI": str(broker)})
    return json.loads((out / "results.json").read_text())


def ratios_of(name_of_a, results):
    """results: for A and for B, one scenario's result by round. Each round's ratio stands for itself; the spread of these
    says what a difference is worth."""
    values = [[{(row["what"], row["unit"]): row["value"] for row in one["rows"]} for one in rounds] for rounds in results]
    compared = Result(runs={f"{side}{i}, {name}": run for side, rounds in zip("AB", results)
                            for i, one in enumerate(rounds, 1) for name, run in one["runs"].items()})
    for what, unit in values[0][0]:
        a, b = ([one[what, unit] for one in rounds if (what, unit) in one] for rounds in values)
        ratios = sorted(y / x for x, y in zip(a, b) if x)
        if ratios:
            agree = len(ratios) >= ROUNDS_TO_AGREE and not ratios[0] <= 1 <= ratios[-1]
            spread = f"{name_of_a}; by round {ratios[0]:.2f} to {ratios[-1]:.2f}{', all agree' if agree else ''}"
            compared.rows.append(Row(what, statistics.median(b), unit, statistics.median(a), spread, statistics.median(ratios)))
    return compared.as_json()


def in_turns(options, brokers):
    """Runs the scenario other_build, which prints the ratios."""
    subprocess.run([sys.executable, "-B", ROOT / "bench/run.py", "--scenario", "other_build", "--limit-seconds", "0.05",
                    "--out", BUILD, "--no-plots", *(["--tiny"] if options.tiny else [])], check=True,
                   env={**os.environ, "KONTIKI": str(brokers[1]), "KONTIKI_TEST_OTHER": str(brokers[0]),
                        "KONTIKI_TEST_OTHER_NAME": options.commits[0]})
    save(json.loads((BUILD / "results.json").read_text()))
    return 0


def save(report):
    report["command"] = " ".join(["bench/compare.py", *sys.argv[1:]])
    (BUILD / "results.json").write_text(json.dumps(report, indent=1) + "\n")


def main():
    options = parse()
    brokers = [build(commit, options.jobs) for commit in options.commits]
    compile_in(ROOT, ROOT / "build/release", ["kontiki_bench"], options.jobs)
    if not options.scenario:
        return in_turns(options, brokers)
    reports = ([], [])
    for round_number in range(options.rounds):
        for i in (1, 0) if round_number % 2 else (0, 1):  # the second run of a round may be worse off
            out = BUILD / f"round-{round_number + 1}-{'AB'[i]}"
            reports[i].append(measure(options, brokers[i], out))
            print(f"round {round_number + 1} of {options.rounds}, {'AB'[i]}: done", file=sys.stderr, flush=True)
    scenarios = {name: ratios_of(options.commits[0], [[one["scenarios"][name] for one in rounds] for rounds in reports])
                 for name in options.scenario}
    save({**reports[1][0], "scenarios": scenarios})
    print(f"{options.rounds} rounds, medians; A = {options.commits[0]}, B = {options.commits[1]}")
    for name, result in scenarios.items():
        print(f"\n{name:56} {'A':>12} {'B':>12}   B / A")
        for row in result["rows"]:
            print(f"{row['what'] + ', ' + row['unit']:56} {row['limit']:12.4g} {row['value']:12.4g}   "
                  f"{row['share']:.3f} ({row['limit_is']})")
    return 0


if __name__ == "__main__":
    sys.exit(main())
