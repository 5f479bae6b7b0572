// The options by which a job joins a batch, or follows one. The broker has the same rules for them.
import { inspect } from "node:util";

import { WHENS, type When } from "./types.js";

export const BATCH_NAME_BYTES_MAX = 256;
/** The first job of a flow with a name has that name in this header. The broker then lets an ended flow begin anew. */
export const BEGINS_FLOW = "kontiki-begins-flow";
/** A job has this header if the step before it is empty. It follows an earlier step, whose results are not its own. */
export const AFTER_EMPTY_STEP = "kontiki-after-empty-step";
const LONE_SURROGATE = /\p{Surrogate}/u;

export interface BatchFields {
    /** Makes the job a member of this batch. */
    batch?: string;
    /** Makes the job a follower, which waits until no member of this batch is unfinished. Add the members first. */
    after?: string;
    /** The follower runs if all members were `"accepted"`, which is the default, if one has `"failed"`, or in both cases. */
    when?: When;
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
export function packBatchFields({ batch, after, when }: BatchFields, hasDelay: boolean): string {
    let json = batch === undefined ? "" : `,"batch":${JSON.stringify(checkBatchName("batch", batch))}`;
    if (after !== undefined) {
        json += `,"after":${JSON.stringify(checkBatchName("after", after))}`;
        if (after === batch) {
            throw new RangeError("after and batch name the same batch, so the job would wait for itself.");
        }
        if (hasDelay) throw new TypeError("A job with after cannot have a delay. Let it snooze, or add a delayed job.");
    }
    if (when === undefined) return json;
    if (!WHENS.includes(when)) throw new RangeError(`when must be accepted, failed or ended, not ${inspect(when)}.`);
    if (after === undefined) throw new TypeError("when needs after, which names the batch to follow.");
    if (when === "failed" && batch !== undefined) {
        throw new TypeError('A job with when "failed" cannot have batch, because it is cancelled if no member fails.');
    }
    return `${json},"when":"${when}"`;
}
