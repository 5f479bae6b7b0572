// The errors of steps, and what they mean for a job's verdict.
import { brand } from "../brand.js";
import { BAD_REQUEST, isAboutBody, KontikiError, WaitTimeout } from "../errors.js";
import { LockLost } from "../worker-errors.js";

export const NOT_HOLDER = 40904;
export const STEP_DIFFERS = 40905;
export const SIGNAL_REFUSED = 40906;
export const STEPS_LOST = 40907;
export const STEP_TOO_LARGE = 41302;

/**
 * It unwinds a handler whose job waits, or whose worker stops. The job comes again, and this costs no try.
 * It is no failure, so throw it again. A handler that swallows it runs no further step, and is not accepted.
 */
export class Suspended extends Error {}

/** A step is wrong in a way that no further try can mend. Unless the handler catches it, the job is rejected. */
export class StepRefused extends KontikiError {}

/** The end of one child of a call. */
export interface ChildOutcome {
    /** The child's place in the call, from 0 on. */
    index: number;
    queue: string;
    /** `null` if the child is accepted. */
    cause: "rejected" | "tries" | "expired" | "cancelled" | "purged" | "lost" | "timeout" | "result" | null;
    error: string | null;
    result: unknown;
}

/** All children of a call have ended, and some were not accepted. Unless it is caught, the job is rejected. */
export class ChildFailed extends KontikiError {
    constructor(
        message: string,
        /** The name of the call. */
        readonly step: string,
        /** All children, in the order of the call. */
        readonly children: readonly ChildOutcome[],
    ) {
        super(message);
    }

    /** The children that were not accepted. */
    get failed(): ChildOutcome[] {
        return this.children.filter(({ cause }) => cause !== null);
    }
}

brand({ Suspended, StepRefused, ChildFailed });

/** A redrive repeats this step. The next try already repeats one of the kind `step`. */
export interface FailedStep {
    kind: "step" | "signal" | "call";
    name: string;
}

export function refusal(message: string, code = BAD_REQUEST, cause?: unknown): StepRefused {
    return new StepRefused(message, { status: Math.floor(code / 100), code, ...(cause !== undefined && { cause }) });
}

/** A further try would fail the same check, so its error becomes a refusal. */
export function refusing<Value>(check: () => Value, start = ""): Value {
    try {
        return check();
    } catch (cause) {
        if (cause instanceof StepRefused || !(cause instanceof Error)) throw cause;
        throw refusal(start + cause.message, BAD_REQUEST, cause);
    }
}

export function isRefusal(error: KontikiError): boolean {
    return isAboutBody(error) || error.code === STEP_DIFFERS;
}

/** Gives a broker's answer its class. */
export function inStepTerms(error: unknown): unknown {
    if (!(error instanceof KontikiError)) return error;
    const { message, status, code } = error;
    if (code === NOT_HOLDER || code === STEPS_LOST) return new LockLost(message, { status, code });
    return isRefusal(error) ? new StepRefused(message, { status, code }) : error;
}

/** Each further try would throw it again. */
export function isLasting(error: unknown): boolean {
    return error instanceof StepRefused || stepOf(error) !== undefined;
}

/** Names the waits and the calls behind this error and its causes. */
export function failedStepsOf(error: unknown): FailedStep[] {
    return [...withCauses(error)].flatMap((one) => stepOf(one) ?? []);
}

export function withCauses(error: unknown): Set<unknown> {
    const found = new Set([error]);
    for (const one of found) {
        if (!(one instanceof Error)) continue;
        if (one instanceof AggregateError && Array.isArray(one.errors)) one.errors.forEach((own) => found.add(own));
        if (one.cause !== undefined) found.add(one.cause);
    }
    return found;
}

function stepOf(error: unknown): FailedStep | undefined {
    if (error instanceof ChildFailed) return { kind: "call", name: error.step };
    return error instanceof WaitTimeout && error.step ? { kind: "signal", name: error.step } : undefined;
}
