"""A tiered topic from its creation to its restore: every kind of reader gets the messages that only the bucket has."""
import re
import unittest

from _commands import hours_ago
from _http import Http
from _metrics import series
from _tiers import TIER, TierTest

FIGURES = ("bucket_bytes", "upload_lag_messages", "upload_lag_ms")


class TieredTopics(TierTest):
    def test_readers_get_old_messages_and_a_new_cluster_gets_them_back(self):
        broker, = self.begin()
        self.create()
        began_ms = hours_ago(3)
        self.ledger = [f"early-{number}" for number in range(100)]
        self.send("t", *({"value": value, "timestamp_ms": began_ms + at} for at, value in enumerate(self.ledger)))
        self.write()
        self.offload()

        wanted = list(enumerate(self.ledger))
        self.assert_same(self.read(), wanted)
        self.assertGreater(series([broker], "kontiki_tier_downloaded_bytes_total")[""], 1_000_000)
        self.assert_same(self.read("-o", "700"), wanted[700:])
        self.assert_same(self.read("-o", f"s@{began_ms + 42}"), wanted[42:])
        self.assert_same(self.values("t"), self.ledger)
        self.assertEqual(Http(broker).values("t", "from=beginning")[:100], self.ledger[:100])
        found = Http(broker).get("/api/topics/t/messages?from=beginning&value=early-77")["messages"]
        self.assertEqual([one["offset"] for one in found], [77])
        self.do("group alter workers --set share.auto.offset.reset=earliest")
        shared = self.do(f"consume t --at-most-once --share workers -n {len(self.ledger)}")
        self.assert_same(sorted(shared.split()), sorted(self.ledger))

        self.lose_cluster()
        self.begin()
        self.assertEqual(self.ask(f"restore --bucket {TIER}")["messages"], len(self.ledger))
        self.assert_same(self.read(), wanted)

    def test_the_figures_are_shown_and_unknown_ones_are_not_zero(self):
        self.begin(3, ("--bucket", TIER, "--bucket-object-size", "256KiB"))
        self.create("-r 1")
        self.do("topic create plain")
        self.write(400)
        self.eventually("an object is named", lambda: self.describe(self.nodes, "t")[0]["bucket_bytes"])
        name, = self.objects()
        wanted = [len(self.bucket.objects[name]), 400 - self.offsets_of(name)[1]]
        leader = self.leader_of(self.nodes, "t")
        http = Http(next(one for one in self.nodes if one is not leader))
        told, shown = self.describe(self.nodes, "t")[0], http.get("/api/topics/t")["partitions"][0]
        for one in told, shown:
            self.assertEqual([one[field] for field in FIGURES[:2]], wanted)
            self.assertGreater(one["upload_lag_ms"], 0)
        self.assertGreater(min(told["local_bytes"], shown["size_bytes"]), 400_000)
        self.assertRegex(self.do("topic describe t"), rf"in bucket.*\n +0( +[\d.]+ KiB){{2}} +{wanted[1]} messages +\d")
        self.assertEqual(series(self.nodes, "kontiki_tier_bucket_bytes"), {"": wanted[0]})
        asked = self.kontiki("metrics", "rules") + self.kontiki("metrics", "dashboard")
        for metric in set(re.findall(r"kontiki_tier_\w+", asked)):
            self.assertGreater(series([leader], metric)[""], 0, metric)
        self.assertNotIn("bucket", self.do("topic describe plain") + str(http.get("/api/topics/plain")))

        leader.kill()
        self.use(*self.running())
        told, shown = self.describe(self.running(), "t")[0], http.get("/api/topics/t")["partitions"][0]
        self.assertEqual({one[field] for one in (told, shown) for field in FIGURES} | {told["local_bytes"]}, {None})
        self.assertRegex(self.do("topic describe t"), r"in bucket.*\n +0( +\?){4}\n")


if __name__ == "__main__":
    unittest.main()
