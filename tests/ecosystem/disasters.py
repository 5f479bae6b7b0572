"""Each row of the table in docs/run/disaster-recovery.md, on MinIO, with a tiered topic and a flow."""
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tests/process", "tools")]

from _bucket import PLACE  # noqa: E402
from _flow_site import RULES, FlowTest, flow  # noqa: E402
from _s3_servers import minio  # noqa: E402
from _tiers import TIER, WITH_BUCKET, TierTest  # noqa: E402

BACKUPS = ("--backup-to", PLACE)
CANARY = "a-canary-for-the-damage"


class Disasters(TierTest, FlowTest):
    def setUp(self):
        super().setUp()
        os.environ["AWS_ENDPOINT_URL"] = self.enterContext(minio(self.home)).url

    def prepare(self, count=1):
        """Only MinIO has the oldest messages of t. Of the flow in q, `a` is accepted and the rest is unfinished."""
        self.new_site(count, (*WITH_BUCKET, *BACKUPS))
        self.create(f"-r {count}")
        self.write()
        self.offload()
        self.do(f"queue create q {RULES}")
        self.add(flow())
        jobs = self.take("a", "b", "c")
        self.accept(jobs, "a")
        self.settle("release", [jobs[one]["receipt"] for one in "bc"])
        self.await_finished(unfinished=5)
        self.do("cluster health --wait")

    def back_up(self, flags=""):
        return self.ask(f"backup {PLACE} --records {flags}")["backup"]

    def finish_flow(self):
        self.await_counts("1", unfinished=2, accepted=1)
        self.assert_waiting("join", "last", "undo")
        self.work("b c", "join", "last")
        self.assertEqual(self.results("1"), ["a", "b", "c"])
        self.await_outcome("undo", "cancelled")

    def assert_recovered(self):
        """The old messages are there, new ones are uploaded, and the flow runs to its end."""
        self.assert_whole()
        self.write(10)
        self.await_upload()
        self.assert_whole()
        self.finish_flow()
        self.do("cluster health --wait")

    def stop_all(self):
        for broker in self.nodes:
            self.assertEqual(broker.stop(), 0)

    def recover(self, brokers, *flags):
        return self.kontiki("recover", *(f"--data={one.data}" for one in brokers), *flags, "--yes")

    def damage(self, broker, text):
        paths = [path for path in broker.files() if text in path.read_bytes()]
        self.assertTrue(paths, text)
        for path in paths:
            with path.open("r+b") as file:
                changed = file.read().replace(text, b"=" + text[1:])
                file.seek(0)
                file.write(changed)

    def replace_disks(self, *brokers):
        for broker in brokers:
            shutil.rmtree(broker.data)
            broker.joins = True
        self.launch(*brokers)

    def test_one_broker_has_lost_its_disk(self):
        self.prepare(3)
        lost = self.leader_of(self.nodes, "t")
        lost.kill()
        self.replace_disks(lost)
        self.do("cluster health --wait")
        self.assert_recovered()

    def test_a_queue_was_purged(self):
        self.prepare()
        saved = self.back_up()
        self.do("queue purge q --yes")
        self.await_finished(unfinished=0)
        self.assertEqual(self.ask(f"restore {saved} --topic q --merge --without-letters")["jobs"], 5)
        self.assert_recovered()

    def test_a_topic_and_a_queue_were_deleted(self):
        self.prepare()
        saved = self.back_up()
        self.do("topic delete t --yes")
        self.do("queue delete q --force")
        for name in "t", "q":
            self.do(f"restore {saved} --topic {name}")
        self.assert_recovered()

    def test_old_messages_come_back_beside_the_new(self):
        self.prepare()
        saved, had = self.back_up(), self.read()
        self.assert_recovered()
        for name in "t", "q":
            self.do(f"restore {saved} --topic {name} --as old-{name}")
        self.assert_same(self.read(topic="old-t"), had)
        self.assert_whole()
        self.queue = "old-q"
        self.finish_flow()

    def test_a_single_broker_is_damaged(self):
        self.prepare()
        self.do("produce other", stdin=CANARY)
        self.do("produce other", stdin="later")
        self.stop_all()
        self.damage(self.nodes[0], CANARY.encode())
        self.assertIn("topic other: 1 message", self.recover(self.nodes))
        self.launch(*self.nodes)
        self.assertEqual(self.values("other"), ["later"])
        self.assert_recovered()

    def test_most_brokers_are_damaged(self):
        self.prepare(3)
        marks = [f"{CANARY}-{broker.node_id}" for broker in self.nodes]
        for mark in *marks, "later":
            self.do("produce t", stdin=mark)
            self.ledger.append(mark)
        self.do("cluster health --wait")
        self.stop_all()
        for broker, mark in zip(self.nodes, marks):
            self.damage(broker, mark.encode())
        self.recover(self.nodes)
        self.launch(*self.nodes)
        self.assert_recovered()

    def test_most_brokers_are_lost(self):
        self.prepare(3)
        self.stop_all()
        survivor, *lost = self.nodes
        self.recover([survivor], "--abandon")
        self.launch(survivor)
        self.replace_disks(*lost)
        self.do("cluster health --wait")
        self.assert_recovered()

    def test_all_disks_are_lost(self):
        self.prepare()
        whole, small = self.back_up(), self.back_up("--backup-tiered false")
        had = list(self.ledger)
        for number, line in enumerate((f"restore {whole}", f"restore {small} --bucket {TIER}")):
            self.lose_cluster()
            self.new_site(1, ("--bucket", f"{TIER}-{number}", *WITH_BUCKET[2:], *BACKUPS))
            self.do(line)
            self.ledger = list(had)
            self.assert_recovered()

    def test_only_copies_of_the_disks_are_left(self):
        self.prepare(3)
        self.stop_all()
        for broker in self.nodes:
            subprocess.run(["cp", "-a", broker.data, f"{broker.data}-copy"], check=True)
        self.launch(*self.nodes)
        self.finish_flow()
        self.lose_cluster()
        for broker in self.nodes:
            shutil.rmtree(broker.data)
            shutil.move(f"{broker.data}-copy", broker.data)
            broker.options += ["--accept-old-copy", "true"]
        self.launch(*self.nodes)
        self.assert_whole()
        for broker in self.nodes:
            self.assertEqual(broker.stop(), 0)
            del broker.options[-2:]
            self.launch(broker)
        self.assert_recovered()

    def test_a_site_is_lost_and_comes_back(self):
        self.prepare()
        main = self.nodes
        spare = self.new_site(1, ("--bucket", f"{TIER}-spare", *WITH_BUCKET[2:]))
        self.do(f"mirror create main --from {main[0].kafka}")
        self.eventually("t is copied", lambda: self.ranges("t") == [(0, len(self.ledger))])
        self.await_counts("1", unfinished=2, accepted=1)
        self.eventually("the result is copied", lambda: "A" in self.values("results.q"))

        # These are in the mirror's lag.
        self.assertEqual(spare[0].stop(), 0)
        self.go_to(main)
        self.add(flow("late-"))
        self.do("produce t", stdin="late")
        self.lose_cluster()
        self.launch(*self.go_to(spare))
        self.do("mirror promote main --force --yes")
        self.assert_recovered()

        self.launch(*self.go_to(main))
        self.do(f"mirror create spare --from {spare[0].kafka} --replace --yes --save-to {self.home}/replaced")
        self.go_to(spare)
        for file in self.home.glob("replaced/*/clients-*.jsonl"):
            self.do(f"produce {file.parent.name} --input json -f {file}")
        self.ledger.append("late")
        self.go_to(main)
        self.do("mirror promote spare")
        self.assert_whole()
        self.work("late-a late-b late-c", "late-join", "late-last")
        self.assertEqual(self.results("late-1"), ["late-a", "late-b", "late-c"])
        self.go_to(spare)
        self.do(f"mirror create main --from {main[0].kafka} --replace --yes --save-to {self.home}/replaced-again")
        self.await_counts("late-1", accepted=3)
        self.eventually("t is copied again", lambda: len(self.read()) == len(self.ledger))


if __name__ == "__main__":
    unittest.main()
