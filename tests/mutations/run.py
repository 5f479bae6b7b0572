#!/usr/bin/env python3
"""Tests the tests: breaks the code on purpose, one mutation at a time, and looks whether a test fails.

It prints a table, and exits with 1 unless every mutation is killed. A mutation is a file NAME.txt beside this script
(mutation.py). The source stays as it is: programs are linked from build/release and the changed files (linking.py).
"""
import argparse
import math
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from linking import Build, DoesNotBuild, Linker
from mutation import Mutation, mutated, parse

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
RELEASE = ROOT / "build" / "release"
# The limit counts processor time, so a busy machine gives the same table. The other limit ends a test that sleeps.
CPU_SECONDS_MAX = 120
WALL_SECONDS_MAX = 1200
# The mutations of a chunk run in a row on one core, and share its precompiled headers and batches.
CHUNK_MAX = 40
KILLED, SURVIVES, NO_END = "killed", "SURVIVES", "DOES NOT END"


@dataclass
class Result:
    outcome: str
    killer: str = ""
    failure: str = ""  # the line of the killer's output that names the failure
    test: str = ""  # the test of GoogleTest that failed


def run(program: Path, killer: list[str]) -> Result:
    """Runs a killer up to its first failure."""
    name, *arguments = killer
    if name.startswith("test_"):
        arguments.append("--gtest_fail_fast")
    limited = ["prlimit", "--core=0", f"--cpu={CPU_SECONDS_MAX}:{CPU_SECONDS_MAX + 1}", str(program), *arguments]
    try:
        done = subprocess.run(limited, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                              timeout=WALL_SECONDS_MAX, check=False)
    except subprocess.TimeoutExpired:
        return Result(NO_END, " ".join(killer))
    if done.returncode == 0:
        return Result(SURVIVES)
    # GoogleTest also announces the tests that it skips after a failure. A test that crashes has no line of its own.
    before_failure = done.stdout.partition("[  FAILED  ]")[0]
    test = ["", *re.findall(r"^\[ RUN      \] (\S+)", before_failure, re.MULTILINE)][-1]
    if done.returncode == -signal.SIGXCPU:
        return Result(NO_END, " ".join(killer), "", test)
    failure = f"exit code {done.returncode}"
    for pattern in (r"^broken: (?!a CHECK)(.*)\n.*?, (\d+ states) in", r"(CHECK failed: .*)", r"(\w+\.cc:\d+): Failure",
                    r"(invariant.*)", r"^(seed .*)"):
        if found := re.search(pattern, done.stdout, re.MULTILINE):
            failure = " after ".join(found.groups())
            break
    return Result(KILLED, " ".join(killer), failure, test)


def hunt(mutation: Mutation, linker: Linker, passing: set[tuple[str, ...]]) -> Result:
    """Tries the killers in their order. `passing` remembers the commands that pass without a mutation."""
    texts = mutated(mutation, ROOT)[0]
    result = Result(SURVIVES)
    mutants: dict[str, Path] = {}
    for killer in mutation.killers:
        program = killer[0]
        if program not in mutants:
            mutants[program] = linker.with_mutation(texts, program)
        result = run(mutants[program], killer)
        if result.outcome == KILLED:
            control = [program, f"--gtest_filter={result.test}"] if result.test else killer
            if tuple(control) not in passing:
                if run(linker.without_mutation(list(texts), program), control).outcome != SURVIVES:
                    return replace(result, outcome="ITS KILLER FAILS WITHOUT IT")
                passing.add(tuple(control))
        if result.outcome != SURVIVES:
            break
    return result


def hunt_chunk(mutations: list[Mutation], build: Build) -> list[tuple[Mutation, Result]]:
    rows = []
    passing: set[tuple[str, ...]] = set()
    with tempfile.TemporaryDirectory(prefix="mutants.", dir=ROOT / "build") as folder:
        linker = Linker(build, Path(folder), {edit.file for m in mutations for edit in m.edits})
        for mutation in mutations:
            started = time.monotonic()
            try:
                result = hunt(mutation, linker, passing)
            except DoesNotBuild as error:
                print(error, file=sys.stderr)
                result = Result("DOES NOT BUILD")
            print(f"{mutation.name}: {result.outcome} ({time.monotonic() - started:.0f} s) "
                  f"{result.test or result.killer} {result.failure}", file=sys.stderr, flush=True)
            rows.append((mutation, result))
    return rows


