// A job as its handler sees it, and the errors by which a handler chooses a verdict.
import type { Failure } from "./batches.js";
import { brand } from "./brand.js";
import { checkWaitOfVerdict } from "./checks.js";
import { isLasting } from "./steps/errors.js";
import type { Stepping } from "./steps/types.js";
import type { Priority } from "./types.js";

/** One try of a job. `Job<Mail>` declares the type of `data`, which is not checked at run time. */
export interface Job<Data = unknown> extends Stepping {
    /** The id that the job was added with, or else `PARTITION-OFFSET`. It is the same in every try. */
    readonly id: string;
    /** `null` if the value does not have the form `{"name": ..., "data": ...}`. */
    readonly name: string | null;
    /** A job without a name has its whole value here: as text, or as a Buffer if it is not UTF-8. */
    readonly data: Data;
    /** A key that is not UTF-8 is shown as `0x` and hexadecimal digits. */
    readonly key: string | null;
    readonly queue: string;
    /** With `offset`, the place of the job in its queue. Jobs with the same unique id differ in it. */
    readonly partition: number;
    readonly offset: number;
    /** Counts from 1. */
    readonly attempt: number;
    /** A failure of this try makes the job a dead letter, by the tries of the queue or of the handler. */
    readonly isLastTry: boolean;
    /** The time of the add, or of the redrive. */
    readonly addedAt: Date;
    /** The headers with text, without the broker's own: `ttl`, `x-opt-*`, `kafka_*` and `__*`. */
    readonly headers: Readonly<Record<string, string>>;
    readonly priority: Priority;
    /** The job is a member of this batch. Its handler may add further members. */
    readonly batch: string | null;
    /** The job follows this batch. */
    readonly after: string | null;
    /**
     * Gives the results of the batch `after`, as `Queue.batchResults` does. A job after no batch, or an empty step, has none.
     * It throws while a member is unfinished. For a job with `when: "accepted"`, it also throws if one has failed.
     * The `onFailure` of a flow gets the results of all its steps.
     */
    readonly results: <Result = unknown>() => Promise<Map<string, Result>>;
    /** Gives the failed step and its error, for the `onFailure` of a flow. It reads the queue's dead letters. */
    readonly failure: () => Promise<Failure>;
    /** Shows a JSON value of up to 1 KiB until this try ends. It returns at once, and only the newest value is sent. */
    readonly progress: (value: unknown) => void;
    /** Aborts at the timeout, after the grace of a stop, or when the lock is lost. The job is then never accepted. */
    readonly signal: AbortSignal;
}

/** Throw it in a handler to make the job a dead letter, without further tries. */
export class Reject extends Error {
    override name = "Reject";

    constructor(
        readonly reason = "rejected",
        options?: { cause?: unknown },
    ) {
        super(reason, options);
    }
}

/** Throw it in a handler to fail this try. The next comes after `waitMs`. */
export class Retry extends Error {
    override name = "Retry";
    readonly waitMs: number;

    /** @param options Its `cause` becomes the reason of the failure. */
    constructor(waitMs: number | Date, options?: { cause?: unknown }) {
        super("The handler asked for a retry.", options);
        this.waitMs = checkWaitOfVerdict(waitMs);
    }
}

/** Throw it in a handler to put the job off by `waitMs`. This costs no try. */
export class Snooze extends Error {
    override name = "Snooze";
    readonly waitMs: number;
    readonly reason?: string;

    /**
     * @param reason The job's history shows it.
     * @param options If its `cause` is the saved error of a step, that step runs again.
     */
    constructor(waitMs: number | Date, reason?: string, options?: { cause?: unknown }) {
        super("The handler has put the job off.", options);
        if (reason) this.reason = String(reason);
        this.waitMs = checkWaitOfVerdict(waitMs);
    }
}

/** @internal True if this end of a handler makes its job a dead letter at once. */
export function rejects(error: unknown): boolean {
    return error instanceof Reject || isLasting(error);
}

/** @internal An `AggregateError` counts as its first member if each of its members chooses a verdict. */
export function ungrouped(error: unknown): unknown {
    if (!(error instanceof AggregateError) || !Array.isArray(error.errors)) return error;
    const members = error.errors.map(ungrouped);
    const isVerdict = (one: unknown) => rejects(one) || one instanceof Retry || one instanceof Snooze;
    return members.length > 0 && members.every(isVerdict) ? members[0] : error;
}

brand({ Reject, Retry, Snooze });
