import { jittered, nowMs } from "../clock.js";

const NAMES_MAX = 1000; // the jobs of further names fail at once
const NAME_LENGTH_MAX = 256; // of the part that tells names apart
const WAIT_MS_MIN = 1000;
const WAIT_MS_MAX = 30_000;

/** The names without a handler. In a deploy a newer worker has one, so their jobs wait for a time. */
export class UnknownNames {
    readonly #firstSeenAt = new Map<string, number>();

    constructor(readonly patienceMs: number) {}

    /** Gives undefined if the job must fail. */
    waitFor(name: string): { ms: number; isFirst: boolean } | undefined {
        const key = name.slice(0, NAME_LENGTH_MAX);
        const isFirst = !this.#firstSeenAt.has(key);
        if (isFirst && this.#firstSeenAt.size < NAMES_MAX) this.#firstSeenAt.set(key, nowMs());
        const elapsedMs = nowMs() - (this.#firstSeenAt.get(key) ?? -Infinity);
        if (elapsedMs >= this.patienceMs) return undefined;
        return { ms: jittered(Math.min(Math.max(elapsedMs / 4, WAIT_MS_MIN), WAIT_MS_MAX), 0.75, 1.25), isFirst };
    }
}
