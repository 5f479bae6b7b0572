// It is only compiled. Each marked line must be an error.
import { Client, Worker, type Added, type Job, type JobOf, type NewJob, type Queue } from "kontiki";
import { Handle } from "kontiki/nest";
import { FakeClient } from "kontiki/testing";

interface Jobs {
    resize: { data: { width: number }; result: string };
    sweep: { data: undefined };
}
declare const client: Client;
const queue = client.queue<Jobs>("pictures");
const worker = new Worker<Jobs>(client, "pictures");

const added = await queue.add("resize", { width: 1 }, { priority: "high" });
(await queue.wait(added)).toUpperCase();
(await queue.wait<number>("id")).toFixed();
await queue.add("sweep");
await queue.addMany([{ name: "sweep" }, { name: "resize", data: { width: 1 }, key: "ada" }]);
worker.handle("resize", async (job) => job.data.width.toFixed()).handle("sweep", () => {}).handle("*", (job) => job.id);
await new FakeClient().drain(worker);
// @ts-expect-error
await queue.add("resise", { width: 1 });
// @ts-expect-error
await queue.add("resize");
// @ts-expect-error
await queue.add("sweep", { width: 1 });
// @ts-expect-error
await queue.addMany([{ name: "resize" }]);
// @ts-expect-error
await queue.addMany([{ name: "resize", data: { width: "1" } }]);
// @ts-expect-error
await queue.schedule("often", "resize", undefined, { everyMs: 1000 });
// @ts-expect-error
export const wrong: number = await queue.wait(added);
// @ts-expect-error
worker.handle("resize", (job) => job.data.width);
// @ts-expect-error
worker.handle("resise", () => "");

export class Handlers {
    @Handle<Jobs, "resize">("pictures", "resize")
    @Handle("pictures", "any")
    right(job: JobOf<Jobs, "resize">) {
        return job.id;
    }

    // @ts-expect-error
    @Handle<Jobs, "resize">("pictures", "resize")
    wrong(job: Job<string>) {
        return job.id;
    }
}

// Each call declares its own type.
const plain: Queue = queue;
const one: Added = await plain.add<number>("any", 1);
export const ended: Promise<void> = plain.wait(one);
(await plain.wait<number>(one)).toFixed();
export const add = <Data,>(name: string, data: Data) => plain.add(name, data);
export const addMany = <Data,>(jobs: NewJob<Data>[]) => plain.addMany<Data>(jobs);
await plain.schedule<number>("often", "any", 1, { everyMs: 1000 });
new Worker(client, "any").handle<number>("a", (job) => job.data + 1).handle("b", (job: Job<string>) => job.data);
// @ts-expect-error
await plain.add<number>("any", "1");
