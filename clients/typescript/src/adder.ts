import { nowMs, setImmediate } from "./clock.js";
import { isAboutBody, KontikiError, reworded, Unavailable, withSentence } from "./errors.js";
import { JobBatchHomes } from "./job-batch-homes.js";
import { LastRefusal } from "./last-refusal.js";
import type { Added, PackedJob } from "./new-job.js";
import type { Request, Transport } from "./transport.js";
import type { Place } from "./types.js";

const JOBS_MAX = 1000; // of a request
const CHARACTERS_MAX = 300_000; // of a request with several jobs, which then passes a proxy's usual bound of 1 MiB
/** A queue with batches stores a request within these bounds whole, if its records fit into max.message.bytes. */
const WHOLE_BYTES_MAX = 900_000;
const WHOLE_JOBS_MAX = 10_000;
const REQUESTS_MAX = 2; // of a queue
const HALVED_CALLS_MIN = 32;
const PATIENCE_MS_MAX = 100_000; // a broker knows a token for two minutes, so a later repeat could store a second job

const JOBS = {
    pathOf: (queue: string) => `/queues/${queue}/add`,
    mayBeStored: "The jobs may be stored all the same, now or later. Only a unique id makes a new add safe.",
    notStored: "The jobs are not stored.",
};
type Route = typeof JOBS;
export const EVENTS: Route = {
    pathOf: (topic) => `/topics/${topic}/publish`,
    mayBeStored: "The event may be stored all the same, now or later.",
    notStored: "The event is not stored.",
};

/** The jobs of one caller. They fit into one request. */
interface Call {
    jobs: PackedJob[];
    deadline: number;
    mayBeStored: boolean;
    resolve: (added: Added[]) => void;
    reject: (error: unknown) => void;
}

/** The adds to one queue. Their deadlines bound the waiting ones. */
interface Lane {
    queue: string;
    waiting: Call[];
    requests: number;
    /** Of the jobs that are under way. A later job of such a key waits, so that it cannot overtake. */
    keys: Set<string | undefined>;
    /** Each request under way has the batches of its members here. A later follower of such a batch waits too. */
    batches: Set<Set<string>>;
    refusal: LastRefusal;
}

/** The part of an Adder that a Queue uses. */
export type JobAdder = Pick<Adder, "add" | "addMany" | "addWhole" | "homes">;

/** Sends the adds of a client. Those of one turn of the event loop share a request, as do those that wait for one. */
export class Adder {
    readonly homes = new JobBatchHomes();
    readonly #lanes = new Map<string, Lane>(); // only those with work
    readonly #patienceMs: number;

    constructor(
        private readonly transport: Transport,
        private readonly route = JOBS,
    ) {
        this.#patienceMs = Math.min(transport.timeoutMs, PATIENCE_MS_MAX);
    }

    /** The jobs must fit into one request. */
    add(queue: string, jobs: PackedJob[]): Promise<Added[]> {
        const lane = this.#lanes.get(queue) ?? {
            queue,
            waiting: [],
            requests: 0,
            keys: new Set(),
            batches: new Set(),
            refusal: new LastRefusal(),
        };
        this.#lanes.set(queue, lane);
        if (lane.waiting.length === 0) setImmediate(() => this.#flush(lane));
        const deadline = nowMs() + this.#patienceMs;
        return new Promise((resolve, reject) =>
            lane.waiting.push({ jobs, deadline, mayBeStored: false, resolve, reject }),
        );
    }

    /** Sends one request after the other. */
    async addMany(queue: string, jobs: PackedJob[]): Promise<Added[]> {
        const parts = partsOf(jobs);
        if (parts.length > 1 && jobs.some(({ batch, after }) => batch ?? after)) await this.#checkAhead(queue, parts);
        const added: Added[] = [];
        try {
            for (const part of parts) added.push(...(await this.add(queue, part)));
        } catch (error) {
            if (!(error instanceof KontikiError) || added.length === 0) throw error;
            const reason = error.message.replace(JOBS.notStored, "The other jobs are not stored.");
            const message = `The first ${added.length} jobs are stored, and the next request has failed. ${reason}`;
            throw error instanceof Unavailable ? reworded(error, message, true) : new KontikiError(message, error);
        }
        return added;
    }

    /** Keeps the jobs in one request if a broker stores that whole. Otherwise it is like `addMany`. */
    addWhole(queue: string, jobs: PackedJob[]): Promise<Added[]> {
        const bytes = jobs.reduce((sum, { json }) => sum + Buffer.byteLength(json) + 1, bodyOf([]).length - 1);
        return jobs.length <= WHOLE_JOBS_MAX && bytes <= WHOLE_BYTES_MAX
            ? this.add(queue, jobs)
            : this.addMany(queue, jobs);
    }

