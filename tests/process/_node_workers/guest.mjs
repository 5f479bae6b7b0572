// The library beside the other things in an application's process.
import { AsyncLocalStorage } from "node:async_hooks";
import { createRequire } from "node:module";
import { mock } from "node:test";

import { assert, client, fill, kontiki, name, numbers, queue, RULES, url, work } from "./rig.mjs";

const { FakeClient } = createRequire(import.meta.url)("../../../clients/typescript/dist/testing.js");

export async function workersShareOneThreadAndKeepTheirContexts() {
    let threads = 0;
    process.on("worker", () => threads++).on("warning", assert.fail);
    const storage = new AsyncLocalStorage();
    const queues = numbers(12).map((number) => client.queue(name + number));
    for (const one of queues) await one.ensure({ tries: 1 });
    const check = (job) => assert.equal(storage.getStore(), job.queue);
    const workers = queues.map((one) => storage.run(one.name, () => work(check, { from: one.name })));
    await workers[0].end();
    await assert.rejects(work(check, { from: "missing" }).running, { status: 404 });
    for (const one of queues.slice(1)) await one.wait(await one.add("job"));
    assert.deepEqual([threads, process.listenerCount("SIGTERM")], [1, 1]);
    await Promise.all(workers.map((worker) => worker.end()));
    const later = work(() => {}, { from: queues[0].name, signals: false });
    await queues[0].wait(await queues[0].add("job"));
    assert.equal(process.listenerCount("SIGTERM") + process.listenerCount("SIGINT"), 0);
    await later.end();
}

export async function noJobInheritsTheContextOfAnother() {
    const [storage, seen] = [new AsyncLocalStorage(), new Set()];
    const enter = (job) => (seen.add(storage.getStore()), storage.enterWith(job.id));
    await queue.ensure();
    const added = await fill(20);
    const worker = storage.run("worker", () => work(enter, { prefetch: 8 }));
    await Promise.all(added.map((job) => queue.wait(job)));
    await worker.end();
    const fake = new FakeClient();
    await fake.queue(name).addMany([{ name: "job" }, { name: "job" }]);
    await storage.run("worker", () => fake.drain(new kontiki.Worker(fake, name).handle("job", enter)));
    assert.deepEqual([...seen], ["worker"]);
}

export async function fakeTimersStopNothing() {
    await queue.ensure();
    mock.timers.enable();
    const nextTick = mock.method(process, "nextTick", () => {});
    const adding = queue.add("job", 1, { delayMs: 300 });
    nextTick.mock.restore();
    const worker = work(() => {}, { concurrency: 2 });
    await queue.wait(await adding);
    await worker.end();
}

export async function aSecondCopyHasTheSameClasses() {
    const require = createRequire(import.meta.url);
    for (const file of Object.keys(require.cache)) delete require.cache[file];
    const second = require("../../../clients/typescript");
    class Spam extends second.Reject {}
    assert(second.Reject !== kontiki.Reject && !(new second.Reject() instanceof Spam));
    await queue.ensure(RULES);
    const attempts = [];
    const fail = (job) => Promise.reject(attempts.push(job.attempt) === 1 ? new second.Snooze(0) : new Spam());
    const worker = work(fail, { by: new second.Client(url) });
    await assert.rejects(queue.wait(await queue.add("job")), second.JobFailed);
    assert.deepEqual(attempts, [1, 1]);
    await worker.end();
}
