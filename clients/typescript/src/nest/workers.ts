import { Logger } from "@nestjs/common";
import type { ModulesContainer } from "@nestjs/core";

import type { Client } from "../client.js";
import { setImmediate } from "../clock.js";
import { Worker, type WorkerOptions } from "../worker.js";
import { findHandlers } from "./handle.js";

/** The application's workers: one for each queue that has a handler. */
export class KontikiWorkers {
    readonly #options = new Map<string, WorkerOptions | undefined>();
    readonly #workers = new Map<string, Worker>();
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
        for (const { queue, name, work, options } of findHandlers(this.modules)) {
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
        for (const worker of this.#workers.values()) worker.stop();
        await Promise.all(this.#runs);
    }

    #newWorker(queue: string): Worker {
        if (!this.#options.has(queue)) {
            throw new Error(`@Handle names an unknown queue. Import KontikiModule.registerQueue("${queue}").`);
        }
        const log = new Logger("Kontiki");
        const logger = { info: log.log.bind(log), warn: log.warn.bind(log), error: log.error.bind(log) };
        return new Worker(this.client, queue, { logger, ...this.#options.get(queue) });
    }

    /** An application without its worker would look healthy. The uncaught error lets a supervisor restart it. */
    async #crash(error: unknown): Promise<void> {
        await this.stop();
        setImmediate(() => {
            throw error;
        });
    }
}
