"""Flows, subscriptions, histories and tiered topics of released versions go on: see tests/released/write_flows.py."""
import json
import sys
import tarfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _cluster import HANG_SECONDS
from _libraries.remote import library
from _tiers import TIER, WITH_BUCKET, TierTest

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_flows import EVENTS, NOT_UPLOADED, QUEUES, UPLOADED  # noqa: E402  (its folder has to be known first)
from write_results import show  # noqa: E402


class ReleasedFlows(TierTest):
    release = "898ab7b0"

    def open(self, data):
        with tarfile.open(RELEASED / "flows" / f"{self.release}.tar.xz") as packed:
            packed.extractall(self.folder)
        objects = self.home / "bucket"
        self.bucket.objects = {str(one.relative_to(objects)): one.read_bytes()
                               for one in objects.rglob("*") if one.is_file()}
        self.nodes = list(self.use(*self.make_brokers(1, options=WITH_BUCKET)))
        self.nodes[0].data = self.home / data
        self.launch(*self.nodes)
        self.library = self.enterContext(library().Client(f"http://{self.nodes[0].http}", timeout=HANG_SECONDS))

    def work(self, source, count, is_over=lambda: True):
        """Runs so many jobs. Returns the data of each, with the results that it has got."""
        def handle(job):
            done.append((job.data, *(job.results().values() if job.after else ())))
            return job.data.lower()
        done = []
        worker = library().Worker(self.library, source, signals=False)
        worker.handle("step", handle)
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(worker.run)
            try:
                self.eventually("the jobs have run", lambda: len(done) >= count and is_over() or running.done())
            finally:
                worker.stop()
            running.result()
        return done

    def flows_go_on(self):
        for name in QUEUES:
            queue = self.library.queue(name)

            def is_over():
                return not any(queue.describe()[count] for count in ("ready", "locked", "waiting"))
            self.assertEqual(self.work(name, 2, is_over), [("B",), ("join", "a", "b", "c")])
            self.assertEqual(queue.redrive(), 2)
            self.assertEqual(self.work(name, 2, is_over), [("charge",), ("ship", "charge")])

    def subscriptions_go_on(self):
        billing, shipping = map(self.library.topic("orders").subscription, ("billing", "shipping"))
        self.assertEqual(billing.redrive(), 1)
        self.assertCountEqual(self.work(billing, 4), [(one,) for one in (EVENTS[0], *EVENTS[3:])])
        self.library.topic("orders").publish("step", "new", key="order-1")
        self.assertEqual(self.work(shipping, 7), [(one,) for one in (*EVENTS, "new")])

    def tiered_topic_goes_on(self, values):
        self.ledger = list(values)
        self.write(10)
        self.await_upload()
        self.assert_whole()

    def test_the_folder(self):
        self.open("data")
        for queue, histories in json.loads((self.home / "histories.json").read_text()).items():
            for name, history in histories.items():
                shown, = show(self.nodes[0], queue, name)["history"]
                self.assertEqual([{field: shown[field] for field in history[0]}], history)
        self.flows_go_on()
        self.subscriptions_go_on()
        self.assertGreater(self.local_start(), 0)
        self.tiered_topic_goes_on(UPLOADED + NOT_UPLOADED)
        self.assertLessEqual(self.findings().keys(), {"disk_low"})

    def test_the_backup(self):
        self.open("empty")
        self.do(f"restore {self.home}/backup")
        self.flows_go_on()
        self.subscriptions_go_on()
        self.tiered_topic_goes_on(UPLOADED + NOT_UPLOADED)

    def test_the_objects(self):
        self.open("empty")
        self.do(f"restore --bucket {TIER}")
        self.tiered_topic_goes_on(UPLOADED)


class ReleasedFlowsOfLevel12(ReleasedFlows):
    release = "44df9351"


if __name__ == "__main__":
    unittest.main()
