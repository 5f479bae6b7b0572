"""The test of a copy of a data folder endangers no object of its original."""
import re
import subprocess
import unittest

from _tiers import TIER, TierTest

DAMAGED = 14


class Rehearsal(TierTest):
    def test_each_side_names_only_the_objects_that_may_go(self):
        broker, = self.begin()
        self.create()
        self.write(300)
        self.await_upload()
        broker.stop()
        original, options = broker.data, list(broker.options)
        subprocess.run(["cp", "-a", original, f"{original}.copy"], check=True)
        self.launch(broker)
        copied = self.objects()
        self.write(900)
        self.await_upload()
        broker.stop()
        own, ledger = self.objects(), list(self.ledger)

        broker.data, broker.options = original.with_suffix(".copy"), [*options, "--accept-old-copy", "true"]
        self.launch(broker)
        self.write(1)
        self.eventually("the copy says why it waits", lambda: "uploads and deletes nothing" in self.health_text())
        self.eventually("the copy names the later objects", lambda: "leaves out" in self.health_text())
        self.assertNotIn("delete the objects", self.health_text())
        broker.stop()
        self.assertEqual(self.objects(), own)

        # Somebody starts the copy without the flag by mistake.
        broker.options = list(options)
        self.launch(broker)
        self.await_upload()
        broker.stop()

        broker.data, broker.options, self.ledger = original, options, ledger
        self.launch(broker)
        first, last = map(int, re.search(r"is from (\d+) to (\d+)", self.await_finding("left_out_objects")).groups())
        named = {name for name in self.objects() if first <= self.offsets_of(name)[1] <= last}
        self.assertEqual(named, set(self.objects()) - set(own))
        self.assert_whole()

        # The chain is now that of the copy, and a restore still sees a loss among the objects of the original.
        restore = f"restore --bucket {TIER} --topic t --as again --dry-run"
        self.do(restore)
        lost = own[len(copied) + 1]
        del self.bucket.objects[lost]
        code, _, message = self.attempt(restore)
        self.assertEqual(code, DAMAGED, message)
        self.assertIn(f"lacks the offsets {self.offsets_of(lost)[0]} to {self.offsets_of(lost)[1] - 1}", message)


if __name__ == "__main__":
    unittest.main()
