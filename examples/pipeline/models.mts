// The second stage of the pipeline. Its model for photos is down while the file `outage` exists.
import { existsSync } from "node:fs";

import { Client, Worker } from "kontiki";

interface Jobs {
    classify: { data: string; result: string };
}

const client = new Client((process.env.KONTIKI_URL ?? "http://localhost:9094").split(","));
await client.queue("models").ensure();

const worker = new Worker<Jobs>(client, "models", { concurrency: 4 });
worker.handle("classify", ({ data: page }) => {
    if (page.includes("photo") && existsSync("outage")) throw new Error("The model for photos is down.");
    console.log("classified", page);
    return page.replace(/^an? /, "");
});
await worker.run();
