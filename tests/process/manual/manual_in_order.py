"""A reader runs the README, and then all pages of learn and build, on one broker."""
import re
import shlex
import unittest

from _libraries import link_typescript
from _transcript import CONSOLE
from tutorials import DOCS, PageTest, readdressed

README = (DOCS.parent / "README.md").read_text()
PAGES = [*sorted(DOCS.glob("learn/*.md"), key=lambda path: (path.stem != "jobs", path)),
         *sorted(DOCS.glob("build/*.md")), DOCS / "reference/rest-proxy.md", DOCS / "reference/share-groups.md"]
CREATION = re.compile(r"kontiki (?:queue|topic) create [a-z][^`\n]*")
TYPESCRIPT = re.compile(r"\(typescript.md\) in TypeScript:\n\n```typescript\n(.*?)```", re.S)
CLIENT = 'import { Client } from "kontiki"; const client = new Client(["http://localhost:9094"]);\n'


class ManualInOrder(PageTest):
    def succeeds(self, script):
        *lines, code = self.shell.run(f"bash -ec {shlex.quote(readdressed(script, self.real))}; echo $?").splitlines()
        self.assertEqual(code, "0", (script, lines))
        return lines

    def follow_readme(self):
        self.open_shell(README)
        job, pipeline = map(shlex.quote, re.findall(r"```python\n(.*?)```", README, re.S))
        self.assertIn("ada@example.org", self.succeeds(
            f"mkfifo out; python3 -uc {job} >out & head -n 1 out; kill $!; wait $!"))
        self.assertEqual(self.succeeds(f"python3 -c {pipeline}")[-1], re.findall(r"^print.*  # (.*)", README, re.M)[-1])
        commands = re.search(r"```\nexport PATH=\S+\n(.*?)```", README, re.S)[1]
        self.assertEqual(self.succeeds(commands).count("drift"), 2)

    def test_no_page_spoils_a_later_one(self):
        link_typescript(self.folder)
        self.follow_readme()
        for path in PAGES:
            page = path.read_text()
            if "$ kontiki server" in page:
                continue  # it has brokers of its own
            with self.subTest(path.name):
                if CONSOLE.search(page):
                    self.follow(path)
                # Other tests run the examples that need further programs. Their names must be free, too.
                for command in CREATION.findall(CONSOLE.sub("", page)):
                    self.succeeds(command)
                for lines in TYPESCRIPT.findall(page):
                    self.succeeds(f"node --input-type=module -e {shlex.quote(CLIENT + lines)}")


if __name__ == "__main__":
    unittest.main()
