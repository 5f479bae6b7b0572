"""A rule between two topics holds whichever of them changes."""
import unittest

from _commands import REFUSED, CommandTest
from _edits import TOPIC, Tool

TAKES = "errors.deadletterqueue.group.enable"
# The commands that make and end a link from the source {0} to the target {1}.
LINKS = {
    "delay": ("topic create {0} -c delivery.topic={1}", "topic alter {0} --unset delivery.topic"),
    "queue": ("queue create {0} -c queue.dead.letters={1}", "topic alter {0} --set queue.dead.letters="),
    "group": ("group alter {0} --set errors.deadletterqueue.topic.name={1}",
              "group alter {0} --unset errors.deadletterqueue.topic.name"),
}
# A setting of the target, and the links that it breaks.
FAULTS = {"delivery.topic=other": ("delay", "queue", "group"), "cleanup.policy=compact": ("queue", "group"),
          f"{TAKES}=false": ("queue", "group")}


class TopicLinks(CommandTest):
    def test_each_fault_is_refused_at_either_end(self):
        broker, = self.use(self.one_broker())
        self.do("topic create other")
        for number, (fault, kinds) in enumerate(FAULTS.items()):
            for kind in kinds:
                with self.subTest(fault=fault, link=kind):
                    source, target = f"{kind}{number}", f"dlq.of-{kind}{number}"
                    link, unlink = (line.format(source, target) for line in LINKS[kind])
                    self.do(f"topic create {target} -c {TAKES}=true")
                    self.do(link)
                    self.fails(f"topic alter {target} --set {fault}", REFUSED, f'"{source}" sends its')
                    self.assertIn(source, Tool(broker).replace(TOPIC, target, dict([fault.split("=")])))
                    self.do(f"topic delete --force {target}")
                    self.assertIn(f'sends its {"delayed records" if kind == "delay" else "dead letters"} to "{target}"',
                                  broker.log_text())
                    if TAKES not in fault:
                        self.fails(f"topic create {target} -c {fault}", REFUSED, f'"{source}" sends its')
                    self.do(f"topic create {target}")
                    self.assertEqual(TAKES in self.settings(target), kind != "delay", "it takes the waiting letters")
                    self.do(unlink)
                    self.do(f"topic alter {target} --set {fault}")
                    self.fails(LINKS[kind][0].format(source + "-again", target), REFUSED, f'"{target}"')

    def test_a_queue_that_is_made_anew_closes_no_circle(self):
        self.use(self.one_broker())
        self.do("queue create b")
        self.do("queue create a -c queue.dead.letters=b")
        self.do("topic delete --force b")
        self.fails("queue create b -c queue.dead.letters=a", REFUSED, "would come back")

    def test_the_refusal_names_only_a_source_that_the_user_may_describe(self):
        self.use_secured_broker()
        self.do("queue create secret -c queue.dead.letters=")
        self.do(f"topic create letters -c {TAKES}=true")
        self.do("topic alter secret --set queue.dead.letters=letters")
        self.do("user add bob", stdin="bob-secret\n")
        self.do("acl allow bob all --topic letters")
        self.log_in("bob", "bob-secret")
        self.fails("topic alter letters --set cleanup.policy=compact", REFUSED, "a queue sends its dead letters")


if __name__ == "__main__":
    unittest.main()
