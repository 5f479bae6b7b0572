"""A second restore of one backup reuses no schema id, and repeats no message of a killed restore."""
import time
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _schemas import Registry, record, versions


class RestoreAgain(CommandTest):
    def new_cluster(self):
        broker, = self.use(*self.cluster(len(self.brokers) + 1))
        self.do("cluster health --wait")
        return Registry(broker)

    def test_each_restore_has_its_own_schema_ids_and_versions(self):
        self.new_cluster().add("s", record(a="int"))
        self.do(f"backup {self.home}/saved")
        numbers = []
        for field in "euros", "cents":
            api = self.new_cluster()
            self.do(f"restore {self.home}/saved")
            numbers += [("id", api.add("s", record(a="int", **{field: ("int", 0)}))),
                        ("version", api.get(versions("s"))[-1])]
            second = int(time.time())
            wait_until("the next second begins", lambda: int(time.time()) > second)
        self.assertEqual(len(set(numbers)), 4, numbers)

    def test_a_batch_that_a_quota_holds_up_is_not_repeated(self):
        self.new_cluster()
        lines = [f"{number}-{number ** 40}" for number in range(150)]
        for topic in "abc":
            self.do(f"produce {topic}", stdin="\n".join(lines))
        self.do(f"backup {self.home}/saved --records")
        self.new_cluster()
        self.do("quota set --client-id kontiki --produce 2KB")
        killed = self.spawn(f"restore {self.home}/saved")
        wait_until("a batch waits", lambda: any(one["is_throttled"] for one in self.ask("client list")), HANG_SECONDS)
        killed.kill()
        killed.wait()
        self.do(f"restore {self.home}/saved")
        for topic in "abc":
            self.assertEqual(self.values(topic), lines)


if __name__ == "__main__":
    unittest.main()
