"""Each way serves committed messages once, aborted ones never, and those of an open transaction after its commit.
Markers and aborted messages at the end of a partition leave no lag."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _cluster import HANG_SECONDS
from _way import values_of


class Transactions(Column):
    cannot_occur = dict.fromkeys(("batch-queue", "flow"), "a queue refuses members and followers in a transaction")

    def cell(self, way):
        way.create()
        if way.is_queue:
            way.set_group("share.isolation.level=read_committed")
        producer = self.admin.producer(transactional_id=way.name, transaction_timeout_ms=600_000)
        producer.list_topics(way.inlet, HANG_SECONDS)
        producer.init_transactions(HANG_SECONDS)

        def records(label, **fields):
            return [{**one, **fields} for one in way.records(label)]

        def begin(label, **fields):
            producer.begin_transaction()
            way.feed(producer, records(label, **fields), is_due=False)

        def commit(label):
            way.due.update(values_of(records(label)))
            producer.commit_transaction(HANG_SECONDS)

        begin("aborted-first")
        producer.abort_transaction(HANG_SECONDS)
        begin("committed")
        commit("committed")
        way.finish()
        begin("open", partition=0)
        if way.partitions > 1:
            way.write(records("beside", partition=1))
        way.finish(settles=False)
        way.write(records("behind", partition=0))
        commit("open")
        begin("aborted-last")
        producer.abort_transaction(HANG_SECONDS)
        way.finish()
        way.verify()

    def test_committed_aborted_and_open(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
