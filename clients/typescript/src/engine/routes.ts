import type { Failure } from "../backoff.js";
import { nowMs } from "../clock.js";
import { errorIn, isAboutBody, KontikiError, NO_GROUP, type Problem } from "../errors.js";
import type { Answer, Transport } from "../transport.js";
import type { QueueInfo, TakenMessage } from "../types.js";
import type { Batch } from "./batches.js";
import { deliveryOf } from "./delivery.js";
import type { Lease, Taken } from "./lease.js";
import type { Verdict } from "./verdict.js";

type Described = Pick<QueueInfo, "lock_ms" | "followers" | "ready">;

// A take whose answer is not read costs its jobs a try. So a stop waits for the last take, which must be short.
export const TAKE_WAIT_MS = 2000;
const LOCK_MS_MIN = 1000; // a queue of SQS can have less, which is too short to renew
const LOCK_MS_USUAL = 30_000;
const NO_PROGRESS_MS = 60_000; // after a refusal; then progress is sent again

export interface Decision {
    lease: Taken;
    verdict: Verdict;
}

export interface Ask {
    /** Any job may come for these. */
    slots: number;
    /** Further jobs, if the leader lets them wait in the worker. */
    prefetch: number;
    waitMs: number;
}

export interface Reply {
    taken: Taken[];
    allowsPrefetch: boolean;
    error?: KontikiError;
    retryAfterMs?: number;
    /** The receipts whose jobs were cancelled before their acceptance. */
    cancelled?: string[];
    /** Each receipt counts by itself, whatever the status. */
    refusalOf(lease: Taken): KontikiError | undefined;
}

interface Fields {
    messages?: TakenMessage[];
    lock_ms?: number;
    keeps_results?: boolean;
    allows_prefetch?: boolean;
    keeps_steps?: boolean;
    failed?: string[];
    cancelled?: string[];
    problems?: Problem[];
}

/** A worker's requests. Each method makes one attempt. */
export class Routes {
    #lock = ""; // a parameter, unless the queue's own lock serves
    #takeTimeoutMs = 5000;
    #withoutProgressUntil = 0;

    constructor(
        readonly transport: Transport,
        readonly queues: string[],
        private readonly worker: string,
        readonly group?: string,
    ) {}

    /** A take alone would also work on a plain topic. It also fits the takes to the shortest lock of the queues. */
    async checkQueues(timeoutMs: number): Promise<Failure | undefined> {
        let lockMs = Infinity;
        for (const queue of this.queues) {
            const answer = await this.#describe(queue.replace(/:.*/, ""), timeoutMs);
            if (answer.error) return answer;
            lockMs = Math.min(lockMs, answer.fields.lock_ms);
        }
        if (lockMs < LOCK_MS_MIN) this.#lock = `&lock=${LOCK_MS_USUAL}ms`;
        this.#takeTimeoutMs = Math.min(Math.max(lockMs / 3, 5000), 30_000);
        return undefined;
    }

