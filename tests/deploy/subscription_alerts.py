"""The alerts about subscriptions, with their real durations, on series that promtool plays."""
import json
import unittest

from _deploy import DeployTest, run
from _http import Http
from job_alerts import promtool_case

LABEL = 'subscription="orders.billing"'
FAILED = f'kontiki_subscription_tries_total{{{LABEL},result="failed"}}'
SUCCEEDED = f'kontiki_subscription_tries_total{{{LABEL},result="succeeded"}}'
RETRYING, LOCKED, DEAD = (f"kontiki_subscription_{state}_events{{{LABEL}}}" for state in ("retrying", "locked", "dead"))
LAG = 'kontiki_consumer_lag_seconds{group="orders.billing",topic="orders"}'
# The only alert that fires, at which minute, and a value for each minute.
CASES = (("DeadEvents", 7, {DEAD: "0 400x90"}),
         ("EventsFailing", 4, {FAILED: "0 500x90"}),
         ("EventsFailing", 10, {FAILED: "0+40x90", SUCCEEDED: "0+60x90"}),
         ("EventRetriesWaiting", 80, {FAILED: "0 500x90", RETRYING: "0 500x90"}),
         ("SubscribersStuck", 70, {LOCKED: "4x90"}),
         ("ConsumerBehind", 30, {LAG: "0+60x90"}),
         (None, 20, {DEAD: "400x9 0x80"}),
         (None, 80, {FAILED: "0+2x90", SUCCEEDED: "0+100x90", RETRYING: "20x90", LOCKED: "4x90", LAG: "5x90"}),
         (None, 80, {RETRYING: "500x90"}))


class SubscriptionAlerts(DeployTest):
    def test_each_fires_only_in_its_case(self):
        self.write("rules.yaml", self.kontiki("metrics", "rules"))
        cases = [promtool_case(alert, minute, {FAILED: "0x90", SUCCEEDED: "0x90", **series})
                 for alert, minute, series in CASES]
        run("promtool", "test", "rules",
            self.write("cases.yaml", json.dumps({"rule_files": ["rules.yaml"], "tests": cases})))
        broker = self.one_broker()
        self.kontiki("topic", "create", "orders", "-b", broker.kafka)
        Http(broker).must("PUT", "/api/topics/orders/subscriptions/billing", {})
        metrics = broker.get("/metrics")[1]
        for name in FAILED, SUCCEEDED, RETRYING, LOCKED, DEAD:
            self.assertIn(f"\n{name} 0", metrics)


if __name__ == "__main__":
    unittest.main()
