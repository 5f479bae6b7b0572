"""A deep queue with priorities keeps its order through the events of a cluster's life."""
import os
import unittest

from _cluster import free_ports
from _http import Http
from _levels import DEEP, ONE_SHARD, LevelTest, values
from _slow_link import SlowLink

DISK_BYTES = 512 << 20


class PrioritiesEvents(LevelTest):
    def test_a_slow_backup_and_its_restore(self):
        brokers = self.make_brokers(1, 2, 3, options=ONE_SHARD)
        links = [SlowLink(port, bytes_per_second=300_000) for port in free_ports(3)]
        for broker, link in zip(brokers, links):
            self.addCleanup(link.close)
            broker.options += link.broker_options()
        self.start("", self.launch(*brokers))
        self.http.post("/api/topics/jobs/messages",
                       {"value": "older than the rule", "headers": [{"name": "x-opt-priority", "value": "7"}]})
        self.do("queue alter jobs --priorities")
        wanted = self.fill()
        wanted.insert(DEEP // 4, "older than the rule")
        self.add("delayed", "highest", delay="1d")
        self.expect(wanted[:2000])
        self.at = ("-b", links[0].address)
        backup = self.spawn("backup saved --records")
        self.use(*brokers)

        def serves_urgent_jobs_until_the_end():
            self.add("urgent", "highest")
            self.expect(["urgent"])
            return backup.poll() is not None
        self.eventually("the backup ends", serves_urgent_jobs_until_the_end)
        self.assertEqual(backup.returncode, 0, backup.stderr.read())
        self.do("queue delete jobs -y --force")
        self.do(f"restore {self.home}/saved")
        self.do("queue job run jobs delayed")
        # The backup may have caught urgent jobs unfinished.
        self.assertEqual(set(values(self.take())) - {"urgent"}, {"delayed"})
        self.expect(wanted[2000:])

    def test_a_promoted_mirror(self):
        self.start(brokers=self.start_source(3, ONE_SHARD))
        wanted = self.fill()
        self.expect(wanted[:2000])
        self.nodes = self.start_target(3, ONE_SHARD)
        self.http = Http(self.nodes[0])
        self.create_mirror()
        self.await_copy("jobs")
        self.do("mirror promote old")
        self.add("urgent", "highest")
        self.expect(["urgent", *wanted[2000:]])

    def test_recover_from_the_last_broker(self):
        self.start()
        wanted = self.fill()
        self.expect(wanted[:2000])
        survivor = self.leader_of(self.nodes, "jobs")
        for broker in self.nodes:
            broker.stop()
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        self.http = Http(*self.launch(survivor))
        self.expect(wanted[2000:])

    def test_a_full_disk_drains_in_order(self):
        disk = self.home / "disk"
        self.mount(disk, "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none")
        brokers = self.make_brokers(1, 2, 3, options=ONE_SHARD)
        for broker in brokers:
            broker.data = disk / broker.data.name
        self.start(brokers=self.launch(*brokers))
        wanted = self.fill()
        room = os.statvfs(disk)
        with open(disk / "filler", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, room.f_bavail * room.f_frsize - DISK_BYTES * 3 // 16)
        self.eventually("the disk is full", lambda: all(Http(one).metric("kontiki_disk_full") for one in brokers))
        self.expect(wanted)

    def test_a_purged_and_a_recreated_queue(self):
        self.start()
        self.fill()
        self.do("queue purge jobs -y")
        self.expect(self.fill(8))
        self.fill(8)
        self.do("queue delete jobs -y --force")
        self.do("queue create jobs --no-priorities")
        self.refuses_job("queue.priorities", priority="high")
        self.add("new")
        self.assertEqual([(job["value"], job.get("priority")) for job in self.take()], [("new", None)])

    def test_a_revoked_permission(self):
        (self.home / "users").write_text("admin:secret\n")
        options = (*ONE_SHARD, "--users", str(self.home / "users"), "--acls", "true")
        brokers = self.use(*self.launch(*self.make_brokers(1, 2, 3, options=options)))
        self.log_in("admin", "secret")
        self.eventually("the queue is created", lambda: self.attempt("queue create jobs --priorities")[0] == 0)
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob read write --topic jobs")
        self.do("acl allow bob read --group jobs")
        self.http = Http(brokers[0], "bob:builder")
        wanted = self.fill(8)
        self.expect(wanted[:1])
        self.assertEqual(self.http.ask("PATCH", "/api/queues/jobs", {"priorities": False})[0], 403)
        self.do("acl deny bob read write --topic jobs")
        self.assertEqual(self.http.ask("POST", "/queues/jobs/jobs/take")[0], 403)
        urgent = {"jobs": [{"value": "refused", "priority": "highest"}]}
        self.assertEqual(self.http.ask("POST", "/queues/jobs/add", urgent)[0], 403)
        self.http = Http(brokers[0], "admin:secret")
        self.expect(wanted[1:])

    def test_the_rule_begins_over_a_backlog(self):
        self.start("")
        wanted = [str(number) for number in range(2 * DEEP)]
        self.do("produce jobs", stdin="\n".join(wanted))
        self.expect(wanted[:10])
        self.do("queue alter jobs --priorities")
        self.add("last", "low")
        self.add("urgent", "high")
        self.await_counts(ready=2 * DEEP - 8)
        self.expect(["urgent", *wanted[10:], "last"])

    def test_rules_change_and_end_over_a_backlog(self):
        self.start()
        wanted = self.fill(key="ada")
        self.do("queue alter jobs --key-concurrency 2 --fair")
        held = self.take()
        self.assertEqual((values(held), self.take("wait=100ms")), (wanted[:2], []))
        self.settle("accept", held)
        self.do("queue alter jobs --key-concurrency unlimited --no-fair")
        self.expect(wanted[2:10_000])
        self.do("queue alter jobs --no-priorities --ordered")
        rest = sorted(wanted[10_000:], key=int)
        self.expect(rest[:20])
        self.do("queue alter jobs --unordered")
        self.do("queue alter jobs -p 2")
        self.assertTrue(sorted(self.work(len(rest) - 20), key=int) == rest[20:], "each job comes once")
        self.await_counts(ready=0, waiting=0, locked=0)

    def test_a_late_rule_and_a_restart(self):
        self.start("")
        brokers = self.nodes
        self.do("produce jobs", stdin="1\n2\n3\nold\n")
        self.expect(["1", "2", "3"])
        self.do("queue alter jobs --priorities")
        wanted = self.fill()
        wanted.insert(DEEP // 4, "old")
        self.await_counts(ready=DEEP + 1)
        for broker in brokers:
            broker.stop()
        self.launch(*brokers)
        self.expect(wanted)


if __name__ == "__main__":
    unittest.main()
