// Hooks, back-offs, the concurrency, and the calls for many jobs. They need no new feature of the broker.
import { once } from "node:events";

import {
    assert,
    block,
    fill,
    kontiki,
    name,
    numbers,
    proxied,
    queue,
    RULES,
    showNow,
    sleep,
    until,
    url,
    work,
} from "./rig.mjs";

async function list(...filter) {
    const offsets = [];
    for await (const job of queue.jobs(...filter)) offsets.push(job.offset);
    return offsets;
}

export async function aCancelAbortsWhateverTheLock() {
    await queue.ensure({ ...RULES, lock_ms: 900_000 });
    let reason;
    const worker = work(async ({ id, signal }) => {
        await Promise.all([once(signal, "abort"), queue.cancel(id)]);
        reason = signal.reason;
    });
    await assert.rejects(queue.wait(await queue.add("job")), { outcome: "cancelled" });
    await until(() => reason instanceof kontiki.LockLost);
    await worker.end();
}

export async function aRefusedProgressCostsNoLock() {
    await queue.ensure({ ...RULES, tries: 1, lock_ms: 6000 });
    const by = await proxied((_, body) => body.includes('"progress"') && 400);
    const errors = [];
    const worker = work((job) => (job.progress(1), sleep(8000)), { by, onError: (error) => errors.push(error) });
    await queue.wait(await queue.add("job"));
    await worker.end();
    assert.equal(errors.filter(({ message }) => message.includes("progress of jobs is not shown")).length, 1);
}

export async function hooksWrapAddsAndRunsAndHideNoFailure() {
    await queue.ensure({ ...RULES, tries: 1 });
    const seen = [];
    const hook = (label) => ({
        aroundAdd(queue, jobs, next) {
            if (jobs[0].name === "forgotten") return;
            seen.push(`${label} adds ${jobs.map((job) => job.data)} to ${queue}`);
            return next();
        },
        aroundRun: (job, next) => next().catch((error) => seen.push(`${label} sees ${error.message}`)),
    });
    assert.throws(() => new kontiki.Client(url, { hooks: [hook] }), /aroundAdd, aroundRun or aroundStep/);
    const by = new kontiki.Client(url, { hooks: [hook("outer"), hook("inner")] });
    await assert.rejects(by.queue(name).add("forgotten"), /without calling next/);
    const added = await by.queue(name).add("job", 7);
    const worker = work(() => Promise.reject(new Error("spam")), { by });
    await assert.rejects(queue.wait(added), { reason: "Error: spam" });
    await worker.end();
    assert.deepEqual(seen, [
        `outer adds 7 to ${name}`,
        `inner adds 7 to ${name}`,
        "inner sees spam",
        "outer sees spam",
    ]);
}

export async function aHandlerHasItsOwnBackoffAndKnowsItsLastTry() {
    const HOUR = 3_600_000;
    await queue.ensure({ tries: 3, backoff_ms: HOUR, backoff_max_ms: HOUR });
    const tries = [];
    const fail = (job) => (tries.push(job), Promise.reject(new Error("no")));
    const errors = [];
    const worker = new kontiki.Worker(new kontiki.Client(url), name, { onError: (error) => errors.push(error) })
        .handle("fixed", fail, { backoffMs: 1, tries: 2 })
        .handle("computed", fail, { backoffMs: (job, error) => job.attempt * error.message.length })
        .handle("broken", fail, { backoffMs: () => "soon" })
        .handle("slow", ({ signal }) => sleep(HOUR, 0, { signal }), { backoffMs: 1, timeoutMs: 100 });
    const running = worker.run();
    for (const [kind, expected] of Object.entries({ fixed: [false, true], computed: [false, false, true], slow: [] })) {
        const added = await queue.add(kind);
        await assert.rejects(queue.wait(added), { outcome: "dead" });
        const { timestamp_ms } = await queue.get(added.id);
        assert.deepEqual(
            tries.splice(0).map((job) => [job.isLastTry, job.addedAt]),
            expected.map((isLast) => [isLast, new Date(timestamp_ms)]),
        );
    }
    const { id } = await queue.add("broken");
    await until(async () => (await queue.get(id)).due_ms > Date.now() + HOUR / 3);
    assert.deepEqual(await list("retrying", { error: "Error: no" }), [3]);
    assert.deepEqual(await list("retrying", { error: "x&y" }), []);
    assert.match(errors.join(), /backoffMs has failed.*'soon'/);
    worker.stop();
    await running;
}

export async function theConcurrencyChangesInARun() {
    await queue.ensure({ ...RULES, tries: 2 });
    const ends = [];
    const { worker, end, got } = work(() => new Promise((resolve) => ends.push(resolve)));
    const finish = (count) => ends.splice(0, count).forEach((resolve) => resolve());
    const holds = (locked, ready) =>
        until(async () => {
            const counts = await queue.describe();
            return ends.length === locked && counts.locked === locked && counts.ready === ready;
        });
    await fill(10);
    await holds(1, 9);
    worker.concurrency = 6;
    await holds(6, 4);
    worker.concurrency = 2;
    finish(3);
    await holds(3, 4);
    finish(3);
    await holds(2, 2);
    worker.concurrency = 50;
    await holds(4, 0);
    worker.concurrency = 5; // a take for 46 jobs is under way
    await fill(10);
    await holds(5, 9);
    assert.throws(() => (worker.concurrency = 0), RangeError);
    await Promise.all([end(), finish(5)]);
    assert(!got(kontiki.Aborted));
}

export async function aQueueListsRedrivesAndPurges() {
    await queue.ensure({ ...RULES, tries: 1 });
    const worker = work((job) => Promise.reject(new kontiki.Reject(job.data ? "spam & eggs" : "other")));
    for (const added of await fill(3)) await assert.rejects(queue.wait(added), kontiki.JobFailed);
    await worker.end();
    assert.deepEqual(await list("dead"), [0, 1, 2]);
    assert.deepEqual([await queue.redrive({ reason: "spam & eggs" }), await queue.redrive()], [2, 1]);
    assert.equal(await queue.purge(), 3);
    const added = await fill(450);
    assert.deepEqual(
        await list("ready"),
        added.map(({ offset }) => offset),
    );
    const twice = [];
    for (const data of numbers(2)) twice.push(await queue.add("job", data, { key: "a&b", id: "own", token: '"' }));
    assert.deepEqual(await list("unfinished", { key: "a&b" }), [(await queue.get(twice[1].id)).offset]);

    let purges = 0;
    const by = await proxied(() => ++purges && 504);
    await assert.rejects(by.queue(name).purge(), { name: "Unavailable", mayHaveEffect: true });
    assert.equal(purges, 1);
    await queue.ensure({ dead_letters: null });
    await assert.rejects(queue.redrive(), /keeps no dead letters/);
}

export async function otherCodeThatBlocksTheLoopDuringATakeCostsNoTry() {
    await queue.ensure({ ...RULES, lock_ms: 6000 });
    const [, second] = await fill(2);
    const attempts = [];
    const blockBeyondItsLock = () => {
        while (showNow(second.id).state !== "locked") block(200);
        for (const { lock_ends_ms } = showNow(second.id); showNow(second.id).lock_ends_ms <= lock_ends_ms + 6000; ) {
            block(500);
        }
    };
    const worker = work((job) => attempts.push(job.attempt) === 1 && setImmediate(blockBeyondItsLock) && null);
    await queue.wait(second);
    await worker.end();
    assert.deepEqual(attempts, [1, 1]);
}
