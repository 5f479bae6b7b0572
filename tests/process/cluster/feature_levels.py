"""--feature-level holds a cluster at a level. The log, the metrics and `cluster health` name the broker."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import USAGE, CommandTest


class FeatureLevels(CommandTest):
    def level(self):
        health = self.ask("cluster health --wait")
        return health["feature_level"], health["level_held_back_by"]

    def test_the_broker_that_holds_the_level_back_is_named_until_its_flag_goes(self):
        brokers = self.use(*self.make_brokers(1, 2, 3))
        first, holder, third = brokers
        holder.options = ["--feature-level", "12"]
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        held = 'kontiki_feature_level_held_back{broker="2"} 1'
        for broker in brokers:
            wait_until("the metrics name broker 2", lambda one=broker: held in one.get("/metrics")[1])
            self.assertIn("\nkontiki_feature_level 12\n", broker.get("/metrics")[1])
            wait_until("the log names it", lambda one=broker: "broker 2 offers only level 12" in one.log_text())
        wait_until("health names it", lambda: self.level() == (12, [{"broker": 2, "offered_level": 12}]))
        self.assertRegex(self.do("cluster health --wait"), r"feature level 12\n.*broker 2 offers only level 12")
        self.do("queue create jobs")

        holder.stop()
        holder.options = []
        wait_until("the broker counts as silent", lambda: all(
            "broker 2 does not answer" in broker.log_text() for broker in (first, third)))
        self.assertIn("\nkontiki_feature_level 12\n", first.get("/metrics")[1])
        holder.start()
        self.assertEqual(self.level(), (13, []))
        for broker in (first, third):
            wait_until("the log names the level", lambda one=broker: "Feature level 13 is active" in one.log_text())

    def test_the_flag_says_that_it_lowers_no_level(self):
        broker, = self.use(self.one_broker())
        self.do("produce voyages", stdin="paddle\n")
        broker.stop()
        broker.options = ["--feature-level", "12"]
        broker.start()
        broker.wait_ready()
        wait_until("the warning", lambda: "--feature-level 12 has no effect" in broker.log_text())
        self.assertEqual(self.level(), (13, []))
        self.assertEqual(self.values("voyages"), ["paddle"])

    def test_other_levels_are_refused_before_anything_is_written(self):
        for node, flags in enumerate(("--feature-level 11", "--feature-level 14", "--share-groups false"), 1):
            broker, = self.make_brokers(node, options=flags.split())
            broker.start()
            self.assertEqual(broker.process.wait(HANG_SECONDS), USAGE)
            self.assertIn(flags.split()[0], broker.log_text())
            self.assertEqual(broker.files(), [])


if __name__ == "__main__":
    unittest.main()
