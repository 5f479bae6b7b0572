// The worker as an application sees it. The folder `engine` does its work.
import { AsyncResource } from "node:async_hooks";
import { hostname } from "node:os";

import { checkCount, checkMs, checkOptions, checkQueueName, checkText } from "./checks.js";
import { Client } from "./client.js";
import { Handlers } from "./engine/handlers.js";
import { PREFETCH_TRIES_MIN } from "./engine/prefetch.js";
import { Runner } from "./engine/runner.js";
import { watchSignals } from "./engine/signals.js";
import { defaultPatienceMs, UnknownNames } from "./engine/unknown-names.js";
import { WorkerLog, type Listeners } from "./engine/worker-log.js";
import { needsBroker } from "./errors.js";
import type { HandlerOf, JobTypes, NameOf, Untyped } from "./job-types.js";
import type { Job } from "./job.js";
import { checkLogger, STDERR, type Logger } from "./logger.js";
import type { Subscription } from "./topic.js";

/** @internal */
export const GRACE_MS = 25_000;

export interface WorkerOptions {
    /** The number of handlers that run at once. Default: 1. */
    concurrency?: number;
    /** The time that running jobs get after a stop, before they are aborted and given back. Default: 25,000. */
    graceMs?: number;
    /** Gets the errors of handlers and of requests, each with its job if it has one. The default logs them. */
    onError?: (error: unknown, job: Job | undefined) => unknown;
    /** The console and the commands show it for this worker. Default: `HOST:PID`. */
    name?: string;
    /** Gets the start, the stop, and each failure that `onError` does not get. The default writes to stderr. */
    logger?: Logger;
    /** With false, the worker ignores SIGTERM and SIGINT, and never ends the process. Default: true. */
    signals?: boolean;
    /**
     * Jobs of a name without a handler wait so long for another worker, and then fail.
     * Default: no limit in a queue, and 900,000 in a subscription.
     */
    unknownNameWaitMs?: number;
    /** The worker stops once it has no job, and none has come for 2 seconds, or for 4 while followers wait. Default: false. */
    burst?: boolean;
    /**
     * The worker locks so many jobs beyond its slots. A stop gives them back, and a crash costs them a try.
     * By default it holds about 20 ms of quick jobs, and no slow ones. 0 turns that off.
     */
    prefetch?: number;
}

export interface HandleOptions {
    /** A failure in this attempt makes the job a dead letter. It may exceed the queue's tries, unless those are 1. */
    tries?: number;
    /** After this time the job is aborted, and the try has failed. Default: one hour. */
    timeoutMs?: number;
    /** The wait after a failure, in place of the queue's back-off. A function may give undefined, and gets no timeouts. */
    backoffMs?: number | ((job: Job, error: unknown) => number | undefined);
}

/**
 * Runs the jobs of some queues. A thread renews their locks, also while a handler blocks the event loop.
 * A job can run twice, so make that harmless.
 *
 * @example
 * const worker = new Worker(client, ["mail"], { concurrency: 20 });
 * worker.handle<Mail>("welcome", (job) => sendWelcome(job.data, job.signal));
 * await worker.run();
 */
export class Worker<Jobs extends JobTypes<Jobs> = Untyped> {
    readonly #handlers: Handlers;
    readonly #runner: Runner;
    readonly #isFake: boolean;
    #hasRun = false;

    /**
     * @param queues In strict order, as `["urgent", "mail"]`, or all with weights, as `["urgent:3", "mail:1"]`.
     * One subscription may stand in their place.
     */
    constructor(
        client: Client,
        queues: string | Subscription | readonly string[] | readonly Subscription[],
        options: WorkerOptions = {},
    ) {
        checkOptions(options, [
            "concurrency",
            "graceMs",
            "onError",
            "name",
            "logger",
            "signals",
            "unknownNameWaitMs",
            "burst",
            "prefetch",
        ]);
        const { concurrency = 1, graceMs = GRACE_MS, onError, logger = STDERR } = options;
        const { signals = true, unknownNameWaitMs, burst = false, prefetch } = options;
        if (onError !== undefined && typeof onError !== "function") throw new TypeError("onError must be a function.");
        if (typeof signals !== "boolean") throw new TypeError("signals must be true or false.");
        if (typeof burst !== "boolean") throw new TypeError("burst must be true or false.");
        const settings = Client.settingsOf(client);
        const plan = {
            name: checkName(options.name),
            ...sourcesOf([queues].flat(), settings.prefix ?? ""),
            concurrency: checkCount("concurrency", concurrency),
            prefetch: prefetch === undefined ? undefined : checkCount("prefetch", prefetch, 0),
            graceMs: checkMs("graceMs", graceMs),
            signals,
            burst,
        };
        const log = new WorkerLog(plan, checkLogger(logger), onError);
        const unknownNames = new UnknownNames(
            unknownNameWaitMs === undefined
                ? defaultPatienceMs(plan.group !== undefined)
                : checkMs("unknownNameWaitMs", unknownNameWaitMs),
        );
        this.#handlers = new Handlers(log, unknownNames, (queue) => client.queue(queue), client.hooks);
        this.#runner = new Runner(plan, settings, this.#handlers, log);
        this.#isFake = client.isFake;
    }

    /** The number of handlers that run at once. It can change while the worker runs. Lowering it aborts nothing. */
    get concurrency(): number {
        return this.#runner.plan.concurrency;
    }

