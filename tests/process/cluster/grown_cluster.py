"""A cluster that has grown from one broker to three gives three replicas to the topics whose number nobody chose."""
import json
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest


class GrownCluster(CommandTest):
    def findings(self):
        findings = json.loads(self.attempt("cluster health --json")[1])["findings"]
        return [one for one in findings if one["kind"] == "few_replicas"]

    def begin(self, *options):
        first = self.use(*self.make_brokers(1, options=options))
        first[0].has_company = True
        first[0].start()
        first[0].wait_ready()
        return first

    def test_only_a_chosen_number_stays(self):
        first = self.begin()
        self.do("queue create jobs --results 1h")
        self.do("queue create chosen -r 1")
        self.do(f"backup {self.home}/copy --topic jobs")
        self.do(f"restore {self.home}/copy --topic jobs --as restored")
        brokers = [*first, *self.join(first, 2, 3)]
        self.wait_for_brokers(brokers, 3)
        self.do("cluster health --wait")
        for name, count in {"jobs": 3, "dlq.jobs": 3, "results.jobs": 3, "restored": 3, "chosen": 1,
                            "dlq.chosen": 1}.items():
            self.assertEqual(len(self.describe(brokers, name)[0]["replicas"]), count, name)

    def test_without_healing_the_health_fails_until_the_spread(self):
        first = self.begin("--heal-after", "0s")
        self.do("topic create orders")
        self.assertEqual(self.findings(), [])
        self.wait_for_brokers([*first, *self.join(first, 2, 3, options=("--heal-after", "0s"))], 3)
        finding, = self.findings()
        self.assertIn("--replicas 3", finding["advice"])
        self.assertNotEqual(self.attempt("cluster health")[0], 0)
        self.do("cluster spread --replicas 3")
        wait_until("the finding ends", lambda: not self.findings(), HANG_SECONDS, every=0.2)


if __name__ == "__main__":
    unittest.main()
