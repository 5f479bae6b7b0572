// The way from a message of a take to a Job.
import { AFTER_EMPTY_STEP, FLOW_MARKS, IS_ON_FAILURE } from "../batch-fields.js";
import { stepsUntil, type Followed } from "../batches.js";
import { KontikiError } from "../errors.js";
import type { Job } from "../job.js";
import { encode, parseExactly, parseObject, roundingError } from "../json.js";
import { limitIn, type Limits } from "../limits.js";
import type { FailedStep } from "../steps/errors.js";
import type { Link } from "../steps/link.js";
import { Steps } from "../steps/steps.js";
import type { CallOptions, Child, SavedStep, Timeout } from "../steps/types.js";
import { RESERVED_HEADER, type Priority, type TakenMessage } from "../types.js";
import { expiryOf } from "./expiry.js";
import { KEEP_PLACE, type Verdict } from "./verdict.js";

export const PROGRESS_BYTES_MAX = 1024;
const TRIES_MAX = 1000; // the broker's bound

/** The part of a message that goes to the application's thread. */
export interface Delivery extends Pick<Job, "id" | "key" | "queue" | "partition" | "offset" | "attempt"> {
    value: string | null;
    isBase64: boolean;
    /** By the queue's rules. */
    isLastTry?: boolean;
    isSuspect?: boolean;
    addedAtMs: number;
    expiresAtMs?: number;
    /** The job was not taken for a free handler. */
    isPrefetched?: boolean;
    /** Set for a job of the automatic prefetch. */
    startBy?: number;
    headers?: [name: string, value: string][];
    limits?: Limits;
    priority?: Priority;
    batch?: string;
    after?: string;
    /** The follower may run after a member has failed. */
    allowsFailures?: boolean;
    role?: "afterEmptyStep" | "onFailure";
    keepsResult: boolean;
    /** Only a job that may have steps has it. */
    receipt?: string;
    /** Steps that were too large for the take are "unread". */
    steps?: SavedStep[] | "unread";
}

export function deliveryOf(message: TakenMessage, keepsResult: boolean, prefix = "", keepsSteps = false): Delivery {
    let id, uniqueId, headers: Delivery["headers"], limits: Limits | undefined, role: Delivery["role"];
    for (const header of message.headers) {
        const { name, value } = header;
        if (name === "x-opt-delivery-id") id = header;
        else if (name === "x-opt-unique-id") uniqueId = header;
        else if (name === AFTER_EMPTY_STEP) role = "afterEmptyStep";
        else if (name === IS_ON_FAILURE) role = "onFailure";
        else if (typeof value === "string" && !FLOW_MARKS.has(name) && !RESERVED_HEADER.test(name)) {
            const limit = limitIn(name, value);
            if (limit) limits = { ...limits, ...limit };
            else (headers ??= []).push([name, value]);
        }
    }
    id ??= uniqueId;
    return {
        id: textOrHex(id?.value, id?.value_base64) || `${message.partition}-${message.offset}`,
        key: textOrHex(message.key, message.key_base64),
        queue: message.topic.slice(prefix.length),
        partition: message.partition,
        offset: message.offset,
        attempt: message.delivery_count,
        value: message.value_base64 ?? message.value ?? null,
        isBase64: message.value_base64 !== undefined,
        isLastTry: message.is_last_try,
        isSuspect: message.is_suspect,
        addedAtMs: message.timestamp_ms,
        expiresAtMs: expiryOf(message),
        headers,
        limits,
        priority: message.priority,
        batch: message.batch,
        after: message.after,
        allowsFailures: message.when === "failed" || message.when === "ended",
        role,
        keepsResult,
        receipt: keepsSteps ? message.receipt : undefined,
        steps: message.steps ?? (message.has_steps ? "unread" : undefined),
    };
}

/** The part of a worker that its jobs use. */
interface Host {
    find(name: string | null): { tries: number };
    followedIn(queue: string): Followed;
    linkOf(job: Job): Link;
}

export class DeliveredJob implements Job {
    readonly id: string;
    readonly name: string | null;
    readonly data: unknown;
    readonly key: string | null;
    readonly queue: string;
    readonly partition: number;
    readonly offset: number;
    readonly attempt: number;
    readonly isLastTry: boolean;
    readonly addedAt: Date;
    readonly headers: Record<string, string>;
    readonly priority: Priority;
    readonly batch: string | null;
    readonly after: string | null;
    readonly #allowsFailures: boolean;
    readonly #role: Delivery["role"];
    readonly #host: Host;
    readonly #onProgress?: (text: string) => void;
    readonly #receipt?: string;
    readonly #saved: Delivery["steps"];
    #madeSteps?: Steps;
    /** No handler runs the job. That also holds for the copies that listeners get, which show no progress. */
    #isOver: boolean;
    readonly #moreTries?: number;
    #tooLarge?: bigint;
    #controller?: AbortController; // made on demand, because it is costly

