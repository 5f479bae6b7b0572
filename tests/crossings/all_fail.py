"""Handlers fail until their tries are used, and an alert tells the operator. A redrive lets each message succeed once,
in order and with the right results, also a month later. A letter whose record has expired is refused."""
import re
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _metrics import series
from _rows import WITHOUT_TRIES, rows_with
from _stepped_clock import DAY, MINUTE
from _way import values_of


class AtOnce(Column):
    cannot_occur = WITHOUT_TRIES
    told = rows_with("has_alerts")

    def alerted_letters(self, way):
        """Returns the highest count that an alert for dead letters reads under the row's name."""
        return max((count for metric in self.metrics for labels, count in series(self.nodes, metric).items()
                    if f'"{way.topic}"' in labels or f'"{way.group}"' in labels), default=0)

    def cell(self, way):
        way.create()
        way.pass_on("before")
        letters = way.fail(way.records("failed"))
        if way.has_alerts:
            way.await_notice("an alert reads the dead letters", lambda: self.alerted_letters(way) == letters)
        way.redrive()
        way.verify()
        self.assertEqual(way.open_letters(), 0)

    def test_at_once(self):
        rules = re.findall(r"alert: \w*Dead\w*\s+expr: (.*)", self.kontiki("metrics", "rules"))
        self.metrics = set(re.findall(r"kontiki_\w+", " ".join(rules)))
        self.start()
        self.cross(self.cell)


class AMonthLater(Column):
    cannot_occur = WITHOUT_TRIES
    told = rows_with("needs_original")

    def a_month_passes(self):
        self.clock.step(6 * MINUTE, 35 * DAY, 11 * MINUTE, 11 * MINUTE)
        self.pass_time()

    def cell(self, way):
        way.create()
        failed = way.records("failed")
        letters = way.fail(failed)
        self.assertEqual(way.open_letters(), letters)
        if way.needs_original:
            self.awaited.append(lambda: sum(self.admin.first_offsets(way.topic)) == letters)
        yield self.a_month_passes
        self.assertEqual(way.open_letters(), letters)
        way.redrive()
        if way.needs_original:
            way.withdraw(values_of(failed))
            way.refusal()
            way.drop_letters()
        way.verify()
        self.assertEqual(way.open_letters(), 0)

    def test_a_month_later(self):
        self.start_with_clock()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
