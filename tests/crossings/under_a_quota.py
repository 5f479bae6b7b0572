"""Under quotas of all three kinds, every message is written once and comes once. No writer and no reader fails."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _metrics import series


class UnderAQuota(Column):
    def limit(self):
        """The rows begin in debt. The writers' debt stays below two seconds, above which HTTP and SQS are refused."""
        self.admin.do("topic create debt -p 1")
        self.admin.do("quota set --default-user --produce 300KB --consume 80KB --request-time 50")
        self.admin.do("produce debt", "x" * 450_000)
        self.admin.values("debt")

    def cell(self, way):
        way.create()
        yield self.limit
        way.write(way.records("slowed", 6, padding=2000))
        way.verify()

    def test_all_rows_share_one_budget(self):
        self.start()
        self.cross(self.cell)
        throttled = series(self.nodes, "kontiki_throttled_seconds_total")
        for key in "producer_byte_rate", "consumer_byte_rate":
            self.assertGreater(throttled[f'quota="{key}"'], 0)


if __name__ == "__main__":
    unittest.main()
