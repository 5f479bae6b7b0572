"""`kontiki recover` names the copies of a mirror that may lose messages, and its advice brings them back."""
import json
import unittest

from _cluster import HANG_SECONDS
from _mirrors import MirrorTest, lines

SMALL = ("--shards", "1", "--offsets.topic.num.partitions", "1")


class RecoveredCopy(MirrorTest):
    def test_a_deleted_copy_is_copied_anew(self) -> None:
        self.start_source(1, SMALL)
        spare, *others = self.start_target(3, SMALL)
        with self.source():
            self.do("topic create events --partitions 1")
            self.do("produce events", stdin=lines("event", 5))
        self.create_mirror()
        self.do("topic create own --partitions 1")
        self.await_copy("events")
        self.use(spare)
        self.do("cluster health --wait")
        for broker in (spare, *others):
            broker.kill()

        recover = ("recover", "--data", str(spare.data), "--abandon")
        plan = json.loads(self.try_kontiki(*recover, "--json")[1])
        self.assertEqual({one["topic"] for one in plan["partitions"] if one.get("is_mirrored")}, {"events"})
        text = self.kontiki(*recover, "--yes")
        self.assertIn("A mirror copies these topics: events. ", text)
        self.assertIn("deleted messages and finished jobs may return", text)
        spare.start()
        spare.wait_ready(HANG_SECONDS)
        self.await_topic("events", "cut_back")
        self.do("topic delete events --yes")
        self.await_copy("events")
        self.assertEqual(self.do("consume events -e"), lines("event", 5))


if __name__ == "__main__":
    unittest.main()
