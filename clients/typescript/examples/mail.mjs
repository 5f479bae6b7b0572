// Adds three mails to the queue "mail", works on them, and ends.
//
//   node mail.mjs [http://localhost:9094]
import { Client, Retry, Worker } from "kontiki";

const url = process.argv[2] ?? "http://localhost:9094";

/** @param {import("kontiki").Job<{ to: string }>} job */
function sendWelcome(job) {
    if (job.data.to.startsWith("busy@") && job.attempt === 1) throw new Retry(500);
    console.log(`Welcome, ${job.data.to} (try ${job.attempt})`);
}

const client = new Client([url]);
const queue = client.queue("mail");
await queue.ensure({ tries: 3 });
const users = ["ada", "busy", "grace"];
const jobs = await Promise.all(users.map((user) => queue.add("welcome", { to: `${user}@example.org` })));

const worker = new Worker(client, ["mail"], { concurrency: 20 });
worker.handle("welcome", sendWelcome, { timeoutMs: 60_000 });
const accepted = Promise.all(jobs.map((added) => queue.wait(added)));
await Promise.all([worker.run(), accepted.finally(() => worker.stop())]);
