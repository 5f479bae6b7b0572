#!/usr/bin/env python3
"""A cell of the peers' table compares turns of one round, and counts the CPU time of the contender's servers only."""
import os
import unittest

import comparison
from scenarios.peers import LOADS, figures_of

CORES = os.sysconf("SC_NPROCESSORS_ONLN")


def turn(rate, is_disturbed=False):
    return {"seconds": 1, "processes": [{"cpu_seconds": used} for used in (0.5, 0.1, 0.2, 0.3, 0.05)],
            "machine": {"stolen_seconds": CORES / 2 if is_disturbed else 0},
            "produced": {"messages": rate, "messages_per_second": rate, "latency_us": {"p99": 2000}}}


def cells(ours, its):
    figures = {comparison.OURS: figures_of(LOADS[0], ours, ours), "peer": figures_of(LOADS[0], its, ours)}
    return [comparison.cell(figures, name) for name in figures]


class Ranges(unittest.TestCase):
    def test_ratios_are_those_of_one_round(self):
        self.assertEqual(cells([turn(1000), turn(3000), turn(6000)], [turn(500), turn(1000), turn(4000)]),
                         ["3,000<br>(1,000 to 6,000)<br>2 ms, 200 us",
                          "1,000<br>**3.00** (1.50 to 3.00)<br>2 ms, 600 us"])

    def test_a_round_with_a_disturbed_side_is_left_out(self):
        ours = [turn(2000), turn(100, is_disturbed=True), turn(2000)]
        self.assertIn("(2.00 to 2.00)", cells(ours, [turn(1000), turn(1000), turn(10, is_disturbed=True)])[1])

    def test_one_turn_has_no_range(self):
        self.assertIn("**2.00** (one turn)", cells([turn(2000)], [turn(1000)])[1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
