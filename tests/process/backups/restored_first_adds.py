"""Only a backup with a redriven member has format 8. Its restore keeps the order of the results."""
import json
import unittest

from _flow_site import FlowTest, members


class RestoredFirstAdds(FlowTest):
    def version(self, name):
        return json.loads((self.save(name) / "cluster.json").read_text())["version"]

    def redrive_first_member(self):
        self.add(members("1", "a", "b"))
        jobs = self.take("a", "b")
        self.accept(jobs, "b")
        self.reject(jobs, "a")
        self.assertEqual(self.version("before"), 7)
        self.redrive(1)
        self.work("a")

    def test_a_redriven_member_needs_format_8(self):
        self.start(count=1)
        self.redrive_first_member()
        self.assertEqual(self.version("after"), 8)
        self.nodes[0].kill()
        self.new_site(1)
        self.do(f"restore {self.home / 'after'} -r 1")
        self.assertEqual(self.results("1"), ["a", "b"])


if __name__ == "__main__":
    unittest.main()
