import { writeSync } from "node:fs";

import { atDeadline, nowMs } from "../clock.js";

const BLOCKED_MS = 2000;

/** Tells the library's thread whether the application's event loop turns. */
export class LoopWatch {
    #pingedAt = Infinity; // of the ping without an answer
    #cancelKill?: () => void;

    constructor(
        private readonly workers: Set<{ readonly hasHandlerInTime: boolean }>,
        private readonly sendPing: () => void,
    ) {}

    ping(): void {
        if (this.#pingedAt < Infinity) return;
        this.#pingedAt = nowMs();
        this.sendPing();
    }

    onPong(): void {
        this.#pingedAt = Infinity;
        this.#cancelKill?.();
        this.#cancelKill = undefined;
    }

    /** Call it at each tick. A blocked loop is only busy while a handler of any worker is within its timeout. */
    probe(): "turning" | "busy" | "stuck" {
        this.ping();
        if (nowMs() < this.#pingedAt + BLOCKED_MS) return "turning";
        return [...this.workers].some((worker) => worker.hasHandlerInTime) ? "busy" : "stuck";
    }

    /** A blocked loop runs neither the logger nor a listener for SIGTERM, and run() cannot reject. */
    giveUp(problem: string, killAfterMs: number): void {
        const kills = killAfterMs < Infinity;
        const outlook = kills ? ` The process is killed unless the loop turns within ${killAfterMs / 1000} s.` : "";
        if (kills) this.#cancelKill ??= atDeadline(nowMs() + killAfterMs, () => process.kill(process.pid, "SIGKILL"));
        try {
            writeSync(2, `kontiki: ${problem}${outlook}\n`);
        } catch {
            // Standard error has no reader. The worker must still settle its jobs.
        }
    }
}
