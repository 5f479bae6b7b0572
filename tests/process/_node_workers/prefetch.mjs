// Prefetched jobs wait on the application's thread.
import { assert, fill, queue, RULES, showNow, sleep, until, work } from "./rig.mjs";

const LONG_LOCK = { ...RULES, lock_ms: 600_000 };

export async function prefetchedJobsObeyTheConcurrency() {
    await queue.ensure(LONG_LOCK);
    const added = await fill(60);
    let [running, most, isOpen] = [0, 0, false];
    const handler = async () => {
        most = Math.max(most, ++running);
        await until(() => isOpen);
        await sleep(1);
        running -= 1;
    };
    const { worker, end } = work(handler, { concurrency: 2, prefetch: 10 });
    await until(async () => running >= 2 && (await queue.describe()).locked === 12);
    assert.equal(most, 2);
    worker.concurrency = 3;
    await until(() => running >= 3);
    isOpen = true;
    await Promise.all(added.map((job) => queue.wait(job)));
    assert.equal(most, 3);
    await end();
}

export async function aStopGivesThemBackWhileAHandlerBlocks() {
    await queue.ensure(LONG_LOCK);
    const added = await fill(6);
    const started = [];
    const handler = ({ data }) => {
        started.push(data);
        worker.stop();
        for (const end = Date.now() + 90_000; showNow(added[3].id).state !== "ready"; ) assert(Date.now() < end);
    };
    const { worker, running } = work(handler, { prefetch: 3, graceMs: 600_000 });
    await running;
    const next = work(({ data, attempt }) => void started.push(attempt === 1 && data));
    await Promise.all(added.map((job) => queue.wait(job)));
    assert.deepEqual([started[0], [...started].sort()], [0, [0, 1, 2, 3, 4, 5]]);
    await next.end();
}
