"""Each flush of the write-ahead log names the logs of the flush before it. So two damaged flushes in a row may have
held any log, the metadata too. A test that damages that file must control how its messages fall into flushes."""
import unittest

from _cluster import HANG_SECONDS
from _commands import DAMAGED, CommandTest


class DamagedFlushes(CommandTest):
    def test_two_in_a_row_stop_a_single_broker_and_recover_saves_the_rest(self):
        broker, = self.use(self.one_broker("--shards", "1"))
        self.create_topic([broker], "t")
        for value in b"first", b"<lost>", b"<lost>", b"last":
            self.kcat(broker, "-P", "-t", "t", stdin=value)
        broker.stop()
        wal, = (path for path in broker.files() if path.suffix == ".wal" and b"<lost>" in path.read_bytes())
        # An idle broker may write a seal between the two messages, so all bytes between them are damaged.
        content = wal.read_bytes()
        begin, end = content.index(b"<lost>"), content.rindex(b"<lost>") + 1
        wal.write_bytes(content[:begin] + b"=" * (end - begin) + content[end:])

        broker.start()
        self.assertEqual(broker.process.wait(HANG_SECONDS), DAMAGED)
        self.assertIn("`kontiki recover --data", broker.log_text())
        broker.kill()
        self.assertIn("offsets 1 to 2 are lost", self.kontiki("recover", "--data", str(broker.data), "--yes"))
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.values("t"), ["first", "last"])


if __name__ == "__main__":
    unittest.main()
