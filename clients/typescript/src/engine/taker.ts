import type { Backoff, Failure } from "../backoff.js";
import { nowMs } from "../clock.js";
import { isFinal, type KontikiError } from "../errors.js";
import { BATCH_MAX } from "./batches.js";
import type { Holdings } from "./holdings.js";
import type { Lease } from "./lease.js";
import type { Plan } from "./messages.js";
import type { Prefetch } from "./prefetch.js";
import type { Reporter } from "./reporter.js";
import { TAKE_WAIT_MS, type Ask, type Reply, type Routes } from "./routes.js";
import type { Settler } from "./settler.js";

const BRIEF_WAIT_MS = 20; // leaves most of their time to the prefetched jobs of the answer
const PAUSE_MS_MAX = 30_000; // after a failure, whatever Retry-After says
const SINGLE_TAKE: Ask = { slots: 1, prefetch: 0, waitMs: TAKE_WAIT_MS };

interface Parts {
    plan: Plan;
    routes: Routes;
    held: Holdings;
    prefetch: Prefetch;
    settler: Settler;
    reporter: Reporter;
    onTaken: (leases: Lease[]) => void;
    onEmptySingleTake: () => void;
    onBurstEnded: () => void;
    onFailed: (error: KontikiError) => void;
}

/** Sends the requests that take jobs. One is under way at a time, so the jobs arrive in their order. */
export class Taker {
    readonly #canCarry: boolean; // a take of a single queue can carry verdicts
    readonly #backoff: Backoff;
    #ask?: Ask; // of the request that is under way
    #takeAt = Infinity; // until the queues are checked
    #hasBacklog = false; // the last answer has filled the free slots
    #hasNews = false; // a job has ended since the last request

    constructor(private readonly parts: Parts) {
        this.#canCarry = parts.plan.queues.length === 1;
        this.#backoff = parts.routes.transport.newBackoff();
    }

    /** The number of jobs that may arrive. It is 0 only if no request is under way. */
    get reserved(): number {
        return this.#ask ? this.#ask.slots + this.#ask.prefetch : 0;
    }

    /** If so, new verdicts wait for the next take. Otherwise they go alone, since a caller may wait for them. */
    get collectsVerdicts(): boolean {
        return this.#canCarry && this.#ask?.waitMs === 0;
    }

    open(): void {
        this.#backoff.reset();
        this.#takeAt = 0;
    }

    onEnded(): void {
        this.#hasNews = true;
    }

    pauseMsAfter(failure: Failure): number {
        this.parts.reporter.reportRepeated(failure.error);
        return Math.min(this.#backoff.pauseMsAfter(failure), PAUSE_MS_MAX);
    }

    /** Sends a take if one is due. It carries the new verdicts, and asks for the free slots and the free room. */
    take(now: number): void {
        if (this.#ask) return;
        const { plan, held, prefetch, settler } = this.parts;
        const entries = this.#canCarry ? settler.portable() : undefined;
        if (!entries && now < this.#takeAt) return;
        const carried = entries?.map(({ lease }) => lease) ?? [];
        const free = plan.concurrency - held.all.size + carried.length;
        const demand = prefetch.demand({ free, carried, isSlow: settler.isSlow }, now);
        const slots = Math.min(demand.slots, BATCH_MAX);
        const ask = { slots, prefetch: Math.min(demand.prefetch, BATCH_MAX - slots), waitMs: 0 };
        if (slots > 0) ask.waitMs = this.#waitMs(ask, carried.length > 0, free === plan.concurrency);
        else if (ask.prefetch === 0 || !(entries || this.#hasNews)) return;
        this.#ask = ask;
        this.#hasNews = false;
        if (entries) settler.sendWithTake(entries, ask, (reply) => this.#onReply(ask, reply));
        else void this.#takeAlone(ask);
    }

    /** During a drain, the worker takes one job for a free slot, if the Isolation grants it. */
    takeSingle(now: number, isGranted: () => boolean): void {
        const { plan, held } = this.parts;
        if (this.#ask || now < this.#takeAt || held.all.size >= plan.concurrency || !isGranted()) return;
        void this.#takeAlone((this.#ask = SINGLE_TAKE));
    }

    /** If the worker is idle, no further verdict can be held up behind the request. */
    #waitMs({ prefetch }: Ask, carries: boolean, isIdle: boolean): number {
        const mayWait = isIdle || !this.#hasBacklog;
        // A wait would also delay the answer to the verdicts, and with it the listeners.
        if (prefetch > 0) return mayWait && !(carries && this.parts.plan.tellsCompleted) ? BRIEF_WAIT_MS : 0;
        return !carries && (mayWait || !this.#canCarry) ? TAKE_WAIT_MS : 0;
    }

    async #takeAlone(ask: Ask): Promise<void> {
        const { plan, held, routes } = this.parts;
        // A job that ends during the take may have added another one.
        const endsBurst = plan.burst && held.all.size === 0 && ask.waitMs === TAKE_WAIT_MS;
        const reply = await routes[endsBurst ? "takeLast" : "take"](ask);
        const { taken, error, retryAfterMs } = reply;
        if (ask === SINGLE_TAKE && taken.length === 0) this.parts.onEmptySingleTake();
        this.#onReply(ask, reply);
        if (!error) {
            this.#backoff.reset();
            if (endsBurst && taken.length === 0) this.parts.onBurstEnded();
        } else if (isFinal(error)) {
            this.parts.onFailed(error);
        } else {
            this.#takeAt = nowMs() + this.pauseMsAfter({ error, retryAfterMs });
        }
    }

    #onReply({ slots }: Ask, { taken, allowsPrefetch }: Reply): void {
        const leases = taken.map((one) => this.parts.held.add(one));
        this.#ask = undefined;
        this.#hasBacklog = leases.length >= Math.max(slots, 1);
        this.parts.prefetch.onTaken?.(leases, slots, allowsPrefetch);
        this.parts.onTaken(leases);
    }
}
