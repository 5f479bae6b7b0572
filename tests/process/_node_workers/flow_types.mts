// It is only compiled. Each marked line must be an error.
import { Client, Worker, type BatchInfo, type Flow, type FlowJob, type FlowStep, type Queue } from "kontiki";

interface Jobs {
    store: { data: { part: number }; result: string };
    sweep: { data: undefined };
}
declare const client: Client;
const queue = client.queue<Jobs>("parts");

const parts = [1, 2].map((part): FlowJob<Jobs> => ({ name: "store", data: { part } }));
const steps: FlowStep<Jobs>[] = [parts, [], { name: "sweep", key: "ada" }];
const flow: Flow = await queue.addFlow(steps, { onFailure: { name: "sweep" }, name: "f" });
await queue.addFlow([[1, 2].map((part) => ({ name: "store", data: { part } })), { name: "sweep" }]);
await queue.wait(flow.jobs.at(-1)!);
await queue.add("sweep", undefined, { after: "f/2", when: "ended" });
export const counts: BatchInfo | null = await queue.batch("f/1");
(await queue.batchResults<string>("f/1")).get("id")?.toUpperCase();
new Worker<Jobs>(client, "parts").handle("sweep", async (job) => {
    for (const [id, url] of await job.results<string>()) job.progress([id.trim(), url.trim(), job.batch?.trim()]);
});
// @ts-expect-error
await queue.addFlow([{ name: "stor", data: { part: 1 } }]);
// @ts-expect-error
await queue.addFlow([[{ name: "store" }]]);
// @ts-expect-error
await queue.addFlow([[{ name: "store", data: { part: "1" } }]]);
// @ts-expect-error
await queue.addFlow([[parts]]);
// @ts-expect-error
await queue.addFlow([{ name: "sweep", after: "other" }]);
// @ts-expect-error
await queue.addFlow([parts], { onFailure: { name: "store" } });
// @ts-expect-error
await queue.add("sweep", undefined, { after: "f/2", when: "done" });

const plain: Queue = queue;
await plain.addFlow([[{ name: "any", data: 1 }], { name: "other", data: "text" }], { onFailure: { name: "undo" } });
