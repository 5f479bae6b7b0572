"""The health names a broker whose settings differ, and that broker harms nothing that all share."""
import time
import unittest

from _bucket import PLACE, SECRET, Bucket
from _tiers import SMALL, WITH_BUCKET, TierTest


class SharedSettings(TierTest):
    def restart(self, broker, *options):
        self.assertEqual(broker.stop(), 0)
        broker.options = [*SMALL, *options]
        self.launch(broker)
        self.do("cluster health --wait")

    def backups(self):
        return {name for name in list(self.bucket.objects) if name.endswith("/cluster.json")}

    def await_backups(self, count):
        for _ in range(count):
            before = self.backups()
            self.eventually("another backup is made", lambda before=before: self.backups() - before)

    def test_a_flag_can_be_changed_broker_by_broker(self):
        self.begin(3, ("--num.partitions", "4"))
        self.restart(self.nodes[2], "--log-level", "debug")
        self.assertIn("broker 3 has other settings than the cluster: num.partitions is 1, "
                      "but 4 on brokers 1, 2\"", self.await_finding("different_settings"))
        self.restart(self.nodes[1])
        self.eventually("the last broker is named", lambda: "broker 1 has" in str(self.findings()))
        self.restart(self.nodes[0])
        self.eventually("the finding ends", lambda: "different_settings" not in self.findings())

    def test_a_broker_without_the_retention_flag_has_the_clusters_value(self):
        self.begin(3, ("--default-retention", "365d"))
        self.restart(self.nodes[2])
        self.assertIn("The setting log.retention.ms is now 31536000000", self.nodes[2].log_text())
        self.assertIn("uses the cluster's value of log.retention.ms", self.nodes[2].log_text())

    def test_backups_go_on_under_a_leader_without_their_flag(self):
        flags = ("--backup-to", PLACE, "--backup-every", "1s")
        self.begin(3, ())
        self.restart(self.nodes[2], *flags, "--backup-keep", "100")
        self.assertIn(f"backup-to is {PLACE}, but none on brokers 1, 2", self.await_finding("different_settings"))
        self.await_backups(2)
        made = self.backups()
        self.restart(self.nodes[1], *flags, "--backup-keep", "1")
        self.await_backups(4)
        self.assertLessEqual(made, self.backups())

    def test_a_broker_deletes_no_backup_before_it_knows_what_the_others_keep(self):
        flags = ("--backup-to", PLACE, "--backup-every", "1s")
        self.begin(3, ())
        forgetful, careful = self.nodes[1:]
        self.restart(careful, *flags, "--backup-keep", "100")
        self.await_backups(2)
        for broker in careful, forgetful:
            self.assertEqual(broker.stop(), 0)
        made = self.backups()
        forgetful.options = [*SMALL, *flags, "--backup-keep", "1"]
        self.launch(forgetful)
        self.await_backups(3)
        self.eventually("the broker warns", lambda: "until each broker has told it" in forgetful.log_text())
        self.assertLessEqual(made, self.backups())

        careful.options = forgetful.options
        self.launch(careful)
        self.eventually("the old backups go", lambda: not made & self.backups())

    def test_old_backups_go_once_the_last_broker_has_started_and_not_only_after_the_next_backup(self):
        self.begin(3, ("--backup-to", PLACE, "--backup-every", "1s", "--backup-keep", "100"))
        self.await_backups(2)
        for broker in self.nodes:
            self.assertEqual(broker.stop(), 0)
            broker.options = [*SMALL, "--backup-to", PLACE, "--backup-keep", "1"]
        made = self.backups()
        self.launch(*self.nodes[:2])
        # The backups so far have no topic. So the first topic makes one due, and the next is due in a day.
        self.do("topic create late -r 3")
        self.eventually("a backup is made", lambda: self.backups() - made)
        self.assertLessEqual(made, self.backups())
        self.launch(self.nodes[2])
        self.eventually("the old backups go", lambda: not made & self.backups())

    def test_old_backups_go_although_abandoned_brokers_never_tell_what_they_keep(self):
        self.begin(3, ("--backup-to", PLACE, "--backup-every", "1s", "--backup-keep", "1"))
        self.do("cluster health --wait")
        for broker in self.nodes:
            self.assertEqual(broker.stop(), 0)
        survivor, = self.nodes = self.use(self.nodes[0])
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        earlier = self.backups()
        self.launch(survivor)
        made = self.eventually("the survivor makes a backup", lambda: self.backups() - earlier)
        self.eventually("a newer one replaces it", lambda: not made & self.backups())

    def test_a_broker_with_another_endpoint_uploads_nothing_and_tells_no_secret(self):
        other = Bucket()
        self.addCleanup(other.close)

        def behind_a_proxy(request, serve):
            request.path = request.path.removeprefix("/token")
            return serve()
        other.trouble, other.refusal = behind_a_proxy, lambda _: None
        self.begin(3)
        self.restart(self.nodes[2], *WITH_BUCKET, "--bucket-endpoint", f"{other.url}/token")
        finding = self.await_finding("different_settings")
        self.assertIn(f"bucket-endpoint is {other.url}, but {self.bucket.url} on brokers 1, 2", finding)
        self.assertNotIn("token", finding)
        self.assertNotIn(SECRET, finding)
        self.create("-r 1")
        self.do("topic reassign t --partition 0 --replicas 3")
        self.eventually("broker 3 has the partition", lambda: self.describe(self.nodes, "t")[0]["replicas"] == [3])
        self.write(300)
        # An upload is due after one second.
        time.sleep(4)
        self.assertEqual([name for name in list(other.objects) if "/t." in name], [])
        self.restart(self.nodes[2], *WITH_BUCKET)
        self.await_upload()
        self.assertTrue(self.objects())


if __name__ == "__main__":
    unittest.main()
