// A job on its way into a queue.
import { randomUUID } from "node:crypto";
import { inspect } from "node:util";

import { packBatchFields, type BatchFields } from "./batch-fields.js";
import { checkDuration, checkFlag, checkMs, checkOptions, checkText, checkWait } from "./checks.js";
import type { DataOf, NameOf } from "./job-types.js";
import { stringify } from "./json.js";
import { limitHeaders, type Limits } from "./limits.js";
import { PRIORITIES, RESERVED_HEADER, type Place, type Priority } from "./types.js";

const OPTIONS: (keyof AddOptions)[] = [
    "key",
    "delayMs",
    "uniqueId",
    "priority",
    "headers",
    "id",
    "token",
    "tries",
    "timeoutMs",
    "backoffMs",
    "ttlMs",
    "batch",
    "after",
    "when",
    "mayBeEmpty",
    "keepsPlace",
];

export interface AddOptions extends Limits, BatchFields {
    /** The customer or account of the job, for the queue's order, limits and fairness. */
    key?: string;
    /** No worker gets the job before this time has passed. A time in the past means now. */
    delayMs?: number | Date;
    /** The queue drops the job while this id is taken, by default until its job has finished. */
    uniqueId?: string;
    /** Jobs of a higher level go first. Default: `"normal"`. */
    priority?: Priority;
    /** The handler gets them as `job.headers`. */
    headers?: Readonly<Record<string, string>>;
    /** Names the job for `get`, `cancel` and `wait`. It does not make the job unique. Default: the token. */
    id?: string;
    /** Adds with the same token within two minutes store one job. Default: a random text. */
    token?: string;
    /** No try starts later than this after the job is due. The job is then a dead letter. */
    ttlMs?: number;
    /**
     * With `false`, later jobs of the key pass this delayed job in an ordered queue.
     * Such a queue otherwise refuses a key with a delay above 15 minutes.
     */
    keepsPlace?: boolean;
}

/** One job of `Queue.addMany`. */
export interface NewJob<Data = unknown> extends AddOptions {
    /** Chooses the handler. */
    name: string;
    data?: Data;
}

type IsOptional<Jobs, Name> = undefined extends DataOf<Jobs, Name> ? true : false;

export type AddArguments<Jobs, Name, Declared> =
    IsOptional<Jobs, Name> extends true
        ? [data?: DataOf<Jobs, Name, Declared>, options?: AddOptions]
        : [data: DataOf<Jobs, Name>, options?: AddOptions];

type Named<Jobs, Name> = Name extends string
    ? NewJob<DataOf<Jobs, Name>> &
          (IsOptional<Jobs, Name> extends true ? { name: Name } : { name: Name; data: unknown })
    : never;

export type NewJobOf<Jobs, Declared = unknown> = unknown extends Jobs ? NewJob<Declared> : Named<Jobs, NameOf<Jobs>>;

declare const RESULT: unique symbol;

/** Carries the type of a job's result from `add` to `wait`. */
export interface Awaitable<Result> extends Place {
    readonly [RESULT]?: Result;
}

/** A job that the queue has on disk. */
export interface Added<Result = unknown> extends Awaitable<Result> {
    /** For `get`, `cancel` and `wait`: the `uniqueId`, the `id`, or else the token. */
    id: string;
    /** The queue has dropped the job for its `uniqueId`. The place is that of the job which has the id. */
    isRepeat: boolean;
}

/** A job before its hooks and its checks. */
export interface GivenJob {
    name: string;
    data: unknown;
    options: AddOptions;
    /** It names a job of a flow in errors, such as "Step 2". */
    place?: string;
}

/** Its JSON has its token, so every repeat of a request has the same. */
export interface PackedJob {
    id: string;
    key: string | undefined;
    batch: string | undefined;
    after: string | undefined;
    json: string;
}

export function jobValue(name: string, data: unknown): string {
    const start = `{"name":${quoted("The name of a job", name)}`;
    const json = stringify("The data of a job", data);
    return json === undefined ? `${start}}` : `${start},"data":${json}}`;
}

export function packJob(name: string, data: unknown, options: AddOptions): PackedJob {
    const { key, delayMs, uniqueId, priority, headers, id, ttlMs, batch, after } = checkOptions(options, OPTIONS);
    if (id !== undefined && uniqueId !== undefined) throw new TypeError("Give either id or uniqueId.");
    const token = options.token ?? randomUUID();
    const tokenJson = options.token === undefined ? `"${token}"` : quoted("token", token);
    let json = `{"value":${JSON.stringify(jobValue(name, data))},"token":${tokenJson}`;
    if (key !== undefined) json += `,"key":${quoted("key", key)}`;
    if (delayMs !== undefined) json += `,"delay":"${checkDuration("delayMs", checkWait("delayMs", delayMs))}ms"`;
    if (ttlMs !== undefined) json += `,"ttl":"${checkDuration("ttlMs", checkMs("ttlMs", ttlMs, 1))}ms"`;
    if (!checkFlag("keepsPlace", options.keepsPlace ?? true)) json += ',"keeps_place":false';
    if (priority !== undefined) json += `,"priority":"${checkPriority(priority)}"`;
    json += packBatchFields(options, delayMs !== undefined);
    const all = headers === undefined ? limitHeaders(options) : { ...checkHeaders(headers), ...limitHeaders(options) };
    if (Object.keys(all).length > 0) json += `,"headers":${JSON.stringify(all)}`;
    if (uniqueId !== undefined) json += `,"unique_id":${quoted("uniqueId", uniqueId)}}`;
    else json += `,"id":${id === undefined ? tokenJson : quoted("id", id)}}`;
    return { id: uniqueId ?? id ?? token, key, batch, after, json };
}

/** Puts the job's place before the message of a failed check. */
export function naming<Value>({ place }: GivenJob, check: () => Value): Value {
    try {
        return check();
    } catch (cause) {
        if (place === undefined || !(cause instanceof TypeError || cause instanceof RangeError)) throw cause;
        throw new (cause instanceof TypeError ? TypeError : RangeError)(`${place}: ${cause.message}`, { cause });
    }
}

export function headersIn(options: AddOptions): Record<string, string> {
    const { headers = {} } = checkOptions(options, OPTIONS);
    return { ...checkHeaders(headers) };
}

export function checkHeaders(headers: Record<string, string>): Record<string, string> {
    if (typeof headers !== "object" || headers === null || Symbol.iterator in headers) {
        throw new TypeError('headers must be a plain object of strings, such as { tenant: "acme" }.');
    }
    for (const [name, value] of Object.entries(headers)) {
        if (typeof value !== "string") throw new TypeError(`The header ${inspect(name)} must be a string.`);
        if (RESERVED_HEADER.test(name)) throw new RangeError(`The header ${inspect(name)} is reserved. Rename it.`);
    }
    return headers;
}

export function checkPriority(priority: Priority): Priority {
    if (PRIORITIES.includes(priority)) return priority;
    throw new RangeError(`priority must be highest, high, normal, low or lowest, not ${inspect(priority)}.`);
}

function quoted(name: string, text: string): string {
    return JSON.stringify(checkText(name, text));
}
