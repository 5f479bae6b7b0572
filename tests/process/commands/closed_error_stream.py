"""A command finishes its work when nobody reads its standard error."""
import os
import subprocess
import unittest

from _cluster import HANG_SECONDS, KONTIKI
from _commands import CommandTest


class ClosedErrorStream(CommandTest):
    def without_reader(self, line, *words, stdin=b""):
        reader, writer = os.pipe()
        os.close(reader)
        with open(writer, "wb") as errors:
            subprocess.run([KONTIKI, *line.split(), *words, *self.at], input=stdin, stderr=errors,
                           timeout=HANG_SECONDS, check=True)

    def test_a_warning_and_a_failed_job_end_no_command(self):
        self.use(self.one_broker())
        self.do("queue create mail --backoff 0")
        self.without_reader("produce mail --key-delimiter :", stdin=b"keyless\n")
        fails_once = f"mkdir {self.home}/tried 2>/dev/null && exit 1; cat >{self.home}/done"
        self.without_reader("queue work mail -e --exec", fails_once)
        self.assertEqual((self.home / "done").read_text().strip(), "keyless")


if __name__ == "__main__":
    unittest.main()
