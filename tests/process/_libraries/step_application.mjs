// The twin of step_application.py: step_application.mjs WAY PLAN. Times and names of options are Python's.
import { randomUUID } from "node:crypto";
import { existsSync, writeFileSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const require = createRequire(import.meta.url);
const kontiki = require("../../../clients/typescript");
const { FakeClient } = require("../../../clients/typescript/dist/testing.js");
const [isFake, plan] = [process.argv[2] === "fake", JSON.parse(process.argv[3])];

const say = (event, fields) => writeSync(1, `${JSON.stringify({ event, ...fields })}\n`);
const camel = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

function converted(options = {}) {
    const pairs = Object.entries(options).filter(([, value]) => value !== null);
    const isTime = (name) => ["timeout", "ttl", "delay", "grace"].includes(name);
    return Object.fromEntries(
        pairs.map(([name, value]) => (isTime(name) ? [`${name}Ms`, value * 1000] : [camel(name), value])),
    );
}

function fieldsOf(error) {
    const fields = { error: error.name, message: error.message, status: error.status ?? null };
    if (!(error instanceof kontiki.ChildFailed)) return fields;
    const children = error.children.map(({ cause, result }) => [cause, result]);
    return { ...fields, children, errors: error.failed.map((child) => child.error) };
}

class Declined extends Error {
    constructor(code) {
        super(`declined with ${code}`);
        this.code = code;
    }
}

function handle(job) {
    const [id, began] = [job.id, Date.now() / 1000];
    const run = async ([name, ...rest]) => (await instructions[name](...rest)) ?? null;
    const begin = ([name, ...rest]) => instructions[name](...rest);
    const instructions = {
        step: (name, inner) => job.step(name, () => (say("ran", { id, name, began }), run(inner))),
        no_function: () => job.step("a", 1),
        sleep: (name, seconds) => job.sleep(name, seconds * 1000),
        wait_for: (name, timeout = null) => job.waitFor(name, converted({ timeout })),
        call: (step, queue, inner, options) => job.call(step, queue, "run", inner, converted(options)),
        call_many(step, given, timeout = null) {
            const children = given.map((child) => ({ name: "run", ...converted(child) }));
            return job.callMany(step, children, converted({ timeout }));
        },
        async loop(count, [gateAt, gate]) {
            for (let number = job.cursor ?? 0; number < count; number++) {
                say("ran", { id, name: `item ${number}` });
                if (number === gateAt) await run(gate);
                await job.saveCursor(number + 1);
            }
            return job.cursor;
        },
        async each(...all) {
            const values = [];
            for (const one of all) values.push(await run(one));
            return values;
        },
        async together(...all) {
            if (all.some(([name]) => name !== "wait_for" && name !== "call")) return Promise.all(all.map(run));
            // It awaits them in turn, so a later one rejects while nothing handles it.
            const values = [];
            for (const one of all.map(begin)) values.push(await one);
            return values;
        },
        race: (...all) => Promise.race(all.map(run)),
        race_of_waits: (...all) => Promise.race(all.map((one) => begin(one).then((value) => value))),
        async remind(wait, limit, reminder) {
            const signal = begin(wait);
            if ((await Promise.race([signal, begin(limit)])) === undefined) await run(reminder);
            return await signal;
        },
        decline: () => Promise.reject(new Declined(51)),
        unless_declined: (inner, then, raises = false) =>
            run(inner).catch(async (error) => {
                if (!(error instanceof Declined)) throw error;
                const value = [error.code, error.message, await run(then)];
                if (raises === "snooze") throw new kontiki.Snooze(500, "", { cause: error });
                return raises ? Promise.reject(error) : value;
            }),
        stamped(step, values) {
            const childOf = (value) => ({ queue: "other", data: ["first", value, Date.now(), randomUUID()] });
            return instructions.call_many(step, values.map(childOf));
        },
        first: (value) => value,
        either: (gate, opened, closed) => run(existsSync(`open-${gate}`) ? opened : closed),
        catch: (inner, then = ["value", null]) =>
            run(inner).catch(async (error) => {
                if (!(error instanceof kontiki.KontikiError)) throw error;
                await run(then);
                return fieldsOf(error);
            }),
        hook: (inner, then) =>
            run(inner).catch(async (error) => {
                if (error instanceof kontiki.ChildFailed) await run(then);
                throw error;
            }),
        wrap: (inner) => run(inner).catch((cause) => Promise.reject(new Error("wrapped", { cause }))),
        swallow: (inner) => run(inner).catch((error) => error.name),
        async tell(name, inner) {
            const value = await run(inner);
            say("got", { id, name, value, at: Date.now() / 1000 + 0.001 });
            return value;
        },
        note: (name) => void say("ran", { id, name, attempt: job.attempt }),
        async hold(gate) {
            while (!existsSync(`open-${gate}`)) await sleep(20, null, { signal: job.signal });
        },
        pause: (seconds) => sleep(seconds * 1000),
        unlatch: (gate) => writeFileSync(`open-${gate}`, ""),
        value: (value) => value,
        text: (size) => "x".repeat(size),
        length: async (inner) => (await run(inner)).length,
        random: () => randomUUID(),
        no_list: () => ({ toJSON: () => [1, 2] }),
        is_list: async (inner) => Array.isArray(await run(inner)),
        no_json: () => new Set([1, 2]),
        fail: () => Promise.reject(new Error("failed on purpose")),
        reject: () => Promise.reject(new kontiki.Reject("rejected on purpose")),
    };
    return run(job.data);
}

const client = isFake ? new FakeClient() : new kontiki.Client(plan.urls, converted(plan.client));
const onError = (error, job) => say("error", { id: job?.id, ...fieldsOf(error) });
const worker = new kontiki.Worker(client, plan.queues, { onError, ...converted(plan.worker) }).handle("run", handle);

async function answer([queue, method, given, options]) {
    const owner = ["skip_timeouts", "queues"].includes(method) ? client : client.queue(queue);
    const value = await owner[camel(method)](...given, ...(Object.keys(options).length ? [converted(options)] : []));
    return { value: method === "children" ? await Array.fromAsync(value) : (value ?? null) };
}

async function drain() {
    await client.drain(worker).catch((error) => (say("error", fieldsOf(error)), drain()));
}

if (!isFake) worker.run().then(() => (say("end"), process.exit()));
for await (const line of createInterface({ input: process.stdin })) {
    const fields = await answer(JSON.parse(line)).catch(fieldsOf);
    if (isFake) await drain();
    say("answer", fields);
}
