"""A single broker's backup keeps its one replica in a cluster of three, and the restore says so."""
import unittest

from _commands import CommandTest


class SingleReplicas(CommandTest):
    def test_the_restore_warns_unless_the_user_has_chosen(self):
        single, = self.use(*self.make_brokers(9))
        single.start()
        single.wait_ready()
        self.do("topic create a -p 1")
        self.do("topic create b -p 1")
        self.do(f"backup {self.home}/copy --records")
        self.use(*self.cluster(1, 2, 3))
        self.fails(f"restore {self.home}/copy --topic a", 0, "gives 1 topic only one replica")
        code, _, err = self.attempt(f"restore {self.home}/copy --topic b --replication-factor 1")
        self.assertEqual(code, 0, err)
        self.assertNotIn("replica", err)


if __name__ == "__main__":
    unittest.main()
