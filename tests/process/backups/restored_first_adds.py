"""Only a backup with a redriven member has format 8. A cluster that cannot keep its order says so."""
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

    def restore_at(self, level):
        """Returns the warnings."""
        self.nodes[0].kill()
        self.new_site(1, ("--feature-level", str(level)))
        self.await_level(level)
        code, _, err = self.attempt(f"restore {self.home / 'after'} -r 1")
        self.assertEqual(code, 0, err)
        return err

    def test_a_redriven_member_needs_format_8(self):
        self.start(count=1)
        self.redrive_first_member()
        self.assertEqual(self.version("after"), 8)
        self.assertNotIn("will come last", self.restore_at(12))
        self.assertEqual(self.results("1"), ["a", "b"])
        self.assertIn("will come last", self.restore_at(11))
        self.assertEqual(self.results("1"), ["b", "a"])

    def test_level_11_keeps_format_7(self):
        self.start(count=1, options=("--feature-level", "11"))
        self.await_level(11)
        self.redrive_first_member()
        self.assertEqual(self.version("after"), 7)
        self.assertNotIn("moved_by", (self.home / "after" / "facts.jsonl").read_text())


if __name__ == "__main__":
    unittest.main()
