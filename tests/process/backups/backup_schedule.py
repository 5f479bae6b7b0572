"""Brokers with --backup-to make backups, delete their own old ones, and say when they cannot."""
import json
import threading
import time
import unittest

from _bucket import KEY, PLACE, SECRET, BucketTest, error
from _cluster import HANG_SECONDS, wait_until
from _commands import DEGRADED, USAGE
from _http import Http


def dated(days_ago, cluster):
    return time.strftime(f"%Y%m%dT%H%M%SZ-{cluster}-00000000", time.gmtime(time.time() - days_ago * 86400))


class ScheduleTest(BucketTest):
    def backups(self, place=PLACE):
        out = self.attempt(f"restore {place} --json")[1]
        return json.loads(out) if out else []

    def await_backup(self, place=PLACE, messages=0):
        def found():
            return [one["backup"] for one in self.backups(place)
                    if one["state"] == "whole" and one["messages"] >= messages]
        return wait_until("a whole backup is made", found, HANG_SECONDS, 0.1)[-1]

    def health(self):
        code, out, _ = self.attempt("cluster health --json")
        return code, {one["kind"]: one["what"] for one in json.loads(out)["findings"]} if out else {}

    def await_findings(self, *kinds):
        def holds():
            code, found = self.health()
            return {kind for kind in found if "backup" in kind} == set(kinds) and (code, found)
        return wait_until(f"the findings are {kinds}", holds, HANG_SECONDS, 0.1)

    def restart(self, broker, *options):
        self.assertEqual(broker.stop(), 0)
        broker.options = list(options)
        broker.start()
        broker.wait_ready()


