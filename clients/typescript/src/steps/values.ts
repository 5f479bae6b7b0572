// The names, times and values of steps, within the broker's bounds.
import { inspect } from "node:util";

import { checkBatchName } from "../batch-fields.js";
import { checkOptions, checkWait } from "../checks.js";
import { decodeResult, stringify } from "../json.js";
import { refusal, refusing, STEP_TOO_LARGE } from "./errors.js";
import type { Timeout } from "./types.js";

export const VALUE_BYTES_MAX = 256 * 1024;
const WAIT_DAYS_MAX = 366;

export function checkName(name: string): void {
    refusing(() => checkBatchName("The name of a step", name));
}

/** It rounds up, so that no wait ends early. */
export function timeOf(name: string, wait: number | Date): string {
    const subject = `The wait of the step ${inspect(name)}`;
    const ms = refusing(() => checkWait(subject, wait));
    if (ms <= WAIT_DAYS_MAX * 86_400_000) return `${Math.ceil(ms)}ms`;
    throw refusal(`${subject} may last ${WAIT_DAYS_MAX} days at most, not ${inspect(wait)}.`);
}

export function timeoutOf(name: string, options: Timeout): string | undefined {
    const { timeoutMs } = refusing(() => checkOptions(options, ["timeoutMs"]));
    return timeoutMs === undefined ? undefined : timeOf(name, timeoutMs);
}

/** A further try would repeat the step's work, and get the same value. So each failure here is a refusal. */
export function textOf(subject: string, value: unknown): string {
    const text = refusing(() => stringify("It", value, true), `${subject} cannot be stored: `) ?? "null";
    const bytes = Buffer.byteLength(text);
    if (bytes <= VALUE_BYTES_MAX) return text;
    const advice = "Store the data elsewhere, and use its address.";
    throw refusal(`${subject} has ${bytes} bytes as JSON, and may have ${VALUE_BYTES_MAX}. ${advice}`, STEP_TOO_LARGE);
}

/** Only a Kafka client can store bytes that are not UTF-8. */
export function valueOf(subject: string, text: unknown, base64?: string): unknown {
    return base64 === undefined ? refusing(() => decodeResult(subject, text)) : Buffer.from(base64, "base64");
}
