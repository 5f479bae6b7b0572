// A job on its way into a queue.
import { randomUUID } from "node:crypto";

import { checkDuration, checkOptions, checkText, checkWait } from "./checks.js";
import type { Place } from "./types.js";

export interface AddOptions {
    /** The customer or account of the job, for the queue's order, limits and fairness. */
    key?: string;
    /** No worker gets the job before this time has passed. A time in the past means now. */
    delayMs?: number | Date;
    /** The queue drops the job while this id is taken. It needs the rule `unique_until` or `unique_ms`. */
    uniqueId?: string;
}

/** One job of `Queue.addMany`. */
export interface NewJob<Data = unknown> extends AddOptions {
    /** Chooses the handler. */
    name: string;
    data?: Data;
}

/** A job that the queue has on disk. */
export interface Added extends Place {
    /** For `get` and `cancel`: the `uniqueId`, or else a random text. */
    id: string;
    /** The queue has dropped the job for its `uniqueId`. The place is that of the job which has the id. */
    isRepeat: boolean;
}

/** Its JSON has its token, so every repeat of a request has the same. */
export interface PackedJob {
    id: string;
    key: string | undefined;
    json: string;
}

export function jobValue(name: string, data: unknown): string {
    if (typeof data === "function" || typeof data === "symbol" || data instanceof Promise) {
        throw new TypeError("The data of a job must be a value that JSON can hold.");
    }
    return JSON.stringify({ name: checkText("The name of a job", name), data });
}

export function packJob(name: string, data: unknown, options: AddOptions): PackedJob {
    const { key, delayMs, uniqueId } = checkOptions(options, ["key", "delayMs", "uniqueId"]);
    const token = randomUUID();
    let json = `{"value":${JSON.stringify(jobValue(name, data))},"token":"${token}"`;
    if (key !== undefined) json += `,"key":${JSON.stringify(checkText("key", key))}`;
    if (delayMs !== undefined) json += `,"delay":"${checkDuration("delayMs", checkWait("delayMs", delayMs))}ms"`;
    json +=
        uniqueId === undefined
            ? `,"id":"${token}"}`
            : `,"unique_id":${JSON.stringify(checkText("uniqueId", uniqueId))}}`;
    return { id: uniqueId ?? token, key, json };
}
