"""Jobs and dead letters are grouped by the pattern of their error, and chosen by name or by a part of the error."""
import json
import unittest
from urllib.parse import urlencode

from _commands import USAGE, CommandTest
from _http import Http

JOBS = "/api/queues/q/jobs"
LETTERS = "/api/topics/dlq.q/dead-letters"
PATTERN = "Zahlung für * scheitert: status 503"


class ErrorFilters(CommandTest):
    def start(self, rules=""):
        self.http = Http(*self.use(self.one_broker()))
        self.do(f"queue create q --backoff 1h --lock 1h --keep 1h {rules}")

    def take(self):
        jobs = self.http.post("/queues/q/q/take?wait=30s&max=500")["messages"]
        self.assertTrue(jobs)
        return jobs

    def play(self, verb):
        """20 jobs `pay` get status 503, and 10 jobs `größe` get 404. Some have their name behind long data."""
        self.start("--partitions 2")
        for n in range(30):
            value = json.dumps({"name": "pay" if n % 3 else "größe", "data": [n, "x" * 2000]}, sort_keys=n % 5 == 0)
            self.http.post("/api/topics/q/messages", {"partition": n % 2, "key": str(n), "value": value})
        self.check_pages(state="ready", name="pay")
        left = 30
        while left:
            for job in self.take():
                reason = PATTERN.replace("503", "503" if int(job["key"]) % 3 else "404").replace("*", job["key"])
                more = {} if verb == "accept" else {"reason": reason}
                self.http.post(f"/queues/q/q/{verb}", {"receipts": [job["receipt"]], **more})
                left -= 1

    def check_pages(self, **query):
        keys, cursor = [], ""
        while cursor is not None:
            page = self.http.get(f"{JOBS}?{urlencode({'limit': 3, 'cursor': cursor, **query})}")
            self.assertLessEqual(len(page["jobs"]), 3)
            keys += [int(job["key"]) for job in page["jobs"]]
            cursor = page["cursor"]
        self.assertEqual(sorted(keys), [n for n in range(30) if n % 3], query)

    def test_retries(self):
        self.play("release")
        self.assertEqual(self.ask("queue describe q")["failed"], 30)
        self.do("cluster health")
        tally = self.ask("queue job count q")
        self.assertEqual((len(tally["errors"]), [one["jobs"] for one in tally["groups"]]), (30, [20, 10]))
        self.assertIn(PATTERN, self.do("queue job count q --name pay"))
        self.check_pages(error_like=PATTERN)
        self.check_pages(error_contains="503", sort="due")
        self.assertIn("--error-like", self.attempt("queue job cancel-all q --error", PATTERN)[2])
        first = self.http.post(f"{JOBS}/run-all", {"where": {"name": "pay"}, "limit": 7})
        self.assertEqual(first["count"], 7)
        _, out, err = self.attempt("queue job run-all q --error-like", tally["groups"][0]["example"])
        self.assertEqual(out, "made 13 jobs due now\n")
        self.assertIn("left 7 jobs", err)
        self.assertEqual(self.ask("queue job cancel-all q --name größe --error-contains 503")["count"], 0)
        self.assertEqual(self.ask("queue job cancel-all q --error-contains 503")["count"], 20)

    def test_finished_jobs(self):
        self.play("accept")
        self.check_pages(state="finished", name="pay")

    def test_dead_letters(self):
        self.play("reject")
        self.assertEqual(len(self.ask("dlq list dlq.q")), 30)
        self.assertEqual(self.ask("dlq list dlq.q --grouped")[0], {"messages": 20, "topic": "q", "reason": PATTERN})
        group, = self.http.get(f"{LETTERS}?grouped=true&name=pay")["reasons"]
        self.assertEqual((group["reason"], group["count"], len(group["examples"])), (PATTERN, 20, 3))
        self.check_pages(state="dead", error_contains="503")
        for field in "name", "error_contains", "error_like":
            self.assertEqual(self.attempt(f"dlq drop dlq.q --{field.replace('_', '-')}", "")[0], USAGE)
            self.assertEqual(self.http.ask("GET", f"{JOBS}?state=dead&{field}=")[0], 400)
            for text in "", None, 5:
                self.assertEqual(self.http.ask("POST", f"{LETTERS}/drop", {field: text})[0], 400)
                self.assertEqual(self.http.ask("POST", f"{JOBS}/cancel-all", {"where": {field: text}})[0], 400)
        self.assertEqual(self.http.post(f"{LETTERS}/drop", {"reason": PATTERN})["count"], 0)
        self.assertEqual(self.ask("dlq drop dlq.q --name größe")["messages"], 10)
        self.assertEqual(self.http.post(f"{LETTERS}/redrive", {"error_like": PATTERN})["count"], 20)

    def play_similar_reasons(self, verb):
        """Each reason has another number of jobs. The result has those numbers."""
        counts = {"card declined": 1, "ValueError: card declined": 2, "ValueError: card declined | try later": 4}
        self.start()
        reasons = [reason for reason, count in counts.items() for _ in range(count)]
        self.do("produce q", stdin="v\n" * len(reasons))
        while reasons:
            for job in self.take():
                self.http.post(f"/queues/q/q/{verb}", {"receipts": [job["receipt"]], "reason": reasons.pop()})
        return counts

    def test_the_drop_of_a_reason_takes_only_its_letters(self):
        counts = self.play_similar_reasons("reject")
        for field, reason in zip(("error_like", "reason", "error_like"), list(counts)):
            rows = self.http.get(f"{LETTERS}?grouped=true")["reasons"]
            self.assertEqual({row["pattern"]: row["count"] for row in rows}, counts)
            self.assertEqual(self.http.post(f"{LETTERS}/drop", {field: reason})["count"], counts.pop(reason))

    def test_the_command_takes_only_the_reasons_that_its_list_shows(self):
        """Each letter also has the cause "delivery limit reached", which the list does not show."""
        reasons = ["rate limit exceeded", "disk full", "no order 4711", "no order 4712", "ERROR\tmain.go:12",
                   "\x1b[31mred\x1b[0m", "cannot use <...> here", "cannot use that here"]
        self.start("--tries 1")
        self.do("produce q", stdin="v\n" * len(reasons))
        while reasons:
            for job in self.take():
                self.http.post("/queues/q/q/release", {"receipts": [job["receipt"]], "reason": reasons.pop()})
        rows = [line.split(maxsplit=2) for line in self.do("dlq list q").splitlines()[1:]]
        self.assertEqual(sorted(int(count) for count, *_ in rows), [1, 1, 1, 1, 1, 1, 2])
        choices = [(flag, reason, int(count)) for count, _, reason in rows for flag in ("--reason", "--error-like")]
        for flag, reason, count in [*choices, ("--reason", "limit", 1)]:
            dropped = json.loads(self.do("dlq drop q --dry-run --json", flag, reason))
            self.assertEqual(dropped["messages"], count, f"{flag} {reason}")

    def test_the_cancellation_of_an_error_takes_only_its_jobs(self):
        counts = self.play_similar_reasons("release")
        for field, reason in zip(("error", "error_like", "error"), counts):
            self.assertEqual(self.http.post(f"{JOBS}/cancel-all", {"where": {field: reason}})["count"], counts[reason])

    def test_a_count_says_why_retrying_jobs_have_no_error(self):
        self.start()
        self.do("produce q", stdin='{"name": "welcom", "data": 1}\n')
        self.assertEqual(self.attempt("queue job count q")[2], "")
        self.http.post("/queues/q/q/give-back?wait=1h", {"receipts": [self.take()[0]["receipt"]]})
        self.assertIn("no handler for its name", self.attempt("queue job count q --state retrying")[2])
        self.assertIn("welcom", self.do("queue job list q --state retrying"))

    def test_an_action_tells_of_forgotten_errors(self):
        self.start()
        left = 9000
        self.do("produce q", stdin="v\n" * left)
        while left:
            receipts = [job["receipt"] for job in self.take()]
            self.http.post("/queues/q/q/release", {"receipts": receipts, "reason": "refused"})
            left -= len(receipts)
        for line in "count q --error refused", "run-all q --error refused", "cancel-all q --error-contains fuse":
            answer = self.ask(f"queue job {line}")
            self.assertEqual((answer["count"], answer["without_error"]), (8192, 808), line)


if __name__ == "__main__":
    unittest.main()
