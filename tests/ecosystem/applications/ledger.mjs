// Drives the manual's outbox: ledger.mjs URL COMMAND [ARGUMENT]
import { Client, Worker } from "kontiki";
import pg from "pg";

import { addWithCommit, relay } from "./outbox.mjs";

const [url, command, argument] = process.argv.slice(2);
const pool = new pg.Pool({ allowExitOnIdle: true }).on("error", console.error);
const tenants = { aroundAdd: (_queue, [job], next) => ((job.headers.tenant = command), next()) };
const client = new Client(url, { hooks: [tenants], timeoutMs: 5000 });
const queue = client.queue("ledger");
const step = (name) => name === argument && process.kill(process.pid, "SIGKILL");

const COMMANDS = {
    async sql() {
        console.log(JSON.stringify((await pool.query(argument)).rows ?? null));
    },
    /** Each third transaction is rolled back. */
    async order() {
        const db = await pool.connect();
        for (let number = 0; number < 90; number++) {
            await db.query("BEGIN");
            const id = await addWithCommit(db, queue, { name: "job", data: "Zoë\0", delayMs: number % 2 });
            await db.query(number % 3 ? "COMMIT" : "ROLLBACK");
            if (number % 3) console.log(id);
        }
        db.release();
    },
    spoil: () => addWithCommit(pool, queue, { name: "job", priority: "high" }),
    /** A job counts only if it has the header of the command that has added it. */
    work() {
        const note = (job) => job.headers.tenant === "order" && console.log(job.id);
        return new Worker(client, "ledger", { concurrency: 20 }).handle("job", note).run();
    },
    relay() {
        let adds = 0;
        const addStaged = async (jobs) => {
            step("before the add");
            if (argument === "within the adds" && adds++ % 2) await new Promise(() => {});
            await queue.addStaged(jobs);
            step("within the adds");
        };
        const stepping = { queue: () => ({ addStaged, get: (id) => queue.get(id) }) };
        const query = async (text, values) => {
            if (values) step("before the delete");
            const result = await pool.query(text, values);
            if (values) step("after the delete");
            return result;
        };
        return relay({ query }, stepping, new AbortController().signal);
    },
};
await COMMANDS[command]();
