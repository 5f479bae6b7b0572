// The twin of ledger_application.py, for the TypeScript library.
import { writeSync } from "node:fs";
import { createInterface } from "node:readline";

import { Client, Worker } from "../../../clients/typescript/dist/index.js";

const [role, concurrency, ...urls] = process.argv.slice(2);
const client = new Client(urls, { timeoutMs: 100_000 });
const say = (...words) => writeSync(1, `${words.join(" ")}\n`);

if (role === "add") {
    for await (const line of createInterface(process.stdin)) {
        let [next, end] = line.split(" ").map(Number);
        const addAll = async () => {
            while (next < end) {
                const number = next++;
                const { partition, offset } = await client.queue("ledger").add("job", number);
                say("added", number, partition, offset);
            }
        };
        await Promise.all(Array.from({ length: Number(concurrency) }, addAll));
    }
} else {
    const onError = (error, job) => job && error.status === 409 && say("lost", job.data, job.attempt);
    const worker = new Worker(client, ["ledger"], { concurrency: Number(concurrency), onError });
    await worker.handle("job", (job) => say("ran", job.data, job.attempt)).run();
}
