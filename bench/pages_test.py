#!/usr/bin/env python3
"""The pages have each measured cell, mark the noisy ones, and say nothing of targets or other builds."""
import contextlib
import io
import json
import math
import os
import random
import re
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import field
import figures
import table
import ways
import ways.page
from peers.contenders import KAFKA, KONTIKI, NATS, REDIS
from scenarios import Line, Result, Row, Side, job_rates, peers
from turns import Turns

CORES = os.sysconf("SC_NPROCESSORS_ONLN")
LOADS = {load.name: load for load in peers.LOADS}
LATENCY = {"p50": 100}
LIMITS = {"flush": [{"placement": "overwrite", "bytes": 1024, "latency_us": LATENCY}],
          "bandwidth": [{"placement": "append", "bytes_per_second": 1e9}], "replicated": {"one_at_a_time_us": LATENCY},
          "loopback": {"round_trip_us": LATENCY, "bytes_per_second": 4e9}}


def report(binary="one", command="make bench", **results):
    return json.loads(json.dumps({
        "command": command, "version": "1.2.3", "build": "release", "binary": binary, "other_build": "3eab2f77",
        "tiny": False, "limits": LIMITS,
        "machine": {"cores": CORES, "processor": "any", "memory_bytes": 1 << 30, "kernel": "6"},
        "scenarios": {name: one.as_json() if isinstance(one, Result) else one for name, one in results.items()}}))


def pages(*reports):
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()):
        figures.write_pages(list(reports), Path(folder), with_plot=False)
        return "".join(Path(folder, page.name).read_text() for page in figures.PAGES)


def side(*values, disturbed=()):
    return Side(list(values), [number not in disturbed for number in range(len(values))])


def one_line(ours, its):
    return Result(lines=[Line("rate", "a load", {"Kontiki": ours, "peer": its})])


def cells_of(text, load):
    """Of the first row of that load."""
    return next(line for line in text.splitlines() if line.startswith(f"| {load} |"))[2:-2].split(" | ")[1:]


def shown(ours, its):
    return cells_of(pages(report(jobs=one_line(ours, its))), "a load")


def turn(rate=1000, is_disturbed=False, others_seconds=0):
    flow = {"messages": rate, "messages_per_second": rate, "latency_us": {"p99": 2000}}
    return {"seconds": 1, "processes": [{"cpu_seconds": used} for used in (0.5, 0.1, 0.2, 0.3, 0.05)],
            "machine": {"cpu_seconds": 1.15 + others_seconds, "stolen_seconds": CORES / 2 if is_disturbed else 0},
            "produced": flow, "consumed": flow}


class Ratios(unittest.TestCase):
    def test_a_ratio_is_the_median_of_its_rounds(self):
        self.assertEqual(shown(side(1000, 3000, 6000), side(500, 1000, 4000)),
                         ["3,000 (1,000 to 6,000)", "1,000<br>**2.00** (1.50 to 3.00)"])

    def test_a_round_with_a_disturbed_side_does_not_count(self):
        # The medians of the quiet turns have the ratio 1.5, which no round has.
        self.assertEqual(shown(side(1000, 4000, 2000, 9, disturbed=[3]), side(1000, 9, 2000, 1000, disturbed=[1]))[1],
                         "1,000<br>**1.00** (1.00 to 1.00)")

    def test_a_ratio_lies_inside_its_range(self):
        chance = random.Random(1)
        for _ in range(200):
            sides = [side(*(chance.uniform(1, 9) for _ in range(5)), disturbed=chance.choices(range(9), k=2))
                     for _ in range(2)]
            text = shown(*sides)[1]
            if "one turn" not in text:
                ratio, low, high = map(float, re.search(r"\*\*(.+)\*\* \((.+) to (.+)\)", text).groups())
                self.assertTrue(low <= ratio <= high, text)

    def test_one_turn_has_no_range(self):
        self.assertEqual(shown(side(2000), side(1000))[1], "1,000<br>**2.00** (one turn)")

    def test_a_small_ratio_keeps_its_digits(self):
        self.assertIn("**0.00100**", shown(side(1), side(1000))[1])


