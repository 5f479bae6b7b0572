// A client's calls, with connections that fail.
import http from "node:http";
import net from "node:net";

import { assert, client, fill, kontiki, listen, name, numbers, queue, RULES, until, url, work } from "./rig.mjs";

const HOUR = 3_600_000;
const queueAt = (urls, timeoutMs) => new kontiki.Client(urls, { timeoutMs }).queue(name);

/** Passes connections on to the broker. It drops the bytes for which `passes` gives false. */
function balancer(passes) {
    const { hostname, port } = new URL(url);
    const server = net.createServer((front) => {
        const back = net.connect(port, hostname);
        for (const side of [front, back]) side.unref().on("error", () => front.destroy());
        back.pipe(front).on("data", (bytes) => passes(front, bytes) && back.write(bytes));
    });
    return listen(server);
}

export async function forgottenConnectionsCostOneAttempt() {
    await queue.ensure();
    const old = new Set();
    let hasFailedOver = false;
    let dropped = 0;
    const passes = (front) => (hasFailedOver ? !(old.has(front) && ++dropped) : old.add(front));
    const remote = queueAt(await balancer(passes), HOUR);
    await Promise.all(numbers(4).map(() => remote.describe()));
    hasFailedOver = true;
    const began = Date.now();
    await remote.add("job");
    assert(Date.now() - began < 30_000, "it has waited for a whole attempt of 60 s");
    assert.deepEqual([dropped, (await queue.describe()).written], [1, 1]);
}

export async function aLostVerdictOfOneSlotIsRepeated() {
    await queue.ensure(RULES);
    const added = await fill(40);
    let verdicts = 0;
    const cuts = (front, bytes) => bytes.includes("/next") && ++verdicts % 7 === 0 && front.destroy();
    const runs = [];
    const by = new kontiki.Client(await balancer((front, bytes) => !cuts(front, bytes)));
    const worker = work((job) => runs.push(job.data), { by });
    for (const job of added) await queue.wait(job);
    await worker.end();
    assert.deepEqual(runs, numbers(40));
    assert(worker.got(kontiki.Unavailable));
}

export async function callsShareFewConnections() {
    let connections = 0;
    const server = http.createServer((_, answer) => answer.end("{}")).on("connection", () => connections++);
    const remote = queueAt(await listen(server), HOUR);
    await Promise.all(numbers(300).map(() => remote.pause()));
    assert.equal(connections, 32);
}

export async function callsAndWorkersObeyRetryAfter() {
    for (const status of [429, 503]) {
        const times = { pause: [], take: [] };
        const server = http.createServer((request, answer) => {
            const seen = times[/pause|take/.exec(request.url)];
            if (seen?.push(performance.now()) === 1) answer.writeHead(status, { "Retry-After": "2" });
            setTimeout(() => answer.end('{"lock_ms":30000}'), 20);
        });
        const by = new kontiki.Client(await listen(server));
        const worker = work(() => {}, { by });
        await by.queue(name).pause();
        await until(() => times.take.length > 1);
        await worker.end();
        for (const [first, second] of Object.values(times)) assert(second - first >= 2000);
    }
}

export async function anAddKnowsWhetherItWasSent() {
    const server = net.createServer((socket) => socket.once("data", () => (server.close(), socket.destroy())));
    const remote = queueAt(await listen(server), 3000);
    await assert.rejects(remote.add("job"), { mayHaveEffect: true, message: /may be stored/ });
    await assert.rejects(remote.add("job"), { mayHaveEffect: false, message: /The jobs are not stored\.$/ });
}

export async function ensureTakesOtherSpellingsAndKeepsPartitions() {
    const rules = { replication_factor: 1, rate: "5/60s", key_rate: "unlimited", tries: Infinity };
    for (const same of [rules, rules]) await queue.ensure(same);
    for (const partitions of [2, 1]) await client.queue("grown").ensure({ partitions });
    assert.equal((await client.queue("grown").describe()).partitions, 2);
}

export async function aPastTimeMeansNow() {
    await queue.ensure();
    const times = [-3, new Date(0), new Date(Date.now() + HOUR)];
    const added = await queue.addMany(times.map((delayMs) => ({ name: "job", delayMs })));
    await until(async () => (await queue.describe()).ready === 2);
    assert(Math.abs((await queue.get(added[2].id)).due_ms - times[2]) < 60_000);
    await assert.rejects(queue.add("job", 1, { delayMs: new Date("soon") }), /delayMs.*Invalid Date/);
    assert.equal(new kontiki.Snooze(-1).waitMs, 0);
}

export async function slipsGetClearErrors() {
    await assert.rejects(queue.wait({}), /result of add/);
    await assert.rejects(queue.cancel({}), /id of a job/);
    await assert.rejects(queue.get(undefined), /id of a job/);
    await assert.rejects(queue.ensure(7), /as an object/);
    assert.throws(() => new kontiki.Client("https://a,https://b"), /as a list/);
    for (const option of ["logger", "signals", "unknownNameWaitMs"]) {
        assert.throws(() => work(() => {}, { [option]: "no" }), new RegExp(`${option} must`));
    }
}
