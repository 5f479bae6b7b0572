// A worker cannot know the handlers of the others, so it fails no job for its name. It puts the job off, and reports the name.
import { jittered, nowMs } from "../clock.js";

const NAMES_MAX = 1000; // that are reported in one period
const NAME_LENGTH_MAX = 256; // of the part that tells names apart
const REPORT_MS = 900_000;
const WAIT_MS_MIN = 1000;
const WAIT_MS_MAX = 30_000;
const AGE_PER_WAIT = 20;

/** A new job soon reaches the right worker, and an old one costs little. */
export function waitOfUnknownJob(addedAt: Date): number {
    const waitMs = (Date.now() - addedAt.getTime()) / AGE_PER_WAIT || 0;
    return jittered(Math.min(Math.max(waitMs, WAIT_MS_MIN), WAIT_MS_MAX), 0.5, 1);
}

export class UnknownNames {
    readonly #reported = new Set<string>();
    #periodEndsMs = -Infinity;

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
