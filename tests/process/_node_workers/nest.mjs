// An application of NestJS: nest.mjs URL WAY. It calls the decorators by hand, so it needs no compiler.
import { setTimeout as sleep } from "node:timers/promises";

import { Inject, Logger } from "@nestjs/common";
import { NestFactory, REQUEST } from "@nestjs/core";
import { Handle, InjectQueue, KontikiModule } from "kontiki/nest";

const [urls, way] = process.argv.slice(2);

class Handlers {
    constructor(queue) {
        this.queue = queue;
    }

    async onApplicationBootstrap() {
        await this.queue.addMany([{ name: "scoped", data: 1 }, { name: "scoped", data: 2 }, { name: way }]);
        await sleep(500);
        console.log("open");
    }

    onModuleDestroy() {
        console.log("closed");
    }

    async deploy() {
        process.kill(process.pid, "SIGTERM");
        await sleep(1000);
        console.log("finished", this.queue.name);
    }

    hang() {
        return new Promise(() => setInterval(() => {}, 1000));
    }
}

class Heir extends Handlers {}

class Scoped {
    constructor(request) {
        this.request = request;
    }

    scoped() {
        console.log("scoped", this.request.data);
    }
}

function handle({ prototype }, method, options) {
    Handle(way === "typo" ? "tpyo" : way, method, options)(prototype, method, { value: prototype[method] });
}

InjectQueue(way)(Heir, undefined, 0);
Inject(REQUEST)(Scoped, undefined, 0);
handle(Handlers, "deploy");
handle(Handlers, "hang", { timeoutMs: 100 });
handle(Scoped, "scoped");

const feature = { module: class Feature {}, imports: [KontikiModule.registerQueue(way)], providers: [Scoped] };
const root = KontikiModule.forRootAsync({ useFactory: async () => ({ urls, runWorkers: way !== "web" }) });
const providers = [Heir, { provide: "alias", useExisting: Heir }, { provide: "nothing", useValue: null }];
Logger.overrideLogger(false);
const app = await NestFactory.createApplicationContext({ module: class App {}, imports: [root, feature], providers });
app.enableShutdownHooks();
