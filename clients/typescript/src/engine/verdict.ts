// A worker's answer for one try of a job, within the broker's bounds.
import { WAIT_MS_MAX } from "../checks.js";
import type { FailedStep } from "../steps/errors.js";
import type { Wait } from "../steps/types.js";

export const RESULT_BYTES_MAX = 256 * 1024;
const REASON_BYTES_MAX = 4096;
const REASON_HEAD_BYTES = 1024;
const LINE_BYTES_MAX = 200;
const LINE_HEAD_BYTES = 115;
const LINE_GAP = " [...] ";

export interface Verdict {
    kind: "accept" | "release" | "give_back" | "reject" | "wait";
    reason?: string;
    wait?: string;
    keep_place?: true;
    result?: string;
    result_error?: string;
    /** A release allows its job so many, although the queue has fewer. */
    tries?: number;
    failed_step?: FailedStep[];
    /** For the kind "wait", which has a request of its own. */
    waits?: Wait[];
}

export const TIMEOUT_REASON = "timeout";
export const ACCEPT: Verdict = { kind: "accept" };
/** In a queue without results, it tells `wait` that the job has returned a value. */
export const DROP_RESULT: Verdict = {
    kind: "accept",
    result_error: "The job had started before its queue kept results.",
};
export const GIVE_BACK: Verdict = { kind: "give_back" };
export const KEEP_PLACE: Verdict = { kind: "give_back", keep_place: true };

interface Fate {
    isLast: boolean;
    waitMs?: number;
    tries?: number;
}

export function failure(reason: string, { isLast, waitMs, tries }: Fate): Verdict {
    // The cut of the whole reason would take the end of a very long line.
    const line = reason.split("\n", 1).join();
    if (Buffer.byteLength(line) > REASON_HEAD_BYTES) {
        reason = `${shortLine(line)}\n${reason.slice(line.length + 1) || line}`;
    }
    if (isLast) return { kind: "reject", reason: cut(reason) };
    return { kind: "release", reason: cut(reason), wait: waitMs === undefined ? undefined : duration(waitMs), tries };
}

export function acceptWith(result: string | undefined): Verdict {
    return result === undefined ? ACCEPT : { kind: "accept", result };
}

export function acceptWithoutResult(problem: string): Verdict {
    return { kind: "accept", result_error: cut(problem) };
}

export function snooze(waitMs: number, reason?: string): Verdict {
    return { kind: "give_back", wait: duration(waitMs), reason: reason ? shortLine(reason) : undefined };
}

/** Gives the first line. A long one loses its middle, as it does in the broker. */
export function shortLine(reason: string): string {
    const bytes = Buffer.from(reason.split("\n", 1).join());
    if (bytes.length <= LINE_BYTES_MAX) return bytes.toString();
    const head = bytes.toString("utf8", 0, LINE_HEAD_BYTES);
    const tail = bytes.subarray(LINE_HEAD_BYTES + LINE_GAP.length - LINE_BYTES_MAX).toString();
    return head.replace(/\ufffd$/, "") + LINE_GAP + tail.replace(/^\ufffd+/, "");
}

/** A function for the back-off may grow beyond the bound, which is over 31 years. */
export function duration(ms: number): string {
    return `${Math.round(Math.min(ms, WAIT_MS_MAX))}ms`;
}

function cut(reason: string): string {
    const bytes = Buffer.alloc(REASON_BYTES_MAX);
    return bytes.toString("utf8", 0, bytes.write(reason));
}
