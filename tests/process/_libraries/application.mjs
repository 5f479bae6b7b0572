// The twin of application.py, for the TypeScript library. Its plan has Python's names, and times in seconds.
import assert from "node:assert";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import * as kontiki from "../../../clients/typescript/dist/index.js";

const plan = JSON.parse(process.argv[2]);
let client, worker;
let tokensGiven = 0;

function plain(_, value) {
    if (value?.isRepeat !== undefined) return { ...value, is_repeat: value.isRepeat };
    return value?.type === "Buffer" ? value.data : (value ?? null);
}

function say(event, fields) {
    console.log(JSON.stringify({ event, ...fields }, plain));
}

function shown(error) {
    const { name, message, status, code, outcome, reason } = error ?? {};
    return { kind: name, message, status, code, outcome, reason };
}

async function nextToken(file) {
    const tokens = (await readFile(file, "utf8")).split("\n");
    say("token");
    return tokens[Math.min(tokensGiven++, 1)];
}

const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

function translated({ token_file, ...given }) {
    const options = token_file ? { token: () => nextToken(token_file) } : {};
    for (const [name, value] of Object.entries(given)) {
        if (/^(timeout|backoff|ttl|retention|grace|delay|every|unknown_name_wait)$/.test(name)) options[`${camelCase(name)}Ms`] = value * 1000;
        else if (/_file|unique_id|skip_unfinished/.test(name)) options[camelCase(name)] = value ?? undefined;
        else options[name] = value;
    }
    return options;
}

async function hold({ id, signal }, obeys) {
    signal.addEventListener("abort", () => say("abort", { id }));
    while (!existsSync(`open-${id}`) && !(obeys && signal.aborted)) await sleep(50, null, { ref: false });
}

function work(job) {
    say("start", job);
    const [how, argument] = Array.isArray(job.data) ? job.data : [];
    switch (how) {
        case "hold":
        case "obey":
            return hold(job, how === "obey");
        case "block":
            while (!existsSync(`open-${job.id}`)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
            break;
        case "sleep":
            return sleep(argument * 1000);
        case "fail":
            throw new Error(argument);
        case "fail later":
            return sleep(0).then(() => Promise.reject(new Error(argument)));
        case "fail oddly":
            throw undefined;
        case "Reject":
            throw new kontiki.Reject(argument);
        case "Retry":
        case "Snooze":
            throw new kontiki[how](argument * 1000);
        case "group":
            throw new AggregateError(
                job.data.slice(1).map((kind) => (kind === "Reject" ? new AggregateError([new kontiki.Reject("blocked")]) : new Error(kind))),
            );
        case "await":
            return client.queue(job.queue).wait(argument, { timeoutMs: 600_000 });
        case "hold and stop":
            return hold(job, false).then(() => worker.stop());
        case "crash":
            if (job.attempt <= argument) process.kill(process.pid, "SIGKILL");
    }
}

async function onError(error, job) {
    say("error", { id: job?.id, ...shown(error) });
    throw new Error("onError fails too");
}

/** The worker then prefetches also on a slow machine. The program of its thread is a string. */
function beEager() {
    const engine = createRequire(new URL("../../../clients/typescript/dist/engine/", import.meta.url));
    const thread = engine("./thread-source.js");
    engine("./prefetch.js").QUICK_MS_MAX = 3_600_000;
    for (const constant of [/(const WORK_MS =) \d+/, /(const SLOW_MS =) \d+/]) {
        assert.match(thread.THREAD_SOURCE, constant);
        thread.THREAD_SOURCE = thread.THREAD_SOURCE.replace(constant, "$1 3600000");
    }
}

/** The forms are QUEUE, TOPIC/ and TOPIC/SUBSCRIPTION. */
function named(name) {
    const [topic, subscription] = name.split("/");
    if (subscription === undefined) return client.queue(name);
    return subscription ? client.topic(topic).subscription(subscription) : client.topic(topic);
}

async function call(client, queue, method, values, options) {
    if (method === "add_many") values = [values[0].map(translated)];
    if (method === "wait_in_background") {
        const wait = (_, offset) => client.queue(queue).wait({ partition: 0, offset }, { timeoutMs: 600_000 });
        return say("answer", { value: Array.from({ length: values[0] }, wait).length });
    }
    if (method === "add_at_once") {
        const add = ({ name, data, ...rest }) => client.queue(queue).add(name, data, translated(rest)).catch(shown);
        return say("answer", { value: await Promise.all(values[0].map(add)) });
    }
    try {
        const value = await named(queue)[camelCase(method)](...values, translated(options));
        const listed = [];
        if (method === "jobs") for await (const job of value) listed.push(job);
        say("answer", { value: method === "jobs" ? listed : value });
    } catch (error) {
        if (![kontiki.KontikiError, TypeError, RangeError].some((Kind) => error instanceof Kind)) throw error;
        say("answer", shown(error));
    }
}

try {
    client = new kontiki.Client(plan.urls, translated(plan.client));
    if (plan.queues) {
        const sources = plan.queues.map((name) => (name.includes("/") ? named(name) : name));
        const { has_listeners: hasListeners = true, is_eager: isEager, ...options } = plan.worker;
        if (isEager) beEager();
        worker = new kontiki.Worker(client, sources, { onError, ...translated(options) });
        for (const [name, choices] of Object.entries(plan.handlers)) worker.handle(name, work, translated(choices));
        if (hasListeners) {
            worker.on("completed", ({ id }) => say("completed", { id }));
            worker.on("failed", ({ id }, error, is_dead) => say("failed", { id, is_dead, message: error?.message }));
        }
        await worker.run();
    } else {
        for await (const line of createInterface(process.stdin)) await call(client, ...JSON.parse(line));
    }
    say("end");
} catch (error) {
    say("end", shown(error));
}
