// Drives the manual's outbox: ledger.mjs URL COMMAND [ARGUMENT]
import { Client, Worker } from "kontiki";
import pg from "pg";

import { addWithCommit, relay } from "./outbox.mjs";

const [url, command, argument] = process.argv.slice(2);
const pool = new pg.Pool({ allowExitOnIdle: true }).on("error", console.error);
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
            const id = await addWithCommit(db, "ledger", { name: "job", data: "Zoë\0", delayMs: number % 2 });
            await db.query(number % 3 ? "COMMIT" : "ROLLBACK");
            if (number % 3) console.log(id);
        }
        db.release();
    },
    spoil: () => addWithCommit(pool, "ledger", { name: "job", priority: "high" }),
    work: () =>
        new Worker(new Client(url), "ledger", { concurrency: 20 }).handle("job", (job) => console.log(job.id)).run(),
    relay() {
        let adds = 0;
        const hook = {
            async aroundAdd(_queue, _jobs, next) {
                step("before the add");
                if (argument === "within the adds" && adds++ % 2) await new Promise(() => {});
                await next();
                step("within the adds");
            },
        };
        const query = async (text, values) => {
            if (values) step("before the delete");
            const result = await pool.query(text, values);
            if (values) step("after the delete");
            return result;
        };
        return relay({ query }, new Client(url, { hooks: [hook], timeoutMs: 5000 }), new AbortController().signal);
    },
};
await COMMANDS[command]();
