"""The example for NestJS 12, and the test of docs/build/nestjs.md, run as they are printed."""
import json
import os
import signal
import unittest
from urllib.error import HTTPError
from urllib.request import urlopen

from _node_projects import ROOT, ProjectTest  # first, because it sets the path

from _cluster import HANG_SECONDS, free_ports, wait_until
from _node_workers import Program, printed
from _node_workers.nest import check_lifecycle
from peers._process import is_open


class NestjsApp(ProjectTest):
    project = ROOT / "clients/typescript/examples/nest"

    def test_the_example(self):
        example = printed("build/nestjs.md", "NestJS")
        self.assertEqual(example, (self.project / "main.ts").read_text())
        self.save("unit.ts", example.partition("const app =")[0] + printed("build/nestjs.md", "Tests"))
        Program(self, "node_modules/.bin/tsc").ends()
        self.assertEqual(Program(self, "node", "dist/unit.js").ends().said(), ["{ file: 'ada.pdf' }"])
        self.assertEqual(self.http.ask("GET", "/api/queues/invoices")[0], 404)

        [port] = free_ports(1)
        app = Program(self, "node", "dist/main.js", env={**os.environ, "KONTIKI_URL": self.url, "PORT": str(port)})
        app.awaits("concurrency 10")
        wait_until("the application listens", lambda: is_open(port), HANG_SECONDS)
        added = json.load(urlopen(f"http://127.0.0.1:{port}/invoices/ada", b""))
        self.assertEqual(json.load(urlopen(f"http://127.0.0.1:{port}/invoices/{added['id']}")), {"file": "ada.pdf"})
        cancelled = {"value": "{}", "id": "cancelled", "delay": "1h"}
        self.http.post("/queues/invoices/add", {"jobs": [cancelled]})
        self.http.post("/api/queues/invoices/jobs/cancel", {"ids": ["cancelled"]})
        for id, status in (("unknown", "404"), ("cancelled", "422")):
            self.assertRaisesRegex(HTTPError, status, urlopen, f"http://127.0.0.1:{port}/invoices/{id}")
        app.terminate()
        app.ends(-signal.SIGTERM).awaits("has stopped")
        check_lifecycle(self)


if __name__ == "__main__":
    unittest.main()
