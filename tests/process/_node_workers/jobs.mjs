// A bad job harms no other, and its failure shows.
import { assert, block, fill, kontiki, name, never, numbers, queue, RULES, showNow, sleep, until, work } from "./rig.mjs";

export async function stuckSlotsEndTheWorker() {
    await queue.ensure({ ...RULES, tries: 1 });
    const worker = work((job) => job.name === "hang" && never(), { concurrency: 2, timeoutMs: 2000 });
    const first = await queue.add("hang");
    await until(() => worker.got(kontiki.HandlerStuck));
    await queue.wait(await queue.add("sound"));
    const second = await queue.add("hang");
    await assert.rejects(worker.running, kontiki.WorkerStuck);
    for (const added of [first, second]) await assert.rejects(queue.wait(added), { reason: "timeout" });
}

export async function aCancelledJobDoesNotEndTheWorker() {
    await queue.ensure({ ...RULES, lock_ms: 3000 });
    let reason;
    const worker = work(async (job) => {
        await queue.cancel(job.id);
        await until(() => job.signal.aborted);
        await sleep(3000);
        reason = job.signal.reason;
    });
    await queue.add("job");
    await until(() => reason);
    assert(reason instanceof kontiki.LockLost && reason instanceof kontiki.Aborted);
    assert(!worker.got(kontiki.HandlerStuck));
    await worker.end();
}

export async function aStuckHandlerKeepsItsKey() {
    await queue.ensure({ ...RULES, ordered: true });
    const writes = [];
    const store = async ({ data, attempt, signal }) => {
        if (data === "old" && attempt === 1) {
            await until(() => worker.got(kontiki.HandlerStuck));
            await sleep(1000);
        }
        writes.push(signal.reason?.name ?? data);
    };
    const worker = work(store, { concurrency: 4, timeoutMs: 2000 });
    const added = await queue.addMany(["old", "new"].map((data) => ({ name: "job", data, key: "ada" })));
    await queue.wait(added[1]);
    assert.deepEqual(writes, ["HandlerTimeout", "old", "new"]);
    await worker.end();
}

/** The jobs follow each other quickly. One of them blocks until its lock is renewed. */
export async function oneSlotRunsEachJobOnceAndRenewsItsLock() {
    await queue.ensure(RULES);
    const added = await fill(200);
    const runs = [];
    const worker = work(({ id, data, attempt }) => {
        runs.push(data);
        if (data === 50 && attempt === 1) throw new Error("once");
        if (data !== 150) return;
        for (const { lock_ends_ms } = showNow(id); showNow(id).lock_ends_ms === lock_ends_ms; ) block(1000);
    });
    await Promise.all([50, 150, 199].map((index) => queue.wait(added[index])));
    await worker.end();
    assert.deepEqual(runs.sort(), [...numbers(200), 50].sort());
    assert(!worker.got(kontiki.Aborted));
    assert.equal((await queue.describe()).locked, 0);
}

export async function oneSlotTimesOutAndStopsWithinABacklog() {
    await queue.ensure({ backoff_ms: 3_600_000, backoff_max_ms: 3_600_000 });
    const added = await fill(100);
    const handle = ({ data, signal }) => (data === 30 ? sleep(1e6, 0, { signal }) : void (data === 59 && worker.end()));
    const worker = work(handle, { timeoutMs: 2000 });
    await worker.running;
    assert.equal((await queue.get(added[30].id)).last_error, "timeout");
    const { ready, locked, waiting } = await queue.describe();
    assert.deepEqual([ready, locked, waiting], [40, 0, 1]);
}

export async function aLockShorterThanATakeServes() {
    await queue.ensure({ ...RULES, lock_ms: 1000, tries: null });
    const worker = work(() => {});
    await queue.wait(await queue.add("job", 1, { delayMs: 1700 }));
    await worker.end();
}

export async function anUnknownNameWaitsForAnotherWorker() {
    await queue.ensure({ ...RULES, tries: 1 });
    const old = work(() => {}, { handles: "mail" });
    const added = await queue.add("preview");
    await until(() => old.got(kontiki.UnknownName));
    const newer = work(() => {}, { handles: "preview" });
    await queue.wait(added);
    await old.end();
    const misspelled = await queue.add("prevew");
    await until(async () => (await queue.get(misspelled)).history.length > 1);
    assert.notEqual((await queue.get(misspelled)).state, "dead");
    await newer.end();
    const impatient = work(() => {}, { handles: "preview", unknownNameWaitMs: 1500 });
    await assert.rejects(queue.wait(misspelled), /no handler for the name 'prevew'/);
    await impatient.end();
}

export async function aFailureShowsItsCauses() {
    await queue.ensure({ ...RULES, tries: 2 });
    const cause = Object.assign(new Error("closed"), { password: "s3cret" });
    const loop = new Error("loop");
    loop.cause = loop;
    const errors = {
        "Error: fetch failed: all: closed; 7": new Error("fetch failed", {
            cause: new AggregateError([cause, 7], "all"),
        }),
        "Error: it is closed": new Error("it is closed", { cause }),
        "Error: closed": new kontiki.Retry(new Date(0), { cause }),
        "spam: closed": new kontiki.Reject("spam", { cause }),
        "Error: loop": loop,
        "SuppressedError: disposal: first; closed": new SuppressedError(cause, new Error("first"), "disposal"),
    };
    const lines = [];
    const levels = ["info", "warn", "error"].map((level) => [level, (line) => lines.push(`${level} ${line}`)]);
    const options = { onError: undefined, logger: Object.fromEntries(levels), name: "w" };
    const worker = work((job) => Promise.reject(errors[job.data]), options);
    for (const reason of Object.keys(errors)) {
        const added = await queue.add("a\nb", reason);
        await assert.rejects(queue.wait(added), { reason });
        const subject = `The job '${added.id}' ('a\\nb') of the queue '${name}'`;
        assert(lines.some((line) => line.startsWith(`error ${subject} is dead after try`) && line.includes(reason)));
    }
    await worker.end();
    assert.equal(lines.filter((line) => /^warn .* has failed in try 1: .*jobs\.mjs/s.test(line)).length, 5);
    assert.doesNotMatch(lines.join(), /s3cret/);
    assert.deepEqual(
        lines.filter((line) => line.startsWith("info")).map((line) => line.replace("info The worker w ", "")),
        [`has started: queues ${name}; concurrency 1.`, "is stopping.", "has stopped."],
    );
}
