"""A site with twenty topics and queues comes back by the manual's few commands."""
import unittest

from _http import Http
from _second_site import SecondSiteTest

TOPICS = [f"log{number}" for number in range(16)]
QUEUES = [f"jobs{number}" for number in range(4)]


class SiteReturn(SecondSiteTest):
    def write(self, broker, value):
        for name in TOPICS + QUEUES:
            Http(broker).produce(name, [value])

    def test_at_most_six_commands_bring_all_back(self):
        with self.source():
            for name in TOPICS + QUEUES:
                self.do(f"{'queue' if name in QUEUES else 'topic'} create {name} -p 1")
        self.write(self.main, "both")
        self.paste()
        for name in TOPICS + QUEUES:
            self.eventually(f"{name} is copied", lambda: self.ranges(name) == [(0, 1)])
        self.paste()
        self.write(self.main, "missed")
        self.write(self.spare, "newer")
        # The first site's group is further than the second's, and must not skip a message there.
        with self.source():
            self.do("group reset-offsets readers -t log0 --to-offset 2")
        self.do("group reset-offsets readers -t log0 --to-offset 1")
        self.assertEqual(self.do("consume jobs0 --at-most-once --share jobs0 -n 1"), "both\n")
        # The second site has had this message, so it must not come again.
        self.do("topic trim log1 --before-offset 1 --yes")

        self.assertLessEqual(sum(len(block.strip().splitlines()) for block in self.blocks), 6)
        while self.blocks:
            self.paste()
        self.write(self.main, "back")
        for name in TOPICS + QUEUES[1:]:
            values = self.eventually(f"{name} is copied", lambda: "back" in (found := self.values(name)) and found)
            self.assertEqual(values, ["both", "newer", "missed", "back"][name == "log1":])
        self.assertEqual(list(self.home.glob("replaced-main/*/*.jsonl")), [])
        with self.source():
            self.assertEqual(self.committed("readers"), [1])
            self.assertCountEqual(self.values("jobs0 --share jobs0"), ["newer", "missed", "back"])


if __name__ == "__main__":
    unittest.main()
