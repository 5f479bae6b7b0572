"""`queue job wait`, `queue work --result`, and the worker's end of a cancelled command, on three brokers."""
import unittest

from _cluster import HANG_SECONDS, UNREACHABLE, wait_until
from _commands import NOT_FOUND, REFUSED, USAGE
from _results import LARGEST, ResultTest
from _work import is_running

SCRIPT = f"""read job; case $job in
  large) head -c {4 * LARGEST} /dev/zero;;
  binary) printf '\\377';;
  quiet) exec 2>&-; head -c {LARGEST} /dev/zero;;
  bad) printf 'no mailbox' >&2; exit 65;;
  *) echo "$job é";;
esac"""


class ResultCommands(ResultTest):
    def test_wait_ends_at_every_outcome(self):
        self.start()
        self.add("good", "large", "binary", "quiet", "bad", "cancelled")
        waiting = self.spawn("queue job wait q good")
        self.fails("queue job wait q good --timeout 1s", UNREACHABLE, "--timeout 1s is over")
        self.fails("queue job wait q unknown", NOT_FOUND, "has no job")
        self.do("queue job cancel q cancelled")
        code, out, log = self.attempt("queue work q --result -e --exec", SCRIPT)
        self.assertEqual((code, out), (0, ""))
        self.assertIn("no mailbox\nkontiki: rejected offset 4 of partition 0 (job 'bad'):", log)
        self.assertIn("accepted offset 1 of partition 0 (job 'large'): the command's output has more", log)
        self.assertEqual((*waiting.communicate(timeout=HANG_SECONDS), waiting.returncode), ("good é\n", "", 0))
        self.assertEqual(self.do("queue job wait q quiet --timeout 1m"), "\0" * LARGEST)
        self.assertEqual(self.ask("queue job wait q --offset 0")["result"], "good é\n")
        for name, why in (("large", "more than 262144 bytes"), ("binary", "not UTF-8"), ("bad", "failed: no mailbox"),
                          ("cancelled", "was cancelled")):
            self.fails(f"queue job wait q {name}", REFUSED, why)
        self.assertEqual(self.job("large")["delivery_count"], 1)

        self.do("queue alter q --results 0")
        code, _, err = self.attempt("queue work q --result --exec cat -e")
        self.assertEqual(code, 0, err)
        self.assertIn("keeps no results, so only the parents of child jobs get the output", err)
        self.add("stays")
        self.fails("queue work q --exec no-such-program", USAGE, "gave back offset 6 of partition 0 (job 'stays')")

    def test_a_cancelled_command_gets_sigterm_and_then_sigkill_whatever_the_lock(self):
        self.start("--results 1h --lock 1h --concurrency 1")
        self.add("deaf", "next")
        self.spawn("queue work q --result --exec",
                   "grep next && exit; trap 'touch terminated' TERM; echo $$ >pid; while :; do sleep 0.2; done")
        pid = wait_until("the command runs", lambda: (self.home / "pid").exists() and (self.home / "pid").read_text())
        self.do("queue job cancel q deaf")
        wait_until("the command has got SIGTERM", (self.home / "terminated").exists, 10)
        self.assertEqual(self.do("queue job wait q next"), "next\n")
        self.assertFalse(is_running(int(pid)))
        self.assertEqual(self.stored(1), [("next", "next\n")])


if __name__ == "__main__":
    unittest.main()
