// The options by which a job joins a batch, or follows one. The broker has the same rules for them.
import { inspect } from "node:util";

import { WHENS, type When } from "./types.js";

export const BATCH_NAME_BYTES_MAX = 256;
/** The first job of a flow with a name has that name in this header. The broker then lets an ended flow begin anew. */
export const BEGINS_FLOW = "kontiki-begins-flow";
/** A job has this header if the step before it is empty. It follows an earlier step, whose results are not its own. */
export const AFTER_EMPTY_STEP = "kontiki-after-empty-step";
/** The job is the `onFailure` of its flow. */
export const IS_ON_FAILURE = "kontiki-is-on-failure";
/** The jobs of the last step carry the `onFailure` job in this header. A redrive of their letters adds it again. */
export const ON_FAILURE = "kontiki-on-failure";
export const ON_FAILURE_BYTES_MAX = 8192;
/** No handler sees these headers, so that no other job inherits them. */
export const FLOW_MARKS = new Set([BEGINS_FLOW, AFTER_EMPTY_STEP, IS_ON_FAILURE, ON_FAILURE]);
const LONE_SURROGATE = /\p{Surrogate}/u;

export interface BatchFields {
    /** Makes the job a member of this batch. */
    batch?: string;
    /** Makes the job a follower, which waits until no member of this batch is unfinished. Add the members first. */
    after?: string;
    /** The follower runs if all members were `"accepted"`, which is the default, if one has `"failed"`, or in both cases. */
    when?: When;
    /** Without it, the queue refuses the job if the batch `after` has no members. */
    mayBeEmpty?: boolean;
}

export function checkBatchName(subject: string, name: string, bytesMax = BATCH_NAME_BYTES_MAX): string {
    const rule = () => `${subject} must be a string of 1 to ${bytesMax} bytes of UTF-8`;
    if (typeof name !== "string") throw new TypeError(`${rule()}, not ${typeof name}.`);
    const bytes = Buffer.byteLength(name);
    if (bytes === 0 || bytes > bytesMax) throw new RangeError(`${rule()}, but has ${bytes}.`);
    if (LONE_SURROGATE.test(name)) throw new RangeError(`${rule()}, but has a lone surrogate.`);
    return name;
}

/** Gives the fields as JSON, each with a comma before it. */
export function packBatchFields({ batch, after, when, mayBeEmpty = false }: BatchFields, hasDelay: boolean): string {
    let json = batch === undefined ? "" : `,"batch":${JSON.stringify(checkBatchName("batch", batch))}`;
    if (after !== undefined) {
        json += `,"after":${JSON.stringify(checkBatchName("after", after))}`;
        if (after === batch) {
            throw new RangeError("after and batch name the same batch, so the job would wait for itself.");
        }
        if (hasDelay) throw new TypeError("A job with after cannot have a delay. Let it snooze, or add a delayed job.");
    }
    if (typeof mayBeEmpty !== "boolean") throw new TypeError("mayBeEmpty must be true or false.");
    if (mayBeEmpty) json += ',"may_be_empty":true';
    if (when === undefined) return json;
    if (!WHENS.includes(when)) throw new RangeError(`when must be accepted, failed or ended, not ${inspect(when)}.`);
    if (after === undefined) throw new TypeError("when needs after, which names the batch to follow.");
    if (when === "failed" && batch !== undefined) {
        throw new TypeError('A job with when "failed" cannot have batch, because it is cancelled if no member fails.');
    }
    return `${json},"when":"${when}"`;
}
