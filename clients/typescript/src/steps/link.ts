// The way from a handler's steps to a broker.
import { Unavailable } from "../errors.js";
import type { Hook } from "../hooks.js";
import type { Caller } from "../transport.js";
import type { LateCalls } from "./late-calls.js";

/** The work of a step is done, so its save gets this time also after an abort. */
const AFTER_ABORT_MS = 1500;

/** The part of a worker that the steps of one queue use. */
export interface Link {
    caller: Caller;
    topic: string;
    hooks: readonly Hook[];
    /** Without it, each call is sent from within its handler. */
    lateCalls?: LateCalls;
    isStopping: () => boolean;
    report: (error: Unavailable) => void;
}

/** It repeats the request until the job is aborted, because the worker renews the lock meanwhile. */
export async function send<Fields>(link: Link, route: string, body: object, signal: AbortSignal): Promise<Fields> {
    const path = `/queues/${link.topic}/${route}`;
    const request = { method: "POST", path, body: JSON.stringify(body), isIdempotent: true } as const;
    for (;;) {
        try {
            if (signal.aborted) return await link.caller.call<Fields>(request, AFTER_ABORT_MS);
            return await link.caller.call<Fields>({ ...request, signal });
        } catch (error) {
            if (!(error instanceof Unavailable)) throw error;
            signal.throwIfAborted();
            link.report(error);
        }
    }
}
