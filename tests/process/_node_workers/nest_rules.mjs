// Nest's durable providers, replaced providers and shutdown: nest_rules.mjs URL. It asserts, and then ends at SIGTERM.
import assert from "node:assert/strict";
import { createServer } from "node:http";

import { Inject, Injectable, Scope } from "@nestjs/common";
import { ContextIdFactory, NestFactory, REQUEST } from "@nestjs/core";
import { Client } from "kontiki";
import { getQueueToken, Handle, KontikiModule, KontikiWorkers } from "kontiki/nest";

const urls = process.argv[2];
const client = new Client(urls);

function start(queue, providers) {
    const imports = [KontikiModule.forRoot({ urls }), queue];
    return NestFactory.createApplicationContext({ module: class App {}, imports, providers }, { logger: false });
}

function handling(queue, run, dependency) {
    class Handler {
        constructor(injected) {
            this.injected = injected;
        }
    }
    Handler.prototype.run = run;
    if (dependency) Inject(dependency)(Handler, undefined, 0);
    Handle(queue, "job", { tries: 1 })(Handler.prototype, "run", { value: run });
    return Handler;
}

// The shutdown ends no wait of a handler before that handler is aborted.
const reports = client.queue("reports");
let started;
const Injected = handling("reports", function ({ id, signal }) {
    started();
    return this.injected.wait(id, { signal });
}, getQueueToken("reports"));
await reports.ensure();
const { id } = await reports.add("job");
for (let closes = 0; closes < 3; closes++) {
    const starting = new Promise((resolve) => (started = resolve));
    const app = await start(KontikiModule.registerQueue("reports", { worker: { graceMs: 50 } }), [Injected]);
    await starting;
    await app.close();
    assert.equal((await reports.get(id)).delivery_count, 0);
}

// A test replaces the queue's provider, as `overrideProvider` does.
const mocked = KontikiModule.registerQueue("reports");
mocked.providers[0] = { provide: getQueueToken("reports"), useValue: {} };
await reports.purge();
const tested = await start(mocked, [handling("reports", () => {})]);
assert(tested.get(KontikiWorkers).get("reports"));
await tested.close();

const trees = new Map();
ContextIdFactory.apply({
    attach(own, { headers: { tenant } }) {
        if (!trees.has(tenant)) trees.set(tenant, ContextIdFactory.create());
        return { resolve: (host) => (host.isTreeDurable ? trees.get(tenant) : own), payload: { tenant } };
    },
});
let pools = 0;
class Pool {
    constructor({ tenant }) {
        this.name = `${tenant} ${++pools}`;
    }
}
Injectable({ scope: Scope.REQUEST, durable: true })(Pool);
Inject(REQUEST)(Pool, undefined, 0);
const Mailer = handling("tenants", function () {
    return this.injected.name;
}, Pool);
await start(KontikiModule.registerQueue("tenants", { rules: { results_ms: 600_000 }, worker: { graceMs: 1e6 } }), [
    Pool,
    Mailer,
]);
const queue = client.queue("tenants");
for (const name of ["a 1", "b 2", "a 1"]) {
    assert.equal(await queue.wait(await queue.add("job", null, { headers: { tenant: name[0] } })), name);
}

// Without shutdown hooks, an idle server does not wait for the grace.
createServer().listen(0, "127.0.0.1", () => process.kill(process.pid, "SIGTERM"));
