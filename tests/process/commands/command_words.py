"""Commands call a queue's settings by that name, and point to the command that a user has meant."""
import unittest

from _commands import REFUSED, USAGE, CommandTest
from _http import Http


class CommandWords(CommandTest):
    def test_a_command_in_another_place_is_suggested(self):
        for typed, meant in (("job", "queue job"), ("job show mail --id 1", "queue job"), ("queue add mail", "produce"),
                             ("queue redrive", "dlq redrive")):
            with self.subTest(typed):
                self.fails(typed, USAGE, f"(did you mean `kontiki {meant}`?)")
                self.do(f"{meant} --help")
        self.fails("queue lisst", USAGE, "(did you mean 'list'?)")
        self.assertNotIn("produce", self.attempt("topic add")[2])

    def test_the_help_of_queues_says_settings(self):
        self.assertIn("Change settings of a queue", self.do("queue --help"))
        for command in "", "create", "alter", "describe", "work", "job", "batch":
            self.assertNotRegex(self.do(f"queue {command} --help"), r"(?i)\brules?\b", command)

    def test_errors_say_settings(self):
        http = Http(*self.use(self.one_broker()))
        self.do("queue create mail --no-priorities --no-batches")
        self.fails("group alter mail --set share.delivery.count.limit=3", REFUSED, "whose settings come before")
        for field, setting in ({"priority": "high"}, "queue.priorities"), ({"batch": "b"}, "queue.batches"):
            _, answer = http.ask("POST", "/queues/mail/add", {"jobs": [{"value": "x", **field}]})
            self.assertIn(f"set its {setting}", answer["message"])
        _, answer = http.ask("PUT", "/api/topics/mail/subscriptions/audit", {})
        self.assertIn("whose settings would replace", answer["message"])


if __name__ == "__main__":
    unittest.main()
