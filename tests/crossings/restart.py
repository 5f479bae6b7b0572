"""A restart loses no acknowledged message and repeats no finished one. Open readers go on, and receipts stay valid."""
import unittest

from _table import Column


class Restart(Column):
    def test_three_brokers_restart_one_after_the_other(self):
        def cell(way):
            way.create(partitions=3)
            way.pass_on("before")
            way.begin(way.records("during"))
            yield self.restart_nodes
            way.verify()
        self.start(3)
        self.cross(cell)

    def test_the_only_broker_is_killed(self):
        def kill():
            self.nodes[0].kill()
            self.start_nodes()

        def cell(way):
            way.create()
            way.pass_on("before")
            if way.lives_in_broker:
                way.stop()  # or its partitions would wait for the end of its session, 45 s
            way.begin(way.records("during"))
            yield kill
            way.verify()
        self.start()
        self.cross(cell)


if __name__ == "__main__":
    unittest.main()
