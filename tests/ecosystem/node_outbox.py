"""The outbox of docs/build/outbox-node.md adds one job for each commit, although relays and the broker are killed."""
import json
import os
import signal
import unittest
from pathlib import Path

from _node_projects import ProjectTest  # first, because it sets the path

from _cluster import HANG_SECONDS, wait_until
from _node_workers import Program, printed
from peers.postgres import Postgres

PAGE = "build/outbox-node.md"


class NodeOutbox(ProjectTest):
    def node(self, *words):
        return Program(self, "node", *words, env=self.variables)

    def ledger(self, *words):
        return self.node("ledger.mjs", self.url, *words)

    def sql(self, text):
        return json.loads(self.ledger("sql", text).ends().said()[0])

    def order(self):
        self.committed += self.ledger("order").ends().said()

    def leaves_rows(self, count):
        wait_until(f"the outbox has {count} rows", lambda: len(self.sql("SELECT 1 FROM kontiki_outbox")) == count,
                   HANG_SECONDS, every=3)

    def test_the_ledger(self):
        host, port = self.enterContext(Postgres(Path(self.folder, "postgres"))).servers.split(":")
        self.variables = {**os.environ, "PGHOST": host, "PGPORT": port, "PGUSER": "postgres"}
        self.save("outbox.mjs", recipe := printed(PAGE, "The relay"))
        self.sql(printed(PAGE, "The table", "sql"))
        self.save("use.mjs", printed(PAGE, "Use it"))
        example = self.node("use.mjs").awaits("Receipt for 17")
        example.terminate()
        example.ends()

        self.http.post("/api/queues", {"name": "ledger", "keep_ms": 86_400_000, "priorities": False})
        worker, self.committed = self.ledger("work"), []
        for step in ("before the add", "within the adds", "before the delete", "after the delete"):
            self.order()
            self.ledger("relay", step).ends(-signal.SIGKILL)

        # This relay's tokens are random, so they protect as little as tokens that have expired.
        self.assertIn("token: id", recipe)
        self.save("outbox.mjs", recipe.replace("token: id", "id"))
        self.order()
        self.ledger("relay", "before the delete").ends(-signal.SIGKILL)
        self.save("outbox.mjs", recipe)

        self.brokers[0].kill()
        self.ledger("spoil").ends()
        self.order()
        relay = self.ledger("relay").awaits("No broker has served")
        self.ledger("relay")
        self.brokers[0].start()
        self.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                 "WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
        self.order()
        self.leaves_rows(1)
        wait_until("each job has run", lambda: set(worker.said()) >= set(self.committed), HANG_SECONDS, every=0.2)
        self.assertEqual((len(self.committed), self.http.get("/api/queues/ledger")["written"]), (420, 420))
        self.assertIsNone(relay.poll())


if __name__ == "__main__":
    unittest.main()
