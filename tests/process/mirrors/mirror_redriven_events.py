"""A mirror keeps a redriven event for its own subscription, also if a restore has written it."""
import unittest

from _http import Http
from _mirrors import MirrorTest


class RedrivenEvents(MirrorTest):
    def settle_all(self, http, name, verdict):
        path, values = f"/queues/orders/orders.{name}", []
        while events := http.post(f"{path}/take?max=100&wait=2s")["messages"]:
            values += [one["value"] for one in events]
            http.post(f"{path}/{verdict}", {"receipts": [one["receipt"] for one in events]})
        return values

    def redrive(self, http, value):
        self.do("produce orders", stdin=f"{value}\n")
        self.eventually("the event is rejected", lambda: value in self.settle_all(http, "billing", "reject"))
        self.do("dlq redrive dlq.orders.billing")
        self.eventually("it has come back", lambda: value in self.settle_all(http, "billing", "accept"))

    def test_a_new_subscription_of_the_copy_gets_each_event_once(self):
        (source,), (target,) = self.start_source(), self.start_target()
        theirs, ours = Http(source), Http(target)
        with self.source():
            self.do("topic create orders -p 1")
            theirs.must("PUT", "/api/topics/orders/subscriptions/billing", {})
            self.redrive(theirs, "restored")
            self.do(f"backup {self.home}/saved --records --topic orders")
            self.do("topic delete orders dlq.orders.billing")
            self.do("group delete orders.billing kontiki-dlq.dlq.orders.billing")
            self.do(f"restore {self.home}/saved --topic orders")
            self.redrive(theirs, "moved")
            self.do("produce orders", stdin="last\n")
        self.create_mirror()
        self.await_copy("orders")
        self.do("mirror promote old")
        self.assertEqual(self.values("orders"), ["restored", "restored", "moved", "moved", "last"])
        for name, is_ordered in ("shipping", False), ("packing", True):
            ours.must("PUT", f"/api/topics/orders/subscriptions/{name}", {"ordered": is_ordered})
            got = []
            self.eventually("the last event has come", lambda name=name, got=got: got.extend(
                self.settle_all(ours, name, "accept")) or "last" in got)
            self.assertEqual(got, ["restored", "moved", "last"])


if __name__ == "__main__":
    unittest.main()