    async #describe(queue: string, timeoutMs: number): Promise<Answer<Described>> {
        if (this.group) {
            const path = `/api/group?name=${this.group}&limit=1`;
            const answer = await this.transport.attempt<object>({ method: "GET", path }, timeoutMs);
            if (!answer.error) return { fields: { lock_ms: LOCK_MS_USUAL, followers: 0, ready: 0 } };
            if (answer.error.code !== NO_GROUP) return answer;
            const message = `The subscription '${this.group}' does not exist. Call its ensure() first.`;
            return { error: new KontikiError(message, answer.error) };
        }
        return this.transport.attempt(
            { method: "GET", path: `/api/queues/${this.transport.prefix}${queue}` },
            timeoutMs,
        );
    }

    take(ask: Ask): Promise<Reply> {
        const from = this.queues.map((queue) => this.transport.prefix + queue).join();
        const route = this.group ? `${from}/${this.group}/take?` : `take?from=${from}&`;
        return this.#postTake(`/queues/${route}`, ask);
    }

    /** A burst ends if this finds no job. A broker decides a redriven follower within the time of two takes. */
    async takeLast(ask: Ask): Promise<Reply> {
        const reply = await this.take(ask);
        if (reply.taken.length > 0 || reply.error || this.group) return reply;
        for (const queue of this.queues) {
            const answer = await this.#describe(queue, this.#takeTimeoutMs);
            if (answer.error || answer.fields.followers || answer.fields.ready) return this.take(ask);
        }
        return reply;
    }

    /** It serves only one queue. */
    settleAndTake(decisions: Batch<Decision>, ask: Ask): Promise<Reply> {
        const body: Record<string, unknown[]> = {};
        for (const { lease, verdict } of decisions) {
            const { kind, reason, wait, tries, failed_step } = verdict;
            body[kind] ??= [];
            body[kind].push(
                reason || wait ? { receipt: lease.receipt, reason, wait, tries, failed_step } : entryOf(lease, verdict),
            );
        }
        return this.#postTake(`${this.#pathOf(decisions[0].lease)}/next?`, ask, body);
    }

    /** The decisions are of one queue, and have the same kind, reason and wait. */
    settle(decisions: Batch<Decision>, timeoutMs: number): Promise<Reply> {
        const { kind, reason, wait, waits } = decisions[0].verdict;
        if (kind === "wait") {
            const { delivery, receipt } = decisions[0].lease;
            const [path, call] = [`/queues/${this.transport.prefix}${delivery.queue}`, waits?.[0]?.call];
            const body = {
                receipt,
                ...(call ?? { action: "wait" }),
                for: waits?.map((one) => ({ ...one, call: undefined })),
            };
            return this.#post(`${path}/${call ? "call" : "steps"}`, body, timeoutMs);
        }
        const path = `${this.#pathOf(decisions[0].lease)}/${kind.replace("_", "-")}${wait ? `?wait=${wait}` : ""}`;
        return this.#post(
            path,
            { receipts: decisions.map(({ lease, verdict }) => entryOf(lease, verdict)), reason },
            timeoutMs,
        );
    }

    /** The leases are of one queue, and have the same length of lock. */
    async extend(leases: Batch<Lease>, timeoutMs: number, onNoProgress: (error: KontikiError) => void): Promise<Reply> {
        const path = `${this.#pathOf(leases[0])}/extend?lock=${leases[0].lockMs}ms`;
        if (nowMs() >= this.#withoutProgressUntil && leases.some(({ progress }) => progress)) {
            const receipts = leases.map(({ receipt, progress }) => ({ receipt, progress }));
            const reply = await this.#post(path, { receipts }, timeoutMs);
            if (!reply.error || !isAboutBody(reply.error)) return reply;
            this.#withoutProgressUntil = nowMs() + NO_PROGRESS_MS;
            onNoProgress(reply.error);
        }
        return this.#post(path, { receipts: leases.map((lease) => lease.receipt) }, timeoutMs);
    }

    #pathOf({ delivery }: Taken): string {
        const topic = this.transport.prefix + delivery.queue;
        return `/queues/${topic}/${this.group ?? topic}`;
    }

    #postTake(route: string, { slots, prefetch, waitMs }: Ask, body?: object): Promise<Reply> {
        const query = `max=${slots}${prefetch > 0 ? `&prefetch=${prefetch}` : ""}&wait=${waitMs}ms${this.#lock}`;
        return this.#post(`${route}${query}&worker=${this.worker}&spare=true`, body, waitMs + this.#takeTimeoutMs);
    }

    async #post(path: string, body: object | undefined, timeoutMs: number): Promise<Reply> {
        const renewedAt = nowMs();
        const answer = await this.transport.attempt<Fields>({ method: "POST", path, body }, timeoutMs);
        const { fields, error } = answer;
        const { failed, problems = [] } = fields ?? {};
        const refused = new Map(problems.map((problem, index) => [failed?.[index], errorIn(problem)]));
        return {
            taken: takenIn(fields, renewedAt, this.transport.prefix),
            allowsPrefetch: fields?.allows_prefetch ?? false,
            error,
            retryAfterMs: answer.error && answer.retryAfterMs,
            cancelled: fields?.cancelled,
            refusalOf: (lease) => (failed ? refused.get(lease.receipt) : error),
        };
    }
}

function takenIn(fields: Fields | undefined, renewedAt: number, prefix: string): Taken[] {
    const { messages = [], lock_ms: lockMs = LOCK_MS_USUAL, keeps_results = false } = fields ?? {};
    return messages.map((one) => ({
        delivery: deliveryOf(one, keeps_results, prefix, fields?.keeps_steps),
        receipt: one.receipt,
        lockMs,
        renewedAt,
    }));
}

function entryOf({ receipt }: Taken, { result, result_error, keep_place, tries, failed_step }: Verdict): unknown {
    const hasFields = result ?? result_error ?? keep_place ?? tries ?? failed_step;
    return hasFields ? { receipt, result, result_error, keep_place, tries, failed_step } : receipt;
}
