#!/usr/bin/env python3
"""The page of figures takes no comparison with a cold peer, and none with a disturbed side of a target."""
import os
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import figures
import table
from peers.contenders import KAFKA, KONTIKI, NATS, REDIS
from scenarios import peers

CORES = os.sysconf("SC_NPROCESSORS_ONLN")
LOADS = {load.name: load for load in peers.LOADS}
EMPTY_PAGE = "# Figures\n"


class FakeField:
    """Stands for the servers. A disturbed contender loses half of the CPU in each turn."""

    def __init__(self, disturbed, cold):
        self.contenders = [KONTIKI, KAFKA, REDIS, NATS]
        self.repeat_seconds = 0
        self.disturbed = disturbed
        self.cold = cold

    def warm(self, loads, seconds_max):
        return [(one, 200, one is not self.cold) for one in self.contenders]

    def turn(self, contender, load):
        return {"seconds": 1, "processes": [{"cpu_seconds": 1}],
                "machine": {"cpu_seconds": 1, "stolen_seconds": CORES / 2 if contender is self.disturbed else 0},
                "produced": {"messages": 1000, "messages_per_second": 1000, "latency_us": {"p99": 2000}}}


def compare(disturbed=None, cold=None, load="connections"):
    """Returns the table for the terminal, and the page of figures after the run."""
    bench = SimpleNamespace(peers=[], minutes=1, tiny=False, repeats=lambda number: 1)
    with mock.patch.object(peers, "Field", return_value=FakeField(disturbed, cold)):
        result = peers.compare(bench, [LOADS[load]]).as_json()
    report = {"command": "bench/run.py", "version": "0.2.0", "commit": "", "tiny": False,
              "scenarios": {load: result},
              "machine": {"cores": CORES, "processor": "any", "memory_bytes": 1 << 30}}
    with tempfile.TemporaryDirectory() as folder:
        page = Path(folder, "figures.md")
        page.write_text(EMPTY_PAGE)
        figures.update(page, report, Path(folder))
        return "\n".join(table.lines(load, result, CORES)), page.read_text()


class NoisyComparisons(unittest.TestCase):
    def test_a_quiet_run_is_published(self):
        printed, page = compare()
        self.assertNotIn("noise:", printed)
        self.assertIn(LOADS["connections"].title, page)
        self.assertNotIn("†", page)

    def test_a_disturbed_side_of_a_target_keeps_the_run_out(self):
        for side in (KONTIKI, KAFKA, REDIS):
            with self.subTest(side.name):
                printed, page = compare(disturbed=side)
                self.assertIn(f"noise: the hypervisor disturbed all turns of {side.name} in connections", printed)
                self.assertEqual(page, EMPTY_PAGE)

    def test_a_disturbed_peer_without_a_target_is_marked(self):
        for peer, load in ((NATS, "connections"), (REDIS, "one_at_a_time")):
            with self.subTest(peer.name):
                printed, page = compare(disturbed=peer, load=load)
                self.assertNotIn("noise:", printed)
                self.assertIn("1,000 †", page)

    def test_a_cold_peer_keeps_the_run_out(self):
        printed, page = compare(cold=KAFKA)
        self.assertIn("noise: the warm-up of Kafka ended before its rate was level", printed)
        self.assertEqual(page, EMPTY_PAGE)


if __name__ == "__main__":
    unittest.main(verbosity=2)
