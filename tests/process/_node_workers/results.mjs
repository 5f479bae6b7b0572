// Results, progress, cancelling and priorities.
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

const KEPT = { ...RULES, results_ms: 3_600_000 };

export async function eachJobGetsItsOwnResult() {
    await queue.ensure(KEPT);
    const sizes = [1022, 1023, 262_142, 262_142].map((length) => "x".repeat(length));
    const results = [...sizes, 0, "", false, null, "17", "\ud800\0", "é".repeat(600), { url: ["ü"] }, ...numbers(30)];
    for (const options of [{ concurrency: 1 }, { concurrency: 8 }]) {
        const added = await fill(results.length);
        const worker = work((job) => (job.progress("busy"), results[job.data]), options);
        assert.deepEqual(await Promise.all(added.map((one) => queue.wait(one))), results);
        assert.deepEqual(await queue.wait(added[11].id), results[11]);
        const { result, progress } = await queue.get(added[11].id);
        assert.deepEqual([result, progress], [results[11], null]);
        await worker.end();
        assert(!worker.got(Error));
    }
    await assert.rejects(queue.wait("nobody"), { status: 404 });
    await assert.rejects(queue.wait({ partition: 0, offset: 0, id: "of an earlier queue" }), { status: 404 });
}

export async function aResultThatCannotBeStoredRunsNoJobAgain() {
    await queue.ensure(KEPT);
    const by = await proxied((_, body) => body.length > 20_000 && 413);
    const results = [1n, () => {}, "é".repeat(131_072), "x".repeat(30_000), "x".repeat(15_000), "y".repeat(15_000)];
    const added = await fill(results.length);
    const runs = [];
    const worker = work(({ data }) => (runs.push(data), results[data]), { by, concurrency: 6 });
    for (const [index, message] of [/BigInt/, /JSON can hold/, /262146 bytes/, /413/].entries()) {
        await assert.rejects(queue.wait(added[index]), { name: "KontikiError", message });
    }
    for (const index of [4, 5]) assert.equal(await queue.wait(added[index]), results[index]);
    await worker.end();
    assert.deepEqual(runs.sort(), numbers(6));
    assert(worker.got(kontiki.ResultLost));
}

export async function aRunningWorkerNoticesTheRule() {
    await queue.ensure({ ...RULES, results_ms: 0 });
    let encoded = 0;
    const worker = work(() => ({ toJSON: () => ++encoded }));
    await assert.rejects(queue.wait(await queue.add("job")), /dropped the job's result/);
    assert.equal(encoded, 0);
    await queue.ensure(KEPT);
    assert.equal(await queue.wait(await queue.add("job")), 1);
    await worker.end();
}

export async function progressAndResultsPassABlockedEventLoop() {
    await queue.ensure({ ...KEPT, tries: 1 });
    const added = await fill(3);
    const blockUntil = (index, field, value) => {
        while (showNow(added[index].id)[field] !== JSON.stringify(value)) block(300);
    };
    const results = ["small", "large".repeat(1000)];
    // Each last try comes in a request of its own, and these can overtake each other.
    const started = [];
    const handle = ({ data, progress }) => {
        if (started.push(data) < 3) return results[started.length - 1];
        results.forEach((result, turn) => blockUntil(started[turn], "result", result));
        assert.throws(() => progress("é".repeat(512)), /1026 bytes/);
        for (const total of [1000, 2000]) {
            for (let done = 1; done <= total; done++) progress({ done });
            blockUntil(data, "progress", { done: total });
        }
    };
    const worker = work(handle, { concurrency: 3 });
    for (const one of added) await queue.wait(one);
    await worker.end();
}

export async function aLateProgressShowsForNoOtherJob() {
    await queue.ensure({ ...RULES, tries: 1 });
    const added = await fill(2);
    let first;
    const worker = work(async (job) => {
        if (!first) return (first = job);
        job.progress("own");
        first.progress("late");
        await until(async () => (await queue.get(job.id)).progress);
        assert.equal((await queue.jobs("locked").next()).value.progress, "own");
    });
    await queue.wait(added[1]);
    await worker.end();
}

export async function aJobKeepsItsLevelAndItsHeaders() {
    await queue.ensure({ ...RULES, tries: 2 });
    await assert.rejects(queue.add("job", 0, { priority: 1 }), /highest, high, normal, low or lowest/);
    const levels = ["lowest", "low", undefined, "high", "highest"];
    const headers = { tenant: "Zoë" };
    const added = await queue.addMany(levels.map((priority) => ({ name: "job", priority, headers })));
    const seen = [];
    const worker = work((job) => {
        seen.push([job.priority, job.headers]);
        if (job.priority === "lowest" && !job.isLastTry) throw new Error("once");
    });
    await queue.wait(added[0]);
    await worker.end();
    assert.deepEqual(
        seen,
        ["highest", "high", "normal", "low", "lowest", "lowest"].map((level) => [level, headers]),
    );
}

/** The first try loses its lock, as in a crash. A last try that waited in the worker would be lost at the next crash. */
export async function aLastTryAfterACrashIsNotHeldBesideOtherJobs() {
    await queue.ensure({ ...RULES, tries: 2 });
    const suspect = await queue.add("suspect");
    await fetch(`${url}/queues/${name}/${name}/take?lock=2s&wait=20s`, { method: "POST" });
    await fill(20_000);
    let running = 0;
    let beside;
    const handle = async (job) => {
        if (job.name === "suspect") beside = [running, (await queue.describe()).locked];
        running += 1;
        await sleep(300 + 200 * (job.offset % 4));
        running -= 1;
    };
    const worker = work(handle, { concurrency: 4 });
    await queue.wait(suspect); // behind the backlog, it would come after 50 minutes
    await worker.end();
    assert.deepEqual(beside, [0, 1]);
}
