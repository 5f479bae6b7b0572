// The calls of a handler for steps, waits and children, and their types.
import type { DataOf, JobTypes, NameOf, ResultOf } from "../job-types.js";
import type { AddOptions } from "../new-job.js";
import type { Queue } from "../queue.js";

/** A value after its way through JSON. A `Date` is then a string, and an `undefined` value of a step is `null`. */
export type Stored<Value> = unknown extends Value ? Value : Value extends void ? null : Converted<Value>;

type Converted<Value> = unknown extends Value
    ? Value
    : Value extends { toJSON(): infer Json }
      ? Json
      : Value extends string | number | boolean | null | undefined
        ? Value
        : { [Name in keyof Value]: Converted<Value[Name]> };

/** The options of `Queue.add` that a child may have. */
export type ChildOptions = Omit<AddOptions, "uniqueId" | "token" | "batch" | "after" | "when" | "mayBeEmpty">;

declare const RESULT: unique symbol;

/** One child of `callMany`. `Queue.child` makes one that knows the type of its result. */
export interface Child<Result = unknown> extends ChildOptions {
    queue: Queue | string;
    /** Chooses the handler. */
    name: string;
    data?: unknown;
    readonly [RESULT]?: Result;
}

export interface Timeout {
    /** The wait ends after this time, at most after 366 days. Default: no limit. */
    timeoutMs?: number | Date;
}

/** `timeoutMs` limits the whole call. The child is then cancelled, and has failed. */
export type CallOptions = Omit<ChildOptions, "timeoutMs"> & Timeout;

export type ChildArguments<Jobs, Name, Options> =
    undefined extends DataOf<Jobs, Name>
        ? [data?: DataOf<Jobs, Name>, options?: Options]
        : [data: DataOf<Jobs, Name>, options?: Options];

interface Call {
    <Jobs extends JobTypes<Jobs>, Name extends NameOf<Jobs>>(
        step: string,
        queue: Queue<Jobs>,
        name: Name,
        ...rest: ChildArguments<Jobs, Name, CallOptions>
    ): Promise<ResultOf<Jobs, Name>>;
    <Result = unknown>(
        step: string,
        queue: string,
        name: string,
        data?: unknown,
        options?: CallOptions,
    ): Promise<Result>;
    // It needs its type argument, or a wrong job of a typed queue would match it.
    <Result = never>(
        step: string,
        queue: [Result] extends [never] ? never : Queue,
        name: string,
        data?: unknown,
        options?: CallOptions,
    ): Promise<NoInfer<Result>>;
}

interface CallMany {
    <const Children extends readonly Child[]>(
        step: string,
        children: Children,
        options?: Timeout,
    ): Promise<{ -readonly [Index in keyof Children]: Children[Index] extends Child<infer Result> ? Result : unknown }>;
    <Result = unknown>(step: string, children: Iterable<Child>, options?: Timeout): Promise<Result[]>;
}

/**
 * Each delivery runs the handler from its top, and the steps that have ended resolve at once.
 * Names have 1 to 256 bytes, and each may be used once in a delivery. Values pass through JSON, also in the first run.
 * Each call can reject with `StepRefused`, `LockLost` and `Suspended`.
 */
export interface Stepping {
    /**
     * Runs the function and stores its value, unless an earlier delivery has done so. Several steps may run at once.
     * An error that the handler catches is stored when the handler goes on to a further step or wait.
     * A function runs again after any other error, and if the worker dies before its value is stored.
     */
    readonly step: <Value>(name: string, work: () => Value) => Promise<Stored<Awaited<Value>>>;
    /** Lets the job wait without a worker, for this time or until this date. The first call fixes the end. */
    readonly sleep: (name: string, waitMs: number | Date) => Promise<void>;
    /**
     * Gives the value of `Queue.signal`, also of an early one. Until then the job waits without a worker.
     *
     * @throws {WaitTimeout} No signal has come within `timeoutMs`. Unless the handler catches it, the job is rejected.
     */
    readonly waitFor: <Value = unknown>(name: string, options?: Timeout) => Promise<Value>;
    /** The last value of `saveCursor`, also from an earlier delivery, or `null`. */
    readonly cursor: unknown;
    /** Replaces `cursor`, so that a loop can continue there. If the worker stops, the handler then unwinds. */
    readonly saveCursor: (value: unknown) => Promise<void>;
    /**
     * Adds a child to any queue, and gives its result. Until then this job waits without a worker.
     *
     * @throws {ChildFailed} The child was not accepted. Unless the handler catches it, the job is rejected.
     */
    readonly call: Call;
    /** Like `call` for up to 10,000 children. It gives their results in order, once all have ended. */
    readonly callMany: CallMany;
}

/** A step, a wait or a call of a job. The job waits for those with the state `waiting`. */
export interface StepInfo {
    kind: "step" | "cursor" | "sleep" | "signal" | "call";
    name: string;
    state: "done" | "waiting" | "timed_out" | "failed";
    at_ms: number;
    value?: unknown;
    value_base64?: string;
    until_ms?: number;
    /** A redrive repeats this step. */
    is_failed?: boolean;
    /** The children of a call. It is the sum of the next three. */
    count?: number;
    accepted?: number;
    failed?: number;
    unfinished?: number;
}

/** The job that has called this one. `queue` has the client's prefix. */
export interface ParentInfo {
    queue: string;
    partition: number;
    offset: number | null;
    step: string | null;
    index: number;
}

/** A child of a call. `queue` has the client's prefix. */
export interface ChildInfo {
    index: number;
    queue: string;
    partition: number;
    offset?: number;
    state: "accepted" | "failed" | "unfinished";
    result?: unknown;
    result_base64?: string;
    cause?: string;
    error?: string;
}

/** @internal A step as a worker gets it. Values and results are text. */
export interface SavedStep extends StepInfo {
    children?: Omit<ChildInfo, "index">[];
    error?: string;
    /** The children of the call's first request had this hash. */
    digest?: string;
}

/** @internal One entry of the verdict of a job that waits. */
export interface Wait {
    kind: "sleep" | "signal" | "call";
    name: string;
    time?: string;
    /** The verdict makes this call first. These are the fields of its request. */
    call?: object;
}
