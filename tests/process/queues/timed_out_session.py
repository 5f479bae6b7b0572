"""A command that has timed out ends with all programs of its session, before its job comes again."""
import unittest

from _commands import CommandTest


class TimedOutSession(CommandTest):
    def test_a_program_with_its_own_process_group_does_not_run_beside_the_retry(self):
        self.use(*self.cluster(1))
        self.do("queue create q --tries 2 --backoff 0")
        self.do("produce q", stdin="export\n")
        script = "flock -n lock sh -c 'echo alone >>seen; sleep 40' || echo beside >>seen\n"
        (self.home / "export.sh").write_text(script)
        self.do("queue work q --job-timeout 3s --count 2 --exec", f"cd {self.home}; timeout 60 sh export.sh; true")
        self.assertEqual((self.home / "seen").read_text().split(), ["alone", "alone"])


if __name__ == "__main__":
    unittest.main()
