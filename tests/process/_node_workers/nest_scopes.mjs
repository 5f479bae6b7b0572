// Scoped factories, and waits in a shutdown of NestJS: nest_scopes.mjs URL. It asserts by itself.
import assert from "node:assert/strict";

import { Scope } from "@nestjs/common";
import { NestFactory, REQUEST } from "@nestjs/core";
import { getQueueToken, Handle, KontikiModule } from "kontiki/nest";

const warnings = [];
const logger = { log() {}, error: console.error, warn: (line) => warnings.push(line) };

function factory(name, options) {
    class Handler {
        run() {
            return name;
        }
    }
    Handle("scopes", name)(Handler.prototype, "run", { value: Handler.prototype.run });
    return { provide: Handler, useFactory: () => new Handler(), ...options };
}

async function start(graceMs, providers) {
    const imports = [
        KontikiModule.forRoot({ urls: process.argv[2] }),
        KontikiModule.registerQueue("scopes", { rules: { results_ms: 3_600_000 }, worker: { graceMs } }),
    ];
    const app = await NestFactory.createApplicationContext({ module: class App {}, imports, providers }, { logger });
    return [app, app.get(getQueueToken("scopes"))];
}

const [app, queue] = await start(200, [
    factory("request", { scope: Scope.REQUEST }),
    factory("transient", { scope: Scope.TRANSIENT }),
    factory("dependent", { inject: [REQUEST] }),
    factory("hidden", { scope: Scope.REQUEST, provide: "text" }),
]);
const [web, ofWeb] = await start(600_000, []);
assert.deepEqual(warnings.join().match(/@Handle\(.*?\)/g), ['@Handle("scopes", "hidden")']);

// Within its grace, a closed application still gets the results of other workers.
await web.close();
for (const name of ["request", "transient", "dependent"]) {
    assert.equal(await ofWeb.wait(await ofWeb.add(name, null, { delayMs: 200 })), name);
}

const late = await queue.add("request", null, { delayMs: 3_600_000 });
const ends = () => assert.rejects(queue.wait(late, { timeoutMs: Infinity }), /WaitTimeout.*application's shutdown/);
await Promise.all([ends(), app.close()]);
await ends();
