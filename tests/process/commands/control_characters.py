"""Neither a command nor the broker's log passes a control character of users' text to a terminal."""
import json
import os
import pty
import subprocess
import tty
import unittest
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import CommandTest
from _http import Http

# It has ESC, BEL, CR, DEL, and the control sequence introducer U+009B.
TEXT = "<\x1b[31m\x07\r\x7f\x9b2J>"
CONTROLS = r"[\x00-\x08\x0b-\x1f\x7f-\x9f]"
END = b"end of the output"


class ControlCharacters(CommandTest):
    def setUp(self):
        super().setUp()
        self.http = Http(*self.use(self.one_broker()))

    def on_terminal(self, line, *words):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        tty.setraw(theirs)

        def read():
            shown = b""
            while not shown.endswith(END):
                shown += os.read(ours, 4096)
            return shown.removesuffix(END).decode()
        with ThreadPoolExecutor(1) as pool:
            reading = pool.submit(read)
            try:
                subprocess.run([KONTIKI, *line.split(), *words, *self.at], stdin=subprocess.DEVNULL, stdout=theirs,
                               stderr=theirs, timeout=HANG_SECONDS, env={**os.environ, "NO_COLOR": "1"}, check=False)
            finally:
                os.write(theirs, END)
            return reading.result()

    def shows(self, line, *words):
        """The command quotes the text, without its control characters."""
        with self.subTest(line):
            shown = self.on_terminal(line, *words)
            self.assertIn("[31m", shown)
            self.assertNotRegex(shown, CONTROLS)

    def test_jobs_and_dead_letters(self):
        self.do("queue create q --batches --results 1h --keep 1h --lock 1h")
        job = {"value": json.dumps({"name": TEXT, "data": TEXT}, ensure_ascii=False), "key": TEXT, "batch": TEXT,
               "headers": {TEXT: TEXT}}
        self.http.post("/queues/q/add", {"jobs": [{**job, "id": f"{TEXT}{number}"} for number in range(3)]})
        done, dead, failed = (one["receipt"] for one in self.http.post("/queues/q/q/take?max=3&wait=20s")["messages"])
        self.http.post("/queues/q/q/accept", {"receipts": [{"receipt": done, "result": TEXT}]})
        for verdict, receipt in ("reject", dead), ("release?wait=1h", failed):
            self.http.post(f"/queues/q/q/{verdict}", {"receipts": [receipt], "reason": f"{TEXT}\n  at {TEXT}"})
        for state in "finished", "dead", "waiting":
            self.shows(f"queue job list q --state {state}")
        for number in range(3):
            self.shows("queue job show q", f"{TEXT}{number}")
        for number in range(2):
            self.shows("queue job wait q", f"{TEXT}{number}")
        for line in "queue job count q", "queue stats q", "queue batch q", "dlq list q", "dlq show q":
            self.shows(line)
        self.shows("queue batch q", TEXT)

    def test_a_letter_that_a_client_has_written(self):
        facts = {"topic": "t", "group": TEXT, "reason": TEXT, "output": TEXT}
        headers = [{"name": f"__dlq.errors.{name}", "value": value} for name, value in facts.items()]
        self.send("letters", {"value": "x", "headers": headers})
        for line in "dlq list letters", "dlq show letters":
            self.shows(line)

    def test_the_names_of_groups_and_clients(self):
        self.do("produce t", stdin="a\n")
        (self.home / "client.conf").write_text(f"client.id={TEXT.replace(chr(13), '')}\n")
        self.spawn("consume t --from beginning -g", TEXT, "-F", str(self.home / "client.conf"))
        wait_until("the member has joined", lambda: "1 member" in self.attempt("group describe", TEXT)[1])
        for line in "group list", "group list --names", "group lag", "client list":
            self.shows(line)
        for line in "group describe", "group delete":
            self.shows(line, TEXT)

    def test_errors_and_warnings(self):
        for line in "topic describe", "topic create", "queue describe", "queue", "user delete":
            self.shows(line, TEXT)
        self.do("produce t", stdin="a\n")
        self.shows("consume t -e --at-most-once --share", TEXT)

    def test_consume_is_exact_only_in_a_pipe_and_as_json(self):
        self.send("t", {"key": TEXT, "value": f"{TEXT}\n\té", "headers": [{"name": TEXT, "value": TEXT}]})
        plain = "<?[31m????2J>"
        self.assertEqual(self.on_terminal("consume t -e -f", r"\x1b[1m%k %h %s"),
                         f"\x1b[1m{plain} {plain}={plain} {plain}\n\té")
        piped = subprocess.check_output([KONTIKI, "consume", "t", "-e", *self.at], timeout=HANG_SECONDS)
        self.assertEqual(piped.decode(), f"{TEXT}\n\té\n")
        self.assertEqual(json.loads(self.on_terminal("consume t -e --json"))["key"], TEXT)
        copy = self.home / "copy"
        self.on_terminal("consume t -e --share g --exec", f"cat > {copy}")
        self.assertEqual(copy.read_bytes(), piped)

    def test_the_log_of_the_broker(self):
        self.do("produce t", stdin="a\n")
        self.http.ask("POST", f"/queues/t/{quote(TEXT, safe='')}/take")
        self.do("group delete", TEXT)
        self.http.ask("POST", f"/queues/t/{quote(TEXT, safe='')}/take")
        log = self.brokers[0].log_text()
        self.assertIn("[31m", log)
        self.assertNotRegex(log, CONTROLS)


if __name__ == "__main__":
    unittest.main()
