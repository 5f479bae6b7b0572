import { jittered } from "./clock.js";
import type { KontikiError } from "./errors.js";

const PAUSE_MS_FIRST = 100;
const PAUSE_MS_MAX = 1000;

export interface Failure {
    error: KontikiError;
    /** From the header `Retry-After`. */
    retryAfterMs?: number;
}

/** The pauses between the attempts of one request. They grow with each round of all addresses. */
export class Backoff {
    #failures = 0;

    constructor(private readonly addresses: number) {}

    pauseMsAfter({ error, retryAfterMs = 0 }: Failure): number {
        const rounds = Math.floor(this.#failures++ / this.addresses);
        const pauseMs = jittered(Math.min(PAUSE_MS_FIRST * 2 ** rounds, PAUSE_MS_MAX), 0.5, 1);
        // 503 speaks only for one broker, so the others are asked first.
        const mustWait = error.status === 429 || (error.status === 503 && this.#failures % this.addresses === 0);
        return mustWait ? Math.max(pauseMs, jittered(retryAfterMs, 1, 1.25)) : pauseMs;
    }

    reset(): void {
        this.#failures = 0;
    }
}
