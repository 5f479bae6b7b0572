"""A frozendict is data like a dict."""
import unittest
from builtins import frozendict
from uuid import uuid4

from _libraries.python import PythonTest, kontiki


class PythonFrozenData(PythonTest):
    def test_the_encoder_looks_inside_it(self):
        client = self.enterContext(kontiki.Client(self.url, encoder=kontiki.Encoder()))
        queue = client.queue("q")
        queue.ensure()
        for data in {"user": uuid4()}, {"$decimal": "1.5"}:
            [added] = queue.add_many([frozendict(name="job", data=frozendict(data))])
            self.assertEqual(queue.get(added)["data"], data)


if __name__ == "__main__":
    unittest.main()
