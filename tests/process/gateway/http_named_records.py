"""Over HTTP, each record of a refused batch learns whether it is the cause."""
import unittest

from _commands import CommandTest
from _http import Http, b64, v2_type


def record(header=None, text=""):
    return {"value": "v", "headers": [{"key": header, "value": b64(text)}] if header else []}


class NamedRecords(CommandTest):
    def test_each_bad_record_has_its_own_mistake(self):
        broker, = self.use(self.one_broker())
        self.do("queue create jobs")
        records = [record("ttl", "soon"), record(), record("x-opt-delivery-delay", "-1")]
        status, answer = Http(broker).ask("POST", "/topics/jobs", {"records": records}, Content_Type=v2_type("text"))
        self.assertGreaterEqual(status, 400)
        errors = [one["error"] for one in answer["offsets"]]
        self.assertEqual(["send this record again" in error for error in errors], [False, True, False])
        self.assertIn("header ttl", errors[0])
        self.assertIn("not negative", errors[2])
        self.assertEqual(self.values("jobs"), [])


if __name__ == "__main__":
    unittest.main()
