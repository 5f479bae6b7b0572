// The tries, the timeout and the back-off of one job. They travel in its headers.
import { checkCount, checkMs } from "./checks.js";

const NUMBER_MAX = 10 ** 15 - 1;
const HEADERS = new Map<string, [option: keyof Limits, least: number]>([
    ["kontiki-tries", ["tries", 1]],
    ["kontiki-timeout-ms", ["timeoutMs", 1]],
    ["kontiki-backoff-ms", ["backoffMs", 0]],
]);

export interface Limits {
    /** Replaces the handler's and the queue's tries for this job, up to 1,000. */
    tries?: number;
    /** Replaces the handler's `timeoutMs`. */
    timeoutMs?: number;
    /** Replaces the handler's and the queue's wait after a failure. */
    backoffMs?: number;
}

export function limitHeaders(limits: Limits): Record<string, string> {
    const headers: Record<string, string> = {};
    for (const [name, [option, least]] of HEADERS) {
        const value = limits[option];
        if (value === undefined) continue;
        const number = option === "tries" ? checkCount(option, value) : checkMs(option, value, least);
        headers[name] = String(Math.ceil(Math.min(number, NUMBER_MAX)));
    }
    return headers;
}

/** Gives undefined for any other header, and for a malformed one. */
export function limitIn(name: string, text: string): Limits | undefined {
    const known = HEADERS.get(name);
    return known && /^\d{1,15}$/.test(text) && Number(text) >= known[1] ? { [known[0]]: Number(text) } : undefined;
}
