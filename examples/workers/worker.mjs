// A worker for every job of the queue `jobs`, with the library. See docs/build/frameworks.md.
import { Client, Worker } from "kontiki";

/** @param {import("kontiki").Job<unknown>} job */
async function work(job) {
  console.log(job.data);
}

const client = new Client(["http://localhost:9094"]);
const worker = new Worker(client, ["jobs"]);
worker.handle("*", work);
await worker.run();
