import { Logger } from "@nestjs/common";
import type { ModulesContainer } from "@nestjs/core";

import type { Client } from "../client.js";
import { nowMs, setImmediate } from "../clock.js";
import { GRACE_MS, Worker, type WorkerOptions } from "../worker.js";
import { findHandlers, findHidden } from "./handle.js";

/** The application's workers: one for each queue that has a handler. */
export class KontikiWorkers {
    readonly #options = new Map<string, WorkerOptions | undefined>();
    readonly #workers = new Map<string, Worker>();
    readonly #log = new Logger("Kontiki");
    readonly #runs: Promise<void>[] = [];

    /** @internal */
    constructor(
        private readonly client: Client,
        private readonly modules: ModulesContainer,
        private readonly mayRun: boolean,
    ) {}

    /** Gives a queue's worker, for its `concurrency` or for `FakeClient.drain`. */
    get(queue: string): Worker {
        const worker = this.#workers.get(queue);
        if (worker) return worker;
        throw new Error(`The queue '${queue}' has no worker. It needs a method with @Handle, and app.init().`);
    }

    /** @internal */
    register(queue: string, options: WorkerOptions | undefined): void {
        const earlier = this.#options.get(queue);
        if (options && earlier) throw new TypeError(`Give the worker's options for the queue '${queue}' only once.`);
        this.#options.set(queue, options ?? earlier);
    }

    /** @internal */
    prepare(): void {
        this.client.waitLimit.endsAt = Infinity; // tests may give one client to several applications in turn
        const handlers = [...findHandlers(this.modules)];
        for (const { queue, name } of findHidden(this.modules, handlers)) {
            if (!this.#options.has(queue)) continue;
            this.#log.warn(
                `@Handle("${queue}", "${name}") was found in no provider, so it does not run. ` +
                    "If a scoped useFactory creates its class, make that class the provider's token.",
            );
        }
        for (const { queue, name, work, options, hasEnhancers } of handlers) {
            if (hasEnhancers) {
                this.#log.warn(
                    `@Handle("${queue}", "${name}") has guards, interceptors, pipes or filters, ` +
                        "which do not run for jobs. Use the option hooks of forRoot.",
                );
            }
            if (!this.#workers.has(queue)) this.#workers.set(queue, this.#newWorker(queue));
            this.get(queue).handle(name, work, options);
        }
    }

    /** @internal */
    start(): void {
        if (!this.mayRun || this.client.isFake) return;
        for (const worker of this.#workers.values()) {
            this.#runs.push(worker.run().catch((error: unknown) => void this.#crash(error)));
        }
    }

    /** @internal */
    async stop(): Promise<void> {
        // Nest waits for open requests. Their waits get the whole grace, because another process may run their jobs.
        const graces = [...this.#options.values()].map((options) => options?.graceMs ?? GRACE_MS);
        const endsAt = nowMs() + (graces.length > 0 ? Math.max(...graces) : GRACE_MS);
        for (const worker of this.#workers.values()) worker.stop();
        await Promise.all(this.#runs);
        // A handler's wait must not end before its abort, because that would fail its try.
        this.client.waitLimit.endsAt = endsAt;
    }

    #newWorker(queue: string): Worker {
        if (!this.#options.has(queue)) {
            throw new Error(`@Handle names an unknown queue. Import KontikiModule.registerQueue("${queue}").`);
        }
        const log = this.#log;
        const logger = { info: log.log.bind(log), warn: log.warn.bind(log), error: log.error.bind(log) };
        return new Worker(this.client, queue, { logger, ...this.#options.get(queue) }).withoutCleanup();
    }

    /** An application without its worker would look healthy. The uncaught error lets a supervisor restart it. */
    async #crash(error: unknown): Promise<void> {
        await this.stop();
        setImmediate(() => {
            throw error;
        });
    }
}
