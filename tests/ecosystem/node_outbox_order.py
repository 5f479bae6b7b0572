"""The outbox of docs/build/outbox-node.md keeps the order of a key, also behind a row that is put off."""
import json
import os
import unittest
from pathlib import Path

from _node_projects import ProjectTest  # first, because it sets the path

from _node_workers import Program, printed
from peers.postgres import Postgres

PAGE = "build/outbox-node.md"
PROGRAM = """
import { Client } from "kontiki";
import pg from "pg";
const [url, table] = process.argv.slice(2);
const pool = new pg.Pool({ allowExitOnIdle: true }), client = new Client(url), stop = new AbortController();
const queue = client.queue("orders");
const leave = async (count) => {
  while ((await pool.query("SELECT 1 FROM kontiki_outbox")).rowCount > count) await sleep(100);
};
await pool.query(table);
await queue.ensure({ ordered: true });
for (const [key, name] of [["a", "pay"], ["a", "ship"], ["b", "other"]]) {
  await addWithCommit(pool, queue, { name, key });
}
await pool.query("UPDATE kontiki_outbox SET due = now() + interval '1 day' WHERE job->>'name' = 'pay'");
const relaying = relay(pool, client, stop.signal);
await leave(2);
await pool.query("UPDATE kontiki_outbox SET due = now()");
await leave(0);

// Two relays share a backlog of one key, and claim many of its rows at once.
let deletes = 0;
const counting = { query: (text, values) => (deletes += text.startsWith("DELETE"), pool.query(text, values)) };
stop.abort();
await relaying;
for (let number = 0; number < 600; number++) await addWithCommit(pool, queue, { name: `${number}`, key: "a" });
const end = new AbortController(), relays = [1, 2].map(() => relay(counting, client, end.signal));
await leave(0);
end.abort();
await Promise.all(relays);
if (deletes > 60) throw new Error(`The backlog took ${deletes} rounds.`);
"""


class NodeOutboxOrder(ProjectTest):
    def test_a_row_waits_for_its_key(self):
        host, port = self.enterContext(Postgres(Path(self.folder, "postgres"))).servers.split(":")
        self.save("order.mjs", printed(PAGE, "The relay") + PROGRAM)
        Program(self, "node", "order.mjs", self.url, printed(PAGE, "The table", "sql"),
                env={**os.environ, "PGHOST": host, "PGPORT": port, "PGUSER": "postgres"}).ends()
        names = [json.loads(line)["name"] for line in self.kontiki("consume", "orders", "-e", "-b",
                                                                   self.brokers[0].kafka).splitlines()]
        self.assertEqual(names, ["other", "pay", "ship", *map(str, range(600))])


if __name__ == "__main__":
    unittest.main()
