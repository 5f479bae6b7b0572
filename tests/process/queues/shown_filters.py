"""A key or an error that Kontiki shows works as a filter, and chooses no other jobs."""
import unittest

from _commands import REFUSED, USAGE, CommandTest
from _http import Http

QUEUE = "/api/queues/q"


class ShownFilters(CommandTest):
    def start(self):
        broker, = self.use(self.one_broker())
        self.http = Http(broker)
        self.do("queue create q --backoff 1h --ordered")

    def test_keys(self):
        self.start()
        binary = {"key_base64": "+/8A"}
        texts = "0xfbff00", "客" * 341 + "a", "客" * 341 + "b", "長" * 400
        self.send("q", *({**key, "value": "v"} for key in [binary, binary] + [{"key": text} for text in texts]))
        self.assertEqual(self.ask("queue job count q --key-hex 0xfbff00")["count"], 2)
        self.assertEqual(self.http.get(f"{QUEUE}/jobs/count?key_base64=%2B/8A")["count"], 2)
        self.assertIn("長...", self.do("queue stats q"))
        self.assertEqual(self.http.get(QUEUE)["name"], "q")
        self.fails("queue job cancel-all q --key-hex 0xf", USAGE, "two hexadecimal digits")
        for where in {"state": "unfinished", "key_base64": "!"}, {"key": "a", **binary}:
            self.assertEqual(self.http.ask("POST", f"{QUEUE}/jobs/cancel-all", {"where": where})[0], 400)
        for shown in self.http.get(f"{QUEUE}/keys")["keys"][:4]:
            field = "key_base64" if "key_base64" in shown else "key"
            answer = self.http.post(f"{QUEUE}/jobs/cancel-all", {"where": {field: shown[field]}})
            self.assertEqual(answer["count"], shown["jobs"])
        self.assertEqual(self.http.get(f"{QUEUE}/keys")["keys"], [{"key": "長" * 85, "jobs": 1, "is_cut": True}])

    def test_errors(self):
        self.start()
        self.do("produce q", stdin="v\n" * 4)
        for reason in "\x1b[31mошибка\x1b[0m", "Error: \n  at f", "a\tb", "a\ab":
            job, = self.http.post("/queues/q/q/take?wait=30s")["messages"]
            self.http.post("/queues/q/q/release", {"receipts": [job["receipt"]], "reason": reason})
        _, out, err = self.attempt("queue job cancel-all q --error Err")
        self.assertEqual(out, "cancelled 0 jobs\n")
        self.assertIn("--error takes a whole error, such as: Error:\n", err)
        self.fails("queue job cancel-all q --error a?b", USAGE, "several errors")
        self.assertEqual(len(self.ask("queue job list q --error Error:")["jobs"]), 1)
        for row in self.do("queue job count q").splitlines()[2:4]:
            self.assertEqual(self.do("queue job run-all q --error", row.split(maxsplit=1)[1]), "made 1 job due now\n")

    def test_slips_get_advice(self):
        self.start()
        self.fails("queue job run-all q --why key", USAGE, "a delay, a back-off, a batch, a sleep")
        create = "schedule create s --queue q --value v"
        self.assertIn("L alone, not 'l-1'", self.attempt(f"{create} --cron", "0 9 L-1 * *")[2])
        self.do(f"{create} --every 1h")
        self.fails(f"{create} --every 2h", REFUSED, "--replace")


if __name__ == "__main__":
    unittest.main()
