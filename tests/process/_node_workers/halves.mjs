// Many verdicts of an idle worker go in two requests, as a proxy sees them.
import { createRequire } from "node:module";

import { assert, fill, numbers, proxied, queue, RULES, until, work } from "./rig.mjs";

const { Settler } = createRequire(import.meta.url)("../../../clients/typescript/dist/engine/settler.js");
const LONG_LOCK = { ...RULES, lock_ms: 600_000 };
const SLOTS = 64;
const rising = (values) => values.toSorted((a, b) => a - b);

/** Each round of handlers ends in one turn of the event loop. `onNext` gets the number of each request with verdicts. */
async function inRounds(onNext = () => {}) {
    const seen = { jobs: [], most: 0 };
    let [waiting, requests] = [[], 0];
    const by = await proxied((path) => path.includes("/next?") && onNext(++requests));
    const handler = (job) => {
        seen.jobs.push(job);
        const ended = new Promise((resolve) => waiting.push(resolve));
        seen.most = Math.max(seen.most, waiting.length);
        return ended;
    };
    const endRound = () => waiting.splice(0).forEach((resolve) => resolve());
    const started = work(handler, { by, concurrency: SLOTS, prefetch: 0, graceMs: 600_000 });
    await until(() => waiting.length >= SLOTS);
    const endAll = async (count) => {
        await until(async () => (endRound(), seen.jobs.length >= count && (await queue.describe()).locked === 0));
        await started.end();
    };
    return { ...started, seen, endRound, endAll };
}

function assertEachOnce({ jobs, most }, count) {
    assert.deepEqual(rising(jobs.map(({ data }) => data)), numbers(count));
    assert.deepEqual([most, jobs.every(({ attempt }) => attempt === 1)], [SLOTS, true]);
}

export async function onlyManyVerdictsOfAnIdleWorkerAreHalved() {
    const requestsFor = (...counts) => {
        const requests = [];
        const settleAndTake = (batch) => (requests.push(batch.map(({ lease }) => lease.receipt)), new Promise(() => {}));
        const settler = new Settler({ queues: ["jobs"], settleAndTake });
        let receipt = 0;
        for (const count of counts) {
            for (let left = count; left > 0; left--) settler.add({ receipt: receipt++ }, { kind: "accept" });
            settler.flush(true);
        }
        assert.deepEqual(requests.flat(), numbers(requests.flat().length));
        return requests.map(({ length }) => length);
    };
    assert.deepEqual(requestsFor(31), [31]);
    assert.deepEqual(requestsFor(32), [16, 16]);
    assert.deepEqual(requestsFor(65, 40), [32, 33]);
    assert.deepEqual(requestsFor(1, 64), [1, 64]);
}

export async function aFailedHalfIsRepeated() {
    await queue.ensure(LONG_LOCK);
    await fill(400);
    let refusals = 0;
    const { seen, endAll } = await inRounds((number) => number % 2 === 1 && ++refusals && 503);
    await endAll(400);
    assertEachOnce(seen, 400);
    assert(refusals > 0);
}

export async function aStopBetweenTheHalvesCostsNoTry() {
    await queue.ensure(LONG_LOCK);
    await fill(200);
    const first = await inRounds(() => void first.worker.stop());
    await first.endAll(SLOTS);
    const next = work((job) => void first.seen.jobs.push(job), { concurrency: 8 });
    await until(() => first.seen.jobs.length >= 200);
    await next.end();
    assertEachOnce(first.seen, 200);
}

export async function theJobsOfAKeyStayInOrder() {
    await queue.ensure({ ...LONG_LOCK, ordered: true });
    await queue.addMany(numbers(5 * SLOTS).map((data) => ({ name: "job", data, key: `${data % SLOTS}` })));
    const { seen, endAll } = await inRounds();
    await endAll(5 * SLOTS);
    assertEachOnce(seen, 5 * SLOTS);
    for (const key of numbers(SLOTS)) {
        const ofKey = seen.jobs.map(({ data }) => data).filter((data) => data % SLOTS === key);
        assert.deepEqual(ofKey, rising(ofKey));
    }
}

export async function bothHalvesTakeTheUrgentJobs() {
    await queue.ensure({ ...LONG_LOCK, priorities: true, partitions: 1 });
    const count = 4 * SLOTS;
    await queue.addMany(numbers(count).map((data) => ({ name: "job", data, priority: data % 2 ? "high" : "low" })));
    const { seen, endRound, endAll } = await inRounds();
    endRound();
    await until(() => seen.jobs.length >= 2 * SLOTS);
    assert(seen.jobs.every(({ data }) => data % 2 === 1));
    await endAll(count);
    assertEachOnce(seen, count);
}
