"""Explanations are shortened between characters, other texts are refused by name, and no error shows a password."""
import json
import subprocess
import unittest
from urllib.parse import quote

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import USAGE, CommandTest
from _http import Http
from _jobs import JobCalls

# The first four put each byte of a character at each of the limits.
REASONS = [*("x" * shift + "🚣" * 1100 for shift in range(4)), "找不到客户" * 8000]
PASSWORD = "c2FtcGxlIHBhc3N3b3JkIQ"


def without_middle(reason):
    return (reason.encode()[:115] + b" [...] " + reason.encode()[-78:]).decode(errors="ignore")


class LongTexts(JobCalls, CommandTest):
    def start(self):
        self.http = Http(*self.use(self.one_broker()))
        self.do("queue create jobs --tries 2 --backoff 0")

    def letters(self, count):
        """The reason and the output of each dead letter, in the order of the jobs."""
        wait_until(f"{count} letters are written", lambda: len(self.values("dlq.jobs")) == count, HANG_SECONDS)
        records = map(json.loads, self.do("consume dlq.jobs -e --json").splitlines())
        found = [{header["name"]: header.get("value") for header in record["headers"]}
                 for record in sorted(records, key=lambda record: int(record["value"]))]
        return [(one["__dlq.errors.reason"], one.get("__dlq.errors.output", "")) for one in found]

    def add_jobs(self, count):
        self.do("produce jobs", stdin="".join(f"{number}\n" for number in range(count)))

    def test_each_route_shortens_each_reason(self):
        self.start()
        self.do("queue alter jobs --tries 1")
        ways = [lambda verb, receipt, reason: (verb, {"receipts": [receipt], "reason": reason}),
                lambda verb, receipt, reason: ("next?wait=0", {verb: [{"receipt": receipt, "reason": reason}]}),
                lambda verb, receipt, reason: (f"{verb}?receipt={receipt}&reason={quote(reason[:400])}", None),
                lambda verb, receipt, reason: (f"next?wait=0&{verb}={receipt}&reason={quote(reason[:400])}", None)]
        rows = [(way, verb, reason) for way in ways for verb in ("reject", "release") for reason in REASONS]
        self.add_jobs(len(rows))
        for (way, verb, reason), receipt in zip(rows, (job["receipt"] for job in self.take(len(rows)))):
            path, body = way(verb, receipt, reason)
            self.assertEqual(self.http.post(f"/queues/jobs/jobs/{path}", body)["done"], 1)
        for (way, _, reason), (short, output) in zip(rows, self.letters(len(rows))):
            self.assertEqual(short, without_middle(reason if way in ways[:2] else reason[:400]))
            self.assertTrue(reason.startswith(output) and len(output) >= 400, output)

    def test_traces_and_broken_texts_cost_no_verdict(self):
        self.start()
        reasons = ["\tat shop.Order.total(Order.java:120)\n" * 1024] * 40 + ["a\0b", "half \ud83d", "RAW"]
        self.add_jobs(len(reasons) + 1)
        first, *others = (job["receipt"] for job in self.take(len(reasons) + 1))
        body = {"accept": [first], "reject": [{"receipt": one, "reason": why} for one, why in zip(others, reasons)]}
        answer = self.http.post("/queues/jobs/jobs/next?wait=0", json.dumps(body).encode().replace(b"RAW", b"caf\xe9"))
        self.assertEqual(answer["done"], len(reasons) + 1)
        self.assertEqual(self.letters(len(reasons))[-1][0], "caf\ufffd")

    def test_the_worker_shortens_each_error(self):
        self.start()
        errors = [*(reason.encode() for reason in REASONS), b"caf\xe9"]
        for number, error in enumerate(errors):
            (self.home / str(number)).write_bytes(error)
        self.add_jobs(len(errors))
        self.run_worker(f"cat {self.home}/$(cat) >&2; exit 1")
        self.assertEqual([short for short, _ in self.letters(len(errors))],
                         [*map(without_middle, REASONS), "caf\ufffd"])

    def run_worker(self, command):
        subprocess.run([KONTIKI, "queue", "work", "jobs", "-e", "--exec", command, *self.at],
                       capture_output=True, timeout=HANG_SECONDS, check=False)

    def test_other_texts_are_refused_by_name(self):
        self.start()
        long = "x" * 40_000
        for line, name in ((f"group describe {long}", "key"),
                           (f"topic alter jobs --set cleanup.policy={long}", "value"),
                           (f"acl allow {long} read --topic jobs", "principal")):
            code, _, error = self.attempt(line)
            self.assertNotEqual(code, 0)
            self.assertIn(f'{name}" has more than 32767 bytes', error.replace(long, ""))
        bundles = {"security.protocol": "SSL", "ssl.ca.pem": "x" * 300_000, "ssl.crl.pem": "x" * 250_000}
        for path, body, words in (
                ("topics", {"name": "t", "settings": {"cleanup.policy": long}}, '"cleanup.policy" has more than'),
                ("topics", b'{"name": "t", "settings": {"cleanup.policy": "caf\xe9"}}', '"value" is not UTF-8'),
                ("mirrors", {"name": "m", "from": self.at[1], "config": bundles}, "ssl.ca.pem has 300000 bytes")):
            status, answer = self.http.ask("POST", f"/api/{path}", body)
            self.assertEqual(status, 400, answer)
            self.assertIn(words, answer["message"])

    def test_no_error_shows_a_password(self):
        self.start()
        address, file = self.at[1], self.home / "client.conf"
        url = f"amqp://user:{PASSWORD}@{address}"
        for line in (f"sasl.password {PASSWORD}==", f"sasl.pasword: {PASSWORD}==", f"sasl.password=\n{PASSWORD}==",
                     *(f"{key}=PLAIN sasl.password={PASSWORD}"
                       for key in ("sasl.mechanism", "security.protocol", "compression.codec")),
                     f'sasl.jaas.config=Unknown required password="{PASSWORD}";',
                     f"sasl.oauthbearer.token.endpoint.url=https://user:{PASSWORD}/@{address}"):
            file.write_text(line + "\n")
            for command in ("topic list -F", "produce jobs -F", "profile add p -F",
                            f"mirror create m --from {address} --from-config"):
                self.assert_hidden(*self.attempt(command, str(file)))
        for command in ("topic list -b", "produce jobs -b", "consume jobs -b", f"mirror create m -b {address} --from",
                        f"server --data {self.home}/unused --seeds"):
            self.assert_hidden(*self.try_kontiki(*command.split(), url))
        file.write_text(f"security.protocol: PLAINTEXT\nsasl.password: {PASSWORD}==\nacks=all\n")
        self.assertIn("jobs", self.do(f"topic list -F {file}"))

    def assert_hidden(self, code, out, error):
        self.assertEqual(code, USAGE, error)
        self.assertNotIn(PASSWORD.lower(), (out + error).lower())


if __name__ == "__main__":
    unittest.main()
