"""The house rule about standard error."""
import unittest

import tidy


class Notices(unittest.TestCase):
    def problems(self, call):
        return list(tidy.check_file("src/commands/a.cc", f"\n{call}\n"))

    def test_a_print_that_can_throw_is_named(self):
        for stream in "stderr", "io.err", "io_->err", "err_", "\n    io_.err":
            problem, = self.problems(f'fmt::print({stream}, "a");')
            self.assertIn("a.cc:2: standard error", problem)

    def test_results_and_notices_pass(self):
        self.assertEqual(self.problems('fmt::print(io.out, "a", err);\ncli::print_notice(io.err, "a");'), [])
