"""A tiered partition loses its saved state, and `kontiki recover` finds its objects again by a listing."""
import re
import unittest

from _bucket import PLACE, BucketTest
from _cluster import wait_until

VALUES = [f"{number}-{'x' * 1000}" for number in range(6000)]


class TierLostState(BucketTest):
    def setUp(self):
        super().setUp()
        listing, objects = self.bucket.listing, self.bucket.objects

        def with_sizes(query):
            return re.sub("<Key>(.*?)</Key>(?!<Size>)",
                          lambda key: f"{key[0]}<Size>{len(objects.get(key[1], b''))}</Size>", listing(query))
        self.bucket.listing = with_sizes

    @staticmethod
    def figure(broker, name):
        return float(re.search(f"^kontiki_tier_{name} (.*)$", broker.get("/metrics")[1], re.MULTILINE)[1])

    def test_the_old_messages_come_back_at_their_offsets(self):
        broker = self.start("--bucket", PLACE, "--bucket-object-size", "1MiB", "--bucket-upload-every", "1s")
        self.do("topic create t --set remote.storage.enable=true --set local.retention.bytes=1 "
                "--set segment.bytes=1MiB")
        self.do("produce t", stdin="".join(value + "\n" for value in VALUES))
        wait_until("all is uploaded", lambda: self.figure(broker, "upload_lag_messages") == 0)
        # After a start, retention leaves new records alone for only ten seconds.
        broker.stop()
        broker.start()
        broker.wait_ready()
        # The figures count a partition only once this broker leads it.
        wait_until("the broker leads the partition", lambda: self.figure(broker, "bucket_bytes") > 0)
        wait_until("the disk has lost them", lambda: self.figure(broker, "local_bytes") < 3 << 20, 150)
        self.assertEqual(self.values("t --from beginning"), VALUES)
        self.assertGreater(self.figure(broker, "downloaded_bytes_total"), 3 << 20)
        broker.stop()

        objects = dict(self.bucket.objects)
        snapshot, = (path for path in broker.data.glob("shard-*/groups/*/snapshot") if b"KPSP" in path.read_bytes())
        snapshot.unlink()
        self.kontiki("recover", "--data", str(broker.data), "--yes")
        broker.start()
        broker.wait_ready()
        self.do("produce t", stdin="later\n")
        self.assertEqual(self.values("t --from beginning"), [*VALUES, "later"])
        self.assertEqual(self.kcat(broker, "-C", "-t", "t", "-o", "17", "-c", "1").decode().strip(), VALUES[17])
        self.assertLessEqual(objects.keys(), self.bucket.objects.keys())

        self.do("topic delete t --yes")
        wait_until("the bucket is empty", lambda: not self.bucket.objects)


if __name__ == "__main__":
    unittest.main()
