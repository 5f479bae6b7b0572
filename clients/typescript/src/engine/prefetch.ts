import { isFresh, type Lease } from "./lease.js";
import type { Plan } from "./messages.js";

const PAUSE_ROUNDS = 3;

/** The jobs that wait for a slot, in the order of their takes. It never holds a last try, which a crash would end. */
export class Prefetch {
    readonly #held = new Set<Lease>();
    #pausedStarts = 0;

    constructor(private readonly plan: Plan) {}

    /** The number of jobs that the worker may take beyond its slots. */
    get room(): number {
        return this.#pausedStarts > 0 ? 0 : this.plan.prefetch;
    }

    get isEmpty(): boolean {
        return this.#held.size === 0;
    }

    /**
     * Returns false if the job must be given back. A last try goes back to the head of its queue. The room then closes
     * until takes for free slots have brought that job.
     */
    hold(lease: Lease): boolean {
        const { prefetch, concurrency } = this.plan;
        if (prefetch === 0) return false;
        if (lease.delivery.isLastTry) this.#pausedStarts = prefetch + PAUSE_ROUNDS * concurrency;
        else this.#held.add(lease);
        return !lease.delivery.isLastTry;
    }

    onStarts(count: number): void {
        this.#pausedStarts = Math.max(this.#pausedStarts - count, 0);
    }

    /** Gives up to `count` of the oldest jobs. It stops at one that must wait for a renewal. */
    pop(count: number, now: number): Lease[] {
        const leases = [];
        for (const lease of this.#held) {
            if (leases.length >= count || !isFresh(lease, now)) break;
            this.#held.delete(lease);
            leases.push(lease);
        }
        return leases;
    }

    popAll(): Lease[] {
        const leases = [...this.#held];
        this.#held.clear();
        return leases;
    }

    /** Returns false unless it has held the job. */
    remove(lease: Lease): boolean {
        return this.#held.delete(lease);
    }
}
