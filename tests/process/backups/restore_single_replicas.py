"""A single broker's backup gets three replicas in a cluster of three, unless the user chooses another number."""
import unittest

from _commands import CommandTest


class SingleReplicas(CommandTest):
    def test_the_topics_get_the_default_unless_the_user_has_chosen(self):
        single, = self.use(*self.make_brokers(9))
        single.start()
        single.wait_ready()
        self.do("topic create a -p 1")
        self.do("topic create b -p 1")
        self.do(f"backup {self.home}/copy")
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do(f"restore {self.home}/copy --topic a")
        self.do(f"restore {self.home}/copy --topic b --replication-factor 1")
        self.assertEqual([len(self.describe(brokers, name)[0]["replicas"]) for name in "ab"], [3, 1])


if __name__ == "__main__":
    unittest.main()