class Noise(unittest.TestCase):
    def test_a_disturbed_cell_is_marked(self):
        self.assertEqual(shown(side(20, 20), side(10, 10, disturbed=[0, 1])),
                         ["20.0 (20.0 to 20.0)", "10.0<br>**2.00** (2.00 to 2.00) †"])

    def test_a_ratio_without_a_quiet_round_is_marked(self):
        self.assertIn("†", shown(side(20, 20, disturbed=[0]), side(10, 10, disturbed=[1]))[1])

    def test_a_turn_without_a_figure_is_no_zero(self):
        self.assertEqual(shown(side(20, 0, 40), side(0, math.inf, 0)), ["30.0 (20.0 to 40.0) †", "no figure †"])

    def test_other_processes_mark_all_cells(self):
        result = one_line(side(20), side(10))
        result.runs["a run"] = turn(others_seconds=CORES / 2)
        text = pages(report(jobs=result))
        self.assertEqual([one[-1] for one in cells_of(text, "a load")], ["†", "†"])
        self.assertIn("other processes took up to 50 % of the CPU", text)


class Contents(unittest.TestCase):
    def test_targets_and_other_builds_stay_in_the_terminal(self):
        result = Result([Row("the p99", 700, "ms", at_most=500), Row("beside", 1, "ms", 2, "3eab2f77")])
        text = pages(report(failover=result, other_build=Result([Row("a rate", 1, "1/s", 2, "a build")])))
        self.assertEqual(cells_of(text, "the p99"), ["700 ms", ""])
        self.assertNotRegex(text, "target|not met|500|3eab2f77|a build")
        self.assertIn("not met", "".join(table.lines("failover", result.as_json(), CORES)))

    def test_a_line_of_jobs_has_only_the_named_peers(self):
        load = job_rates.Load("64", Turns({f"64, {name}": [turn()] for name in ("next", "BullMQ", "3eab2f77")}))
        self.assertEqual(list(load.line("next", ("BullMQ", "a missing peer")).sides), ["Kontiki", "BullMQ"])

    def test_a_later_run_replaces_a_scenario_unless_it_has_failed(self):
        failed = {**Result().as_json(), "error": "RuntimeError"}
        first, second = (report(command=f"run {rate}", jobs=one_line(side(rate), side(1))) for rate in (100, 200))
        text = pages(first, second, report(jobs=failed, costs=failed))
        self.assertEqual(cells_of(text, "a load")[0], "200 (one turn)")
        self.assertIn("    run 200\n", text)
        self.assertNotIn("run 100", text)
        self.assertIn("`costs`: it has failed", text)
        self.assertIn("This run has not measured it.", text)

    def test_a_section_that_was_not_measured_keeps_its_version_and_machine(self):
        def run(version, **results):
            one = report(**results) | {"version": version}
            one["machine"]["processor"] = f"the processor of {version}"
            figures.write_pages([one], Path(folder), with_plot=False)
            return [Path(folder, page.name).read_text() for page in figures.PAGES]
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()):
            first_log, _ = run("1.0", costs=one_line(side(100), side(1)))
            run("2.0", jobs=one_line(side(200), side(1)))
            log, queues = run("3.0", libraries=one_line(side(300), side(1)))
        self.assertEqual(log, first_log)
        sections = {text.partition("\n")[0]: text for text in queues.split("\n## ")}
        for title, version, rate in ("What a server costs", "1.0", 100), ("HTTP and SQS", "2.0", 200):
            self.assertEqual(re.findall(r"Kontiki (\d\.0),.*processor of (\d\.0)", sections[title]), [(version,) * 2])
            self.assertIn(f"| {rate} (one turn) |", sections[title])
        self.assertNotIn("earlier run", sections["The TypeScript library"])

    def test_a_way_stands_beside_bullmq_and_the_best_of_its_row(self):
        title = ways.page.title_of(next(ways.cells(["add,100KB,million"])))
        result = Result(lines=[
            Line(title, "an add", {"Python": side(100), "Kafka": side(400), "BullMQ": side(200)}),
            Line(title + ways.page.CPU, "an add", {"Python": side(30), "Kafka": side(10), "BullMQ": side(5)})])
        text = pages(report(ways=result))
        self.assertIn("| 100 KB, beside a million | Python |", text)
        self.assertEqual(cells_of(text, "an add"), ["100/s (**0.500**)<br>30.0 us (3.00)", "", "", "", "",
                                                    "400/s (**2.00**)<br>10.0 us (1.00)", "200/s<br>5.00 us"])

    def test_names_choose_cells(self):
        self.assertEqual(list(ways.cells(["bulk,python,100kb,million", "backup,SQS"])),
                         [ways.Cell("million", "bulk", "100KB", "Python")])

    def test_two_builds_make_no_page(self):
        with self.assertRaisesRegex(SystemExit, "differ in their broker"):
            pages(report("one"), report("another"))


