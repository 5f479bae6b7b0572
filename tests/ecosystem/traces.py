"""One trace of OpenTelemetry goes from a request in Node to a job in Python, and back to a job in Node."""
import json
import os
import unittest
from pathlib import Path

from _node_projects import ProjectTest  # first, because it sets the path

from _node_workers import Program
from framework_python import framework_python


class Traces(ProjectTest):
    def spans_of(self, stem):
        for queue in ("python", "node"):
            self.http.post("/api/queues", {"name": queue, "backoff_ms": 0, "backoff_max_ms": 0})
        [wheel] = Path(self.folder).glob("*.whl")
        programs = (Program(self, framework_python(), f"{stem}.py", self.url, env={**os.environ, "PYTHONPATH": wheel}),
                    Program(self, "node", f"{stem}.mjs", self.url))
        spans = [json.loads(line) for program in programs for line in program.ends().said()]
        self.assertEqual(len({span["trace"] for span in spans}), 1)
        return spans

    def test_the_trace_of_a_parent_has_its_steps_and_descendants(self):
        spans = self.spans_of("traced_steps")
        names = {span["id"]: span["name"] for span in spans}
        self.assertEqual({span["status"] for span in spans}, {"UNSET"})
        self.assertCountEqual([(names.get(one.get("parent")), one["name"]) for one in spans], [
            (None, "send python"), *[("send python", "process python")] * 3, ("process python", "step load"),
            ("process python", "send node"), *[("send node", "process node")] * 2, ("process node", "step convert"),
            ("process node", "send python")])

    def test_a_trace_crosses_both_languages(self):
        spans = self.spans_of("traced")
        names = {span["id"]: span["name"] for span in spans}
        tree = [(names.get(one.get("parent")), one["name"], one["kind"], one["status"]) for one in spans]
        self.assertCountEqual(tree, [
            (None, "request", "INTERNAL", "UNSET"),
            ("request", "send python", "PRODUCER", "UNSET"),
            ("send python", "process python", "CONSUMER", "UNSET"),
            ("process python", "send node", "PRODUCER", "UNSET"),
            *(("send node", "process node", "CONSUMER", status) for status in ("UNSET", "ERROR", "UNSET")),
            ("process node", "query of acme", "INTERNAL", "UNSET")])
        attributes = {span["name"]: set(span["attributes"]) for span in spans}
        for operation in ("send", "process"):
            self.assertEqual(attributes[f"{operation} python"], attributes[f"{operation} node"])
        self.assertIn("messaging.system.name", attributes["send node"])
        self.assertIn("RangeError", [span["attributes"].get("error.type") for span in spans])


if __name__ == "__main__":
    unittest.main()
