import { nowMs } from "../clock.js";
import { isFresh, type Lease } from "./lease.js";
import { KEEP_PLACE, type Verdict } from "./verdict.js";

/** Holds a taken job until its lock is certain. A suspect then needs the consent of `judge` (see Isolation). */
export class Admission {
    readonly #held = new Set<Lease>();

    constructor(private readonly judge: (suspect: Lease) => "start" | Verdict) {}

    get isEmpty(): boolean {
        return this.#held.size === 0;
    }

    /** Returns true if the job may start at once. Otherwise it comes from `release`. */
    admit(lease: Lease, now: number): boolean {
        if (!lease.delivery.isSuspect && isFresh(lease, now)) return true;
        this.#held.add(lease);
        return false;
    }

    /** Gives the jobs that need not wait any longer. One with a verdict must not start. */
    *release(isStopping: boolean): Iterable<[Lease, Verdict?]> {
        for (const lease of this.#held) {
            let fate: "start" | Verdict = "start";
            if (isStopping || lease.isLost) fate = KEEP_PLACE;
            else if (!isFresh(lease, nowMs())) continue;
            else if (lease.delivery.isSuspect) fate = this.judge(lease);
            this.#held.delete(lease);
            yield fate === "start" ? [lease] : [lease, fate];
        }
    }
}
