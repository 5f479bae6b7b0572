// The twin of flow_application.py, for the TypeScript library. Its calls have Python's names, and times in seconds.
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";

import * as kontiki from "../../../clients/typescript/dist/index.js";
import { FakeClient } from "../../../clients/typescript/dist/testing.js";

const plan = JSON.parse(process.argv[2]);
const { is_fake: isFake, ...options } = plan.client;
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

/** Translates options, jobs and lists of them. */
function translated(given) {
    if (Array.isArray(given)) return given.map(translated);
    if (typeof given !== "object" || given === null) return given;
    const fields = Object.entries(given).map(([name, value]) => {
        if (name === "delay" || name === "timeout") return [`${name}Ms`, value * 1000];
        if (name === "on_failure") return ["onFailure", translated(value)];
        return [name === "unique_id" || name === "may_be_empty" ? camelCase(name) : name, value];
    });
    return Object.fromEntries(fields);
}

const client = isFake ? new FakeClient() : new kontiki.Client(plan.urls, translated(options));

function say(fields) {
    const plain = (_, value) => {
        if (value?.isRepeat !== undefined) return { ...value, is_repeat: value.isRepeat };
        if (value?.onFailure !== undefined) return { ...value, on_failure: value.onFailure };
        return value instanceof Map ? [...value] : (value ?? null);
    };
    console.log(JSON.stringify({ event: "answer", ...fields }, plain));
}

const shown = ({ name, message, status }) => ({ kind: name, message, status });

async function handle(job, tries) {
    const seen = { id: job.id, batch: job.batch, after: job.after };
    const [how, argument] = Array.isArray(job.data) ? job.data : [];
    try {
        if (how === "fail" && !existsSync("mended")) throw new Error("broken");
        if (how === "results") seen.results = await job.results();
        if (how === "fail until" && !existsSync(argument)) throw new Error(`no ${argument}`);
        if (how === "failure") {
            const { jobId, jobName, ...failure } = await job.failure();
            seen.failure = { ...failure, job_id: jobId, job_name: jobName };
            seen.results = await job.results();
        }
        if (how === "add") await client.queue(job.queue).addMany(translated(argument.map((one) => ({ ...one, batch: job.batch }))));
        return how === "return" ? argument : undefined;
    } catch (error) {
        seen.error = shown(error);
        throw error;
    } finally {
        tries.push(seen);
    }
}

async function work(queue, count, concurrency = 1, burst = false) {
    const tries = [];
    const worker = new kontiki.Worker(client, [queue], { concurrency, burst, onError: () => {} });
    worker.handle("*", (job) => handle(job, tries), { tries: 1 });
    let ends = 0;
    for (const event of ["completed", "failed"]) worker.on(event, () => ++ends >= count && !isFake && worker.stop());
    for (let isDrained = !isFake; !isDrained; ) {
        const before = tries.length;
        isDrained = await client.drain(worker).then(
            () => true,
            (error) => (tries.length > before ? false : Promise.reject(error)),
        );
    }
    if (count > 0 && !isFake) await worker.run();
    return tries;
}

async function call(name, method, values, given) {
    if (method === "work") return work(name, ...values);
    const hasJobs = method === "add_many" || method === "add_flow";
    const last = Object.keys(given).length > 0 ? [translated(given)] : [];
    const value = await client.queue(name)[camelCase(method)](...(hasJobs ? translated(values) : values), ...last);
    if (method !== "jobs") return value;
    const listed = [];
    for await (const job of value) listed.push(job);
    return listed;
}

for await (const line of createInterface(process.stdin)) {
    try {
        say({ value: await call(...JSON.parse(line)) });
    } catch (error) {
        if (![kontiki.KontikiError, TypeError, RangeError].some((Kind) => error instanceof Kind)) throw error;
        say(shown(error));
    }
}
