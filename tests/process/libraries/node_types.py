"""The TypeScript library's types refuse wrong jobs. The manual's typed programs compile and run."""
import unittest

from _node_workers import HERE, MODULES, NodeTest, Program, printed

ONE_JOB = """
import { Worker } from "kontiki";
await client.queue("hooked").ensure();
await client.queue("hooked").add("greet");
const worker = new Worker(client, "hooked");
await worker.handle("greet", () => worker.stop()).run();
"""


class NodeTypes(NodeTest):
    def test_types_and_pages(self):
        self.serve()
        self.link_with_peers()
        pages = {"typed": (printed("build/typescript.md", "Types"), "^/64.png$"),
                 "hooks": (printed("build/hooks.md", "Hooks and tracing") + ONE_JOB, r"^greet v42 \d"),
                 "tracing": (printed("build/hooks.md", "Tracing") + ONE_JOB, "^$"),
                 "testing": (printed("build/testing.md", "Testing your application"), "^$"),
                 "levels": (printed("build/priorities.md", "Priorities"), "^high password reset\nlow newsletter$")}
        self.save("types.mts", (HERE / "types.mts").read_text())
        for name, (text, _) in pages.items():
            self.save(f"{name}.mts", text)
        Program(self, MODULES / ".bin/tsc", "--strict", "--skipLibCheck", "--experimentalDecorators", "--lib", "es2025",
                "--types", "node", "--module", "nodenext", *(f"{name}.mts" for name in ("types", *pages))).ends()
        for name, (_, output) in pages.items():
            with self.subTest(name):
                self.assertRegex("\n".join(Program(self, "node", f"{name}.mjs").ends().said()), output)


if __name__ == "__main__":
    unittest.main()
