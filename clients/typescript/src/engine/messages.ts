// The messages between the Runner, on the application's thread, and the Dispatcher, on a thread of its own.
import { KontikiError, Unavailable } from "../errors.js";
import type { Settings } from "../transport.js";
import type { Delivery } from "./delivery.js";
import type { Verdict } from "./verdict.js";

export interface Plan {
    name: string;
    queues: string[];
    concurrency: number;
    graceMs: number;
}

export interface ThreadData {
    plan: Plan;
    settings: Settings;
    /** The token is a function, which only the application's thread can call. */
    asksForTokens: boolean;
    slots: SharedArrayBuffer;
}

export type ToDispatcher =
    | { type: "succeeded"; slots: number[] }
    | { type: "ended"; slot: number; verdict: Verdict }
    | { type: "token"; token: string }
    | { type: "noToken"; reason: string }
    | { type: "stop"; at: number };

export type ToRunner =
    | { type: "start"; jobs: [slot: number, delivery: Delivery][] }
    | { type: "abort"; slot: number; error: PackedError }
    | { type: "report"; error: PackedError; delivery?: Delivery }
    | { type: "needToken" }
    | { type: "done"; error?: PackedError };

/** An Error would lose its class and its fields on the way. */
export type PackedError = Pick<KontikiError, "name" | "message" | "status" | "code">;

export function pack({ name, message, status, code, cause }: KontikiError): PackedError {
    return { name, message: cause instanceof Error ? `${message} ${cause.message}` : message, status, code };
}

export function unpack(error: PackedError): KontikiError {
    const Kind = error.name === "Unavailable" ? Unavailable : KontikiError;
    return new Kind(error.message, error);
}
