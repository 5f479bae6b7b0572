"""`mirror create --replace` keeps the messages that are not safe to send again in a file of their own."""
import json
import unittest

from _flow_site import FlowTest, flow, members
from _http import Http


class HeldMessages(FlowTest):
    def setUp(self):
        super().setUp()
        self.spare = self.new_site(1)
        self.main = self.new_site(1)

    def replace(self):
        code, out, self.told = self.attempt(
            f"mirror create spare --from {self.spare[0].kafka} --replace --yes --json --save-to {self.home}/saved")
        self.assertEqual(code, 0, self.told)
        return {one["name"]: (one["saved_from_clients"], one["held"]) for one in json.loads(out)["replaced"]}

    def saved(self, topic, kind):
        return [json.loads(line)["value"] for path in self.home.glob(f"saved/{topic}/{kind}-*.jsonl")
                for line in path.read_text().splitlines()]

    def test_no_value_of_a_compacted_topic_is_sent_again(self):
        for site, value in (self.spare, "newer"), (self.main, "older"):
            self.go_to(site)
            self.do("topic create table --set cleanup.policy=compact")
            for topic in "table", "log":
                self.send(topic, {"key": "k", "value": value})
        self.assertEqual(self.replace(), {"table": (1, 1), "log": (1, 0)})
        self.assertEqual([self.saved("table", "clients"), self.saved("table", "held"), self.saved("log", "clients")],
                         [[], ["older"], ["older"]])
        self.assertRegex(self.told, r"saved/table/held-\S+ has 1 message of 'table' .* compacted")

    def test_no_keyed_job_is_sent_again_where_either_site_keeps_the_order(self):
        for site, value in (self.spare, "newer"), (self.main, "older"):
            self.go_to(site)
            rules = {"steps": "--ordered", "later": "--ordered" if site is self.spare else "", "plain": ""}
            for queue, rule in rules.items():
                self.do(f"queue create {queue} {rule}")
            self.do("topic create events -p 1")
            Http(site[0]).must("PUT", "/api/topics/events/subscriptions/packing", {"ordered": True})
            for topic in *rules, "events":
                self.send(topic, {"key": "k", "value": value}, {"value": f"keyless {value}"})
        replaced = self.replace()
        self.assertEqual(replaced["plain"], (2, 0))
        for topic in "steps", "later", "events":
            self.assertEqual((replaced[topic], self.saved(topic, "held"), self.saved(topic, "clients")),
                             ((2, 1), ["older"], ["keyless older"]), topic)
        self.assertRegex(self.told, r"saved/steps/held-\S+ has 1 message of 'steps' .* newer jobs of that key")

    def test_a_follower_is_sent_again_only_with_each_member_once(self):
        for site in self.spare, self.main:
            self.go_to(site)
            self.do("queue create q --batches --results 1h")
        self.go_to(self.spare)
        self.add(flow("twice-"))
        self.go_to(self.main)
        self.add(members("part-1", "gone"))
        self.do("topic trim --force q --before-offset 1 --yes")
        self.add(members("open-1", "open-0"), flow("whole-"), flow("twice-"))
        self.add(members("part-1", "part-a"), flow("part-")[3:])
        self.assertEqual(self.replace()["q"][0], 17)
        self.assertEqual(self.saved("q", "clients"), ["open-0", *(one["id"] for one in flow("whole-")), "part-a"])
        self.assertEqual(self.saved("q", "held"), [one["id"] for one in flow("twice-") + flow("part-")[3:]])
        self.assertIn("would lack members", self.told)


if __name__ == "__main__":
    unittest.main()
