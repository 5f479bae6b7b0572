"""A cluster that has grown from one broker to three warns until its topics have more replicas."""
import json
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest


class GrownCluster(CommandTest):
    def warnings(self):
        findings = json.loads(self.attempt("cluster health --json")[1])["findings"]
        return [one for one in findings if one["kind"] == "few_replicas"]

    def test_the_warning_lasts_until_the_spread(self):
        first = self.use(*self.make_brokers(1))
        first[0].has_company = True
        first[0].start()
        first[0].wait_ready()
        self.create_topic(first, "orders")
        self.assertEqual(self.warnings(), [])
        self.wait_for_brokers([*first, *self.join(first, 2, 3)], 3)
        wait_until("health warns", self.warnings, HANG_SECONDS, every=0.2)
        warning, = self.warnings()
        self.assertIn("only one replica", warning["what"])
        self.assertIn("--replicas 3", warning["advice"])
        self.do("cluster spread --replicas 3")
        wait_until("the warning ends", lambda: not self.warnings(), HANG_SECONDS, every=0.2)


if __name__ == "__main__":
    unittest.main()