def chunks_of(mutations: list[Mutation]) -> list[list[Mutation]]:
    """The largest chunk is first. Each has one module, and neighbouring files, which are likely to share a batch."""
    modules: dict[str, list[Mutation]] = {}
    for mutation in sorted(mutations, key=lambda m: (m.edits[0].file, m.name)):
        modules.setdefault(Path(mutation.edits[0].file).parts[1], []).append(mutation)
    chunks = []
    for module in modules.values():
        size = math.ceil(len(module) / math.ceil(len(module) / CHUNK_MAX))
        chunks += [module[at:at + size] for at in range(0, len(module), size)]
    return sorted(chunks, key=len, reverse=True)


def changed_since(commit: str, mutations: list[Mutation]) -> list[Mutation]:
    """Those whose own file, or a file that they edit, differs from that commit."""
    files = set()
    for words in (["diff", "--name-only", commit, "--"], ["ls-files", "--others", "--exclude-standard"]):
        done = subprocess.run(["git", *words], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"git cannot compare the source with '{commit}'. Name a commit of this clone.")
        files.update(done.stdout.splitlines())
    return [m for m in mutations if files & {f"tests/mutations/{m.name}.txt", *(edit.file for edit in m.edits)}]


def hunt_all(chunks: list[list[Mutation]], jobs: int) -> list[tuple[Mutation, Result]]:
    programs = sorted({killer[0] for chunk in chunks for m in chunk for killer in m.killers})
    subprocess.run(["ninja", "-C", str(RELEASE), "-j", str(jobs), *programs], stdout=sys.stderr, check=True)
    build = Build(ROOT, RELEASE)
    with ThreadPoolExecutor(jobs) as pool:
        parts = pool.map(lambda chunk: hunt_chunk(chunk, build), chunks)
        return sorted((row for part in parts for row in part), key=lambda row: row[0].name)


def table(rows: list[tuple[Mutation, Result]]) -> str:
    lines = ["| mutation | breaks | outcome | test | failure |", "|---|---|---|---|---|"]
    for mutation, result in rows:
        cells = [mutation.name, mutation.breaks, result.outcome, result.test or result.killer, result.failure[:120]]
        lines.append("| " + " | ".join(cell.replace("|", "/") for cell in cells) + " |")
    killed = sum(result.outcome == KILLED for _, result in rows)
    lines.append(f"\n{killed} of {len(rows)} killed, {time.strftime('%Y-%m-%d %H:%M', time.gmtime())} UTC")
    return "\n".join(lines) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="*", default=[], metavar="NAME", help="try only these mutations")
    parser.add_argument("--since", metavar="COMMIT", help="try only those in files that differ from that commit")
    parser.add_argument("--piece", nargs=2, type=int, default=[1, 1], metavar=("K", "N"),
                        help="deal the chunks out to N pieces, and try the Kth")
    parser.add_argument("--report", metavar="FILE", help="write the table there, too")
    parser.add_argument("--check", action="store_true", help="only check that every mutation applies to the source")
    parser.add_argument("--jobs", default=os.cpu_count(), type=int, help="chunks at a time")
    options = parser.parse_args()
    mutations = [parse(path) for path in sorted(HERE.glob("*.txt"))]
    complaints = [complaint for m in mutations for complaint in mutated(m, ROOT)[1]]
    if complaints:
        sys.exit("\n".join(complaints) + "\nThe code has moved on: write these mutations anew, or drop them.")
    if options.check:
        print(f"{len(mutations)} mutations apply")
        return 0
    unknown = set(options.only) - {m.name for m in mutations}
    if unknown:
        sys.exit(f"no such mutation: {', '.join(sorted(unknown))}")
    piece, pieces = options.piece
    if not 1 <= piece <= pieces:
        sys.exit(f"--piece is {piece} of {pieces}. The first number must be from 1 to the second.")
    if options.since:
        mutations = changed_since(options.since, mutations)
    chunks = chunks_of([m for m in mutations if not options.only or m.name in options.only])[piece - 1::pieces]
    if not chunks:
        print("no mutation is to be tried")
        return 0
    rows = hunt_all(chunks, options.jobs)
    if options.report:
        Path(options.report).write_text(table(rows))
    print(table(rows), end="")
    return 0 if all(result.outcome == KILLED for _, result in rows) else 1


if __name__ == "__main__":
    sys.exit(main())
