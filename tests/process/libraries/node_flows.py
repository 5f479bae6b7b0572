"""Batches and flows in the TypeScript library: on three brokers, with its fake client, in NestJS, and their types."""
import os
import unittest

from _node_workers import HERE, MODULES, NodeTest, Program, printed

THROUGH_THE_OUTBOX = """
import { FakeClient } from "kontiki/testing";
const db = { query: () => console.log("stored") };
for (const option of ["batch", "after"]) {
  await addWithCommit(db, new FakeClient().queue("mail"), { name: "send", [option]: "b" }).catch(console.log);
}
"""


class NodeFlows(NodeTest):
    url = "http://unused.invalid"

    def test_three_brokers(self):
        brokers = self.cluster(1, 2, 3)
        self.url = f"http://{brokers[0].http}"
        self.run_each("flows")

    def test_the_fake_client(self):
        self.run_each("flows", env={**os.environ, "FAKE": "1"})

    def test_requests(self):
        self.serve()
        self.run_each("flow_requests")

    def test_nestjs(self):
        self.serve()
        self.link_with_peers()
        self.save("nest.mjs", (HERE / "flow_nest.mjs").read_text())
        self.assertEqual(Program(self, "node", "nest.mjs", self.url).ends().said(), ["14", "14"])

    def test_types(self):
        self.link_with_peers()
        self.save("types.mts", (HERE / "flow_types.mts").read_text())
        Program(self, MODULES / ".bin/tsc", "--strict", "--skipLibCheck", "--noEmit", "--lib", "es2025",
                "--module", "nodenext", "types.mts").ends()

    def test_the_outbox_refuses_members_and_followers(self):
        self.link_with_peers()
        self.save("outbox.mjs", printed("build/outbox-node.md", "The relay") + THROUGH_THE_OUTBOX)
        said = "\n".join(Program(self, "node", "outbox.mjs").ends().said())
        self.assertEqual((said.count("takes no flow"), said.count("stored")), (2, 0))


if __name__ == "__main__":
    unittest.main()
