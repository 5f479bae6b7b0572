import type { Delivery } from "./delivery.js";
import type { Verdict } from "./verdict.js";

/** What a take brings for one job. */
export interface Taken {
    delivery: Delivery;
    receipt: string;
    lockMs: number;
    /** When the take or the renewal was sent. The broker's lock has begun later. */
    renewedAt: number;
}

/** False if the lock must be renewed before the job starts. */
export function isFresh({ renewedAt, lockMs }: Taken, now: number): boolean {
    return now < renewedAt + (2 / 3) * lockMs;
}

/** A worker's hold on a job. It lasts until the handler has ended and the job is settled. */
export class Lease implements Taken {
    readonly delivery: Delivery;
    readonly receipt: string;
    readonly lockMs: number;
    renewedAt: number;
    isRenewing = false;
    isLost = false;
    progress?: string;
    sentProgress?: string;

    /** Set while the Runner has the job. */
    slot?: number;
    /** When the job started, within a tick. */
    startedAt = Infinity;
    /** Replaces the handler's verdict. */
    abortVerdict?: Verdict;
    /** From then on, an aborted handler that still runs is stuck. */
    stuckAt = Infinity;
    /** When the running handler was aborted for a lost lock. */
    lostAt = Infinity;
    reportedStuckAt = -Infinity;

    /** The Settler has got the one verdict of this lease. */
    isDecided = false;
    isSettled = false;
    /** A broker has confirmed that the job has ended as accepted. */
    isAccepted = false;

    constructor(taken: Taken) {
        this.delivery = taken.delivery;
        this.receipt = taken.receipt;
        this.lockMs = taken.lockMs;
        this.renewedAt = taken.renewedAt;
    }

    isStuck(now: number): boolean {
        return this.slot !== undefined && now >= this.stuckAt;
    }
}
