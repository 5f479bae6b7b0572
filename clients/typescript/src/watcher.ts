import { randomUUID } from "node:crypto";

import { nowMs, setImmediate } from "./clock.js";
import type { Request, Transport } from "./transport.js";
import type { JobInfo, Place } from "./types.js";

/** Further waits poll. */
const WATCHES_MAX = 128;
const JOBS_MAX = 1000;
/** One request of a watch waits, and the other one replaces it. */
const REQUESTS_MAX = 2;
const HOLD_MS = 5000;
const SILENCE_MS = HOLD_MS + 2000;
/** Waits poll so long after a broker has been too old or too busy for them. */
const FALLBACK_MS = 10_000;

/** It gets the ended job, or nothing if the job must be looked up. */
type Listener = (job?: JobInfo) => void;

/** The waits that share a request. */
interface Watch {
    name: string;
    queue: string;
    partition: number;
    /** Each offset has at least one listener. */
    listeners: Map<number, Set<Listener>>;
    requests: number;
    /** The offsets of the newest request, until its answer. */
    asked?: number[];
    /** The watch needs another request. */
    isStale: boolean;
}

/** Lets the brokers report the ends of a client's jobs. Its requests hold up no other call. */
export class Watcher {
    readonly #watches = new Set<Watch>();
    #pollsUntil = 0;

    constructor(private readonly transport: Transport) {}

    /** Calls the listener once, and later. Returns a function that prevents this, or nothing if the caller must poll. */
    listen(queue: string, { partition, offset }: Place, listener: Listener): (() => void) | undefined {
        // A wrong offset must not fail the request of other waits.
        if (nowMs() < this.#pollsUntil || !Number.isSafeInteger(offset) || offset < 0) return undefined;
        const watch = this.#watchFor(queue, partition);
        if (!watch) return undefined;
        const listeners = watch.listeners.get(offset) ?? new Set();
        watch.listeners.set(offset, listeners.add(listener));
        this.#renew(watch);
        return () => {
            listeners.delete(listener);
            if (listeners.size > 0 || watch.listeners.get(offset) !== listeners) return;
            watch.listeners.delete(offset);
            // An open request would keep the process alive.
            if (watch.listeners.size === 0) this.#renew(watch);
        };
    }

    #watchFor(queue: string, partition: number): Watch | undefined {
        for (const watch of this.#watches) {
            if (watch.queue === queue && watch.partition === partition && watch.listeners.size < JOBS_MAX) return watch;
        }
        if (this.#watches.size === WATCHES_MAX) return undefined;
        const watch: Watch = {
            name: randomUUID(),
            queue,
            partition,
            listeners: new Map(),
            requests: 0,
            isStale: false,
        };
        this.#watches.add(watch);
        return watch;
    }

    /** The changes of one turn of the event loop share a request. */
    #renew(watch: Watch): void {
        if (!watch.isStale) setImmediate(() => this.#flush(watch));
        watch.isStale = true;
    }

    #flush(watch: Watch): void {
        if (watch.isStale && watch.requests < REQUESTS_MAX) {
            watch.isStale = false;
            if (watch.listeners.size > 0 || watch.asked?.length) void this.#ask(watch);
        }
        if (watch.requests === 0) this.#watches.delete(watch);
    }

    /** After a failure the waits look their jobs up. Those calls have the repeats, and report an error that lasts. */
    async #ask(watch: Watch): Promise<void> {
        const offsets = (watch.asked = [...watch.listeners.keys()]);
        const request: Request = {
            method: "POST",
            path: `/queues/${watch.queue}/wait?wait=${HOLD_MS}ms`,
            body: { partition: watch.partition, offsets, watch: watch.name },
        };
        watch.requests += 1;
        const answer = await this.transport
            .attempt<{ jobs?: JobInfo[]; look_up?: number[] }>(
                request,
                SILENCE_MS + this.transport.timeoutMs,
                SILENCE_MS,
            )
            .catch(() => undefined);
        watch.requests -= 1;
        // A busy broker begins no wait.
        if (answer?.error?.status === 429) this.#pollsUntil = nowMs() + FALLBACK_MS;
        for (const job of answer?.fields?.jobs ?? []) tell(watch, job.offset, job);
        for (const offset of answer?.fields?.look_up ?? offsets) tell(watch, offset);
        if (watch.asked === offsets) watch.asked = undefined;
        watch.isStale ||= !watch.asked || watch.listeners.size === 0;
        this.#flush(watch);
    }
}

function tell(watch: Watch, offset: number, job?: JobInfo): void {
    const listeners = watch.listeners.get(offset) ?? [];
    watch.listeners.delete(offset);
    for (const listener of listeners) listener(job);
}
