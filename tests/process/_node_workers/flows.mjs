// Batches and flows. Each program runs with brokers, and with a FakeClient if the variable FAKE is set.
import { FakeClient } from "../../../clients/typescript/dist/testing.js";
import { assert, client as real, kontiki, name, numbers, until } from "./rig.mjs";

const isFake = Boolean(process.env.FAKE);
const client = isFake ? new FakeClient() : real;
const queue = client.queue(name);
const RULES = { batches: true, tries: 1, results_ms: 600_000, keep_ms: null, unique_until: "finished" };
const DEAD = { outcome: "dead", reason: "a member of its batch has failed" };
const named = (id, options) => ({ name: "job", id, ...options });

/** Runs jobs until `last` has ended. Gives the ids in the order of their starts. */
async function runUntil(last, handler = () => {}) {
    const started = [];
    const worker = new kontiki.Worker(client, name, { concurrency: 8, onError() {} });
    worker.handle("*", (job) => (started.push(job.id), handler(job)));
    const hasEnded = async () => ["finished", "dead"].includes((await queue.get(last)).state);
    if (!isFake) await Promise.all([worker.run(), until(hasEnded).finally(() => worker.stop())]);
    else while (await client.drain(worker).catch((error) => assert(error instanceof kontiki.Reject, error) ?? true));
    assert(await hasEnded());
    return started;
}

async function counts(batch) {
    const { name, total, unfinished, accepted, failed } = await queue.batch(batch);
    assert.deepEqual([name, total], [batch, unfinished + accepted + failed]);
    return [unfinished, accepted, failed];
}

export async function aFollowerGetsAllResultsInOrder() {
    await queue.ensure(RULES);
    const members = ["9", "3", "same", "same", "nothing"].map((id, data) => named(id, { data }));
    const flow = await queue.addFlow([[], members, named("sum"), []], { name: "a b&ü", onFailure: named("undo") });
    assert.deepEqual([flow.name, flow.batches], ["a b&ü", ["a b&ü/1", "a b&ü/2"]]);
    assert.deepEqual([flow.jobs.length, flow.jobs.at(-1).id, flow.onFailure.id], [6, "sum", "undo"]);
    const { state, why, due_ms, batch, after, when } = await queue.get("sum");
    assert.deepEqual(
        [state, why, due_ms, batch, after, when],
        ["waiting", "batch", null, "a b&ü/2", "a b&ü/1", "accepted"],
    );
    assert.deepEqual(await counts("a b&ü/1"), [5, 0, 0]);

    await runUntil("undo", async ({ id, data, batch, after, results }) => {
        if (id === "nothing") return undefined;
        return id === "sum" ? [...(await results())] : [data, batch, after, (await results()).size];
    });
    const ids = ["9", "3", "same", `same#${flow.jobs[3].offset}`];
    const expected = [...ids.map((id, data) => [id, [data, "a b&ü/1", null, 0]]), ["nothing", null]];
    assert.deepEqual(await queue.wait(flow.jobs.at(-1)), expected);
    assert.deepEqual([...(await queue.batchResults("a b&ü/1"))], expected);
    await assert.rejects(queue.wait(flow.onFailure), { outcome: "cancelled" });
    assert.equal(await queue.batch("unknown"), null);
    await assert.rejects(queue.batchResults("unknown"), { status: 404 });
}

export async function resultsHaveAllPages() {
    await queue.ensure(RULES);
    const flow = await queue.addFlow([numbers(2100).map((data) => ({ name: "job", data })), named("sum")]);
    await runUntil("sum", async (job) => (job.after ? [...(await job.results()).values()] : job.data));
    assert.deepEqual(await queue.wait(flow.jobs.at(-1)), numbers(2100));
}

export async function aLostResultFailsTheFollower() {
    await queue.ensure(RULES);
    await queue.addFlow([[named("small"), named("large")], named("sum")], { name: "f" });
    await runUntil("sum", (job) => {
        if (job.after) return job.results().then(assert.fail, (error) => error.message);
        return job.id === "large" ? "x".repeat(300_000) : 1;
    });
    assert.match(await queue.wait("sum"), /^The member 'large' of the batch 'f\/1' has no result: /);
}

export async function oneRedriveContinuesAChain() {
    await queue.ensure(RULES);
    await queue.addFlow([[named("bad"), named("good")], named("second"), named("third")], {
        name: "f",
        onFailure: named("undo"),
    });
    await queue.add("job", null, { id: "always", after: "f/1", when: "ended" });
    const started = await runUntil("undo", ({ id }) => (id === "bad" ? Promise.reject(new kontiki.Reject()) : id));
    for (const id of ["second", "third"]) await assert.rejects(queue.wait(id), DEAD);
    assert.deepEqual(started.sort(), ["always", "bad", "good", "undo"]);
    assert.deepEqual(
        [await counts("f/1"), await counts("f/3")],
        [
            [0, 1, 1],
            [0, 0, 1],
        ],
    );

    // Without its member, a redriven follower dies again.
    await until(() => queue.redriveJob("second"));
    await until(async () => (await queue.get("second")).letter);
    await assert.rejects(queue.wait("second"), DEAD);

    assert.deepEqual([await queue.redrive({ batch: "other" }), await queue.redrive({ after: "f/3" })], [0, 0]);
    assert.equal(await queue.redrive({ batch: "f/1" }), 3);
    assert.deepEqual(await counts("f/1"), [1, 1, 0]);
    assert.deepEqual(await runUntil("third", ({ id }) => id), ["bad", "second", "third"]);
    assert.deepEqual([...(await queue.batchResults("f/1")).keys()], ["bad", "good"]);
}