    /** Lets the broker judge the later requests first. Otherwise the first steps of a refused flow would run. */
    async #checkAhead(queue: string, parts: PackedJob[][]): Promise<void> {
        let first = parts[0]!.length;
        for (const part of parts.slice(1)) {
            const body = `{"dry_run":true,"jobs":[${part.map(({ json }) => json).join()}]}`;
            try {
                await this.transport.call({ method: "POST", path: this.route.pathOf(queue), body, isIdempotent: true });
            } catch (error) {
                if (!(error instanceof KontikiError)) throw error;
                const message = `No job is stored, because the check of the jobs from ${first} on has failed. ${error.message}`;
                throw error instanceof Unavailable ? reworded(error, message, false) : new KontikiError(message, error);
            }
            first += part.length;
        }
    }

    #flush(lane: Lane): void {
        while (lane.requests < REQUESTS_MAX) {
            let count = countFitting(lane.waiting, (call) => call.jobs, lane);
            if (count === 0) break;
            if (count === lane.waiting.length && gainsByHalves(lane)) count >>= 1;
            void this.#run(lane, lane.waiting.splice(0, count));
        }
        if (lane.requests === 0 && this.#lanes.get(lane.queue) === lane) this.#lanes.delete(lane.queue);
    }

    async #run(lane: Lane, calls: Call[]): Promise<void> {
        const keys = [];
        const batches = new Set<string>();
        for (const { jobs } of calls) {
            for (const { key, batch } of jobs) {
                if (key !== undefined) keys.push(key);
                if (batch !== undefined) batches.add(batch);
            }
        }
        for (const key of keys) lane.keys.add(key);
        lane.batches.add(batches);
        lane.requests += 1;
        await this.#send(lane, calls);
        lane.requests -= 1;
        for (const key of keys) lane.keys.delete(key);
        lane.batches.delete(batches);
        setImmediate(() => this.#flush(lane)); // after the callers that go on at once
    }

    /** Settles each call, and never rejects. */
    async #send(lane: Lane, calls: Call[]): Promise<void> {
        while (calls[0]) {
            const { deadline } = calls[0];
            try {
                return await this.#request(lane, calls, deadline);
            } catch (error) {
                if (isAboutBody(error) && calls.length > 1) {
                    // One bad job must not fail the adds of other callers.
                    await this.#send(lane, calls.splice(0, calls.length >> 1));
                    continue;
                }
                if (error instanceof Unavailable) failOverdue(this.route, calls, error, Math.max(deadline, nowMs()));
                else for (const call of calls.splice(0)) call.reject(error);
            }
        }
    }

    async #request({ queue, refusal }: Lane, calls: Call[], deadline: number): Promise<void> {
        if (nowMs() >= deadline) {
            const failure = new Unavailable(`Earlier adds have held this one up for ${this.#patienceMs} ms.`, {
                mayHaveEffect: false,
            });
            throw refusal.explain(failure, deadline - this.#patienceMs);
        }
        const texts = [];
        for (const { jobs } of calls) for (const { json } of jobs) texts.push(json);
        const request: Request = {
            method: "POST",
            path: this.route.pathOf(queue),
            body: bodyOf(texts),
            isIdempotent: true,
        };
        const answer = await this.transport.call<{ jobs: (Place & { is_repeat: boolean })[] }>(
            request,
            this.#patienceMs,
            deadline,
            refusal,
        );
        let next = 0;
        for (const call of calls) {
            call.resolve(
                call.jobs.map(({ id }): Added => {
                    const { partition, offset, is_repeat } = answer.jobs[next++]!;
                    return { id, partition, offset, isRepeat: is_repeat };
                }),
            );
        }
    }
}

/** Each part fits into one request. */
function partsOf(jobs: PackedJob[]): PackedJob[][] {
    const parts = [];
    for (let first = 0; first < jobs.length;) {
        const part = jobs.slice(first, first + JOBS_MAX);
        part.length = countFitting(part, (job) => [job]);
        parts.push(part);
        first += part.length;
    }
    return parts;
}

function bodyOf(jobs: string[]): string {
    return `{"jobs":[${jobs.join()}]}`;
}

/** Removes the calls whose deadlines have passed. The error is that of a request with all the calls. */
function failOverdue(route: Route, calls: Call[], error: Unavailable, now: number): void {
    for (const call of calls) call.mayBeStored ||= error.mayHaveEffect;
    while (calls[0] && calls[0].deadline <= now) {
        const { mayBeStored, reject } = calls.shift()!;
        reject(reworded(error, withSentence(error, mayBeStored ? route.mayBeStored : route.notStored), mayBeStored));
    }
}

/** With two requests, the broker stores one half while the callers of the other half go on. A key could hold one back. */
function gainsByHalves({ requests, waiting }: Lane): boolean {
    const hasKey = ({ jobs }: Call) => jobs.some(({ key }) => key !== undefined);
    return requests === 0 && waiting.length >= HALVED_CALLS_MIN && !waiting.some(hasKey);
}

function wouldOvertake({ keys, batches }: Lane, { key, after }: PackedJob): boolean {
    return keys.has(key) || (after !== undefined && [...batches].some((names) => names.has(after)));
}

/** The number of first items that fit into one request, and that need not wait for a request of the lane. */
function countFitting<Item>(items: Item[], jobsOf: (item: Item) => PackedJob[], lane?: Lane): number {
    let count = 0;
    let jobs = 0;
    let characters = 0;
    for (const item of items) {
        for (const job of jobsOf(item)) {
            jobs += 1;
            characters += job.json.length;
            if (count > 0 && (jobs > JOBS_MAX || characters > CHARACTERS_MAX)) return count;
            if (lane && wouldOvertake(lane, job)) return count;
        }
        count += 1;
    }
    return count;
}
