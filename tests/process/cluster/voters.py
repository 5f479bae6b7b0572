"""`kontiki cluster` shows the voters, and a survivor that was restarted without them says what it lacks."""
import unittest

from _cluster import UNREACHABLE, ProcessTest


class Voters(ProcessTest):
    def test_the_voters_are_shown_and_their_loss_is_named(self):
        brokers = self.cluster(1, 2, 3, options=("--shards", "1"), racks=True)
        survivor = brokers[0]
        self.assertEqual(self.look_up(brokers, "cluster")["voters"], [1, 2, 3])
        self.assertIn("voters of the metadata: 1 (zone zone-1), 2 (zone zone-2), 3 (zone zone-3)",
                      self.kontiki("cluster", "-b", survivor.kafka))
        for broker in brokers:
            broker.kill()
        survivor.start()
        code, _, err = self.try_kontiki("cluster", "health", "--wait", "--timeout", "4s", "-b", survivor.kafka)
        self.assertEqual(code, UNREACHABLE)
        self.assertIn(f"{survivor.kafka} runs, but has found no majority", err)
        self.assertIn("majority", survivor.get("/api/cluster")[1])


if __name__ == "__main__":
    unittest.main()
