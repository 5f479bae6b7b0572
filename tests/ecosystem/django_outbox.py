"""A ledger of the outbox: each commit adds one job, and a rollback none. OUTAGE=600 sets the seconds of an outage."""
import json
import os
import random
import time
import unittest

from _frameworks import DjangoTest, until
from _http import Http
from _libraries.proxy import Proxy


class DjangoOutbox(DjangoTest):
    def setUp(self):
        super().setUp()
        self.queue = self.library.queue("default")
        self.configure(imports=["shop.work"])

    def relay(self):
        return self.manage("kontiki_worker", "--threads", "8", "--log-level", "WARNING")

    def sign_up(self, prefix, count):
        return self.shell(f"from shop.work import sign_up; sign_up({prefix!r}, {count})")

    def check_ledger(self, refused=0):
        until("all rows are relayed", lambda: len(self.sql("select id from kontiki_outbox")) == refused)
        with Http(self.broker).open("GET", "/topics/default/messages") as lines:
            jobs = [json.loads(json.loads(line)["value"])["data"]["args"][0] for line in lines]
        self.assertTrue(jobs)
        self.assertEqual(sorted(jobs), sorted(self.sql("select username from auth_user")))

    def test_a_relay_dies_at_each_step(self):
        proxy = self.enterContext(Proxy(self.broker))
        self.addCleanup(proxy.shutdown)
        self.configure(urls=[proxy.url], max_bytes=3_000_000)
        self.leave_rows("from shop.work import *; sign_up('a', 30)").ends()
        for route, fate, written in (("/add", 503, 0), ("/job?", 503, 0), ("/add", None, 20), ("/job?", None, 20)):
            proxy.fate = lambda path: (relay.kill() or fate) if route in path else None
            relay = self.relay()
            relay.ends(-9)
            until(f"the queue has {written} jobs", lambda: self.queue.describe()["written"] == written)
            # As after ten minutes: the claim has ended, and the broker does not know the token.
            self.sql("""update kontiki_outbox set claimed_until = 0, job = replace(job, '"token":"', '"token":"x')""")
        proxy.fate = lambda path: None
        self.leave_rows("from shop.work import *; echo.enqueue('x' * 2_000_000); sign_up('b', 30)").ends()
        self.relay().logs("1 job(s) for the queue 'default' stay in the outbox")
        self.check_ledger(refused=1)

    def test_a_task_is_cancelled_in_the_outbox_and_in_its_query(self):
        self.configure(tasks={"*": {"tries": 1}})
        self.leave_rows("from shop.cancelling import *; without_a_worker()").ends()
        self.assertEqual(self.sql("select id from kontiki_outbox"), [])
        self.manage("kontiki_worker", "--processes", "1")
        self.shell("from shop.cancelling import *; beside_a_worker()").ends()

    def test_the_rows_of_an_outbox_that_is_turned_off(self):
        self.leave_rows("from shop.work import *; sign_up('left', 3)").ends()
        self.configure(enqueue="on_commit")
        self.relay().logs("The outbox is off, but its table has")
        self.check_ledger()

    def test_two_relays_under_kills_and_outages(self):
        def passes(count):
            until(f"{count} jobs are added", lambda: self.queue.describe()["written"] >= count)

        self.queue.ensure()
        relays = [self.relay(), self.relay()]
        for turn in range(4):
            written, producer = self.queue.describe()["written"], self.sign_up(f"{turn}-", 600)
            passes(written + 1)
            time.sleep(random.random() / 5)
            for victim in (producer, relays.pop(0)):
                victim.kill()
            relays.append(self.relay())
        self.broker.kill()
        self.sign_up("outage", 90).ends()
        time.sleep(int(os.environ.get("OUTAGE", 0)))
        self.cut_connections()
        self.broker.start()
        self.broker.wait_ready()
        self.check_ledger()
        self.assertEqual([relay.poll() for relay in relays], [None, None])


if __name__ == "__main__":
    unittest.main()
