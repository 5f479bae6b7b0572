// It is only compiled. Each marked line must be an error.
import { ChildFailed, Client, Worker, type Job } from "kontiki";

interface Jobs {
    read: { data: { url: string }; result: string[] };
    count: { data: undefined; result: number };
}
declare const client: Client;
declare const job: Job;
const scans = client.queue<Jobs>("scans");

const order = await job.step("load", async () => ({ at: new Date(), items: [{ cents: 1 }], note: undefined }));
export const fields: [string, number | undefined, undefined] = [order.at, order.items[0]?.cents, order.note];
export const nothing: null = await job.step("mail", () => {});
export const by: string = (await job.waitFor<{ by: string }>("approval", { timeoutMs: new Date() })).by;
export const pages: string[] = await job.call("ocr", scans, "read", { url: "a" }, { timeoutMs: 5, key: "k" });
export const count: number = await job.call("count", scans, "count");
export const named: number = await job.call<number>("count", "scans", "count");
export const untyped: number = await job.call<number>("count", client.queue("scans"), "count");
export const unknown: unknown = await job.call("count", client.queue("scans"), "any", 1);
export const pair: [string[], number] = await job.callMany("both", [
    scans.child("read", { url: "a" }),
    scans.child("count"),
]);
export const many: string[][] = await job.callMany(
    "all",
    pages.map((url) => scans.child("read", { url })),
);
export const plain: string[] = await job.callMany<string>("tags", [{ queue: "models", name: "classify", data: 1 }]);
export const causes = (error: unknown) =>
    error instanceof ChildFailed && error.failed.map(({ cause }) => cause === "tries");
await scans.signal("id", "approval", { by: "ada" });
await scans.redrive({ fromStart: true });
new Worker<Jobs>(client, "scans").handle("count", ({ step }) => step("count", () => 1));
// @ts-expect-error
order.at.getTime();
// @ts-expect-error
await job.call("ocr", scans, "reed", { url: "a" });
// @ts-expect-error
await job.call("ocr", scans, "read", { url: 1 });
// @ts-expect-error
await job.call("ocr", scans, "read");
// @ts-expect-error
export const wrong: number = await job.call("ocr", scans, "read", { url: "a" });
// @ts-expect-error
await job.call("count", "scans", "count", undefined, { uniqueId: "a" });
// @ts-expect-error
scans.child("read", { url: 1 });
// @ts-expect-error
await job.callMany("tags", [{ name: "classify" }]);
