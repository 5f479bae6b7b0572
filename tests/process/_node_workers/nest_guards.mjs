// The start names the handlers whose guards or interceptors do not run: nest_guards.mjs URL.
import assert from "node:assert/strict";

import { Controller, UseGuards, UseInterceptors } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Handle, KontikiModule } from "kontiki/nest";

const guard = UseGuards({ canActivate: () => false });
const interceptor = UseInterceptors({ intercept: (_, next) => next.handle() });

function handling(name, { onMethod, onClass = [] } = {}) {
    class Handler {
        run() {}
    }
    const descriptor = Object.getOwnPropertyDescriptor(Handler.prototype, "run");
    onMethod?.(Handler.prototype, "run", descriptor);
    Handle("guarded", name)(Handler.prototype, "run", descriptor);
    for (const decorate of onClass) decorate(Handler);
    return Handler;
}

const warnings = [];
const logger = { log() {}, error: console.error, warn: (line) => warnings.push(line) };
const imports = [KontikiModule.forRoot({ urls: process.argv[2], runWorkers: false }), KontikiModule.registerQueue("guarded")];
const providers = [handling("plain"), handling("method", { onMethod: guard }), handling("class", { onClass: [interceptor] })];
const controllers = [handling("routes", { onClass: [Controller(), guard] })];
const app = await NestFactory.createApplicationContext({ module: class App {}, imports, providers, controllers }, { logger });
await app.close();
assert.deepEqual(
    warnings.map((line) => /"(\w+)"\) has guards/.exec(line)[1]),
    ["method", "class"],
);
