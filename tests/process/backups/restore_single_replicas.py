"""A restore gives the cluster's default to a topic that was saved with fewer replicas, unless the user chooses."""
import unittest

from _commands import CommandTest


class SingleReplicas(CommandTest):
    def test_the_topics_get_the_default_unless_the_user_has_chosen(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        for name, count in {"one": 1, "two": 2, "three": 3}.items():
            self.do(f"topic create {name} -p 1 -r {count}")
        self.do(f"backup {self.home}/copy")
        self.do(f"restore {self.home}/copy --topic one --as chosen --replication-factor 1")
        for name in "one", "two", "three":
            self.do(f"topic delete {name} --yes")
        self.do(f"restore {self.home}/copy")
        counts = [len(self.describe(brokers, name)[0]["replicas"]) for name in ("one", "two", "three", "chosen")]
        self.assertEqual(counts, [3, 3, 3, 1])


if __name__ == "__main__":
    unittest.main()