    constructor(delivery: Delivery, handlers: Host, onProgress?: (text: string) => void) {
        this.id = delivery.id;
        [this.name, this.data] = nameAndData(delivery, (integer) => (this.#tooLarge = integer));
        this.key = delivery.key;
        this.queue = delivery.queue;
        this.partition = delivery.partition;
        this.offset = delivery.offset;
        this.attempt = delivery.attempt;
        const tries = delivery.limits?.tries ?? handlers.find(this.name).tries;
        const ownTries = tries === Infinity ? 0 : Math.min(tries, TRIES_MAX);
        if (delivery.isLastTry && this.attempt > 1 && this.attempt < ownTries) this.#moreTries = ownTries;
        this.isLastTry = this.#moreTries === undefined && (delivery.isLastTry || this.attempt >= tries);
        this.addedAt = new Date(delivery.addedAtMs);
        this.headers = delivery.headers ? Object.fromEntries(delivery.headers) : {};
        this.priority = delivery.priority ?? "normal";
        this.batch = delivery.batch ?? null;
        this.after = delivery.after ?? null;
        this.#allowsFailures = delivery.allowsFailures ?? false;
        this.#role = delivery.role;
        this.#host = handlers;
        this.#onProgress = onProgress;
        this.#receipt = delivery.receipt;
        this.#saved = delivery.steps;
        this.#isOver = onProgress === undefined;
    }

    get step(): Job["step"] {
        return (name, work) => this.#steps.step(name, work) as Promise<never>;
    }

    get sleep(): Job["sleep"] {
        return (name, waitMs) => this.#steps.sleep(name, waitMs);
    }

    get waitFor(): Job["waitFor"] {
        return (name, options) => this.#steps.waitFor(name, options) as Promise<never>;
    }

    get cursor(): unknown {
        return this.#steps.cursor;
    }

    get saveCursor(): Job["saveCursor"] {
        return (value) => this.#steps.saveCursor(value);
    }

    get call(): Job["call"] {
        return (step: string, queue: Child["queue"], name: string, data?: unknown, options: CallOptions = {}) => {
            const { timeoutMs, ...own } = options;
            return this.#steps.call(step, [{ ...own, queue, name, data }], { timeoutMs }, ([only]) => only as never);
        };
    }

    get callMany(): Job["callMany"] {
        return (step: string, children: Iterable<Child>, options: Timeout = {}) =>
            this.#steps.call(step, children, options, (all) => all as never);
    }

    /** They are made on demand, so a job without steps pays little. */
    get #steps(): Steps {
        if (this.#madeSteps) return this.#madeSteps;
        if (this.#isOver) throw new KontikiError("The handler of this job has ended. Let it await its steps.");
        if (this.#receipt === undefined) {
            const needs =
                "They need a queue, not a subscription, and brokers that have all finished their upgrade to 0.8.";
            throw new KontikiError(`This job cannot have steps. ${needs}`);
        }
        const saved = this.#saved === "unread" ? [] : this.#saved;
        return (this.#madeSteps = new Steps(this, this.#host.linkOf(this), this.#receipt, saved));
    }

    /** No handler may start before this has ended. */
    static readSteps(job: DeliveredJob): Promise<void> | undefined {
        return job.#saved === "unread" ? job.#steps.read() : undefined;
    }

    /** The first call waits for the running steps. It rejects if another end than the handler's counts. */
    static end(job: DeliveredJob, failure?: { error: unknown }): Promise<void> | undefined {
        if (job.#isOver) return undefined;
        job.#isOver = true;
        return job.#madeSteps?.end(failure);
    }

    static failedSteps(job: DeliveredJob, error: unknown): FailedStep[] | undefined {
        const steps = job.#madeSteps?.failedSteps(error);
        return steps?.length ? steps : undefined;
    }

    /** Gives the verdict of a handler that has unwound for a wait or a stop. */
    static suspension(job: DeliveredJob): Verdict | undefined {
        const waits = job.#madeSteps?.verdict;
        return waits && (waits.length > 0 ? { kind: "wait", waits } : KEEP_PLACE);
    }

    get results(): Job["results"] {
        return async <Result>() => {
            if (this.after === null || this.#role === "afterEmptyStep") return new Map<string, Result>();
            const batches = this.#role === "onFailure" ? stepsUntil(this.after) : [this.after];
            const results = await this.#host.followedIn(this.queue).results(batches, this.#allowsFailures);
            return results as Map<string, Result>;
        };
    }

    get failure(): Job["failure"] {
        return async () => {
            if (this.after === null || this.#role !== "onFailure") {
                throw new KontikiError("Only the onFailure job of a flow has a failure.");
            }
            return this.#host.followedIn(this.queue).failure(this.after);
        };
    }

    get progress(): (value: unknown) => void {
        return (value) => this.#onProgress?.(encode("The progress", value, PROGRESS_BYTES_MAX));
    }

    get signal(): AbortSignal {
        this.#controller ??= new AbortController();
        return this.#controller.signal;
    }

    /** Gives the handler's tries, if they outlast the queue's. A queue with one try runs no job twice. */
    static moreTries(job: DeliveredJob): number | undefined {
        return job.#moreTries;
    }

    /** Throws if a handler would get other data than the producer has sent. */
    static checkData(job: DeliveredJob): void {
        if (job.name !== null && job.#tooLarge !== undefined) throw roundingError("The job's data", job.#tooLarge);
    }

    static abort(job: DeliveredJob, reason: Error): void {
        job.#controller ??= new AbortController();
        job.#controller.abort(reason);
    }
}

function nameAndData({ value, isBase64 }: Delivery, onBigint: (integer: bigint) => void): [string | null, unknown] {
    if (value === null) return [null, null];
    if (isBase64) return [null, Buffer.from(value, "base64")];
    const fields = parseObject(value, (text) => parseExactly(text, onBigint));
    if (typeof fields?.name === "string" && Object.keys(fields).every((key) => key === "name" || key === "data")) {
        return [fields.name, fields.data];
    }
    return [null, value];
}

function textOrHex(text: string | null | undefined, base64: string | undefined): string | null {
    return base64 === undefined ? (text ?? null) : `0x${Buffer.from(base64, "base64").toString("hex")}`;
}
