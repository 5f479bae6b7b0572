// Redrives, keyed delays, schedules and lists. library_obeyed.py expects the same of Python.
import { FakeClient } from "../../../clients/typescript/dist/testing.js";
import { assert, kontiki, name, until, url } from "./rig.mjs";

const MINUTE_MS = 60_000;
const clients = () => [new FakeClient(), new kontiki.Client(url, { prefix: `${name}.` })];

/** Runs the jobs that are there. */
async function work(client, handler) {
    const worker = new kontiki.Worker(client, "q", { burst: true, onError() {} }).handle("*", handler);
    if (!(client instanceof FakeClient)) return worker.run();
    while (client.jobs.length > 0) await client.drain(worker).catch((error) => assert(error instanceof kontiki.Reject));
}

async function bury(client, job, options) {
    const added = await client.queue("q").add(job, null, options);
    await work(client, () => Promise.reject(new kontiki.Reject()));
    await until(async () => (await client.queue("q").get(added)).letter);
    return added;
}

export async function aRedriveLeavesExpiredJobsAndTwins() {
    for (const client of clients()) {
        const [queue, ran] = [client.queue("q"), []];
        await queue.ensure();
        const offer = await bury(client, "offer", { ttlMs: 2000 });
        const endsMs = Date.now() + 2000;
        for (const job of ["sync", "sync again"]) await bury(client, job, { uniqueId: "ada" });
        await until(() => Date.now() > endsMs);
        assert.equal(await queue.redriveJob(offer), false);
        assert.equal(await queue.redrive(), 1);
        assert((await queue.add("sync", null, { uniqueId: "ada" })).isRepeat);
        assert.equal(await queue.redriveJob(offer, { withExpired: true }), true);
        await work(client, (job) => void ran.push(job.name));
        assert.deepEqual(ran.sort(), ["offer", "sync"]);
        assert.equal(await queue.redrive({ withExpired: true }), 1);
    }
}

export async function aScheduleShowsALargeIntegerExactly() {
    const client = clients()[1];
    await client.queue("q").ensure();
    const value = '{"name":"job","data":9007199254740993}';
    const body = JSON.stringify({ queue: `${name}.q`, every: "1h", value });
    const headers = { "content-type": "application/json" };
    assert((await fetch(`${url}/api/schedules/${name}.large`, { method: "PUT", headers, body })).ok);
    assert.equal((await client.schedules())[0].data, 9007199254740993n);
}

export async function anIdForATimeKeepsALetterToo() {
    for (const client of clients()) {
        await client.queue("q").ensure({ uniqueMs: 1000 });
        await bury(client, "sync", { uniqueId: "ada" });
        await until(async () => !(await client.queue("q").add("sync", null, { uniqueId: "ada" })).isRepeat);
        await client.queue("q").ensure({ uniqueMs: 60 * MINUTE_MS });
        assert.equal(await client.queue("q").redrive(), 0);
        await work(client, () => {});
        assert.equal(await client.queue("q").redrive(), 1);
    }
}

export async function anOrderedQueueRefusesALongDelay() {
    for (const client of clients()) {
        const queue = client.queue("q");
        await queue.ensure({ ordered: true });
        const long = { key: "ada", delayMs: 16 * MINUTE_MS };
        await assert.rejects(queue.add("pay", null, long), { status: 400, message: /keepsPlace: false/ });
        await queue.add("remind", null, { ...long, keepsPlace: false });
        await queue.add("pay", null, { key: "eve", delayMs: 15 * MINUTE_MS });
        const shown = (await client.queues()).map((one) => [one.name, one.waiting]);
        assert.deepEqual(shown, [["q", 2]]);
    }
}

export async function schedulesAndBacklogsAreListed() {
    for (const client of clients()) {
        const [queue, steps] = [client.queue("q"), client.queue("steps")];
        await queue.ensure();
        await steps.ensure({ ordered: true });
        await queue.schedule("bill", "invoice", { days: 7 }, { cron: "@yearly", key: "acme", priority: "high" });
        const hourly = { everyMs: 60 * MINUTE_MS };
        await assert.rejects(steps.schedule("sweep", "sweep", null, { ...hourly, priority: "high" }), /ordered queue/);
        await steps.schedule("sweep", "sweep", null, hourly);
        const fields = ["id", "queue", "name", "data", "key", "priority"];
        assert.deepEqual(
            (await client.schedules()).map((one) => fields.map((field) => one[field])),
            [
                ["bill", "q", "invoice", { days: 7 }, "acme", "high"],
                ["sweep", "steps", "sweep", null, null, "normal"],
            ],
        );
        await steps.unschedule("sweep");
        assert.deepEqual([(await queue.schedules()).length, await steps.schedules()], [1, []]);

        const orders = client.topic("orders");
        await orders.ensure();
        const billing = orders.subscription("billing");
        await assert.rejects(billing.describe(), { status: 404 });
        await billing.ensure({ ordered: true });
        for (let count = 0; count < 3; count++) await orders.publish("placed", null, { key: "ada" });
        assert.equal((await billing.describe()).backlog, 3);
    }
}

export async function aSnoozingJobLetsTheFreshJobsOfItsKeyPass() {
    const [client, ran] = [clients()[1], []];
    await client.queue("q").ensure({ keyRate: "20/s" });
    const names = [...Array(30).fill("parent"), ...Array(3).fill("child")];
    await client.queue("q").addMany(names.map((job) => ({ name: job, key: "acme" })));
    const children = () => ran.filter((job) => job === "child").length;
    const worker = new kontiki.Worker(client, "q").handle("*", (job) => {
        if (ran.push(job.name) > 200 || children() === 3) worker.stop();
        if (job.name === "parent") throw new kontiki.Snooze(10);
    });
    await worker.run();
    assert.equal(children(), 3);
}
