// Leaves the jobs without a handler to other workers: those of another service, or the new ones of a deploy.
import { jittered, nowMs } from "../clock.js";

const NAMES_MAX = 1000; // that are reported in one period. With a limited wait, the jobs of further names fail at once
const NAME_LENGTH_MAX = 256; // of the part that tells names apart
const REPORT_MS = 900_000;
const WAIT_MS_MIN = 1000;
const WAIT_MS_MAX = 30_000;
const AGE_PER_WAIT = 20;
const SUBSCRIPTION_PATIENCE_MS = 900_000;

/** Several services may share a queue, and no worker knows the handlers of the others. A subscription has one. */
export function defaultPatienceMs(isSubscription: boolean): number {
    return isSubscription ? SUBSCRIPTION_PATIENCE_MS : Infinity;
}

/** A new job soon reaches the right worker, and an old one costs little. */
export function waitOfUnknownJob(addedAt: Date): number {
    const waitMs = (Date.now() - addedAt.getTime()) / AGE_PER_WAIT || 0;
    return jittered(Math.min(Math.max(waitMs, WAIT_MS_MIN), WAIT_MS_MAX), 0.5, 1);
}

export class UnknownNames {
    readonly #reported = new Set<string>();
    readonly #firstSeenAt = new Map<string, number>();
    #periodEndsMs = -Infinity;

    constructor(readonly patienceMs: number) {}

    /** A limited wait counts from the first job of a name, since a backlog or a delay adds to a job's age. */
    mayWait(name: string): boolean {
        if (this.patienceMs === Infinity) return true;
        const key = name.slice(0, NAME_LENGTH_MAX);
        if (!this.#firstSeenAt.has(key) && this.#firstSeenAt.size < NAMES_MAX) this.#firstSeenAt.set(key, nowMs());
        return nowMs() - (this.#firstSeenAt.get(key) ?? -Infinity) < this.patienceMs;
    }

    isDueForReport(name: string): boolean {
        if (nowMs() >= this.#periodEndsMs) {
            this.#reported.clear();
            this.#periodEndsMs = nowMs() + REPORT_MS;
        }
        const key = name.slice(0, NAME_LENGTH_MAX);
        if (this.#reported.has(key) || this.#reported.size >= NAMES_MAX) return false;
        this.#reported.add(key);
        return true;
    }
}
