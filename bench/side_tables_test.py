#!/usr/bin/env python3
"""The page of figures has one row for each load, and one column for each side."""
import unittest
from types import SimpleNamespace

import figures
from scenarios import Result, Row
from scenarios.job_rates import Load, rate


def load(name, **rates):
    runs = {f"{name}, {side}": [{"consumed": {"messages_per_second": one}} for one in its]
            for side, its in rates.items()}
    return Load(name, SimpleNamespace(runs=runs))


def page(*rows):
    return "\n".join(figures.rows(Result(list(rows)).as_json())).strip()


class SideTables(unittest.TestCase):
    def test_loads_are_rows_and_sides_are_columns(self):
        many = load("64 workers", ours=[3000, 4000, 6000], theirs=[2000, 2000, 2000])
        one = load("1 worker", ours=[100])
        self.assertEqual(page(*many.rows_of("ours", (rate,)), *many.rows_of("theirs", (rate,)),
                              *many.ratio("ours", "theirs", at_least=3), *one.rows_of("ours", (rate,))), """\
| jobs, 1/s | ours | theirs |
|---|---|---|
| 64 workers | 4,000 (3,000 to 6,000) | 2,000 (2,000 to 2,000) |
| 1 worker | 100 (100 to 100) |  |

| load | figure | of | divided by that of | ratio | target |
|---|---|---|---|---|---|
| 64 workers | jobs | ours | theirs | 2.00 (1.50 to 3.00) | >= 3, **not met** |""")

    def test_loads_without_a_common_side_have_their_own_tables(self):
        text = page(*load("a", node=[1]).rows_of("node", (rate,)), *load("b", python=[2]).rows_of("python", (rate,)))
        self.assertEqual([one.splitlines()[0] for one in text.split("\n\n")],
                         ["| jobs, 1/s | node |", "| jobs, 1/s | python |"])

    def test_other_rows_follow_in_a_list(self):
        text = page(Row("memory", 20, "bytes", at_most=32), *load("a", ours=[1]).rows_of("ours", (rate,)))
        self.assertEqual(text.splitlines()[-1], "| memory | 20 bytes |  | <= 32, met |")


if __name__ == "__main__":
    unittest.main()
