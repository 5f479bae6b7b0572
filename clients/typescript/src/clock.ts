// The library's clock and timers. They are taken at the import, so the fake timers of a test do not replace them.
import { performance } from "node:perf_hooks";
import timers from "node:timers";

export const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers;

const TIMER_MS_MAX = 2 ** 31 - 1;
const ownMs = performance.now.bind(performance);
let offsetMs = 0;

/** Milliseconds that never go back. */
export function nowMs(): number {
    return ownMs() + offsetMs;
}

/** In Bun and Deno each thread's clock starts at 0. So the library's thread follows the times in its messages. */
export function advanceClockTo(ms: number): void {
    offsetMs = Math.max(offsetMs, ms - ownMs());
}

export function sleep(ms: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, ms));
}

export function jittered(ms: number, leastFactor: number, mostFactor: number): number {
    return ms * (leastFactor + Math.random() * (mostFactor - leastFactor));
}

/** The wait for `setTimeout`, which would fire at once for a longer one. */
export function timerMsUntil(deadline: number): number {
    return Math.min(Math.max(Math.ceil(deadline - nowMs()), 1), TIMER_MS_MAX);
}

/**
 * Calls `expire` at the deadline, unless the returned function is called first. After a blocked event loop, answers
 * that have arrived meanwhile are read before it.
 */
export function atDeadline(deadline: number, expire: () => void): () => void {
    let immediate: NodeJS.Immediate | undefined;
    const timer = setTimeout(() => (immediate = setImmediate(expire)), timerMsUntil(deadline));
    return () => {
        clearTimeout(timer);
        if (immediate) clearImmediate(immediate);
    };
}
