"""--feature-level holds a cluster at a level. The log, the metrics and `cluster health` name the broker."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest


class FeatureLevels(CommandTest):
    def level(self):
        health = self.ask("cluster health --wait")
        return health["feature_level"], health["level_held_back_by"]

    def test_the_broker_that_holds_the_level_back_is_named_until_its_flag_goes(self):
        brokers = self.use(*self.make_brokers(1, 2, 3))
        brokers[1].options = ["--feature-level", "2"]
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        held = 'kontiki_feature_level_held_back{broker="2"} 1'
        for broker in brokers:
            wait_until("the metrics name broker 2", lambda one=broker: held in one.get("/metrics")[1])
            self.assertIn("\nkontiki_feature_level 2\n", broker.get("/metrics")[1])
            wait_until("the log names it", lambda one=broker: "broker 2 offers only level 2" in one.log_text())
        wait_until("health names it", lambda: self.level() == (2, [{"broker": 2, "offered_level": 2}]))
        self.assertRegex(self.do("cluster health --wait"), r"feature level 2\n.*broker 2 offers only level 2")
        self.assertNotEqual(self.attempt("queue create jobs")[0], 0)

        brokers[1].stop()
        brokers[1].options = []
        brokers[1].start()
        for broker in (brokers[0], brokers[2]):
            wait_until("the level rises", lambda one=broker: "Feature level" in one.log_text())
        wait_until("nobody holds it back", lambda: self.level()[1] == [])
        self.do("queue create jobs")

    def test_share_groups_false_says_that_it_leaves_them_on(self):
        broker, = self.use(self.one_broker())
        self.do("produce voyages", stdin="paddle\n")
        broker.stop()
        broker.options = ["--share-groups", "false"]
        broker.start()
        broker.wait_ready()
        warning = "--share-groups false (--feature-level 0) turns nothing off"
        wait_until("the warning", lambda: warning in broker.log_text())
        self.assertEqual(self.do("consume voyages --share crew --exit-at-end").strip(), "paddle")

    def test_contradictions_and_unknown_levels_are_refused(self):
        cases = (("--share-groups false --feature-level 3", "contradicts"),
                 ("--share-groups true --feature-level 0", "contradicts"), ("--feature-level 99", "--feature-level"))
        for node, (flags, text) in enumerate(cases, 1):
            broker, = self.make_brokers(node, options=flags.split())
            broker.start()
            self.assertEqual(broker.process.wait(HANG_SECONDS), 2)
            self.assertIn(text, broker.log_text())


if __name__ == "__main__":
    unittest.main()
