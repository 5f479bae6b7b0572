// The messages between the Runner, on the application's thread, and the Dispatcher, on the library's thread.
import { KontikiError, Unavailable } from "../errors.js";
import type { Settings } from "../transport.js";
import { WORKER_ERRORS } from "../worker-errors.js";
import type { Delivery } from "./delivery.js";
import type { Network } from "./network.js";
import { summaryOf } from "./reason.js";
import type { Verdict } from "./verdict.js";

export interface Plan {
    name: string;
    queues: string[];
    /** With the group of a subscription, its topic is the one queue. */
    group?: string;
    concurrency: number;
    /** Without a number, the worker decides by its handlers. */
    prefetch?: number;
    graceMs: number;
    signals: boolean;
    burst: boolean;
    /** The application has a listener for completed jobs. */
    tellsCompleted?: boolean;
    /** A handler has too few tries for the automatic prefetch. */
    hasFewTries?: boolean;
    /** The application has no code after `run()`, so a signal may end the process as soon as the worker has ended. */
    hasNoCleanup?: boolean;
}

/** These can become true while the worker runs. */
export type Fact = "tellsCompleted" | "hasFewTries";

export interface Opening {
    plan: Plan;
    settings: Settings;
    network: Network;
    /** The token is a function, which only the application's thread can call. */
    asksForTokens: boolean;
    slots: SharedArrayBuffer;
}

export type ToDispatcher =
    | { type: "succeeded"; slots: number[] }
    | { type: "ended"; slot: number; verdict: Verdict }
    | { type: "awaited"; delivery: Delivery; isAwaited: boolean }
    | { type: "resize"; concurrency: number; slots: SharedArrayBuffer }
    | { type: "note"; fact: Fact }
    | { type: "token"; token: string }
    | { type: "noToken"; reason: string }
    | { type: "stop"; graceEndsAt: number };

export type ToRunner =
    | { type: "ready" }
    | { type: "isolating"; delivery: Delivery }
    | { type: "start"; jobs: [slot: number, delivery: Delivery][] }
    | { type: "completed"; deliveries: Delivery[] }
    | { type: "callError"; delivery: Delivery }
    | { type: "late" }
    | { type: "abort"; slot: number; error: PackedError }
    | { type: "report"; error: PackedError; delivery?: Delivery }
    | { type: "needToken" }
    | { type: "done"; error?: PackedError };

/** All workers of a process share the thread, and have a number there. */
export type ToThread = { worker: number; sentAt: number } & (
    ToDispatcher | { type: "open"; opening: Opening } | { type: "pong" }
);
export type FromThread = ({ worker: number } & ToRunner) | { type: "ping" };

/** An Error would lose its class and its fields on the way. */
export type PackedError = Pick<KontikiError, "name" | "message" | "status" | "code">;

const KINDS: Record<string, typeof KontikiError> = { Unavailable, ...WORKER_ERRORS };

export function pack(error: KontikiError): PackedError {
    return { ...error, message: error.cause ? summaryOf(error) : error.message };
}

export function unpack(error: PackedError): KontikiError {
    return new (KINDS[error.name] ?? KontikiError)(error.message, error);
}