    set concurrency(count: number) {
        this.#runner.resize(checkCount("concurrency", count));
    }

    /**
     * Sets the handler for the jobs of one name. The name `"*"` gets all jobs without a handler of their own.
     *
     * @param handler If it returns or resolves, the job is accepted with that result. If it throws, the job is tried
     * again; see also `Reject`, `Retry` and `Snooze`.
     */
    handle<Data = unknown, Name extends NameOf<Jobs> | "*" = NameOf<Jobs>>(
        name: Name,
        handler: HandlerOf<Jobs, Name, Data>,
        options: HandleOptions = {},
    ): this {
        const { tries, timeoutMs = 3_600_000, backoffMs } = checkOptions(options, ["tries", "timeoutMs", "backoffMs"]);
        if (backoffMs !== undefined && typeof backoffMs !== "function") checkMs("backoffMs", backoffMs);
        this.#handlers.add(name, {
            work: handler as (job: Job) => unknown,
            tries: tries === undefined ? Infinity : checkCount("tries", tries),
            timeoutMs: checkMs("timeoutMs", timeoutMs, 1),
            backoffMs,
        });
        if (tries !== undefined && tries < PREFETCH_TRIES_MIN) this.#runner.note("hasFewTries");
        return this;
    }

    /**
     * Adds a listener for the end of each try. Its own error is logged, and changes nothing.
     *
     * @param event `completed` gives the job. `failed` gives the job, the error, and whether the job is now dead.
     */
    on(event: "completed", listener: (job: Job) => unknown): this;
    on(event: "failed", listener: (job: Job, error: unknown, isDead: boolean) => unknown): this;
    on(event: keyof Listeners, listener: Listeners["failed"]): this {
        if (event !== "completed" && event !== "failed") {
            throw new TypeError(`A worker has the events 'completed' and 'failed', and not '${String(event)}'.`);
        }
        if (typeof listener !== "function") throw new TypeError("A listener must be a function.");
        this.#runner.log.listeners[event].push(listener as Listeners["completed"]);
        if (event === "completed") this.#runner.note("tellsCompleted");
        return this;
    }

    /**
     * Works until `stop`, SIGTERM or SIGINT, and outlasts outages. It resolves when the running jobs are settled, and at
     * most `graceMs` plus 5 seconds after the stop.
     *
     * @throws {KontikiError} A queue does not exist, or the login or a right is refused. Running jobs end first.
     * @throws {WorkerStuck} All handlers ignore their aborts. End the process.
     */
    async run(): Promise<void> {
        if (this.#handlers.isEmpty) throw new Error("The worker has no handler. Call handle() before run().");
        if (this.#isFake) throw needsBroker("Unlike client.drain(worker), run()");
        if (this.#hasRun) throw new Error("A worker runs only once. Make a new Worker.");
        this.#hasRun = true;
        const unwatch = this.#runner.plan.signals ? watchSignals(this.#runner) : undefined;
        try {
            await this.#runner.run();
        } finally {
            unwatch?.();
        }
    }

    /** Starts no further job, and returns at once, so a handler may call it. Await `run()` for the end. */
    stop(): void {
        this.#runner.stop();
    }

    /** @internal For a framework that owns the process. */
    withoutCleanup(): this {
        this.#runner.plan.hasNoCleanup = true;
        return this;
    }

    /** @internal For a FakeClient. */
    get inline() {
        return {
            queues: this.#runner.plan.queues.map((queue) => queue.replace(/:.*/, "")),
            group: this.#runner.plan.group,
            run: (...given: Parameters<Handlers["runInline"]>) =>
                new AsyncResource("KontikiJob").runInAsyncScope(() => this.#handlers.runInline(...given)),
        };
    }
}

function checkName(name: string | undefined): string {
    // The names of pods differ at their ends.
    if (name === undefined) return `${hostname().split(".")[0]}:${process.pid}`.replace(/[^\w:-]/g, "-").slice(-40);
    if (/^[\w.:@-]{1,40}$/.test(checkText("name", name))) return name;
    throw new TypeError(`The name of a worker has 1 to 40 letters, digits and characters of ._-:@, unlike '${name}'.`);
}

function sourcesOf(sources: (string | Subscription)[], prefix: string): { queues: string[]; group?: string } {
    const [source] = sources.flatMap((one) => (one as Subscription | undefined)?.source ?? []);
    if (!source) return { queues: checkQueues(sources as string[]) };
    if (sources.length > 1) {
        throw new TypeError("A subscription needs a worker of its own. A process can run several workers.");
    }
    if (source.prefix !== prefix) {
        throw new TypeError("The subscription is of a client with another prefix than the worker's.");
    }
    return { queues: [source.topic], group: source.group };
}

function checkQueues(queues: string[]): string[] {
    const names = new Set(
        queues.map((queue) => checkQueueName(typeof queue === "string" ? queue.replace(/:[1-9]\d*$/, "") : queue)),
    );
    if (queues.length === 0 || names.size < queues.length) {
        throw new TypeError("Name at least one queue, and each queue once.");
    }
    if (new Set(queues.map((queue) => queue.includes(":"))).size > 1) {
        throw new TypeError('Give a weight to all queues or to none, as in ["urgent:3", "mail:1"].');
    }
    return queues;
}
