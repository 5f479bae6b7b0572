"""A plain share group lists its HTTP workers, and cannot be deleted while they take."""
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, CommandTest
from _http import Http


class PlainGroups(CommandTest):
    def start(self):
        self.http = Http(self.use(self.one_broker())[0])
        self.do("produce orders", stdin="a\n")

    def take(self, group, query=""):
        """Returns the first answer that has a message."""
        def ask():
            answer = self.http.post(f"/queues/orders/{group}/take?wait=20s{query}")
            return answer if answer["messages"] else None
        return wait_until("a message is taken", ask, HANG_SECONDS)

    def accept(self, group, answer):
        self.http.post(f"/queues/orders/{group}/accept", {"receipts": [one["receipt"] for one in answer["messages"]]})
        return [one["value"] for one in answer["messages"]]

    def test_a_waiting_take_keeps_its_group(self):
        self.start()
        groups = ("packers", "orders")
        for group in groups:
            self.accept(group, self.take(group))
        with ThreadPoolExecutor(2) as pool:
            waiting = [pool.submit(self.take, group, "&worker=web-1") for group in groups]
            try:
                for group in groups:
                    wait_until("only the waiting worker is listed", lambda group=group: self.http.get(
                        f"/api/group?name={group}").get("workers") == [{"id": "web-1", "locked": 0}], every=0.2)
                    self.fails(f"group delete {group}", REFUSED, "workers")
                self.assertRegex(self.do("group list"), r"packers +Working +share +1 worker")
                self.assertRegex(self.do("group describe packers"), r"web-1 +0")
            finally:
                self.do("produce orders", stdin="b\n")
        for group, taking in zip(groups, waiting):
            self.assertEqual(self.accept(group, taking.result()), ["b"])
        self.assertEqual(self.attempt("group delete packers orders")[::2], (0, ""))

    def test_a_worker_that_may_have_ended_gets_two_warnings(self):
        self.start()
        self.assertNotIn("warning", self.take("packers", "&lock=1h"))
        self.fails("group delete packers", 0, "hold messages (1)")
        self.assertIn("was deleted", self.http.post("/queues/orders/packers/take?wait=5s")["warning"])

    def test_a_queue_goes_with_its_group_right_after_a_take(self):
        self.start()
        self.do("queue create mail")
        self.do("produce mail", stdin="a\n")
        wait_until("the job is taken", lambda: self.http.post("/queues/mail/mail/take?wait=5s&lock=1h")["messages"])
        self.do("queue delete mail --force")
        self.assertEqual(self.ask("group list"), [])


if __name__ == "__main__":
    unittest.main()
