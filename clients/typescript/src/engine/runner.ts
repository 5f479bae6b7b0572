import { join } from "node:path";
import { Worker as Thread } from "node:worker_threads";

import { nowMs } from "../clock.js";
import type { Settings } from "../transport.js";
import { DeliveredJob, type Delivery } from "./delivery.js";
import type { Handlers } from "./handlers.js";
import { unpack, type Plan, type ThreadData, type ToDispatcher, type ToRunner } from "./messages.js";
import { Slots } from "./slots.js";
import { ACCEPT, GIVE_BACK } from "./verdict.js";

// V8 would let the space for new objects grow to 48 MB over the first million jobs.
const THREAD_LIMITS = { maxYoungGenerationSizeMb: 6 };

/** The half of a worker on the application's thread. It starts the Dispatcher's thread, and runs the jobs from it. */
export class Runner {
    readonly #slots: Slots;
    readonly #running = new Map<number, DeliveredJob>();
    readonly #succeeded: number[] = [];
    #thread?: Thread;
    #isStopping = false;

    constructor(
        private readonly handlers: Handlers,
        private readonly settings: Settings,
        private readonly plan: Plan,
    ) {
        this.#slots = new Slots(plan.concurrency);
    }

    async run(): Promise<void> {
        if (this.#isStopping) return;
        const thread = this.#startThread();
        this.#thread = thread;
        try {
            await new Promise<void>((resolve, reject) => {
                thread.on("error", reject);
                thread.on("message", (message: ToRunner) => {
                    if (message.type !== "done") this.#receive(message);
                    else if (message.error) reject(unpack(message.error));
                    else resolve();
                });
            });
        } finally {
            this.#isStopping = true;
            for (const job of this.#running.values()) DeliveredJob.abort(job);
            await thread.terminate();
        }
    }

    stop(): void {
        this.#isStopping = true;
        this.#post({ type: "stop", at: nowMs() });
    }

    #startThread(): Thread {
        const asksForTokens = typeof this.settings.token === "function";
        const settings = asksForTokens ? { ...this.settings, token: undefined } : this.settings;
        const workerData: ThreadData = { plan: this.plan, settings, asksForTokens, slots: this.#slots.memory };
        // Node refuses some of the application's flags for a thread, such as --input-type.
        return new Thread(join(__dirname, "thread.js"), { workerData, execArgv: [], resourceLimits: THREAD_LIMITS });
    }

    #post(message: ToDispatcher): void {
        this.#thread?.postMessage(message);
    }

    #receive(message: Exclude<ToRunner, { type: "done" }>): void {
        switch (message.type) {
            case "start":
                // Each job gets its own task, so that its end is noted before the next handler can block.
                for (const [slot, delivery] of message.jobs) setImmediate(() => void this.#runJob(slot, delivery));
                break;
            case "abort": {
                const job = this.#running.get(message.slot);
                if (job) DeliveredJob.abort(job, unpack(message.error));
                break;
            }
            case "report":
                this.handlers.report(unpack(message.error), message.delivery && new DeliveredJob(message.delivery));
                break;
            case "needToken":
                void this.#sendToken();
        }
    }

    async #runJob(slot: number, delivery: Delivery): Promise<void> {
        const job = new DeliveredJob(delivery);
        const handler = this.handlers.find(job);
        let verdict = GIVE_BACK;
        if (!this.#isStopping && this.#slots.start(slot, nowMs() + handler.timeoutMs, job.attempt >= handler.tries)) {
            this.#running.set(slot, job);
            verdict = await this.handlers.run(handler, job);
            this.#running.delete(slot);
        }
        if (verdict === ACCEPT && this.#slots.succeed(slot)) {
            this.#announceSuccess(slot);
        } else {
            this.#slots.fail(slot);
            this.#post({ type: "ended", slot, verdict });
        }
    }

    /** The successes of one turn of the event loop share a message. */
    #announceSuccess(slot: number): void {
        if (this.#succeeded.length === 0) {
            setImmediate(() => this.#post({ type: "succeeded", slots: this.#succeeded.splice(0) }));
        }
        this.#succeeded.push(slot);
    }

    async #sendToken(): Promise<void> {
        const { token } = this.settings;
        try {
            if (typeof token === "function") this.#post({ type: "token", token: await token() });
        } catch (error) {
            this.#post({ type: "noToken", reason: error instanceof Error ? error.message : "" });
        }
    }
}