export async function aMemberAddsMembers() {
    await queue.ensure(RULES);
    await queue.addFlow([{ name: "job", id: "3", data: 3 }, named("last")]);
    const started = await runUntil("last", async ({ data, batch }) => {
        if (data) await queue.add("job", data - 1, { id: String(data - 1), batch });
    });
    assert.deepEqual(started, ["3", "2", "1", "0", "last"]);
}

export async function anEmptyBatchCountsAsAccepted() {
    await queue.ensure(RULES);
    const empty = { after: "none", mayBeEmpty: true };
    await queue.addMany([named("undo", { ...empty, when: "failed" }), named("next", empty)]);
    assert.deepEqual(await runUntil("next", async (job) => (await job.results()).size), ["next"]);
    assert.equal(await queue.wait("next"), 0);
    await assert.rejects(queue.wait("undo"), { outcome: "cancelled" });
    const flow = await queue.addFlow([[]], { name: "f", onFailure: named("never") });
    assert.deepEqual([flow, await queue.get("never")], [{ name: "f", batches: [], jobs: [], onFailure: null }, null]);
}

export async function aCancelledMemberHasFailed() {
    await queue.ensure(RULES);
    await queue.addFlow([named("first"), named("second")]);
    assert(await queue.cancel("first"));
    await assert.rejects(queue.wait("second"), DEAD);
    await queue.addMany([named("egg", { batch: "a", delayMs: 3_600_000 }), named("hen", { after: "a" })]);
    assert.deepEqual([await queue.cancelReady(), (await queue.get("hen")).why, await queue.purge()], [0, "batch", 2]);
    assert.deepEqual(await counts("a"), [0, 0, 1]);
}

export async function aRefusedFlowStoresNothing() {
    await queue.ensure({ ...RULES, batches: false });
    await assert.rejects(queue.addFlow([named("first"), named("second")]), { status: 400, message: /batches/ });
    await queue.ensure({ batches: true });
    await queue.add("job", null, { uniqueId: "taken" });
    await assert.rejects(queue.addFlow([named("first"), { name: "job", uniqueId: "taken" }]), { status: 400 });
    assert.equal(await queue.get("first"), null);

    const twice = { name: "job", uniqueId: "twice" };
    const flow = await queue.addFlow([[twice, twice]]);
    assert.deepEqual([flow.jobs[1].isRepeat, await counts(flow.batches[0])], [true, [1, 0, 0]]);
}

export async function mistakesAreRefusedBeforeAnythingIsSent() {
    await queue.ensure(RULES);
    for (const [options, message] of [
        [{ batch: "" }, /1 to 256 bytes/],
        [{ after: "ü".repeat(129) }, /1 to 256 bytes/],
        [{ batch: 7 }, /must be a string/],
        [{ batch: null }, /must be a string/],
        [{ batch: "\ud800" }, /surrogate/],
        [{ after: "a", when: "done" }, /accepted, failed or ended/],
        [{ when: "ended" }, /when needs after/],
        [{ after: "a", batch: "a" }, /wait for itself/],
        [{ after: "a", delayMs: 0 }, /cannot have a delay/],
        [{ after: "a", batch: "b", when: "failed" }, /cannot have batch/],
    ]) {
        await assert.rejects(queue.addMany([named("first"), named("second", options)]), { message });
    }
    const large = [named("first"), ...numbers(1500).map(() => ({ name: "job" }))];
    const unique = { name: "job", uniqueId: "u" };
    for (const [steps, options, message] of [
        [named("first"), {}, /list of steps/],
        [[large, undefined], {}, /^Step 2 must be a job/],
        [[large, [], [[named("deep")]]], {}, /^Job 1 of step 3 must be a job/],
        [[large, {}], {}, /^Step 2: The name of a job/],
        [[large, named("a", { data: 1n })], {}, /^Step 2: .*BigInt/],
        [[large, named("a", { delayMs: 5 })], {}, /^Step 2: .*cannot have a delay/],
        [[large, named("a", { delay: 5 })], {}, /^Step 2: There is no option 'delay'/],
        [[large, named("a", { when: "ended" })], {}, /^Step 2 has when/],
        [[large, named("a", { token: "t" })], {}, /^Step 2 has token/],
        [[large, unique], { onFailure: unique }, /^onFailure repeats the uniqueId/],
        [[large], { onFailure: [named("a")] }, /^onFailure must be a job/],
        [[], { onFailure: {} }, /^onFailure: The name of a job/],
        [[large], { name: "x".repeat(255) }, /1 to 254 bytes/],
        [[large], { on_failure: named("a") }, /no option 'on_failure'/],
    ]) {
        await assert.rejects(queue.addFlow(steps, options), { message });
    }
    assert.equal(await queue.get("first"), null);
    await queue.addFlow([named("first", { delayMs: 5 })], { name: "x".repeat(254) });
}
