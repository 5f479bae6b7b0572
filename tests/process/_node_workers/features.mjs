// A queue that nobody has configured gives a job what it asks for, and FakeClient accepts and refuses the same.
import { FakeClient } from "../../../clients/typescript/dist/testing.js";
import { assert, client, kontiki, name, queue, work } from "./rig.mjs";

const REFUSED = [
    [{ priorities: false }, { priority: "high" }, /ensure\(\{ priorities: true \}\)/],
    [{ batches: false }, { batch: "b" }, /ensure\(\{ batches: true \}\)/],
    [{ uniqueUntil: null }, { uniqueId: "u" }, /ensure\(\{ uniqueUntil: "finished" \}\)/],
    [{ uniqueMs: 0 }, { uniqueId: "u" }, /turned off/],
    [{ partitions: 2 }, { uniqueId: "u" }, /one partition/],
    [{ ordered: true }, { priority: "low" }, /ordered queue/],
    [{ ordered: true }, { batch: "b" }, /ordered queue/],
    [{ tries: 1 }, { tries: 2 }, /ensure\(\{ tries \}\)/],
    [{}, { tries: 1001 }, /ensure\(\{ tries: null \}\)/],
];

async function declared(by, suffix, rules = {}) {
    const own = by.queue(name + suffix);
    await own.ensure();
    await own.ensure(rules);
    return own;
}

/** Runs the queue's jobs until those of `added` have ended. */
async function run(by, own, added, handler) {
    if (by !== client) return by.drain(new kontiki.Worker(by, own.name).handle("job", handler));
    const worker = work(handler, { from: own.name, concurrency: 1 });
    await Promise.allSettled(added.map((one) => own.wait(one)));
    return worker.end();
}

export async function eachFeatureWorksAtItsFirstUse() {
    for (const by of [client, new FakeClient()]) {
        const own = await declared(by, "");
        const added = [await own.add("job", 1, { priority: "low" }), await own.add("job", 2, { priority: "high" })];
        const addUnique = async () => (await own.add("job", 3, { uniqueId: "u" })).isRepeat;
        assert.deepEqual([await addUnique(), await addUnique()], [false, true]);
        const members = [{ name: "job", data: 4 }, { name: "job" }];
        added.push(...(await own.addFlow([members, { name: "job", data: "list" }])).jobs);
        const order = [];
        await run(by, own, added, async (job) => {
            order.push(job.data);
            return job.data === "list" ? [...(await job.results()).values()] : job.data;
        });
        assert.equal(order[0], 2);
        assert.deepEqual(await Promise.all(added.map((one) => own.wait(one))), [1, 2, 4, null, [4, null]]);
        await assert.rejects(own.ensure({ ordered: true }), /exclude each other/);
        await own.ensure({ uniqueMs: 60_000 });
    }
}

export async function aRefusalStoresNothingAndAdvisesACall() {
    for (const by of [client, new FakeClient()]) {
        for (const [number, [rules, options, message]] of REFUSED.entries()) {
            const own = await declared(by, number, rules);
            const jobs = [{ priority: "normal" }, options].map((one) => ({ name: "job", ...one }));
            await assert.rejects(own.addMany(jobs), { status: 400, message });
            assert.equal(await own.purge(), 0);
        }
    }
}

export async function waitGivesTheResultOrRejects() {
    for (const by of [client, new FakeClient()]) {
        for (const resultsMs of [undefined, 0]) {
            const own = await declared(by, `-${resultsMs}`, { resultsMs });
            const added = await own.addMany([["virus"], null].map((data) => ({ name: "job", data })));
            await run(by, own, added, (job) => job.data);
            if (resultsMs === 0) await assert.rejects(own.wait(added[0]), /results_ms was 0. With a longer time/);
            else assert.deepEqual(await own.wait(added[0]), ["virus"]);
            assert.equal(await own.wait(added[1]), null);
        }
    }
}

export async function aJobGetsItsOwnTriesAndTheOthersGetFive() {
    await queue.ensure({ backoffMs: 0 });
    const added = [
        await queue.add("job", null, { id: "own", tries: 10 }),
        await queue.add("job", null, { id: "plain" }),
    ];
    const tries = { own: [], plain: [] };
    await run(client, queue, added, (job) => {
        tries[job.id].push(job.isLastTry);
        throw new Error("the service is down");
    });
    assert.deepEqual(tries, { own: [...Array(9).fill(false), true], plain: [...Array(4).fill(false), true] });
}
