// Starts the handlers of all workers, and lets the event loop read signals between slow ones.
import { nowMs, setImmediate } from "../clock.js";

const TURN_MS_MAX = 5;

let starts = 0;

/**
 * Calls `start` in a task of its own, so that a job's end is noted before the next handler can block.
 * It waits for a further turn of the loop if other handlers have taken long in this one.
 */
export function startInTurn(start: () => void, queuedAt: number): void {
    const startsBefore = starts;
    setImmediate(() => {
        const now = nowMs();
        if (starts !== startsBefore && now >= queuedAt + TURN_MS_MAX) return startInTurn(start, now);
        starts += 1;
        start();
    });
}
