// The limits of a drain, and the jitter of repeats. No real time passes.
import { Backoff } from "../../../clients/typescript/dist/backoff.js";
import { Isolation } from "../../../clients/typescript/dist/engine/isolation.js";
import { Lease } from "../../../clients/typescript/dist/engine/lease.js";
import { assert, numbers } from "./rig.mjs";

const own = { jobsAtRisk: 1, busySince: Infinity };
const other = { jobsAtRisk: 1, busySince: Infinity };
const isolation = new Isolation(new Set([own, other]));
const deliver = () => new Lease({ delivery: { queue: "jobs", partition: 0, offset: 0 } });

/** The times are seconds. */
function drains(busySince, now) {
    other.busySince = busySince * 1000;
    isolation.tick(now * 1000);
    return isolation.isActive;
}

function fate(lease, busySince, now) {
    drains(busySince, now);
    let step = isolation.judge(own, lease, now * 1000);
    if (typeof step !== "string") {
        assert.equal(step.kind, "give_back");
        lease.isDecided = true;
        step = parseInt(step.wait) >= 5000 ? "later" : "back";
    }
    return [step, isolation.isActive];
}

export async function theLimitOfADrainGrowsUpToAMinute() {
    assert.deepEqual(fate(deliver(), -6, 0), ["later", false]);
    for (const [began, limit] of [[20, 10], [120, 35], [9000, 60]]) {
        assert.deepEqual(fate(deliver(), began, began), ["back", true]);
        assert.deepEqual([drains(began, began + limit - 1), drains(began + 2, began + limit)], [true, false]);
    }
}

export async function aRunningSuspectIsAloneForAWhileAndTheSingleTakesAfterItEnd() {
    const lease = deliver();
    other.jobsAtRisk = 0;
    assert.deepEqual(fate(lease, Infinity, 0), ["start", true]);
    Object.assign(lease, { slot: 0, startedAt: 0 });
    assert(drains(0, 4));
    lease.slot = undefined;
    assert.deepEqual([drains(5, 8), drains(5, 9)], [true, false]);
    assert.deepEqual(fate(lease, Infinity, 0), ["start", true]);
    lease.slot = 0;
    assert(!drains(0, 5));
}

export async function pausesSpreadOverTheirRange() {
    const backoffs = numbers(200).map(() => new Backoff(1));
    const plain = [100, 200, 400, 800, 1000, 1000].map((most) => [undefined, most / 2, most]);
    for (const [retryAfterMs, least, most] of [...plain, [8000, 8000, 10_000]]) {
        const pauses = backoffs.map((backoff) => backoff.pauseMsAfter({ error: { status: 429 }, retryAfterMs }));
        const quarters = pauses.map((pause) => Math.floor(((pause - least) / (most - least)) * 4));
        assert.deepEqual(new Set(quarters), new Set(numbers(4)));
    }
}
