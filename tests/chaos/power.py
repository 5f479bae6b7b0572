"""Power cuts under load lose no message, verdict, committed offset or transaction that was confirmed.

All brokers share one disk, so they lose their power in the same instant, and no replica can refill another.
"""
import json
import unittest
from concurrent.futures import ThreadPoolExecutor

import _power
from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _ledgers import Messages, Offsets, Transactions, Verdicts

STEPS_BEFORE_A_CUT = 20
STEPS_MAX = 20_000


class PowerCuts(ProcessTest):
    def begin(self, count, flushes=True):
        self.disk = _power.Disk(self.folder, flushes)
        self.addCleanup(self.turn_off)
        self.all = self.make_brokers(*range(1, count + 1))
        for broker in self.all:
            broker.data = self.disk.root / broker.data.name
        self.start()
        self.ledgers = [kind(self, self.all) for kind in (Messages, Verdicts, Offsets, Transactions)]

    def start(self):
        for broker in self.all:
            broker.start()
        for broker in self.all:
            broker.wait_ready()
        self.kontiki("cluster", "health", "--wait", "-b", self.addresses(self.all))

    def turn_off(self):
        for broker in self.all:
            broker.kill()
        self.disk.turn_off()

    def read(self, topic):
        lines = self.kontiki("consume", topic, "-e", "--json", "-b", self.addresses(self.all)).splitlines()
        return [json.loads(line) for line in lines]

    def cut_under_load(self):
        """Returns the losses of each kind of client."""
        with ThreadPoolExecutor(len(self.ledgers)) as pool:
            for one in self.ledgers:
                one.steps, one.may_fail, one.is_cut = 0, False, False
            running = [pool.submit(one.work, STEPS_MAX) for one in self.ledgers]
            try:
                wait_until("each client has worked", lambda: any(one.done() for one in running) or all(
                    one.steps >= STEPS_BEFORE_A_CUT for one in self.ledgers), HANG_SECONDS)
            finally:
                self.cut()
        for one in running:
            one.result()
        return {type(one).__name__: one.losses() for one in self.ledgers}

    def cut(self):
        for one in self.ledgers:
            one.may_fail = True
        self.disk.cut_power()
        for one in self.ledgers:
            one.is_cut = True
        self.turn_off()
        self.disk.turn_on()
        self.start()

    def loses_nothing(self, brokers, cuts):
        self.begin(brokers)
        for _ in range(cuts):
            self.assertEqual(self.cut_under_load(), {"Messages": [], "Verdicts": [], "Offsets": [], "Transactions": []})

    def test_one_broker_loses_nothing(self):
        self.loses_nothing(brokers=1, cuts=2)

    def test_three_brokers_lose_nothing(self):
        self.loses_nothing(brokers=3, cuts=2)

    def test_the_control_without_flushes_loses_data_of_each_kind(self):
        self.begin(1, flushes=False)
        self.disk.flush()
        for kind, losses in self.cut_under_load().items():
            self.assertTrue(losses, f"{kind}: the power cut took nothing, so the other tests prove nothing")


if __name__ == "__main__":
    _power.enter()
    unittest.main()
