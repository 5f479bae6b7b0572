// A value arrives as it was sent, or is refused.
import { assert, kontiki, name, queue, RULES, url, work } from "./rig.mjs";

const SNOWFLAKE = "1234567890123456789";

async function post(path, body) {
    const headers = { "Content-Type": "application/json" };
    const answer = await fetch(url + path, { method: "POST", headers, body: JSON.stringify(body) });
    assert.equal(answer.status, 200);
    return answer.json();
}

export async function anAddRefusesWhatJsonWouldChange() {
    await queue.ensure();
    const changed = [new Set([1]), new Map(), new TypeError("x"), NaN, -Infinity, 2 ** 53, -(2 ** 60), new Date(NaN)];
    changed.push(Buffer.from("x"), new Uint8Array(1), /x/, new WeakMap(), Promise.resolve(), [].values(), Symbol(), () => {});
    for (const value of changed) {
        await assert.rejects(queue.add("job", value), TypeError);
        await assert.rejects(queue.add("job", { to: [1, { toJSON: () => ({ value }) }] }), /at to\[1\]\.value\./);
    }
    for (const args of [[undefined], Array(1)]) await assert.rejects(queue.add("job", { args }), /at args\[0\]/);
    const loop = {};
    await assert.rejects(queue.add("job", Object.assign(loop, { loop })), /circular/);
    assert.equal((await queue.describe()).written, 0);
    let calls = 0;
    await queue.add("job", { toJSON: () => ++calls });
    assert.equal(calls, 1);
    class Order {
        id = Number.MAX_SAFE_INTEGER;
    }
    const tags = Object.assign(new Set(["a"]), { toJSON: () => ["a"] });
    const kept = { order: new Order(), tags, at: new Date(0), none: undefined, floats: [6e23, 0.1 + 0.2], SNOWFLAKE };
    assert.deepEqual((await queue.get((await queue.add("job", kept)).id)).data, JSON.parse(JSON.stringify(kept)));
}

export async function returnedResultsAreNoEmptyObject() {
    await queue.ensure({ results_ms: 60_000 });
    const worker = work((job) => job.results());
    await assert.rejects(queue.wait(await queue.add("job")), /is a Map. Convert it with Object.fromEntries/);
    await worker.end();
}

export async function aResultMayListHandlersWithoutOne() {
    await queue.ensure({ results_ms: 60_000 });
    const worker = work(() => Promise.all([1, undefined]));
    assert.deepEqual(await queue.wait(await queue.add("job")), [1, null]);
    await worker.end();
}

export async function aTryFailsBeforeItWouldRound() {
    await queue.ensure({ ...RULES, tries: 1 });
    const value = `{"name": "job", "data": {"user": [-${SNOWFLAKE}]}}`;
    await post(`/queues/${name}/add`, { jobs: [{ value, id: "big" }] });
    assert.deepEqual((await queue.get("big")).data, { user: [-BigInt(SNOWFLAKE)] });
    const worker = work(() => process.exit(1));
    const isRefused = (error) => error instanceof kontiki.JobFailed && error.reason.includes(SNOWFLAKE);
    await assert.rejects(queue.wait("big"), isRefused);
    await worker.end();
}

export async function aWaitRoundsNoResult() {
    await queue.ensure({ results_ms: 60_000 });
    const added = await queue.add("job");
    const [{ receipt }] = (await post(`/queues/${name}/${name}/take?wait=30s`, {})).messages;
    await post(`/queues/${name}/${name}/accept`, { receipts: [{ receipt, result: SNOWFLAKE }] });
    await assert.rejects(queue.wait(added), { name: "RangeError", message: new RegExp(SNOWFLAKE) });
}
