"""`kontiki produce` obeys its input, or says why it does not."""
import unittest

from _cluster import wait_until
from _commands import CommandTest


class ProduceInputs(CommandTest):
    def setUp(self):
        super().setUp()
        self.use(self.one_broker())

    def with_file(self, text, flags=""):
        (self.home / "client.conf").write_text(text)
        return self.attempt(f"produce t {flags} -F {self.home}/client.conf", stdin="a\n")

    def test_an_overruled_setting_of_the_client_file_names_its_flag(self):
        code, _, err = self.with_file("acks=0\ncompression.codec=zstd\nmessage.timeout.ms=9\nenable.idempotence=false")
        self.assertEqual(code, 0)
        for flag in "--acks", "--compression", "--timeout-ms", "--no-idempotent":
            self.assertIn(flag, err)
        self.assertEqual(self.with_file("acks=all\ncompression.type=lz4\n", "-z lz4"), (0, "", ""))

    def test_refusals_say_what_to_change(self):
        code, _, err = self.with_file("transactional.id=x\n")
        self.assertEqual(code, 2)
        self.assertIn("sends no transactions", err)
        self.assertIn("1 to 249 of a-z", self.attempt("produce", "bad name", stdin="a\n")[2])

    def test_batches_fit_the_topic_without_idempotence(self):
        lines = [str(number) for number in range(3000)]
        for acks in "01":
            self.do(f"topic create t{acks} -p 1 -c max.message.bytes=2000")
            self.do(f"produce t{acks} -a {acks}", stdin="\n".join(lines))
            wait_until("all are there", lambda: self.values(f"t{acks}") == lines)


if __name__ == "__main__":
    unittest.main()