class Schedules(ScheduleTest):
    def test_a_secured_broker_backs_up_to_a_folder(self):
        place = self.home / "backups"
        self.use_secured_broker()
        broker, = self.brokers
        self.do("queue create jobs")
        self.do("produce jobs", stdin="job\n")
        self.restart(broker, *broker.options, "--backup-to", str(place))
        backup = self.await_backup(place, 1)
        code, found = self.await_findings("newest_backup")
        self.assertEqual((code, found["newest_backup"]), (0, "the newest whole backup is less than 1h old"))
        http = Http(broker, "admin:secret")
        self.assertIn(backup, http.get("/api/cluster")["newest_backup"])
        self.assertLess(http.metric("kontiki_backup_age_seconds"), 600)
        self.assertEqual(http.metric("kontiki_backup_interval_seconds"), 86400)

        self.restart(broker, *broker.options)
        self.await_findings("newest_backup")
        self.assertEqual([str(one) for one in place.iterdir()], [backup])
        self.start()
        self.do(f"restore {backup}")
        self.assertEqual(self.values("jobs --share jobs"), ["job"])

    def test_only_its_own_old_backups_are_deleted(self):
        def plant(name, **fields):
            self.bucket.objects[f"site/one/{name}/records/t.jsonl.000000.zst"] = b"part"
            if fields:
                self.bucket.objects[f"site/one/{name}/cluster.json"] = json.dumps(manifest | fields).encode()
            return name

        def names():
            return {name.split("/")[2] for name in list(self.bucket.objects)}
        broker = self.start()
        by_hand = self.ask(f"backup {PLACE} --records")["backup"].rpartition("/")[2]
        manifest, own = json.loads(self.bucket.objects[f"site/one/{by_hand}/cluster.json"]), by_hand[17:-9]
        lacks = [{"kind": "lost", "message": "some"}]
        kept = {by_hand, plant("notes"), plant(dated(2, own), scheduled=True), plant(dated(6, own)),
                plant(dated(3, own), scheduled=True, lacks=lacks), plant(dated(30, own), scheduled=False),
                plant(dated(31, own), scheduled=True, version=99), plant(dated(-9, own), scheduled=True),
                plant(dated(40, "lost"), scheduled=True), plant(dated(41, "lost")),
                plant(dated(42, f"{own}-x"), scheduled=True)}
        outdated = {plant(dated(4, own), scheduled=True), plant(dated(5, own), scheduled=True, lacks=lacks),
                    plant(dated(8, own))}
        self.bucket.trouble = lambda request, serve: (
            error(403, "AccessDenied") if request.command == "PUT" and "cluster.json" in request.path else serve())
        self.restart(broker, "--backup-to", PLACE, "--backup-keep", "2")
        code, found = self.await_findings("newest_backup", "backup_fails", "backup_late")
        self.assertEqual((code, found["newest_backup"]), (DEGRADED, "the newest whole backup is 2d old"))
        self.assertEqual(names(), kept | outdated)
        self.bucket.mend()
        self.restart(broker, *broker.options)
        wait_until("the old ones are deleted", lambda: not names() & outdated, HANG_SECONDS)
        self.assertEqual((len(names() - kept), kept - names()), (1, set()))

    def test_refused_keys_are_named_and_stop_no_broker(self):
        self.bucket.keys.clear()
        broker = self.start("--backup-to", PLACE, "--backup-every", "3s")
        code, found = self.await_findings("backup_fails", "backup_late")
        self.assertEqual(code, DEGRADED)
        self.assertRegex(found["backup_fails"], f"InvalidAccessKeyId.*{KEY}")
        self.assertNotIn("kontiki_backup_age_seconds", broker.get("/metrics")[1])
        self.do("produce t", stdin="served\n")
        self.bucket.keys[KEY] = (SECRET, None)
        self.await_backup(messages=1)
        self.assertEqual(self.await_findings("newest_backup")[0], 0)
        self.assertNotIn(SECRET, broker.log_text())

    def test_a_bucket_that_hangs_holds_up_no_client_and_no_stop(self):
        def hang(request, serve):
            if ".zst" in request.path:
                hangs.set()
                ends.wait()
            return serve()
        hangs, ends = threading.Event(), threading.Event()
        self.addCleanup(ends.set)
        self.bucket.trouble = hang
        broker = self.start("--backup-to", PLACE, "--backup-every", "1s")
        self.do("produce t", stdin="first\n")
        self.assertTrue(hangs.wait(HANG_SECONDS))
        self.do("produce t", stdin="second\n")
        wait_until("the backup is late", lambda: "backup_late" in self.health()[1], HANG_SECONDS, 0.1)
        self.assertEqual(broker.stop(), 0)

    def test_an_incomplete_backup_replaces_no_whole_one(self):
        """An open transaction holds a backup up for half a minute."""
        self.start("--backup-to", PLACE, "--backup-every", "1s", "--backup-keep", "1")
        self.do("topic create t -p 1")
        self.await_backup()
        producer = self.begin_transaction("x", "t", "open")
        self.do("produce t", stdin="hidden\n")
        wait_until("a backup is incomplete", lambda: "open transaction" in self.health()[1].get("backup_fails", ""),
                   2 * HANG_SECONDS, 0.5)
        self.assertEqual([one["state"] for one in self.backups()], ["whole", "incomplete"])
        del producer

    def test_the_next_leader_goes_on_with_the_data_of_all_brokers(self):
        brokers = self.use(*self.cluster(1, 2, 3, options=("--backup-to", PLACE, "--backup-every", "2s",
                                                           "--backup-keep", "1000")))
        self.do("topic create t -p 3 -r 3")
        for partition in range(3):
            self.do(f"produce t -p {partition}", stdin="before\n")
        self.await_backup(messages=3)
        leader = wait_until("a broker shows the age", lambda: next(
            (one for one in brokers if "kontiki_backup_age_seconds" in one.get("/metrics")[1]), None), HANG_SECONDS)
        leader.kill()
        self.use(*(one for one in brokers if one is not leader))
        self.do("produce t", stdin="after\n")
        backup = self.await_backup(messages=4)
        self.start()
        self.do(f"restore {backup} -r 1")
        self.assertCountEqual(self.values("t"), ["before"] * 3 + ["after"])

    def test_wrong_settings_are_refused(self):
        for flags, text in (("--backup-every 1h", "need --backup-to"), ("--backup-to gs://safe", "s3://NAME/PREFIX"),
                            (f"--backup-to {PLACE} --backup-every 7", "unit"),
                            (f"--backup-to {PLACE} --backup-keep 0", "--backup-keep"),
                            (f"--backup-to {PLACE} --bucket-endpoint minio", "https://"),
                            ("--backup-to saved --bucket-keys keys", "need backups at s3://"),
                            ("--data here --backup-to ./here/saved", "must not lie in the data folder")):
            self.fails(f"server --check {flags}", USAGE, text)


if __name__ == "__main__":
    unittest.main()
