// Programs that need a Python test for their signals, their flags or their broker.
import { copyFileSync, existsSync } from "node:fs";
import net from "node:net";

import { assert, block, fill, kontiki, name, never, queue, RULES, say, sleep, until, url, work } from "./rig.mjs";

async function addOne(rules) {
    await queue.ensure({ ...RULES, ...rules });
    return queue.add("job");
}

export async function oneJob() {
    const added = await addOne();
    const worker = work(() => {});
    await queue.wait(added);
    await worker.end();
}

export async function webServer(graceMs = 1000) {
    await addOne();
    net.createServer().listen(0, "127.0.0.1");
    await work(() => say("ready"), { graceMs: Number(graceMs) }).running;
    await sleep(100);
    say("cleaned up");
}

export async function ownListener() {
    await addOne();
    process.once("SIGTERM", () => {});
    await work(() => say("ready"), { graceMs: 0 }).running;
    await sleep(6000);
}

export async function longJob() {
    await addOne();
    const worker = work(() => (say("ready"), sleep(1e6)), { graceMs: Infinity });
    await worker.running;
    assert(worker.got(kontiki.GraceEnded));
}

export async function slowHandlers() {
    await queue.ensure();
    await fill(20);
    const render = () => {
        say("start");
        process.kill(process.pid, "SIGTERM");
        block(500);
    };
    await work(render, { concurrency: 20 }).running;
}

export async function closedLog() {
    await addOne();
    await work(() => (say("ready"), until(() => existsSync("go")))).running;
    await sleep(100);
}

export async function endlessLoop() {
    await queue.ensure(RULES);
    await fill(2);
    await work(() => block(Infinity), { concurrency: 4, timeoutMs: 100, graceMs: 5000 }).running;
}

export async function frozen(proxy) {
    const worker = work(() => say("ran"), { by: new kontiki.Client(proxy) });
    await until(() => worker.got(kontiki.LockLost));
    await worker.end();
}

export async function deadAddress(dead) {
    await queue.ensure();
    const began = Date.now();
    await new kontiki.Client([dead, url], { timeoutMs: 3_600_000 }).queue(name).pause();
    assert(Date.now() - began < 30_000, "it has waited for a whole attempt of 60 s");
}

export async function certificates() {
    const open = (files) => new kontiki.Client(url.replace("http", "https"), { caFile: "ca.pem", ...files });
    const files = { certFile: "app.pem", keyFile: "app.key" };
    assert.throws(() => open({ keyFile: "app.key" }), /needs certFile/);
    assert.throws(() => open({ ...files, keyFile: "ca.key" }), /Check keyFile/);
    assert.throws(() => new kontiki.Client(url, files), /Use https/);
    for (const bad of [{}, { certFile: "stranger.pem", keyFile: "stranger.key" }]) {
        await assert.rejects(open(bad).queue(name).ensure(), { name: "KontikiError", message: /Check certFile/ });
    }
    const secured = open(files).queue(name);
    await secured.ensure();
    const worker = work(() => {}, { by: open(files) });
    await secured.wait(await secured.add("job"));
    await worker.end();
}

/** The broker refuses the first certificate, as it would an expired one. The process trusts the broker's CA. */
export async function renewedCertificate() {
    const install = (from, kind) => copyFileSync(`${from}.${kind}`, `own.${kind}`);
    for (const kind of ["pem", "key"]) install("stranger", kind);
    const by = new kontiki.Client(url.replace("http", "https"), { certFile: "own.pem", keyFile: "own.key" });
    const secured = by.queue(name);
    install("app", "pem");
    await assert.rejects(secured.ensure(), { message: /Check certFile/ });
    install("app", "key");
    await secured.ensure();
    const added = await secured.add("job");
    const worker = work(() => {}, { by });
    await Promise.race([worker.running, secured.wait(added)]);
    await worker.end();
}

export async function leastRights() {
    const own = new kontiki.Client(url, { user: "app", password: "secret" }).queue(name);
    await own.ensure({ keep_ms: 3_600_000 });
    await own.ensure({ keep_ms: 3_600_000 });
    await assert.rejects(own.ensure({ keep_ms: 3_600_000, tries: 9 }), { status: 403 });
}

/** Has a worker for each queue. A sound job outlasts the crash beside it. */
export async function ledger(...queues) {
    const leaked = [];
    const kinds = {
        sound: () => sleep(600),
        compute() {
            for (const end = Date.now() + 100; Date.now() < end; );
        },
        crash: () => sleep(300).then(() => process.kill(process.pid, "SIGKILL")),
        async leak() {
            for (await sleep(300); ; ) leaked.push(Array(1e6).fill(0));
        },
        hang: never,
    };
    const handle = (job) => (say(`${job.id} ${job.attempt}`), kinds[job.name]());
    await Promise.all(queues.map((from) => work(handle, { from, concurrency: 6, timeoutMs: 5000 }).running));
}