class Peers(unittest.TestCase):
    def compare(self, disturbed=None, cold=None):
        """Returns the terminal's table, and the page."""
        contenders = [KONTIKI, KAFKA, REDIS, NATS]
        servers = SimpleNamespace(contenders=contenders, repeat_seconds=0,
                                  warm=lambda *_: [(one, 200, one is not cold) for one in contenders],
                                  turn=lambda one, _: turn(is_disturbed=one is disturbed))
        bench = SimpleNamespace(seconds_left=lambda: 60, tiny=False, repeats=lambda _: 1)
        with (mock.patch.multiple(peers, Field=lambda *_: servers, available=lambda *_: [KAFKA],
                                  kafka_version=lambda: "4"), contextlib.redirect_stdout(io.StringIO())):
            result = peers.compare(bench, [LOADS["connections"]])
        return "\n".join(table.lines("peers", result.as_json(), CORES)), pages(report(peers=result))

    def marked(self, page):
        return ["†" in one for one in cells_of(page, LOADS["connections"].title)]

    def test_a_quiet_run_has_no_mark(self):
        printed, page = self.compare()
        self.assertNotIn("noise:", printed)
        self.assertNotIn("†", page)
        # Only the contender's three servers count for its CPU time.
        self.assertIn("| 600 (one turn) |", page)

    def test_a_disturbed_peer_is_marked(self):
        printed, page = self.compare(disturbed=REDIS)
        self.assertIn(f"{REDIS.name}: the hypervisor", printed)
        self.assertEqual(self.marked(page), [False, False, True, False])

    def test_a_cold_peer_is_marked(self):
        printed, page = self.compare(cold=KAFKA)
        self.assertIn("the warm-up of Kafka ended before its rate was level", printed)
        self.assertEqual(self.marked(page), [False, True, False, False])

    def test_servers_rest_between_writing_and_reading(self):
        steps = []

        def light(producers, **options):
            steps.append("write" if producers else f"read with {options['threads']} threads")
            return {}
        servers = SimpleNamespace(pids=[], light=light)
        bench = SimpleNamespace(count=lambda count: count, cores=2, settle=lambda seconds: steps.append(f"{seconds} s"))
        one = field.Field(bench, [], contextlib.ExitStack(), 0)
        one.servers = {KAFKA.servers: servers}
        one.topics[KAFKA, LOADS["recent_read"]] = "recent"
        with (mock.patch.multiple(one, rest=lambda: steps.append("rest"), command=mock.DEFAULT),
              mock.patch("machine.disk_bytes", return_value=0)):
            one.run(KAFKA, LOADS["recent_read"], 1, is_warm_up=False)
        self.assertEqual(steps, ["rest", "write", "rest", "2 s", "read with 2 threads"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
